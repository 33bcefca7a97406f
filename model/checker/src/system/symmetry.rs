//! Audits the symmetry reduction, which explores only one of the runs that differ in the names of servers or of updates.
//!
//! Every step that the search has computed is repeated under other names. Nothing is renamed for that, so the audit needs no word of a
//! field or a message that a user adds. Instead each state and each message gets an *image*: what the same inputs make of the server that
//! has the other name. A step and its image must agree in all that has no name in it, and two ways to one state must lead to one image.

use std::mem::discriminant;

use foldhash::HashMap;
use spec::{Effect, Message, Phase, ServerId};
use state_sets::hash::wide_hash;

use super::System;
use crate::scope::{Scope, Value};
use crate::state::quorums::{is_quorum, subsets};
use crate::state::{Choice, Facts, MessageRef, Node, NodeRef};
use crate::step::{Event, Input, Local, Stepper};
use crate::variants::rules;

/// A step that the search has computed.
pub(super) type Computed = (NodeRef, Input);

/// The other name of each server, and whether the updates are named backwards.
struct Renaming {
    servers: Vec<ServerId>,
    last_update: Option<Value>,
}

impl System {
    /// Whether the search took servers for interchangeable that are not.
    ///
    /// The candidates are rotated and mirrored. For three, that gives every renaming.
    pub(crate) fn tells_servers_apart(&self) -> bool {
        let Scope { servers, candidates, begun, .. } = self.scope;
        let (first, end) = (u8::from(begun), candidates.unwrap_or(servers).min(servers));
        let mut all: Vec<Vec<_>> = Vec::new();
        for (turn, is_mirrored) in (0..end.saturating_sub(first)).flat_map(|it| [(it, false), (it, true)]) {
            let mut names: Vec<_> = self.servers().collect();
            let free = &mut names[first.into()..end.into()];
            free.rotate_left(turn.into());
            if is_mirrored {
                free.reverse();
            }
            all.extend((!names.is_sorted() && !all.contains(&names)).then_some(names));
        }
        self.symmetric
            && self.followed().is_none()
            && !all.is_empty()
            && (!self.quorums_go_by_size()
                || all.into_iter().any(|servers| !self.acts_alike(&Renaming { servers, last_update: None })))
    }

    /// Whether the search took updates for interchangeable that are not.
    pub(crate) fn tells_updates_apart(&self) -> bool {
        let last_update =
            self.scope.updates.checked_sub(1).filter(|&last| last > 0 && !self.scope.one_client);
        self.orders_updates
            && self.followed().is_none()
            && last_update.is_some()
            && !self.acts_alike(&Renaming { servers: self.servers().collect(), last_update })
    }

    fn quorums_go_by_size(&self) -> bool {
        let founders = self.scope.config(ServerId(0)).founders();
        let phases = |servers| [Phase::One, Phase::Two].map(|phase| is_quorum(&founders, phase, servers));
        subsets(founders.voters).all(|some| phases(some) == phases((0..some.len()).map(ServerId).collect()))
    }

    fn acts_alike(&self, renaming: &Renaming) -> bool {
        let stepper = self.stepper.for_images(renaming.servers.clone());
        let first = |id| (self.stepper.first(id), stepper.first_as(renaming.server(id), id));
        let nodes = self.servers().map(first).collect();
        let mut images = Images { renaming, stepper, nodes, messages: HashMap::default() };
        let mut left: Vec<_> = self.computed.iter().map(|(_, &step)| step).collect();
        // In a distributed search, a process may get a state before it has computed a way there.
        loop {
            let (before, mut are_alike) = (left.len(), true);
            left.retain(|&(node, input)| {
                let verdict =
                    if are_alike { images.repeat(node, input, self.step(node, input)) } else { None };
                are_alike &= verdict != Some(false);
                verdict.is_none()
            });
            rules::take_outcomes();
            if !are_alike || left.len() == before {
                return are_alike;
            }
        }
    }
}

struct Images<'a> {
    renaming: &'a Renaming,
    stepper: Stepper,
    nodes: HashMap<NodeRef, Node>,
    messages: HashMap<MessageRef, MessageRef>,
}

impl Images<'_> {
    /// Whether the image of a step agrees with it; `None` if its state or its message has no image yet.
    fn repeat(&mut self, was: NodeRef, input: Input, step: &Local) -> Option<bool> {
        let renaming = self.renaming;
        let other = match input {
            Input::Deliver(message) => Input::Deliver(*self.messages.get(&message)?),
            Input::Submit(update) => Input::Submit(renaming.update(update)),
            other => other,
        };
        let mut image = self.stepper.compute(self.nodes.get(&was)?, other);
        let mut is_alike = image.panic.is_none()
            && step.events.iter().map(discriminant::<Event>).eq(image.events.iter().map(discriminant))
            && step.armed == image.armed
            && step.sent.len() == image.sent.len()
            && outline(&step.effects, |id| renaming.server(id)) == outline(&image.effects, |id| id);
        if step.node != was || image.changed {
            is_alike &= renaming.facts(&step.node.facts) == *image.node.facts
                && discriminant(step.node.replica.role()) == discriminant(image.node.replica.role());
            match self.nodes.get(&step.node) {
                _ if step.outside => {}
                Some(known) => is_alike &= known.replica == image.node.replica,
                None => _ = self.nodes.insert(step.node, image.node),
            }
        }
        for &sent in step.sent.iter().filter(|_| !step.outside) {
            let wanted = (renaming.server(sent.to), discriminant(&sent.message));
            let place = image.sent.iter().position(|it| (it.to, discriminant(&it.message)) == wanted);
            is_alike &= place
                .map(|at| image.sent.remove(at))
                .is_some_and(|it| *self.messages.entry(sent).or_insert(it) == it);
        }
        Some(is_alike)
    }
}

/// A hash of the kinds of the effects. Their order is left out: a server sends to the others by rising name. Receivers are compared
/// only for the messages that the search delivers.
fn outline(effects: &[Effect<Value>], name: impl Fn(ServerId) -> ServerId) -> u64 {
    let hash = |effect: &Effect<Value>| match effect {
        Effect::Send { message, when, .. } => wide_hash(&(0, discriminant::<Message<_>>(message), when)),
        Effect::Persist(record) => wide_hash(&(1, discriminant(record))),
        Effect::Deliver(delivery) => wide_hash(&(2, discriminant(delivery))),
        Effect::Fetch { from, slot } => wide_hash(&(3, name(*from), slot)),
        Effect::Arm { .. } => wide_hash(effect),
    };
    effects.iter().fold(0, |sum, effect| sum.wrapping_add(hash(effect)[0]))
}

impl Renaming {
    fn server(&self, server: ServerId) -> ServerId {
        self.servers.get(usize::from(server.0)).copied().unwrap_or(server)
    }

    fn update(&self, update: Value) -> Value {
        self.last_update.map_or(update, |last| last - update)
    }

    fn facts(&self, facts: &Facts) -> Facts {
        let mut facts = facts.clone();
        for (_, choice) in facts.committed.iter_mut().chain(&mut facts.disk) {
            if let Choice::Update(update) = choice {
                *update = self.update(*update);
            }
        }
        facts.applied.iter_mut().for_each(|(_, update)| *update = self.update(*update));
        facts
    }
}
