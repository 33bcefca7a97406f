//! `leasehold verify`: checks from their `trace` files that servers did what their handlers specified.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use leasehold_engine::support::input::read_file;
use leasehold_engine::trace::{Unreadable, Verdict, Verifier, Violation};
use leasehold_node::exit::{Exit, Failure, print};
use serde_json::{Value, json};

use super::JSON_SCHEMA;

/// A server begins a new file after 48 MiB, but each file begins with the protocol's state, which grows with the store.
const FILE_BYTES_MAX: u64 = 8 << 30;

const EXAMPLES: &str = "\
Examples:
  leasehold verify trace/                    check a server configured with `trace = \"trace\"`
  leasehold verify 0/trace 1/trace 2/trace   also check that servers agree and leases never overlap
  leasehold verify --json trace/

The traces are replayed through this program's handlers. It checks:
  - the order, kind and slot of every record, message, timer and answer
  - that no message was sent before the records it depends on were durable
  - that the clock was never read before the corresponding input
  - the disk's contents after a restart
  - across servers, the command in each slot, and who held the lease when
Of a trace whose handlers this program lacks, it checks only the last point, and says so.

Exit codes: 0 verified · 10 a violation was found · 14 trace files are missing, but the rest is verified ·
20 a file is damaged · 21 the traces are from different clusters";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Trace directories of one or more servers
    #[arg(value_name = "DIR", required = true)]
    dirs: Vec<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let mut verifier = Verifier::default();
    let mut damaged = Vec::new();
    for path in files(&arguments.dirs)? {
        let unread = |error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
        let file = read(&path).map_err(|error| Failure::runtime(unread(&error)))?;
        match verifier.read(&path.to_string_lossy(), &file) {
            Ok(()) => {}
            Err(error @ Unreadable::Damaged(_)) => damaged.push(unread(&error)),
            Err(error @ Unreadable::Cluster { .. }) => {
                return Err(Failure::new(Exit::WrongIdentity, unread(&error)));
            }
            Err(error) => return Err(Failure::usage(unread(&error))),
        }
    }
    let verdict = verifier.end();
    let exit = match () {
        () if !verdict.violations.is_empty() => Exit::Violated,
        () if !damaged.is_empty() => Exit::DamagedData,
        () if !verdict.gaps.is_empty() => Exit::Incomplete,
        () => Exit::Done,
    };
    let text =
        if arguments.json { object(&verdict, &damaged, exit).to_string() } else { text(&verdict, &damaged) };
    print(&text)?;
    Ok(exit)
}

/// A whole trace, or only the beginning of a file that is no trace.
fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut start = Vec::new();
    fs::File::open(path)?.take(8).read_to_end(&mut start)?;
    match Verifier::default().read("", &start) {
        Err(Unreadable::NoTrace) => Ok(start),
        _ => read_file(path, FILE_BYTES_MAX),
    }
}

/// The trace files in these directories, in order for each server.
fn files(dirs: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut files = Vec::new();
    for dir in dirs {
        let unread = |error| Failure::usage(format!("{}: {error}", dir.display()));
        let before = files.len();
        for entry in fs::read_dir(dir).map_err(unread)? {
            files.push(entry.map_err(unread)?.path());
        }
        files.retain(|path| path.extension().is_some_and(|extension| extension == "trace"));
        if files.len() == before {
            let message = format!(
                "{}: there is no trace. A server writes one with `trace = \"DIR\"` in its configuration",
                dir.display()
            );
            return Err(Failure::usage(message));
        }
    }
    files.sort_by(|one, other| one.file_name().cmp(&other.file_name()));
    files.dedup_by(|one, other| one.file_name() == other.file_name() && same(one, other));
    Ok(files)
}

/// Whether two paths refer to the same file, so that a directory given twice counts once.
fn same(one: &Path, other: &Path) -> bool {
    matches!((one.canonicalize(), other.canonicalize()), (Ok(one), Ok(other)) if one == other)
}

fn text(verdict: &Verdict, damaged: &[String]) -> String {
    let Verdict { servers, starts, inputs, nanos, slots, leases, not_replayed, gaps, violations } = verdict;
    let what = format!(
        "{inputs} inputs of {servers} server{} over {} s, in {starts} start{}",
        if *servers == 1 { "" } else { "s" },
        nanos / NANOS_PER_SECOND,
        if *starts == 1 { "" } else { "s" },
    );
    let mut lines = Vec::new();
    match &violations[..] {
        [] => lines.push(format!(
            "verified: {what}; one command in each of {slots} slots; {leases} leases, never two at once"
        )),
        [first, ..] => {
            lines.push(format!("violated, at {} UTC: {first}", time_of_day(first)));
            let others = violations[1..].iter();
            lines.extend(others.map(|other| format!("and then, at {} UTC: {other}", time_of_day(other))));
            lines.push(format!(
                "Replayed: {what}. What a server did after its first violation was not checked"
            ));
        }
    }
    if *not_replayed > 0 {
        lines.push(format!(
            "In {not_replayed} of the files only chosen values and leases were checked. To replay them too, use the version that wrote them"
        ));
    }
    let missing = |next: &String| format!("incomplete: files are missing before {next}");
    lines.extend(gaps.iter().map(missing));
    lines.extend(damaged.iter().map(|damaged| format!("damaged: {damaged}")));
    lines.join("\n")
}

const NANOS_PER_SECOND: i64 = 1_000_000_000;

/// Hours, minutes, seconds and milliseconds, as in the logs.
fn time_of_day(violation: &Violation) -> String {
    let millis = violation.wall.rem_euclid(86_400 * NANOS_PER_SECOND) / 1_000_000;
    let (seconds, millis) = (millis / 1_000, millis % 1_000);
    format!("{:02}:{:02}:{:02}.{millis:03}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

fn object(verdict: &Verdict, damaged: &[String], exit: Exit) -> Value {
    let violation = |violation: &Violation| {
        let Violation { server, file, inputs, wall, input, expected, happened } = violation;
        json!({
            "server": server.0, "file": file, "inputs": inputs, "unix_nanos": wall,
            "input": input, "expected": expected, "happened": happened,
        })
    };
    json!({
        "schema": JSON_SCHEMA,
        "verified": exit == Exit::Done,
        "servers": verdict.servers,
        "starts": verdict.starts,
        "inputs": verdict.inputs,
        "nanos": verdict.nanos,
        "slots": verdict.slots,
        "leases": verdict.leases,
        "not_replayed": verdict.not_replayed,
        "violations": verdict.violations.iter().map(violation).collect::<Vec<_>>(),
        "missing_before": verdict.gaps,
        "damaged": damaged,
    })
}
