//! How long a server waits for an answer that is known to be slow.
//!
//! The configured timeouts suit fast disks and short messages. With each timeout the server reports [`Delays`], and [`decide`] says
//! whether it has waited long enough. Safety does not rest on this: it only puts off standing for election, leaving a view, or
//! repeating proposals and requests.

use alloc::vec::Vec;

use crate::replica::{Replica, Role};
use crate::rules::{Phase, Rules};
use crate::types::command::{RequestId, Value};
use crate::types::effect::{Effects, Timer};
use crate::types::history::Slot;
use crate::types::time::{LocalTime, Span};
use crate::types::view::{ServerId, ServerSet, View};

/// An answer may wait for the sync that is running, and then for its own. A server allows twice that.
const DELAYS: i64 = 4;
/// How many election timeouts a server waits for a deaf candidate. Under heavy loss, a long promise is not acknowledged for a while.
const SILENT_TIMEOUTS: i64 = 3;
/// A disk counts as hung once a sync has taken so many election timeouts.
const HUNG_TIMEOUTS: i64 = 4;
/// The most unanswered lease requests that a leader remembers. Each grant costs a look at all of them.
const ROUNDS_MAX: u64 = 1024;
/// The patience of a leader that [awaits a catch-up](awaits_catch_up). No renewal with this patience counts towards a stall.
const WITHOUT_END: Span = Span(1 << 60);
/// How often the wait before a forwarded request is repeated may double. More would delay clients after a partition has healed.
const FORWARD_DOUBLINGS_MAX: u8 = 2;
/// The wait of a server that is catching up, in intervals. Its requests are probably chosen, in slots that it has yet to learn.
const FORWARD_INTERVALS_BEHIND: i64 = 32;
/// [`Delays::stall_max`] grows by so many of the next leader's round trips and syncs, which are half of those in the fault budget. Over
/// long distances, long values keep any leader waiting.
const STALL_ROUND_TRIPS: i64 = 12;

/// A server, a peer that it hears, and the round trip between them.
pub type Link = (ServerId, ServerId, Span);

/// What a leader counts at its renewals, to notice that its links are slow.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Stall {
    /// The view and its first free slot when the count began. The count begins anew once all slots before that one are committed.
    since: Option<(View, Slot)>,
    /// The renewals at which another voter could have taken over. A wait for an outage or a catch-up says nothing about the leader.
    renewals: u32,
    /// The servers that were [`Delays::slow`] during the count. A long value must not lose its progress because a back-off has ended.
    slow: ServerSet,
}

/// The last repetition of a server's forwarded requests.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Forwarded {
    view: View,
    /// One of the requests. The wait grows until this one is answered.
    request: RequestId,
    doublings: u8,
}

/// A member that is up and in touch, which may be this server.
#[derive(Clone, Copy, Debug)]
pub struct Reachable {
    /// The member.
    pub server: ServerId,
    /// The round-trip time to it.
    pub round_trip: Span,
    /// How long its last sync took, or its pending one has taken so far if that is longer.
    pub sync: Span,
    /// For how long it has had no sync pending.
    pub disk_idle_for: Span,
}

/// What a server knows when a timer runs out.
#[derive(Clone, Debug, Default)]
pub struct Delays {
    /// The time since the deadline that the handlers set.
    pub overdue: Span,
    /// Who can answer.
    pub reachable: Vec<Reachable>,
    /// How long this server's last finished sync took.
    pub finished_sync: Span,
    /// The members that a leader has [`skipped`], and so cannot expect votes from.
    pub skipped: ServerSet,
    /// The members that are catching up, and so may have no room to vote.
    pub catching_up: ServerSet,
    /// The members whose catch-up has lately got further, or waits for a snapshot that this server is writing.
    pub advancing: ServerSet,
    /// The members that are out of this server's reach, and that one of its peers hears.
    pub heard_elsewhere: ServerSet,
    /// The links between all servers, as last reported.
    pub links: Vec<Link>,
    /// See [`stall`].
    pub stall: Stall,
    /// How long a proposal may wait for a leader's slow links, if another leader would have no delay.
    pub stall_max: Span,
    /// The servers that have lately handed over to a [`faster_voter`]. They get no group: an idle link looks fast, however thin it is.
    /// So where every leader's own load fills its links, the leaders do not take turns.
    pub slow: ServerSet,
    /// See [`forwarded`].
    pub forwarded: Option<Forwarded>,
    /// Whether this server is catching up.
    pub is_behind: bool,
    /// How old a member's last report about its disk can be.
    pub report_age_max: Span,
    /// The servers at which the first copy of a leader's oldest proposal is still arriving.
    pub proposal_arrives_at: ServerSet,
    /// A leader's first free slot when its retry timer last ran out.
    pub next_at_retry: Option<Slot>,
    /// If this server's promise is still being sent: for how long none of it has arrived.
    pub promise_silent_for: Option<Span>,
    /// How long calls wait for its state machine.
    pub backlog: Span,
    /// For how long this server has been receiving again, if it has ever ignored all messages, as with a full disk.
    pub listens_for: Option<Span>,
}

