//! The handlers' timers suit short messages. While the bytes of a long one go on arriving, an election has not failed, and a leader
//! has not stalled.

use leasehold_transport::Network;
use leasehold_transport::internal::Key;
use spec::{Message, Role, ServerId, ServerSet, Slot};

use super::delivery::{self, proposal_key};
use super::endpoint::Endpoint;
use crate::handlers::Replica;
use crate::payload::Payload;

#[derive(Debug, Default)]
pub(super) struct Patience {
    /// The candidate that was last promised something, and the parts of that promise.
    promise: Option<(ServerId, Vec<Key>)>,
    /// A leader's oldest proposal, and the servers that have had a whole copy of it.
    proposal: Option<(Key, ServerSet)>,
}

impl Patience {
    pub(super) fn note_promise(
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
        // The latest may still wait for the disk. A short part overtakes it.
        let latest = parts.pop().filter(|&it| it != key);
        parts.retain(|&it| it != key && endpoint.holds(to)(it));
        parts.extend(latest.into_iter().chain([key]));
        self.promise = Some((to, parts));
    }

    /// Whether this server's promise is still travelling.
    pub(super) fn is_promising(&self, endpoint: &Endpoint<impl Network>) -> bool {
        self.promise.iter().any(|(to, parts)| parts.iter().any(|&it| endpoint.is_delivering(*to, it)))
    }

    /// Tells a leader that its oldest proposal is on its way to a voter, if it is. Later copies do not count, or a voter that
    /// refuses each would hide a stall. So this is called before each repetition.
    pub(super) fn sign_of_progress(
        &mut self,
        group: u16,
        replica: &Replica,
        endpoint: &Endpoint<impl Network>,
    ) -> Option<(ServerId, Message<Payload>)> {
        let Role::Leading(leading) = replica.role() else { return None };
        let (&slot, proposal) = leading.proposals.first_key_value()?;
        let (key, awaited) = (
            proposal_key(group, leading.view, slot),
            replica.epoch().membership.voters.without(proposal.votes),
        );
        let before =
            self.proposal.filter(|(known, _)| *known == key).map_or(ServerSet::EMPTY, |(_, served)| served);
        let served = before.union(awaited.iter().filter(|&it| !endpoint.holds(it)(key)).collect());
        self.proposal = Some((key, served));
        let voter = awaited.without(served).iter().find(|&it| endpoint.is_delivering(it, key))?;
        (leading.idle_renewals > 0)
            .then_some((voter, Message::Accept { view: leading.view, slot: Slot::NONE }))
    }
}
