//! `/metrics`, in the text formats of OpenMetrics and of Prometheus. The names are those of the table in `docs/metrics.md`.

use std::collections::BTreeMap;
use std::fmt::Error;

use leasehold_engine::storage::usage::BytesOnDisk;
use leasehold_engine::support::clock::Rates;
use leasehold_engine::telemetry::{BOUNDS_S, GroupReport, Histogram, PeerReport, Report, reason_name};
use leasehold_engine::wire::status::{ServerRole, Status};
use leasehold_store::kv::Usage;
use prometheus_client::collector::Collector;
use prometheus_client::encoding;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric, MetricEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::{Registry, Unit};
use spec::shard::GroupId;

use super::exposition::Format;
use super::json::{lag, to_seconds};

/// Prometheus' convention is the singular, but its library uses the plural.
const RATIO: &str = "ratio";
/// The prefix of every metric name.
const PREFIX: &str = "leasehold";

/// What a server holds, which its report does not say.
#[derive(Clone, Debug)]
pub(super) struct Sizes {
    pub(super) disk: BytesOnDisk,
    pub(super) disk_lacking: u64,
    pub(super) store: BTreeMap<GroupId, Usage>,
    /// The process' resident memory, and the lowest limit on it, in bytes.
    pub(super) memory: u64,
    pub(super) memory_limit: u64,
    /// When the certificate of `redis_tls` expires, in seconds since 1970.
    pub(super) certificate_expiry: Option<u64>,
}

/// All metrics, as OpenMetrics.
pub(super) fn text(report: &Report, sizes: &Sizes, format: Format) -> String {
    let mut registry = Registry::with_prefix(PREFIX);
    registry.register_collector(Box::new(Scrape(report.clone(), sizes.clone())));
    let mut text = String::new();
    // Writing to a string does not fail.
    let _ = match format {
        Format::OpenMetrics => encoding::text::encode(&mut text, &registry),
        Format::Text => encoding::prometheus_text::encode(&mut text, &registry),
    };
    text
}

#[derive(Debug)]
struct Scrape(Report, Sizes);

/// One metric of a family: its labels, and its value.
type Labelled<L, T> = (L, T);

impl Collector for Scrape {
    fn encode(&self, mut to: DescriptorEncoder<'_>) -> Result<(), Error> {
        let (report, to) = (&self.0, &mut to);
        health(report, to)?;
        state(report, to)?;
        groups(report, to)?;
        disk(report, &self.1, to)?;
        store(&self.1, to)?;
        if let Some(expiry) = self.1.certificate_expiry {
            let help =
                "When the certificate that Redis clients get expires, as Unix time; absent without TLS";
            gauges(to, Some(&Unit::Seconds), [("certificate_expiry_timestamp", help, gauge(expiry))])?;
        }
        counters(report, to)?;
        peers(report, to)?;
        let drops = report.drops.iter().map(|(reason, count)| ([("reason", reason_name(reason))], count));
        family(
            to,
            "dropped_datagrams",
            "Datagrams dropped on receipt, by reason",
            None,
            drops,
            ConstCounter::new,
        )?;
        histogram(to, "sync", "How long the disk took to make a batch durable", &report.syncs)?;
        histogram(
            to,
            "update",
            "How long a client's update took here, from its arrival to its answer",
            &report.updates,
        )
    }
}

fn health(report: &Report, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let verdict = report.verdict();
    let build = Info::new([("version", env!("CARGO_PKG_VERSION"))]);
    one(to, "build", "The version of the program", None, &build)?;
    let labels = [("health", verdict.health().name().to_owned()), ("text", verdict.to_string())];
    family(
        to,
        "verdict",
        "Always 1; the labels say whether the cluster works, as the server sees it",
        None,
        [(labels, 1_u64)].into_iter(),
        ConstGauge::new,
    )?;
    let quorum = "Whether the server hears from a write quorum of voters in every group";
    let stalled = "Whether the server or its disk has been blocked for 2 s; other metrics may then be stale";
    let recovering = "Whether the server lost its disk, and may not vote yet";
    let rows = [
        ("has_quorum", quorum, u64::from(verdict.has_quorum())),
        ("stalled", stalled, u64::from(report.stalled.is_some())),
        ("recovering", recovering, u64::from(report.status.recovery.is_some())),
    ];
    gauges(to, None, rows)
}

