//! One server and its state machine, in a group or in the merged order. The cluster is founded or restored; the server founds it,
//! joins it, or has the directory of an earlier release. It starts up to three times, loses the end of its log or its whole directory,
//! and finds its database as it was, empty, behind, or replaced by another cluster's. A state machine that hangs takes no step.
//!
//! Left out is what nothing can detect: another cluster's database without an origin, in a used directory, and not ahead of the log.

use std::fmt::{self, Display, Formatter};

use spec::internal::apply::{
    Answer, Applier, MachineInfo, MadeBy, RestorePlan, Step, StoredTrust, Trim, Trust,
};
use spec::internal::audit::{Audit, Digest, Entry, Report};
use spec::{ServerId, Slot};

use super::exhaust::explore;
use super::world::{Decision, Mistake, Place, Probe, Variant, World, require};

pub(super) const DECISION: Decision = Decision {
    name: "applying",
    handler: "integrity/apply.rs",
    claim: "every answer, snapshot and backup reflects a prefix of this cluster's log",
    mistakes: &[
        EMPTY_IS_ROUND_ZERO,
        LEFTOVER_ADOPTED,
        INIT_REPLACES,
        REFUSAL_FORGOTTEN,
        READ_BEFORE_CHECK,
        ORIGIN_IGNORED,
        HALT_FORGOTTEN,
        APPLIED_AS_OPENED,
        STORED_BEFORE_ACCEPTED,
        ANY_RESULT_ANSWERS,
        TRIMMED_AS_EXECUTED,
        ONLY_LEADER_BELIEVED,
    ],
    explore: explore::<State>,
};

const EMPTY_IS_ROUND_ZERO: Mistake = Mistake {
    name: "empty-is-round-zero",
    instead: "an empty executor counts as having reached the first round of a restored cluster",
};
const LEFTOVER_ADOPTED: Mistake =
    Mistake { name: "leftover-adopted", instead: "a new data directory believes the database that it finds" };
const INIT_REPLACES: Mistake = Mistake {
    name: "init-replaces",
    instead: "a new server replaces the database that it finds, as a recovered one does",
};
const REFUSAL_FORGOTTEN: Mistake = Mistake {
    name: "refusal-forgotten",
    instead: "a restart forgets that the database was ahead of the cluster",
};
const READ_BEFORE_CHECK: Mistake =
    Mistake { name: "read-before-check", instead: "a database answers before the log has reached its slot" };
const ORIGIN_IGNORED: Mistake =
    Mistake { name: "origin-ignored", instead: "a start does not ask the database for its origin" };
const HALT_FORGOTTEN: Mistake =
    Mistake { name: "halt-forgotten", instead: "a restart forgets that the copy was halted" };
const APPLIED_AS_OPENED: Mistake = Mistake {
    name: "applied-as-opened",
    instead: "a snapshot names the last update that the database had when it was opened",
};
const STORED_BEFORE_ACCEPTED: Mistake = Mistake {
    name: "stored-before-accepted",
    instead: "a peer's snapshot is stored before the state machine has read it",
};
const ANY_RESULT_ANSWERS: Mistake = Mistake {
    name: "any-result-answers",
    instead: "a client gets its session's latest result, of whichever slot",
};
const TRIMMED_AS_EXECUTED: Mistake = Mistake {
    name: "trimmed-as-executed",
    instead: "a stream is trimmed as far as it is chosen, and not as far as a shared snapshot covers it",
};
const ONLY_LEADER_BELIEVED: Mistake = Mistake {
    name: "only-leader-believed",
    instead: "a database counts as ahead of the cluster until a leader has said where the log ends",
};

/// The slots that are chosen after the cluster's beginning.
const SLOTS: u64 = 2;
/// Where a restored cluster begins.
const RESTORED: u64 = 10;
const STARTS_MAX: u8 = 3;
const FOREIGN_ORIGIN: u64 = 99;
const STUCK: &str = "the server can now neither catch up nor stop";

