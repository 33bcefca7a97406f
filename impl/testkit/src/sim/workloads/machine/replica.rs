//! The state machine that a simulated server runs: the user's, with every call reported to the `History`.
//!
//! Requests carry an id, and snapshots their position. The user's machine sees neither.

use std::any::Any;
use std::cell::RefCell;
use std::io::BufRead;
use std::rc::Rc;

use leasehold_engine::state_machine::{AppliedLog, Extension, Frozen, Loader, NotASnapshot, StateMachine};
use spec::{LocalTime, ServerId, Slot};

use super::burden::Burden;
use super::mistake::Mistake;
use super::subject::Instance;
use crate::sim::checks::order::{Blame, History, Id};
use crate::sim::checks::symptom::Symptom;
use crate::sim::hardware::state_cost::StateCost;

/// Servers take snapshots when they like, so all also take one after each so many updates, to be compared.
const COMPARE_EVERY: usize = 16;
/// The ids of the updates that machines propose themselves begin here.
const FIRST_OF_MACHINES: Id = 1 << 63;

/// Puts a number and a length before the bytes, so that padding may follow them.
pub(crate) fn wrap(number: u64, bytes: &[u8]) -> Vec<u8> {
    [&number.to_le_bytes(), &(bytes.len() as u64).to_le_bytes(), bytes].concat()
}

fn unwrap(wrapped: &[u8]) -> Option<(u64, &[u8])> {
    let (number, rest) = wrapped.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    Some((u64::from_le_bytes(*number), rest.get(..usize::try_from(u64::from_le_bytes(*length)).ok()?)?))
}

/// Where a machine is left when its server goes down.
pub(super) type Remains = Rc<RefCell<Option<Instance>>>;

pub struct Replica {
    server: usize,
    /// None if the constructor panicked. The run then ends with the current event.
    instance: Option<Instance>,
    position: usize,
    history: Rc<RefCell<History>>,
    /// Snapshots take simulated time, as if the state were large.
    cost: StateCost,
    burden: Burden,
    mistake: Rc<Mistake>,
    remains: Remains,
    /// Whether this start has added an update to the machine's own disk. Until then it may go back to a snapshot, for want of verdicts.
    is_accepted: bool,
    /// The notes on the latest update.
    notes: Vec<u8>,
}

impl Drop for Replica {
    fn drop(&mut self) {
        self.remains.replace(self.instance.take());
    }
}

impl Replica {
    pub(super) fn new(
        server: usize,
        (instance, remains): (Result<Instance, Symptom>, Remains),
        history: Rc<RefCell<History>>,
        cost: StateCost,
        burden: Burden,
        mistake: Rc<Mistake>,
    ) -> Self {
        let mut replica = Self {
            server,
            instance: None,
            position: 0,
            history,
            cost,
            burden,
            mistake,
            remains,
            is_accepted: false,
            notes: Vec::new(),
        };
        replica.instance = replica.checked(instance);
        let (version, applied) = (replica.version(), replica.applied().unwrap_or_default());
        replica.mistake.on_start(server, applied);
        replica.position = replica.history.borrow_mut().started(server, version, applied);
        replica.share_state(0);
        if replica.applied().is_some() {
            replica.take_snapshot(); // Its disk must hold just the updates that it names.
        }
        replica
    }

    fn share_state(&self, restores: u64) {
        let mut history = self.history.borrow_mut();
        let state = history.states.entry(self.server).or_default();
        (state.updates, state.restores) = (self.position, state.restores + restores);
    }

    fn checked<T>(&self, outcome: Result<T, Symptom>) -> Option<T> {
        outcome
            .map_err(|it| self.history.borrow_mut().blame_machine(self.position, [self.server; 2], &it))
            .ok()
    }

    fn read<T>(&self, read: impl FnOnce(&Instance) -> Result<T, Symptom>) -> Option<T> {
        self.checked(read(self.instance.as_ref()?))
    }

