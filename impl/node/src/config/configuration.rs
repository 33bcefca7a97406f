//! All of a node's settings: those of [`NodeConfig`], and a few more.

use std::io::{self, Write};
use std::num::NonZeroU16;
use std::path::Path;

use serde::Deserialize;
use toml::de::{DeTable, Deserializer};

use super::{LoadError, NodeConfig, RedisOrder};

/// All of a node's settings, for [`Node::start_configured`](crate::node::Node::start_configured). Read one from a file, or make one
/// from a [`NodeConfig`] with `into()`.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Configuration {
    /// The settings that [`NodeConfig`] has a field for.
    pub base: NodeConfig,
    /// Which of a Redis connection's commands keep their order: all (`connection`), or those on one `key`. Default: `connection`.
    pub redis_order: RedisOrder,
    /// A second port at the address of `redis`, for clients that insist on a Sentinel that is nothing else.
    pub redis_sentinel_port: Option<NonZeroU16>,
    /// Whether bursts of datagrams pass Linux as one packet. Switch it off if a driver loses them. Default: `true`.
    pub udp_offload: bool,
    /// The deprecated `memory_log`. Only a caller that acts on it gets a log in memory; every other gets a durable one.
    #[doc(hidden)]
    pub memory_log: bool,
}

/// The top-level keys of a file that are not [`NodeConfig`]'s, and their values.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Added {
    redis_order: RedisOrder,
    redis_sentinel_port: Option<NonZeroU16>,
    udp_offload: Option<bool>,
    memory_log: bool,
}

const ADDED_KEYS: &[&str] = &["redis_order", "redis_sentinel_port", "udp_offload", "memory_log"];

impl Configuration {
    /// Reads a server's file. Relative paths are resolved against its directory.
    ///
    /// # Errors
    /// Names the file, and the line where it is wrong.
    pub fn load(path: &Path) -> Result<Self, LoadError> {
        let configuration = NodeConfig::read(path)?;
        let base = &configuration.base;
        let missing = [("server", base.is_clients()), ("data", base.data.as_os_str().is_empty())];
        match missing.into_iter().find(|(_, is_missing)| *is_missing) {
            Some((key, _)) => Err(LoadError::NotAServers { path: path.to_owned(), key }),
            None => Ok(configuration),
        }
    }

    /// Drops the settings that [`NodeConfig`] cannot hold, and warns of those that mattered. Refusing them would break released programs.
    pub(super) fn into_base(self, path: &Path) -> NodeConfig {
        // Taken apart, so that a new setting cannot be forgotten here.
        let Self { base, redis_order, redis_sentinel_port, udp_offload, memory_log } = self;
        let is_set: [bool; ADDED_KEYS.len()] =
            [redis_order != RedisOrder::default(), redis_sentinel_port.is_some(), !udp_offload, memory_log];
        for (key, _) in ADDED_KEYS.iter().zip(is_set).filter(|(_, is_set)| *is_set) {
            let remedy = match *key {
                "memory_log" => "The log is on disk; remove the setting",
                _ => "Use `Configuration::load` and `Node::start_configured`",
            };
            let _ = writeln!(
                io::stderr(),
                "warning: {}: `NodeConfig::load` ignores `{key}`. {remedy}",
                path.display()
            );
        }
        base
    }

    /// Parses a file's text. Errors name its lines, whichever type the setting belongs to.
    pub(super) fn parse(text: &str) -> Result<Self, toml::de::Error> {
        let mut base = DeTable::parse(text)?;
        let mut added = base.clone();
        *added.get_mut() = ADDED_KEYS.iter().filter_map(|&key| base.get_mut().remove_entry(key)).collect();
        let parsed = Added::deserialize(Deserializer::from(added))
            .and_then(|added| Ok(Self::of(NodeConfig::deserialize(Deserializer::from(base))?, &added)))
            .and_then(Self::checked);
        parsed.map_err(|mut error| {
            error.set_input(Some(text));
            error
        })
    }

    fn checked(self) -> Result<Self, toml::de::Error> {
        match self.redis_sentinel_port {
            Some(port) if self.base.redis.is_none_or(|redis| redis.port() == port.get()) => {
                Err(serde::de::Error::custom(
                    "`redis_sentinel_port` needs `redis` to be set too, with another port",
                ))
            }
            _ => Ok(self),
        }
    }

    fn of(
        base: NodeConfig,
        &Added { redis_order, redis_sentinel_port, udp_offload, memory_log }: &Added,
    ) -> Self {
        Self { base, redis_order, redis_sentinel_port, udp_offload: udp_offload.unwrap_or(true), memory_log }
    }
}

/// The other settings get their defaults.
impl From<NodeConfig> for Configuration {
    fn from(base: NodeConfig) -> Self {
        Self::of(base, &Added::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SERVERS: &str = "servers = []\n";

    #[test]
    fn a_setting_goes_to_the_type_that_has_it_and_errors_name_the_right_line() {
        let parse =
            |text: &str| Configuration::parse(&format!("{SERVERS}{text}")).map_err(|it| it.to_string());
        let both = parse("window = 7\n 'memory_log' = true # why\nwaiting = 8").unwrap();
        assert_eq!((both.memory_log, both.base.window, both.base.waiting), (true, 7, 8));
        assert!(both.udp_offload && !parse("udp_offload = false").unwrap().udp_offload);
        for other in ["memory_log = false", "# memory_log = true", "data = '''\nmemory_log = true\n'''"] {
            assert!(!parse(other).unwrap().memory_log, "{other}");
        }
        for (text, parts) in [
            ("redis_order = 'slot'", ["line 2", "`connection` or `key`"]),
            ("redis_sentinel_port = 26379", ["`redis_sentinel_port`", "needs `redis`"]),
            ("memory_log = 1", ["line 2", "boolean"]),
            ("memory_log = true\nwindow = true", ["line 3", "window"]),
            ("memory_log = true\nwindows = 1", ["line 3", "unknown field `windows`"]),
            ("[[clients]]\nmemory_log = true", ["line 3", "unknown field `memory_log`"]),
        ] {
            let error = parse(text).unwrap_err();
            assert!(parts.iter().all(|part| error.contains(part)), "{error}");
        }
    }
}
