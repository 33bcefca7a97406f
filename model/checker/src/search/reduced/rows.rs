//! One thread's tables of local transitions: a row for each state of a server.

use foldhash::HashMap;
use spec::{Message, ServerId};

use super::messages::{Messages, Verdicts};
use super::sets::{SetId, Sets, StateSet, fingerprint};
use crate::scope::SERVERS_MAX;
use crate::state::intern::Wide;
use crate::state::{BITMAP_MESSAGES, MessageRef, NodeRef, Spent};
use crate::step::Input;
use crate::system::observer::Judged;
use crate::system::{System, probes, reduction};

/// An input that changes something at a server.
pub(super) struct Edge {
    pub(super) input: Input,
    pub(super) step: &'static Judged,
    pub(super) to: NodeRef,
    /// The class of `to`.
    pub(super) class: u64,
    /// What it sends, unless it is dead on arrival at the sender itself.
    pub(super) sent: Box<[Sent]>,
    /// Whether the observer need not be asked: the step is quiet, and no lease read can be served after it.
    pub(super) unobserved: bool,
    /// Whether a probe that looks at the other servers may witness it.
    pub(super) probed: bool,
    /// Whether it leaves the scope: it is then judged, and not followed.
    pub(super) is_beyond: bool,
}

/// A message that an edge sends.
#[derive(Clone, Copy)]
pub(super) struct Sent {
    pub(super) index: usize,
    /// The sender's verdict after the step.
    pub(super) dead: reduction::Says,
}

/// What is known of one local state.
pub(super) struct Row {
    /// The messages whose delivery was computed.
    pub(super) tried: Messages,
    /// The deliveries among them that change something, by the index of the message.
    pub(super) deliveries: Vec<(usize, Edge)>,
    /// The other inputs that were computed.
    pub(super) others: Vec<(Input, Option<Edge>)>,
    pub(super) class: u64,
    /// Its place in the closure that is being computed, if `stamp` is that closure's.
    pub(super) place: usize,
    pub(super) stamp: u64,
}

/// All states of a local set have one class, and a step that changes it is never silent. It holds what enables inputs at other
/// servers. The promise is not needed for soundness: it divides the search into parts that are smaller and have an order.
pub(super) fn class(node: NodeRef) -> u64 {
    fingerprint(&(Spent::of(&node), node.replica.durable().promised))
}

/// Verdicts on the first `asked` messages.
#[derive(Clone, Copy, Default)]
struct Asked {
    verdicts: Verdicts,
    asked: usize,
}

pub(super) struct Rows<'a> {
    pub(super) system: &'a System,
    pub(super) sets: &'a Sets,
    rows: Vec<Option<Box<Row>>>,
    /// A copy of the system's list, as far as a state can hold it.
    pub(super) messages: Vec<MessageRef>,
    pub(super) known_messages: Messages,
    /// The messages to each server.
    pub(super) inbox: [Messages; SERVERS_MAX],
    /// The messages of each server that the machine's guards look for in the network.
    pub(super) guarded: [Messages; SERVERS_MAX],
    of_nodes: Vec<Option<Box<Asked>>>,
    of_sets: HashMap<SetId, Box<Asked>>,
    /// The sets that this thread has met, by their hashes.
    known: HashMap<Wide, SetId>,
}

/// The caches of sets are emptied at this size. They fill again with what the search is working on.
const CACHED_SETS_MAX: usize = 1 << 16;

impl<'a> Rows<'a> {
    pub(super) fn new(system: &'a System, sets: &'a Sets) -> Self {
        Self {
            system,
            sets,
            rows: Vec::new(),
            messages: Vec::new(),
            known_messages: Messages::default(),
            inbox: Default::default(),
            guarded: Default::default(),
            of_nodes: Vec::new(),
            of_sets: HashMap::default(),
            known: HashMap::default(),
        }
    }

    /// Fetches the messages that were interned since the last call, by any thread.
    pub(super) fn learn(&mut self) {
        let known = self.messages.len();
        self.system.update_messages(&mut self.messages);
        self.messages.truncate(BITMAP_MESSAGES);
        for message in &self.messages[known..] {
            self.known_messages.insert(message.0.index);
            self.inbox[usize::from(message.to.0)].insert(message.0.index);
            if matches!(message.message, Message::Propose { .. } | Message::Renew { .. }) {
                self.guarded[usize::from(message.from.0)].insert(message.0.index);
            }
        }
    }

