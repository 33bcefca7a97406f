//! This server's knowledge of the others: one [`Peer`] for each. Nothing here touches the disk or the protocol.
//!
//! Servers exchange settings at first contact, and ignore a peer until its settings are known to match: neither its votes nor its
//! promises count, and it is promised nothing. If one server differs, the others continue without it; an alarm on each side names
//! the difference. So it is with a peer that runs another kind of state machine, or an earlier release after the switch.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use leasehold_transport::{Network, Received};
use litemap::LiteMap;
use spec::internal::fencing::{Expectation, Fence, LogReport};
use spec::internal::lineage::Lineage;
use spec::internal::switch::{self, Facts, Stage};
use spec::{Incarnation, LocalTime, Message, ServerId, ServerSet, Slot};

use super::clocks::{Finding, PeerClock};
use super::endpoint::Endpoint;
use super::fencing::{FencedOff, OwnStart};
use crate::handlers::payload::Payload;
use crate::support::clock::Pace;
use crate::telemetry::{Event, Heartbeats, PeerReport, Reachability};
use crate::wire::client_message::{Fenced, GROUP};
use crate::wire::generation::Generation;
use crate::wire::heartbeat::Heartbeat;
use crate::wire::paths::Path;
use crate::wire::peer_message::{News, PeerMessage};
use crate::wire::settings::Settings;
use crate::wire::status::Status;

#[derive(Debug, Default)]
struct Peer {
    /// Decides which of its starts is accepted.
    fence: Fence,
    /// Whether its settings match this server's.
    settings: Agreement,
    /// Its kind of state machine, which an earlier release does not tell.
    kind: Option<u8>,
    /// Its clock rate relative to this server's.
    clock: PeerClock,
    /// Its status and link quality, from its heartbeats.
    reachability: Reachability,
    /// By group: the highest slot that it has reported, and the time of its last report.
    progress: LiteMap<u16, (Slot, LocalTime)>,
    /// Whether an alarm has said that it is of another cluster.
    is_foreign: bool,
}

/// Whether the settings of a peer's current generation match this server's.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
enum Agreement {
    #[default]
    Unknown,
    Same,
    Other,
}

/// The other servers, and what this one tells them of itself.
#[derive(Debug)]
pub(crate) struct Peers {
    me: ServerId,
    /// Current and former members, by id. Includes an unused entry for this server.
    peers: Vec<Peer>,
    /// The other current members.
    others: ServerSet,
    pub(crate) own: OwnStart,
    /// This server's settings; none as long as it has no group.
    settings: Option<Settings>,
    /// This server's kind of state machine, and the furthest stage of its groups.
    pub(crate) kind: u8,
    pub(crate) stage: Stage,
    /// Whether the settings have been sent to the peers.
    introduced: bool,
    /// None if heartbeats are off.
    heartbeats: Option<Heartbeats>,
    pub(crate) lineage: Lineage,
    /// The lineage on disk, as [`Storage::lineage`](crate::storage::Storage::lineage) gives it.
    stored_lineage: Option<Option<u64>>,
    /// Where clients reach this server's front end, if it announces that, and where they reach those of its peers.
    pub(crate) own_announcement: Option<String>,
    pub(crate) announced: BTreeMap<ServerId, String>,
}

impl Peers {
    pub(crate) fn new(me: ServerId, members: ServerSet, own: OwnStart, lineage: Option<Option<u64>>) -> Self {
        let (peers, others) = (Vec::new(), ServerSet::EMPTY);
        let mut peers = Self {
            me,
            peers,
            others,
            own,
            settings: None,
            kind: 0,
            stage: Stage::Unused,
            introduced: false,
            heartbeats: None,
            lineage: Lineage::new(lineage.flatten()),
            stored_lineage: lineage,
            own_announcement: None,
            announced: BTreeMap::new(),
        };
        peers.set_members(members);
        peers
    }

    /// Sets the current members. Former members are sent nothing unprompted, but may still ask.
    pub(crate) fn set_members(&mut self, members: ServerSet) {
        self.others = members.without([self.me].into_iter().collect());
        members.iter().for_each(|member| self.admit(member));
    }

