//! A cluster is set up anew with the same id, empty or from a backup, and server 2 is left over from the earlier one. A peer's claim
//! arrives before its history does.

use std::fmt::{self, Display, Formatter};

use spec::internal::lineage::{self, Lineage};
use spec::{Command, Durable, Record, ServerId, Slot, Snapshot};

use super::world::{Decision, Mistake, Probe, Variant, World, explore, require};

pub(super) const DECISION: Decision = Decision {
    name: "lineage",
    handler: "lineage.rs",
    claim: "two histories never mix",
    mistakes: &[LINEAGE_IS_CHECKSUM, SNAPSHOT_WITHOUT_LINEAGE],
    explore: explore::<State>,
};

const LINEAGE_IS_CHECKSUM: Mistake = Mistake {
    name: "lineage-is-checksum",
    instead: "a restored cluster's lineage is the checksum of its backup",
};
const SNAPSHOT_WITHOUT_LINEAGE: Mistake = Mistake {
    name: "snapshot-without-lineage",
    instead: "a server that catches up by a snapshot takes no lineage",
};

/// The nonces of the first sessions, which stand for the two histories.
const EARLIER: u64 = 0x1111_1111_0000_0001;
const NEW: u64 = 0x2222_2222_0000_0002;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Server {
    lineage: Lineage,
    history: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct State {
    /// The checksums of the backups from which the new cluster and the earlier one began.
    backups: [Option<u32>; 2],
    servers: [Server; 3],
    is_mixed: bool,
}

/// How a server takes a peer's history.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum By {
    Log,
    Snapshot,
    /// The handlers ignore the message.
    Nothing,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    Open,
    Take(u8, u8, By),
    Restart(u8),
    Recover(u8),
}

impl State {
    fn learn(&mut self, server: u8, nonce: u64) {
        let base = if self.backups[usize::from(nonce == EARLIER)].is_some() { Slot(10) } else { Slot::NONE };
        let seed = Record::Snapshot(Snapshot { slot: base, ..Snapshot::default() });
        let first = Record::Learnt { slot: base.next(), command: Command::Open { nonce } };
        let server = &mut self.servers[usize::from(server)];
        server.lineage.on_log::<u8>(&Durable::from_iter([seed, first]));
        server.history = Some(nonce);
    }

    fn hears(&mut self, server: u8, peer: u8) -> bool {
        let claim = self.servers[usize::from(peer)].lineage.own();
        let lineage = &mut self.servers[usize::from(server)].lineage;
        lineage.on_claim(ServerId(peer), claim);
        !lineage.is_foreign(ServerId(peer))
    }
}

impl World for State {
    type Action = Action;

    const PROBES: &'static [Probe<Self>] = &[("the leftover server stops", |_, it| {
        it.servers[2].lineage.outvoted_by((0..3).map(ServerId).collect()).is_some()
    })];

    fn initial(variant: Variant) -> Vec<Self> {
        let seed = if variant.is(LINEAGE_IS_CHECKSUM) { u64::from } else { lineage::of_backup };
        let of = |backups: [Option<u32>; 2]| {
            let servers =
                [0, 0, 1].map(|it| Server { lineage: Lineage::new(backups[it].map(seed)), history: None });
            let mut state = Self { backups, servers, is_mixed: false };
            state.learn(2, EARLIER);
            state
        };
        [[None, None], [Some(7), None], [None, Some(7)], [Some(7), Some(7)], [Some(7), Some(8)]]
            .map(of)
            .into()
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        actions.push(Action::Open);
        for server in 0..3 {
            actions.extend([Action::Restart(server), Action::Recover(server)]);
            for peer in (0..3).filter(|&it| it != server) {
                actions.extend([By::Log, By::Snapshot, By::Nothing].map(|by| Action::Take(server, peer, by)));
            }
        }
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Open => {
                require(self.servers[..2].iter().all(|it| it.history.is_none()))?;
                self.learn(0, NEW);
            }
            Action::Take(server, peer, by) => {
                let theirs = self.servers[usize::from(peer)].history?;
                if !self.hears(server, peer) {
                    return Some(());
                }
                let Server { lineage, history } = &mut self.servers[usize::from(server)];
                if by != By::Snapshot || !variant.is(SNAPSHOT_WITHOUT_LINEAGE) {
                    lineage.on_history_from(ServerId(peer));
                }
                self.is_mixed = by != By::Nothing && *history.get_or_insert(theirs) != theirs;
                if by == By::Log {
                    self.learn(server, theirs);
                }
            }
            Action::Restart(server) => {
                let lineage = &mut self.servers[usize::from(server)].lineage;
                *lineage = Lineage::new(lineage.own());
            }
            Action::Recover(server) => {
                require(server > 0)?; // Somebody has to keep the backup.
                self.servers[usize::from(server)] = Server { lineage: Lineage::default(), history: None };
            }
        }
        Some(())
    }

    fn fault(&self, _: Variant) -> Option<&'static str> {
        let is_split = |one: &Server, other: &Server| {
            one.history.is_some()
                && one.history == other.history
                && lineage::are_apart(one.lineage.own(), other.lineage.own())
        };
        if self.servers.iter().any(|one| self.servers.iter().any(|other| is_split(one, other))) {
            return Some("two servers of one history ignore each other");
        }
        self.is_mixed.then_some("a server has taken values of both clusters")
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let [new, earlier] =
            self.backups.map(|it| it.map_or("empty".into(), |sum| format!("from backup {sum}")));
        write!(
            f,
            "Servers 0 and 1 begin {new}. Server 2 has writes of an earlier cluster, which began {earlier}."
        )
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Open => f.write_str("server 0 commits the new cluster's first session"),
            Self::Take(server, peer, By::Log) => write!(f, "server {peer} sends its log to server {server}"),
            Self::Take(server, peer, By::Snapshot) => {
                write!(f, "server {peer} sends its snapshot to server {server}")
            }
            Self::Take(server, peer, By::Nothing) => {
                write!(f, "server {peer} sends a late promise to server {server}")
            }
            Self::Restart(server) => write!(f, "server {server} restarts"),
            Self::Recover(server) => write!(f, "server {server} gets an empty directory"),
        }
    }
}
