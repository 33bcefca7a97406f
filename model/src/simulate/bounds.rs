//! The bounds of walks: the widest, and those that one walk draws from them.

use spec::ServerId;

use super::Random;
use crate::scope::{CLOCKS, OutOfBound, Scope, UPDATES_MAX};
use crate::system::probes::PROBES;

/// The name of the [`wide`] bounds.
const WIDE: &str = "simulation";

/// The name of the [`timed`] bounds.
pub(super) const TIMED: &str = "timed";

/// The rounds of each view in most walks, which should not spend their steps on renewals.
const USUAL_ROUNDS: u8 = 4;

/// The names of all probes.
const ALL_PROBES: [&str; PROBES.len()] = {
    let mut names = [""; PROBES.len()];
    let mut place = 0;
    while place < names.len() {
        names[place] = PROBES[place].name;
        place += 1;
    }
    names
};

/// Bounds for walks of `servers` servers that allow everything the handlers can do. Each walk takes some of these features, and
/// draws its own members, quorums and limits.
pub fn wide(servers: u8) -> Scope {
    let (last, has_peers) = (servers.saturating_sub(1), servers > 1);
    Scope {
        name: WIDE,
        purpose: "random walks",
        servers,
        change: Some((last.min(1), last)),
        other_change: Some((0, last)),
        slots: 6,
        views: 2 * servers,
        views_each: 4,
        updates: 4,
        retries: 3,
        crashes: 2,
        // Enough for a leader to stall.
        rounds: 12,
        resigns: 2,
        reads: 4,
        lease: Some(CLOCKS),
        out_of_bound: has_peers.then_some(OutOfBound { server: ServerId(last), doubts: 6 }),
        pre_votes: true,
        compactions: 3,
        wipes: if has_peers { 2 } else { 0 },
        damages: if has_peers { 2 } else { 0 },
        flush: true,
        forward: true,
        recovery: true,
        probes: &ALL_PROBES,
        ..Scope::custom()
    }
}

/// Bounds for timed runs, in which messages take time and timers fire when they are due. So they get further than other walks. Each has
/// three to five servers, and some of these features.
pub fn timed() -> Scope {
    Scope {
        name: TIMED,
        slots: 16,
        views: 24,
        views_each: 8,
        updates: UPDATES_MAX,
        retries: 12,
        rounds: 40,
        reads: 12,
        ..wide(5)
    }
}

/// Draws the scope of walk `number`: `bounds` with some features disabled. A named scope keeps all that it is about.
///
/// Every other walk of the [`wide`] bounds leaves out the rarer features. They take steps away from elections, and a failing disk
/// or clock switches the check of refinement off: if every walk draws them, a mistake in the two phases is found several times later.
pub(super) fn draw(bounds: &Scope, number: u64, random: &mut Random) -> Scope {
    let draws_all = bounds.name == WIDE && !number.is_multiple_of(2);
    let mut scope = bounds.clone();
    scope.flush &= random.one_in(3);
    scope.forward &= random.one_in(2);
    scope.recovery &= random.one_in(4);
    if random.one_in(3) {
        (scope.updates, scope.slots, scope.retries) = (0, 0, 0);
    }
    scope.crashes = random.up_to(scope.crashes);
    if random.one_in(4) {
        scope.lease = None;
        // Without a lease a second round only serves a second read.
        scope.rounds = if draws_all { scope.rounds } else { scope.rounds.min(1) };
    }
    if draws_all {
        draw_members(&mut scope, random);
        draw_faults(&mut scope, random);
        draw_limits(&mut scope, bounds, random);
    } else if bounds.name == WIDE {
        (scope.change, scope.other_change, scope.out_of_bound) = (None, None, None);
        (scope.wipes, scope.damages, scope.pre_votes) = (0, 0, false);
        scope.rounds = scope.rounds.min(USUAL_ROUNDS);
    }
    scope
}

fn draw_members(scope: &mut Scope, random: &mut Random) {
    let last = scope.servers.saturating_sub(1);
    if scope.slots > 0 && scope.change.is_some() && random.one_in(3) {
        let mut members = |_| {
            let ends = [random.up_to(last), random.up_to(last)];
            (ends[0].min(ends[1]), ends[0].max(ends[1]))
        };
        (scope.change, scope.other_change) =
            (scope.change.map(&mut members), scope.other_change.map(&mut members));
        scope.founders = Some(1 + random.up_to(last));
        scope.learners = random.one_in(2);
        return;
    }
    (scope.change, scope.other_change) = (None, None);
    if random.one_in(8) {
        let phase1 = 1 + random.up_to(last);
        scope.quorums = Some((phase1, scope.servers + 1 - phase1));
    }
}

fn draw_faults(scope: &mut Scope, random: &mut Random) {
    let config = scope.config(ServerId(0));
    // The handlers refuse to recover where one server is a quorum.
    let may_wipe = config.phase1_quorum.min(config.phase2_quorum) > 1;
    let mut some = |most: u8| if most > 0 && random.one_in(6) { 1 + random.up_to(most - 1) } else { 0 };
    scope.wipes = some(if may_wipe { scope.wipes } else { 0 });
    scope.damages = some(scope.damages);
    let clock = scope.out_of_bound.filter(|_| scope.lease.is_some() && random.one_in(6));
    let server = ServerId(random.up_to(scope.servers.saturating_sub(1)));
    scope.out_of_bound = clock.map(|clock| OutOfBound { server, ..clock });
    scope.pre_votes &= random.one_in(6);
    scope.rounds = if random.one_in(4) { scope.rounds } else { scope.rounds.min(USUAL_ROUNDS) };
}

/// Makes some limits so small that a walk fills them.
fn draw_limits(scope: &mut Scope, bounds: &Scope, random: &mut Random) {
    if random.one_in(4) {
        return;
    }
    // Nothing fills without updates.
    (scope.updates, scope.slots) = (bounds.updates, bounds.slots);
    let mut small = |odds| random.one_in(odds).then(|| 1 + u8::from(random.one_in(3)));
    scope.part_votes = small(2);
    scope.catch_up_max = small(3);
    scope.sessions_max = small(8);
    let mut limits = scope.limits;
    limits.window = small(3);
    limits.window_values = small(3);
    limits.list_values = small(3);
    limits.slots_ahead_max = small(4).max(limits.window).filter(|_| small(2).is_some());
    limits.waiting_max = small(3);
    limits.backoff = small(4).is_some();
    scope.limits = limits;
}
