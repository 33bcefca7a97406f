//! Copies of a state machine that audit each other. Paxos is assumed, so there is one log. A server that is down takes no step.
//!
//! The first servers are faulty: each may get any update wrong, as often as it applies that update. Faulty copies make equal mistakes,
//! and a mistake shows in one result only. Timers are left out: a copy proposes whatever the handler allows, at any time.
//! From every state, each smallest majority is run without further faults, and must go on or refuse updates.

mod copy;
mod oracle;
mod progress;
mod words;

use spec::internal::audit::{Audit, Entry};
use spec::{ServerId, ServerSet, Slot};

use super::exhaust::explore;
use super::world::{Decision, Mistake, Place, Probe, Variant, World, require};
use copy::Server;

pub(super) const DECISION: Decision = Decision {
    name: "audit",
    handler: "integrity/{audit,apply}.rs",
    claim: "while a minority errs, no wrong state becomes a snapshot or answers after a verdict, and a right majority trims its log",
    mistakes: &[
        OWN_REPORT_DECIDES,
        ALL_MUST_AGREE,
        STORED_AS_FROZEN,
        VERDICT_IGNORED,
        VERDICT_FORGOTTEN,
        SPLIT_ANSWERS,
        SPLIT_TAKES_UPDATES,
        REPORTS_ONCE,
        OWN_REPORT_DISOWNED,
        HEAD_SKIPS_VERDICTS,
        SNAPSHOT_IS_COMPARED,
        VERSION_IGNORED,
        LOSER_GOES_ON,
        NO_WAIVER,
        ANYBODY_WAIVES,
        SPLIT_IS_WAIVED,
        WORD_IGNORED,
    ],
    explore: explore::<State>,
};

const OWN_REPORT_DECIDES: Mistake =
    Mistake { name: "own-report-decides", instead: "one report is a verdict" };
const ALL_MUST_AGREE: Mistake =
    Mistake { name: "all-must-agree", instead: "a verdict needs the reports of all copies" };
const STORED_AS_FROZEN: Mistake =
    Mistake { name: "stored-as-frozen", instead: "a frozen state becomes a snapshot without a verdict" };
const VERDICT_IGNORED: Mistake =
    Mistake { name: "verdict-ignored", instead: "a copy that differs from a verdict goes on" };
const VERDICT_FORGOTTEN: Mistake =
    Mistake { name: "verdict-forgotten", instead: "a restart forgets that the copy was outvoted" };
const SPLIT_ANSWERS: Mistake =
    Mistake { name: "split-answers", instead: "copies answer while their reports differ" };
const SPLIT_TAKES_UPDATES: Mistake =
    Mistake { name: "split-takes-updates", instead: "updates are accepted while reports differ" };
const REPORTS_ONCE: Mistake =
    Mistake { name: "reports-once", instead: "a copy that has been rebuilt does not report again" };
const OWN_REPORT_DISOWNED: Mistake = Mistake {
    name: "own-report-disowned",
    instead: "a database that has lost a result is not held to its report",
};
const HEAD_SKIPS_VERDICTS: Mistake = Mistake {
    name: "head-skips-verdicts",
    instead: "a database that has a peer's snapshot's updates keeps its state, without the verdicts on it",
};
const SNAPSHOT_IS_COMPARED: Mistake = Mistake {
    name: "snapshot-is-compared",
    instead: "a copy is held to a report that it made before a snapshot replaced its state",
};
const VERSION_IGNORED: Mistake =
    Mistake { name: "version-ignored", instead: "results of different versions are compared" };
const LOSER_GOES_ON: Mistake = Mistake {
    name: "loser-goes-on",
    instead: "a copy in a split goes on after a verdict of another version",
};
const NO_WAIVER: Mistake =
    Mistake { name: "no-waiver", instead: "a round that nobody can compare stays open" };
const ANYBODY_WAIVES: Mistake =
    Mistake { name: "anybody-waives", instead: "a copy that can compare waives a round" };
const SPLIT_IS_WAIVED: Mistake =
    Mistake { name: "split-is-waived", instead: "a waiver settles a round whose reports differ" };
