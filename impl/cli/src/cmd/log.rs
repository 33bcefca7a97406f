//! A node's logging to standard error, as text or as JSON lines.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::{env, fmt, panic, thread};

use clap::{Args, ValueEnum};
use leasehold_engine::support::stderr::{write_if_ready, write_last_line};
use leasehold_node::node::Notice;
use tracing::field::Field;
use tracing::{info, warn};
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::fmt::format::{self, Writer};

/// Lines that standard error did not take, and that have not been reported yet.
static LOST_LINES: AtomicU64 = AtomicU64::new(0);

#[derive(Args, Debug)]
pub(crate) struct Logging {
    /// Format of the log on standard error
    #[arg(long, value_enum, default_value_t = Format::Text)]
    log_format: Format,
    /// Minimum level to log: off, error, warn, info, debug or trace [default: as RUST_LOG says, or info]
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<LevelFilter>,
}

#[derive(Clone, Copy, ValueEnum, Debug)]
enum Format {
    /// Human-readable lines
    Text,
    /// One JSON object per line
    Json,
}

impl Logging {
    /// Starts logging to standard error in the requested format.
    pub(crate) fn start(&self) {
        panic::set_hook(Box::new(report_panic));
        let plain = env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        let level = self.log_level.or_else(|| level_in(&env::var("RUST_LOG").ok()?));
        let builder = tracing_subscriber::fmt()
            .with_max_level(level.unwrap_or(LevelFilter::INFO))
            .with_writer(|| LossyStderr)
            .with_target(false)
            .with_ansi(!plain && io::stderr().is_terminal());
        match self.log_format {
            // The message already includes the fields.
            Format::Text => builder.fmt_fields(format::debug_fn(only_message)).init(),
            Format::Json => builder.json().flatten_event(true).init(),
        }
    }
}

/// Says what the standard hook would, which waits for a reader without limit.
fn report_panic(panic: &panic::PanicHookInfo<'_>) {
    let backtrace = Some(Backtrace::capture()).filter(|it| it.status() == BacktraceStatus::Captured);
    let backtrace = backtrace.map(|it| format!("\nstack backtrace:\n{it}")).unwrap_or_default();
    write_last_line(&format!(
        "thread '{}' {panic}{backtrace}",
        thread::current().name().unwrap_or("<unnamed>")
    ));
}

/// This program's level in a list such as `info,hyper=warn`. The variable is shared with other programs, so whatever else it holds
/// is ignored.
fn level_in(directives: &str) -> Option<LevelFilter> {
    let (mut general, mut own) = (None, None);
    let level = |text: &str| Some(text.trim()).filter(|text| !text.is_empty())?.parse().ok();
    for directive in directives.split('/').next()?.split(',') {
        let (target, given) = directive.split_once('=').unwrap_or((directive, "trace"));
        if matches!(target.trim(), "leasehold" | "cluster") {
            own = level(given).or(own);
        } else {
            general = level(directive).or(general);
        }
    }
    own.or(general)
}

/// Standard error, which counts a line as lost rather than fail, or hold up the protocol's thread until a pipe's reader wakes.
struct LossyStderr;

impl Write for LossyStderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if !write_if_ready(line) {
            LOST_LINES.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Logs how many lines were lost, if any were and standard error takes lines again.
pub(crate) fn report_lost_lines(server: u8) {
    let lines = LOST_LINES.swap(0, Ordering::Relaxed);
    if lines == 0 {
        return;
    }
    warn!(
        server,
        what = "lost_lines",
        lines,
        "server {server}: lines of this log lost because standard error was full: {lines}"
    );
    // If that line was lost too, it stands for the others.
    let _ = LOST_LINES
        .try_update(Ordering::Relaxed, Ordering::Relaxed, |lost| Some(lost.checked_sub(1)? + lines));
}

fn only_message(to: &mut Writer<'_>, field: &Field, value: &dyn fmt::Debug) -> fmt::Result {
    if field.name() == "message" { write!(to, "{value:?}") } else { Ok(()) }
}

/// Logs a notice from the node.
pub(crate) fn write(server: u8, notice: &Notice) {
    match notice {
        Notice::TornTail(torn) => {
            warn!(server, what = "torn_tail", path = %torn.path.display(), offset = torn.offset, bytes = torn.bytes, "server {server}: {notice}");
        }
        Notice::Started { boots, records } => {
            info!(server, what = "started", boots, records, "server {server}: {notice}");
        }
        Notice::Alarm(_) => warn!(server, what = "alarm", "server {server}: {notice}"),
        Notice::Insecure => warn!(server, what = "insecure", "server {server}: {notice}"),
        Notice::Refused(_) => warn!(server, what = "refused", "server {server}: {notice}"),
        Notice::Page(address) => info!(server, what = "page", %address, "server {server}: {notice}"),
        Notice::Redis(address) => info!(server, what = "redis", %address, "server {server}: {notice}"),
        Notice::Event(event) if event.what.is_warning() => {
            warn!(server, what = event.what.name(), number = event.number, "server {server}: {notice}");
        }
        Notice::Event(event) => {
            info!(server, what = event.what.name(), number = event.number, "server {server}: {notice}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_level_is_this_programs_or_the_general_one_and_the_rest_is_ignored() {
        for (directives, level) in [
            ("warn", Some(LevelFilter::WARN)),
            ("OFF", Some(LevelFilter::OFF)),
            ("info,hyper=warn", Some(LevelFilter::INFO)),
            ("leasehold=debug, error,", Some(LevelFilter::DEBUG)),
            ("leasehold", Some(LevelFilter::TRACE)),
            ("warn/pattern,x", Some(LevelFilter::WARN)),
            ("hyper=off,my_program,tower[span{a=1}]=debug", None),
            ("leasehold=loud", None),
            ("", None),
        ] {
            assert_eq!(level_in(directives), level, "{directives}");
        }
    }
}
