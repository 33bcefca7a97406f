//! A running server's telemetry: numbered events, counters, latencies, and peer status. The server collects it on its own thread,
//! at a few comparisons per step; other threads read a [`LatestReport`].

mod drops;
mod events;
mod heartbeats;
mod histogram;
mod history;
mod latest_report;
mod observer;
mod report;
pub mod sample;

pub use drops::reason_name;
pub use drops::{Drops, Reason};
pub use events::{EVENTS_MAX, Event, EventCounts, Events, LoggedEvent};
pub use heartbeats::PeerReport;
pub(crate) use heartbeats::{HEARTBEAT_INTERVAL, Heartbeats, Reachability, SILENT_AFTER};
pub use histogram::{BOUNDS_S, Histogram};
pub use history::Work;
pub use latest_report::LatestReport;
pub(crate) use observer::Telemetry;
pub(crate) use report::verdict;
pub use report::{GroupReport, Report, STALLED_AFTER};
