//! Checks that each guard of the refinement rejects something. Along random walks of the correct handlers, actions are forged with other views,
//! slots, rounds, values, quorums and expiry times. A guard that rejects none of them is ineffective, and fails the check.
//!
//! The default check does not run this. Its functions are `#[inline]`, so that only the crates that call them compile them.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use spec::{ServerId, ServerSet, Slot, Span, View};

use crate::refinement::Judge;
use crate::refinement::abstraction::{Step, view_of};
use crate::refinement::act::{Act, Taken, When};
use crate::refinement::fault::Fault;
use crate::refinement::global::Whole;
use crate::refinement::guards::{Guard, Refused};
use crate::scope::{self, Reductions, SHORT_CLOCKS, Scope};
use crate::state::{Choice, NOW, State};
use crate::step::Input;
use crate::system::{Action, System};
use crate::variants::Variant;

/// The scopes to walk. They cover leases, restarts, delayed writes, unequal quorums, snapshots, reads, damage and doubt.
pub const WALKED: &[&str] = &[
    "lease",
    "reads",
    "stable",
    "lease-reconfigured",
    "lease-forwarding",
    "flush",
    "late-disk",
    "agreement",
    "compaction",
    "quorums",
    "all-must-vote",
    "confirmed-reads",
    "lagging",
    "comeback",
    "joined",
    "members",
    "members-lease",
    "damaged",
    "damaged-lease",
    "out-of-bound",
];

/// A random walk driven by SplitMix64, with infrequent ticks, faults and repetitions. Returns each state with the action taken from it.
#[inline]
pub fn walk(system: &System, seed: u64, steps: usize) -> Vec<(State, Option<Action>)> {
    let mut random = seed;
    let mut next = |end: usize| {
        random = random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (random ^ (random >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % end as u64).expect("it is small")
    };
    let (mut state, mut run) = (system.initial_state(), Vec::new());
    for _ in 0..steps {
        let mut actions = system.actions(&state);
        // A fault can come from the first step on, when it does no harm; and timers mostly repeat what is still in flight.
        let is_rare = |action: &Action| {
            let Action::At(_, input) = action else { return false };
            matches!(input, Input::Wipe | Input::Damage(_) | Input::Doubt(_))
                || matches!(input, Input::Retry | Input::Forward | Input::CatchUp)
        };
        if actions.iter().any(is_rare) && next(6) > 0 && !actions.iter().all(is_rare) {
            actions.retain(|action| !is_rare(action));
        }
        let (ticks, others): (Vec<_>, Vec<_>) =
            actions.into_iter().partition(|action| matches!(action, Action::Tick(_)));
        let choices = if ticks.is_empty() || (next(8) > 0 && !others.is_empty()) { others } else { ticks };
        if choices.is_empty() {
            break;
        }
        let action = choices[next(choices.len())];
        if let Some(after) = system.next_state(&state, action) {
            run.push((state, Some(action)));
            state = after;
        }
    }
    run.push((state, None));
    run
}

/// The guards that reject nothing; computed once.
#[inline]
pub fn idle_guards() -> &'static [Guard] {
    static IDLE: OnceLock<Vec<Guard>> = OnceLock::new();
    IDLE.get_or_init(|| idle_without(None))
}

/// One leader, whose second update may be chosen before its first, under a lease.
const LEASED_SLOTS: Scope = Scope { views: 1, rounds: 1, lease: Some(SHORT_CLOCKS), ..Scope::BASE };

/// A single server with up to two membership changes in flight; the second comes too late.
const TWO_CHANGES: Scope = Scope {
    servers: 1,
    change: Some((0, 0)),
    other_change: Some((0, 0)),
    views: 3,
    views_each: 3,
    updates: 0,
    own_late: true,
    ..Scope::BASE
};

/// Two servers, so that a short walk gets through the recovery of a lost disk.
const LOST_PAIR: Scope = Scope { servers: 2, begun: true, wipes: 1, ..LEASED_SLOTS };

