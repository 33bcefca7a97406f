//! How every group is doing, hosted here or not. At each heartbeat a server asks each group's members for their status, as a client
//! would. The members of the first group have it from each other's heartbeats.
//!
//! While a group has no known leader, all other servers are asked for its members: it may have moved. Until a change of members is
//! settled, the members are asked for that too.

use leasehold_transport::Network;
use litemap::LiteMap;
use spec::{Epoch, LocalTime, ServerId, ServerSet, Slot, Span};

use super::directory::members;
use super::group::Group;
use super::group_table::GroupTable;
use super::lag::Chosen;
use crate::server::peers::endpoint::Endpoint;
use crate::server::protocol::delays::BELIEVED_FOR;
use crate::state_machine::StateMachine;
use crate::telemetry::SILENT_AFTER;
use crate::wire::client_message::{GROUP, Request, RequestKind};
use crate::wire::peer_message::PeerMessage;
use crate::wire::status::{CATCHING_UP_AFTER, ServerRole, Status};

/// An answer counts only if it comes within so many rounds.
const ROUNDS_MAX: u64 = 8;
/// A group without a leader is searched for in one of so many rounds.
const SEARCH_EVERY: u64 = 2;
/// An election takes fewer of its timeouts than this.
const LEADERLESS_TIMEOUTS: i64 = 4;

#[derive(Debug, Default)]
pub(crate) struct Survey {
    /// The latest round of questions, which is their request number.
    round: u64,
    groups: LiteMap<u16, Answers>,
    need: Need,
    /// The longest between any servers. A healthy follower is behind by that much, and its status is as old.
    pub(crate) round_trip: Span,
}

#[derive(Debug, Default)]
struct Answers {
    heard: LiteMap<ServerId, Heard>,
    chosen: Chosen,
    /// What was chosen when this server last began to hear a quorum; none while it hears none.
    chosen_at_contact: Option<Slot>,
    /// Since when it has heard a quorum, but no leader.
    leaderless_since: Option<LocalTime>,
    /// Until when the leader's word counts that writes wait for a catch-up.
    writes_wait_until: Option<LocalTime>,
}

#[derive(Debug)]
struct Heard {
    status: Status,
    at: LocalTime,
    /// The round that it answers; 0 if it came with a heartbeat.
    round: u64,
}

/// Whether any group needs this server.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
enum Need {
    #[default]
    Needed,
    /// None has since this round, by the directory, which may be out of date.
    Unconfirmed(u64),
    Unneeded,
}

impl Survey {
    /// Sends the next round of questions.
    pub(crate) fn poll<S: StateMachine>(
        &mut self,
        groups: &GroupTable<S>,
        endpoint: &mut Endpoint<impl Network>,
        now: LocalTime,
    ) {
        self.round += 1;
        self.groups.retain(|&id, _| groups.directory().epoch(id).is_some());
        let me: ServerSet = [endpoint.me()].into_iter().collect();
        let known: ServerSet = endpoint.addresses().keys().copied().collect();
        for (id, epoch) in groups.directory().iter() {
            let replica = groups.get(id).map(|group| &group.replica);
            self.note_chosen(id, replica.map_or(Slot::NONE, spec::Replica::number), now);
            self.note_contact(id, epoch, me, now);
            let has_leader = self.leader(id, groups, now).is_some();
            let Answers { leaderless_since: since, chosen_at_contact, .. } =
                self.groups.entry(id).or_default();
            *since = (!has_leader && chosen_at_contact.is_some()).then(|| since.unwrap_or(now));
            let others = members(epoch).without(me);
            let has_heartbeats = id == GROUP && others != members(epoch);
            let (polled, searched) =
                if has_heartbeats { (ServerSet::EMPTY, known.without(others)) } else { (others, known) };
            let ahead = self.statuses(id, now).find(|status| status.epoch > epoch.name);
            let searched = match ahead {
                Some(status) => [ServerId(status.server)].into_iter().collect(),
                None if self.round.is_multiple_of(SEARCH_EVERY) && !has_leader => searched,
                None if epoch.name > Slot::NONE && !groups.directory().is_settled(id) => polled,
                None => ServerSet::EMPTY,
            };
            for (servers, ask) in
                [(polled, RequestKind::Status), (searched.without(me), RequestKind::Members)]
            {
                for to in servers.iter() {
                    endpoint.send(
                        to,
                        id,
                        &PeerMessage::Request(Request { number: self.round, ask: ask.clone() }),
                    );
                }
            }
            // Its replica asks only the members of its own epoch, which may all be gone.
            if let Some(replica) = replica.filter(|replica| replica.epoch().name < epoch.name)
                && let Some(to) = self.leader(id, groups, now).or_else(|| self.in_turn(others))
            {
                endpoint.send(to, id, &PeerMessage::Protocol(&replica.catch_up_request()));
            }
        }
    }

