//! Reductions: identifies *dead* messages in flight, which can be dropped.
//!
//! A message is dead if its delivery changes nothing at any server, now and in every future within the scope.
//! Dropping it merges states that have the same future. Each kind has its argument below; all rest on facts that
//! are monotonic, even across a crash:
//!
//! - **F1** A server that has left a view as its leader never leads or prepares it again: its attempt was durable
//!   before Prepare was sent, and the next view is above every attempted one. So messages that only the leader of that
//!   view would act on no longer matter.
//! - **F2** The *durable* promise of an acceptor never decreases.
//! - **F3** A slot durably committed at a server stays committed there, with its value or in a snapshot, and the
//!   snapshot's slot never decreases.
//!
//! These arguments are about what the handlers should do. That they do it is audited (`audit.rs`): each message that a receiver
//! calls dead is given to its real handler. A variant that rolls back durable state or reuses views breaks the facts themselves,
//! and must run without this reduction.

use spec::{Message, Role, Rules, ServerId, Slot, View};

use crate::state::{BITMAP_WORDS, Envelope, MessageRef, Messages, Node, NodeRef, State};

/// One end's verdict on whether a message is dead, for each of two reasons. It is dead if both ends agree on a reason, so
/// verdicts can be cached per server.
pub type Says = [bool; 2];

/// Whether `message` can be dropped from `state`. `compacts`: servers may compact their logs.
pub fn dead(state: &State, message: MessageRef, compacts: bool) -> bool {
    let sender = sender_says(&state.nodes[usize::from(message.from.0)], &message, compacts);
    let receiver = receiver_says(&state.nodes[usize::from(message.to.0)], &message);
    (sender[0] && receiver[0]) || (sender[1] && receiver[1])
}

/// The messages that servers call dead, as their senders and as their receivers, for each reason.
#[derive(Clone, Copy, Default)]
pub(crate) struct Verdicts {
    sender: [Messages; 2],
    pub(crate) receiver: [Messages; 2],
}

impl Verdicts {
    const DEAD: [Messages; 2] = [state_sets::messages::Messages([u64::MAX; BITMAP_WORDS]); 2];
    pub(crate) const ALL: Self = Self { sender: Self::DEAD, receiver: Self::DEAD };

    /// Adds a server's verdicts on a message that it sends or receives.
    pub(crate) fn ask(&mut self, node: NodeRef, message: MessageRef, compacts: bool) {
        let me = node.replica.config().me;
        let note = |sets: &mut [Messages; 2], says: Says| {
            (0..2).filter(|&reason| says[reason]).for_each(|reason| sets[reason].insert(message.0.index));
        };
        if message.from == me {
            note(&mut self.sender, sender_says(&node, &message, compacts));
        }
        if message.to == me {
            note(&mut self.receiver, receiver_says(&node, &message));
        }
    }

    /// What two states of one server agree on.
    pub(crate) fn and(&self, other: &Self) -> Self {
        self.zip(other, Messages::and)
    }

    /// What two different servers say.
    pub(crate) fn or(&self, other: &Self) -> Self {
        self.zip(other, Messages::or)
    }

    #[inline]
    fn zip(&self, other: &Self, join: impl Fn(&Messages, &Messages) -> Messages) -> Self {
        let both = |a: &[Messages; 2], b: &[Messages; 2]| [join(&a[0], &b[0]), join(&a[1], &b[1])];
        Self { sender: both(&self.sender, &other.sender), receiver: both(&self.receiver, &other.receiver) }
    }

    /// The messages that both ends call dead for the same reason.
    pub(crate) fn dead(&self) -> Messages {
        self.sender[0].and(&self.receiver[0]).or(&self.sender[1].and(&self.receiver[1]))
    }
}

/// The sender's verdict.
pub fn sender_says(sender: &Node, envelope: &Envelope, compacts: bool) -> Says {
    match &envelope.message {
        Message::Prepare { view, .. } => {
            [!in_view(sender, *view), !awaits_promise(sender, envelope.to, *view)]
        }
        Message::Propose { view, slot, .. } => {
            let gone = !in_view(sender, *view);
            // With compaction, the response may be a snapshot that the sender can use.
            [gone, gone && committed(sender, *slot) && !compacts]
        }
        Message::Renew { view, .. } => [!in_view(sender, *view), false],
        _ => [true, true],
    }
}

