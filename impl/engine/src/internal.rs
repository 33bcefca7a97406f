//! What only Leasehold's other crates need. No release promises any of it.

use std::ops::Range;
use std::time::Duration;

use leasehold_transport::Network;
use leasehold_transport::internal::{Key, PacedSocket};
use spec::{LocalTime, ServerId, Span};

pub use crate::peer_message::PeerMessage;
pub use crate::rule_set::{RuleSet, rule_set, rules_of_process};
use crate::server::Server;
use crate::session::Session;
use crate::status;
use crate::telemetry::LatestReport;
pub use crate::telemetry::paths::{Path, Paths};
use crate::trace::{Verdict, Verifier};

/// Has a server that has no groups yet follow these rules, in place of its setup's.
pub fn set_rules<C, D, N, S>(server: &mut Server<C, D, N, S>, rules: RuleSet) {
    server.set_rules(rules);
}

/// Like [`Verifier::end`], for a caller that knows when clocks were wrong. `may_overlap` is given the wall-clock times between
/// which two leases overlap.
#[must_use]
pub fn verdict(verifier: Verifier, may_overlap: &dyn Fn(Range<i64>) -> bool) -> Verdict {
    verifier.end_excusing(may_overlap)
}

/// What all copies of a client's request have in common.
#[must_use]
pub fn request_key(group: u16, number: u64) -> Key {
    crate::session::request_key(group, number)
}

/// Lets a session's request wait for as long as its path needs. Call it before [`Session::poll`].
pub fn follow_path(session: &mut Session, group: u16, socket: &PacedSocket<impl Network>, now: LocalTime) {
    session.follow_path(group, socket, now);
}

/// Adds to the verdict on a group the paths on which nothing arrives, each by its sender and its receiver.
#[must_use]
pub fn with_broken(
    verdict: status::Verdict,
    paths: impl Iterator<Item = (ServerId, ServerId)>,
) -> status::Verdict {
    verdict.with_broken(paths)
}

/// Publishes a server's paths, for [`paths`] and [`extra_wait`].
pub fn publish_paths<C, D, N, S>(server: &Server<C, D, N, S>, election_timeout: Span, latest: &LatestReport) {
    latest.set_paths(server.paths(), election_timeout);
}

/// The paths between all servers, as one of them knows them.
#[must_use]
pub fn paths(latest: &LatestReport) -> Paths {
    latest.paths()
}

/// How much longer a request may take than on a local network with the default lease.
#[must_use]
pub fn extra_wait(latest: &LatestReport) -> Duration {
    latest.extra_wait()
}