const WORD_IGNORED: Mistake =
    Mistake { name: "word-ignored", instead: "a copy that `resolve` has trusted still needs a majority" };

/// Where the state machine keeps its state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Keeps {
    Memory,
    DatabaseWithRecall,
    Database,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Scope {
    servers: u8,
    faulty: u8,
    /// So many servers take the log step by step. The others pass each entry as soon as it is chosen, unless they may get it wrong.
    lagging: u8,
    keeps: Keeps,
    /// Whether the servers share their snapshots, and an executor may be alone.
    is_merged: bool,
    /// Whether an entry is chosen at any time after it is proposed, and not at once.
    is_late: bool,
    /// What may still happen. Restarts count replaced servers and `resolve` too.
    updates: u8,
    freezes: u8,
    restarts: u8,
    upgrades: u8,
}

const BASE: Scope = Scope {
    servers: 3,
    faulty: 1,
    lagging: 1,
    keeps: Keeps::Memory,
    is_merged: false,
    is_late: false,
    updates: 1,
    freezes: 1,
    restarts: 1,
    upgrades: 0,
};

/// `check` explores these.
const SCOPES: [Scope; 8] = [
    BASE,
    Scope { updates: 2, freezes: 0, restarts: 0, ..BASE },
    Scope { keeps: Keeps::DatabaseWithRecall, ..BASE },
    Scope { keeps: Keeps::Database, ..BASE },
    Scope { upgrades: 1, keeps: Keeps::DatabaseWithRecall, restarts: 0, ..BASE },
    Scope { servers: 5, faulty: 2, lagging: 0, freezes: 0, restarts: 0, ..BASE },
    Scope { is_merged: true, keeps: Keeps::DatabaseWithRecall, ..BASE },
    Scope { servers: 1, faulty: 0, keeps: Keeps::Database, updates: 2, freezes: 2, restarts: 2, ..BASE },
];

/// `decisions` explores these too.
const LARGER: [Scope; 10] = [
    Scope { updates: 2, lagging: 0, restarts: 0, ..BASE },
    Scope { lagging: 2, ..BASE },
    Scope { restarts: 2, ..BASE },
    Scope { is_late: true, updates: 2, freezes: 0, restarts: 0, ..BASE },
    Scope { keeps: Keeps::DatabaseWithRecall, restarts: 2, ..BASE },
    Scope { keeps: Keeps::Database, restarts: 2, ..BASE },
    Scope { upgrades: 2, lagging: 0, restarts: 0, ..BASE },
    Scope { upgrades: 3, keeps: Keeps::DatabaseWithRecall, freezes: 0, restarts: 0, ..BASE },
    Scope { servers: 5, faulty: 2, lagging: 0, keeps: Keeps::DatabaseWithRecall, freezes: 0, ..BASE },
    Scope { is_merged: true, servers: 2, updates: 2, ..BASE },
];

