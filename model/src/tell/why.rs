//! Explains why a run breaks a property, using the run's concrete values.
//!
//! The last state is not enough, since votes are discarded once a value is chosen. So the whole run is read.

use std::collections::BTreeMap;

use crate::refinement::DISJOINT_QUORUMS;
use crate::state::quorums::{disjoint_quorums, quorum_among};
use crate::step::answers::withholds_vote;
use spec::{Delivery, Effect, Message, Phase, Role, ServerId, ServerSet, Slot, View};

use crate::progress::{Happened, Lasso, Reason};
use crate::properties::{ANSWERS, BATCHES, NO_PANIC, RECOVERABILITY, place};
use crate::search::Counterexample;
use crate::state::{Broken, Choice, Node, State, letter, members};
use crate::step::{Event, Input, Local, durability};
use crate::system::batches::Unequal;
use crate::system::{Action, System};
use crate::tell::words::{self, the_servers};
use crate::tell::{lasso, refusal, violations};

/// A run: states, each with the action taken from it.
pub type Steps = [(State, Option<Action>)];

/// Why the last state of a run breaks the property, in a sentence or two.
pub fn why(system: &System, property: &str, run: &Steps) -> String {
    let Some((last, _)) = run.last() else { return String::new() };
    let known = match property {
        _ if violations::is_ahead(system, property, last) => run_ahead(system, run),
        "agreement" => two_chosen(system, run),
        "validity" => nobody_submitted(system, run),
        "one value per view" => proposed_twice(system, run),
        "learnt is chosen" => learnt_otherwise(last),
        "prefixes" => misnumbered(system, run).or_else(|| applied_apart(last)),
        "at most once" => applied_twice(last),
        "acknowledged survives" => on_few_disks(system, last),
        "covered by the disk" => uncovered(system, run),
        "lease exclusivity" => Some(two_holders(last)),
        "old views under a lease" => surprised(system, run),
        "reads" => stale_read(system, run),
        "stable leader" => unseated(run),
        "grants released" => kept_grants(run),
        "answers" => unanswered(system, run),
        NO_PANIC => panicked(system, run),
        BATCHES => unequal_batch(system, last),
        "checkpoints" => lost_by_checkpoint(system, last),
        "refinement" => refused(system, run),
        RECOVERABILITY => run_ahead(system, run),
        _ => None,
    };
    known.unwrap_or_else(|| format!("'{}' is violated after the last step", violations::called(property)))
}

/// Why a counterexample violates its property.
pub fn reason(found: &Counterexample) -> String {
    why(&found.system, found.property, &found.path)
}

/// How the check of progress goes on from the end of a run, and fails.
fn run_ahead(system: &System, run: &Steps) -> Option<String> {
    let (state, _) = run.last()?;
    let found = system.lasso(state)?;
    Some(lasso::told(&system.scope, &found, harm(state, &found), run.len() - 1))
}

/// What is wrong after the last event of a run that violates safety, and that began in `state`.
fn harm(state: &State, found: &Lasso) -> Option<String> {
    let (Reason::Unsafe(property), &Happened { server, input, local, .. }) =
        (found.reason, found.way_in.last()?)
    else {
        return None;
    };
    let mut end = *state;
    found.servers.iter().for_each(|&node| end.nodes[usize::from(node.replica.config().me.0)] = node);
    let was = std::mem::replace(&mut end.nodes[usize::from(server.0)], local.node);
    match property {
        "agreement" => learnt_apart(&end),
        "prefixes" => applied_apart(&end),
        "at most once" => applied_twice(&end),
        "lease exclusivity" => Some(two_holders(&end)),
        "reads" => lagging_reader(&end),
        "covered by the disk" => {
            let (message, lacks) = durability::uncovered(&was, input, local, false)?;
            Some(format!("server {server} sends {}, but {lacks}", words::message(&message)))
        }
        ANSWERS => Some(left_waiting(&was, input, local, "the last event")),
        _ => None,
    }
}

/// A committed value that differs from the chosen one, or from another server's.
fn learnt_apart(state: &State) -> Option<String> {
    let committed = || {
        let servers = state.servers().iter();
        servers.flat_map(|node| {
            node.facts.committed.iter().map(|&(slot, value)| (node.replica.config().me, slot, value))
        })
    };
    committed().find_map(|(server, slot, value)| {
        let chosen = state.ghost.chosen.get(&slot).filter(|chosen| !chosen.agrees(value));
        let other = committed().find(|&(_, at, held)| at == slot && !held.agrees(value));
        let contrast = match (chosen, other) {
            (Some(chosen), _) => format!("{chosen:?} was chosen there"),
            (None, Some((other, _, held))) => format!("server {other} considers {held:?} chosen there"),
            (None, None) => return None,
        };
        Some(format!("server {server} considers {value:?} chosen in slot {slot}, but {contrast}"))
    })
}