/// Where the state machine keeps its state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Keeps {
    Memory,
    Database,
    DatabaseAndOrigin,
}

/// A state after a slot, and whether it is what this cluster's log gives there.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Content {
    slot: u64,
    is_right: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Snapshot {
    content: Content,
    last_update: u64,
}

impl Snapshot {
    fn of_peer(slot: u64) -> Self {
        Self { content: Content { slot, is_right: true }, last_update: slot }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Process {
    applier: Applier,
    /// Where the log ended at the start, until the applier is told.
    log_end: Option<u64>,
    /// The slot of the latest result that is kept.
    kept: Option<Slot>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct State {
    is_merged: bool,
    keeps: Keeps,
    /// The slots at which the log begins and ends.
    base: u64,
    chosen: u64,
    /// In the merged order: the shared snapshot, and what its stream has dropped.
    shared_snapshot: u64,
    trim: Trim,
    /// The data directory.
    trust: Trust,
    is_new: bool,
    made_by: MadeBy,
    snapshot: Option<Snapshot>,
    has_unreadable: bool,
    /// The state machine.
    content: Content,
    origin: Option<u64>,
    process: Option<Process>,
    starts: u8,
    /// Whether the directory has given out an origin, and whether it has had reason to doubt the present database.
    is_bound: bool,
    is_exposed: bool,
    /// Whether the directory was initialised, and no start has found an empty state machine since.
    is_unused: bool,
}

/// What a start finds in the place of the database.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Found {
    Same,
    Empty,
    Behind,
    Foreign(u64),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    Choose(u64),
    Start(Found),
    Deliver(u64),
    FindEnd,
    HearPeer,
    Freeze,
    Fetch(u64),
    FetchUnreadable,
    SharedSnapshot,
    Tick,
    Miscount { freezes: bool },
    Crash,
    LogWhileStopping,
    Recover,
}

impl State {
    fn empty(&self) -> Content {
        Content { slot: 0, is_right: self.base == 0 }
    }

    fn start(&mut self, found: Found, variant: Variant) -> Option<()> {
        require(self.starts < STARTS_MAX && (self.keeps != Keeps::Memory || found == Found::Empty))?;
        self.starts += 1;
        match found {
            Found::Same => {}
            Found::Empty => (self.content, self.origin) = (self.empty(), None),
            Found::Behind => self.content.slot -= require(self.content.slot > self.base + 1).map(|()| 1)?,
            Found::Foreign(slot) => {
                self.content = Content { slot, is_right: false };
                self.origin = (self.keeps == Keeps::DatabaseAndOrigin).then_some(FOREIGN_ORIGIN);
            }
        }
        self.is_exposed = self.is_new || self.is_exposed && matches!(found, Found::Same | Found::Behind);
        let Content { slot, is_right } = self.content;
        self.is_unused &= slot > 0;
        let is_noticeable = slot > self.chosen || self.is_exposed || self.is_bound || self.is_unused;
        require(is_right || slot == 0 || is_noticeable)?;
        let own = self.snapshot.map_or(Slot::NONE, |it| Slot(it.content.slot));
        let is_new = self.is_new && !variant.is(LEFTOVER_ADOPTED);
        let directory = StoredTrust {
            trust: self.trust,
            is_new,
            snapshot: own,
            random: u64::from(self.starts) << u32::BITS,
            made_by: if variant.is(INIT_REPLACES) { MadeBy::Recover } else { self.made_by },
            ..StoredTrust::default()
        };
        let applied = (self.keeps != Keeps::Memory).then_some(Slot(slot));
        let mut applier = Applier::start(
            directory,
            MachineInfo { applied, origin: self.origin.filter(|_| !variant.is(ORIGIN_IGNORED)), version: 0 },
            || true,
        );
        if !self.is_merged || variant.is(EMPTY_IS_ROUND_ZERO) {
            applier.reach(Slot::NONE);
        }
        self.process =
            Some(Process { applier, log_end: (slot > self.chosen).then_some(self.chosen), kept: None });
        self.snapshot.map_or(Some(()), |it| self.restore(it))
    }

    fn restore(&mut self, Snapshot { content, last_update }: Snapshot) -> Option<()> {
        let Process { applier, kept, .. } = self.process.as_mut()?;
        match applier.plan_restore(Slot(content.slot), Slot(last_update)) {
            RestorePlan::All => self.content = content,
            RestorePlan::Head => {}
            RestorePlan::Nothing => {
                applier.on_snapshot(Slot(content.slot), Slot(last_update));
                return Some(());
            }
        }
        applier.on_snapshot(Slot(content.slot), Slot(last_update));
        *kept = Some(Slot(content.slot));
        Some(())
    }

    /// The log reaches this slot. The barrier that finds its end comes before all later ones.
    fn learn(&mut self, slot: u64) -> Option<()> {
        self.is_new = false;
        require(slot <= self.process?.log_end.unwrap_or(self.chosen))
    }

    /// A peer says how far it has committed. An answer about the log's end that is on its way still arrives.
    fn hear_peer(&mut self, variant: Variant) -> Option<()> {
        require(!self.is_merged && !variant.is(ONLY_LEADER_BELIEVED))?;
        self.process.as_mut().map(|process| process.applier.on_chosen(Slot(self.chosen)))
    }

    /// Whether a right copy takes the next snapshot that a peer may have. Without a leader, no peer can make a later one.
    fn follows_without_leader(mut self, variant: Variant) -> bool {
        self.hear_peer(variant);
        let applier =
            self.process.map(|process| process.applier).filter(|_| self.content.is_right && !self.is_merged);
        applier.is_none_or(|applier| applier.lacks_state() || applier.admits(applier.position().next()))
    }

    fn deliver(&mut self, slot: u64) -> Option<()> {
        self.learn(slot)?;
        let Process { applier, kept, .. } = self.process.as_mut()?;
        require(slot > self.base.max(self.trim.offset()) && !applier.lacks_state())?;
        if applier.on_update(Slot(slot)) == Step::Apply {
            self.content = Content { slot, is_right: self.content.is_right && self.content.slot + 1 == slot };
        }
        *kept = Some(Slot(slot));
        Some(())
    }

    fn fetch(&mut self, slot: u64) -> Option<()> {
        self.learn(slot)?;
        if self.is_merged {
            require(slot == self.shared_snapshot && slot > 0)?;
        } else {
            require(
                slot > self.snapshot.map_or(0, |it| it.content.slot)
                    && self.process?.applier.admits(Slot(slot)),
            )?;
            self.snapshot = Some(Snapshot::of_peer(slot));
        }
        self.restore(Snapshot::of_peer(slot))
    }

    fn freeze(&mut self, variant: Variant) -> Option<()> {
        let applier = self.process?.applier;
        require(!self.is_merged && applier.position().0 > 0 && applier.may_freeze(applier.position()))?;
        let named =
            if variant.is(APPLIED_AS_OPENED) { Some(applier.on_disk()) } else { applier.last_update() };
        self.snapshot =
            Some(Snapshot { content: self.content, last_update: named.unwrap_or(applier.position()).0 });
        self.process.as_mut()?.applier.on_confirmed(applier.position());
        Some(())
    }

    /// What a server does after each step: it gives the database its origin, stores its trust, and stops if it must.
    fn settle(&mut self, variant: Variant) {
        let Some(Process { applier, .. }) = &mut self.process else { return };
        if let Some(origin) = applier.origin_to_store() {
            self.is_bound = self.keeps == Keeps::DatabaseAndOrigin;
            self.origin = self.is_bound.then_some(origin);
            applier.on_origin_stored(self.origin.filter(|_| !variant.is(ORIGIN_IGNORED)));
        }
        if applier.refusal().is_none() || !variant.is(REFUSAL_FORGOTTEN) {
            self.trust = applier.trust();
        }
        self.is_exposed = !self.content.is_right && (self.is_exposed || applier.refusal().is_some());
        self.process.take_if(|it| it.applier.refusal().is_some());
    }

    /// Whether a read that began when this slot was acknowledged would be served. Each round of the merged order has one update.
    fn serves(&self, applier: &Applier, index: u64, variant: Variant) -> bool {
        match self.is_merged {
            _ if variant.is(READ_BEFORE_CHECK) && !applier.lacks_state() => applier.position().0 >= index,
            true => applier.may_read_round(index - self.base, applier.position().0.saturating_sub(self.base)),
            false => applier.may_read(Slot(index)),
        }
    }

    /// Whether the server comes to serve, or stops, while the cluster goes on. Peers take a new snapshot only if it asks for one.
    fn catches_up(mut self, variant: Variant) -> bool {
        self.take(Action::FindEnd, variant);
        self.process.iter_mut().for_each(|it| it.applier.on_log_end(Slot(self.chosen)));
        self.chosen = self.base + SLOTS + 1;
        let wanted = self.process.and_then(|it| it.applier.wanted_snapshot());
        if wanted.is_some_and(|least| least.0 <= self.chosen) {
            self.shared_snapshot = self.chosen;
        }
        self.fetch(self.shared_snapshot);
        while self.process.is_some_and(|it| self.deliver(it.applier.position().0 + 1).is_some()) {}
        self.process.is_none_or(|it| self.serves(&it.applier, self.chosen, variant))
    }
}

/// Has a copy pass a verdict that differs from its latest result.
fn outvote(applier: &mut Applier) {
    let (point, server) = (applier.position(), ServerId(1));
    let mut audit = Audit::settled_at(Slot(point.0 - 1), 0);
    audit.on_update(point, Some(1));
    let report =
        Report { server, among: [server].into_iter().collect(), digest: Digest { version: 0, hash: 2 } };
    applier.on_entry(&mut audit, ServerId(0), Entry { point, report: Some(report) });
}

impl World for State {
    type Action = Action;

    const LANES: &'static [&'static str] = &["the cluster", "the server"];
    const STUCK: Option<&'static str> = Some(STUCK);
    const PROBES: &'static [Probe<Self>] = &[
        ("a database is recalled", |state| {
            state.process.is_some_and(|process| process.kept == Some(process.applier.on_disk()))
        }),
        ("a database waits to be replaced", |state| {
            state.process.is_some_and(|process| process.applier.lacks_state())
        }),
        ("a wrong snapshot is on disk", |state| {
            state.snapshot.is_some_and(|snapshot| !snapshot.content.is_right)
        }),
        ("a stream is trimmed", |it| it.trim.offset() > it.base),
    ];

