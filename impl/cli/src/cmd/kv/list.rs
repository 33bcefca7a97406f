//! `kv list` and `kv export`: many keys at once, as text, as JSON lines, or as a backup.

use std::env;
use std::io::{self, Write};
use std::path::Path;

use leasehold_node::exit::{Exit, Failure};
use leasehold_store::client::Client;
use leasehold_store::client::feed::Export;

use super::backup::Summary;
use super::export::{self, TemporaryFile};
use super::output::{Lines, Replacement, stdout};
use super::text;

/// What the lines look like.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Text,
    Json,
    Backup,
}

/// Prints the keys with a prefix as they were at one moment.
pub(super) fn print(client: &Client, prefix: &[u8], format: Format) -> Result<Exit, Failure> {
    let export = export::take(client, prefix, &env::temp_dir())?;
    eprintln!("{}", write(export, format, stdout()?, |error| Failure::stdout(&error))?);
    Ok(Exit::Done)
}

/// Replaces a file with a backup of the keys with a prefix.
pub(super) fn back_up(client: &Client, prefix: &[u8], path: &Path) -> Result<Exit, Failure> {
    let (file, name) = (Replacement::of(path)?, path.display());
    let failed = |error| Failure::runtime(format!("cannot write the backup: {error}"));
    let replace = || {
        let export = export::take(client, prefix, file.directory())?;
        let new = file.begin().map_err(failed)?;
        let said = write(export, Format::Backup, new.as_file(), failed)?;
        file.commit(new).map_err(failed).map(|()| said)
    };
    let said = replace().map_err(|Failure { exit, message }| {
        Failure::new(exit, format!("{name} is left as it was: {message}"))
    })?;
    file.sync_directory().map_err(|error| {
        Failure::runtime(format!("{name} is written, but may not survive a power cut: {error}"))
    })?;
    eprintln!("{said}");
    Ok(Exit::Done)
}

/// Writes all lines. Returns what to tell the user.
fn write(
    export: Export<TemporaryFile>,
    format: Format,
    out: impl Write,
    failed: impl Fn(io::Error) -> Failure,
) -> Result<String, Failure> {
    // As a watch takes them: with their groups' numbers if one is missing.
    let name = |(group, slot)| {
        if export.left_out.is_empty() { format!("{slot}") } else { format!("{group}:{slot}") }
    };
    let slots: Vec<_> = export.slots.iter().map(name).collect();
    for group in &export.left_out {
        eprintln!("warning: group {group} does not answer. It has no keys, and is left out");
    }
    let (mut lines, mut count, mut summary) = (Lines::new(out), 0_u64, None);
    if format == Format::Backup {
        let (begun, first_line) = Summary::begin(export.revision, export.slots.values().copied().collect());
        lines.push(&first_line).map_err(&failed)?;
        summary = Some(begun);
    }
    export::for_each(export, |(key, value, ttl_ms)| {
        let line = match format {
            Format::Text => format!("{}\t{}", text::escaped(&key), text::escaped(&value)),
            Format::Json | Format::Backup => text::json(&text::pair(&key, &value, ttl_ms)),
        };
        count += 1;
        summary.iter_mut().for_each(|summary| summary.add_pair(line.as_bytes()));
        lines.push(line.as_bytes()).map_err(&failed)
    })?;
    if let Some(summary) = summary {
        lines.push(&summary.last_line()).map_err(&failed)?;
    }
    lines.finish().map_err(failed)?;
    Ok(format!("{count} keys as of slot {}", slots.join(", ")))
}
