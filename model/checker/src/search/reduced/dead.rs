//! The verdicts of local sets on which messages are dead.

use foldhash::HashMap;
use state_sets::sets::SetId;

use super::sets::Sets;
use crate::state::{MessageRef, NodeRef};
use crate::system::System;
use crate::system::reduction::{self, Verdicts};

/// The cache of sets is emptied at this size. It fills again with what the search is working on.
const CACHED_SETS_MAX: usize = 1 << 16;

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