    /// A voter notices that its leader is silent by its election timer; a learner only here, and later.
    pub(crate) fn catch_up_from_followers<S: StateMachine>(
        &self,
        id: u16,
        groups: &GroupTable<S>,
        endpoint: &mut Endpoint<impl Network>,
        now: LocalTime,
    ) {
        let Some(Group { replica, .. }) = groups.get(id) else { return };
        if replica.misses_leader() || self.leader(id, groups, now).is_none() {
            for status in self.statuses(id, now) {
                endpoint.send(
                    ServerId(status.server),
                    id,
                    &PeerMessage::Protocol(&replica.catch_up_request()),
                );
            }
        }
    }

    /// One of these servers, another in each round.
    pub(crate) fn in_turn(&self, servers: ServerSet) -> Option<ServerId> {
        servers.iter().nth(usize::try_from(self.round.checked_rem(servers.len().into())?).ok()?)
    }

    fn note_chosen(&mut self, group: u16, own: Slot, now: LocalTime) {
        let Answers { heard, chosen, .. } = self.groups.entry(group).or_default();
        chosen.note(heard.values().map(|heard| heard.status.committed).fold(own, Slot::max), now);
    }

    fn note_contact(&mut self, group: u16, epoch: &Epoch, me: ServerSet, now: LocalTime) {
        let heard = me.union(self.statuses(group, now).map(|status| ServerId(status.server)).collect());
        let has_quorum = heard.intersection(epoch.membership.voters).len() >= epoch.membership.phase2_quorum;
        let chosen = self.chosen_at_contact(group, now);
        self.groups.entry(group).or_default().chosen_at_contact = has_quorum.then_some(chosen);
    }

    fn chosen_at_contact(&self, group: u16, now: LocalTime) -> Slot {
        let noted = self.groups.get(&group).and_then(|answers| answers.chosen_at_contact);
        noted.or_else(|| self.statuses(group, now).map(|status| status.committed).max()).unwrap_or(Slot::NONE)
    }

    /// Whether this server, having applied that slot, is too far behind to answer writes soon. That shows as soon as it hears its
    /// peers again. Later it takes twice the lag that counts as catching up, so that a burst of load does not send clients away.
    pub(crate) fn is_behind(&self, group: u16, applied: Slot, now: LocalTime) -> bool {
        applied < self.chosen_at_contact(group, now)
            || self
                .groups
                .get(&group)
                .is_some_and(|it| it.chosen.is_ahead_of(applied, now - CATCHING_UP_AFTER - self.round_trip))
    }

    /// Whether this server, having applied that slot, is catching up.
    pub(crate) fn is_catching_up(&self, group: u16, applied: Slot, now: LocalTime) -> bool {
        self.groups.get(&group).is_some_and(|it| it.chosen.is_ahead_of(applied, now - self.round_trip))
    }

    /// A group's leader says that writes wait for a catch-up.
    pub(crate) fn on_writes_wait(&mut self, group: u16, now: LocalTime) {
        self.groups
            .get_mut(&group)
            .into_iter()
            .for_each(|it| it.writes_wait_until = Some(now + BELIEVED_FOR));
    }

    /// The groups whose leader has lately said so.
    pub(crate) fn where_writes_wait(&self, now: LocalTime) -> impl Iterator<Item = u16> {
        self.groups.iter().filter(move |(_, it)| Some(now) < it.writes_wait_until).map(|(&group, _)| group)
    }

