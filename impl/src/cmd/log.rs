//! A node's logging to standard error, as text or as JSON lines.

use std::fmt;
use std::io::{self, IsTerminal};

use clap::{Args, ValueEnum};
use leasehold::node::Notice;
use tracing::field::Field;
use tracing::{info, warn};
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::fmt::format::{self, Writer};

#[derive(Args, Debug)]
pub(crate) struct Logging {
    /// Format of the log on standard error
    #[arg(long, value_enum, default_value_t = Format::Text)]
    log_format: Format,
    /// Minimum level to log: off, error, warn, info, debug or trace
    #[arg(long, env = "RUST_LOG", default_value = "info", value_name = "LEVEL")]
    log_level: LevelFilter,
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
        let plain = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        let builder = tracing_subscriber::fmt()
            .with_max_level(self.log_level)
            .with_writer(io::stderr)
            .with_target(false)
            .with_ansi(!plain && io::stderr().is_terminal());
        match self.log_format {
            // The message already includes the fields.
            Format::Text => builder.fmt_fields(format::debug_fn(only_message)).init(),
            Format::Json => builder.json().flatten_event(true).init(),
        }
    }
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