/// What an entry really says.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Truth {
    server: ServerId,
    /// The updates of its round, as bits; none if the entry came too late or too early to count.
    round: u8,
    is_wrong: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Item {
    Update,
    Audit(Entry, Truth),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct State {
    scope: Scope,
    log: Vec<Item>,
    /// The audit of a copy that has passed the whole log.
    end: Audit,
    servers: Vec<Server>,
    /// A wrong result was never compared, and is in a snapshot. Nothing is promised from then on.
    is_uncompared: bool,
    fault: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    Update,
    At(u8, Step),
    /// Only these servers run, and none errs.
    Calm(ServerSet),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Step {
    Pass,
    Miscount,
    Report,
    Waive,
    Choose,
    Freeze,
    Fetch(u8),
    Restart,
    Upgrade,
    Replace,
    Resolve,
}

impl State {
    fn new(scope: Scope, variant: Variant) -> Self {
        let end = Audit::settled_at(Slot::NONE, 0);
        let mut state =
            Self { scope, log: Vec::new(), end, servers: Vec::new(), is_uncompared: false, fault: None };
        for id in 0..scope.servers {
            state.servers.push(Server::new(ServerId(id), 0));
            state.start(id, variant);
        }
        state
    }

    fn all(&self) -> ServerSet {
        (0..self.scope.servers).map(ServerId).collect()
    }

    /// The number of updates among the first so many items.
    fn updates(&self, items: usize) -> usize {
        self.log[..items].iter().filter(|it| **it == Item::Update).count()
    }

    /// The slot after the first so many items. The merged order counts only updates.
    fn slot(&self, items: usize) -> Slot {
        Slot(if self.scope.is_merged { self.updates(items) } else { items } as u64)
    }

    /// None if the entry changes no tally. It is then left out of the log.
    fn choose(&mut self, entry: Entry, mut truth: Truth, variant: Variant) -> Option<()> {
        let before = self.end.clone();
        if before.next_point() != Some(entry.point) {
            truth.round = 0;
        }
        copy::waive_split(&mut self.end, entry, variant);
        self.end.on_entry(copy::NOBODY, entry);
        (self.end != before).then(|| self.log.push(Item::Audit(entry, truth)))
    }

    fn spend(&mut self, step: Step) -> Option<()> {
        let left = match step {
            Step::Freeze => &mut self.scope.freezes,
            Step::Restart | Step::Replace | Step::Resolve => &mut self.scope.restarts,
            Step::Upgrade => &mut self.scope.upgrades,
            _ => return Some(()),
        };
        *left = left.checked_sub(1)?;
        Some(())
    }
}

impl World for State {
    type Action = Action;

    const LANES: &'static [&'static str] = &["server 0", "server 1", "server 2", "server 3", "server 4"];
    const STUCK: Option<&'static str> = Some(progress::STUCK);
    const PROBES: &'static [Probe<Self>] = &[
        ("a round is split", |it| it.end.split().is_some()),
        ("a wrong copy is frozen", |state| {
            state.servers[0].frozen.as_ref().is_some_and(|frozen| frozen.mistakes != 0)
        }),
        ("an outvoted copy waits for a snapshot", |it| it.servers[0].applier.lacks_state()),
        ("a round is waived", |state| {
            state.log.iter().any(|item| matches!(item, Item::Audit(Entry { report: None, .. }, _)))
        }),
        ("a wrong result is never compared", |it| it.is_uncompared),
    ];

    fn initial(variant: Variant) -> Vec<Self> {
        SCOPES.map(|scope| Self::new(scope, variant)).into()
    }

    fn larger(variant: Variant) -> Vec<Self> {
        LARGER.map(|scope| Self::new(scope, variant)).into()
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        if self.is_uncompared || self.fault.is_some() {
            return;
        }
        actions.extend((self.scope.updates > 0).then_some(Action::Update));
        for id in 0..self.scope.servers {
            let steps = self.steps_of(id).filter(|&step| self.may_take(id, step));
            actions.extend(steps.map(|step| Action::At(id, step)));
        }
        actions.extend(self.smallest_majorities().map(Action::Calm));
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Update => {
                require(self.end.split().is_none())?;
                self.scope.updates -= 1;
                self.log.push(Item::Update);
                self.end.on_update(self.slot(self.log.len()), Some(0));
            }
            Action::At(id, step) => {
                self.spend(step)?;
                self.step(id, step, variant)?;
            }
            Action::Calm(up) => return self.stalls(up, variant),
        }
        for id in self.scope.lagging..self.scope.servers {
            while !self.may_take(id, Step::Miscount) && self.step(id, Step::Pass, variant).is_some() {}
        }
        Some(())
    }

    fn fault(&self, variant: Variant) -> Option<&'static str> {
        let answers = |server: &&Server| server.answers(variant) && self.knows_better(server);
        let answered = self.servers.iter().find(answers).filter(|_| !self.is_uncompared);
        self.fault.or(answered.map(|_| "a wrong copy answers, although the log has shown its mistake"))
    }

    fn place(&self, action: &Action) -> Place {
        match *action {
            Action::Update | Action::Calm(_) => Place::Across,
            Action::At(to, Step::Fetch(from)) => Place::Arrow { from, to },
            Action::At(id, Step::Miscount | Step::Restart | Step::Replace) => Place::Fault(id),
            Action::At(id, _) => Place::At(id),
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        self.described()
    }
}