/// A stalled server's status is old, and the others have replaced it.
fn leads(report: &Report, status: &Status) -> bool {
    report.stalled.is_none() && status.role == ServerRole::Leading
}

fn groups(report: &Report, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let mut gauge = |name, help, value: &dyn Fn(&GroupReport) -> Option<u64>| {
        let each =
            report.groups.iter().filter_map(|it| Some(([("group", it.group.to_string())], value(it)?)));
        family(to, name, help, None, each, ConstGauge::new)
    };
    let own = |value: fn(&Status) -> u64| {
        move |group: &GroupReport| group.status.as_ref().filter(|_| group.is_member).map(value)
    };
    let quorum = "Whether the server hears from a write quorum of the group's voters";
    gauge("group_has_quorum", quorum, &|group| {
        Some((report.stalled.is_none() && group.verdict.has_quorum()).into())
    })?;
    let disputed = "Whether the results of some servers differ, and no majority agrees";
    gauge("group_disputed", disputed, &|it| Some((!it.disputers.is_empty()).into()))?;
    let member = "Whether the server is a member of the group; if not, it forwards requests";
    gauge("group_member", member, &|it| Some(it.is_member.into()))?;
    gauge("group_voters", "How many servers vote in the group", &|group| {
        Some(group.membership.voters.len().into())
    })?;
    let leading =
        |group: &GroupReport| Some(group.status.as_ref().is_some_and(|status| leads(report, status)).into());
    gauge("group_leading", "Whether the server leads the group", &leading)?;
    gauge("group_view_number", "At a member: the number of the promised view", &own(|it| it.view.number))?;
    gauge(
        "group_committed_slot",
        "At a member: the last slot known to be chosen",
        &own(|it| it.committed.0),
    )?;
    gauge("group_applied_slot", "At a member: the last slot applied", &own(|it| it.applied.0))
}

fn disk(report: &Report, sizes: &Sizes, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let full = "Whether the server has stopped voting because its disk is full";
    let gone = "Always 0, because a server stops if its data directory is removed";
    let rows = [("disk_full", full, u64::from(report.status.disk_full)), ("data_directory_gone", gone, 0)];
    gauges(to, None, rows)?;
    let lacking = "The additional disk space that the server needs for its next snapshot";
    let rows = [
        ("disk_lacking", lacking, sizes.disk_lacking),
        ("log", "The size of the log on disk", sizes.disk.log),
        ("snapshots", "The size of the snapshots on disk", sizes.disk.snapshots),
    ];
    gauges(to, Some(&Unit::Bytes), rows)
}

fn store(sizes: &Sizes, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let bytes = Some(&Unit::Bytes);
    let of = |value: fn(&Usage) -> Option<u64>| {
        sizes
            .store
            .iter()
            .filter_map(move |(group, usage)| Some(([("group", group.to_string())], gauge(value(usage)?))))
    };
    family(to, "store_keys", "The keys that the group holds", None, of(|it| Some(it.keys)), ConstGauge::new)?;
    let size = "The size of the group's data, as counted for the quota";
    family(to, "store_size", size, bytes, of(|it| Some(it.bytes)), ConstGauge::new)?;
    let quota = "The group's share of the quota; absent while there is no quota";
    family(to, "store_quota", quota, bytes, of(|it| it.share), ConstGauge::new)?;
    let limit =
        "The lowest limit on the process' memory at its start: the machine's, a control group's, or a ulimit";
    let rows = [
        ("memory_resident", "The memory that the process occupies", gauge(sizes.memory)),
        ("memory_limit", limit, gauge(sizes.memory_limit)),
    ];
    gauges(to, bytes, rows)
}

