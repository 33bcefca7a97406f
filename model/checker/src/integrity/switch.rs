//! Three founders and one log, which stands for Paxos. Each server runs this release or the last, and may be upgraded or restarted.
//! Servers hear of each other and apply the log at any time, and a proposal may be lost when another server takes over.

use std::fmt::{self, Display, Formatter};

use spec::internal::switch::{Facts, Stage, listens};
use spec::{ServerId, ServerSet};

use super::exhaust::explore;
use super::world::{Decision, Mistake, Place, Probe, Variant, World, listed, require};

pub(super) const DECISION: Decision = Decision {
    name: "switch",
    handler: "integrity/switch.rs",
    claim: "the switch follows the last upgrade of a used cluster, and precedes every bundle and a new cluster's first update",
    mistakes: &[LAGGING_LEADER_SWITCHES, FIRST_UPDATE_NOT_HELD, SILENT_PEER_UPGRADED, BUNDLE_BEFORE_SWITCH],
    explore: explore::<State>,
};

const LAGGING_LEADER_SWITCHES: Mistake = Mistake {
    name: "lagging-leader-switches",
    instead: "a leader proposes the switch before it has applied the log",
};
const FIRST_UPDATE_NOT_HELD: Mistake =
    Mistake { name: "first-update-not-held", instead: "a new cluster's updates do not wait for the switch" };
const SILENT_PEER_UPGRADED: Mistake =
    Mistake { name: "silent-peer-upgraded", instead: "a peer that was not heard counts as upgraded" };
const BUNDLE_BEFORE_SWITCH: Mistake =
    Mistake { name: "bundle-before-switch", instead: "a server proposes bundles as soon as it is upgraded" };

