//! An actor model as a [`Protocol`].

use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope};

use super::states::{Action, Actors, Composer};
use super::{Check, Checkable, History, Refusal};
use crate::protocol::{PartId, Protocol, Set, Step};

/// Enough parts for the threads. Many more would each hold one set, and slow the agenda.
const PARTS_PER_SUM: u64 = 32;

/// One thread's view of a model.
pub(super) struct Steps<'a, A: Checkable, C, H: History> {
    composer: Composer<'a, A, C, H>,
    /// The inputs that each state enables.
    inputs: Vec<Option<Box<[usize]>>>,
    /// The states beyond the boundary to which steps from the present set lead, by their actors.
    pub(super) beyond: Vec<Vec<u32>>,
}

impl<'a, A: Checkable, C, H: History> Steps<'a, A, C, H> {
    pub(super) fn new(check: &'a Check<'a, A, C, H>) -> Self {
        let beyond = vec![Vec::new(); check.model.actors.len()];
        Self { composer: Composer::new(check), inputs: Vec::new(), beyond }
    }
}

/// The actor that takes an action.
pub(super) fn actor_of<A: Checkable>(action: &Action<A>) -> usize {
    use ActorModelAction::{Crash, Deliver, Drop, Recover, SelectRandom, Timeout};
    match *action {
        Deliver { dst, .. } | Drop(Envelope { dst, .. }) => dst.into(),
        Timeout(actor, _) | Crash(actor) | Recover(actor) | SelectRandom { actor, .. } => actor.into(),
    }
}

impl<'a, A: Checkable, C, H: History> Protocol for Steps<'a, A, C, H> {
    type Layout = Actors;
    /// The number of an action.
    type Input = usize;
    type Action = &'a Action<A>;
    /// Whether the step stays within the boundary.
    type Note = bool;

    fn machines(&self) -> usize {
        self.beyond.len()
    }

    fn delivery(&self, message: usize) -> (usize, usize) {
        (actor_of::<A>(&self.composer.check.actions.all[message]), message)
    }

    fn inputs(&mut self, actor: usize, state: u32, inputs: &mut Vec<usize>) {
        self.inputs.resize(self.inputs.len().max(state as usize + 1), None);
        inputs.extend_from_slice(self.inputs[state as usize].get_or_insert_with(|| {
            let (check, mut actions) = (self.composer.check, Vec::new());
            self.composer.with(state, |whole| check.model.actions(whole, &mut actions));
            actions.retain(|action| actor_of::<A>(action) == actor);
            actions.into_iter().map(|action| check.actions.intern(action)).collect()
        }));
    }

    fn step(&mut self, actor: usize, state: u32, input: usize) -> Option<Step<Self>> {
        let (check, action) = (self.composer.check, &self.composer.check.actions.all[input]);
        check.watch_limits();
        let after = self.composer.with(state, |before| check.model.next_state(before, action.clone()))?;
        if after.history != self.composer.whole.history {
            check.stop(Err(Refusal::History));
        }
        let (to, sent) = (check.state_of(&after, actor), check.messages_of(&after.network));
        let is_within = self.composer.with(to, |whole| Model::within_boundary(check.model, whole));
        let step = Step { to, sent, class: None, action, note: is_within };
        (to != state || !step.sent.is_empty()).then_some(step)
    }

    fn notice(&mut self, actor: usize, step: &Step<Self>) -> Option<()> {
        if !step.note {
            self.beyond[actor].push(step.to);
        }
        step.note.then_some(())
    }

    /// A set that covers another mostly has the same oldest state of each actor. States are numbered as they are met, so the sum of
    /// those numbers tends to rise along a run.
    fn part(&mut self, set: &Set<Self>) -> PartId {
        let oldest = set.machines.iter().map(|&id| u64::from(self.composer.check.search.sets[id].states[0]));
        let hash = oldest.clone().fold(0, |hash, state| crate::hash::fingerprint(&(hash, state)));
        PartId { rank: 0, key: oldest.sum::<u64>() * PARTS_PER_SUM + hash % PARTS_PER_SUM }
    }

    fn gives_up(&self, _: usize) -> bool {
        self.composer.check.is_interrupted()
    }

    fn begin(&mut self, _: &Set<Self>) {
        self.beyond.iter_mut().for_each(Vec::clear);
    }
}