fn lagging_reader(state: &State) -> Option<String> {
    let ahead = state.servers().iter().max_by_key(|node| node.facts.applied_to)?;
    let slot = ahead.facts.applied_to;
    let reader = state.servers().iter().find(|node| node.readable.is_some_and(|readable| readable < slot))?;
    Some(format!(
        "{}, but server {} has applied slot {slot} already, and may have shown it to a client",
        would_read(state, reader),
        ahead.replica.config().me
    ))
}

fn refused(system: &System, run: &[(State, Option<Action>)]) -> Option<String> {
    let broken_in = run.iter().position(|(state, _)| !state.ghost.stands(Broken::NotRefined))?;
    let (before, action) = run.get(broken_in.checked_sub(1)?)?;
    let refused = system.refused(before, (*action)?, &run[broken_in].0)?;
    if refused == DISJOINT_QUORUMS {
        let mut servers = before.servers().iter().chain(run[broken_in].0.servers());
        let (one, two) = servers.find_map(|it| disjoint_quorums(&it.replica.epoch().membership))?;
        return Some(format!(
            "the quorums of Rules::is_quorum do not intersect: {} can elect a leader, and {} can choose a value that it never \
             hears of. So the proof does not cover the election in step {broken_in} (axiom quorums-meet)",
            the_servers(one.iter()),
            the_servers(two.iter())
        ));
    }
    let server = match (*action)? {
        Action::At(server, _) => format!("server {server}"),
        Action::Tick(_) => "a server".into(),
    };
    Some(format!("in step {broken_in} {}", refusal::explained(&server, refused)))
}

fn panicked(system: &System, run: &Steps) -> Option<String> {
    run.iter().enumerate().find_map(|(place, &(state, action))| {
        system.servers().zip(state.servers()).find_map(|(server, &node)| {
            let input = match action? {
                Action::At(at, input) => (at == server).then_some(input)?,
                Action::Tick(tick) => {
                    Input::Tick(tick.step(server, system.scope.lease?, system.scope.out_of_bound))
                }
            };
            Some(format!("in step {} server {server} has {}", place + 1, system.panic_of(node, input)?))
        })
    })
}

fn lost_by_checkpoint(system: &System, state: &State) -> Option<String> {
    state.servers().iter().find_map(|&node| {
        let (server, lost) = (node.replica.config().me, system.lost_by_checkpoint(node)?);
        Some(format!("if server {server} trimmed its log now (spec/src/integrity/checkpoint.rs), a restart would change {lost}"))
    })
}

fn unequal_batch(system: &System, state: &State) -> Option<String> {
    let (node, unequal) = system.unequal_batch(state)?;
    let server = node.replica.config().me;
    Some(match unequal {
        Unequal::Window => format!(
            "the read window of server {server} (spec/src/extensions/read_window.rs) now lets other threads read at another time, or as of another slot, than its handlers would serve a read"
        ),
        Unequal::Batch => format!(
            "server {server} would now act otherwise on three reads in one batch (spec/src/extensions/read_batch.rs) than on one after the other"
        ),
    })
}

/// The steps that happen at a server: number, previous state, server, result.
fn steps<'a>(
    system: &'a System,
    run: &'a Steps,
) -> impl DoubleEndedIterator<Item = (usize, &'a State, ServerId, &'static Local)> {
    run.iter().enumerate().filter_map(|(place, (state, action))| match action {
        Some(Action::At(server, input)) => {
            Some((place + 1, state, *server, &system.local(state, *server, *input).local))
        }
        _ => None,
    })
}