/// The guards that reject nothing when `off` is disabled.
#[inline]
pub fn idle_without(off: Option<Guard>) -> Vec<Guard> {
    const WALKS: u64 = 60;
    const STEPS: usize = 60;
    // Keep dead messages: they include those that will be rejected, and rejections are the goal here.
    const REDUCTIONS: Reductions = Reductions { drop_dead: false, ..Reductions::ON };
    let mut idle: BTreeSet<_> = Guard::all().collect();
    for seed in 0..WALKS {
        let named = WALKED.iter().filter_map(|name| scope::named(name));
        for scope in [&LEASED_SLOTS, &TWO_CHANGES, &LOST_PAIR].into_iter().chain(named) {
            let system = System::without_guard(scope, Variant::Correct, REDUCTIONS, off);
            let (mut forged, mut tried) = (forgeries(&system), foldhash::HashSet::default());
            for (state, action) in walk(&system, seed, STEPS) {
                let wanted: BTreeSet<_> = idle.iter().map(|guard| guard.0).collect();
                forged.retain(|acts| acts.iter().any(|(_, act)| wanted.contains(act.name())));
                let heard = system.in_flight(&state).into_iter();
                let deliveries = heard.map(|message| Action::At(message.to, Input::Deliver(message)));
                for action in deliveries.chain(action) {
                    // A message stays in flight, so most of these steps were there before.
                    if let Action::At(server, input) = action
                        && tried.insert((state.nodes[usize::from(server.0)], input))
                    {
                        forge(&system, &state, action, &forged, &mut idle);
                    }
                }
                // A disabled guard rejects nothing, however long the walks.
                if idle.iter().all(|guard| off == Some(*guard)) {
                    return idle.into_iter().collect();
                }
            }
        }
    }
    idle.into_iter().collect()
}

/// Forges actions at one step, and removes the guards that reject them from `idle`.
#[inline]
fn forge(system: &System, before: &State, action: Action, forged: &[Vec<Taken>], idle: &mut BTreeSet<Guard>) {
    let Action::At(server, input) = action else { return };
    let after = system.next_state(before, action).unwrap_or(*before);
    let was = &before.nodes[usize::from(server.0)];
    let (local, machine) = (system.local(before, server, input), system.machine());
    let step = machine.step(was, input, local);
    let messages = system.in_flight(before);
    let in_flight = || messages.clone();
    let whole = Whole { before, after: &after, ghost: &after.ghost, was, in_flight: &in_flight };
    let mut note = |verdict| {
        if let Err(Refused::Guard(guard)) = verdict {
            idle.remove(&guard);
        }
    };
    for fault in [Fault::Slip { until: NOW }, Fault::Tell { to: server }, Fault::Finish { until: NOW }] {
        note(Judge::new(machine, &step, &[]).slips(&[fault]));
        note(machine.recovery_guards(&step, &[fault], &[]));
    }
    note(machine.report(&step, server, (Slot::NONE, Span::ZERO)));
    forged_recoveries(&step).for_each(|fault| note(machine.rejoin_guards(&step, &[fault], &[])));
    if let Some(view) = view_of(step.is) {
        note(machine.claim(&step, view));
    }
    // Backwards, a change of doubts is one that keeps the lease.
    if let (Some(view), Some(slot)) = (view_of(was), was.readable) {
        let doubts = system.local(before, server, Input::Doubt(system.servers().collect()));
        let backwards = Step { was: &doubts.node, is: was, ..step };
        note(Judge::new(machine, &backwards, &[(When::Now, Act::Serve { view, round: 1, slot })]).judge());
    }
    for acts in forged {
        let alone = Judge::new(machine, &step, acts).judge();
        if system.scope.wipes > 0 {
            note(machine.recovery_guards(&step, &[], acts));
        }
        note(machine.rejoin_guards(&step, &[], acts));
        let with_others =
            acts.iter().map(|(_, act)| machine.global(&whole, std::slice::from_ref(act)).map_or(Ok(()), Err));
        with_others.chain([alone]).for_each(&mut note);
    }
}