    fn write<T>(&mut self, write: impl FnOnce(&mut Instance) -> Result<T, Symptom>) -> Option<T> {
        let outcome = write(self.instance.as_mut()?);
        self.checked(outcome)
    }

    fn take_snapshot(&self) -> Option<Vec<u8>> {
        let snapshot = self.read(Instance::snapshot)??;
        self.history.borrow_mut().snapshot_taken(self.server, self.position, &snapshot);
        Some(self.mistake.mark(self.server, None, wrap(self.position as u64, &snapshot)))
    }

    fn replace_state(&mut self, wrapped: &[u8]) -> Result<(), NotASnapshot> {
        let (position, snapshot) = unwrap(wrapped).ok_or_else(not_wrapped)?;
        if self.is_accepted && self.applied() > Some(Slot::NONE) && position < self.position as u64 {
            let complaint =
                format!("server {} restores a snapshot that is older than its machine's disk", self.server);
            self.history.borrow_mut().complain(Blame::Leasehold, complaint);
        }
        if self.mistake.on_restore(self.server, wrapped) {
            self.history.borrow_mut().complain(
                Blame::Leasehold,
                format!("server {} restores the wrong copy's snapshot", self.server),
            );
        }
        self.position = usize::try_from(position).map_err(|_| not_wrapped())?;
        self.history.borrow_mut().snapshot_given(self.server, self.position, snapshot);
        self.share_state(1);
        self.write(|instance| instance.restore(snapshot));
        self.take_snapshot();
        self.read(Instance::check_invariants);
        Ok(())
    }

    fn answer(
        &self,
        wrapped: &[u8],
        ask: impl FnOnce(&Instance, &[u8]) -> Result<Option<Vec<u8>>, Symptom>,
    ) -> Option<Vec<u8>> {
        // A question for a read index has no id, if a leader takes it for a query.
        let (id, query) = unwrap(wrapped).map_or((None, wrapped), |(id, query)| (Some(id), query));
        self.history.borrow_mut().asked(self.position, query);
        let answer = self.read(|instance| ask(instance, query))??;
        let Some(id) = id else { return Some(answer) };
        self.history.borrow_mut().answered(self.position, id, &answer);
        Some(self.mistake.mark(self.server, None, self.burden.pad(id, answer)))
    }
}

impl StateMachine for Replica {
    fn apply(&mut self, slot: Slot, wrapped: &[u8]) -> Vec<u8> {
        let (id, update) = unwrap(wrapped).unwrap_or((Id::MAX, wrapped));
        self.history.borrow_mut().given(self.server, self.position, slot, id, update);
        self.position += 1;
        self.share_state(0);
        let mut notes = Vec::new();
        let result = self.write(|instance| instance.apply(slot, update, &mut notes)).unwrap_or_default();
        self.notes = notes;
        self.history.borrow_mut().returned(self.server, self.position, &result);
        self.read(Instance::check_invariants);
        if self.position.is_multiple_of(COMPARE_EVERY) {
            self.take_snapshot();
        }
        self.cost.charge(self.burden.time(self.server, id));
        self.is_accepted = true;
        self.mistake.on_update(self.server, slot);
        self.mistake.mark(self.server, None, self.burden.pad(id, result))
    }

    fn version(&self) -> u32 {
        self.read(|instance| instance.read("version", |machine| machine.version())).unwrap_or(0)
    }

    fn applied(&self) -> Option<Slot> {
        self.read(|instance| instance.read("applied", |machine| machine.applied()))?
    }

    fn origin(&self) -> Option<u64> {
        self.read(|instance| instance.read("origin", |machine| machine.origin()))?
    }

    fn set_origin(&mut self, origin: u64) {
        self.write(|instance| instance.write("set_origin", |machine| machine.set_origin(origin)));
    }

