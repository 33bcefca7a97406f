//! The verdicts of local sets on which messages are dead.

use foldhash::HashMap;
use state_sets::sets::SetId;

use super::sets::{Messages, Sets};
use crate::state::{BITMAP_WORDS, MessageRef, NodeRef};
use crate::system::{System, reduction};

const ALL: Messages = state_sets::messages::Messages([u64::MAX; BITMAP_WORDS]);

/// The cache of sets is emptied at this size. It fills again with what the search is working on.
const CACHED_SETS_MAX: usize = 1 << 16;

/// The messages that servers call dead, as their senders and as their receivers, for each reason of [`reduction`].
#[derive(Clone, Copy, Default)]
pub(super) struct Verdicts {
    sender: [Messages; 2],
    pub(super) receiver: [Messages; 2],
}

impl Verdicts {
    const ALL: Self = Self { sender: [ALL; 2], receiver: [ALL; 2] };

    /// Adds a server's verdicts on a message that it sends or receives.
    fn ask(&mut self, node: NodeRef, message: MessageRef, compacts: bool) {
        let me = node.replica.config().me;
        let note = |sets: &mut [Messages; 2], says: reduction::Says| {
            sets.iter_mut()
                .zip(says)
                .filter(|(_, dead)| *dead)
                .for_each(|(set, _)| set.insert(message.0.index));
        };
        if message.from == me {
            note(&mut self.sender, reduction::sender_says(&node, &message, compacts));
        }
        if message.to == me {
            note(&mut self.receiver, reduction::receiver_says(&node, &message));
        }
    }

    /// What two states of one server agree on.
    fn and(&self, other: &Self) -> Self {
        self.zip(other, Messages::and)
    }

    /// What two different servers say.
    pub(super) fn or(&self, other: &Self) -> Self {
        self.zip(other, Messages::or)
    }

    #[inline]
    fn zip(&self, other: &Self, join: impl Fn(&Messages, &Messages) -> Messages) -> Self {
        Self {
            sender: [join(&self.sender[0], &other.sender[0]), join(&self.sender[1], &other.sender[1])],
            receiver: [
                join(&self.receiver[0], &other.receiver[0]),
                join(&self.receiver[1], &other.receiver[1]),
            ],
        }
    }

    /// The messages that both ends call dead for the same reason.
    pub(super) fn dead(&self) -> Messages {
        self.sender[0].and(&self.receiver[0]).or(&self.sender[1].and(&self.receiver[1]))
    }
}

/// Verdicts on the first `asked` messages.
#[derive(Clone, Copy, Default)]
struct Asked {
    verdicts: Verdicts,
    asked: usize,
}

/// One thread's cache of verdicts.
pub(super) struct DeadMessages<'a> {
    system: &'a System,
    sets: &'a Sets,
    of_nodes: Vec<Option<Box<Asked>>>,
    of_sets: HashMap<SetId, Box<Asked>>,
}

impl<'a> DeadMessages<'a> {
    pub(super) fn new(system: &'a System, sets: &'a Sets) -> Self {
        Self { system, sets, of_nodes: Vec::new(), of_sets: HashMap::default() }
    }

    /// Whether a sender calls its message dead for one of the receiver's reasons.
    #[inline]
    pub(super) fn sender_agrees(
        &self,
        sender: NodeRef,
        message: MessageRef,
        receiver: reduction::Says,
    ) -> bool {
        (receiver[0] || receiver[1]) && {
            let says = reduction::sender_says(&sender, &message, self.system.scope.compactions > 0);
            (says[0] && receiver[0]) || (says[1] && receiver[1])
        }
    }

    /// What these servers say of the messages, in every one of their states.
    pub(super) fn verdicts(&mut self, servers: &[SetId], messages: &[MessageRef]) -> Verdicts {
        if !self.system.reduces().0 {
            return Verdicts::default();
        }
        servers.iter().fold(Verdicts::default(), |all, &set| all.or(self.of_set(set, messages)))
    }

    fn of_set(&mut self, set: SetId, messages: &[MessageRef]) -> &Verdicts {
        let Self { system, sets, of_nodes, of_sets } = self;
        if of_sets.len() > CACHED_SETS_MAX {
            of_sets.clear();
        }
        let known = of_sets.entry(set).or_default();
        if known.asked < messages.len() {
            **known = Asked { verdicts: Verdicts::ALL, asked: messages.len() };
            for &node in &sets[set].states {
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
}
