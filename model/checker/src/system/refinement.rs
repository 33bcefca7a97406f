//! Refinement: every step of the handlers is a step of the machine that is proved, or several, or none.
//!
//! The machine is `spec/proof/leasehold.machine`: it knows no messages, no timers and no code, and its invariants are proved
//! for any number of servers, views, slots, rounds and quorums. Every step of a search is judged by the guards of that very
//! file.
//!
//! - [`abstraction`] says which actions of the machine ([`act`]) a step of the handlers is.
//! - `judge` and [`global`] say what is known of the machine's state then: what one server can tell, by what it did, knew and
//!   heard, once for each local transition; and what takes the others, at each transition that has such an action.
//! - `evidence` evaluates the guards of the file over that, once for each case that is different.
//! - [`guards`] names the guards, and what else can be amiss: an action that does not do what it does in the machine, and
//!   what the machine takes for granted, of disks and clocks.
//! - [`exercise`] has each guard refuse something, so that none can be lost unnoticed.
//! - [`interpret`] evaluates the terms of the file over finite structures, and [`history`] carries the whole state of the machine
//!   along a run. So a test (`model/tests/refinement.rs`) sees that what is allowed by what is known is allowed by the whole
//!   state, that the state that the file's `set`s make is the one that the servers show, and that what is refused here is refused
//!   there, by the same guard.
//!
//! It is not asked where disks fail (`wipes` and `damages` of a scope), for which the machine is
//! `spec/proof/recover.machine`, and the handlers are not refined to it; nor where a clock goes beyond the bound (`out-of-bound`).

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

use crate::machine;
use crate::scope::{Clocks, Scope};
use crate::state::Node;
use crate::step::{Input, Local};
use abstraction::Step;
use act::{Act, Taken, When};
use evidence::Guards;
pub use global::Whole;
pub use guards::{Guard, Outside, Refused};
use judge::Judge;

/// The machine that is proved, as its file has it.
///
/// # Panics
/// If the file is not well-formed, which the tests see.
pub fn file() -> &'static machine::ast::Machine {
    static FILE: OnceLock<machine::ast::Machine> = OnceLock::new();
    FILE.get_or_init(|| {
        let machines = machine::machines().expect("the files are well-formed");
        machines.into_iter().find(|machine| machine.name == "leasehold").expect("it is one")
    })
}

/// What the machine has about lost disks is proved and not judged: where disks fail nothing is.
const LOST_DISKS: (&str, &str) = ("lose", "named");

/// The actions that the handlers can take.
pub fn actions() -> impl Iterator<Item = &'static str> {
    let all = file().actions.iter().map(|action| action.name.as_str());
    all.filter(|name| *name != LOST_DISKS.0)
}

/// Whether the machine allows something, and if not, why.
pub type Verdict = Result<(), Refused>;

/// The machine, as it judges the steps in one scope.
pub struct Machine {
    clocks: Option<Clocks>,
    sessions: u64,
    flush: bool,
    /// Whether it judges anything: it knows of no disks that fail and no clocks beyond the bound.
    judges: bool,
    guards: Guards,
    /// Whether the members can change.
    changes: bool,
}

/// What a local transition means.
pub struct Meaning {
    /// The actions.
    pub acts: Vec<Taken>,
    /// Those that must be judged with the others in sight.
    pub asks: Vec<Act>,
    /// Why it is none of the machine, as far as the server alone can tell.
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

    /// The same without one of its guards.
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

    /// What a step at one server means, and whether the machine allows it, as far as that server alone can tell.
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

    /// Why a step is none of the machine, as far as the other servers have to do with it.
    pub fn global(&self, whole: &Whole<'_>, asks: &[Act]) -> Option<Refused> {
        asks.iter().find_map(|act| self.with_others(whole, act).err())
    }
}
