//! Three real replicas with a cluster's timers and back-off, under steady load. Any of their disks may take three terms for a sync; or
//! proposals and promises take many terms to arrive; or round trips are long; or each proposal is lost once. After any term until it has
//! answered, the leader may die, go deaf, get slow or thin links, or restart as the disks become fast; or any disk may hang, also as its server
//! loses a link. A follower may be catching up for ever, beside any slow disk, or forward requests of which most copies are lost; or each
//! leader's own load makes its links slow; or the leader hands over to a server that needs a snapshot, and may then die. Each setting has
//! one timing.

mod servers;

use std::fmt::{self, Display, Formatter};
use std::hash::{Hash, Hasher};

use servers::{Fault, LAGGARD, Reported, SLOW, Servers, Setting, TERM};

use super::exhaust::explore;
use super::world::{Decision, Mistake, Place, Probe, SearchResult, Task, Variant, World, listed, require};
use crate::sample::{self, After};

pub(super) const DECISION: Decision = Decision {
    name: "patience",
    handler: "extensions/timeouts.rs",
    claim: "a connected majority answers, also if its disks or messages are slow",
    mistakes: &[
        SYNCS_UNKNOWN,
        IDLE_DISK_AWAITED,
        ROUND_TRIPS_UNKNOWN,
        PROPOSAL_UNKNOWN,
        PROMISE_UNKNOWN,
        DEAD_VOTER_COUNTED,
        PROPOSALS_STAY_YOUNG,
        SKIPPED_VOTER_COUNTED,
        OWN_DISK_AWAITED,
        HUNG_VOTER_COUNTED,
        SLOW_LEADER_STAYS,
        CONGESTED_LEADERS_TAKE_TURNS,
        SLOW_HOME_LEADS,
    ],
    explore: |task| {
        let explored = explore::<State>(task);
        let sampled = if explored.states > 0 { State::initial(task.variant()).len() } else { 0 };
        SearchResult {
            sampled,
            samples: "settings with slow disks or links, with one timing each",
            ..explored
        }
    },
};

const SYNCS_UNKNOWN: Mistake =
    Mistake { name: "syncs-unknown", instead: "timeouts do not allow for slow syncs" };
const IDLE_DISK_AWAITED: Mistake =
    Mistake { name: "idle-disk-awaited", instead: "a slow sync puts off elections long after it has ended" };
const ROUND_TRIPS_UNKNOWN: Mistake =
    Mistake { name: "round-trips-unknown", instead: "timeouts do not allow for long round trips" };
const PROPOSAL_UNKNOWN: Mistake =
    Mistake { name: "proposal-unknown", instead: "a leader stalls while its proposal is arriving" };
const PROMISE_UNKNOWN: Mistake =
    Mistake { name: "promise-unknown", instead: "a server stands while its promise is arriving" };
const DEAD_VOTER_COUNTED: Mistake = Mistake {
    name: "dead-voter-counted",
    instead: "a leader withholds proposals from the only voter that is up",
};
const PROPOSALS_STAY_YOUNG: Mistake =
    Mistake { name: "proposals-stay-young", instead: "a leader takes each proposal for too young to repeat" };
const SKIPPED_VOTER_COUNTED: Mistake = Mistake {
    name: "skipped-voter-counted",
    instead: "a leader expects a quick vote of a server that gets no proposals",
};
const OWN_DISK_AWAITED: Mistake = Mistake {
    name: "own-disk-awaited",
    instead: "a leader waits for its own hung disk although the others may have a quorum",
};
const HUNG_VOTER_COUNTED: Mistake = Mistake {
    name: "hung-voter-counted",
    instead: "a leader withholds proposals from a voter that lags, and waits for a hung disk",
};
const SLOW_LEADER_STAYS: Mistake = Mistake {
    name: "slow-leader-stays",
    instead: "a leader waits for its slow links although the others have a near quorum",
};
const CONGESTED_LEADERS_TAKE_TURNS: Mistake = Mistake {
    name: "congested-leaders-take-turns",
    instead: "a leader hands over each time that its own load makes its links slow",
};
const SLOW_HOME_LEADS: Mistake = Mistake {
    name: "slow-home-leads",
    instead: "a leader gives way to the group's home server although that has slow links",
};

const STUCK: &str =
    "no leader has answered both requests and reads, long after the delays would have allowed it";

const HOME: &str = "; it is the group's home, to which other leaders may hand over";

/// To tell a delay from a livelock, a run that has failed goes on for so many times its deadline.
const DIAGNOSIS_DEADLINES: i64 = 10;

