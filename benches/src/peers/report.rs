//! The results, as a table, JSON, CSV and plots. Each figure is the median over rounds. A ratio is the median of the per-round ratios,
//! since figures from one round were measured under similar conditions.

mod plots;

use std::time::Duration;

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use leasehold_node::exit::Failure;
use serde_json::{Value, json};

use super::system::{SERVERS, System, machine};
use super::work::{KEYS, Kind, Outcome, PART, QUANTILES, Work};
use crate::plot::{Axis, Colour, Mark, Plot, Series, Size, number};

const SCHEMA: u32 = 1;
/// What the others are compared with.
const BASE: System = System::Leasehold;
const P50: usize = 0;
const P99: usize = 2;
const P999: usize = 3;

/// One workload on one system in one round.
#[derive(Clone, Debug)]
pub(super) struct Measurement {
    pub(super) round: u32,
    pub(super) system: System,
    pub(super) work: Work,
    pub(super) outcome: Outcome,
}

/// Everything that was measured.
#[derive(Debug)]
pub(super) struct Report {
    systems: Vec<(System, String)>,
    rounds: u32,
    seconds: f64,
    machine: String,
    measured: Vec<Measurement>,
}

/// All rounds of a workload on a system.
#[derive(Clone, Debug)]
struct Row<'a> {
    work: &'a Work,
    system: System,
    outcomes: Vec<&'a Outcome>,
    /// The factor by which Leasehold's store is better, from figures of the same round.
    ratio: Option<f64>,
    /// The factor by which this system's own program is better with Leasehold as its library.
    library_ratio: Option<f64>,
}

/// Median, least and greatest of some figures.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Spread {
    median: f64,
    min: f64,
    max: f64,
}

impl Spread {
    /// Returns `None` if there are no figures.
    fn of(figures: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut figures: Vec<f64> = figures.into_iter().collect();
        figures.sort_by(f64::total_cmp);
        let (min, max) = (*figures.first()?, *figures.last()?);
        let middle = figures.len() / 2;
        let median = if figures.len() % 2 == 1 {
            figures[middle]
        } else {
            f64::midpoint(figures[middle - 1], figures[middle])
        };
        Some(Self { median, min, max })
    }

    fn object(self) -> Value {
        json!({ "median": self.median, "min": self.min, "max": self.max })
    }
}

impl Report {
    /// Asks programs that are installed for their versions.
    pub(super) fn new(systems: &[System], rounds: u32, duration: Duration) -> Result<Self, Failure> {
        let versions = systems.iter().map(|&system| system.version().map(|version| (system, version)));
        Ok(Self {
            systems: versions.collect::<Result<_, _>>()?,
            rounds,
            seconds: duration.as_secs_f64(),
            machine: machine(),
            measured: Vec::new(),
        })
    }

    pub(super) fn add(&mut self, measurement: Measurement) {
        self.measured.push(measurement);
    }

    /// The name and content of each file of results.
    pub(super) fn files(&self) -> Vec<(&'static str, String)> {
        let mut files = vec![("peers.json", format!("{:#}\n", self.object())), ("peers.csv", self.csv())];
        files.extend(plots::files(&self.rows()));
        files.extend(self.replacement().map(|plot| ("replacement.svg", plot.svg())));
        files
    }

