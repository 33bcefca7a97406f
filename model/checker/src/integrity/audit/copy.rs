//! What a server does between the log and its state machine. It reports facts to the handlers, and obeys them.

use spec::internal::apply::{Applier, MachineInfo, RestorePlan, Step as Call, StoredTrust, Trust};
use spec::internal::audit::{Audit, Entry};
use spec::{ServerId, ServerSet, Slot};

use super::{
    ALL_MUST_AGREE, ANYBODY_WAIVES, HEAD_SKIPS_VERDICTS, Item, Keeps, LOSER_GOES_ON, NO_WAIVER,
    OWN_REPORT_DECIDES, OWN_REPORT_DISOWNED, REPORTS_ONCE, SNAPSHOT_IS_COMPARED, SPLIT_ANSWERS,
    SPLIT_IS_WAIVED, STORED_AS_FROZEN, State, Step, Truth, VERDICT_FORGOTTEN, VERDICT_IGNORED,
    VERSION_IGNORED, WORD_IGNORED,
};
use crate::integrity::world::{Variant, require};

/// No server of a scope.
pub(super) const NOBODY: ServerId = ServerId(9);

/// A frozen state, or a snapshot. Sets of updates are bits.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Image {
    pub(super) items: usize,
    pub(super) mistakes: u8,
    audit: Audit,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Server {
    pub(super) id: ServerId,
    pub(super) version: u32,
    /// The state machine: the updates that it got wrong, its last update, and the updates that an earlier version has applied.
    pub(super) mistakes: u8,
    last_update: Slot,
    of_earlier_version: u8,
    /// The data directory.
    trust: Trust,
    pub(super) snapshot: Option<Image>,
    /// The process.
    pub(super) applier: Applier,
    pub(super) audit: Audit,
    pub(super) passed: usize,
    pub(super) frozen: Option<Image>,
    sent: Option<(Entry, Truth)>,
    /// For the oracle: the updates whose results the process does not have from its own version.
    pub(super) lost: u8,
    pub(super) is_replaced: bool,
}

impl Server {
    /// A new server, which has yet to be started.
    pub(super) fn new(id: ServerId, version: u32) -> Self {
        Self {
            id,
            version,
            mistakes: 0,
            last_update: Slot::NONE,
            of_earlier_version: 0,
            trust: Trust::default(),
            snapshot: None,
            applier: Applier::start(StoredTrust::default(), MachineInfo::default(), || true),
            audit: Audit::settled_at(Slot::NONE, version),
            passed: 0,
            frozen: None,
            sent: None,
            lost: 0,
            is_replaced: false,
        }
    }

    pub(super) fn answers(&self, variant: Variant) -> bool {
        self.applier.is_trusted() || variant.is(SPLIT_ANSWERS) && self.applier.is_current()
    }

    fn claimed_version(&self, variant: Variant) -> u32 {
        if variant.is(VERSION_IGNORED) { 0 } else { self.version }
    }
}

/// Lets a waiver end a split, if that is the variant.
pub(super) fn waive_split(audit: &mut Audit, entry: Entry, variant: Variant) {
    if variant.is(SPLIT_IS_WAIVED) && entry.report.is_none() && audit.split().is_some() {
        *audit = Audit::settled_at(audit.last_update(), 0);
    }
}

impl State {
    fn at(&mut self, id: u8) -> &mut Server {
        &mut self.servers[usize::from(id)]
    }

    pub(super) fn steps_of(&self, id: u8) -> impl Iterator<Item = Step> + use<> {
        use Step::{
            Choose, Fetch, Freeze, Miscount, Pass, Replace, Report, Resolve, Restart, Upgrade, Waive,
        };
        let fetches = (0..self.scope.servers).filter(move |&it| it != id).map(Fetch);
        [Pass, Miscount, Report, Waive, Choose, Freeze, Restart, Upgrade, Replace, Resolve]
            .into_iter()
            .chain(fetches)
    }

    /// What is plain without the handlers. The operator trusts only a right copy.
    pub(super) fn may_take(&self, id: u8, step: Step) -> bool {
        let server = &self.servers[usize::from(id)];
        match step {
            Step::Pass => server.passed < self.log.len(),
            Step::Miscount => id < self.scope.faulty && self.log.get(server.passed) == Some(&Item::Update),
            Step::Report | Step::Waive => {
                server.sent.is_none() && !server.audit.confirms(server.audit.last_update())
            }
            Step::Choose => server.sent.is_some(),
            Step::Freeze => {
                let stored = server.snapshot.as_ref().map_or(0, |it| it.items);
                server.frozen.is_none() && self.slot(server.passed) > self.slot(stored)
            }
            Step::Fetch(from) => {
                let image = self.servers[usize::from(from)].snapshot.as_ref();
                image.is_some_and(|it| it.items > server.passed || server.applier.lacks_state())
            }
            Step::Restart | Step::Replace => self.scope.restarts > 0 && !self.log.is_empty(),
            Step::Upgrade => self.scope.upgrades > 0 && server.version == 0,
            Step::Resolve => self.scope.restarts > 0 && id >= self.scope.faulty && server.applier.is_split(),
        }
    }

