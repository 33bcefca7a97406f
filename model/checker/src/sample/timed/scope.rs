//! Draws the scope of a timed run. Every field is drawn, which a test demands of a new field too.

use spec::ServerId;

use crate::scope::{CLOCKS, Clocks, OutOfBound, Scope};
use crate::support::random::Random;

/// The odds against a bound that only takes runs away.
const RARELY: usize = 24;

/// The sizes that a group is drawn from.
pub(in crate::sample) const SERVERS: [u8; 5] = [3, 3, 4, 5, 5];

/// Draws a run's scope from the widest bounds.
pub fn timed_scope(bounds: &Scope, random: &mut Random) -> Scope {
    scope_with(random.pick(&SERVERS), bounds, random)
}

/// Draws the scope of a run with this many servers from the widest bounds.
pub(in crate::sample) fn scope_with(servers: u8, bounds: &Scope, random: &mut Random) -> Scope {
    let mut scope = Scope { servers, ..bounds.clone() };
    draw_members(&mut scope, random);
    draw_clocks(&mut scope, random);
    draw_limits(&mut scope, random);
    (scope.wipes, scope.damages) = random.pick(&[
        (0, 0),
        (0, 0),
        (0, 0),
        (0, 0),
        (bounds.wipes, 0),
        (bounds.wipes, 0),
        (0, 1),
        (0, bounds.damages),
    ]);
    [scope.flush, scope.pre_votes, scope.own_late] = [3, 3, 4].map(|odds| random.one_in(odds));
    (scope.one_client, scope.limits.opens) =
        random.pick(&[(false, false), (false, false), (true, false), (false, true)]);
    narrow(&mut scope, random);
    // Two damaged disks may wait for each other for ever.
    scope.recovery =
        random.one_in(3) && scope.promises_progress() && scope.message_max.is_none() && scope.damages < 2;
    [scope.one_fault, scope.limits.load] = [4, 4].map(|odds| scope.recovery && random.one_in(odds));
    // That allows five election timeouts, and a server that is no member asks for only one list of values in each.
    scope.patient = scope.lease.is_none() && random.one_in(RARELY) && scope.change.is_none();
    scope.limits.twins = true;
    scope
}

fn draw_members(scope: &mut Scope, random: &mut Random) {
    let servers = scope.servers;
    (scope.change, scope.other_change) = (None, None);
    if servers == 1 {
        return;
    }
    if random.one_in(2) {
        let mut members = || {
            let voters = 2 + random.up_to(servers - 2);
            let first = random.up_to(servers - voters);
            Some((first, first + voters - 1))
        };
        (scope.change, scope.other_change) = (members(), members());
        (scope.founders, scope.learners) = (Some(random.pick(&[servers.min(3), servers])), random.one_in(2));
    } else if random.one_in(4) {
        scope.quorums = Some(random.pick(&[(2, servers - 1), (servers - 1, 2)]));
    }
}

fn draw_clocks(scope: &mut Scope, random: &mut Random) {
    // Longer steps make fewer renewals, which would use up the room for messages.
    let clocks = Clocks { slow: 4, fast: 6, ..CLOCKS };
    let (longer, even) =
        (Clocks { lease_term: 12, grant_term: 18, ..clocks }, Clocks { grant_term: 8, fast: 4, ..clocks });
    scope.lease =
        random.pick(&[None, None, None, Some(clocks), Some(clocks), Some(clocks), Some(longer), Some(even)]);
    let other = if scope.lease == Some(longer) { clocks } else { longer };
    scope.restart_lease = scope.lease.filter(|&it| it != even && random.one_in(8)).and(Some(other));
    let server = ServerId(random.up_to(scope.servers - 1));
    let clock = scope.out_of_bound.filter(|_| scope.lease.is_some() && random.one_in(6));
    scope.out_of_bound = clock.map(|it| OutOfBound { server, ..it });
    scope.still = scope.lease.is_some() && random.one_in(RARELY);
}

/// Makes some of the handlers' limits so small that a run fills them.
fn draw_limits(scope: &mut Scope, random: &mut Random) {
    let mut small = |odds: usize| random.one_in(odds).then(|| 1 + random.up_to(3));
    [scope.part_votes, scope.catch_up_max, scope.sessions_max, scope.message_max] =
        [2, 3, 8, RARELY].map(&mut small);
    let limits = &mut scope.limits;
    [limits.window, limits.window_values, limits.list_values, limits.waiting_max] =
        [5, 5, 3, 8].map(&mut small);
    limits.slots_ahead_max = small(8).map(|it| it.max(limits.window.unwrap_or(0)));
    limits.slow_rounds = small(6).map(|it| 4 * it);
}

/// Draws the bounds that keep a search small. In a run they move its steps elsewhere, or only switch a reduction on.
fn narrow(scope: &mut Scope, random: &mut Random) {
    let Scope {
        slots,
        views,
        views_each,
        updates,
        retries,
        crashes,
        rounds,
        resigns,
        reads,
        compactions,
        ..
    } = scope;
    for count in [slots, views, views_each, updates, retries, crashes, rounds, resigns, reads, compactions] {
        *count = count.div_ceil(1 + u8::from(random.one_in(RARELY)));
    }
    scope.views = scope.views.min(scope.servers.saturating_mul(scope.views_each));
    let mut rarely = || random.one_in(RARELY);
    [scope.candidates, scope.crashes_together, scope.rounds_together] =
        [2, 2, 24].map(|most| rarely().then_some(most));
    scope.cut = rarely().then_some([(1, 2); 3]);
    scope.begun = rarely() && !scope.pre_votes && !scope.flush;
    let limits = &mut scope.limits;
    [scope.forward, scope.every_message, limits.timers, limits.repeats, limits.backoff] =
        [(); 5].map(|()| !rarely());
    [limits.changes_in_order, limits.distinct_servers, limits.distinct_updates] = [(); 3].map(|()| rarely());
}
