//! Configuration for Redis clients.

use std::fmt::{self, Display, Formatter};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::str::FromStr;

use leasehold_engine::wire::names::{Address, NotAnAddress};
use leasehold_transport::Role;
use ring::digest::{SHA256, SHA256_OUTPUT_LEN, digest};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

/// The PEM files that identify this server to Redis clients.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RedisTls {
    /// The certificate chain.
    pub certificate: PathBuf,
    /// The certificate's private key.
    pub key: PathBuf,
}

/// Which of a Redis connection's pipelined commands take effect in their order. With one group, all do.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum RedisOrder {
    /// All of them.
    #[default]
    Connection,
    /// Those on the same key, as in Redis Cluster. Commands for different groups then run side by side.
    Key,
}

/// Where Redis clients reach a server. A name stays as it is written, because clients compare it with the certificate.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct RedisAddress {
    /// A host name, or an IP address without brackets.
    pub host: String,
    /// The TCP port.
    pub port: u16,
}

impl From<SocketAddr> for RedisAddress {
    fn from(address: SocketAddr) -> Self {
        Self { host: address.ip().to_canonical().to_string(), port: address.port() }
    }
}

impl Display for RedisAddress {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}

impl FromStr for RedisAddress {
    type Err = NotAnAddress;

    fn from_str(text: &str) -> Result<Self, NotAnAddress> {
        let port = text.parse::<Address>()?.port();
        let host = text.rsplit_once(':').map_or(text, |(host, _)| host);
        Ok(Self { host: host.trim_matches(['[', ']']).into(), port })
    }
}

impl<'de> Deserialize<'de> for RedisAddress {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}

/// A client of Redis' protocol.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RedisClient {
    /// The user name; `default` for a client that gives only a password.
    pub name: String,
    /// The SHA-256 of its password.
    #[serde(deserialize_with = "hash")]
    password_sha256: [u8; SHA256_OUTPUT_LEN],
    /// Its permissions.
    pub role: Role,
}

impl RedisClient {
    /// Whether this is its password.
    #[must_use]
    pub fn has_password(&self, password: &[u8]) -> bool {
        digest(&SHA256, password).as_ref() == self.password_sha256
    }
}

fn hash<'de, D: Deserializer<'de>>(deserializer: D) -> Result<[u8; SHA256_OUTPUT_LEN], D::Error> {
    let text = String::deserialize(deserializer)?;
    const_hex::decode_to_array(text).map_err(|_| {
        D::Error::custom("a SHA-256 has 64 hexadecimal digits; `printf %s PASSWORD | sha256sum` prints it")
    })
}
