//! Configuration for Redis clients.

use std::path::PathBuf;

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
    let mut hash = [0; SHA256_OUTPUT_LEN];
    let is_hex = text.len() == 2 * hash.len() && text.bytes().all(|digit| digit.is_ascii_hexdigit());
    if !is_hex {
        return Err(D::Error::custom(
            "a SHA-256 has 64 hexadecimal digits; `printf %s PASSWORD | sha256sum` prints it",
        ));
    }
    for (byte, digits) in hash.iter_mut().zip(text.as_bytes().chunks(2)) {
        let digits = std::str::from_utf8(digits).map_err(D::Error::custom)?;
        *byte = u8::from_str_radix(digits, 16).map_err(D::Error::custom)?;
    }
    Ok(hash)
}
