//! Refinement: every step of the handlers corresponds to zero or more steps of the proved machine.
//!
//! The machine is `spec/proof/leasehold.machine`. It has no messages, timers or code, and its invariants are proved for any
//! number of servers, views, slots, rounds and quorums. Every step of a search is checked against the guards in that file.
//!
//! - [`abstraction`] maps a step of the handlers to actions of the machine ([`act`]).
//! - `judge` and [`global`] collect facts about the machine's state: the first from one server's actions, state and messages,
//!   once per local transition; the second from the other servers, at each transition with an action that needs them.
//! - `evidence` evaluates the file's guards over those facts, once per distinct case.
//! - `bookkeeping` and `promises` check each of the handlers' own records that those facts are taken from.
//! - `claim` checks a leader that says that it holds the lease.
//! - `fault` maps failing disks and clocks to actions. `rejoin` checks the guards of a recovery; `recovery` checks its records,
//!   and the guards of `spec/proof/recover.machine`.
//! - [`guards`] names the guards and the other failures: an action that changes the state differently than in the machine,
//!   and a violated assumption about disks or clocks.
//! - `system::forgery` makes each guard reject something, so that none can be lost unnoticed.
//! - [`interpret`] evaluates the file's terms over finite structures, and `system::history` tracks the machine's full state along a
//!   run. With these, a test (`model/tests/refinement.rs`) checks that steps allowed by the collected facts are allowed by
//!   the full state, that the file's `set`s produce the state that the servers show, and that steps rejected here are
//!   rejected there by the same guard.

pub mod abstraction;
pub mod act;
mod bookkeeping;
mod claim;
mod counting;
pub(crate) mod evidence;
pub(crate) mod fault;
pub mod global;
pub mod guards;
pub mod interpret;
mod judge;
pub mod machine;
pub(crate) mod memberships;
mod promises;
mod recovery;
pub(crate) mod rejoin;

use std::sync::OnceLock;

use spec::ServerId;

use crate::properties::{REFINEMENT, bit, waived};
use crate::scope::{Clocks, Scope};
use crate::state::quorums::disjoint_quorums;
use crate::state::{Node, Peer};
use crate::step::{Input, Local};
use abstraction::Step;
use act::{Act, Taken, When};
use evidence::Guards;
use fault::Fault;
use global::Surroundings;
pub use global::Whole;
pub use guards::{Guard, Outside, Refused};
pub(crate) use judge::Judge;

/// The proved machine, parsed from its file.
///
/// # Panics
/// If the file is malformed, which the tests would catch.
pub fn file() -> &'static machine::ast::Machine {
    static FILE: OnceLock<machine::ast::Machine> = OnceLock::new();
    FILE.get_or_init(|| named("leasehold"))
}

/// The proved machine for lost disks, parsed from its file.
///
/// # Panics
/// If the file is malformed, which the tests would catch.
pub fn recovery_file() -> &'static machine::ast::Machine {
    static FILE: OnceLock<machine::ast::Machine> = OnceLock::new();
    FILE.get_or_init(|| named("recover"))
}

pub(crate) fn named(name: &str) -> machine::ast::Machine {
    let path = format!("spec/proof/{name}.machine");
    let (file, text) = machine::SOURCES.iter().find(|(file, _)| *file == path).expect("it is one");
    machine::read::read(file, text).expect("the files are well-formed")
}

/// The actions that the handlers can take: those of the first machine, then those that the machine for lost disks adds.
pub fn actions() -> impl Iterator<Item = &'static str> {
    let added = recovery_file().actions.iter().filter(|action| file().action(&action.name).is_none());
    file().actions.iter().chain(added).map(|action| action.name.as_str())
}

/// How an election is refused among members whose quorums do not intersect.
pub const DISJOINT_QUORUMS: Refused = Refused::Guard(Guard("axiom", "quorums-meet"));

/// Whether the machine allows something, and if not, why.
pub type Verdict = Result<(), Refused>;

/// The refinement checker for one scope.
pub struct Machine {
    clocks: Option<Clocks>,
    /// The longest lease term, before a restart or after one.
    term_max: u8,
    sessions: u64,
    flush: bool,
    highest_slot: u64,
    disks_fail: bool,
    /// Whose clock may leave the drift bound.
    faulty_clock: Option<ServerId>,
    guards: Guards,
    /// Whether the members can change.
    changes: bool,
    /// Whether the machine judges nothing. Handlers that have left it can reach states for which it has no terms.
    is_skipped: bool,
}

/// A local transition in terms of the machine.
pub struct Meaning {
    pub acts: Vec<Taken>,
    /// The actions that must also be checked against the other servers.
    pub asks: Vec<Act>,
    /// Why the machine rejects the transition, based on this server alone.
    pub refused: Option<Refused>,
}

