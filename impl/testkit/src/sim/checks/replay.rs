//! Every server carried out exactly the effects of its handlers: what `leasehold verify` checks.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Range;

use leasehold_engine::trace::Verifier;
use spec::internal::input_kinds::InputKind;

use crate::sim::hardware::machine::Machine;

thread_local! {
    static INPUT_KINDS: RefCell<BTreeSet<InputKind>> = const { RefCell::new(BTreeSet::new()) };
}

/// The kinds of input that servers have given their handlers, in this thread's runs since the last call.
pub fn take_input_kinds() -> BTreeSet<InputKind> {
    INPUT_KINDS.take()
}

/// Ends the servers, and verifies their traces. Leases `may_overlap` there while a clock is wrong, because a trace has them by that
/// clock; [`super::leases`] has judged those by the true time.
pub fn check(servers: &mut [Machine], may_overlap: &dyn Fn(Range<i64>) -> bool) -> Result<(), String> {
    let mut verifier = Verifier::default();
    for server in servers {
        server.process = None; // Its trace is complete now.
        for (name, file) in server.record.take() {
            verifier.read(&name, &file).map_err(|error| format!("{name}: {error}"))?;
        }
    }
    INPUT_KINDS.with_borrow_mut(|kinds| kinds.extend(verifier.input_kinds.iter().copied()));
    match verifier.end_excusing(may_overlap).violations.first() {
        Some(violation) => Err(format!("the replay of what the servers wrote down: {violation}")),
        None => Ok(()),
    }
}