/// The chosen values with their views and voters, in the order chosen, by the variant's quorums.
fn chosen(system: &System, run: &Steps) -> Vec<(Slot, View, Choice, ServerSet)> {
    let Some((last, _)) = run.last() else { return Vec::new() };
    let mut votes: BTreeMap<(Slot, View, Choice), ServerSet> = BTreeMap::new();
    let mut chosen: Vec<(Slot, View, Choice)> = Vec::new();
    for (_, _, server, local) in steps(system, run) {
        for event in &local.events {
            let Event::Voted(slot, view, choice) = *event else { continue };
            let voters = votes.entry((slot, view, choice)).or_default();
            voters.insert(server);
            if system.observer().chooses(&last.ghost, slot, view, *voters)
                && !chosen.contains(&(slot, view, choice))
            {
                chosen.push((slot, view, choice));
            }
        }
    }
    chosen
        .into_iter()
        .map(|(slot, view, choice)| (slot, view, choice, votes[&(slot, view, choice)]))
        .collect()
}

fn as_chosen(&(_, view, choice, voters): &(Slot, View, Choice, ServerSet)) -> String {
    format!("as {choice:?} in view {view} by {}", the_servers(members(voters)))
}

fn two_chosen(system: &System, run: &Steps) -> Option<String> {
    let chosen = chosen(system, run);
    let (first, second) = chosen.iter().find_map(|first| {
        let second = chosen.iter().find(|second| first.0 == second.0 && first.2 != second.2)?;
        Some((first, second))
    })?;
    Some(format!("slot {} was chosen {}, and {}", first.0, as_chosen(first), as_chosen(second)))
}

fn nobody_submitted(system: &System, run: &Steps) -> Option<String> {
    let ghost = &run.last()?.0.ghost;
    let (submitted, changes) = (ghost.submitted, &ghost.changes);
    let chosen = chosen(system, run);
    let odd = chosen.iter().find(|(_, _, choice, _)| match choice {
        Choice::Update(value) | Choice::Bundle(_, value) | Choice::Part(value) => {
            submitted & (1 << value) == 0
        }
        Choice::Change(number, _) => !changes.contains_key(number),
        Choice::Open(nonce) => *nonce != 0 || submitted & 1 == 0,
        Choice::NoOp => false,
    })?;
    Some(format!("slot {} was chosen {}, and no client had submitted that", odd.0, as_chosen(odd)))
}

fn proposed_twice(system: &System, run: &Steps) -> Option<String> {
    let mut proposed: BTreeMap<(Slot, View), (Choice, usize)> = BTreeMap::new();
    for (number, _, _, local) in steps(system, run) {
        for effect in &local.effects {
            let Effect::Send { message: Message::Propose { view, slot, command, .. }, .. } = effect else {
                continue;
            };
            let choice = Choice::from(command);
            let (first, at) = *proposed.entry((*slot, *view)).or_insert((choice, number));
            if first != choice {
                return Some(format!(
                    "in view {view}, slot {slot} was proposed as {first:?} in step {at} and as {choice:?} in step {number}"
                ));
            }
        }
    }
    None
}

fn learnt_otherwise(state: &State) -> Option<String> {
    state.nodes.iter().find_map(|node| {
        let mut entries = node.replica.history().above(Slot::NONE).filter(|(_, entry)| entry.committed);
        entries.find_map(|(slot, entry)| {
            let learnt = Choice::from(&entry.command);
            let chosen = state.ghost.chosen.get(&slot);
            let wrong = !matches!(learnt, Choice::Open(1..)) && chosen != Some(&learnt);
            let really = match chosen {
                Some(choice) => format!("{choice:?} was chosen there"),
                None => "no value has a quorum of votes in a single view for that slot".into(),
            };
            let me = node.replica.config().me;
            wrong.then(|| format!("server {me} considers {learnt:?} chosen in slot {slot}, but {really}"))
        })
    })
}

fn misnumbered(system: &System, run: &Steps) -> Option<String> {
    let ghost = &run.last()?.0.ghost;
    steps(system, run).find_map(|(_, _, server, local)| {
        local.events.iter().find_map(|event| {
            let &Event::Numbered { value, slot, number } = event else { return None };
            let (update, due) = (letter(value), ghost.number(slot, value));
            (number != due).then(|| {
                format!("server {server} applies {update} from slot {slot} under number {number}, but the chosen values give it number {due}")
            })
        })
    })
}

fn applied_apart(state: &State) -> Option<String> {
    let nodes = &state.nodes;
    let left_out = nodes.iter().find_map(|one| nodes.iter().find_map(|other| left_out(one, other)));
    let apart = |one: &[(Slot, u8)], other: &[(Slot, u8)]| one.iter().zip(other).position(|(a, b)| a != b);
    let apart = nodes.iter().find_map(|one| {
        nodes.iter().find_map(|other| {
            let at = apart(&one.applied, &other.applied)?;
            let ((slot, value), (other_slot, other_value)) = (one.applied[at], other.applied[at]);
            Some(format!(
                "server {} has applied {} from slot {slot} where server {} has applied {} from slot {other_slot}",
                one.replica.config().me,
                letter(value),
                other.replica.config().me,
                letter(other_value)
            ))
        })
    });
    apart.or(left_out)
}