    #[inline]
    pub(super) fn row(&mut self, node: NodeRef) -> &mut Row {
        let index = node.0.index;
        if index >= self.rows.len() {
            self.rows.resize_with(index + 1, || None);
        }
        self.rows[index].get_or_insert_with(|| {
            let (deliveries, others) = (Vec::new(), Vec::new());
            Box::new(Row {
                tried: Messages::default(),
                deliveries,
                others,
                class: class(node),
                place: 0,
                stamp: 0,
            })
        })
    }

    /// The row of a state that [`Self::row`] was asked for.
    #[inline]
    pub(super) fn known_row(&self, node: NodeRef) -> &Row {
        self.rows[node.0.index].as_ref().expect("it was made before")
    }

    /// Runs an input through the handlers. `None` if it changes nothing, or leaves the scope unseen by the properties.
    pub(super) fn edge(&mut self, node: NodeRef, input: Input) -> (&'static Judged, Option<Edge>) {
        let step = self.system.step(node, input);
        if step.sent.iter().any(|message| message.0.index >= self.messages.len()) {
            self.learn();
        }
        let idle = step.node == node && step.sent.is_empty() && step.quiet;
        let is_beyond = !self.system.is_within(step);
        if idle || (is_beyond && step.is_unseen(&node)) {
            return (step, None);
        }
        let (to, drops, compacts) = (step.node, self.system.reduces().0, self.system.scope.compactions > 0);
        let sent = step.sent.iter().filter_map(|message| {
            let dead = if drops { reduction::sender_says(&to, message, compacts) } else { [false; 2] };
            if message.to != message.from {
                return Some(Sent { index: message.0.index, dead });
            }
            let received = reduction::receiver_says(&to, message);
            let is_dead = (dead[0] && received[0]) || (dead[1] && received[1]);
            (!is_dead).then_some(Sent { index: message.0.index, dead: [false; 2] })
        });
        let edge = Edge {
            input,
            step,
            to,
            class: self.row(to).class,
            sent: sent.collect(),
            unobserved: step.quiet && to.readable.is_none(),
            probed: probes::may_look_at_others(&node, input, step),
            is_beyond,
        };
        (step, Some(edge))
    }

    /// The set of these states, which are all different.
    pub(super) fn intern(&mut self, nodes: impl Iterator<Item = NodeRef> + Clone) -> SetId {
        let hash = Sets::hash(nodes.clone());
        if self.known.len() > CACHED_SETS_MAX {
            self.known.clear();
        }
        *self.known.entry(hash).or_insert_with(|| self.sets.intern(hash, nodes))
    }

    /// A fingerprint that is the same in every process, whatever its indices. The set's messages must be [known](Self::learn).
    pub(super) fn content_fingerprint(&self, set: &StateSet) -> u64 {
        let messages =
            set.messages.indices().fold(0_u64, |sum, at| sum.wrapping_add(self.messages[at].0.hash));
        fingerprint(&(set.servers.map(|id| self.sets[id].hash), set.ghost, messages))
    }

    /// What these servers say of all known messages, in every one of their states.
    pub(super) fn verdicts(&mut self, servers: &[SetId]) -> Verdicts {
        if !self.system.reduces().0 {
            return Verdicts::default();
        }
        servers.iter().fold(Verdicts::default(), |all, &set| all.or(self.of_set(set)))
    }

    fn of_set(&mut self, set: SetId) -> &Verdicts {
        if self.of_sets.len() > CACHED_SETS_MAX {
            self.of_sets.clear();
        }
        let Self { system, sets, messages, of_nodes, of_sets, .. } = self;
        let known = of_sets.entry(set).or_default();
        if known.asked < messages.len() {
            **known = Asked { verdicts: Verdicts::ALL, asked: messages.len() };
            for &node in &sets[set].nodes {
                if node.0.index >= of_nodes.len() {
                    of_nodes.resize_with(node.0.index + 1, || None);
                }
                let own = of_nodes[node.0.index].get_or_insert_default();
                for &message in &messages[own.asked..] {
                    own.verdicts.ask(node, message, system.scope.compactions > 0);
                }
                own.asked = messages.len();
                known.verdicts = known.verdicts.and(&own.verdicts);
            }
        }
        &known.verdicts
    }

    /// The servers of the scope, each with its place in a state.
    pub(super) fn servers(&self) -> impl Iterator<Item = (usize, ServerId)> + Clone + use<> {
        (0..self.system.scope.servers).map(|id| (id.into(), ServerId(id)))
    }
}