    /// Rows by workload, then by system, in order of first measurement.
    fn rows(&self) -> Vec<Row<'_>> {
        let mut works: Vec<&Work> = Vec::new();
        for measurement in &self.measured {
            if !works.contains(&&measurement.work) {
                works.push(&measurement.work);
            }
        }
        let pairs =
            works.into_iter().flat_map(|work| self.systems.iter().map(move |&(system, _)| (work, system)));
        pairs.map(|(work, system)| self.row(work, system)).filter(|row| !row.outcomes.is_empty()).collect()
    }

    fn row<'a>(&'a self, work: &'a Work, system: System) -> Row<'a> {
        let outcomes = self.of(work, system).map(|measurement| &measurement.outcome).collect();
        let ratio_of = |ours: System| {
            let ratios = self.of(work, system).filter_map(|measurement| {
                let base = self.of(work, ours).find(|base| base.round == measurement.round)?;
                times_as_good(work.kind, &base.outcome, &measurement.outcome)
            });
            Spread::of(ratios).filter(|_| system != ours).map(|spread| spread.median)
        };
        Row {
            work,
            system,
            outcomes,
            ratio: ratio_of(BASE),
            library_ratio: system.on_leasehold().and_then(ratio_of),
        }
    }

    fn of<'a>(&'a self, work: &'a Work, system: System) -> impl Iterator<Item = &'a Measurement> {
        self.measured
            .iter()
            .filter(move |measurement| measurement.system == system && measurement.work == *work)
    }

    /// How many keys every workload touched.
    fn keys(&self) -> u64 {
        self.measured.first().map_or(KEYS, |measurement| measurement.work.keys)
    }

    pub(super) fn object(&self) -> Value {
        let systems: Vec<_> =
            self.systems.iter().map(|(system, version)| system_object(*system, version)).collect();
        let results: Vec<_> = self.rows().iter().map(Row::object).collect();
        json!({
            "schema": SCHEMA,
            "command": "peers",
            "machine": self.machine,
            "servers": SERVERS,
            "rounds": self.rounds,
            "seconds": self.seconds,
            "value_bytes": benches::VALUE_BYTES,
            "keys": self.keys(),
            "systems": systems,
            "results": results,
        })
    }

    /// One line per measurement.
    fn csv(&self) -> String {
        let quantiles = QUANTILES.map(|(name, _)| format!("{name}_us")).join(",");
        let mut csv = format!(
            "round,system,work,clients,ops,ops_per_s,{quantiles},longest_pause_ms,syncs_per_update,retries\n"
        );
        for Measurement { round, system, work, outcome } in &self.measured {
            let latencies = outcome.latency_us.map(|micros| format!("{micros:.1}")).join(",");
            let pause = outcome.longest_pause_ms.map_or(String::new(), |pause| format!("{pause:.1}"));
            let syncs = outcome.syncs_per_update.map_or(String::new(), |syncs| format!("{syncs:.2}"));
            let retries = outcome.retries.map_or(String::new(), |retries| retries.to_string());
            csv += &format!(
                "{},{},{},{},{},{:.1},{latencies},{pause},{syncs},{retries}\n",
                round + 1,
                id(*system),
                kind(work.kind),
                work.clients,
                outcome.operations,
                outcome.per_second,
            );
        }
        csv
    }

    /// Plots throughput during a server replacement, from each system's round with the median pause. `None` if not measured.
    fn replacement(&self) -> Option<Plot> {
        let rows: Vec<_> = self.rows().into_iter().filter(|row| row.work.kind == Kind::Replacement).collect();
        rows.first()?;
        let series = rows.iter().zip(Colour::OF_DATA).flat_map(|(row, colour)| {
            let mut outcomes = row.outcomes.clone();
            let pause = |outcome: &Outcome| figure(row.work.kind, outcome);
            outcomes.sort_by(|one, other| pause(one).total_cmp(&pause(other)));
            let outcome = outcomes[outcomes.len() / 2];
            #[expect(clippy::cast_precision_loss, reason = "it is drawn")]
            let rates = outcome.parts.iter().map(|&count| count as f64 / PART.as_secs_f64());
            let middle = (0..).map(|part| PART.as_secs_f64() * (f64::from(part) + 0.5));
            let points: Vec<(f64, f64)> = middle.zip(rates).collect();
            let done = outcome.replaced_within.map(|took| took.as_secs_f64());
            let at_done = points.iter().find(|(at, _)| done.is_some_and(|done| *at >= done)).copied();
            let line = Series::new(row.system.name(), colour, Mark::Line, points);
            [line, Series::new("", colour, Mark::LineWithDots, at_done.into_iter().collect())]
        });
        Some(Plot {
            title: "Updates while a new server takes a follower's place".into(),
            size: Size::Wide,
            x: Axis::linear("seconds since the replacement began (a dot marks its end)"),
            y: Axis::linear("updates/s"),
            series: series.collect(),
            moments: Vec::new(),
        })
    }

    /// The table, followed by a description of each system.
    pub(super) fn text(&self) -> String {
        let mut table = Table::new();
        table.load_style(NOTHING);
        table.set_header([
            "WORK",
            "SYSTEM",
            "MEDIAN",
            "LEAST",
            "MOST",
            "p50, µs",
            "p99, µs",
            "p99.9, µs",
            "CPU, µs",
            "OUR STORE IS",
            "THE MAP ON LEASEHOLD IS",
        ]);
        for column in table.column_iter_mut().skip(2) {
            column.set_cell_alignment(CellAlignment::Right);
        }
        let rows = self.rows();
        let mut before = None;
        for row in &rows {
            let first = before != Some(row.work);
            before = Some(row.work);
            table.add_row(row.cells(first));
        }
        let mut text = table.trim_fmt();
        text += &format!(
            "\n\nUpdates and reads: operations a second. Fail-over: ms in which no update both began and completed, after the leader was \
             killed, or stood still, or a follower replaced. Syncs and CPU: of all servers, for each operation.\nMedians of {} rounds of {} s each, {} servers, {} keys, values of {} B; ratios are medians of each round's.",
            self.rounds,
            self.seconds,
            SERVERS,
            self.keys(),
            benches::VALUE_BYTES
        );
        text += &format!("\n{}.\n", self.machine);
        for (system, version) in &self.systems {
            text += &format!(
                "\n{} {version}\n  log: {}\n  {}",
                system.name(),
                system.storage(),
                system.settings()
            );
        }
        text + "\n\n" + &verdict(&rows)
    }
}

