//! A copy with a database that is upgraded and rolled back at any slot, while markers of either version are chosen. Its results are
//! right, but each version words them differently.

use std::fmt::{self, Display, Formatter};

use spec::Slot;
use spec::internal::apply::{Applier, MachineInfo, Step, StoredTrust, Trust};
use spec::internal::copies::Basis;

use super::exhaust::explore;
use super::world::{Decision, Mistake, Place, Probe, Variant, World, listed, require};

pub(super) const DECISION: Decision = Decision {
    name: "versions",
    handler: "integrity/copies.rs",
    claim: "an upgrade or a rollback halts no right copy",
    mistakes: &[VERSION_FORGOTTEN],
    explore: explore::<State>,
};

const VERSION_FORGOTTEN: Mistake = Mistake {
    name: "version-forgotten",
    instead: "a start takes all recalled results for those of its own version",
};

const SLOTS: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Entry {
    /// With the version that made its result in the database, if that has one.
    Update(Option<u32>),
    Marker(u32),
}

/// A running hash.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Chain {
    /// How many slots it covers.
    slots: usize,
    basis: Basis,
    /// Whether all results since the last marker are of the version that it names.
    is_pure: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct State {
    log: Vec<Entry>,
    version: u32,
    applier: Applier,
    chain: Chain,
    snapshot: Chain,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    Choose(Entry),
    Deliver,
    Freeze,
    Restart { version: u32, keeps_database: bool },
}

fn start(trust: Trust, on_disk: usize, version: u32) -> Applier {
    let opened = MachineInfo { applied: Some(Slot(on_disk as u64)), origin: None, version };
    Applier::start(StoredTrust { trust, ..StoredTrust::default() }, opened, || true)
}

impl State {
    fn deliver(&mut self, variant: Variant) -> Option<()> {
        let Self { log, version, applier, chain, .. } = self;
        let entry = log.get_mut(chain.slots)?;
        chain.slots += 1;
        match entry {
            Entry::Marker(named) => (chain.basis, chain.is_pure) = (Basis::of_marker(*named, *version), true),
            Entry::Update(made_by) => {
                match applier.on_update(Slot(chain.slots as u64)) {
                    Step::Apply => *made_by = Some(*version),
                    Step::Recall { is_comparable } if is_comparable || variant.is(VERSION_FORGOTTEN) => {}
                    Step::Recall { .. } | Step::Skip => chain.basis.on_incomparable(),
                }
                chain.is_pure &= *made_by == Some(chain.basis.version);
            }
        }
        Some(())
    }
}

impl World for State {
    type Action = Action;

    const LANES: &'static [&'static str] = &["the log", "the copy"];
    const PROBES: &'static [Probe<Self>] = &[("a recalled result of the new version is compared", |it| {
        it.version == 1
            && !it.chain.basis.is_void()
            && it.snapshot.slots == 0
            && it.chain.slots == SLOTS
            && it.applier.on_disk().0 == SLOTS as u64
    })];

    fn initial(_: Variant) -> Vec<Self> {
        let chain = Chain { slots: 0, basis: Basis::default(), is_pure: true };
        vec![Self {
            log: Vec::new(),
            version: 0,
            applier: start(Trust::default(), 0, 0),
            chain,
            snapshot: chain,
        }]
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        actions.extend([Entry::Update(None), Entry::Marker(0), Entry::Marker(1)].map(Action::Choose));
        actions.extend([Action::Deliver, Action::Freeze]);
        for keeps_database in [true, false] {
            actions.extend([0, 1].map(|version| Action::Restart { version, keeps_database }));
        }
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Choose(entry) => {
                require(self.log.len() < SLOTS)?;
                self.log.push(entry);
            }
            Action::Deliver => self.deliver(variant)?,
            Action::Freeze => self.snapshot = self.chain,
            Action::Restart { version, keeps_database } => {
                let has_result = |entry: &Entry| matches!(entry, Entry::Update(Some(_)));
                self.log
                    .iter_mut()
                    .filter(|it| !keeps_database && has_result(it))
                    .for_each(|it| *it = Entry::Update(None));
                let on_disk = self.log.iter().rposition(has_result).map_or(0, |at| at + 1);
                (self.version, self.applier) = (version, start(self.applier.trust(), on_disk, version));
                self.chain = Chain { basis: self.snapshot.basis.resumed_by(version), ..self.snapshot };
            }
        }
        Some(())
    }

    fn fault(&self, _: Variant) -> Option<&'static str> {
        (!self.chain.is_pure && !self.chain.basis.is_void())
            .then_some("its hash is compared, and covers a result of another version")
    }

    fn place(&self, action: &Action) -> Place {
        match action {
            Action::Choose(_) => Place::At(0),
            Action::Deliver => Place::Arrow { from: 0, to: 1 },
            Action::Freeze => Place::At(1),
            Action::Restart { .. } => Place::Fault(1),
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        let entry = |entry: &Entry| match entry {
            Entry::Update(None) => "an update".into(),
            Entry::Update(Some(version)) => format!("an update with a stored result of version {version}"),
            Entry::Marker(version) => format!("a marker of version {version}"),
        };
        let Chain { slots, basis, .. } = self.chain;
        let compared = if basis.is_void() {
            "is not compared".into()
        } else {
            format!("is compared as one of version {}", basis.version)
        };
        let copy = format!(
            "Runs version {}. Its hash of results ends at slot {slots}, and {compared}. Its snapshot ends at slot {}.",
            self.version, self.snapshot.slots
        );
        vec![
            ("the log".into(), format!("Chosen: {}.", listed(self.log.iter().map(entry)))),
            ("the copy".into(), copy),
        ]
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("A copy with a database runs version 0.")
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Choose(Entry::Update(_)) => f.write_str("an update is chosen"),
            Self::Choose(Entry::Marker(version)) => write!(f, "a marker of version {version} is chosen"),
            Self::Deliver => f.write_str("the copy applies or recalls the next slot"),
            Self::Freeze => f.write_str("the copy takes a snapshot"),
            Self::Restart { version, keeps_database: true } => {
                write!(f, "the copy restarts with version {version}")
            }
            Self::Restart { version, .. } => {
                write!(f, "the copy restarts with version {version}, and an empty database")
            }
        }
    }
}