/// The library encodes no gauge above `i64::MAX`.
fn gauge(value: u64) -> i64 {
    i64::try_from(value).unwrap_or(i64::MAX)
}

fn state(report: &Report, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let (status, seconds) = (&report.status, Some(&Unit::Seconds));
    gauges(to, seconds, [("up_time", "Time since the server was started", to_seconds(report.uptime))])?;
    let rows = [
        ("boots", "How often the server was started on its data", status.boots),
        ("leading", "Whether the server leads group 0", leads(report, status).into()),
        ("view_number", "The number of the promised view", status.view.number),
        ("view_leader", "The server that may lead the promised view", status.view.leader.0.into()),
        ("committed_slot", "The slot up to which all are known to be chosen", status.committed.0),
        ("applied_slot", "The last slot applied to the state machine", status.applied.0),
        ("voters", "How many servers vote", status.membership.voters.len().into()),
    ];
    gauges(to, None, rows)?;
    let remaining = status.lease_remaining_ms.filter(|_| report.stalled.is_none()).unwrap_or(0.0) / 1_000.0;
    let rows = [
        ("lease_remaining", "What is left of the lease; 0 without one", remaining),
        ("lease_term", "The duration of a lease; 0 if leases are off", to_seconds(report.lease_term)),
    ];
    gauges(to, seconds, rows)
}

fn counters(report: &Report, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let (counters, event_counts) = (&report.status.counters, &report.event_counts);
    let all = [
        ("view_changes", "Times that the promised view rose", event_counts.view_changes),
        ("elections", "Times that the server stood for election", event_counts.elections),
        ("elections_won", "Times that the server was elected", event_counts.elections_won),
        ("leases_gained", "Times that the server got a lease", event_counts.leases_gained),
        ("leases_renewed", "Times that the server prolonged its lease", event_counts.leases_renewed),
        ("leases_lost", "Times that the server's lease ended", event_counts.leases_lost),
        ("catch_ups", "Times that the server lagged behind a peer", event_counts.catch_ups),
        ("slow_syncs", "Syncs of the disk that took 100 ms or more", event_counts.slow_syncs),
        (
            "clock_alarms",
            "Times that a clock was found out of step, or that this server's own went back",
            event_counts.clock_alarms,
        ),
        ("received_datagrams", "Datagrams received", counters.datagrams_in),
        ("sent_datagrams", "Datagrams sent", counters.datagrams_out),
        ("sent_messages", "Messages sent; several share a datagram", counters.messages_out),
        ("sent_bytes", "Bytes of datagrams sent, without encryption overhead", counters.bytes_out),
        ("unsent_datagrams", "Datagrams that the operating system did not take", counters.datagrams_unsent),
        ("dropped_frames", "Frames dropped as malformed or for an unknown group", counters.frames_dropped),
        (
            "messages_too_long",
            "Messages dropped because they were too long to send",
            counters.messages_too_long,
        ),
        ("records", "Records written to the log", counters.records),
        ("snapshots_failed", "Snapshots that could not be written or fetched", counters.snapshots_failed),
        ("applied_updates", "Updates applied to the state machine", counters.applied),
        ("served_reads", "Reads served", counters.reads),
    ];
    all.into_iter().try_for_each(|(name, help, value)| one(to, name, help, None, &ConstCounter::new(value)))
}

fn peers(report: &Report, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let seconds = Some(Unit::Seconds);
    let label = |peer: &PeerReport| [("peer", peer.server.0.to_string())];
    let each = || report.peers.iter();
    let up = each().map(|peer| (label(peer), u64::from(peer.is_heard())));
    family(to, "peer_up", "Whether the peer is heard", None, up, ConstGauge::new)?;
    let heard = each().filter_map(|peer| Some((label(peer), to_seconds(peer.heard?))));
    family(to, "peer_silence", "Time since the peer was heard", seconds.as_ref(), heard, ConstGauge::new)?;
    let loss = each().filter_map(|peer| Some((label(peer), peer.loss?)));
    ratios(to, "peer_loss", "The fraction of the peer's recent heartbeats that were lost", loss)?;
    let trips = each().filter_map(|peer| Some((label(peer), to_seconds(peer.round_trip?))));
    family(
        to,
        "peer_round_trip",
        "How long a datagram takes to the peer and back",
        seconds.as_ref(),
        trips,
        ConstGauge::new,
    )?;
    let lags = each().filter_map(|peer| Some((label(peer), lag(peer, report)?)));
    family(to, "peer_lag_slots", "Chosen slots that the peer lacks", None, lags, ConstGauge::new)?;
    clocks(report, to)
}