#[derive(Clone)]
struct State {
    cluster: Servers,
    /// Since the start or the fault.
    terms: u8,
    /// The disks, before a restart made them fast.
    began_with: [i64; 3],
}

#[derive(Clone, PartialEq, Debug)]
enum Action {
    /// With the servers' roles at its beginning, in words.
    Term(String),
    Fail(u8, Fault),
}

impl State {
    /// All that determines a state.
    fn history(&self) -> impl Eq + Hash + use<> {
        (self.cluster.setting, self.cluster.fault, self.cluster.failed_at, self.terms, self.began_with)
    }

    /// Without delays, that is the fault budget at the default lease. A laggard that leads may take half, since it can be made to stand again.
    fn deadline(&self) -> i64 {
        if self.cluster.setting.has_laggard {
            return 4;
        }
        let Setting { syncs, latency, transfer, renewals, is_one_behind, is_congested, .. } =
            self.cluster.setting;
        // Slow links count only if the others have no quorum within the limit of `lease_ms`.
        let is_slow = matches!(self.cluster.fault, Some((_, Fault::Slow | Fault::Thin)));
        let are_needed = is_congested || is_slow && (is_one_behind || 2 * latency > TERM / renewals);
        let (latency, transfer) = if are_needed { SLOW } else { (latency, transfer) };
        8 + (16 * (syncs.into_iter().max().unwrap_or(0) + 2 * (latency - 1)) + 6 * transfer) / TERM
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.history() == other.history()
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.history().hash(hasher);
    }
}

impl fmt::Debug for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} terms have passed; {}", self.terms, self.cluster.roles())
    }
}

impl World for State {
    type Action = Action;

