//! Numbers the states of single actors and their actions, and composes states of the whole model from them.

use std::sync::{Arc, Mutex};
use std::{hash::Hash, mem::swap};

use foldhash::HashMap;
use smallvec::SmallVec;
use stateright::Model;
use stateright::actor::{Actor, ActorModelAction, ActorModelState, Envelope, Network, RandomChoices, Timers};

use super::{Check, Checkable, History};
use crate::hash::{fingerprint, wide_hash};
use crate::layout::{Layout, Plain};

/// The layout of an actor model: any number of actors and messages, and nothing shared.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Actors;

impl Layout for Actors {
    type State = u32;
    type Shared = ();
    type PerMachine<T: Plain + Default> = SmallVec<T, 6>;
    type Words = SmallVec<u64, 3>;
    type Notes = ();

    #[inline]
    fn index(state: u32) -> usize {
        state as usize
    }

    #[inline]
    fn hash_of(state: u32) -> u64 {
        wide_hash(&state)[0]
    }
}

pub(super) type Action<A> = ActorModelAction<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random>;

/// All that a model's state says of one actor.
#[derive(Clone, Hash, PartialEq)]
pub(super) struct Local<State, Timer: Hash + Eq, Random, Storage> {
    actor: usize,
    state: Arc<State>,
    timers: Timers<Timer>,
    choices: RandomChoices<Random>,
    is_crashed: bool,
    storage: Option<Storage>,
}

pub(super) type LocalOf<A> =
    Local<<A as Actor>::State, <A as Actor>::Timer, <A as Actor>::Random, <A as Actor>::Storage>;

/// Keeps each value once, for all threads.
pub(super) struct Interner<T> {
    pub(super) all: boxcar::Vec<T>,
    by_hash: Mutex<HashMap<u64, SmallVec<usize, 1>>>,
}

impl<T: Hash + PartialEq> Interner<T> {
    pub(super) fn new() -> Self {
        Self { all: boxcar::Vec::new(), by_hash: Mutex::default() }
    }

    /// The number of a value.
    pub(super) fn intern(&self, value: T) -> usize {
        let hash = fingerprint(&value);
        let mut by_hash = self.by_hash.lock().expect("no panics while held");
        let alike = by_hash.entry(hash).or_default();
        let known = alike.iter().copied().find(|&number| self.all[number] == value);
        known.unwrap_or_else(|| *alike.push_mut(self.all.push(value)))
    }
}

impl<A: Checkable, C, H: History> Check<'_, A, C, H> {
    /// The number of one actor's state.
    pub(super) fn state_of(&self, whole: &ActorModelState<A, H>, actor: usize) -> u32 {
        let local = Local {
            actor,
            state: Arc::clone(&whole.actor_states[actor]),
            timers: whole.timers_set[actor].clone(),
            choices: whole.random_choices[actor].clone(),
            is_crashed: whole.crashed[actor],
            storage: whole.actor_storages[actor].clone(),
        };
        u32::try_from(self.states.intern(local)).expect("there are fewer than 2^32 states")
    }

    /// Numbers the messages in a network, as their deliveries. Returns those whose recipients exist.
    pub(super) fn messages_of(&self, network: &Network<A::Msg>) -> Box<[usize]> {
        let mut envelopes: Vec<_> = network.iter_all().collect();
        envelopes.sort_unstable();
        let numbers = envelopes.into_iter().filter_map(|Envelope { src, dst, msg }| {
            let number = self.actions.intern(ActorModelAction::Deliver { src, dst, msg: msg.clone() });
            (usize::from(dst) < self.model.actors.len()).then_some(number)
        });
        numbers.collect()
    }
}

/// One thread's state of the whole model, which borrows the states of single actors.
pub(super) struct Composer<'a, A: Checkable, C, H: History> {
    pub(super) check: &'a Check<'a, A, C, H>,
    pub(super) whole: ActorModelState<A, H>,
    copies: Vec<Option<Box<LocalOf<A>>>>,
}

impl<'a, A: Checkable, C, H: History> Composer<'a, A, C, H> {
    /// The initial state, without its messages.
    pub(super) fn new(check: &'a Check<'a, A, C, H>) -> Self {
        Self { check, whole: without_messages(check.model.init_states().remove(0)), copies: Vec::new() }
    }

    /// Puts a state in its actor's place. A second call takes it out again.
    #[inline]
    pub(super) fn swap(&mut self, state: u32) {
        let (Self { check, whole, copies }, at) = (self, state as usize);
        if at >= copies.len() {
            copies.resize_with(at + 1, || None);
        }
        let local = copies[at].get_or_insert_with(|| Box::new(check.states.all[at].clone()));
        swap(&mut local.state, &mut whole.actor_states[local.actor]);
        swap(&mut local.timers, &mut whole.timers_set[local.actor]);
        swap(&mut local.choices, &mut whole.random_choices[local.actor]);
        swap(&mut local.is_crashed, &mut whole.crashed[local.actor]);
        swap(&mut local.storage, &mut whole.actor_storages[local.actor]);
    }

    /// Asks about the initial state in which one actor has this state instead.
    pub(super) fn with<T>(&mut self, state: u32, ask: impl FnOnce(&ActorModelState<A, H>) -> T) -> T {
        self.swap(state);
        let answer = ask(&self.whole);
        self.swap(state);
        answer
    }
}

pub(super) fn without_messages<A: Actor, H>(whole: ActorModelState<A, H>) -> ActorModelState<A, H> {
    ActorModelState { network: Network::new_unordered_duplicating([]), ..whole }
}
