//! What the server says about itself: INFO, CONFIG GET and ROLE.

use std::collections::BTreeMap;

use super::client::REDIS_VERSION;
use super::limits::{IDLE_TIMEOUT, KEEP_ALIVE};
use super::pattern;
use super::resp::{Arguments, Frame, array, bulk, is, map, number};
use super::table::unknown_subcommand;
use super::task::{Failure, wrong_arity};
use crate::descriptors::Connections;

/// The sections that INFO was asked for.
#[derive(Debug)]
pub(super) struct Sections(pub(super) Arguments);

impl Sections {
    fn has(&self, section: &str) -> bool {
        let names = [section, "all", "default", "everything"];
        self.0.is_empty() || self.0.iter().any(|asked| names.iter().any(|name| is(asked, name)))
    }

    pub(super) fn needs_store(&self) -> bool {
        self.has("Keyspace")
    }

    /// `keys` is how many keys there are, and how many of them expire; none if the store did not say. INFO answers even then,
    /// because some clients do not use a connection until it has.
    pub(super) fn reply(&self, keys: Option<(u64, Option<u64>)>) -> Frame {
        let server = server_section("standalone");
        let keyspace = keys.map(|keys| match keys {
            (0, _) => String::new(),
            (keys, Some(expiring)) => format!("db0:keys={keys},expires={expiring},avg_ttl=0\r\n"),
            (keys, None) => format!("db0:keys={keys}\r\n"),
        });
        let sections = [
            ("Server", Some(server.as_str())),
            ("Persistence", Some("loading:0\r\naof_enabled:1\r\n")),
            ("Replication", Some("role:master\r\nconnected_slaves:0\r\n")),
            ("Cluster", Some("cluster_enabled:0\r\n")),
            ("Keyspace", keyspace.as_deref()),
        ];
        let asked = sections.into_iter().filter(|(name, _)| self.has(name));
        let texts: Vec<_> =
            asked.filter_map(|(name, fields)| Some(format!("# {name}\r\n{}", fields?))).collect();
        bulk(texts.join("\r\n"))
    }
}

fn server_section(mode: &str) -> String {
    let version = env!("CARGO_PKG_VERSION");
    format!(
        "server_name:leasehold\r\nleasehold_version:{version}\r\nredis_version:{REDIS_VERSION}\r\nredis_mode:{mode}\r\n"
    )
}

/// INFO on the port that is only a Sentinel.
pub(super) fn of_sentinel() -> Frame {
    bulk(format!("# Server\r\n{}", server_section("sentinel")))
}

/// Every server takes writes, so each is a master without replicas.
pub(super) fn role() -> Frame {
    array(vec![bulk("master"), number(0), array(Vec::new())])
}

/// CONFIG GET, for those of Redis' settings that have a true value here.
pub(super) fn config(mut words: Arguments) -> Result<Frame, Failure> {
    let subcommand = words.remove(0);
    if !is(&subcommand, "GET") {
        return Err(unknown_subcommand(&subcommand, "only CONFIG GET: a server's configuration is a file"));
    }
    if words.is_empty() {
        return Err(Failure::Rejected(wrong_arity("config|get")));
    }
    let settings = [
        ("appendfsync", "always".to_owned()),
        ("appendonly", "yes".into()),
        ("databases", "1".into()),
        ("maxclients", Connections::of_this_process().redis.to_string()),
        ("maxmemory-policy", "noeviction".into()),
        ("save", String::new()),
        ("tcp-keepalive", KEEP_ALIVE.as_secs().to_string()),
        ("timeout", IDLE_TIMEOUT.as_secs().to_string()),
    ];
    let mut found = BTreeMap::new();
    for asked in words {
        let asked = pattern::check(asked.to_ascii_lowercase())?;
        found.extend(settings.iter().filter(|(name, _)| pattern::matches(&asked, name.as_bytes())).cloned());
    }
    Ok(map(found))
}