    fn initial(_: Variant) -> Vec<Self> {
        let mut all = Vec::new();
        for (is_merged, base) in [(false, 0), (false, RESTORED), (true, 0), (true, RESTORED)] {
            for keeps in [Keeps::Memory, Keeps::Database, Keeps::DatabaseAndOrigin] {
                let joiner = Self {
                    is_merged,
                    keeps,
                    base,
                    chosen: base,
                    shared_snapshot: base,
                    trim: Trim::default(),
                    trust: Trust::default(),
                    is_new: true,
                    made_by: if base > 0 { MadeBy::Restore } else { MadeBy::Init },
                    snapshot: None,
                    has_unreadable: false,
                    content: Content { slot: 0, is_right: base == 0 },
                    origin: None,
                    process: None,
                    starts: 0,
                    is_bound: false,
                    is_exposed: false,
                    is_unused: base == 0,
                };
                let founder =
                    Self { snapshot: (base > 0 && !is_merged).then(|| Snapshot::of_peer(base)), ..joiner };
                let content = Content { slot: base + 1, is_right: true };
                let used = Self { chosen: base + 1, is_new: false, is_unused: false, content, ..founder };
                all.extend([joiner, founder, used]);
            }
        }
        all
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        actions.extend([Action::Choose(self.chosen + 1), Action::SharedSnapshot, Action::Tick]);
        let Some(Process { applier, .. }) = self.process else {
            let foreign = [1, self.base + 1, self.base + SLOTS].map(Found::Foreign);
            actions.extend(
                [Found::Same, Found::Empty, Found::Behind].into_iter().chain(foreign).map(Action::Start),
            );
            return actions.extend([Action::LogWhileStopping, Action::Recover]);
        };
        actions.extend([
            Action::Deliver(applier.position().0 + 1),
            Action::FindEnd,
            Action::HearPeer,
            Action::Freeze,
            Action::FetchUnreadable,
            Action::Crash,
        ]);
        actions.extend((self.base..=self.chosen).map(Action::Fetch));
        actions.extend([false, true].map(|freezes| Action::Miscount { freezes }));
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Choose(slot) => self.chosen = require(slot <= self.base + SLOTS).map(|()| slot)?,
            Action::Start(found) => self.start(found, variant)?,
            Action::Deliver(slot) => self.deliver(slot)?,
            Action::FindEnd => {
                let Process { applier, log_end, .. } = self.process.as_mut()?;
                applier.on_log_end(Slot(log_end.take()?));
            }
            Action::HearPeer => self.hear_peer(variant)?,
            Action::Freeze => self.freeze(variant)?,
            Action::Fetch(slot) => self.fetch(slot)?,
            Action::FetchUnreadable => {
                let (applier, slot) = (self.process.take()?.applier, Slot(self.chosen));
                require(
                    !self.is_merged
                        && slot > Slot::NONE
                        && applier.plan_restore(slot, slot) == RestorePlan::All,
                )?;
                self.has_unreadable = applier.has_passed(slot) || variant.is(STORED_BEFORE_ACCEPTED);
            }
            Action::SharedSnapshot => self.shared_snapshot = require(self.is_merged).map(|()| self.chosen)?,
            Action::Tick => {
                require(self.is_merged)?;
                self.trim.on_tick(if variant.is(TRIMMED_AS_EXECUTED) {
                    self.chosen
                } else {
                    self.shared_snapshot
                });
            }
            Action::Miscount { freezes } => {
                self.deliver(self.process.filter(|it| it.applier.is_current())?.applier.position().0 + 1)?;
                (self.content.is_right, self.is_exposed) = (false, true);
                if freezes {
                    self.freeze(variant)?;
                }
                let mut applier = self.process.take()?.applier;
                outvote(&mut applier);
                if !variant.is(HALT_FORGOTTEN) {
                    self.trust = applier.trust();
                }
            }
            Action::Crash => self.process = None,
            Action::LogWhileStopping => {
                require(self.is_unused && self.starts > 0)?;
                self.is_new = false;
            }
            Action::Recover => {
                (self.made_by, self.is_unused) = (MadeBy::Recover, false);
                (self.trust, self.snapshot, self.is_new, self.is_bound) =
                    (Trust::default(), None, true, false);
            }
        }
        self.settle(variant);
        Some(())
    }

    fn fault(&self, variant: Variant) -> Option<&'static str> {
        let Some(Process { applier, kept, .. }) = self.process else {
            return self
                .has_unreadable
                .then_some("the program cannot start from the snapshot that it has stored");
        };
        if self.is_unused {
            return Some("a new server would now use or overwrite a database that it has found");
        }
        let Content { slot, is_right } = self.content;
        for index in self.base..=self.chosen {
            let asked = if variant.is(ANY_RESULT_ANSWERS) { kept } else { Some(Slot(index)) };
            if self.serves(&applier, index, variant) && !(is_right && slot >= index) {
                return Some("a read or a backup would now get a wrong or stale state");
            } else if applier.may_freeze(Slot(index)) && !(is_right && slot == index) {
                return Some("a snapshot would now hold another state than that of its slot");
            } else if applier.answer(asked, kept) == Answer::Kept && !(is_right && kept == Some(Slot(index)))
            {
                return Some("an update would now be acknowledged with a result that is not its own");
            }
        }
        (!self.catches_up(variant) || !self.follows_without_leader(variant)).then_some(STUCK)
    }

    fn place(&self, action: &Action) -> Place {
        match action {
            Action::Choose(_) | Action::SharedSnapshot | Action::Tick => Place::At(0),
            Action::Deliver(_) | Action::HearPeer | Action::Fetch(_) | Action::FetchUnreadable => {
                Place::Arrow { from: 0, to: 1 }
            }
            Action::Start(_) | Action::FindEnd | Action::Freeze | Action::LogWhileStopping => Place::At(1),
            Action::Miscount { .. } | Action::Crash | Action::Recover => Place::Fault(1),
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        let told = |Content { slot, is_right }| match (slot, is_right) {
            (0, _) => "is empty".into(),
            (_, true) => format!("has this cluster's state of slot {slot}"),
            (_, false) => format!("has a wrong or foreign state of slot {slot}"),
        };
        let process = match self.process.map(|it| it.applier) {
            None => "Is down.".into(),
            Some(it) if it.lacks_state() => "Runs, and waits for a snapshot to replace its state.".into(),
            Some(it) => format!("Runs, and has followed the log to slot {}.", it.position()),
        };
        let snapshot = self
            .snapshot
            .map_or("It has no snapshot".into(), |it| format!("Its snapshot {}", told(it.content)));
        let shared_snapshot = if self.is_merged {
            format!(" Its shared snapshot is at slot {}.", self.shared_snapshot)
        } else {
            String::new()
        };
        vec![
            (
                "the cluster".into(),
                format!("Has acknowledged the log up to slot {}.{shared_snapshot}", self.chosen),
            ),
            ("the server".into(), format!("{process} Its state machine {}. {snapshot}.", told(self.content))),
        ]
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let order = if self.is_merged { "merges its groups" } else { "has one group" };
        let begins =
            if self.base > 0 { format!("is restored at slot {RESTORED}") } else { "begins empty".into() };
        let directory = match self.snapshot {
            _ if !self.is_new => "has applied one update under an earlier release",
            Some(_) => "has a new directory with the backup",
            None => "has a new directory",
        };
        let keeps = match self.keeps {
            Keeps::Memory => "memory",
            Keeps::Database => "a database",
            Keeps::DatabaseAndOrigin => "a database that stores its origin",
        };
        write!(
            f,
            "The cluster {order}, and {begins}.\nThe server {directory}, and keeps its state in {keeps}."
        )
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Choose(slot) => return write!(f, "the cluster acknowledges slot {slot}"),
            Self::Start(Found::Same) => "the server starts, with its database as it was",
            Self::Start(Found::Empty) => "the server starts, with an empty state machine",
            Self::Start(Found::Behind) => "the server starts, and its database has lost the last update",
            Self::Start(Found::Foreign(slot)) => {
                return write!(f, "the server starts, with another cluster's database at slot {slot}");
            }
            Self::Deliver(slot) => return write!(f, "the server learns slot {slot}"),
            Self::FindEnd => "the server learns where the log ended at its start",
            Self::HearPeer => "a peer tells the server how far it has committed",
            Self::Freeze => "the server takes a snapshot",
            Self::Fetch(slot) => return write!(f, "the server gets a peer's snapshot of slot {slot}"),
            Self::FetchUnreadable => "the state machine rejects a peer's snapshot, and the server stops",
            Self::SharedSnapshot => "another executor writes a shared snapshot",
            Self::Tick => "the stream is trimmed",
            Self::Miscount { freezes: false } => {
                "the state machine miscounts in the next slot, and is outvoted"
            }
            Self::Miscount { freezes: true } => {
                "the state machine miscounts in the next slot, gives a snapshot, and is outvoted"
            }
            Self::Crash => "the server crashes",
            Self::LogWhileStopping => "the server has logged a value before it stopped",
            Self::Recover => "the server loses its data directory, and gets a new one",
        })
    }
}