/// What becomes of a timeout.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// Give it to [`Replica::step`].
    Expire,
    /// Extend the timer by the first span plus a random part of the second. It stays overdue.
    PutOff(Span, Span),
    /// Call [`renew`] with this patience.
    Renew(Span),
}

/// Decides on a timeout, unless a [`faster_voter`] is to take over.
pub fn decide(replica: &Replica<impl Value, impl Rules>, timer: Timer, delays: &Delays) -> Verdict {
    let config = replica.config();
    match (timer, replica.role()) {
        (Timer::Renew, Role::Leading(leading)) => {
            let sync = |voter: &Reachable| {
                let is_own = voter.server == config.me;
                if is_own && may_hold_up_others(replica, delays) { delays.finished_sync } else { voter.sync }
            };
            let Some(patience) = for_quorum(replica, Phase::Two, delays, sync) else {
                return Verdict::Expire;
            };
            if leading.idle_renewals > 0 && awaits_catch_up(replica, delays) {
                return Verdict::Renew(WITHOUT_END);
            }
            let is_arriving = leading.idle_renewals > 0 && !delays.proposal_arrives_at.is_empty();
            let patience =
                if is_arriving { config.renew_interval.times(ROUNDS_MAX.cast_signed()) } else { patience };
            if terms(replica, patience) > 1 { Verdict::Renew(patience) } else { Verdict::Expire }
        }
        (Timer::Election, Role::Follower) if !replica.misses_leader() && awaits_leader(replica, delays) => {
            Verdict::PutOff(config.election_timeout, config.election_spread)
        }
        // Under load some proposals are always open. They are repeated only once the oldest has waited a whole interval.
        (Timer::Retry, Role::Leading(leading)) => {
            match leading.proposals.keys().next().zip(delays.next_at_retry) {
                Some((&oldest, next)) if oldest >= next => Verdict::PutOff(config.retry_interval, Span::ZERO),
                _ => Verdict::Expire,
            }
        }
        // The timer keeps its interval, so that a new leader gets the requests without extra delay.
        (Timer::Forward, _) if awaits_answer(replica, delays) => {
            Verdict::PutOff(config.forward_interval, Span::ZERO)
        }
        _ => Verdict::Expire,
    }
}

/// What to report as [`Delays::forwarded`] from this timeout on.
pub fn forwarded(
    replica: &Replica<impl Value, impl Rules>,
    timer: Timer,
    delays: &Delays,
) -> Option<Forwarded> {
    if timer != Timer::Forward || awaits_answer(replica, delays) {
        return delays.forwarded;
    }
    Some(match unanswered(replica, delays) {
        Some(last) => Forwarded { doublings: FORWARD_DOUBLINGS_MAX.min(last.doublings + 1), ..last },
        None => {
            Forwarded { view: replica.durable().promised, request: replica.waiting().next()?, doublings: 1 }
        }
    })
}

fn unanswered(replica: &Replica<impl Value, impl Rules>, delays: &Delays) -> Option<Forwarded> {
    delays
        .forwarded
        .filter(|it| it.view == replica.durable().promised && replica.waiting.contains(&it.request))
}

fn awaits_answer(replica: &Replica<impl Value, impl Rules>, delays: &Delays) -> bool {
    unanswered(replica, delays).is_some_and(|last| {
        let intervals = if delays.is_behind { FORWARD_INTERVALS_BEHIND } else { 1 << last.doublings };
        delays.overdue < replica.config().forward_interval.times(intervals - 1)
    })
}