    /// Makes room for a server, so that it is heard.
    pub(crate) fn admit(&mut self, server: ServerId) {
        self.peers.resize_with(self.peers.len().max(usize::from(server.0) + 1), Peer::default);
    }

    fn get(&self, server: ServerId) -> Option<&Peer> {
        self.peers.get(usize::from(server.0))
    }

    fn get_mut(&mut self, server: ServerId) -> Option<&mut Peer> {
        self.peers.get_mut(usize::from(server.0))
    }

    fn others(&self) -> impl Iterator<Item = (ServerId, &Peer)> {
        self.others.iter().filter_map(|server| Some((server, self.get(server)?)))
    }

    /// When the next log extent or heartbeat is due.
    pub(crate) fn next(&self) -> Option<LocalTime> {
        let extent = (!self.others.is_empty()).then(|| self.own.next());
        extent.into_iter().chain(self.next_heartbeat()).min()
    }

    /// Takes the peer incarnations that a group's handlers have noted, perhaps before this server restarted.
    pub(crate) fn know_incarnations(&mut self, noted: &BTreeMap<ServerId, Incarnation>) {
        for (&server, &incarnation) in noted {
            if let Some(peer) = self.get_mut(server) {
                peer.fence.know(incarnation);
            }
        }
    }

    /// Whether messages from this generation of a peer are accepted. If not, the peer is notified.
    pub(crate) fn hears(
        &mut self,
        from: ServerId,
        generation: Generation,
        now: LocalTime,
        endpoint: &mut Endpoint<impl Network>,
    ) -> bool {
        let Some(peer) = self.peers.get_mut(usize::from(from.0)) else { return false };
        if peer.fence.is_new(generation) {
            (peer.settings, peer.kind) = (Agreement::Unknown, None); // It may have been reconfigured.
        }
        match peer.fence.hear(generation, now) {
            Ok(()) => true,
            Err(refusal) => {
                if let Some(fenced) = refusal {
                    endpoint.tell(from, &PeerMessage::Fenced(fenced));
                }
                false
            }
        }
    }

    /// Takes the lineage that a peer claims in a datagram. Returns an alarm if it is newly found to be of another cluster.
    pub(crate) fn on_claims(&mut self, from: ServerId, received: &Received) -> Option<String> {
        self.stored_lineage?;
        let claim = received.messages().filter_map(|(_, body)| PeerMessage::lineage_in(body)).last()?;
        self.lineage.on_claim(from, claim);
        let is_foreign = self.lineage.is_apart(from);
        // What it said before must not be held against the server that takes its place.
        *self.get_mut(from).filter(|peer| peer.is_foreign != is_foreign)? =
            Peer { is_foreign, ..Peer::default() };
        is_foreign.then(|| {
            format!(
                "server {from} has the data of another cluster, though its `cluster` id is the same: one of the two was set up anew. \
                 Its messages are ignored. Stop whichever server is left over from the earlier cluster"
            )
        })
    }

    /// The lineage, if it has yet to be stored.
    pub(crate) fn unstored_lineage(&self) -> Option<u64> {
        self.lineage.own().filter(|&own| self.stored_lineage.is_some_and(|stored| stored != Some(own)))
    }

    /// Takes this server's lineage, once it is stored, and tells the peers.
    pub(crate) fn set_lineage(&mut self, lineage: u64, endpoint: &mut Endpoint<impl Network>) {
        self.stored_lineage = Some(Some(lineage));
        self.others().for_each(|(peer, _)| self.tell_settings(peer, true, endpoint));
    }

    /// Precedes settings and log extents, in the same datagram: a peer accepts no votes or promises before it has those.
    fn tell_identity(&self, to: ServerId, endpoint: &mut Endpoint<impl Network>) {
        if let Some(claim) = self.stored_lineage {
            endpoint.tell_lineage(to, claim);
        }
        if let Some(peer) = self.get(to) {
            endpoint.send(to, GROUP, &PeerMessage::News(News::Kind(self.kind)));
            endpoint.send(to, GROUP, &PeerMessage::News(News::LogReport(peer.fence.report(self.own.log()))));
        }
    }

    /// A peer's incarnation, if its messages are accepted.
    pub(crate) fn incarnation_of(&self, server: ServerId) -> Option<Incarnation> {
        self.get(server)?.fence.incarnation()
    }

