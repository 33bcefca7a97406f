//! Every server carried out exactly the effects of its handlers: what `leasehold verify` checks.

use leasehold_engine::trace::{Verifier, Violation};

use crate::sim::hardware::machine::Machine;

/// Ends the servers, and verifies their traces. If `clocks_were_wrong`, leases may overlap until that could be detected;
/// [`super::leases`] has judged those by the true time.
pub(crate) fn check(servers: &mut [Machine], clocks_were_wrong: bool) -> Result<(), String> {
    let mut verifier = Verifier::default();
    for server in servers {
        server.process = None; // Its trace is complete now.
        for (name, file) in server.record.take() {
            verifier.read(&name, &file).map_err(|error| format!("{name}: {error}"))?;
        }
    }
    let counts = |violation: &&Violation| !(clocks_were_wrong && violation.is_overlap_of_leases());
    match verifier.end().violations.iter().find(counts) {
        Some(violation) => Err(format!("the replay of what the servers wrote down: {violation}")),
        None => Ok(()),
    }
}