/// What to report as [`Delays::next_at_retry`] from this timeout on.
pub fn next_at_retry(
    replica: &Replica<impl Value, impl Rules>,
    timer: Timer,
    delays: &Delays,
) -> Option<Slot> {
    match (timer, replica.role()) {
        (Timer::Retry, Role::Leading(leading)) => Some(leading.next),
        _ => delays.next_at_retry,
    }
}

/// What to report as [`Delays::stall`] from this timeout on.
pub fn stall(replica: &Replica<impl Value, impl Rules>, timer: Timer, delays: &Delays) -> Stall {
    let (Timer::Renew, Role::Leading(leading)) = (timer, replica.role()) else { return delays.stall };
    let Stall { since, renewals, slow } = delays.stall;
    if is_stalled(replica, delays.stall) {
        let counts = successor(replica, delays, WITHOUT_END).is_some();
        Stall { since, renewals: renewals.saturating_add(counts.into()), slow: slow.union(delays.slow) }
    } else {
        Stall { since: Some((leading.view, leading.next)), renewals: 1, slow: delays.slow }
    }
}

fn is_stalled(replica: &Replica<impl Value, impl Rules>, stall: Stall) -> bool {
    let awaited = replica.history().committed().next();
    stall.since.is_some_and(|(view, next)| view == replica.durable().attempted && awaited < next)
}

/// The voter that is to take over from a slow leader, because that voter has a near quorum. The leader's lease would hold that quorum up.
///
/// A leader is slow if its oldest proposal has waited much longer than the other voters would take among themselves. Voters that are
/// catching up count among those, since the leader may be what starves them. But if every quorum needs such a voter, any leader would
/// wait. A leader is also slow if it has waited a renewal interval for chosen values that no promise had.
pub fn faster_voter(
    replica: &Replica<impl Value, impl Rules>,
    timer: Timer,
    delays: &Delays,
) -> Option<ServerId> {
    let waited = replica.config().renew_interval.times(delays.stall.renewals.into());
    let is_due = timer == Timer::Renew && is_stalled(replica, delays.stall);
    is_due.then(|| successor(replica, delays, Span(waited.0 - delays.stall_max.0)))?
}

/// The [`faster_voter`] of a stalled leader whose oldest proposal is `overdue`.
fn successor(replica: &Replica<impl Value, impl Rules>, delays: &Delays, overdue: Span) -> Option<ServerId> {
    let Role::Leading(leading) = replica.role() else { return None };
    let working = working(replica, delays).intersection(replica.epoch().membership.voters);
    let keeping_up = working.without(delays.catching_up);
    if !is_quorum_of_both_phases(replica, keeping_up) {
        return None;
    }
    let me = [replica.config().me].into_iter().collect();
    let mut candidates = keeping_up.without(me).without(delays.stall.slow.union(delays.slow)).iter();
    let is_catching_up = !leading.proposals.contains_key(&replica.history().committed().next());
    if is_catching_up {
        return candidates.find(|&voter| has_near_quorum(replica, voter, keeping_up, &delays.links));
    }
    let sync = |server| delays.reachable.iter().find(|it| it.server == server).map_or(0, |it| it.sync.0);
    let is_faster = |&(server, _, round_trip): &Link| {
        Span(round_trip.0.saturating_add(sync(server))).times(STALL_ROUND_TRIPS) <= overdue
    };
    let links: Vec<_> = delays.links.iter().copied().filter(is_faster).collect();
    candidates.find(|&voter| has_near_quorum(replica, voter, working.without(me), &links))
}

/// Whether a leader may give its place to `voter` only to spread the load. Not if that would slow the group down.
pub fn may_rebalance(
    replica: &Replica<impl Value, impl Rules>,
    voter: ServerId,
    links: &[Link],
    slow: ServerSet,
) -> bool {
    let is_near = |server| has_near_quorum(replica, server, replica.epoch().membership.voters, links);
    !slow.contains(voter) && (is_near(voter) || !is_near(replica.config().me))
}

