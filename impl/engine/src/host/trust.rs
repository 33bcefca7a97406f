//! Connects the [handler that decides on a state machine](spec::internal::apply) with that machine and with the operator.

use spec::ServerId;
use spec::internal::apply::{Applier, MachineInfo, StopReason, StoredTrust};

use crate::host::reason::Reason;
use crate::state_machine::StateMachine;

/// Starts the handler of a state machine that has just been opened.
pub fn start_applier(directory: StoredTrust, machine: &impl StateMachine) -> Applier {
    let opened =
        MachineInfo { applied: machine.applied(), origin: machine.origin(), version: machine.version() };
    Applier::start(directory, opened, || machine.freeze().is_some() || machine.snapshot().is_some())
}

/// See [`StoredTrust::owner`]. Databases store it, so it must not change.
pub(crate) fn owner(cluster: u64, server: ServerId, group: Option<u16>) -> u32 {
    let group = group.map_or(u32::MAX, u32::from);
    crc32c::crc32c(&[&cluster.to_le_bytes()[..], &[server.0], &group.to_le_bytes()].concat())
}

/// Fails if the handler refuses to go on.
pub fn check_applier(applier: &Applier) -> Result<(), Reason> {
    Err(match applier.refusal() {
        None => return Ok(()),
        Some(StopReason::Ahead(slot)) => Reason::MachineAhead(slot),
        Some(StopReason::OtherOrigin) => Reason::OtherOrigin,
        Some(StopReason::NoOrigin) => Reason::NoOrigin,
        Some(StopReason::NotEmpty) => Reason::MachineNotEmpty,
        Some(StopReason::OutOfOrder(slot, after)) => {
            Reason::Invariant(format!("slot {slot} was to be applied after slot {after}"))
        }
    })
}

/// The alarm for a state machine that lacks a state.
pub const LACKS_STATE: &str = "the state machine's data is older than the data directory, or was found to be wrong. It \
    answers nothing until a peer's snapshot has replaced it. If no peer has one to give, see `Divergence` in docs/storage.md";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_owner_in_an_origin_keeps_its_format() {
        assert_eq!(owner(1, ServerId(2), Some(3)), crc32c::crc32c(&[1, 0, 0, 0, 0, 0, 0, 0, 2, 3, 0, 0, 0]));
    }
}
