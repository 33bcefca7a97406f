//! The states that single servers pass through in schedules, and the steps between them. The handlers compute each step once.
//!
//! Unlike the states of the search, these are not interned for good: they go with their [`Runner`](super::runner::Runner).

use std::ops::Range;

use foldhash::HashMap;
use spec::{Delivery, Effect, Message, ServerId, Slot, Timer};
use state_sets::hash::{Wide, deep_size, wide_hash};

use super::goal::Standing;
use super::{Liveness, Reason};
use crate::state::{MessageRef, Node};
use crate::step::timers::TIMERS;
use crate::step::{Computed, Event, Input, answers};

/// Many times the log that a schedule under load can write before its deadline.
const NODE_BYTES_MAX: usize = 1 << 18;

/// A state of one server.
pub(super) type StateId = u32;

/// A message in flight, with its ends at hand.
#[derive(Clone, Copy)]
pub(super) struct Mail {
    pub(super) message: MessageRef,
    pub(super) from: ServerId,
    pub(super) to: ServerId,
}

/// What an input does to a state.
pub(super) struct Edge {
    pub(super) to: StateId,
    /// Its places in [`Servers::sent`].
    pub(super) sent: Range<usize>,
    /// After how many clock units each of [`TIMERS`] fires, or zero if the step does not arm it.
    pub(super) arms: [u16; TIMERS.len()],
    /// Whether the properties could now say something else of this server.
    pub(super) changes_facts: bool,
    pub(super) serves_read: bool,
    /// Whether the input is a pre-vote on which the server stands for election.
    pub(super) stands_on_pre_vote: bool,
    /// What is wrong with the step by itself.
    pub(super) wrong: Option<Reason>,
}

/// The states and steps that one thread has met.
#[derive(Default)]
pub(super) struct Servers {
    nodes: Vec<Node>,
    standings: Vec<Standing>,
    ids: HashMap<Wide, StateId>,
    /// The edges from each state: the code of an input, and the place. A state meets few inputs.
    places: Vec<Vec<(u32, u32)>>,
    edges: Vec<Edge>,
    pub(super) sent: Vec<Mail>,
}

impl Servers {
    pub(super) fn node(&self, id: StateId) -> &Node {
        &self.nodes[id as usize]
    }

    #[inline]
    pub(super) fn standing(&self, id: StateId) -> &Standing {
        &self.standings[id as usize]
    }

    #[inline]
    pub(super) fn edge(&self, place: usize) -> &Edge {
        &self.edges[place]
    }

    /// The memory that they take, roughly.
    pub(super) fn bytes(&self) -> usize {
        /// With what a server holds on the heap.
        const NODE_BYTES: usize = 4000;
        self.nodes.len() * NODE_BYTES + self.edges.len() * (size_of::<Edge>() + 64)
    }

    /// The id of a state. What it has used up of the scope's bounds no longer matters.
    pub(super) fn add(&mut self, liveness: &Liveness, node: Node) -> StateId {
        let node = Node { armed: 0, elections: 0, compactions: 0, ..node };
        *self.ids.entry(wide_hash(&node)).or_insert_with(|| {
            self.standings.push(Standing::of(&node, Slot(liveness.scope.sessions())));
            self.nodes.push(node);
            self.places.push(Vec::new());
            StateId::try_from(self.nodes.len() - 1).expect("a runner is emptied long before")
        })
    }

    /// The place of the edge for an input.
    #[inline]
    pub(super) fn step(&mut self, liveness: &Liveness, from: StateId, input: Input) -> usize {
        // The kind of an input is small, and so is the index of a message.
        let code = input.code();
        let code =
            u32::try_from((code >> 32) | (code & u64::from(u32::MAX)) << 5).expect("messages are far fewer");
        for &(known, place) in &self.places[from as usize] {
            if known == code {
                return place as usize;
            }
        }
        self.compute(liveness, from, input, code)
    }

    #[cold]
    fn compute(&mut self, liveness: &Liveness, from: StateId, input: Input, code: u32) -> usize {
        let was = self.node(from);
        let Computed { node, changed, sent, events, effects, armed, panic } =
            liveness.stepper.compute(was, input);
        let me = was.replica.config().me;
        let panic = panic.map(|panic| Reason::Panic(me, panic.leak()));
        let overgrown = (changed && deep_size(&node) > NODE_BYTES_MAX).then_some(Reason::Grows(me));
        let mut arms = [0; TIMERS.len()];
        for (timer, after, spread) in armed {
            let place = TIMERS.iter().position(|&(known, _)| known == timer).expect("all are listed");
            if timer != Timer::CatchUp || arms[place] == 0 {
                arms[place] = delay(liveness, me, after.0, spread.0);
            }
        }
        let is_pre_vote =
            matches!(input, Input::Deliver(sent) if matches!(sent.message, Message::PreVote { .. }));
        let harm = |is_done: bool, property| {
            (is_done && liveness.checks(property)).then_some(Reason::Unsafe(property))
        };
        let uncovered = harm(events.contains(&Event::Uncovered), "covered by the disk");
        let asked = (input, answers::submitted(&liveness.scope, input));
        let dropped = harm(answers::drops_client((was, &node), asked, &effects), "answers");
        let first = self.sent.len();
        let edge = Edge {
            to: from,
            sent: first..first + sent.len(),
            arms,
            changes_facts: node.facts != was.facts,
            serves_read: effects.iter().any(|effect| matches!(effect, Effect::Deliver(Delivery::Serve(_)))),
            stands_on_pre_vote: is_pre_vote && node.durable.attempted > was.durable.attempted,
            wrong: panic.or(uncovered).or(dropped).or(overgrown),
        };
        let to = if changed { self.add(liveness, node) } else { from };
        self.sent.extend(sent.into_iter().map(|message| Mail {
            message,
            from: message.from,
            to: message.to,
        }));
        self.places[from as usize]
            .push((code, u32::try_from(self.edges.len()).expect("a runner is emptied long before")));
        self.edges.push(Edge { to, ..edge });
        self.edges.len() - 1
    }
}

/// After how many clock units a timer fires. Each server has a fixed share of the spread, and time advances by one unit at least.
pub(super) fn delay(liveness: &Liveness, server: ServerId, after: i64, spread: i64) -> u16 {
    let share = spread.saturating_mul(server.0.into()) / i64::from(liveness.scope.servers);
    u16::try_from(after.saturating_add(share).max(1)).unwrap_or(u16::MAX)
}
