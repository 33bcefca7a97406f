//! Key configuration and key files.

use std::fmt;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::names::Address;
use leasehold_transport::{
    ClientKeys, Credentials, KeyFileError, PrivateKey, PublicKey, Secret, one_or_more,
};
use serde::de::{self, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// Keys that one peer may have at once: an old and a new one.
const KEYS_MAX: usize = 2;

/// Why a network cannot be secured, or must not be left insecure.
#[derive(Debug, thiserror::Error)]
pub enum SecurityError {
    /// A file cannot be used.
    #[error(transparent)]
    File(#[from] KeyFileError),
    /// A setting that a secure network needs is missing.
    #[error(
        "`{0}` is not given. A cluster needs `key`, `secret` and `server_keys`; `leasehold keygen` makes them. On \
         loopback addresses `insecure = true` needs none"
    )]
    Missing(&'static str),
    /// The number of entries in `server_keys` differs from the number of servers.
    #[error(
        "`server_keys` has {keys} entries for {servers} servers; give each server's public key, in their order"
    )]
    ServerKeys {
        /// Entries.
        keys: usize,
        /// Servers.
        servers: usize,
    },
    /// A peer has no key, or too many.
    #[error("{0} has no public key, or more than two; two are allowed for key rotation")]
    KeyCount(String),
    /// Two public keys have the same prefix.
    #[error("{0} and {1} have public keys with the same prefix; each needs its own key")]
    SharedKey(String, String),
    /// The private key is not the one that the others expect.
    #[error(
        "the key {} is not server {server}'s: its public key is {public}, which `server_keys` does not list for it",
        .path.display()
    )]
    NotMine {
        /// The key's file.
        path: PathBuf,
        /// This server.
        server: u8,
        /// The public key that belongs to the file.
        public: PublicKey,
    },
    /// `insecure` is set on a network that others could reach.
    #[error(
        "`insecure` is for loopback addresses only, and {0} is not one: anybody who can send a datagram there could read \
         and change everything. Make keys with `leasehold keygen`"
    )]
    NotLoopback(Address),
    /// Both keys and `insecure` are set.
    #[error("`insecure` and `{0}` contradict each other; leave one of them out")]
    Contradiction(&'static str),
}

/// The public keys of all servers.
///
/// # Errors
/// Names the server whose key is invalid, and the reason.
pub(crate) fn keys_of_servers<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<ServerKeys>, D::Error> {
    deserializer.deserialize_seq(KeysOfServers)
}

struct KeysOfServers;

impl<'de> Visitor<'de> for KeysOfServers {
    type Value = Vec<ServerKeys>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of the servers' public keys")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut servers = Vec::new();
        loop {
            let of_server =
                |error| de::Error::custom(format!("the entry of server {}: {error}", servers.len()));
            match list.next_element().map_err(of_server)? {
                Some(keys) => servers.push(keys),
                None => return Ok(servers),
            }
        }
    }
}

/// The public keys of one server.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(transparent)]
pub struct ServerKeys(#[serde(deserialize_with = "one_or_more")] pub Vec<PublicKey>);

/// The key settings common to servers and clients.
#[derive(Debug)]
pub(super) struct Security<'a> {
    pub(super) servers: &'a [Address],
    pub(super) server_keys: &'a [ServerKeys],
    /// Our private key file.
    pub(super) key: Option<&'a Path>,
    /// The files of the cluster's secrets.
    pub(super) secrets: &'a [PathBuf],
    /// The authorised clients.
    pub(super) clients: &'a [ClientKeys],
    /// Whether to run without keys.
    pub(super) insecure: bool,
}

impl Security<'_> {
    /// The handshake credentials; none in insecure mode. `server` is our id, or none for a client. `bound` is the address to
    /// bind, if known.
    ///
    /// # Errors
    /// Names the file, setting or address that is wrong.
    pub(super) fn credentials(
        &self,
        server: Option<u8>,
        bound: Option<SocketAddr>,
    ) -> Result<Option<Credentials>, SecurityError> {
        if self.insecure {
            return self.check_open(bound).map(|()| None);
        }
        let path = self.key.ok_or(SecurityError::Missing("key"))?;
        if self.secrets.is_empty() {
            return Err(SecurityError::Missing("secret"));
        }
        if self.server_keys.is_empty() {
            return Err(SecurityError::Missing("server_keys"));
        }
        self.check_keys()?;
        let key = PrivateKey::load(path)?;
        if let Some(server) = server {
            let public = key.public();
            let known = self.server_keys.get(usize::from(server));
            if !known.is_some_and(|known| known.0.contains(&public)) {
                return Err(SecurityError::NotMine { path: path.to_owned(), server, public });
            }
        }
        let secrets = self.secrets.iter().map(|path| Secret::load(path)).collect::<Result<_, _>>()?;
        let servers = self.servers.iter().zip(self.server_keys);
        Ok(Some(Credentials {
            key,
            secrets,
            servers: servers.map(|(address, keys)| (address.ip(), keys.0.clone())).collect(),
            clients: self.clients.to_vec(),
        }))
    }

    /// An insecure network must be reachable from this machine only.
    fn check_open(&self, bound: Option<SocketAddr>) -> Result<(), SecurityError> {
        let bound = bound.map(Address::from);
        if let Some(address) = self.servers.iter().chain(&bound).find(|address| !address.is_loopback()) {
            return Err(SecurityError::NotLoopback(address.clone()));
        }
        let contradiction = [
            ("key", self.key.is_some()),
            ("secret", !self.secrets.is_empty()),
            ("server_keys", !self.server_keys.is_empty()),
            ("clients", !self.clients.is_empty()),
        ];
        match contradiction.iter().find(|(_, given)| *given) {
            Some((what, _)) => Err(SecurityError::Contradiction(what)),
            None => Ok(()),
        }
    }

    fn check_keys(&self) -> Result<(), SecurityError> {
        let (keys, servers) = (self.server_keys.len(), self.servers.len());
        if keys != servers {
            return Err(SecurityError::ServerKeys { keys, servers });
        }
        let of_servers =
            self.server_keys.iter().enumerate().map(|(id, keys)| (format!("server {id}"), &keys.0));
        let of_clients = self.clients.iter().map(|client| (format!("client {}", client.name), &client.key));
        let mut known = std::collections::BTreeMap::new();
        for (name, keys) in of_servers.chain(of_clients) {
            if keys.is_empty() || keys.len() > KEYS_MAX {
                return Err(SecurityError::KeyCount(name));
            }
            for key in keys {
                if let Some(other) = known.insert(key.id(), name.clone()) {
                    return Err(SecurityError::SharedKey(other, name));
                }
            }
        }
        Ok(())
    }
}

impl From<SecurityError> for Error {
    fn from(error: SecurityError) -> Self {
        Self::new(ErrorKind::Invalid, error)
    }
}
