//! Three servers, of which any may lead, and any state machine may hang at any slot. The cluster may then be idle for ever.

use std::fmt::{self, Display, Formatter};

use spec::internal::handover::{Handover, decide};
use spec::{ServerId, Slot, Span};

use super::world::{Decision, Mistake, Probe, Variant, World, explore, require};

pub(super) const DECISION: Decision = Decision {
    name: "handover",
    handler: "handover.rs",
    claim: "leadership comes to rest at a state machine that works, if there is one",
    mistakes: &[HUNG_LEADER_STAYS, NO_PROBE],
    explore: explore::<State>,
};

const HUNG_LEADER_STAYS: Mistake =
    Mistake { name: "hung-leader-stays", instead: "a leader whose state machine hangs goes on leading" };
const NO_PROBE: Mistake =
    Mistake { name: "no-probe", instead: "an idle leader does not find out whose state machine works" };

const SLOTS: u64 = 2;
/// More than a probe and a handover for each server.
const ROUNDS: usize = 8;
const LIMIT: Span = Span(2);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct State {
    last: u64,
    applied: [u64; 3],
    hangs: [bool; 3],
    leader: u8,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    Choose,
    Apply(u8),
    Hang(u8),
    Elect(u8),
}

impl State {
    /// Lets the working state machines catch up, and the leader decide. Returns whether it has done anything.
    fn round(&mut self, variant: Variant) -> bool {
        (0..3).filter(|&it| !self.hangs[it]).for_each(|it| self.applied[it] = self.last);
        let leader = usize::from(self.leader);
        let waited = if self.hangs[leader] && !variant.is(HUNG_LEADER_STAYS) { LIMIT } else { Span::ZERO };
        let voters =
            self.applied.into_iter().map(Slot).zip((0..).map(ServerId)).filter(|(_, it)| it.0 != self.leader);
        match decide((waited, LIMIT), (Slot(self.applied[leader]), Slot(self.last)), voters) {
            Handover::Probe if !variant.is(NO_PROBE) => self.last += 1,
            Handover::To(voter) => self.leader = voter.0,
            Handover::Probe | Handover::Stay => return false,
        }
        true
    }
}

impl World for State {
    type Action = Action;

    const PROBES: &'static [Probe<Self>] = &[("all state machines hang", |_, it| it.hangs == [true; 3])];

    fn initial(_: Variant) -> Vec<Self> {
        vec![Self { last: 0, applied: [0; 3], hangs: [false; 3], leader: 0 }]
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        actions.push(Action::Choose);
        actions.extend((0..3).flat_map(|it| [Action::Apply(it), Action::Hang(it), Action::Elect(it)]));
    }

    fn take(&mut self, action: Action, _: Variant) -> Option<()> {
        match action {
            Action::Choose => self.last = SLOTS.min(self.last + 1),
            Action::Apply(server) => {
                require(!self.hangs[usize::from(server)])?;
                self.applied[usize::from(server)] = self.last;
            }
            Action::Hang(server) => self.hangs[usize::from(server)] = true,
            Action::Elect(server) => self.leader = server,
        }
        Some(())
    }

    fn fault(&self, variant: Variant) -> Option<&'static str> {
        let mut later = *self;
        if (0..ROUNDS).all(|_| later.round(variant)) {
            return Some("leaders now hand over or probe without end");
        }
        (later.hangs[later.leader as usize] && later.hangs.contains(&false))
            .then_some("nobody answers now, though a state machine works")
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("Server 0 of three leads.")
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Choose => f.write_str("a slot is chosen"),
            Self::Apply(server) => write!(f, "server {server} applies all that is chosen"),
            Self::Hang(server) => write!(f, "the state machine of server {server} hangs"),
            Self::Elect(server) => write!(f, "server {server} is elected"),
        }
    }
}