/// An update that one server has applied and the other has passed over.
fn left_out(one: &Node, other: &Node) -> Option<String> {
    let passed = |slot| slot <= other.replica.applied() && other.applied.iter().all(|held| held.0 != slot);
    let &(slot, value) = one.applied.iter().find(|held| passed(held.0))?;
    let (me, them) = (one.replica.config().me, other.replica.config().me);
    let update = letter(value);
    Some(format!(
        "server {me} has applied {update} from slot {slot}, and server {them} has passed that slot without it"
    ))
}

fn applied_twice(state: &State) -> Option<String> {
    state.nodes.iter().find_map(|node| {
        let applied = &node.applied;
        applied.iter().enumerate().find_map(|(at, (slot, value))| {
            let (first, _) = applied[..at].iter().find(|(_, before)| before == value)?;
            let (me, update) = (node.replica.config().me, letter(*value));
            Some(format!("server {me} applied {update} from slot {first}, and again from slot {slot}"))
        })
    })
}

fn on_few_disks(system: &System, state: &State) -> Option<String> {
    let membership = &system.observer().last_epoch(&state.ghost).membership;
    let holds = |server: &ServerId, slot, value| {
        state.nodes[usize::from(server.0)]
            .facts
            .disk
            .iter()
            .any(|&(at, choice)| at == slot && choice.holds(value))
    };
    state.ghost.acknowledged.iter().find_map(|(&slot, &value)| {
        let have: Vec<_> = system.servers().filter(|server| holds(server, slot, value)).collect();
        let lack = membership.voters.iter().filter(|voter| !have.contains(voter)).collect();
        quorum_among(membership, Phase::One, lack).map(|lack| {
            let disks = match &have[..] {
                [] => "no disk".into(),
                [one] => format!("the disk of server {one} only"),
                _ => format!("the disks of {} only", the_servers(have.iter().copied())),
            };
            let without = the_servers(lack.iter());
            format!(
                "update {} was acknowledged in slot {slot} and is on {disks}: a new leader that hears from {without} finds no trace of it",
                letter(value)
            )
        })
    })
}

fn uncovered(system: &System, run: &Steps) -> Option<String> {
    steps(system, run).find_map(|(number, before, server, local)| {
        if !local.events.contains(&Event::Uncovered) {
            return None;
        }
        let Some(Action::At(_, input)) = run[number - 1].1 else { return None };
        let was = &before.nodes[usize::from(server.0)];
        let (message, lacks) = durability::uncovered(was, input, local, system.scope.flush)?;
        Some(format!("in step {number} server {server} sent {}, but {lacks}", words::message(&message)))
    })
}

/// The view that a server leads.
fn led(state: &State, server: ServerId) -> Option<View> {
    match state.nodes[usize::from(server.0)].replica.role() {
        Role::Leading(leading) => Some(leading.view),
        Role::Follower | Role::Preparing(_) => None,
    }
}

/// Describes the lease that a server believes it holds: its view and remaining time.
fn belief(state: &State, server: ServerId) -> String {
    let rest =
        words::remaining(words::lease_remaining(&state.nodes[usize::from(server.0)]).unwrap_or_default());
    let view = led(state, server).map_or_else(String::new, |view| format!(" of view {view}"));
    format!("the lease{view} {rest}")
}

fn two_holders(state: &State) -> String {
    let mut holders: Vec<_> =
        state.nodes.iter().filter(|node| node.holder).map(|node| node.replica.config().me).collect();
    holders.dedup();
    holders
        .iter()
        .map(|&server| format!("server {server} holds {}", belief(state, server)))
        .collect::<Vec<_>>()
        .join(", and ")
}

