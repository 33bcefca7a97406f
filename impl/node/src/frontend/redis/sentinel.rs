//! Answers as Redis Sentinel does, so that a client whose server fails finds another.
//!
//! Every server takes writes. So each names itself as the master while it is ready, and a client that knows several
//! servers goes on to the next if one is dead or declines. Some clients ask only once, and then wait for an event. For them a
//! server announces itself whenever another fails.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;

use spec::{ServerId, ServerSet};

use super::resp::{Arguments, Frame, array, bulk, error, map};
use super::table::unknown_subcommand;
use super::task::{Failure, take};
use crate::config::RedisAddress;

/// The name by which clients ask for the master.
const MASTER_NAME: &str = "leasehold";

/// A subcommand of SENTINEL.
#[derive(Clone, Copy, Debug)]
pub(super) enum Query {
    Address,
    Master,
    Masters,
    Replicas,
    Sentinels,
}

impl Query {
    pub(super) fn parse(mut words: Arguments) -> Result<Self, Failure> {
        let subcommand = words.remove(0).to_ascii_lowercase();
        let query = match subcommand.as_slice() {
            b"get-master-addr-by-name" => Self::Address,
            b"master" => Self::Master,
            b"masters" => return take(words, "sentinel|masters").map(|[]| Self::Masters),
            b"replicas" | b"slaves" => Self::Replicas,
            b"sentinels" => Self::Sentinels,
            _ => {
                let known = "SENTINEL GET-MASTER-ADDR-BY-NAME, MASTER, MASTERS, REPLICAS and SENTINELS";
                return Err(unknown_subcommand(&subcommand, known));
            }
        };
        let [name] = take(words, &format!("sentinel|{}", subcommand.escape_ascii()))?;
        if name != MASTER_NAME.as_bytes() {
            return Err(format!("ERR No such master with that name: it is called '{MASTER_NAME}'").into());
        }
        Ok(query)
    }
}

/// The server, as far as Sentinel's answers depend on it.
pub(super) trait Candidate: Debug + Send + Sync {
    /// Why the client that asks should use another server, as words that follow "this server".
    fn declines(&self) -> Option<&'static str>;

    /// The other members whose addresses are known.
    fn others(&self) -> BTreeMap<ServerId, RedisAddress>;

    /// The other servers that a client may be using.
    fn working_peers(&self) -> ServerSet;
}

/// What one connection is told about the servers.
#[derive(Debug)]
pub(super) struct Sentinel {
    server: Arc<dyn Candidate>,
    own: RedisAddress,
    /// Whether the connection is to the port that is only a Sentinel.
    pub(super) has_own_port: bool,
    /// The other servers that have worked since the last event.
    working: ServerSet,
}

impl Sentinel {
    pub(super) fn new(server: Arc<dyn Candidate>, own: RedisAddress, has_own_port: bool) -> Self {
        Self { working: server.working_peers(), server, own, has_own_port }
    }

    /// Whether the connection should be closed. Clients of that port go on to the next Sentinel only if one is down.
    pub(super) fn is_closed(&self) -> bool {
        self.has_own_port && self.server.declines().is_some()
    }

    pub(super) fn answer(&self, query: Query) -> Frame {
        // The others' own ports are not known, and a client of this one has no use for those of the store.
        let others = if self.has_own_port { BTreeMap::new() } else { self.server.others() };
        let master = |flags| {
            let more = [("num-other-sentinels", others.len().to_string()), ("num-slaves", "0".into())];
            map(describe(MASTER_NAME.into(), &self.own, flags).into_iter().chain(more))
        };
        match (query, self.server.declines()) {
            (Query::Replicas, _) => array(Vec::new()),
            (Query::Sentinels, _) => array(
                others
                    .values()
                    .map(|peer| map(describe(format!("{}:{}", peer.host, peer.port), peer, "sentinel")))
                    .collect(),
            ),
            (Query::Address, None) => {
                array(vec![bulk(self.own.host.clone()), bulk(self.own.port.to_string())])
            }
            (Query::Master, None) => master("master"),
            (Query::Masters, None) => array(vec![master("master")]),
            // To make it ask the next server, redis-py needs this flag, and node-redis an error.
            (Query::Masters, Some(_)) => array(vec![master("s_down,master")]),
            (Query::Address | Query::Master, Some(why)) => {
                error(&format!("CLUSTERDOWN this server {why}. Ask another"))
            }
        }
    }

    /// The text of the event `+switch-master`, if another server has failed and this one can take its clients.
    pub(super) fn switch(&mut self) -> Option<String> {
        let working = self.server.working_peers();
        self.working = self.working.union(working);
        let failed =
            self.working.without(working).iter().next().filter(|_| self.server.declines().is_none())?;
        self.working = working;
        let (others, new) = (self.server.others(), &self.own);
        let old = others.get(&failed).unwrap_or(new); // Clients use only the new address.
        Some(format!("{MASTER_NAME} {} {} {} {}", old.host, old.port, new.host, new.port))
    }
}

/// ROLE on the port that is only a Sentinel.
pub(super) fn role() -> Frame {
    array(vec![bulk("sentinel"), array(vec![bulk(MASTER_NAME)])])
}

fn describe(name: String, address: &RedisAddress, flags: &str) -> [(&'static str, String); 4] {
    [
        ("name", name),
        ("ip", address.host.clone()),
        ("port", address.port.to_string()),
        ("flags", flags.into()),
    ]
}