    /// Takes a server's answer to the question of a round.
    pub(crate) fn on_answer(&mut self, group: u16, round: u64, status: Status, now: LocalTime) {
        let Some(Answers { heard, .. }) = self.groups.get_mut(&group) else { return };
        let from = ServerId(status.server);
        let is_recent = self.round.checked_sub(round).is_some_and(|age| age < ROUNDS_MAX);
        if is_recent && heard.get(&from).is_none_or(|before| before.round <= round) {
            heard.insert(from, Heard { status, at: now, round });
        }
    }

    /// Takes the status in a heartbeat that arrived at that time.
    pub(crate) fn on_heartbeat(&mut self, status: &Status, at: LocalTime) {
        let from = ServerId(status.server);
        if status.role == ServerRole::Stopped {
            self.groups.iter_mut().for_each(|(_, answers)| _ = answers.heard.remove(&from));
        } else {
            let heard = Heard { status: status.clone(), at, round: 0 };
            self.groups.entry(GROUP).or_default().heard.insert(from, heard);
        }
    }

    fn heard(&self, group: u16) -> impl Iterator<Item = &Heard> {
        self.groups.get(&group).into_iter().flat_map(|answers| answers.heard.values())
    }

    fn heard_lately(&self, group: u16, now: LocalTime) -> impl Iterator<Item = &Heard> {
        self.heard(group).filter(move |heard| now - heard.at < SILENT_AFTER)
    }

    /// The other servers' recent statuses in a group.
    pub(crate) fn statuses(&self, group: u16, now: LocalTime) -> impl Iterator<Item = &Status> {
        self.heard_lately(group, now).map(|heard| &heard.status)
    }

    /// A group's leader: this server, or another that has said so lately.
    pub(crate) fn leader<S: StateMachine>(
        &self,
        group: u16,
        groups: &GroupTable<S>,
        now: LocalTime,
    ) -> Option<ServerId> {
        let own = groups.get(group).filter(|it| Group::leads(it) && groups.serves(group));
        let name = groups.directory().epoch(group)?.name;
        let other = || leading(self.statuses(group, now), name).map(|status| ServerId(status.server));
        own.map(|group| group.replica.config().me).or_else(other)
    }

    /// Whether this server has reached no leader of a group for longer than an election takes.
    pub(crate) fn lacks_leader<S: StateMachine>(
        &self,
        group: u16,
        groups: &GroupTable<S>,
        now: LocalTime,
    ) -> bool {
        let since = self.groups.get(&group).and_then(|it| it.leaderless_since);
        let is_long = since.zip(groups.first()).is_some_and(|(since, first)| {
            now - since >= first.replica.config().election_timeout.times(LEADERLESS_TIMEOUTS)
        });
        is_long && self.leader(group, groups, now).is_none()
    }

    /// The members that are catching up. `own` is this server's status in the group.
    pub(crate) fn catching_up(
        &self,
        group: u16,
        epoch: &Epoch,
        own: Option<&Status>,
        now: LocalTime,
    ) -> ServerSet {
        let Some(Answers { chosen, .. }) = self.groups.get(&group) else { return ServerSet::EMPTY };
        let others = self.heard_lately(group, now).map(|heard| (&heard.status, heard.at));
        let all = others.chain(own.map(|status| (status, now)));
        let behind = all.filter(|&(status, at)| chosen.is_ahead_of(status.applied, at - self.round_trip));
        behind.map(|(status, _)| ServerId(status.server)).collect::<ServerSet>().intersection(members(epoch))
    }

    /// Whether a server is catching up, or has been silent while the group went on.
    pub(crate) fn lags(&self, group: u16, server: ServerId, now: LocalTime) -> bool {
        let Some(Answers { heard, chosen, .. }) = self.groups.get(&group) else { return false };
        heard.get(&server).is_some_and(|it| chosen.is_ahead_of(it.status.applied, self.judged_at(it, now)))
    }

    /// Whether a server lags in what it has committed, whatever its state machine has applied. Without a status it has shown nothing.
    pub(crate) fn lacks_values(&self, group: u16, server: ServerId, now: LocalTime) -> bool {
        let Some(Answers { heard, chosen, .. }) = self.groups.get(&group) else { return false };
        let shown = heard.get(&server).map(|it| (it.status.committed, self.judged_at(it, now)));
        let (committed, at) = shown.unwrap_or((Slot::NONE, now));
        chosen.is_ahead_of(committed, at)
    }