fn surprised(system: &System, run: &Steps) -> Option<String> {
    let broken_in = run.iter().position(|(state, _)| !state.ghost.stands(Broken::OldViewUnderLease))?;
    let before = &run.get(broken_in.checked_sub(1)?)?.0;
    let holder = before.nodes.iter().find(|node| node.holder)?;
    let Role::Leading(leading) = holder.replica.role() else { return None };
    let chosen = chosen(system, &run[..=broken_in]);
    let odd = chosen.iter().rev().find(|(_, view, _, _)| *view < leading.view)?;
    let told = holder.replica.history().committed_command(odd.0).or_else(|| {
        leading.proposals.get(&odd.0).filter(|_| odd.0 <= leading.reported).map(|proposal| &proposal.command)
    });
    let told = told.map_or("nothing for it".into(), |command| format!("{} for it", words::command(command)));
    Some(format!(
        "while server {} held {}, slot {} was chosen {}, and the promises had told the holder {told}",
        holder.replica.config().me,
        belief(before, holder.replica.config().me),
        odd.0,
        as_chosen(odd)
    ))
}

fn would_read(state: &State, node: &Node) -> String {
    let me = node.replica.config().me;
    let lease = if node.holder { belief(state, me) } else { "no lease".into() };
    format!(
        "server {me} holds {lease} and would serve a read with slots up to {} applied",
        node.replica.applied()
    )
}

fn stale_read(system: &System, run: &Steps) -> Option<String> {
    let state = &run.last()?.0;
    let visible = state.ghost.visible;
    let stale = state.nodes.iter().find(|node| node.readable.is_some_and(|slot| slot < visible));
    if let Some(node) = stale {
        return Some(format!("{}, but a client has seen slot {visible} already", would_read(state, node)));
    }
    let served = steps(system, run).rev().find_map(|(number, before, server, local)| {
        // A read that is served at once began in this very step.
        let must_see = |read| *before.ghost.waiting_reads.get(&(server, read)).unwrap_or(&before.ghost.visible);
        let mut reads = local.served().map(|(read, served)| (served, must_see(read)));
        let (served, must_see) = reads.find(|(served, must_see)| served < must_see)?;
        Some(format!(
                "in step {number} server {server} served a read with slots up to {served} applied, but before it began a client had seen slot {must_see}"
            ))
    });
    served.or_else(|| lagging_reader(state))
}

fn unanswered(system: &System, run: &Steps) -> Option<String> {
    let property = place(ANSWERS)?;
    let (number, before, server, local) =
        steps(system, run).find(|(number, ..)| !system.holds(property, &run[*number].0))?;
    let Some(Action::At(_, input)) = run[number - 1].1 else { return None };
    Some(left_waiting(&before.nodes[usize::from(server.0)], input, local, &format!("step {number}")))
}

/// How a step leaves a client without an answer.
fn left_waiting(was: &Node, input: Input, local: &Local, step: &str) -> String {
    let server = was.replica.config().me;
    if withholds_vote(was, input, &local.effects) {
        return format!(
            "in {step} server {server} ignores a proposal though it holds no open vote, so a leader that needs the vote waits"
        );
    }
    if was.readable.is_some() && local.node.holder && local.node.readable.is_none() {
        return format!(
            "the vote of {step} makes reads wait at server {server}, so a stream of votes can starve them"
        );
    }
    let refusals = local.effects.iter().filter(|it| matches!(it, Effect::Deliver(Delivery::Refuse { .. })));
    let ended = local.events.iter().filter(|event| **event == Event::Refused);
    let what = if ended.count() > refusals.count() { "read" } else { "request" };
    format!("in {step} server {server} forgets a {what} without an answer, so its client waits in vain")
}

fn unseated(run: &Steps) -> Option<String> {
    let broken_in = run.iter().position(|(state, _)| !state.ghost.stands(Broken::LeaderUnseated))?;
    let (before, action) = run.get(broken_in.checked_sub(1)?)?;
    let Some(Action::At(server, _)) = action else { return None };
    let (at, step) = (usize::from(server.0), words::action((*action)?));
    if !matches!(run[broken_in].0.nodes[at].replica.role(), Role::Follower) {
        return Some(format!(
            "server {server} loses track of how long its quorum is bound to it, so a refusal could unseat it: {step}"
        ));
    }
    let had = match before.nodes[at].holder {
        true => format!("held {}", belief(before, *server)),
        false => "still had a quorum that its grants bound to it".into(),
    };
    Some(format!(
        "server {server} {had}, and left its view without preparing a higher one of its own: {step}"
    ))
}

fn kept_grants(run: &Steps) -> Option<String> {
    let [.., (_, Some(Action::At(server, _))), (last, _)] = run else { return None };
    let grant = last.nodes[usize::from(server.0)].replica.grant()?;
    Some(format!(
        "server {server} has stepped down without a Release, so the grants of view {} shut its rival out until they run out",
        grant.view
    ))
}
