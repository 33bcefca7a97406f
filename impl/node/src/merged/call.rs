//! The calls of the program's state machine. They may take any time, so they need nothing but the machine.

use std::any::Any;
use std::io::{BufReader, Read as _};
use std::panic::{AssertUnwindSafe, catch_unwind};

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::audit;
use leasehold_engine::host::freshness::Era;
use leasehold_engine::host::{Done, NodeError, Taken, frozen_state};
use leasehold_engine::state_machine::{ANSWER_BYTES_MAX, Frozen, NotASnapshot, StateMachine};
use leasehold_engine::storage::snapshot::Content;
use leasehold_engine::wire::failure::Failure;
use spec::{LocalTime, ServerId, Slot};

use super::entry::{Position, Reply};
use super::reads::Read;
use super::stream::SharedSnapshot;

/// What a machine's loader has made, or what is left of it.
pub(super) type State = Box<dyn Any + Send>;

/// A read of the program that embeds the executor.
pub(super) enum OwnRead {
    Query(Payload, Done<Vec<u8>>),
    Backup(Done<Taken>),
    /// The program reads the state itself.
    Fresh(Done<Era>),
}

pub(super) enum Call {
    Apply(Slot, Payload),
    /// For an update that the machine has on its own disk, and whether its result can be compared.
    Recall(Slot, Payload, bool),
    SetOrigin(u64),
    Query(Read),
    /// With the slot of the last update.
    Own(OwnRead, Slot),
    Snapshot,
    Restore(SharedSnapshot),
    Install(Position, State),
    PassTime(ServerId),
}

pub(super) enum Outcome {
    /// With its hash.
    Result(Option<Payload>, Option<u64>),
    Origin(Option<u64>),
    Answer(Read, Reply),
    /// The program has its answer.
    Told,
    Frozen(Option<Frozen>),
    /// Another thread is to load the state.
    Load(Position, Box<dyn FnOnce() -> Result<State, NotASnapshot> + Send>),
    Restored(Position, Option<State>),
    Time(Option<Vec<u8>>),
    Backup(Box<(Done<Taken>, Taken)>),
}

impl Call {
    pub(super) fn method(&self) -> &'static str {
        match self {
            Self::Apply(..) => "apply",
            Self::Recall(..) => "recall",
            Self::SetOrigin(_) => "set_origin",
            Self::Query(_) | Self::Own(OwnRead::Query(..) | OwnRead::Fresh(_), _) => "query",
            Self::Snapshot | Self::Own(OwnRead::Backup(_), _) => "snapshot",
            Self::Restore(_) => "restore",
            Self::Install(..) => "install",
            Self::PassTime(_) => "pass_time",
        }
    }

    pub(super) fn make(
        self,
        machine: &mut impl StateMachine,
        now: LocalTime,
    ) -> Result<Outcome, NotASnapshot> {
        Ok(match self {
            Self::Apply(slot, update) => hashed(slot, &update, Some(machine.apply(slot, &update.0)), true),
            Self::Recall(slot, update, is_comparable) => {
                hashed(slot, &update, machine.recall(slot), is_comparable)
            }
            Self::SetOrigin(origin) => {
                machine.set_origin(origin);
                Outcome::Origin(machine.origin())
            }
            Self::Query(read) => {
                let reply = match query(machine, &read.query) {
                    None => Reply::Panicked,
                    Some(value) if value.len() > ANSWER_BYTES_MAX => Reply::TooLong(value.len()),
                    Some(value) => Reply::Value(value.into()),
                };
                Outcome::Answer(read, reply)
            }
            Self::Own(OwnRead::Query(asked, done), _) => {
                if !done.is_closed() {
                    drop(done.send(query(machine, &asked.0).ok_or(NodeError::Read(Failure::Panicked))));
                }
                Outcome::Told
            }
            Self::Own(OwnRead::Backup(done), slot) => {
                let mut head = Content::default();
                head.protocol.slot = slot;
                Outcome::Backup(Box::new((done, frozen_state(machine).map(|state| (head, state)))))
            }
            Self::Own(OwnRead::Fresh(_), _) => unreachable!("the executor answers it"),
            Self::Snapshot => Outcome::Frozen(frozen_state(machine)),
            Self::Restore(shared_snapshot) => restore(machine, shared_snapshot)?,
            Self::Install(position, mut state) => {
                machine.install(&mut *state)?;
                Outcome::Restored(position, Some(state))
            }
            Self::PassTime(server) => Outcome::Time(machine.pass_time(server, now)),
        })
    }
}

fn hashed(slot: Slot, update: &Payload, result: Option<Vec<u8>>, is_comparable: bool) -> Outcome {
    let hash = result.as_ref().filter(|_| is_comparable).map(|it| audit::hash(slot, &update.0, it));
    Outcome::Result(result.map(Payload::from), hash)
}

/// None after a panic. A query changes nothing, so the machine is still of use.
fn query(machine: &impl StateMachine, query: &[u8]) -> Option<Vec<u8>> {
    catch_unwind(AssertUnwindSafe(|| machine.query(query))).ok()
}

fn restore(
    machine: &mut impl StateMachine,
    mut shared_snapshot: SharedSnapshot,
) -> Result<Outcome, NotASnapshot> {
    let position = shared_snapshot.position().clone();
    if let Some(loader) = machine.loader() {
        return Ok(Outcome::Load(position, Box::new(|| loader(&mut BufReader::new(shared_snapshot)))));
    }
    let mut snapshot = Vec::new();
    shared_snapshot.read_to_end(&mut snapshot).map_err(|error| NotASnapshot(error.to_string()))?;
    machine.restore(&snapshot)?;
    Ok(Outcome::Restored(position, None))
}