    /// The latest generation of a peer that is known here.
    pub(crate) fn generation_of(&self, server: ServerId) -> Option<Generation> {
        Some(self.get(server)?.fence.generation())
    }

    /// Handles a peer's periodic extent. A peer that is no member gets no reports, so it is told the lineage in return: it may have
    /// asked before there was one.
    pub(crate) fn on_extent(&self, from: ServerId, endpoint: &mut Endpoint<impl Network>) {
        if let Some(claim) = self.stored_lineage.filter(|_| !self.others.contains(from)) {
            endpoint.tell_lineage(from, claim);
        }
    }

    /// Handles a peer's report on both logs. Returns an alarm if this fences the peer off.
    pub(crate) fn on_log_report(
        &mut self,
        from: ServerId,
        report: LogReport,
        endpoint: &mut Endpoint<impl Network>,
    ) -> Option<String> {
        let Peer { fence, .. } = self.peers.get_mut(usize::from(from.0))?;
        let is_fenced = fence.on_report(report);
        match fence.on_expected(report.expected, self.own.log()) {
            Expectation::Met => {}
            Expectation::Confirm => self.tell_identity(from, endpoint),
            Expectation::Lacks(common) => self.own.on_lack(from, report.expected.record, common),
        }
        is_fenced.then(|| rollback_alarm(from))
    }

    /// Handles a peer's notice that this server is fenced off.
    pub(crate) fn on_fenced(&mut self, by: ServerId, fenced: Fenced) {
        self.own.on_fenced(by, fenced);
    }

    /// Fails if a peer knows that this server has lost state, so that it halts before sending anything more.
    pub(crate) fn check_own_start(&self) -> Result<(), FencedOff> {
        self.own.check()
    }

    /// Sends this server's log extent to the peers.
    pub(crate) fn tell_extent(&self, endpoint: &mut Endpoint<impl Network>) {
        for (to, _) in self.others() {
            self.tell_identity(to, endpoint);
            endpoint.tell(to, &PeerMessage::LogExtent(self.own.log().extent));
        }
    }

    /// This server's settings; none as long as it has no group.
    pub(crate) fn settings(&self) -> Option<Settings> {
        self.settings
    }

    /// Sets this server's settings.
    pub(crate) fn run_with(&mut self, settings: Settings) {
        self.settings = Some(settings);
    }

    /// Sends the settings to all peers, once, as an introduction.
    pub(crate) fn introduce(&mut self, endpoint: &mut Endpoint<impl Network>) {
        if !std::mem::replace(&mut self.introduced, true) {
            self.others().for_each(|(peer, _)| self.tell_settings(peer, true, endpoint));
        }
    }

    /// Requests a peer's settings and log extent, which it sends unprompted only to members.
    pub(crate) fn ask(&self, peer: ServerId, endpoint: &mut Endpoint<impl Network>) {
        self.tell_settings(peer, true, endpoint);
    }

    fn tell_settings(&self, to: ServerId, asks: bool, endpoint: &mut Endpoint<impl Network>) {
        if let Some(settings) = self.settings {
            self.tell_identity(to, endpoint);
            endpoint.tell(to, &PeerMessage::Settings { settings, asks });
        }
    }

    /// Whether a peer has the same settings, and a program that fits. If the settings are unknown, requests them; the peer will
    /// retransmit its message.
    pub(crate) fn agrees(&self, server: ServerId, endpoint: &mut Endpoint<impl Network>) -> bool {
        let Some(peer) = self.get(server) else { return false };
        if peer.settings == Agreement::Unknown {
            self.ask(server, endpoint);
        }
        peer.settings == Agreement::Same
            && peer.kind.is_none_or(|kind| kind == self.kind)
            && switch::listens(self.stage, peer.kind.is_some())
    }

    /// Handles a peer's kind of state machine. Returns an alarm if that is newly found to differ.
    pub(crate) fn on_kind(&mut self, from: ServerId, kind: u8) -> Option<String> {
        let before = self.get_mut(from)?.kind.replace(kind);
        (kind != self.kind && before != Some(kind)).then(|| {
            format!(
                "server {from} runs another kind of state machine than this server, as their files `machine` show. Its messages are \
                 ignored. Stop whichever runs the wrong program, and start the right one"
            )
        })
    }

