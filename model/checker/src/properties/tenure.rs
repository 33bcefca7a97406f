//! Judges how a leader leaves office: the properties *stable leader* and *grants released*.
//!
//! *Stable leader* spans steps: a server whose lease runs until some time is no follower before that time, however many views and
//! doubts come between. The server's `bound_until` carries that time from step to step. The observer does not trust the field: no
//! step may leave it below the lease's end, or lower it.

use spec::internal::bound_until;
use spec::{Effect, Leading, Message, Role};

use crate::scope::Value;
use crate::state::{NOW, Node};
use crate::step::{Input, Local};

/// Whether a step takes a server out of office while its quorum is bound to it, or lets the server forget for how long that is.
pub(crate) fn unseats(was: &Node, input: Input, is: &Node) -> bool {
    let [before, after] = [was, is].map(|node| bound_until(&node.replica).filter(|&until| until > NOW));
    match is.replica.role() {
        _ if matches!(input, Input::Tick(_)) => false,
        Role::Follower => {
            let must_stay = was.holder || (before.is_some() && !is_overtaken(was, is));
            must_stay && !by_its_own_will(was, input) && keeps_vote(was, is)
        }
        Role::Preparing(_) => after < before,
        Role::Leading(leading) => after < before.max(leading.lease.until.filter(|&until| until > NOW)),
    }
}

/// Whether a server steps down for a rival that it has only heard of, and leaves a running grant to itself in the rival's way.
pub(crate) fn keeps_grants(was: &Node, input: Input, local: &Local) -> bool {
    let (is, follows) = (&local.node, |node: &Node| matches!(node.replica.role(), Role::Follower));
    let me = is.replica.config().me;
    let releases =
        |effect: &Effect<Value>| matches!(effect, Effect::Send { message: Message::Release { .. }, .. });
    !follows(was)
        && follows(is)
        && is.replica.grant().is_some_and(|grant| grant.view.leader == me && grant.until > NOW)
        && !(restarts(input) || is_overtaken(was, is) || local.effects.iter().any(releases))
}

/// Whether the step shows that the grants no longer hold anybody back: the server's own acceptor follows a rival, or the server learns
/// a value that another view has chosen. Late messages and wrong clocks allow that while it holds no lease.
fn is_overtaken(was: &Node, is: &Node) -> bool {
    let (before, after) = (was.replica.durable(), is.replica.durable());
    let learns = after.history.base() == before.history.base() && after.history != before.history;
    after.promised > before.promised || learns || is.replica.epoch().name != was.replica.epoch().name
}

/// Whether the step stays in its epoch, or enters one that gives the server's disk a vote.
fn keeps_vote(was: &Node, is: &Node) -> bool {
    let (epoch, disk) = (is.replica.epoch(), is.durable.incarnation);
    epoch.name == was.replica.epoch().name
        || epoch.membership.incarnation(is.replica.config().me) == Some(disk)
}

fn restarts(input: Input) -> bool {
    matches!(input, Input::Crash(_) | Input::Wipe | Input::Damage(_))
}

/// Whether a server may step down on this input: it restarts, is told to resign, or has waited for its quorum in vain.
fn by_its_own_will(was: &Node, input: Input) -> bool {
    match (was.replica.role(), input) {
        (Role::Leading(leading), Input::Renew) => may_give_up(leading),
        (Role::Preparing(_), Input::Elect) | (_, Input::Resign) => true,
        _ => restarts(input),
    }
}

/// Whether a leader has stalled in a view that it prepared because the previous one stalled, or has not been heard for a term's worth
/// of requests. Here timers fire at any time, so its lease may still run then.
fn may_give_up(leading: &Leading<Value>) -> bool {
    const REQUESTS_IN_A_TERM: u64 = 3;
    leading.stalled || leading.lease.requested.saturating_sub(leading.lease.confirmed) >= REQUESTS_IN_A_TERM
}