    /// The time for which a status stands: when it was made, or now if its server has been silent since.
    fn judged_at(&self, &Heard { at, .. }: &Heard, now: LocalTime) -> LocalTime {
        if now - at < SILENT_AFTER { at - self.round_trip } else { now }
    }

    /// Decides anew whether this server may be switched off.
    ///
    /// A removal is final. But a group that never had this server may have added it a moment ago, so it must confirm its members
    /// in a round that began after all other groups had let go.
    pub(crate) fn review_need<S: StateMachine>(&mut self, me: ServerId, groups: &GroupTable<S>) {
        let since = match self.need {
            _ if !groups.has_left_all() => return self.need = Need::Needed,
            Need::Needed => self.round,
            Need::Unconfirmed(since) => since,
            Need::Unneeded => return,
        };
        let is_confirmed = groups.directory().iter().all(|(id, epoch)| {
            let knows_all = self.heard(id).all(|heard| usize::from(heard.status.groups) <= groups.count());
            knows_all && (epoch.removed.contains(me) || self.confirms(id, epoch, since))
        });
        self.need = if is_confirmed { Need::Unneeded } else { Need::Unconfirmed(since) };
    }

    /// Whether a leader and a quorum in its view have shown, after the round `since`, that an epoch still lasts.
    fn confirms(&self, group: u16, epoch: &Epoch, since: u64) -> bool {
        let later = || self.heard(group).filter(|heard| heard.round > since).map(|heard| &heard.status);
        leading(later(), epoch.name).is_some_and(|leader| {
            let agree = later().filter(|status| status.view == leader.view && status.votes());
            leader.epoch == epoch.name && agree.count() >= epoch.membership.phase2_quorum.into()
        })
    }

    /// Whether this server was removed, and no group needs it.
    pub(crate) fn is_unneeded(&self) -> bool {
        self.need == Need::Unneeded
    }
}

/// The status of the latest leader, unless it leads an epoch before `name`.
fn leading<'a>(statuses: impl Iterator<Item = &'a Status>, name: Slot) -> Option<&'a Status> {
    let leaders = statuses.filter(|status| status.role == ServerRole::Leading && status.epoch >= name);
    leaders.max_by_key(|status| status.view)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::sample::status;

    #[test]
    fn a_server_is_behind_from_the_first_word_of_a_peer_until_it_has_what_was_chosen_then() {
        let Status { membership, .. } = status();
        let epoch = Epoch { name: Slot::NONE, membership, contacts: Vec::new(), removed: ServerSet::EMPTY };
        let (mut survey, me, now) = (Survey::default(), [ServerId(2)].into_iter().collect(), LocalTime(0));
        for committed in [900, 950] {
            survey.note_contact(GROUP, &epoch, me, now);
            survey.on_heartbeat(&Status { committed: Slot(committed), ..status() }, now);
            assert_eq!([899, 900].map(|applied| survey.is_behind(GROUP, Slot(applied), now)), [true, false]);
        }
    }

    #[test]
    fn only_a_leader_and_its_quorum_in_a_later_round_confirm_an_epoch() {
        let Status { membership, .. } = status();
        let epoch = Epoch { name: Slot::NONE, membership, contacts: Vec::new(), removed: ServerSet::EMPTY };
        let mut survey = Survey {
            round_trip: Span::ZERO,
            round: 5,
            groups: [(1, Answers::default())].into_iter().collect(),
            need: Need::Needed,
        };
        let follower = Status { server: 1, role: ServerRole::Follower, ..status() };
        let mut confirms_after = |round, status| {
            survey.on_answer(1, round, status, LocalTime(0));
            survey.confirms(1, &epoch, 4)
        };
        assert!(!confirms_after(5, status()), "a leader alone may have been deposed");
        assert!(!confirms_after(4, follower.clone()), "it was asked too early");
        assert!(!confirms_after(6, follower.clone()), "an earlier start of this server asked that");
        assert!(confirms_after(5, follower));
        assert!(!confirms_after(5, Status { epoch: Slot(7), ..status() }));
    }
}
