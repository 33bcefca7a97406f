//! What servers tell each other and the operator while a state machine does not answer: that its copy is in doubt, or that it executes
//! a slow read.

use leasehold_transport::Network;
use spec::{LocalTime, ServerId};

use super::group::Group;
use crate::host::Reply;
use crate::host::index_query::{INDEX_QUERY, IndexAnswer};
use crate::server::core::Core;
use crate::server::environment::Environment;
use crate::server::peers::endpoint::Endpoint;
use crate::server::protocol::delays::BELIEVED_FOR;
use crate::server::protocol::delays::HUNG_AFTER;
use crate::state_machine::StateMachine;
use crate::support::clock::Clock;
use crate::wire::client_message::{Answer, Request, RequestKind, Response};
use crate::wire::peer_message::{News, PeerMessage};

impl<S: StateMachine> Group<S> {
    pub(crate) fn on_doubt(&mut self, from: ServerId, now: LocalTime) {
        self.doubted_until.insert(from, now + BELIEVED_FOR);
    }

    pub(crate) fn on_slow_read(&mut self, from: ServerId, number: u64, now: LocalTime) {
        self.host.slow_reads.on_notice(number, from, now, now + BELIEVED_FOR);
    }

    pub(crate) fn tell_members(&self, message: &News, endpoint: &mut Endpoint<impl Network>) {
        let others = self.replica.epoch().membership.members().filter(|&it| it != self.replica.config().me);
        others.for_each(|to| endpoint.send(to, self.id, &PeerMessage::News(message.clone())));
    }
}

/// Tells the peers of each copy that is in doubt, and asks them where the log ends if a database may be ahead of it. Call it with each heartbeat.
pub(crate) fn share_doubts(core: &mut Core<impl Environment, impl StateMachine>) {
    for group in core.groups.hosted_mut() {
        if let Some(doubt) = group.host.doubt() {
            group.tell_members(&News::Doubt(doubt), &mut core.io.endpoint);
        }
        if group.host.seen().applier.needs_log_end() {
            // A server that recovers or joins may know no leader.
            let number = *group.host.log_end_question.get_or_insert_with(|| core.io.rng().next_u64());
            for peer in group.replica.epoch().membership.voters.iter().filter(|&it| it != core.setup.server) {
                let Some(address) = core.io.endpoint.address(peer) else { continue };
                let ask = RequestKind::Read(INDEX_QUERY.into());
                core.io.endpoint.ask(address, group.id, Request { number, ask });
            }
            let statuses = core.survey.statuses(group.id, core.clock.now());
            statuses.for_each(|status| group.host.on_chosen(status.committed));
        }
    }
}

/// Answers the [index queries](crate::host::index_query) that the handlers have let through.
pub(crate) fn answer_index_queries(
    core: &mut Core<impl Environment, impl StateMachine>,
    replies: &mut Vec<Reply>,
    now: LocalTime,
) {
    while let Some((id, (to, number, as_of))) =
        { core.groups.hosted_mut().find_map(|it| Some((it.id, it.host.indexed.pop()?))) }
    {
        let host = core.groups.get(id).map(|it| &it.host).filter(|it| !it.may_lack_groups(as_of));
        let answer = host.map(|host| IndexAnswer {
            is_stuck: host.seen().applier.is_in_doubt() || host.delay(now) >= HUNG_AFTER,
            groups: core.groups.directory().iter().map(|(id, _)| id).collect(),
        });
        let value = answer.map(|it| it.encode()).unwrap_or_default().into();
        let as_of = match core.groups.get(id) {
            Some(group) if !core.io.endpoint.is_server(to) => group.host.numbering().slot(as_of),
            _ => as_of,
        };
        replies.push(Reply::Client(to, id, Response { number, answer: Answer::Value { value, as_of } }));
    }
}