    pub(super) fn step(&mut self, id: u8, step: Step, variant: Variant) -> Option<()> {
        require(self.fault.is_none() && !self.is_uncompared)?;
        match step {
            Step::Pass | Step::Miscount => self.pass(id, step == Step::Miscount, variant)?,
            Step::Report | Step::Waive => self.propose(id, step == Step::Waive, variant)?,
            Step::Choose => {
                let (entry, truth) = self.at(id).sent.take()?;
                self.choose(entry, truth, variant);
            }
            Step::Freeze => self.freeze(id, variant)?,
            Step::Fetch(from) => self.fetch(id, from, variant)?,
            Step::Restart => self.start(id, variant),
            Step::Upgrade => {
                let server = &self.servers[usize::from(id)];
                let applied = self.updates_up_to(server.last_update);
                (self.at(id).version, self.at(id).of_earlier_version) = (1, applied);
                self.start(id, variant);
            }
            Step::Replace => {
                let is_merged = self.scope.is_merged;
                let Server { id: server, version, snapshot, sent, .. } = self.at(id).clone();
                *self.at(id) = Server {
                    snapshot: snapshot.filter(|_| is_merged),
                    sent,
                    is_replaced: true,
                    ..Server::new(server, version)
                };
                self.start(id, variant);
            }
            Step::Resolve => self.resolve(id, self.all(), variant),
        }
        self.at(id).trust = self.at(id).applier.trust();
        Some(())
    }

    pub(super) fn start(&mut self, id: u8, variant: Variant) {
        let (has_database, end) = (self.scope.keeps != Keeps::Memory, self.slot(self.log.len()));
        let image = self.at(id).snapshot.clone();
        let own =
            image.as_ref().filter(|_| !self.scope.is_merged).map_or(Slot::NONE, |it| self.slot(it.items));
        let server = self.at(id);
        if !has_database {
            (server.mistakes, server.last_update, server.of_earlier_version) = (0, Slot::NONE, 0);
        }
        let version = server.claimed_version(variant);
        let directory =
            StoredTrust { trust: server.trust, snapshot: own, committed: end, ..StoredTrust::default() };
        let opened =
            MachineInfo { applied: has_database.then_some(server.last_update), origin: None, version };
        server.applier = Applier::start(directory, opened, || true);
        server.applier.on_log_end(end);
        (server.audit, server.passed, server.frozen, server.lost) =
            (Audit::settled_at(Slot::NONE, version), 0, None, 0);
        image.into_iter().for_each(|image| self.restore(id, &image, variant));
        self.at(id).trust = self.at(id).applier.trust();
    }

    fn restore(&mut self, id: u8, image: &Image, variant: Variant) {
        let (slot, last_update, is_merged) =
            (self.slot(image.items), image.audit.last_update(), self.scope.is_merged);
        let covered = self.updates_up_to(slot);
        let server = self.at(id);
        if variant.is(HEAD_SKIPS_VERDICTS) {
            server.applier.on_confirmed(slot);
        } else if is_merged {
            server.applier.on_trimmed(&server.audit, slot);
        }
        match server.applier.plan_restore(slot, last_update) {
            RestorePlan::Nothing
                if !(is_merged && server.applier.has_passed(slot) && !server.applier.lacks_state()) =>
            {
                return;
            }
            RestorePlan::Nothing | RestorePlan::Head => {}
            RestorePlan::All => {
                (server.mistakes, server.last_update, server.of_earlier_version) =
                    (image.mistakes, last_update, 0);
            }
        }
        server.applier.on_snapshot(slot, last_update);
        server.audit = image.audit.clone().resumed_by(server.claimed_version(variant));
        if variant.is(SNAPSHOT_IS_COMPARED) {
            let stored = serde_json::to_string(&server.audit).expect("an audit is plain data");
            server.audit = serde_json::from_str(&stored).expect("it was just written");
        }
        (server.passed, server.frozen, server.lost) = (image.items, None, 0);
        server.of_earlier_version &= !covered;
    }