/// A sentence that lists where the store, or the map on Leasehold, loses to another system.
fn verdict(rows: &[Row<'_>]) -> String {
    let others = || {
        rows.iter().filter(|row| {
            !(row.system.authenticated() || row.system.has_lease_reads() || row.system.is_map_on_leasehold())
        })
    };
    let ratios = |row: &Row<'_>| row.ratio.into_iter().chain(row.library_ratio);
    let worse: Vec<_> = others()
        .filter(|row| ratios(row).any(|ratio| ratio < 1.0))
        .map(|row| format!("{} ({})", row.system.name(), row.work.name()))
        .collect();
    match (worse.is_empty(), others().flat_map(ratios).next().is_some()) {
        (_, false) => "Leasehold was compared with no other system.".into(),
        (true, true) => "Leasehold is at least as fast as each of them everywhere.".into(),
        (false, true) => format!("Leasehold is slower than {}.", worse.join(", ")),
    }
}

impl Row<'_> {
    /// Operations a second, or the milliseconds of a pause.
    fn figure(&self) -> Option<Spread> {
        Spread::of(self.outcomes.iter().map(|outcome| figure(self.work.kind, outcome)))
    }

    fn latency(&self, quantile: usize) -> Option<Spread> {
        Spread::of(self.outcomes.iter().map(|outcome| outcome.latency_us[quantile]))
    }

    fn processor(&self) -> Option<Spread> {
        Spread::of(self.outcomes.iter().filter_map(|outcome| outcome.processor_us))
    }

    fn cells(&self, first: bool) -> [String; 11] {
        let figure = self.figure().expect("a row has an outcome");
        let latency = |quantile| match self.work.kind {
            Kind::FailOver | Kind::Standstill | Kind::Syncs => String::new(),
            Kind::Updates
            | Kind::Mixed
            | Kind::ColdStart
            | Kind::Reads
            | Kind::MostlyReads
            | Kind::Replacement => {
                self.latency(quantile).map_or(String::new(), |spread| thousands(spread.median))
            }
        };
        let shown = |figure: f64| match self.work.kind {
            Kind::Syncs => format!("{figure:.2}"),
            _ => thousands(figure),
        };
        [
            if first { self.work.name() } else { String::new() },
            self.system.name().into(),
            shown(figure.median),
            shown(figure.min),
            shown(figure.max),
            latency(P50),
            latency(P99),
            latency(P999),
            self.processor().map_or(String::new(), |it| format!("{:.1}", it.median)),
            self.ratio.map_or(String::new(), |ratio| format!("{ratio:.2} times as fast")),
            self.library_ratio.map_or(String::new(), |ratio| format!("{ratio:.2} times as fast")),
        ]
    }

    fn object(&self) -> Value {
        let rounds: Vec<_> = self.outcomes.iter().map(|outcome| outcome.object()).collect();
        let latency = |quantile| self.latency(quantile).map(Spread::object);
        let pauses = self.outcomes.iter().filter_map(|outcome| outcome.longest_pause_ms);
        let syncs = self.outcomes.iter().filter_map(|outcome| outcome.syncs_per_update);
        json!({
            "system": id(self.system),
            "work": kind(self.work.kind),
            "clients": self.work.clients,
            "ops_per_s": Spread::of(self.outcomes.iter().map(|outcome| outcome.per_second)).map(Spread::object),
            "p50_us": latency(P50),
            "p99_us": latency(P99),
            "longest_pause_ms": Spread::of(pauses).map(Spread::object),
            "syncs_per_update": Spread::of(syncs).map(Spread::object),
            "processor_us": self.processor().map(Spread::object),
            "leasehold_times_as_fast": self.ratio,
            "map_on_leasehold_times_as_fast": self.library_ratio,
            "rounds": rounds,
        })
    }
}

fn system_object(system: System, version: &str) -> Value {
    json!({
        "name": id(system),
        "version": version,
        "storage": system.storage(),
        "settings": system.settings(),
        "durable": true,
        "authenticated": system.authenticated(),
    })
}

fn figure(kind: Kind, outcome: &Outcome) -> f64 {
    match kind {
        Kind::Updates | Kind::Mixed | Kind::ColdStart | Kind::Reads | Kind::MostlyReads => outcome.per_second,
        Kind::FailOver | Kind::Standstill | Kind::Replacement => outcome.longest_pause_ms.unwrap_or(f64::NAN),
        Kind::Syncs => outcome.syncs_per_update.unwrap_or(f64::NAN),
    }
}

/// The factor by which Leasehold is better: higher throughput, or a shorter pause.
fn times_as_good(kind: Kind, base: &Outcome, other: &Outcome) -> Option<f64> {
    let (base, other) = (figure(kind, base), figure(kind, other));
    match kind {
        Kind::Updates | Kind::Mixed | Kind::ColdStart | Kind::Reads | Kind::MostlyReads => Some(base / other),
        Kind::FailOver | Kind::Standstill | Kind::Replacement => Some(other / base),
        Kind::Syncs => None,
    }
}

/// The name that `--only` accepts.
fn id(system: System) -> String {
    clap::ValueEnum::to_possible_value(&system).expect("every system can be named").get_name().to_owned()
}

/// The name that `--work` accepts.
fn kind(kind: Kind) -> String {
    clap::ValueEnum::to_possible_value(&kind).expect("every work can be named").get_name().to_owned()
}

/// Rounded, with commas.
fn thousands(figure: f64) -> String {
    number(figure.round())
}

#[cfg(test)]
mod tests;
