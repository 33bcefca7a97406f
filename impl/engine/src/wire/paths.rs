//! Who hears whom, how well, and what is being transferred. Servers tell each other with their heartbeats, and clients with their
//! status.

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spec::{ServerId, ServerSet, Span};

use crate::support::clock::to_millis;

/// What one server knows of its paths.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Paths {
    /// One from each other member.
    pub incoming: Vec<Path>,
    /// Towards lagging servers.
    pub transfers: Vec<Transfer>,
}

/// One direction between two servers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Path {
    /// The sender.
    pub from: ServerId,
    /// The receiver, which has measured the rest.
    pub to: ServerId,
    /// Whether heartbeats arrive.
    pub is_heard: bool,
    /// There and back.
    pub round_trip: Option<Span>,
    /// Of the recent heartbeats.
    pub loss_percent: u8,
}

/// A snapshot, or a part of the log, on its way to a server that lags. As text, it is one line.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Transfer {
    /// The group.
    pub group: u16,
    /// The source.
    pub from: ServerId,
    /// The server that lags.
    pub to: ServerId,
    /// False for the log.
    pub is_snapshot: bool,
    /// How far it is.
    pub bytes: u64,
    /// Its size; for the log, an estimate.
    pub total_bytes: u64,
    /// The mean so far.
    pub bytes_per_second: u64,
}

/// The figures of a [`Transfer`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    bytes: u64,
    total_bytes: u64,
    bytes_per_second: u64,
}

impl Progress {
    pub(crate) fn new(moved: Range<u64>, total_bytes: u64, took: Span) -> Self {
        let per_second = moved
            .end
            .saturating_sub(moved.start)
            .saturating_mul(1_000)
            .checked_div(took.0.unsigned_abs() / 1_000_000);
        Self { bytes: moved.end, total_bytes, bytes_per_second: per_second.unwrap_or(0) }
    }

    pub(crate) fn of(self, group: u16, from: ServerId, to: ServerId, is_snapshot: bool) -> Transfer {
        let Self { bytes, total_bytes, bytes_per_second } = self;
        Transfer { group, from, to, is_snapshot, bytes, total_bytes, bytes_per_second }
    }
}

impl Transfer {
    fn seconds_left(&self) -> Option<u64> {
        (self.bytes_per_second > 0)
            .then(|| self.total_bytes.saturating_sub(self.bytes).div_ceil(self.bytes_per_second))
    }
}

/// The alternate form has only the figures.
impl fmt::Display for Transfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { group, from, to, .. } = self;
        if !f.alternate() {
            let what = if self.is_snapshot { "a snapshot" } else { "the log" };
            write!(f, "server {to} gets {what} of group {group} from server {from}: ")?;
        }
        let [done, all] =
            [self.bytes, self.total_bytes].map(|it| format!("{}.{}", it / 1_000_000, it / 100_000 % 10));
        write!(f, "{done} of {all} MB")?;
        let rate = self.bytes_per_second / 10_000;
        self.seconds_left()
            .map_or(Ok(()), |left| write!(f, ", {}.{:02} MB/s, {left} s left", rate / 100, rate % 100))
    }
}

impl Paths {
    /// What several servers know, together.
    pub fn of_all<'a>(all: impl IntoIterator<Item = &'a Self>) -> Self {
        let mut together = Self::default();
        for paths in all {
            together.incoming.extend(&paths.incoming);
            together.transfers.extend(&paths.transfers);
        }
        together.incoming.sort_by_key(|path| (path.from, path.to));
        together.transfers.sort_by_key(|transfer| {
            (transfer.to, transfer.group, !transfer.is_snapshot, u64::MAX - transfer.bytes)
        });
        together.transfers.dedup_by_key(|it| (it.to, it.group));
        together
    }

    /// The paths among these servers on which nothing arrives.
    pub fn broken(&self, among: ServerSet) -> impl Iterator<Item = &Path> {
        self.incoming
            .iter()
            .filter(move |path| !path.is_heard && among.contains(path.from) && among.contains(path.to))
    }

    /// The longest round trip of a path that works.
    #[must_use]
    pub fn longest_round_trip(&self) -> Span {
        self.incoming
            .iter()
            .filter(|path| path.is_heard)
            .filter_map(|path| path.round_trip)
            .max()
            .unwrap_or(Span::ZERO)
    }

    /// Adds the keys `paths` and `transfers` to an object.
    pub fn add_to(&self, object: &mut Value) {
        let path = |path: &Path| {
            let (round_trip, loss) = (path.round_trip.map(to_millis), f64::from(path.loss_percent) / 100.0);
            json!({"from": path.from, "to": path.to, "heard": path.is_heard, "round_trip_ms": round_trip, "loss": loss})
        };
        let transfer = |transfer: &Transfer| {
            let mut object = json!(transfer);
            (object["seconds_left"], object["text"]) =
                (json!(transfer.seconds_left()), json!(transfer.to_string()));
            object
        };
        object["paths"] = self.incoming.iter().map(path).collect();
        object["transfers"] = self.transfers.iter().map(transfer).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::clock::millis;

    #[test]
    fn a_transfer_that_was_taken_over_has_the_rate_of_its_own_bytes() {
        let after = |ms| {
            Progress::new(5_000_000..7_500_000, 25_000_000, millis(ms)).of(1, ServerId(0), ServerId(3), true)
        };
        assert_eq!(
            after(2_000).to_string(),
            "server 3 gets a snapshot of group 1 from server 0: 7.5 of 25.0 MB, 1.25 MB/s, 14 s left"
        );
        assert_eq!(format!("{:#}", after(0)), "7.5 of 25.0 MB");
    }
}