    fn pass(&mut self, id: u8, miscounts: bool, variant: Variant) -> Option<()> {
        let Server { passed, applier, .. } = self.servers[usize::from(id)];
        let item = *self.log.get(passed).filter(|_| !applier.lacks_state())?;
        let (slot, update, keeps) = (self.slot(passed + 1), 1 << self.updates(passed), self.scope.keeps);
        let server = self.at(id);
        server.passed += 1;
        let Item::Audit(entry, _) = item else {
            let is_comparable = match server.applier.on_update(slot) {
                Call::Apply => {
                    server.mistakes |= if miscounts { update } else { 0 };
                    server.last_update = slot;
                    true
                }
                Call::Recall { is_comparable } => {
                    require(!miscounts)?;
                    server.lost |=
                        update & if keeps == Keeps::Database { update } else { server.of_earlier_version };
                    is_comparable && keeps == Keeps::DatabaseWithRecall
                }
                Call::Skip => return None,
            };
            let version = if server.of_earlier_version & update == 0 { server.version } else { 0 };
            let hash = u64::from(server.mistakes & update) + (u64::from(version) << u8::BITS);
            server.audit.on_update(slot, is_comparable.then_some(hash));
            return Some(());
        };
        server.applier.reach(slot);
        waive_split(&mut server.audit, entry, variant);
        let (before, me) = (server.applier, if variant.is(OWN_REPORT_DISOWNED) { NOBODY } else { server.id });
        match server.applier.on_entry(&mut server.audit, me, entry) {
            Some(it)
                if variant.is(VERDICT_IGNORED)
                    || variant.is(LOSER_GOES_ON) && it.own.version != it.verdict.version =>
            {
                server.applier = before;
                server.applier.on_entry(&mut Audit::settled_at(slot, 0), me, entry);
            }
            Some(_) => {
                server.trust = if variant.is(VERDICT_FORGOTTEN) { before } else { server.applier }.trust();
                self.judge_halt(id);
                self.start(id, variant);
                return Some(());
            }
            None => {}
        }
        self.store_if_confirmed(id, variant);
        Some(())
    }

    fn propose(&mut self, id: u8, waives: bool, variant: Variant) -> Option<()> {
        let server = &self.servers[usize::from(id)];
        require(server.sent.is_none() && !server.applier.lacks_state())?;
        let among = match () {
            () if variant.is(OWN_REPORT_DECIDES) => [server.id].into_iter().collect(),
            () if variant.is(ALL_MUST_AGREE) => (0..2 * self.scope.servers - 1).map(ServerId).collect(),
            () => self.all(),
        };
        let mut seat = server.applier.seat(server.id, among);
        if variant.is(WORD_IGNORED) {
            seat.trusted_up_to = Slot::NONE;
        }
        let entry = if waives {
            let is_overdue = self.scope.is_merged && server.frozen.is_some() || variant.is(ANYBODY_WAIVES);
            server.audit.waiver(seat, is_overdue).filter(|_| !variant.is(NO_WAIVER))?
        } else {
            server.audit.report(seat)?
        };
        let round = self.updates_up_to(entry.point) & !self.updates_up_to(server.audit.settled());
        let truth = Truth { server: server.id, round, is_wrong: server.mistakes & round != 0 };
        require(!(variant.is(REPORTS_ONCE) && !waives && self.has_reported(server.id, round)))?;
        if self.scope.is_late {
            self.at(id).sent = Some((entry, truth));
        } else {
            self.choose(entry, truth, variant)?;
        }
        Some(())
    }

    fn freeze(&mut self, id: u8, variant: Variant) -> Option<()> {
        let slot = self.slot(self.servers[usize::from(id)].passed);
        let server = self.at(id);
        require(server.applier.may_freeze(slot))?;
        server.applier.on_frozen(server.audit.last_update());
        server.frozen =
            Some(Image { items: server.passed, mistakes: server.mistakes, audit: server.audit.clone() });
        self.store_if_confirmed(id, variant);
        Some(())
    }

    fn store_if_confirmed(&mut self, id: u8, variant: Variant) {
        let Server { frozen, audit, .. } = self.at(id);
        let is_confirmed =
            |it: &mut Image| audit.confirms(it.audit.last_update()) || variant.is(STORED_AS_FROZEN);
        let Some(image) = frozen.take_if(is_confirmed) else { return };
        self.judge_snapshot(id, &image);
        let slot = self.slot(image.items);
        for server in self.servers.iter_mut().filter(|it| it.id.0 == id || self.scope.is_merged) {
            if server.snapshot.as_ref().is_none_or(|it| it.items < image.items) {
                server.snapshot = Some(image.clone());
            }
            if server.applier.has_passed(slot) && server.audit.confirms(image.audit.last_update()) {
                server.applier.on_confirmed(slot);
                server.trust = server.applier.trust();
            }
        }
    }

    fn fetch(&mut self, id: u8, from: u8, variant: Variant) -> Option<()> {
        let (server, source) = (&self.servers[usize::from(id)], &self.servers[usize::from(from)]);
        let image = source.snapshot.clone()?;
        let (slot, stored) = (self.slot(image.items), server.snapshot.as_ref().map_or(0, |it| it.items));
        require(server.applier.admits(slot) && server.applier.wanted_snapshot() <= Some(slot))?;
        require(self.scope.is_merged || image.items > stored && source.trust.vouches_for(slot))?;
        self.restore(id, &image, variant);
        self.at(id).snapshot = Some(image);
        Some(())
    }

    /// The operator stops the servers that are `up`, and runs `resolve` for each.
    pub(super) fn resolve(&mut self, trusted: u8, up: ServerSet, variant: Variant) {
        for ServerId(id) in up.iter() {
            let stored = self.slot(self.servers[usize::from(id)].snapshot.as_ref().map_or(0, |it| it.items));
            let trust = &mut self.at(id).trust;
            if id == trusted {
                *trust = trust.kept(stored);
            } else if trust.dispute().is_some() {
                *trust = trust.discarded();
            }
            self.start(id, variant);
        }
    }
}
