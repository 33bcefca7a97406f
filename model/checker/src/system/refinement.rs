//! Refinement: every step of the handlers corresponds to zero or more steps of the proved machine.
//!
//! The machine is `spec/proof/leasehold.machine`. It has no messages, timers or code, and its invariants are proved for any
//! number of servers, views, slots, rounds and quorums. Every step of a search is checked against the guards in that file.
//!
//! - [`abstraction`] maps a step of the handlers to actions of the machine ([`act`]).
//! - `judge` and [`global`] collect facts about the machine's state: the first from one server's actions, state and messages,
//!   once per local transition; the second from the other servers, at each transition with an action that needs them.
//! - `evidence` evaluates the file's guards over those facts, once per distinct case.
//! - [`guards`] names the guards and the other failures: an action that changes the state differently than in the machine,
//!   and a violated assumption about disks or clocks.
//! - [`exercise`] makes each guard reject something, so that none can be lost unnoticed.
//! - [`interpret`] evaluates the file's terms over finite structures, and [`history`] tracks the machine's full state along a
//!   run. With these, a test (`model/tests/refinement.rs`) checks that steps allowed by the collected facts are allowed by
//!   the full state, that the file's `set`s produce the state that the servers show, and that steps rejected here are
//!   rejected there by the same guard.
//!
//! Refinement is not checked when a clock exceeds the bound (`out-of-bound`) or disks fail (a scope's `wipes` and `damages`).
//! The machine for disk failures is `spec/proof/recover.machine`, and the handlers are not checked against it.

pub mod abstraction;
pub mod act;
mod counting;
mod evidence;
pub mod exercise;
pub mod global;
pub mod guards;
pub mod history;
pub mod interpret;
mod judge;
mod memberships;

use std::sync::OnceLock;

use spec::ServerId;

use crate::machine;
use crate::scope::{Clocks, Scope};
use crate::state::{Node, Peer};
use crate::step::{Input, Local};
use abstraction::Step;
use act::{Act, Taken, When};
use evidence::Guards;
use global::Surroundings;
pub use global::Whole;
pub use guards::{Guard, Outside, Refused};
use judge::Judge;

/// The proved machine, parsed from its file.
///
/// # Panics
/// If the file is malformed, which the tests would catch.
pub fn file() -> &'static machine::ast::Machine {
    static FILE: OnceLock<machine::ast::Machine> = OnceLock::new();
    FILE.get_or_init(|| {
        let machines = machine::machines().expect("the files are well-formed");
        machines.into_iter().find(|machine| machine.name == "leasehold").expect("it is one")
    })
}

/// The action and guard for lost disks. They are proved but not checked here, since refinement is off when disks fail.
const LOST_DISKS: (&str, &str) = ("lose", "named");

/// The actions that the handlers can take.
pub fn actions() -> impl Iterator<Item = &'static str> {
    let all = file().actions.iter().map(|action| action.name.as_str());
    all.filter(|name| *name != LOST_DISKS.0)
}

/// Whether the machine allows something, and if not, why.
pub type Verdict = Result<(), Refused>;

/// The refinement checker for one scope.
pub struct Machine {
    clocks: Option<Clocks>,
    sessions: u64,
    flush: bool,
    /// Whether checking is on. It is off with failing disks or out-of-bound clocks.
    judges: bool,
    guards: Guards,
    /// Whether the members can change.
    changes: bool,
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
            sessions: scope.sessions(),
            flush: scope.flush,
            judges: scope.is_refined(),
            guards: Guards::new(scope),
            changes: scope.changes().next().is_some(),
        }
    }

    /// Disables one guard.
    #[must_use]
    pub fn without(mut self, guard: Option<Guard>) -> Self {
        self.guards.off = guard;
        self
    }

    /// The rates of the slowest and the fastest clock, to compare terms in true time.
    fn rates(&self) -> (i64, i64) {
        self.clocks.map_or((1, 1), |clocks| (clocks.slow.into(), clocks.fast.into()))
    }

    fn step<'a>(&self, was: &'a Node, input: Input, local: &'a Local) -> Step<'a> {
        Step { was, is: &local.node, input, local, flush: self.flush, sessions: self.sessions }
    }

    /// Maps a step at one server to actions of the machine, and checks them against that server's knowledge.
    pub fn local(&self, was: &Node, input: Input, local: &Local) -> Meaning {
        if !self.judges {
            return Meaning { acts: Vec::new(), asks: Vec::new(), refused: None };
        }
        let step = self.step(was, input, local);
        let acts = step.acts();
        let refused = Judge::new(self, &step, &acts).judge().err();
        let taken = acts.iter().filter(|(when, _)| *when != When::Counted).map(|(_, act)| act);
        let asks = taken.filter(|act| global::asks(was, act, self.changes)).cloned().collect();
        Meaning { acts, asks, refused }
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

    /// Like `global`, given only what a step may read.
    pub(crate) fn among_others(&self, around: &Surroundings<'_>, asks: &[Act]) -> Option<Refused> {
        asks.iter().find_map(|act| self.with_others(around, act).err())
    }
}
