//! What only Leasehold's other crates need. No release promises any of it.

use std::ops::Range;

pub use crate::peer_message::PeerMessage;
pub use crate::rule_set::{RuleSet, rule_set, rules_of_process};
use crate::server::Server;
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
