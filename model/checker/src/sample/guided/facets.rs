//! Describes a step by a few small numbers, its *facets*. They name no server, view or slot, only how those stand to each other and
//! to what is chosen. A facet for each part of a server's state is enough: the search combines them by itself.

use std::mem::discriminant;

use spec::{Command, Effect, Role, Slot, View};

use crate::state::{Choice, NOW, Node, State};
use crate::step::{Input, Local};

/// How many facets a server has, and how many a step.
pub(super) const OF_SERVER: usize = 14;
pub(super) const OF_STEP: usize = 3;

/// Several answers in one number.
fn pack<const N: usize>(answers: [bool; N]) -> u16 {
    answers.into_iter().fold(0, |bits, answer| bits << 1 | u16::from(answer))
}

/// None, one or more.
fn few(count: impl TryInto<u16>) -> u16 {
    count.try_into().map_or(2, |count| count.min(2))
}

/// The facets of one server. Its role comes first.
pub(super) fn of_server(node: &Node, state: &State) -> [u16; OF_SERVER] {
    let (replica, ghost) = (&node.replica, &*state.ghost);
    let (me, history, promised) = (replica.config().me, replica.history(), replica.durable().promised);
    let others = || state.nodes.iter().map(|it| &it.replica);
    let highest = others().map(|it| it.durable().promised).max().unwrap_or(View::NONE);
    let (role, view, leading) = match replica.role() {
        Role::Follower => (0, promised, None),
        Role::Preparing(it) => (1, it.view, None),
        Role::Leading(it) => (2, it.view, Some(it)),
    };
    let slot = |slot: Slot| {
        let (entry, proposal) = (history.entry(slot), leading.and_then(|it| it.proposals.get(&slot)));
        let command = proposal.map(|it| &it.command).or(entry.map(|it| &it.command));
        let chosen = ghost.chosen.get(&slot);
        pack([
            entry.is_some(),
            entry.is_some_and(|it| it.committed),
            entry.is_some_and(|it| !it.committed && it.view != view),
            proposal.is_some(),
            proposal.is_some_and(|it| it.chosen),
            matches!(command, Some(Command::Change(_))),
            chosen.is_some(),
            command.zip(chosen).is_some_and(|(own, chosen)| Choice::from(own) != *chosen),
        ])
    };
    // The slots above the committed ones. Neighbours that are alike count as one.
    let last = leading.map_or(Slot::NONE, |it| it.next).max(history.last().next());
    let mut previous = None;
    let open = (history.committed().0 + 1..=last.0).map(|at| slot(Slot(at)));
    let mut open = open.filter(|&it| previous.replace(it) != Some(it));
    let [first, second, third] = [(); 3].map(|()| open.next().unwrap_or(0));
    let (epoch, recovering) = (replica.epoch(), replica.recovering());
    let changes =
        |from: Slot| ghost.chosen.range(from..).filter(|it| matches!(it.1, Choice::Change(..))).count();
    let grant = replica.grant().filter(|it| it.until > NOW);
    [
        role,
        pack([view < highest, view < replica.seen(), view != promised, view.epoch != epoch.name]),
        first,
        second,
        third,
        few(ghost.chosen.range(history.committed().next()..).count()),
        few(changes(epoch.name.next())) << 2
            | pack([epoch.name > Slot::NONE, replica.seen().epoch > epoch.name]),
        pack([epoch.membership.voters.contains(me), epoch.membership.learners.contains(me)]),
        few(node.compactions) << 2
            | pack([history.base() > Slot::NONE, history.base() == history.committed()]),
        few(replica.durable().incarnation) << 4
            | pack([
                replica.repairing().is_some(),
                recovering.is_some(),
                recovering.is_some_and(|it| !it.told.is_empty()),
                recovering.is_some_and(|it| it.until.is_some()),
            ]),
        pack([
            node.holder,
            grant.is_some(),
            grant.is_some_and(|it| it.view != view),
            !replica.doubted().is_empty(),
        ]),
        match replica.role() {
            Role::Follower => 0,
            Role::Preparing(it) => few(it.promises.len()) << 2 | few(it.reported.len()),
            Role::Leading(it) => {
                few(it.lease.rounds.len()) << 2 | pack([it.reported > history.committed(), it.stalled])
            }
        },
        pack([
            replica.waiting().next().is_some(),
            leading.is_some_and(|it| !it.reads.is_empty()),
            leading.is_some_and(|it| !it.pending.is_empty() || it.unsent.is_some()),
        ]),
        pack([!node.unwritten.is_empty(), !node.held.is_empty(), node.crashes > 0]),
    ]
}

/// The facets of a step: the kind of its input, the kinds of its effects, and how many servers lead afterwards.
pub(super) fn of_step(input: Input, local: &Local, state: &State) -> [u16; OF_STEP] {
    let kind = match input {
        Input::Deliver(it) => digest(discriminant(&it.message)),
        _ => digest((discriminant(&input), 0)),
    };
    let effects = local.effects.iter().map(|effect| match effect {
        Effect::Persist(it) => digest((0, discriminant(it))),
        Effect::Send { message, .. } => digest((1, discriminant(message))),
        Effect::Deliver(it) => digest((2, discriminant(it))),
        Effect::Fetch { .. } | Effect::Arm { .. } => 0,
    });
    let effects = effects.fold(0_u64, |set, it| set | 1 << (it % 64));
    [kind, digest(effects), few(state.servers().iter().filter(|it| it.leads()).count())]
}

fn digest(of: impl std::hash::Hash) -> u16 {
    let [low, high, ..] = crate::support::random::digest(of).to_le_bytes();
    u16::from_le_bytes([low, high])
}