fn clocks(report: &Report, to: &mut DescriptorEncoder<'_>) -> Result<(), Error> {
    let label = |peer: &PeerReport| [("peer", peer.server.0.to_string())];
    let apart = report.peers.iter().map(|peer| (label(peer), u64::from(peer.clock_apart.is_some())));
    family(
        to,
        "peer_clock_apart",
        "Whether the peer's clock rate differs from this server's by more than the drift bound",
        None,
        apart,
        ConstGauge::new,
    )?;
    let bound = |of: fn(Rates) -> i64| {
        let known = report.peers.iter().filter_map(move |peer| Some((label(peer), of(peer.clock?))));
        known.map(|(label, ppm)| (label, i32::try_from(ppm).map_or(f64::INFINITY, f64::from) / 1e6))
    };
    let least = "A lower bound on how much faster the peer's clock runs than this server's";
    ratios(to, "peer_clock_least", least, bound(|rates| rates.least_ppm))?;
    let most = "An upper bound on how much faster the peer's clock runs than this server's";
    ratios(to, "peer_clock_most", most, bound(|rates| rates.most_ppm))
}

/// A family of ratios.
fn ratios(
    to: &mut DescriptorEncoder<'_>,
    name: &str,
    help: &str,
    metrics: impl Iterator<Item = Labelled<[(&'static str, String); 1], f64>>,
) -> Result<(), Error> {
    family(to, name, help, Some(&Unit::Other(RATIO.into())), metrics, ConstGauge::new)
}

/// A metric without labels.
fn one(
    to: &mut DescriptorEncoder<'_>,
    name: &str,
    help: &str,
    unit: Option<&Unit>,
    metric: &impl EncodeMetric,
) -> Result<(), Error> {
    metric.encode(to.encode_descriptor(name, help, unit, metric.metric_type())?)
}

/// Gauges without labels: name, help and value of each.
fn gauges<const ROWS: usize, T>(
    to: &mut DescriptorEncoder<'_>,
    unit: Option<&Unit>,
    rows: [(&str, &str, T); ROWS],
) -> Result<(), Error>
where
    ConstGauge<T>: EncodeMetric,
{
    rows.into_iter().try_for_each(|(name, help, value)| one(to, name, help, unit, &ConstGauge::new(value)))
}

/// A family of metrics, one per label set.
fn family<const LABELS: usize, T: Default, M: EncodeMetric>(
    to: &mut DescriptorEncoder<'_>,
    name: &str,
    help: &str,
    unit: Option<&Unit>,
    metrics: impl Iterator<Item = Labelled<[(&'static str, String); LABELS], T>>,
    new: impl Fn(T) -> M,
) -> Result<(), Error> {
    let kind = new(T::default()).metric_type();
    let mut encoder: MetricEncoder<'_> = to.encode_descriptor(name, help, unit, kind)?;
    for (labels, value) in metrics {
        new(value).encode(encoder.encode_family(&labels)?)?;
    }
    Ok(())
}

fn histogram(to: &mut DescriptorEncoder<'_>, name: &str, help: &str, of: &Histogram) -> Result<(), Error> {
    let bounds = BOUNDS_S.into_iter().chain([f64::INFINITY]);
    let buckets: Vec<_> = bounds.zip(of.counts).collect();
    let mut encoder = to.encode_descriptor(name, help, Some(&Unit::Seconds), MetricType::Histogram)?;
    encoder.encode_histogram::<NoLabelSet>(of.sum_s, of.count(), &buckets, None)
}
