//! A per-thread cache of a system's steps.
//!
//! Millions of states share a few thousand distinct server states and a few hundred messages. Each server state therefore has
//! a row with the outcome of each input, the deliveries that change nothing, and the messages that it considers dead. A
//! state's successors are read off its servers' rows.

use spec::ServerId;

use crate::scope::SERVERS_MAX;
use crate::state::{BITMAP_MESSAGES, BITMAP_WORDS, GhostRef, MessageRef, MessageSet, NodeRef, State, ones};
use crate::step::Input;
use crate::system::System;
use crate::system::observer::Judged;
use crate::system::question::Question;
use crate::system::reduction::Verdicts;

/// A bitmap of message indices.
type Bits = [u64; BITMAP_WORDS];

/// One thread's cache.
#[derive(Default)]
pub struct Memory {
    nodes: Vec<NodeRef>,
    messages: Vec<MessageRef>,
    ghosts: Vec<GhostRef>,
    rows: Vec<Option<Box<Row>>>,
    /// The messages to each server.
    addressed: [Bits; SERVERS_MAX],
    /// The last result of `others_say`.
    others: Option<Others>,
}

/// Cached results for one server state.
#[derive(Default)]
struct Row {
    delivered: Vec<Option<&'static Judged>>,
    /// Deliveries that change nothing, or lead out of the scope unseen by the properties.
    idle: Bits,
    others: Vec<(Input, &'static Judged)>,
    says: Verdicts,
    /// The number of messages that `says` covers.
    asked: usize,
}

/// The combined verdicts of all servers but one on the first `messages` messages.
struct Others {
    but: ServerId,
    nodes: [NodeRef; SERVERS_MAX],
    messages: usize,
    says: Verdicts,
}

impl Memory {
    /// Fetches newly interned servers, messages and ghosts.
    fn update(&mut self, system: &System) {
        let known = self.messages.len();
        system.update(&mut self.nodes, &mut self.messages, &mut self.ghosts);
        for message in &self.messages[known..] {
            if message.0.index < BITMAP_MESSAGES {
                self.addressed[usize::from(message.to.0)][message.0.index / 64] |=
                    1 << (message.0.index % 64);
            }
        }
        self.messages.truncate(BITMAP_MESSAGES);
        self.rows.resize_with(self.nodes.len(), || None);
    }

    /// Updates the cache if the set contains an unknown message.
    fn learn(&mut self, system: &System, messages: &Bits) {
        let highest = messages.iter().rposition(|&word| word != 0);
        let needed = highest.map_or(0, |word| word * 64 + messages[word].ilog2() as usize + 1);
        if needed > self.messages.len() {
            self.update(system); // Another thread interned it.
        }
    }

    /// The row of a server, up to date.
    fn row(&mut self, system: &System, node: NodeRef) -> &mut Row {
        if node.0.index >= self.rows.len() {
            self.update(system);
        }
        let row = self.rows[node.0.index].get_or_insert_default();
        if system.drop_dead && row.asked < self.messages.len() {
            for &message in &self.messages[row.asked..] {
                row.says.ask(node, message, system.scope.compactions > 0);
            }
            row.asked = self.messages.len();
        }
        row
    }

    /// The result of an input at a server.
    pub(super) fn step(&mut self, system: &System, node: NodeRef, input: Input) -> &'static Judged {
        let row = self.row(system, node);
        let Input::Deliver(message) = input else {
            if let Some((_, local)) = row.others.iter().find(|(known, _)| *known == input) {
                return local;
            }
            let local = system.step(node, input);
            row.others.push((input, local));
            return local;
        };
        let index = message.0.index;
        if row.delivered.len() <= index {
            row.delivered.resize(index + 1, None);
        }
        row.delivered[index].unwrap_or_else(|| {
            let local = system.step(node, input);
            let changes = local.node != node || !local.sent.is_empty() || !local.events.is_empty();
            let may_answer = matches!(system.question, Some(Question::Unreached(..)));
            if (local.outside && local.is_unseen(&node)) || !(changes || may_answer) {
                row.idle[index / 64] |= 1 << (index % 64); // It still runs this once, for the probes.
            }
            row.delivered[index] = Some(local);
            local
        })
    }

    /// The messages that can be delivered to a server, except those known to change nothing.
    pub(super) fn deliveries(
        &mut self,
        system: &System,
        state: &State,
        server: ServerId,
        mut add: impl FnMut(MessageRef),
    ) {
        self.learn(system, state.messages.bitmap());
        let place = usize::from(server.0);
        let idle = self.row(system, state.nodes[place]).idle;
        for (word, &bits) in state.messages.bitmap()[..self.messages.len().div_ceil(64)].iter().enumerate() {
            for bit in ones(bits & self.addressed[place][word] & !idle[word]) {
                add(self.messages[word * 64 + bit]);
            }
        }
    }

    /// Drops the messages that are dead after a step at one server.
    pub(super) fn drop_dead(&mut self, system: &System, state: &mut State, server: ServerId) {
        self.learn(system, state.messages.bitmap());
        let own = self.row(system, state.nodes[usize::from(server.0)]).says;
        let dead = own.or(&self.others_say(system, state, server)).dead().and(&state.messages.bits);
        dead.iter().for_each(|index| state.messages.remove(self.messages[index]));
    }

    /// The dead-message verdicts of all other servers. Cached, because consecutive calls are for steps at the same server.
    fn others_say(&mut self, system: &System, state: &State, server: ServerId) -> Verdicts {
        let others =
            || system.servers().filter(move |&other| other != server).map(|other| usize::from(other.0));
        let same = |known: &&Others| {
            (known.but, known.messages) == (server, self.messages.len())
                && others().all(|place| known.nodes[place] == state.nodes[place])
        };
        if let Some(known) = self.others.as_ref().filter(same) {
            return known.says;
        }
        let join = |all: Verdicts, place: usize| all.or(&self.row(system, state.nodes[place]).says);
        let says = others().fold(Verdicts::default(), join);
        self.others = Some(Others { but: server, nodes: state.nodes, messages: self.messages.len(), says });
        says
    }

    /// Builds a state from server, message and ghost indices.
    pub(crate) fn state(&mut self, system: &System, nodes: &[usize], messages: Bits, ghost: usize) -> State {
        self.learn(system, &messages);
        if nodes.iter().any(|&node| node >= self.nodes.len()) || ghost >= self.ghosts.len() {
            self.update(system);
        }
        // The first interned server fills the unused entries, as in the initial state.
        let mut all = [self.nodes[0]; SERVERS_MAX];
        all.iter_mut().zip(nodes).for_each(|(place, &node)| *place = self.nodes[node]);
        State {
            nodes: all,
            messages: MessageSet::from_bitmap(messages, &self.messages),
            ghost: self.ghosts[ghost],
        }
    }
}
