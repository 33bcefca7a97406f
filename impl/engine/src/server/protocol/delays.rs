//! Measures what delays answers: syncs, round trips and long messages. [`spec::internal::timeouts`] decides what follows.

use leasehold_transport::{Key, Network};
use litemap::LiteMap;
use spec::internal::timeouts::{Forwarded, Stall};
use spec::{LocalTime, Message, Role, ServerId, ServerSet, Slot, Span};

use super::read_rounds::ReadRounds;
use crate::handlers::Replica;
use crate::handlers::payload::Payload;
use crate::server::peers::delivery::{self, proposal_key};
use crate::server::peers::endpoint::Endpoint;
use crate::support::clock::millis;
use crate::wire::peer_message::SyncTimes;

/// A peer's report counts until the peer has missed two heartbeats.
pub(crate) const HEARD_WITHIN: Span = millis(600);
/// News that a peer repeats with each heartbeat is believed for so long, which allows for some loss.
pub(crate) const BELIEVED_FOR: Span = millis(1_000);
/// How long calls may wait for a leader's state machine, or proposals for its slow links: half the fault budget.
pub const HUNG_AFTER: Span = millis(1_000);
/// Added to each round trip, which is measured without the time that either process waits for a processor.
pub(crate) const SCHEDULING: Span = millis(10);

/// The delays of disks, which affect all groups.
#[derive(Debug, Default)]
pub(crate) struct DiskDelays {
    /// The sync times that each peer has last reported, and when.
    pub(crate) slow_syncs: LiteMap<ServerId, (SyncTimes, LocalTime)>,
    /// When the disk had room again.
    pub(crate) resumed_at: Option<LocalTime>,
}

impl DiskDelays {
    /// The sync times that a peer has reported, unless the report is older than `HEARD_WITHIN`.
    pub(crate) fn reported(&self, peer: ServerId, now: LocalTime) -> Option<SyncTimes> {
        self.slow_syncs.get(&peer).filter(|(_, at)| *at >= now - HEARD_WITHIN).map(|&(times, _)| times)
    }
}

/// A group's messages that are not answered yet.
#[derive(Debug, Default)]
pub(crate) struct InTransit {
    pub(crate) read_rounds: ReadRounds,
    /// The candidate that was last promised something, and the parts of that promise.
    promise: Option<(ServerId, Vec<Key>)>,
    /// A leader's oldest proposal, and the servers that have had a whole copy of it.
    proposal: Option<(Key, ServerSet)>,
    pub(crate) next_at_retry: Option<Slot>,
    pub(crate) forwarded: Option<Forwarded>,
    pub(crate) stall: Stall,
}

impl InTransit {
    pub(crate) fn note_promise(
        &mut self,
        group: u16,
        to: ServerId,
        promise: &Message<Payload>,
        endpoint: &Endpoint<impl Network>,
    ) {
        let (_, Some(key)) = delivery::of_protocol(group, promise) else { return };
        let mut parts = self
            .promise
            .take()
            .filter(|(candidate, _)| *candidate == to)
            .map_or_else(Vec::new, |(_, parts)| parts);
        // Keep the latest part: it may still wait for the disk, and a short part can overtake it.
        let latest = parts.pop().filter(|&it| it != key);
        parts.retain(|&it| it != key && endpoint.holds(to)(it));
        parts.extend(latest.into_iter().chain([key]));
        self.promise = Some((to, parts));
    }

    /// If this server's promise is still travelling: for how long none of it has arrived.
    pub(crate) fn promise_silent_for(&self, endpoint: &Endpoint<impl Network>) -> Option<Span> {
        let (to, parts) = self.promise.as_ref()?;
        parts.iter().filter_map(|&part| endpoint.silent_for(*to, part)).min()
    }

    /// The voters at which the first copy of a leader's oldest proposal is arriving. Later copies do not count, or a voter that refuses
    /// each copy would hide a stall. So this is also called before each repetition.
    pub(crate) fn proposal_arrives_at(
        &mut self,
        group: u16,
        replica: &Replica,
        endpoint: &Endpoint<impl Network>,
    ) -> ServerSet {
        let Role::Leading(leading) = replica.role() else { return ServerSet::EMPTY };
        let Some((&slot, proposal)) = leading.proposals.first_key_value() else { return ServerSet::EMPTY };
        let (key, awaited) = (
            proposal_key(group, leading.view, slot),
            replica.epoch().membership.voters.without(proposal.votes),
        );
        let before =
            self.proposal.filter(|(known, _)| *known == key).map_or(ServerSet::EMPTY, |(_, served)| served);
        let served = before.union(awaited.iter().filter(|&it| !endpoint.holds(it)(key)).collect());
        self.proposal = Some((key, served));
        awaited
            .without(served)
            .iter()
            .filter(|&it| endpoint.silent_for(it, key) == Some(Span::ZERO))
            .collect()
    }
}
