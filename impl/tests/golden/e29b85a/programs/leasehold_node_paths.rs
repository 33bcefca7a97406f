// Every public item of `leasehold_node` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use leasehold_engine::server::{GroupError, SnapshotPolicy, Stopped};
use leasehold_engine::storage::wal::{LogError, SettingsError, TornTail};
use leasehold_node::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, LoadError, NodeConfig, RedisAddress, RedisClient, RedisTls, SecurityError,
    ServerKeys, Warning};
use leasehold_node::frontend::page::{Page, PageError};
use leasehold_node::frontend::redis::{Arguments, Cursors, Frame, RedisError, Request, Session};
use leasehold_node::node::{Applied, Handle, Node, Notice, Pending, StartError};
use spec::{Command, Config, ConfigError, Incarnation, Record, ServerId, Slot};
use std::fmt::{Debug, Display};
use std::net::{SocketAddr};
use std::str::{FromStr};

fn paths() {
    { use leasehold_node::{config, data, exit, frontend, node, refound}; }
    { use leasehold_node::config::{DEFAULT_CLUSTER, DEFAULT_DATAGRAM_BYTES, LoadError, NodeConfig, RedisAddress, RedisClient, RedisTls, SecurityError,
        ServerKeys, Warning, datagram_bytes_between}; }
    { use leasehold_node::node::{Applied, GROUP, Handle, Node, NodeError, Notice, Pending, StartError}; }
}

fn items() {
    { fn f(a: RedisAddress) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + From<SocketAddr> + FromStr { a } }
    { fn f(a: StartError) -> impl Send + Sync + Debug + std::error::Error + Display + From<ConfigError> + From<LogError> + From<SettingsError> + From<GroupError> + From<PageError> + From<RedisError> + From<SecurityError> { a } }
}