/// The receiver's verdict. What it asks the rules is no step, and does not count as exercised.
pub fn receiver_says(receiver: &Node, envelope: &Envelope) -> Says {
    let promised = receiver.durable.promised;
    let rules = receiver.replica.rules().0;
    let later = |view: &View| View { number: view.number + 1, ..*view };
    match &envelope.message {
        // Below the durable promise it can only be rejected (F2), and the rejection is ignored (F1). Or the view is already
        // promised, and the repeated Promise goes to a server that has counted it or left the view.
        Message::Prepare { view, hears, .. } => [promised > *view, promised == *view && !hears],
        // F1: only a candidate still waiting for this sender's promise acts on it.
        Message::Promise { view, .. } => {
            one(!awaits_promise(receiver, envelope.from, *view) && !rules.counts_promise(later(view), *view))
        }
        // F1, or the candidate already knows of the promised view. A view that it has not attempted may be one of a pre-vote.
        Message::Reject { view, promised } => one((!in_view(receiver, *view)
            && receiver.durable.attempted >= *view)
            || (preparing(receiver, *view) && receiver.replica.seen() >= *promised)),
        // Below the durable promise it can only be rejected (F2), and the rejection is ignored (F1). Or the response is a
        // value that the sender already knows (F3), unless the view is of an epoch that is news to the receiver.
        Message::Propose { view, slot, .. } => [
            promised > *view,
            committed(receiver, *slot) && receiver.durable.history.committed() >= view.epoch,
        ],
        // F1, and a slot that is chosen there needs no more votes.
        Message::Accept { view, slot } => {
            one(!counts(receiver, *view, *slot) && !rules.counts_vote(later(view), *view))
        }
        // F3.
        Message::Commit { first, commands } => {
            let last = first.0 + commands.len() as u64;
            one((first.0..last).all(|slot| committed(receiver, Slot(slot))))
        }
        // F3.
        Message::Committed { up_to, .. } => one(receiver.durable.history.committed() >= *up_to),
        // F1 and F2: it can be neither promised nor granted, the rejection is ignored, and the mark adds nothing (F3).
        Message::Renew { view, committed, .. } => {
            one(promised > *view && receiver.durable.history.committed() >= *committed)
        }
        // F1; a round that has stopped counting never counts again; and there is nothing to catch up on (F3).
        Message::Grant { view, round, committed } => {
            let behind = leads(receiver, *view) && receiver.durable.history.committed() < *committed;
            let stale = rules.counts_grant((later(view), *round), (*view, *round));
            one(!counts_grant(receiver, envelope.from, *view, *round) && !behind && !stale)
        }
        // F2: the view has no grant now, and will never get another.
        Message::Release { view } => {
            let stale = rules.may_end_grant(later(view), *view);
            one(promised > *view
                && receiver.replica.grant().is_none_or(|grant| grant.view != *view)
                && !stale)
        }
        // F3: the offer and its snapshot are both obsolete.
        Message::SnapshotOffer { slot } => one(receiver.durable.history.base() >= *slot),
        // Keeping a message is always sound.
        _ => [false; 2],
    }
}

/// A verdict that uses only the first reason.
fn one(dead: bool) -> Says {
    [dead, false]
}

fn committed(node: &Node, slot: Slot) -> bool {
    node.durable.history.is_committed(slot)
}

/// Whether a grant by `from` for this round would be counted.
fn counts_grant(node: &Node, from: ServerId, view: View, round: u64) -> bool {
    match node.replica.role() {
        Role::Leading(leading) if leading.view == view => {
            let mut rounds = leading.lease.rounds.iter();
            rounds.any(|known| known.number == round && !known.grants.contains(from))
        }
        _ => false,
    }
}

fn preparing(node: &Node, view: View) -> bool {
    matches!(node.replica.role(), Role::Preparing(preparing) if preparing.view == view)
}

fn leads(node: &Node, view: View) -> bool {
    matches!(node.replica.role(), Role::Leading(leading) if leading.view == view)
}

/// Whether the server prepares or leads the view.
fn in_view(node: &Node, view: View) -> bool {
    preparing(node, view) || leads(node, view)
}

/// Whether `candidate` still counts promises for `view` and has none from `acceptor`.
fn awaits_promise(candidate: &Node, acceptor: ServerId, view: View) -> bool {
    match candidate.replica.role() {
        Role::Preparing(preparing) => preparing.view == view && !preparing.promises.contains_key(&acceptor),
        Role::Follower | Role::Leading(_) => false,
    }
}

/// Whether a vote for the slot in this view would be counted.
fn counts(node: &Node, view: View, slot: Slot) -> bool {
    match node.replica.role() {
        Role::Leading(leading) => {
            leading.view == view && leading.proposals.get(&slot).is_some_and(|proposal| !proposal.chosen)
        }
        Role::Follower | Role::Preparing(_) => false,
    }
}