    pub(crate) fn facts_of_switch(&self, has_log: bool) -> Facts {
        let those =
            |are: fn(&Peer) -> bool| self.others().filter(|(_, peer)| are(peer)).map(|(id, _)| id).collect();
        Facts {
            furthest: self.stage,
            has_log,
            peers: self.others,
            heard: those(|peer| peer.settings == Agreement::Same),
            upgraded: those(|peer| peer.kind.is_some()),
        }
    }

    /// Handles a peer's settings. Returns an alarm if the peer is newly ignored.
    pub(crate) fn on_settings(
        &mut self,
        from: ServerId,
        theirs: Settings,
        asks: bool,
        endpoint: &mut Endpoint<impl Network>,
    ) -> Option<String> {
        let ours = self.settings?;
        let known = if ours == theirs { Agreement::Same } else { Agreement::Other };
        let before = std::mem::replace(&mut self.get_mut(from)?.settings, known);
        if asks {
            self.tell_settings(from, false, endpoint);
            endpoint.tell(from, &PeerMessage::LogExtent(self.own.log().extent));
        }
        match known {
            _ if known == before => None,
            Agreement::Other => Some(ours.complaint(from, theirs)),
            _ => (!switch::listens(self.stage, self.get(from)?.kind.is_some())).then(|| {
                format!(
                    "server {from} runs a release before 0.2.0, which cannot follow this cluster's log any more. Its messages are \
                     ignored. Upgrade that server"
                )
            }),
        }
    }

    /// Tracks a follower's progress from its responses to the leader.
    pub(crate) fn note_progress(
        &mut self,
        from: ServerId,
        group: u16,
        message: &Message<Payload>,
        now: LocalTime,
    ) {
        let (Message::Grant { committed: slot, .. } | Message::Accept { slot, .. }) = *message else {
            return;
        };
        let Some(peer) = self.get_mut(from) else { return };
        let (furthest, at) = peer.progress.entry(group).or_insert((slot, now));
        (*furthest, *at) = (slot.max(*furthest), now);
    }

    /// The progress in a group of each peer heard from at or after `since`.
    fn alive(&self, group: u16, since: LocalTime) -> impl Iterator<Item = (ServerId, (Slot, LocalTime))> {
        let heard =
            self.others().filter_map(move |(server, peer)| Some((server, *peer.progress.get(&group)?)));
        heard.filter(move |&(_, (_, at))| at >= since)
    }

    /// The most up-to-date server in `of` that was heard from at or after `since`.
    pub(crate) fn furthest(&self, of: ServerSet, group: u16, since: LocalTime) -> Option<ServerId> {
        let alive = self.alive(group, since).filter(|&(server, _)| of.contains(server));
        alive.max_by_key(|&(_, progress)| progress).map(|(server, _)| server)
    }

    /// The peers that have reached slot `least` and were heard from at or after `since`.
    pub(crate) fn who_has(&self, least: Slot, group: u16, since: LocalTime) -> ServerSet {
        let alive = self.alive(group, since).filter(|&(_, (slot, _))| slot >= least);
        alive.map(|(server, _)| server).collect()
    }

    /// Whether a server was heard from in a group at or after `since`.
    pub(crate) fn is_alive(&self, server: ServerId, group: u16, since: LocalTime) -> bool {
        self.get(server).and_then(|peer| peer.progress.get(&group)).is_some_and(|&(_, at)| at >= since)
    }

    /// Starts sending this server's status to its peers a few times a second, so that each knows the status of all.
    pub(crate) fn begin_heartbeats(&mut self, now: LocalTime) {
        self.heartbeats = Some(Heartbeats::new(self.own.generation(), now));
    }

    pub(crate) fn has_heartbeats(&self) -> bool {
        self.heartbeats.is_some()
    }

    /// When the next heartbeat is due.
    pub(crate) fn next_heartbeat(&self) -> Option<LocalTime> {
        self.heartbeats.as_ref().map(Heartbeats::next)
    }