    fn recall(&self, slot: Slot) -> Option<Vec<u8>> {
        let result = self.read(|instance| instance.read("recall", |machine| machine.recall(slot)))??;
        let id = self.history.borrow_mut().recalled(self.server, slot, &result)?;
        Some(self.mistake.mark(self.server, Some(slot), self.burden.pad(id, result)))
    }

    fn query(&self, wrapped: &[u8]) -> Vec<u8> {
        self.answer(wrapped, |instance, query| instance.query(query).map(Some)).unwrap_or_default()
    }

    fn extension(&self) -> Option<&dyn Extension> {
        Some(self)
    }

    fn pass_time(&mut self, server: ServerId, now: LocalTime) -> Option<Vec<u8>> {
        let update =
            self.write(|instance| instance.write("pass_time", |machine| machine.pass_time(server, now)))??;
        let mut history = self.history.borrow_mut();
        let id = FIRST_OF_MACHINES + history.proposals().len() as u64;
        history.proposed(id, &update);
        Some(wrap(id, &update))
    }

    fn note_time(&mut self, now: LocalTime) -> bool {
        self.write(|instance| instance.write("note_time", |machine| machine.note_time(now))).unwrap_or(true)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.take_snapshot().inspect(|_| self.cost.charge_pass())
    }

    fn restore(&mut self, wrapped: &[u8]) -> Result<(), NotASnapshot> {
        self.cost.charge_pass();
        self.replace_state(wrapped)
    }

    // The server takes its paths for large states if the user's machine has them. The user's part runs on this thread all the same,
    // where its failures can be reported. A trial checks that later updates leave a view alone.

    fn freeze(&self) -> Option<Frozen> {
        drop(self.read(Instance::freeze)??);
        let (wrapped, cost) = (self.take_snapshot()?, self.cost.clone());
        Some(Box::new(move |out| {
            cost.charge_pass();
            out.write_all(&wrapped)
        }))
    }

    fn loader(&self) -> Option<Loader> {
        drop(self.read(|instance| instance.read("loader", |machine| machine.loader()))??);
        let cost = self.cost.clone();
        Some(Box::new(move |snapshot: &mut dyn BufRead| {
            cost.charge_pass();
            let mut wrapped = Vec::new();
            snapshot.read_to_end(&mut wrapped).map_err(|error| NotASnapshot(error.to_string()))?;
            Ok(Box::new(wrapped))
        }))
    }

    fn install(&mut self, loaded: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> {
        self.replace_state(loaded.downcast_ref::<Vec<u8>>().ok_or_else(not_wrapped)?)
    }
}

impl Extension for Replica {
    fn notes(&self, _: Slot) -> &[u8] {
        &self.notes
    }

    fn answer_from_log(&self, wrapped: &[u8], log: &dyn AppliedLog) -> Option<Vec<u8>> {
        self.answer(wrapped, |instance, query| {
            instance.read("extension", |machine| machine.extension()?.answer_from_log(query, &Unwrapped(log)))
        })
    }

    fn requires_operator(&self, wrapped: &[u8]) -> bool {
        let update = unwrap(wrapped).map_or(wrapped, |(_, update)| update);
        let requires = self.read(|instance| {
            instance.read("extension", |machine| {
                machine.extension().is_some_and(|it| it.requires_operator(update))
            })
        });
        requires.unwrap_or(false)
    }
}

fn not_wrapped() -> NotASnapshot {
    NotASnapshot("no simulated server wrote it".into())
}

/// The log with its updates as the user drew them.
struct Unwrapped<'a>(&'a dyn AppliedLog);

impl AppliedLog for Unwrapped<'_> {
    fn first(&self) -> Slot {
        self.0.first()
    }

    fn last(&self) -> Slot {
        self.0.last()
    }

    fn noted(&self, slot: Slot) -> Option<(&[u8], &[u8])> {
        let (wrapped, notes) = self.0.noted(slot)?;
        Some((unwrap(wrapped)?.1, notes))
    }
}
