//! A node's configuration. Now `leasehold::config`.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use leasehold::config::{self as current, SecurityError, ServerKeys};
pub use leasehold::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, Warning};
pub use leasehold::kv::GROUPS_MAX;
use leasehold::names::Address;
use leasehold::server::SnapshotPolicy;
use leasehold_transport::{ClientKeys, Credentials};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use spec::{Config, ConfigError};
use thiserror::Error;

const TOO_NEW: &str = "it has a host name, or one of `founders`, `trace`, `page_store` and the `redis` settings, which the deprecated \
     library `cluster` would ignore. Remove them, or use the library `leasehold`";

/// A node's configuration. [`leasehold::config::NodeConfig`] explains the fields, and has their defaults.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "they are explained once")]
pub struct NodeConfig {
    pub cluster: u64,
    pub server: u8,
    pub data: PathBuf,
    pub servers: Vec<SocketAddr>,
    pub listen: Option<SocketAddr>,
    pub lease_ms: u32,
    pub renew_ms: Option<u32>,
    pub drift_ppm: u32,
    pub phase1_quorum: Option<u8>,
    pub phase2_quorum: Option<u8>,
    pub groups: u16,
    pub window: usize,
    pub window_bytes: usize,
    pub waiting: usize,
    pub sessions: usize,
    pub datagram_bytes: Option<usize>,
    pub snapshot_slots: u64,
    pub snapshot_bytes: u64,
    pub page: Option<SocketAddr>,
    pub page_public: bool,
    pub page_hosts: Vec<String>,
    pub key: Option<PathBuf>,
    pub secret: Vec<PathBuf>,
    pub server_keys: Vec<ServerKeys>,
    pub clients: Vec<ClientKeys>,
    /// Keep the log in memory, for measuring: nothing is durable, and the server must never run again.
    pub memory_log: bool,
    pub insecure: bool,
}

/// Why a configuration cannot be used.
#[derive(Debug, Error)]
pub enum LoadError {
    /// The file cannot be read.
    #[error("configuration {}: {source}", .path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// The file is no configuration. The message names line and column.
    #[error("configuration {}: {source}", .path.display())]
    Parse {
        /// The file.
        path: PathBuf,
        /// Where and why.
        source: Box<toml::de::Error>,
    },
}

/// The maximum datagram size for these servers.
#[must_use]
pub fn datagram_bytes_between(servers: &[SocketAddr]) -> usize {
    current::datagram_bytes_between(&servers.iter().copied().map(Address::from).collect::<Vec<_>>())
}

impl NodeConfig {
    /// A configuration with the defaults and without keys: `insecure`, and so refused on any address but loopback.
    #[must_use]
    pub fn new(server: u8, data: PathBuf, servers: Vec<SocketAddr>) -> Self {
        Self::part_of(&current::NodeConfig::new(server, data, servers), false)
    }

    /// Reads a server's file. Relative paths are resolved against its directory.
    ///
    /// # Errors
    /// Names the file, and the line where it is wrong.
    pub fn load(path: &Path) -> Result<Self, LoadError> {
        let unusable = |reason: &str| LoadError::Parse {
            path: path.to_owned(),
            source: Box::new(toml::de::Error::custom(reason)),
        };
        #[allow(deprecated)]
        match current::NodeConfig::load_with_memory_log(path) {
            Ok((config, memory_log)) => Self::all_of(&config, memory_log).map_err(unusable),
            Err(current::LoadError::Read { path, source }) => Err(LoadError::Read { path, source }),
            Err(current::LoadError::Parse { path, source }) => Err(LoadError::Parse { path, source }),
            Err(current::LoadError::NotAServers { key, .. }) => {
                Err(unusable(&format!("missing field `{key}`")))
            }
            Err(current::LoadError::Founders { .. }) => Err(unusable(TOO_NEW)),
        }
    }

    /// The maximum datagram size: as configured, or else chosen to suit the servers' addresses.
    #[must_use]
    pub fn datagram_bytes(&self) -> usize {
        self.current().datagram_bytes()
    }

    /// When snapshots are taken.
    #[must_use]
    pub fn snapshots(&self) -> SnapshotPolicy {
        self.current().snapshots()
    }