    const STUCK: Option<&'static str> = Some(STUCK);
    const PROBES: &'static [Probe<Self>] = &[("slow disks answer after a fail-over", |state| {
        state.cluster.setting.syncs == [3 * TERM; 3]
            && state.cluster.fault.is_some()
            && state.cluster.has_answered()
    })];

    fn initial(variant: Variant) -> Vec<Self> {
        let fast = Setting {
            syncs: [0; 3],
            latency: 1,
            transfer: 0,
            renewals: 3,
            is_one_behind: false,
            is_lossy: false,
            is_forwarded: false,
            is_congested: false,
            has_laggard: false,
        };
        let disks =
            (0..8).map(|slow| Setting { syncs: [0, 1, 2].map(|it| (slow >> it & 1) * 3 * TERM), ..fast });
        let behind = [[3, 0, 0], [0, 3, 0], [0, 0, 3]].map(|terms| Setting {
            syncs: terms.map(|it| it * TERM),
            is_one_behind: true,
            ..fast
        });
        let others = [
            Setting { is_forwarded: true, ..fast },
            Setting { transfer: 8 * TERM, ..fast },
            Setting { latency: TERM, ..fast },
            Setting { latency: TERM / 8, renewals: TERM, ..fast },
            Setting { is_one_behind: true, ..fast },
            Setting { is_lossy: true, ..fast },
            Setting { is_congested: true, ..fast },
            Setting { has_laggard: true, ..fast },
        ];
        let reported = Reported {
            syncs: !variant.is(SYNCS_UNKNOWN),
            idle_disks: !variant.is(IDLE_DISK_AWAITED),
            round_trips: !variant.is(ROUND_TRIPS_UNKNOWN),
            proposals: !variant.is(PROPOSAL_UNKNOWN),
            promises: !variant.is(PROMISE_UNKNOWN),
            who_votes: !variant.is(DEAD_VOTER_COUNTED),
            retries: !variant.is(PROPOSALS_STAY_YOUNG),
            skipped: !variant.is(SKIPPED_VOTER_COUNTED),
            finished_syncs: !variant.is(OWN_DISK_AWAITED),
            hung_voters: !variant.is(HUNG_VOTER_COUNTED),
            links: !variant.is(SLOW_LEADER_STAYS),
            handovers: !variant.is(CONGESTED_LEADERS_TAKE_TURNS),
            slow_homes: !variant.is(SLOW_HOME_LEADS),
        };
        disks
            .chain(others)
            .chain(behind)
            .map(|setting| Self {
                cluster: Servers::new(setting, reported),
                terms: 0,
                began_with: setting.syncs,
            })
            .collect()
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        actions.push(Action::Term(self.cluster.roles()));
        let leader = self.cluster.highest();
        if self.cluster.fault.is_none() && self.cluster.setting.has_laggard {
            actions.extend(leader.filter(|&it| it != LAGGARD.0).into_iter().flat_map(|server| {
                [Fault::LaggardLeads, Fault::LaggardInherits].map(|fault| Action::Fail(server, fault))
            }));
        } else if self.cluster.fault.is_none() {
            actions.extend(leader.into_iter().flat_map(|server| {
                [Fault::Dead, Fault::Deaf, Fault::Restart, Fault::Slow, Fault::Thin]
                    .map(|fault| Action::Fail(server, fault))
            }));
            actions.extend((0..3).flat_map(|server| {
                [Fault::Hung, Fault::HungAndCut].map(|fault| Action::Fail(server, fault))
            }));
        }
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        require(self.fault(variant).is_none())?;
        match action {
            Action::Term(_) => {
                require(!self.cluster.has_answered())?;
                self.cluster.pass_term();
                self.terms += 1;
            }
            Action::Fail(server, fault) => {
                self.cluster.fail(server, fault);
                self.terms = 0;
            }
        }
        Some(())
    }

    fn fault(&self, _: Variant) -> Option<&'static str> {
        (i64::from(self.terms) >= self.deadline() && !self.cluster.has_answered()).then_some(STUCK)
    }

    fn place(&self, action: &Action) -> Place {
        match *action {
            Action::Term(_) => Place::Across,
            Action::Fail(server, _) => Place::Fault(server),
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        Vec::new() // The events have the servers.
    }

    fn events(&self, action: &Action, task: Task<'_>) -> Vec<(sample::Step, After)> {
        let (mut next, Some(describe)) = (self.clone(), task.describe) else { return Vec::new() };
        next.cluster.record(describe);
        next.take(action.clone(), task.variant());
        next.cluster.events
    }

    fn diagnosis(&self) -> Option<String> {
        let (mut later, deadline) = (self.cluster.clone(), self.deadline());
        later.record(|_, _| String::new());
        let more = DIAGNOSIS_DEADLINES * deadline;
        for term in 1..=more {
            later.pass_term();
            if later.has_answered() {
                return Some(format!(
                    "This is a delay, and no livelock: {deadline} terms are allowed, and {} are needed",
                    deadline + term
                ));
            }
        }
        let committed = later.committed() - self.cluster.committed();
        let (elections, verdict) = match later.events.iter().filter(|(step, _)| step.attempts()).count() {
            0 => ("no election".into(), "a stall"),
            count => (format!("{count} elections"), "a livelock"),
        };
        Some(format!(
            "This is {verdict}: {more} further terms bring {elections} and {committed} committed slots, and still no leader that answers both"
        ))
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Setting {
            syncs,
            latency,
            transfer,
            renewals,
            is_one_behind,
            is_lossy,
            is_forwarded,
            is_congested,
            has_laggard,
        } = self.cluster.setting;
        write!(
            f,
            "A lease term has {TERM} ticks and {renewals} renewals. The three servers' syncs take {} ticks.\n\
             A message takes {latency}, and {transfer} more if it has a value. One that rests on a write leaves after the sync.{}{}{}{}{}",
            listed(syncs),
            if has_laggard {
                " Server 0 gets no commits and no snapshot, and no proposals before a hand-over."
            } else {
                ""
            },
            if is_congested { " Each leader's load makes its links slow." } else { "" },
            if is_one_behind { " A follower is catching up." } else { "" },
            if is_lossy { " The first copy of each proposal is lost." } else { "" },
            if is_forwarded {
                " A follower forwards the requests, and the first two copies of each are lost."
            } else {
                ""
            }
        )
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Term(roles) => write!(f, "a term begins: {roles}"),
            Self::Fail(server, Fault::Dead) => write!(f, "server {server} dies"),
            Self::Fail(server, Fault::Deaf) => write!(f, "server {server} goes deaf"),
            Self::Fail(server, Fault::Slow) => write!(f, "the links of server {server} become slow{HOME}"),
            Self::Fail(server, Fault::Thin) => write!(f, "the links of server {server} become thin{HOME}"),
            Self::Fail(server, Fault::LaggardLeads) => {
                write!(f, "the logs are trimmed, and server {server} hands over to server {LAGGARD}")
            }
            Self::Fail(server, Fault::LaggardInherits) => {
                write!(f, "the logs are trimmed, and server {server} hands over to server {LAGGARD} and dies")
            }
            Self::Fail(server, Fault::Hung) => write!(f, "the disk of server {server} hangs"),
            Self::Fail(server, Fault::HungAndCut) => {
                write!(f, "the disk of server {server} hangs, and its link to the next server is cut")
            }
            Self::Fail(server, Fault::Restart) => {
                write!(f, "server {server} restarts, and all disks are fast from now on")
            }
        }
    }
}
