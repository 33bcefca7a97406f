//! JSON for `/status.json` and for the page's script.

use leasehold_engine::support::clock::to_millis;
use leasehold_engine::telemetry::{
    BOUNDS_S, Drops, GroupReport, Histogram, LatestReport, LoggedEvent, PeerReport, Report, reason_name,
};
use leasehold_engine::wire::names::Address;
use leasehold_engine::wire::status::Status;
use serde_json::{Value, json};
use spec::Span;

/// The version of the JSON schema.
const SCHEMA: u32 = 1;

pub(super) fn report(report: &Report, latest: &LatestReport, servers: &[Address]) -> Value {
    // From the configuration, which lacks servers that joined later.
    let address = |server: u8| servers.get(usize::from(server)).map(Address::to_string);
    let peers: Vec<_> =
        report.peers.iter().map(|known| peer(known, report, address(known.server.0))).collect();
    let mut object = json!({
        "schema": SCHEMA,
        "cluster": report.cluster,
        "server": report.status.server,
        "address": address(report.status.server),
        "uptime_ms": to_millis(report.uptime),
        "lease_term_ms": to_millis(report.lease_term),
        "verdict": report.verdict(),
        "status": report.status.to_json(),
        "stalled_ms": report.stalled.map(to_millis),
        "groups": report.groups.iter().map(group).collect::<Vec<_>>(),
        "peers": peers,
        "tally": report.event_counts,
        "drops": drops(&report.drops),
        "bounds_s": BOUNDS_S,
        "syncs": histogram(&report.syncs),
        "updates": histogram(&report.updates),
        "work": report.history.last(),
    });
    latest.paths().add_to(&mut object);
    object
}

/// The server's load over the last minutes.
pub(super) fn history(report: &Report) -> Value {
    json!({"schema": SCHEMA, "boots": report.status.boots, "work": &*report.history})
}

pub(super) fn event(event: &LoggedEvent) -> Value {
    json!({
        "number": event.number,
        "at_ms": to_millis(event.at),
        "what": event.what.name(),
        "warning": event.what.is_warning(),
        "text": event.what.to_string(),
    })
}

fn group(group: &GroupReport) -> Value {
    let own = group.status.as_ref().filter(|_| group.is_member);
    json!({
        "group": group.group,
        "verdict": group.verdict,
        "leader": group.leader,
        "epoch": group.epoch,
        "voters": group.membership.voters.iter().collect::<Vec<_>>(),
        "learners": group.membership.learners.iter().collect::<Vec<_>>(),
        "member": group.is_member,
        "role": own.map(|status| status.role),
        "committed": own.map(|status| status.committed),
        "applied": own.map(|status| status.applied),
    })
}

fn peer(peer: &PeerReport, report: &Report, address: Option<String>) -> Value {
    json!({
        "server": peer.server,
        "address": address.or(peer.address.map(|address| address.to_string())),
        "up": peer.is_heard(),
        "heard_ms": peer.heard.map(to_millis),
        "loss": peer.loss,
        "round_trip_ms": peer.round_trip.map(to_millis),
        "lag": lag(peer, report),
        "clock": peer.clock,
        "clock_apart": peer.clock_apart,
        "status": peer.status.as_ref().map(Status::to_json),
    })
}

/// How many slots a peer lacks that this server or another peer knows to be chosen; none if it was never heard.
pub(super) fn lag(peer: &PeerReport, report: &Report) -> Option<u64> {
    let others = report.peers.iter().flat_map(|peer| &peer.status);
    let furthest = others.map(|status| status.committed.0).max().max(Some(report.status.committed.0));
    peer.status.as_ref().map(|status| furthest.unwrap_or(0).saturating_sub(status.committed.0))
}

fn drops(drops: &Drops) -> Vec<Value> {
    drops
        .iter()
        .map(|(reason, count)| json!({"reason": reason_name(reason), "text": reason.to_string(), "count": count}))
        .collect()
}

fn histogram(histogram: &Histogram) -> Value {
    json!({"counts": histogram.counts, "sum_s": histogram.sum_s})
}

/// Converts to seconds, the unit of the metrics.
pub(super) fn to_seconds(span: Span) -> f64 {
    to_millis(span) / 1_000.0
}