/// Whether a server reaches a quorum of both phases among `voters` within a renewal interval.
fn has_near_quorum(
    replica: &Replica<impl Value, impl Rules>,
    server: ServerId,
    voters: ServerSet,
    links: &[Link],
) -> bool {
    let hears = |one, other| {
        links.iter().any(|link| (link.0, link.1) == (one, other) && link.2 <= replica.config().renew_interval)
    };
    is_quorum_of_both_phases(
        replica,
        voters
            .iter()
            .filter(|&voter| voter == server || hears(server, voter) && hears(voter, server))
            .collect(),
    )
}

fn is_quorum_of_both_phases(replica: &Replica<impl Value, impl Rules>, servers: ServerSet) -> bool {
    let membership = &replica.epoch().membership;
    [Phase::One, Phase::Two].iter().all(|&phase| replica.rules().is_quorum(membership, phase, servers))
}

/// The reachable members whose disks do not hang.
fn working(replica: &Replica<impl Value, impl Rules>, delays: &Delays) -> ServerSet {
    delays.reachable.iter().filter(|it| !is_hung(replica, it.sync)).map(|it| it.server).collect()
}

/// The voters among `servers`, apart from this one and those that are catching up.
fn other_voters(replica: &Replica<impl Value, impl Rules>, delays: &Delays, servers: ServerSet) -> ServerSet {
    let mut others = servers.intersection(replica.epoch().membership.voters).without(delays.catching_up);
    others.remove(replica.config().me);
    others
}

/// Handles [`Timer::Renew`] for a leader that waits `patience` for answers, in place of one term.
pub fn renew<V: Value>(
    replica: &mut Replica<V, impl Rules>,
    patience: Span,
    now: LocalTime,
    effects: &mut Effects<V>,
) {
    if let (Role::Leading(leading), WITHOUT_END) = (&mut replica.role, patience) {
        leading.idle_renewals = leading.idle_renewals.min(1);
    }
    replica.on_renew_timeout(terms(replica, patience), now, effects);
}

/// The members that get no proposals, and learn the values later: all that are `catching_up`, if the others that are `up` and have no
/// hung disk make a quorum with this leader, and otherwise none. `sync` gives a member's [`Reachable::sync`].
pub fn skipped(
    replica: &Replica<impl Value, impl Rules>,
    catching_up: ServerSet,
    mut up: ServerSet,
    sync: impl Fn(ServerId) -> Span,
) -> ServerSet {
    up.insert(replica.config().me);
    let voting = up.without(catching_up).iter().filter(|&it| !is_hung(replica, sync(it))).collect();
    let is_quorum = replica.rules().is_quorum(&replica.epoch().membership, Phase::Two, voting);
    if is_quorum { catching_up } else { ServerSet::EMPTY }
}

fn is_hung(replica: &Replica<impl Value, impl Rules>, sync: Span) -> bool {
    sync >= replica.config().election_timeout.times(HUNG_TIMEOUTS)
}

/// Whether a leader's next commit waits for voters that are catching up, and the leader is to wait with it. A new view would inherit
/// the open slots, and could serve no read until those voters have room for them.
///
/// The leader makes way if the other voters may have a quorum without those. It also makes way if a catch-up does not advance, unless
/// there is no other server to lead, or to catch up from.
fn awaits_catch_up(replica: &Replica<impl Value, impl Rules>, delays: &Delays) -> bool {
    let (Role::Leading(leading), membership) = (replica.role(), &replica.epoch().membership) else {
        return false;
    };
    let Some(next) = leading.proposals.get(&replica.history().committed().next()) else { return false };
    let working = working(replica, delays);
    let others = other_voters(replica, delays, working.union(delays.heard_elsewhere));
    let lagging = delays.catching_up.intersection(working);
    let awaited = if others.is_empty() { lagging } else { lagging.intersection(delays.advancing) };
    replica.rules().is_quorum(membership, Phase::Two, next.votes.union(awaited))
        && !is_quorum_of_both_phases(replica, others)
}

/// Whether a leader is to resign because the peers in `outrun_by` find that its clock has stopped. Its timers would repeat nothing and
/// notice no stall, while its reads' rounds keep the others from electing. Fewer peers than a quorum may have wrong clocks themselves.
pub fn resigns_for_clock(replica: &Replica<impl Value, impl Rules>, outrun_by: ServerSet) -> bool {
    matches!(replica.role(), Role::Leading(_))
        && replica.rules().is_quorum(&replica.epoch().membership, Phase::One, outrun_by)
}