const SERVERS: [ServerId; 3] = [ServerId(0), ServerId(1), ServerId(2)];
/// The handler sees only whether a log has an update, so one stands for any number.
const UPDATES: usize = 1;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Entry {
    Update,
    Switch,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
struct Server {
    applied: usize,
    heard: ServerSet,
    upgraded: ServerSet,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct State {
    /// The servers that run this release, and whether all have from the beginning.
    upgraded: ServerSet,
    is_new: bool,
    servers: [Server; 3],
    leader: ServerId,
    log: Vec<Entry>,
    /// What is proposed and not chosen yet.
    open: Vec<Entry>,
    fault: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Action {
    Hear(ServerId, ServerId),
    Upgrade(ServerId),
    Apply(ServerId),
    Update(ServerId),
    Bundle(ServerId),
    Switch,
    Choose(usize),
    Lead(ServerId),
}

impl State {
    fn at(&mut self, server: ServerId) -> &mut Server {
        &mut self.servers[usize::from(server.0)]
    }

    fn facts(&self, me: ServerId, variant: Variant) -> Facts {
        let Server { applied, heard, upgraded } = self.servers[usize::from(me.0)];
        let stage = |entry: &Entry| if *entry == Entry::Switch { Stage::Switched } else { Stage::Earlier };
        let peers: ServerSet = SERVERS.into_iter().filter(|&server| server != me).collect();
        let silent = if variant.is(SILENT_PEER_UPGRADED) { peers.without(heard) } else { ServerSet::EMPTY };
        let furthest = self.log[..applied].iter().map(stage).max().unwrap_or_default();
        Facts { furthest, has_log: true, peers, heard, upgraded: upgraded.union(silent) }
    }

    fn count(&self, entry: Entry) -> usize {
        self.log.iter().chain(&self.open).filter(|&&other| other == entry).count()
    }
}

impl World for State {
    type Action = Action;

    const PROBES: &'static [Probe<Self>] = &[
        ("a used cluster switches", |state| state.log.starts_with(&[Entry::Update, Entry::Switch])),
        ("a new cluster takes an update while a founder is unheard", |state| {
            state.is_new
                && state.log.contains(&Entry::Update)
                && state.servers.iter().all(|server| !server.heard.contains(SERVERS[2]))
        }),
        ("a founder of the last release is ignored", |state| {
            let leader = state.facts(state.leader, Variant(None));
            !listens(leader.furthest, state.upgraded.contains(SERVERS[2]))
        }),
    ];

    fn initial(_: Variant) -> Vec<Self> {
        let cluster = |upgraded: usize| Self {
            upgraded: SERVERS.into_iter().take(upgraded).collect(),
            is_new: upgraded == SERVERS.len(),
            servers: Default::default(),
            leader: SERVERS[0],
            log: Vec::new(),
            open: Vec::new(),
            fault: None,
        };
        [0, SERVERS.len()].map(cluster).into()
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        for me in SERVERS {
            actions.extend([
                Action::Upgrade(me),
                Action::Apply(me),
                Action::Update(me),
                Action::Bundle(me),
                Action::Lead(me),
            ]);
            actions.extend(SERVERS.into_iter().filter(|&peer| peer != me).map(|peer| Action::Hear(me, peer)));
        }
        actions.extend((0..self.open.len()).map(Action::Choose).chain([Action::Switch]));
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Hear(me, peer) => {
                require(self.upgraded.contains(me))?;
                let is_upgraded = self.upgraded.contains(peer);
                self.at(me).heard.insert(peer);
                if is_upgraded {
                    self.at(me).upgraded.insert(peer);
                }
            }
            Action::Upgrade(me) => {
                self.upgraded.insert(me);
                *self.at(me) = Server::default();
            }
            Action::Apply(me) => self.at(me).applied = self.log.len(),
            Action::Update(me) => {
                let facts = self.facts(me, variant);
                let holds = self.upgraded.contains(me) && facts.holds_updates(facts.furthest);
                require(
                    self.count(Entry::Update) < UPDATES && (!holds || variant.is(FIRST_UPDATE_NOT_HELD)),
                )?;
                self.open.push(Entry::Update);
            }
            Action::Bundle(me) => {
                let is_allowed =
                    self.facts(me, variant).furthest.allows_bundles() || variant.is(BUNDLE_BEFORE_SWITCH);
                require(self.upgraded.contains(me) && is_allowed && self.count(Entry::Update) < UPDATES)?;
                if !self.log.contains(&Entry::Switch) {
                    self.fault =
                        Some("a bundle is proposed while a server of the last release may be listened to");
                }
                self.open.push(Entry::Update);
            }
            Action::Switch => {
                let facts = self.facts(self.leader, variant);
                let has_caught_up = self.at(self.leader).applied == self.log.len();
                require(self.upgraded.contains(self.leader) && self.count(Entry::Switch) == 0)?;
                require(
                    facts.proposes(facts.furthest, has_caught_up || variant.is(LAGGING_LEADER_SWITCHES)),
                )?;
                if self.log.contains(&Entry::Update) && self.upgraded.len() < 3 {
                    self.fault = Some("a used cluster switches before its last upgrade");
                }
                self.open.push(Entry::Switch);
            }
            Action::Choose(place) => {
                self.log.push(self.open.remove(place));
                if self.is_new && self.log[0] != Entry::Switch {
                    self.fault = Some("a new cluster has an update before its switch");
                }
            }
            Action::Lead(me) => (self.leader, self.open) = (me, Vec::new()),
        }
        Some(())
    }

    fn fault(&self, _: Variant) -> Option<&'static str> {
        self.fault
    }

    fn place(&self, action: &Action) -> Place {
        match *action {
            Action::Hear(me, peer) => Place::Arrow { from: peer.0, to: me.0 },
            Action::Upgrade(me) => Place::Fault(me.0),
            Action::Apply(me) | Action::Update(me) | Action::Bundle(me) | Action::Lead(me) => Place::At(me.0),
            Action::Switch => Place::At(self.leader.0),
            Action::Choose(_) => Place::Across,
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        let entries = |all: &[Entry]| {
            listed(all.iter().map(|&it| if it == Entry::Switch { "the switch" } else { "an update" }))
        };
        let server = |(me, Server { applied, heard, upgraded }): (ServerId, Server)| {
            let release = if self.upgraded.contains(me) { "this" } else { "the last" };
            let role = if me == self.leader { "Leads" } else { "Follows" };
            let words = format!(
                "{role}, and runs {release} release. Entries applied: {applied}. Servers heard: {}. Known to be upgraded: {}.",
                listed(heard.iter()),
                listed(upgraded.iter())
            );
            (format!("server {me}"), words)
        };
        let log = format!("Chosen: {}. Proposed: {}.", entries(&self.log), entries(&self.open));
        SERVERS.into_iter().zip(self.servers).map(server).chain([("the log".into(), log)]).collect()
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let release = if self.is_new { "this release" } else { "the last release" };
        write!(f, "Three servers of {release} have an empty log. Server 0 leads.")
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hear(me, peer) => write!(f, "server {me} hears server {peer}"),
            Self::Upgrade(me) => write!(f, "server {me} restarts with this release"),
            Self::Apply(me) => write!(f, "server {me} applies the log"),
            Self::Update(me) => write!(f, "server {me} passes a client's update on"),
            Self::Bundle(me) => write!(f, "server {me} proposes a bundle"),
            Self::Switch => f.write_str("the leader proposes the switch"),
            Self::Choose(place) => write!(f, "open proposal {place} is chosen"),
            Self::Lead(me) => write!(f, "server {me} takes over, and the open proposals are lost"),
        }
    }
}
