//! Transfer of leadership: on request, before a stop, from a state machine that hangs or is in doubt, from slow links, and to spread
//! the groups' leaders over the servers.

use litemap::LiteMap;
use spec::internal::handover::{self, Handover};
use spec::internal::timeouts;
use spec::{Command, Input, LocalTime, ServerId, ServerSet, Span};

use super::delays::HUNG_AFTER;
use crate::server::core::Core;
use crate::server::environment::Environment;
use crate::state_machine::StateMachine;
use crate::support::clock::{Clock, millis};
use crate::wire::client_message::{Answer, GROUP};
use crate::wire::peer_message::{News, PeerMessage};

/// How long a home server must be ready before it gets the leadership back, so that a flapping server does not lead.
const HOME_AFTER: Span = millis(5_000);

/// Spreads leadership over the servers. Each group has a home server, determined by its id. Any other leader hands over once the
/// home server has been back for a while and has almost caught up.
#[derive(Debug, Default)]
pub(crate) struct Leadership {
    /// The groups that this server leads although their home server is ready, and since when.
    leads_for_another: LiteMap<u16, LocalTime>,
}

impl Leadership {
    /// Hands over the groups whose home server has been ready for long enough.
    pub(crate) fn rebalance(&mut self, core: &mut Core<impl Environment, impl StateMachine>) {
        if core.groups.hosted().len() < 2 {
            return;
        }
        let (now, before) = (core.clock.now(), std::mem::take(&mut self.leads_for_another));
        // A window of long values can take many seconds on a slow path, and a new leader serves nobody until it has them.
        let receiving: ServerSet = core.mesh.all().transfers.iter().map(|it| it.to).collect();
        let slow = core.slow_leaders.peers(now);
        for id in core.groups.hosted_ids() {
            let home = core.roster(id).and_then(|roster| {
                let is_near = |&home: &ServerId| {
                    timeouts::may_rebalance(&roster.group.replica, home, &core.mesh.links(), slow)
                };
                roster.waiting_home().filter(is_near)
            });
            let Some(home) = home.filter(|&home| !receiving.contains(home)) else { continue };
            let since = before.get(&id).copied().unwrap_or(now);
            if now < since + HOME_AFTER {
                self.leads_for_another.insert(id, since);
            } else {
                transfer(core, id, home);
            }
        }
    }
}

/// Hands a group over to a [faster voter](timeouts::faster_voter), and begins a back-off.
pub(crate) fn give_up_as_slow(
    core: &mut Core<impl Environment, impl StateMachine>,
    group: u16,
    successor: ServerId,
) {
    core.slow_leaders.on_handover(core.clock.now());
    share_back_off(core);
    give_up(core, group, Some(successor));
}

/// Tells the peers if this server wants no group back. Call it with each heartbeat.
pub(crate) fn share_back_off(core: &mut Core<impl Environment, impl StateMachine>) {
    if core.slow_leaders.backs_off(core.clock.now()) {
        for to in core.groups.directory().servers().iter().filter(|&it| it != core.setup.server) {
            core.io.endpoint.send(to, GROUP, &PeerMessage::News(News::SlowLeader));
        }
    }
}

/// Hands over each group whose state machine keeps its clients waiting, if another voter's machine would not.
pub(crate) fn leave_hung_machines(core: &mut Core<impl Environment, impl StateMachine>) {
    for id in core.groups.hosted_ids() {
        let Some(roster) = core.roster(id).filter(|it| it.group.leads()) else { continue };
        let (host, replica) = (&roster.group.host, &roster.group.replica);
        let (applied, last) = (host.applied(replica), host.numbering().number(replica.history().last()));
        match handover::decide(
            host.is_unfit(),
            host.delay(roster.now),
            HUNG_AFTER,
            applied,
            last,
            roster.keeping_up(),
        ) {
            Handover::Stay => {}
            Handover::Probe => {
                let nonce = core.io.rng().next_u64();
                core.submit(id, Command::Open { nonce });
            }
            Handover::To(voter) => _ = transfer(core, id, voter),
        }
    }
}

/// Handles a client's transfer request. Never transfers to a silent server, which would cause an outage.
pub(crate) fn on_transfer(
    core: &mut Core<impl Environment, impl StateMachine>,
    id: u16,
    to: Option<ServerId>,
) -> Answer {
    if !core.leads(id) {
        return core.redirect(id);
    }
    if to == Some(core.setup.server) {
        return Answer::Leading(core.setup.server);
    }
    let successor = core.roster(id).and_then(|roster| match to {
        Some(to) => roster.is_live_voter(to).then_some(to),
        None => roster.successor(),
    });
    match successor {
        Some(to) if transfer(core, id, to) => Answer::Transferred(to),
        _ => Answer::NoSuccessor,
    }
}

/// Transfers leadership of a group to server `to`, if this server leads it. Returns whether it did.
///
/// The Release precedes `TimeoutNow` in the same datagram, so the successor's own grant ends first. If another server's grant
/// has not ended, the successor asks it again after the retry interval.
pub(crate) fn transfer(
    core: &mut Core<impl Environment, impl StateMachine>,
    group: u16,
    to: ServerId,
) -> bool {
    if to == core.setup.server || core.io.endpoint.address(to).is_none() || !core.leads(group) {
        return false;
    }
    core.input(group, Input::Resign);
    core.io.endpoint.send(to, group, &PeerMessage::TimeoutNow);
    core.flush();
    true
}

/// Gives up leading, so that another server can take over at once.
pub(crate) fn resign(core: &mut Core<impl Environment, impl StateMachine>) {
    for id in core.groups.hosted_ids() {
        let successor = core.roster(id).and_then(|roster| roster.successor());
        give_up(core, id, successor);
    }
    core.flush();
}

/// Ends this server's leadership of one group, by a transfer if that is possible.
fn give_up(core: &mut Core<impl Environment, impl StateMachine>, group: u16, successor: Option<ServerId>) {
    if !successor.is_some_and(|to| transfer(core, group, to)) {
        core.input(group, Input::Resign);
    }
}
