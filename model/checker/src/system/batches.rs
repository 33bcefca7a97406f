//! Checks the handlers' code for batches. A search gives a server one input at a time, whereas a real server takes runs of slots.
//!
//! So each state that a server has reached is given each run that the messages to it can form, and each pair of updates. The batch
//! must equal its single inputs. Then it leads to no state that the search has not seen.

use spec::internal::{Batch, Run, equals_its_inputs};
use spec::{Input, Message, Role, ServerId};

use super::System;
use crate::scope::Value;
use crate::state::{MessageRef, NOW, NodeRef};
use crate::variants::{Variant, rules};

impl System {
    /// Whether some batch differs from its single inputs, in the states that were reached so far.
    pub(crate) fn has_unequal_batch(&self) -> bool {
        if self.variant != Variant::Correct {
            return false;
        }
        let (mut nodes, mut messages) = (Vec::new(), Vec::new());
        self.stepper.update(&mut nodes, &mut messages);
        let runs = runs_of(&messages);
        let updates: Vec<_> = (0..self.scope.updates).map(|value| self.stepper.command(value)).collect();
        let differs = |node: &NodeRef| {
            let runs =
                runs.iter().filter(|(to, _)| *to == node.replica.config().me).map(|(_, run)| run.clone());
            let leads = matches!(node.replica.role(), Role::Leading(_));
            let pairs = updates
                .iter()
                .filter(|_| leads)
                .flat_map(|one| updates.iter().map(|other| Batch::Submit(vec![one.clone(), other.clone()])));
            let mut copy = None;
            runs.chain(pairs).any(|batch| {
                !equals_its_inputs(copy.get_or_insert_with(|| self.stepper.copy(&node.replica)), batch, NOW)
            })
        };
        rules::unwatched(|| nodes.iter().any(differs))
    }
}

/// All runs of two or more of these messages, each with its receiver.
fn runs_of(messages: &[MessageRef]) -> Vec<(ServerId, Batch<Value>)> {
    let parts: Vec<_> = messages
        .iter()
        .filter(|it| matches!(it.message, Message::Propose { .. } | Message::Accept { .. }))
        .collect();
    let mut runs: Vec<_> = parts
        .iter()
        .map(|it| (it.to, Batch::Receive((it.from, it.incarnation), Run::One(it.message.clone()))))
        .collect();
    let mut at = 0;
    while let Some((to, run)) = runs.get(at).cloned() {
        for next in parts.iter().filter(|it| it.to == to) {
            let next = Input::Receive {
                from: next.from,
                incarnation: next.incarnation,
                message: next.message.clone(),
            };
            runs.extend(
                Batch::of(run.clone().into_inputs().into_iter().chain([next])).map(|longer| (to, longer)),
            );
        }
        at += 1;
    }
    runs.split_off(parts.len())
}