    /// The address to bind; none if this server is not in `servers`.
    #[must_use]
    pub fn bind_address(&self) -> Option<SocketAddr> {
        self.current().bind_address()
    }

    /// This server's handshake credentials; none in insecure mode. They no longer hold the number of starts.
    ///
    /// # Errors
    /// Names what is missing or wrong, and where.
    pub fn credentials(&self, _boots: u64) -> Result<Option<Credentials>, SecurityError> {
        self.current().credentials()
    }

    /// The same for a client whose private key is in the file `key`.
    ///
    /// # Errors
    /// As [`Self::credentials`].
    pub fn client_credentials(&self, key: Option<&Path>) -> Result<Option<Credentials>, SecurityError> {
        Ok(self.current().destination(key)?.credentials)
    }

    /// The configuration for the handlers.
    ///
    /// # Errors
    /// Names the first requirement that does not hold.
    pub fn protocol(&self) -> Result<Config, ConfigError> {
        self.current().protocol()
    }

    /// Warnings about unwise settings.
    #[must_use]
    pub fn warnings(&self) -> Vec<Warning> {
        self.current().warnings()
    }

    fn current(&self) -> current::NodeConfig {
        self.into()
    }

    /// Fails if a setting would be lost: a server that ignored `founders` would count other quorums than its peers.
    fn all_of(config: &current::NodeConfig, memory_log: bool) -> Result<Self, &'static str> {
        let part = Self::part_of(config, memory_log);
        if part.current() == *config { Ok(part) } else { Err(TOO_NEW) }
    }

    fn part_of(config: &current::NodeConfig, memory_log: bool) -> Self {
        Self {
            servers: config.servers.iter().filter_map(Address::ip).collect(),
            memory_log,
            cluster: config.cluster,
            server: config.server,
            data: config.data.clone(),
            listen: config.listen,
            lease_ms: config.lease_ms,
            renew_ms: config.renew_ms,
            drift_ppm: config.drift_ppm,
            phase1_quorum: config.phase1_quorum,
            phase2_quorum: config.phase2_quorum,
            groups: config.groups,
            window: config.window,
            window_bytes: config.window_bytes,
            waiting: config.waiting,
            sessions: config.sessions,
            datagram_bytes: config.datagram_bytes,
            snapshot_slots: config.snapshot_slots,
            snapshot_bytes: config.snapshot_bytes,
            page: config.page,
            page_public: config.page_public,
            page_hosts: config.page_hosts.clone(),
            key: config.key.clone(),
            secret: config.secret.clone(),
            server_keys: config.server_keys.clone(),
            clients: config.clients.clone(),
            insecure: config.insecure,
        }
    }
}

/// Without `memory_log`.
impl From<&NodeConfig> for current::NodeConfig {
    fn from(config: &NodeConfig) -> Self {
        Self {
            cluster: config.cluster,
            listen: config.listen,
            lease_ms: config.lease_ms,
            renew_ms: config.renew_ms,
            drift_ppm: config.drift_ppm,
            phase1_quorum: config.phase1_quorum,
            phase2_quorum: config.phase2_quorum,
            groups: config.groups,
            window: config.window,
            window_bytes: config.window_bytes,
            waiting: config.waiting,
            sessions: config.sessions,
            datagram_bytes: config.datagram_bytes,
            snapshot_slots: config.snapshot_slots,
            snapshot_bytes: config.snapshot_bytes,
            page: config.page,
            page_public: config.page_public,
            page_hosts: config.page_hosts.clone(),
            key: config.key.clone(),
            secret: config.secret.clone(),
            server_keys: config.server_keys.clone(),
            clients: config.clients.clone(),
            insecure: config.insecure,
            ..Self::new(config.server, config.data.clone(), config.servers.clone())
        }
    }
}

impl<'de> Deserialize<'de> for NodeConfig {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        struct Settings {
            #[serde(default)]
            memory_log: bool,
            #[serde(flatten)]
            others: toml::Table,
        }
        let Settings { memory_log, others } = Settings::deserialize(deserializer)?;
        if let Some(missing) = ["server", "data"].into_iter().find(|&key| !others.contains_key(key)) {
            return Err(D::Error::missing_field(missing));
        }
        Self::all_of(&others.try_into().map_err(D::Error::custom)?, memory_log).map_err(D::Error::custom)
    }
}