/// Whether the other voters may have a quorum that this leader cannot see, because one of them is out of its reach. The leader then
/// allows only for its last finished sync, or its lease would keep that quorum from electing for as long as its disk hangs. With no
/// allowance at all, a slow server that every quorum needs would be elected and resign for ever.
fn may_hold_up_others(replica: &Replica<impl Value, impl Rules>, delays: &Delays) -> bool {
    let mut others = replica.epoch().membership.voters;
    others.remove(replica.config().me);
    others.iter().any(|voter| delays.reachable.iter().all(|it| it.server != voter))
        && is_quorum_of_both_phases(replica, others)
}

fn awaits_leader(replica: &Replica<impl Value, impl Rules>, delays: &Delays) -> bool {
    let (timeout, promised) = (replica.config().election_timeout, replica.durable().promised);
    let waited = Span(timeout.0.saturating_add(delays.overdue.0));
    // An election waits for disks and promises. A leader's renewals do not, so a dead leader is missed without extra delay.
    let has_candidate = replica.grant().map_or(View::NONE, |grant| grant.view) < promised;
    let is_electing = has_candidate && delays.reachable.iter().any(|it| it.server == promised.leader);
    let promise_silent_for = delays.promise_silent_for.filter(|_| has_candidate);
    // An idle disk holds nothing up, however long its last sync took. The candidate has given up, or cannot win.
    let holds_up = |voter: &Reachable| {
        is_electing
            && voter.disk_idle_for.min(waited).0 <= delays.report_age_max.0.saturating_add(voter.round_trip.0)
    };
    let sync = |voter: &Reachable| if holds_up(voter) { voter.sync } else { Span::ZERO };
    for_quorum(replica, Phase::One, delays, sync).is_some_and(|patience| waited < patience)
        || promise_silent_for.is_some_and(|silence| silence.min(waited) < timeout.times(SILENT_TIMEOUTS))
        || delays.listens_for.is_some_and(|listened| listened < timeout)
        // Clients would wait for its backlog. All servers may have one, so it lets the others go first only once.
        || (delays.backlog > timeout && delays.overdue < timeout)
}

/// The patience that the fastest quorum needs, so that a slow minority adds nothing. None if no quorum is reachable.
fn for_quorum(
    replica: &Replica<impl Value, impl Rules>,
    phase: Phase,
    delays: &Delays,
    sync: impl Fn(&Reachable) -> Span,
) -> Option<Span> {
    let delay = |voter: &Reachable| Span(voter.round_trip.0.saturating_add(sync(voter).0));
    let asked =
        delays.reachable.iter().filter(|it| phase == Phase::One || !delays.skipped.contains(it.server));
    let mut delays: Vec<_> = asked.map(|it| (delay(it), it.server)).collect();
    delays.sort_unstable();
    let mut fastest = ServerSet::EMPTY;
    delays.into_iter().find_map(|(delay, server)| {
        fastest.insert(server);
        replica.rules().is_quorum(&replica.epoch().membership, phase, fastest).then(|| delay.times(DELAYS))
    })
}