impl Machine {
    /// The machine with the quorums and terms of a scope.
    pub fn new(scope: &Scope) -> Self {
        Self {
            clocks: scope.lease,
            term_max: scope
                .lease
                .iter()
                .chain(&scope.restart_lease)
                .map(|it| it.lease_term)
                .max()
                .unwrap_or(0),
            sessions: scope.sessions(),
            flush: scope.flush,
            highest_slot: scope.highest_slot(),
            disks_fail: scope.disks_fail(),
            faulty_clock: scope.out_of_bound.map(|clock| clock.server),
            guards: Guards::new(scope),
            changes: scope.changes().next().is_some(),
            is_skipped: (scope.limits.skipped | waived(scope)) & bit(REFINEMENT) != 0,
        }
    }

    /// Disables one guard.
    #[must_use]
    pub fn without(mut self, guard: Option<Guard>) -> Self {
        self.guards.off = guard;
        self
    }

    /// The rates of the slowest and the fastest clock, to compare terms in true time.
    pub(crate) fn rates(&self) -> (i64, i64) {
        self.clocks.map_or((1, 1), |clocks| (clocks.slow.into(), clocks.fast.into()))
    }

    pub(crate) fn step<'a>(&self, was: &'a Node, input: Input, local: &'a Local) -> Step<'a> {
        Step { was, is: &local.node, input, local, flush: self.flush, sessions: self.sessions }
    }

    /// Maps a step at one server to actions of the machine, and checks them against that server's knowledge.
    pub fn local(&self, was: &Node, input: Input, local: &Local) -> Meaning {
        if self.is_skipped {
            return Meaning { acts: Vec::new(), asks: Vec::new(), refused: None };
        }
        let step = self.step(was, input, local);
        let acts = step.acts();
        let refused = self.judge(&step, &acts).err();
        let taken = acts.iter().filter(|(when, _)| *when != When::Counted).map(|(_, act)| act);
        let asks = taken.filter(|act| global::asks(was, act, self.changes)).cloned().collect();
        Meaning { acts, asks, refused }
    }

    /// Guards come first: a step that breaks one often leaves a wrong record too, and the guard says more.
    fn judge(&self, step: &Step<'_>, acts: &[Taken]) -> Verdict {
        let is_elected = acts.iter().any(|(_, act)| matches!(act, Act::Establish { .. }));
        if is_elected
            && [step.was, step.is].iter().any(|it| disjoint_quorums(&it.replica.epoch().membership).is_some())
        {
            return Err(DISJOINT_QUORUMS);
        }
        let (faults, mut judge) = (self.faults(step), Judge::new(self, step, acts));
        if self.disks_fail {
            self.recovery_guards(step, &faults, acts)?;
        }
        judge.slips(&faults)?;
        judge.judge()?;
        judge.bookkeeping()?;
        recovery::effects(step)?;
        self.rejoin_guards(step, &faults, acts)?;
        step.claims().map_or(Ok(()), |view| self.claim(step, view))
    }

    /// The names of the actions for failing disks and clocks that a step takes, and of its claim. [`Meaning`] has the others.
    pub(crate) fn faults_taken(
        &self,
        was: &Node,
        input: Input,
        local: &Local,
    ) -> impl Iterator<Item = &'static str> + use<> {
        let taken = |step: Step<'_>| {
            self.faults(&step).into_iter().map(Fault::name).chain(step.claims().map(|_| "claim"))
        };
        (!self.is_skipped).then(|| taken(self.step(was, input, local))).into_iter().flatten()
    }

    /// Whether a server's own clock is the faulty one, and it therefore doubts all others.
    pub(crate) fn doubts_own_clock(&self, node: &Node) -> bool {
        let (me, doubted) = (node.replica.config().me, node.replica.doubted());
        self.faulty_clock == Some(me)
            && self.guards.memberships.servers().all(|id| id == me || doubted.contains(id))
    }

    /// Why the machine rejects a step given the other servers' state, if it does.
    pub fn global(&self, whole: &Whole<'_>, asks: &[Act]) -> Option<Refused> {
        let &Whole { before, after, ghost, was, in_flight } = whole;
        let is = &after.nodes[usize::from(was.replica.config().me.0)];
        let peer = |other: ServerId| Peer::of(&before.nodes[usize::from(other.0)]);
        self.among_others(
            &Surroundings { was, is, before: &before.ghost, ghost, peer: &peer, in_flight },
            asks,
        )
    }

    /// Why the machine rejects a step, if it does, given only what a step may read of the other servers.
    pub(crate) fn among_others(&self, around: &Surroundings<'_>, asks: &[Act]) -> Option<Refused> {
        asks.iter().find_map(|act| self.with_others(around, act).err())
    }
}