    /// Starts a heartbeat, if one is due. Returns one event for each peer that has fallen silent or come back.
    pub(crate) fn begin_heartbeat(&mut self, now: LocalTime) -> Option<Vec<Event>> {
        self.heartbeats.as_mut().filter(|heartbeats| heartbeats.next() <= now)?.begin(now);
        let peers = (0..).map(ServerId).zip(&mut self.peers);
        let others = peers.filter(|&(server, _)| self.others.contains(server));
        let changes = others.filter_map(|(server, peer)| {
            let is_heard = peer.reachability.change(now)?;
            Some(match is_heard {
                true => Event::PeerHeard(server),
                false if peer.reachability.has_stopped() => Event::PeerStopped(server),
                false => Event::PeerSilent(server),
            })
        });
        Some(changes.collect())
    }

    /// Sends a final, unscheduled heartbeat.
    pub(crate) fn send_last_heartbeat(
        &mut self,
        group: u16,
        status: &Status,
        now: LocalTime,
        endpoint: &mut Endpoint<impl Network>,
    ) {
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.begin(now);
        }
        self.send_heartbeat(group, status, now, endpoint);
    }

    /// Sends the heartbeat that was begun.
    pub(crate) fn send_heartbeat(
        &self,
        group: u16,
        status: &Status,
        now: LocalTime,
        endpoint: &mut Endpoint<impl Network>,
    ) {
        let Some(heartbeats) = &self.heartbeats else { return };
        for (to, peer) in self.others() {
            let heartbeat = heartbeats.to(&peer.reachability, status.clone(), now);
            endpoint.send(to, group, &PeerMessage::Heartbeat(Box::new(heartbeat)));
            if let Some(address) = &self.own_announcement {
                endpoint.tell(to, &PeerMessage::Announcement(address.clone()));
            }
        }
    }

    /// Handles a peer's heartbeat and compares the clock rates, which may differ by `bound_ppm`. Returns any new finding.
    pub(crate) fn on_heartbeat(
        &mut self,
        from: ServerId,
        heartbeat: Heartbeat,
        bound_ppm: Option<u32>,
        now: LocalTime,
    ) -> Option<Event> {
        let heartbeats = self.heartbeats.as_ref()?;
        let Peer { reachability, clock, .. } = self.peers.get_mut(usize::from(from.0))?;
        if reachability.is_of_another_start(&heartbeat) {
            clock.restarted();
        }
        let sample = heartbeats.receive(reachability, heartbeat, now)?;
        let bound_ppm = bound_ppm?;
        Some(match clock.note(sample, bound_ppm)? {
            Finding::Agrees => Event::ClockAgrees(from),
            Finding::Apart { pace, ppm } => Event::ClockApart { peer: from, pace, ppm, bound_ppm },
        })
    }

    /// Marks every peer's clock as faster, because the local clock lost time.
    pub(crate) fn doubt_all_clocks(&mut self) {
        let me = usize::from(self.me.0);
        let others = self.peers.iter_mut().enumerate().filter(|&(server, _)| server != me);
        others.for_each(|(_, peer)| peer.clock.doubt());
    }

    /// The servers whose grants must not count towards a lease.
    pub(crate) fn doubted(&self) -> ServerSet {
        let faster = self.others().filter(|(_, peer)| peer.clock.apart() == Some(Pace::Faster));
        faster.map(|(server, _)| server).collect()
    }

    /// The servers whose clocks are known to be out of step with this one.
    pub(crate) fn clocks_apart(&self) -> Vec<ServerId> {
        let apart = self.others().filter(|(_, peer)| peer.clock.apart().is_some());
        apart.map(|(server, _)| server).collect()
    }

    /// A report on each peer; empty if heartbeats are off.
    pub(crate) fn reports(
        &self,
        now: LocalTime,
        addresses: &BTreeMap<ServerId, SocketAddr>,
    ) -> Vec<PeerReport> {
        let others = self.others().filter(|_| self.has_heartbeats());
        let report = |(server, peer): (ServerId, &Peer)| PeerReport {
            address: addresses.get(&server).copied(),
            clock: peer.clock.rates(),
            clock_apart: peer.clock.apart(),
            ..peer.reachability.report(server, now)
        };
        others.map(report).collect()
    }

    /// The path from each peer; empty if heartbeats are off.
    pub(crate) fn paths(&self, endpoint: &Endpoint<impl Network>, now: LocalTime) -> Vec<Path> {
        let path = |(from, Peer { reachability, .. }): (ServerId, &Peer)| Path {
            from,
            to: self.me,
            is_heard: reachability.is_heard(now),
            round_trip: endpoint.round_trip(from),
            loss_percent: reachability.loss_percent(now),
        };
        self.others().filter(|_| self.has_heartbeats()).map(path).collect()
    }

    /// Whether this server and the peers in `of` that it hears are fewer than `quorum`. False if heartbeats are off: a server
    /// that sends none receives none, so it cannot know.
    pub(crate) fn hears_fewer_than(&self, quorum: u8, of: ServerSet, now: LocalTime) -> bool {
        let those = self.others().filter(|&(server, _)| of.contains(server));
        let heard = those.filter(|(_, peer)| peer.reachability.is_heard(now)).count();
        self.has_heartbeats() && heard + 1 < usize::from(quorum)
    }

    /// The peers by whose clocks this server's has stopped.
    pub(crate) fn outrunning(&self, now: LocalTime) -> ServerSet {
        self.others()
            .filter(|(_, it)| it.reachability.outruns && it.reachability.is_heard(now))
            .map(|(server, _)| server)
            .collect()
    }

    /// Whether another server has not been heard lately.
    pub(crate) fn is_silent(&self, server: ServerId, now: LocalTime) -> bool {
        server != self.me && self.get(server).is_some_and(|peer| !peer.reachability.is_heard(now))
    }

    /// Whether a peer is heard, and its latest heartbeat shows that it does not hear this server.
    pub(crate) fn is_deaf(&self, server: ServerId, now: LocalTime) -> bool {
        self.get(server).is_some_and(|peer| {
            peer.reachability.is_heard(now) && peer.reachability.mutual_status().is_none()
        })
    }

    /// A peer's latest status and its arrival, unless that peer has not heard this server lately: it could not help then.
    pub(crate) fn mutual_status(&self, server: ServerId) -> Option<(&Status, LocalTime)> {
        self.get(server)?.reachability.mutual_status()
    }

    /// The highest slot that any peer reports as chosen.
    pub(crate) fn furthest_committed(&self) -> Slot {
        let committed = self.others().filter_map(|(_, peer)| peer.reachability.committed());
        committed.max().unwrap_or(Slot::NONE)
    }
}

