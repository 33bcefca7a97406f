//! What a search on several processes shows of each: state sets, memory and traffic.

use std::fmt::Write;
use std::io::IsTerminal;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use model::tell::report::grouped;
use model_distributed::{Hosts, Report};
use serde_json::{Map, Value, json};

const REDRAW: Duration = Duration::from_millis(200);
/// Where standard error is a file, as on a machine that nobody is logged in to, progress is appended this often.
const LOG: Duration = Duration::from_secs(10);

/// The progress of a search, on standard error.
pub(super) struct Display<'a> {
    hosts: &'a Hosts,
    lines: ProgressBar,
    begun: Instant,
    shown: Mutex<Instant>,
}

impl<'a> Display<'a> {
    pub(super) fn new(hosts: &'a Hosts) -> Self {
        let style = ProgressStyle::with_template("{msg}").expect("the template is well-formed");
        let lines = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr()).with_style(style);
        if hosts.count() > 1 {
            lines.set_message(format!("Waiting for all {} processes to connect", hosts.count()));
        }
        Self { hosts, lines, begun: Instant::now(), shown: Mutex::new(Instant::now()) }
    }

    /// Shows a report, unless one was shown just now.
    pub(super) fn show(&self, scope: &str, report: &Report) {
        let (mut shown, is_terminal) =
            (self.shown.lock().expect("no panics while held"), std::io::stderr().is_terminal());
        if shown.elapsed() < if is_terminal { REDRAW } else { LOG } {
            return;
        }
        *shown = Instant::now();
        let sets = report.resumed_sets + report.processes.iter().map(|usage| usage.state_sets).sum::<usize>();
        let saved = report
            .saved_sets
            .map_or_else(String::new, |saved| format!(", {} in the checkpoint", grouped(saved)));
        let (seconds, table) = (self.begun.elapsed().as_secs(), table(self.hosts, report, false));
        let text = format!("{scope} after {seconds} s: {} state sets{saved}\n{table}", grouped(sets));
        if is_terminal {
            self.lines.set_message(text.trim_end().to_string());
        } else {
            note(&text);
        }
    }

    /// Keeps the progress out of the way of other output.
    pub(super) fn suspend(&self, print: impl FnOnce()) {
        self.lines.suspend(print);
    }
}

impl Drop for Display<'_> {
    fn drop(&mut self) {
        self.lines.finish_and_clear();
    }
}

/// Writes to standard error. A search goes on when its terminal has hung up.
pub(super) fn note(text: &str) {
    _ = std::io::Write::write_all(&mut std::io::stderr(), text.as_bytes());
}

/// A line for each process, with its present memory or its peak.
pub(super) fn table(hosts: &Hosts, report: &Report, peak: bool) -> String {
    let width = (0..hosts.count()).map(|process| hosts.name(process).len()).max().unwrap_or_default();
    let mebibytes = |bytes: u64| format!("{:.1} MiB", bytes as f64 / f64::from(1 << 20));
    let mut text = String::new();
    let mut row = |process: &str, address: &str, [sets, memory, sent, received]: [&str; 4]| {
        let _ = writeln!(
            text,
            "{process:>7}  {address:width$} {sets:>13} {memory:>12} {sent:>12} {received:>12}"
        );
    };
    row(
        "process",
        "address",
        ["state sets", if peak { "peak memory" } else { "memory" }, "sent", "received"],
    );
    for (process, usage) in report.processes.iter().enumerate() {
        let memory = if peak { usage.peak_bytes } else { usage.bytes };
        let [memory, sent, received] = [memory as u64, usage.sent_bytes, usage.received_bytes].map(mebibytes);
        row(
            &process.to_string(),
            hosts.name(process),
            [&grouped(usage.state_sets), &memory, &sent, &received],
        );
    }
    text
}

/// The keys that the JSON object of a scope has in addition.
pub(super) fn json(hosts: &Hosts, report: &Report) -> Map<String, Value> {
    let processes = report.processes.iter().enumerate().map(|(process, usage)| {
        json!({
            "address": hosts.name(process),
            "distinct": usage.state_sets,
            "peak_bytes": usage.peak_bytes,
            "local_bytes": usage.local_bytes,
            "sent_bytes": usage.sent_bytes,
            "received_bytes": usage.received_bytes,
        })
    });
    Map::from_iter([
        ("engine".into(), model::search::Engine::Reduced.name().into()),
        ("processes".into(), processes.collect()),
        ("resumed".into(), report.resumed_sets.into()),
        ("sequential".into(), report.sequential_sets.into()),
    ])
}