/// Actions of a recovery that nobody asked for, that come too early, or that take too little of what was reported.
#[inline]
fn forged_recoveries(step: &Step<'_>) -> impl Iterator<Item = Fault> {
    let told = step.told().iter().map(|report| (report.slot, report.view, Choice::from(&report.command)));
    let votes = told.chain([(Slot(1), View::NONE, Choice::NoOp)]);
    let promises = [View::NONE, View::new(9, step.me())].map(|promised| Fault::Rejoin { promised });
    votes.map(|(slot, view, value)| Fault::Adopt { slot, view, value }).chain(promises)
}

/// The forged actions: single ones, and two pairs in which the first action invalidates the second.
#[inline]
fn forgeries(system: &System) -> Vec<Vec<Taken>> {
    let names = if system.scope.changes().next().is_some() { 0..=4 } else { 0..=0 };
    let numbers = names.flat_map(|epoch| (1..=3).map(move |number| (Slot(epoch), number)));
    let views = numbers
        .flat_map(|(epoch, number)| system.servers().map(move |leader| View { epoch, number, leader }));
    let mut all: Vec<Vec<Act>> = vec![vec![Act::Tick]];
    for view in views {
        let each = of_view(view).chain((0..=4).map(Slot).flat_map(|slot| of_slot(view, slot)));
        all.extend(each.map(|act| vec![act]));
        let serve = Act::Serve { view, round: 1, slot: Slot(9) };
        all.push(vec![Act::Leave { view }, serve]);
        let grant = |until| Act::Grant { view, round: 1, until: NOW + Span(until) };
        all.push(vec![grant(99), grant(98)]);
    }
    for (slot, ends) in (0..=4).flat_map(|slot| [0, 9].map(|ends| (Slot(slot), Slot(ends)))) {
        let change = |number| vec![Act::Change { slot, value: Choice::Change(number, Slot::NONE), ends }];
        all.extend([0, 1].map(change));
    }
    all.into_iter().map(|acts| acts.into_iter().map(|act| (When::Now, act)).collect()).collect()
}

#[inline]
fn of_view(view: View) -> impl Iterator<Item = Act> {
    let soon = NOW + Span(1);
    let rounds = (1..=2).flat_map(move |round| {
        [
            Act::Request { view, round },
            Act::Grant { view, round, until: NOW },
            Act::Grant { view, round, until: soon + Span(98) },
            Act::Regrant { view, round, later: round },
            Act::Hold { view, round, quorum: ServerSet::EMPTY, until: None },
            Act::Hold { view, round, quorum: (0..5).map(ServerId).collect(), until: Some(soon + Span(98)) },
        ]
    });
    [
        Act::Attempt { view },
        Act::Promise { view },
        Act::Establish { view, quorum: ServerSet::EMPTY },
        Act::Establish { view, quorum: (0..5).map(ServerId).collect() },
        Act::Forget { view },
        Act::Restart { view, until: NOW },
    ]
    .into_iter()
    .chain(rounds)
}

#[inline]
fn of_slot(view: View, slot: Slot) -> impl Iterator<Item = Act> {
    let values = [Choice::NoOp, Choice::Update(0), Choice::Update(1)];
    let valued = values.into_iter().flat_map(move |value| {
        [
            Act::Propose { slot, view, value },
            Act::Vote { slot, view, value },
            Act::Choose { slot, view, value, quorum: ServerSet::EMPTY },
            Act::Choose { slot, view, value, quorum: (0..5).map(ServerId).collect() },
            Act::Mark { slot, view, value: Some(value) },
            Act::Follow { slot, view, value },
            Act::Learn { slot, value: Some(value) },
            Act::Acknowledge { slot, value },
        ]
    });
    let reads = [0, 1].into_iter().flat_map(move |round| {
        let confirmed = Some(round).filter(|&round| round > 0);
        [Act::Serve { view, round, slot }, Act::Confirm { view, round: confirmed, slot }]
    });
    valued.chain(reads)
}