fn rollback_alarm(server: ServerId) -> String {
    format!(
        "server {server} came back without records that it had reported as durable: it was restored from an old backup, or its \
         disk lost synced writes. It is now ignored; run `leasehold recover` on it"
    )
}

#[cfg(test)]
mod tests {
    use spec::View;

    use super::*;

    #[test]
    fn the_successor_is_who_has_most_of_those_that_are_heard_of() {
        let own = OwnStart::new(Generation::default(), 0, 0, Default::default(), LocalTime(0));
        let all = (0..4).map(ServerId).collect();
        let (mut peers, view) = (Peers::new(ServerId(0), all, own, None), View::new(1, ServerId(0)));
        for (server, slot, at) in [(1, 9, 1), (2, 5, 7), (3, 7, 8)] {
            let message = Message::Accept { view, slot: Slot(slot) };
            peers.note_progress(ServerId(server), 0, &message, LocalTime(at));
        }
        let furthest = |group, since| peers.furthest(all, group, LocalTime(since));
        assert_eq!([0, 5, 9].map(|since| furthest(0, since)), [Some(ServerId(1)), Some(ServerId(3)), None]);
        assert_eq!(furthest(1, 0), None);
        let voters = all.without([ServerId(1)].into_iter().collect());
        assert_eq!(
            peers.furthest(voters, 0, LocalTime(0)),
            Some(ServerId(3)),
            "one without a vote leads nobody"
        );
        assert_eq!(peers.who_has(Slot(7), 0, LocalTime(0)), [1, 3].map(ServerId).into_iter().collect());
        let is_alive = |since| peers.is_alive(ServerId(2), 0, LocalTime(since));
        assert!(is_alive(7) && !is_alive(8));
    }
}