/// A patience in whole terms, at least one.
fn terms(replica: &Replica<impl Value, impl Rules>, patience: Span) -> u64 {
    let renewals = (patience.0.max(0) / replica.config().renew_interval.0.max(1)).unsigned_abs();
    renewals.clamp(1, ROUNDS_MAX).div_ceil(replica.rules().renewals_per_term(replica.config()).max(1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{
        ME, MINE, NOW, OTHER, THIRD, fire, give, leader, open, prepare, promise, renew, start, with_leases,
    };
    use crate::{Config, Message};

    fn with_syncs(syncs: &[i64]) -> Delays {
        let of = |(server, &sync)| Reachable {
            server,
            round_trip: Span::ZERO,
            sync: Span(sync),
            disk_idle_for: Span::ZERO,
        };
        Delays { reachable: [ME, OTHER, THIRD].into_iter().zip(syncs).map(of).collect(), ..Delays::default() }
    }

    #[test]
    fn the_retry_timer_is_put_off_only_while_no_proposal_has_waited_an_interval() {
        let mut replica = leader(with_leases());
        replica.submit(open(1), &mut Effects::new());
        let repeats = |next_at_retry| {
            decide(&replica, Timer::Retry, &Delays { next_at_retry, ..Delays::default() }) == Verdict::Expire
        };
        assert_eq!([None, Some(Slot(1)), Some(Slot(2))].map(repeats), [true, false, true]);
    }

    #[test]
    fn a_leader_resigns_if_a_quorum_says_that_its_clock_has_stopped() {
        let resigns =
            |peers: &[ServerId]| resigns_for_clock(&leader(with_leases()), peers.iter().copied().collect());
        assert!(resigns(&[OTHER, THIRD]) && !resigns(&[OTHER]));
    }

    #[test]
    fn a_leader_has_patience_only_with_a_disk_that_its_quorum_needs() {
        let verdict = |syncs| decide(&leader(with_leases()), Timer::Renew, &with_syncs(syncs));
        assert_eq!(verdict(&[0, 9_000, 0]), Verdict::Expire);
        assert_eq!(verdict(&[0, 9_000, 5_000]), Verdict::Renew(Span(20_000)));
        assert_eq!(verdict(&[9_000]), Verdict::Expire, "it may be deaf");
        assert_eq!(verdict(&[9_000, 0]), Verdict::Expire, "the other two may be connected");
        let slow = Delays { finished_sync: Span(2_000), ..with_syncs(&[9_000, 0]) };
        assert_eq!(decide(&leader(with_leases()), Timer::Renew, &slow), Verdict::Renew(Span(8_000)));
        assert_eq!(verdict(&[9_000, 5_000]), Verdict::Renew(Span(20_000)));
        assert_eq!(verdict(&[5_000, 0, 9_000]), Verdict::Renew(Span(20_000)));
        let delays = Delays { skipped: [THIRD].into_iter().collect(), ..with_syncs(&[0, 9_000, 0]) };
        assert_eq!(decide(&leader(with_leases()), Timer::Renew, &delays), Verdict::Renew(Span(36_000)));
    }

    #[test]
    fn slow_disks_put_off_the_election_timeout_for_a_candidate_and_not_for_a_leader() {
        let (mut replica, view, slow) = (start(with_leases()), View::new(1, OTHER), with_syncs(&[9_000; 3]));
        give(&mut replica, OTHER, prepare(view, 0));
        assert_ne!(decide(&replica, Timer::Election, &slow), Verdict::Expire);
        assert_eq!(
            decide(&replica, Timer::Election, &Delays { overdue: Span(36_000), ..slow.clone() }),
            Verdict::Expire
        );
        give(&mut replica, OTHER, renew(view, 1));
        assert_eq!(decide(&replica, Timer::Election, &slow), Verdict::Expire);
    }

    #[test]
    fn an_idle_disk_puts_off_an_election_only_while_its_report_may_be_out_of_date() {
        let mut replica = start(with_leases());
        give(&mut replica, OTHER, prepare(View::new(1, OTHER), 0));
        let expires = |(idle, overdue)| {
            let mut delays =
                Delays { overdue: Span(overdue), report_age_max: Span(5_000), ..with_syncs(&[9_000; 3]) };
            delays.reachable.iter_mut().for_each(|it| it.disk_idle_for = Span(idle));
            decide(&replica, Timer::Election, &delays) == Verdict::Expire
        };
        assert_eq!([(6_000, 0), (4_000, 6_000), (6_000, 6_000)].map(expires), [false, false, true]);
    }

    #[test]
    fn a_backlog_or_a_full_disk_puts_off_an_election_once_and_a_silent_promise_twice() {
        let (mut replica, timeout, long) =
            (start(with_leases()), with_leases().election_timeout, Span(i64::MAX));
        give(&mut replica, OTHER, prepare(View::new(1, OTHER), 0));
        let times = |delays: &dyn Fn(Span) -> Delays| {
            let after = |overdue| decide(&replica, Timer::Election, &Delays { overdue, ..delays(overdue) });
            (0..9).position(|times| after(timeout.times(times)) == Verdict::Expire)
        };
        assert_eq!(times(&|_| Delays { backlog: long, ..Delays::default() }), Some(1));
        assert_eq!(times(&|since| Delays { listens_for: Some(since), ..Delays::default() }), Some(1));
        assert_eq!(times(&|_| Delays { promise_silent_for: Some(long), ..Delays::default() }), Some(2));
    }

    #[test]
    fn a_promise_puts_off_no_election_once_its_candidate_leads() {
        let (mut replica, view) = (start(with_leases()), View::new(1, OTHER));
        give(&mut replica, OTHER, prepare(view, 0));
        give(&mut replica, OTHER, renew(view, 1));
        for silence in [Span::ZERO, Span(i64::MAX)] {
            let delays = Delays { promise_silent_for: Some(silence), ..Delays::default() };
            assert_eq!(decide(&replica, Timer::Election, &delays), Verdict::Expire);
        }
    }

    #[test]
    fn a_forwarded_request_backs_off_until_the_view_changes() {
        let repeated_at = |is_behind| {
            let (mut replica, mut delays) = (start(with_leases()), Delays { is_behind, ..Delays::default() });
            give(&mut replica, OTHER, prepare(View::new(1, OTHER), 0));
            replica.submit(open(1), &mut Effects::new());
            let repeats = |&interval: &u8| {
                if interval == 13 {
                    give(&mut replica, THIRD, prepare(View::new(2, THIRD), 0));
                }
                let expires = decide(&replica, Timer::Forward, &delays) == Verdict::Expire;
                delays.forwarded = forwarded(&replica, Timer::Forward, &delays);
                delays.overdue.0 =
                    if expires { 0 } else { delays.overdue.0 + replica.config().forward_interval.0 };
                expires
            };
            (1..=15).filter(repeats).collect::<Vec<_>>()
        };
        assert_eq!(repeated_at(false), [1, 3, 7, 11, 13, 15]);
        assert_eq!(repeated_at(true), [1, 13]);
    }

    fn set(servers: &[u8]) -> ServerSet {
        servers.iter().copied().map(ServerId).collect()
    }

    /// Whether a leader of so many servers is still in its view after a thousand terms. It reaches the servers `0..reached`, which
    /// grant every round. Only the servers `0..voting` vote for its proposal.
    fn keeps_its_view(servers: u8, reached: u8, voting: u8, delays: &Delays) -> bool {
        let mut replica = start(Config::new(ME, servers, Span(900)));
        replica.campaign(NOW, &mut Effects::new());
        (0..servers).for_each(|from| _ = give(&mut replica, ServerId(from), promise(MINE)));
        replica.submit(open(1), &mut Effects::new());
        let vote = Message::Accept { view: MINE, slot: Slot(1) };
        (0..voting).for_each(|from| _ = give(&mut replica, ServerId(from), vote.clone()));
        let fast = |server| Reachable { server: ServerId(server), ..with_syncs(&[0]).reachable[0] };
        let delays = Delays { reachable: (0..reached).map(fast).collect(), ..delays.clone() };
        for round in 1..=3_000 {
            match decide(&replica, Timer::Renew, &delays) {
                Verdict::Renew(patience) => super::renew(&mut replica, patience, NOW, &mut Effects::new()),
                _ => _ = fire(&mut replica, Timer::Renew, NOW),
            }
            let grant = Message::Grant { view: MINE, round, committed: Slot::NONE };
            (0..reached).for_each(|from| _ = give(&mut replica, ServerId(from), grant.clone()));
        }
        matches!(replica.role(), Role::Leading(it) if it.view == MINE)
    }

    #[test]
    fn a_leader_keeps_its_view_while_its_quorum_needs_voters_that_are_catching_up() {
        let catching_up = |servers| Delays { catching_up: set(servers), ..Delays::default() };
        assert!(!keeps_its_view(3, 2, 1, &Delays::default()));
        assert!(keeps_its_view(3, 2, 1, &catching_up(&[1])));
        assert!(keeps_its_view(5, 3, 1, &catching_up(&[1, 2])));
        assert!(keeps_its_view(5, 3, 2, &Delays { advancing: set(&[2]), ..catching_up(&[2]) }));
    }

    #[test]
    fn a_leader_makes_way_despite_a_catch_up_if_it_can_never_commit_or_the_others_have_a_quorum() {
        let delays = Delays { catching_up: set(&[2]), advancing: set(&[2]), ..Delays::default() };
        assert!(!keeps_its_view(5, 3, 1, &delays), "that voter will complete no quorum");
        assert!(!keeps_its_view(5, 3, 2, &Delays { advancing: set(&[]), ..delays.clone() }));
        assert!(!keeps_its_view(5, 5, 2, &delays), "servers 1, 3 and 4 have room");
        assert!(!keeps_its_view(5, 3, 2, &Delays { heard_elsewhere: set(&[3, 4]), ..delays.clone() }));
        assert!(keeps_its_view(5, 3, 2, &Delays { heard_elsewhere: set(&[3]), ..delays }));
    }

    /// What a leader knows if the other two voters have this round trip, and all disks are fast.
    fn with_round_trip(round_trip: Span) -> Delays {
        let links = [(OTHER, THIRD, round_trip), (THIRD, OTHER, round_trip)].into();
        Delays { links, stall_max: Span(32), ..with_syncs(&[0, 0, 0]) }
    }

    /// The first renewal at which a leader is to hand over, and to whom. Its renewals are answered, and its proposal is not.
    fn handover(delays: Delays) -> Option<(u64, ServerId)> {
        handover_with(delays, |_, _| {})
    }

    /// Like [`handover`], where `change` is called after each renewal.
    fn handover_with(mut delays: Delays, change: impl Fn(u64, &mut Delays)) -> Option<(u64, ServerId)> {
        let mut replica = leader(with_leases());
        replica.submit(open(1), &mut Effects::new());
        (1..200).find_map(|round| {
            let voter = faster_voter(&replica, Timer::Renew, &delays);
            delays.stall = stall(&replica, Timer::Renew, &delays);
            change(round, &mut delays);
            super::renew(&mut replica, WITHOUT_END, NOW, &mut Effects::new());
            let grant = Message::Grant { view: MINE, round, committed: Slot::NONE };
            [ME, OTHER].into_iter().for_each(|from| _ = give(&mut replica, from, grant.clone()));
            Some((round, voter?))
        })
    }

    #[test]
    fn a_stalled_leader_hands_over_if_the_others_are_near() {
        let limit = with_leases().renew_interval;
        assert!(handover(with_round_trip(limit)).is_some());
        assert_eq!(handover(with_round_trip(Span(limit.0 + 1))), None);
    }

    #[test]
    fn a_stalled_leader_waits_for_twelve_more_round_trips_and_syncs_of_the_others() {
        let (interval, near) = (with_leases().renew_interval, with_round_trip(Span::ZERO));
        let (soonest, voter) = handover(near.clone()).unwrap();
        assert_eq!(handover(with_round_trip(interval)), Some((soonest + 12, voter)));
        let slow_disk = Delays { reachable: with_syncs(&[0, 0, interval.0]).reachable, ..near };
        assert_eq!(handover(slow_disk), Some((soonest + 12, voter)));
    }

    #[test]
    fn a_voter_that_is_catching_up_counts_for_the_next_quorum_but_does_not_take_over() {
        let successor = |lagging| {
            handover(Delays { catching_up: set(lagging), ..with_round_trip(Span::ZERO) }).map(|(_, it)| it)
        };
        assert_eq!([&[2][..], &[1], &[1, 2]].map(successor), [Some(OTHER), Some(THIRD), None]);
    }

    #[test]
    fn a_server_that_was_slow_when_a_stall_began_does_not_take_over() {
        let successor = |slow| {
            let delays = Delays { slow: set(slow), ..with_round_trip(Span::ZERO) };
            handover_with(delays, |_, delays| delays.slow = ServerSet::EMPTY).map(|(_, voter)| voter)
        };
        assert_eq!([&[1][..], &[1, 2]].map(successor), [Some(THIRD), None]);
    }

    #[test]
    fn a_wait_for_voters_that_were_catching_up_does_not_count_against_the_leader() {
        let (soonest, voter) = handover(with_round_trip(Span::ZERO)).unwrap();
        let delays = Delays { catching_up: set(&[1, 2]), ..with_round_trip(Span::ZERO) };
        let catch_up =
            |round, delays: &mut Delays| delays.catching_up = set(if round < 51 { &[1, 2] } else { &[] });
        assert_eq!(handover_with(delays, catch_up), Some((soonest + 50, voter)));
    }

    #[test]
    fn a_slow_server_gets_no_group_back_although_its_idle_links_are_near() {
        let (replica, links) = (leader(with_leases()), with_round_trip(Span::ZERO).links);
        let may = |slow| may_rebalance(&replica, OTHER, &links, set(slow));
        assert!(may(&[]) && !may(&[1]));
    }
}
