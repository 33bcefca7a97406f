//! Why a node could not start.

use std::io;
use std::net::SocketAddr;

use leasehold_engine::reason::Reason;
use leasehold_engine::server::GroupError;
use leasehold_engine::storage::wal::{LogError, SettingsError};
use spec::ConfigError;
use thiserror::Error;

use crate::config::SecurityError;
use crate::exit::Exit;
use crate::frontend::page::PageError;
use crate::frontend::redis::RedisError;

/// Why a node could not start. Nothing was sent.
#[derive(Debug, Error)]
pub enum StartError {
    /// The configuration is not a safe one.
    #[error("the configuration cannot be used: {0}")]
    Config(#[from] ConfigError),
    /// The log cannot be used.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The data was created with different settings.
    #[error(transparent)]
    Settings(#[from] SettingsError),
    /// The program gives one state machine, and the configuration has more groups.
    #[error(
        "the configuration has groups = {0}, and this program replicates one state machine: configure groups = 1"
    )]
    OneMachine(u16),
    /// A group cannot be started from the log.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// The address cannot be bound.
    #[error("cannot bind {address}: {source}{}", bind_hint(source))]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The cause.
        source: io::Error,
    },
    /// The status page cannot be served.
    #[error(transparent)]
    Page(#[from] PageError),
    /// Redis' protocol cannot be served.
    #[error(transparent)]
    Redis(#[from] RedisError),
    /// The state machine is not the key-value store.
    #[error(
        "`redis` and `page_store` are for the key-value store, and this program replicates something else: leave them out. \
         If its state machine wraps the store, return the store's `extension()` from its own"
    )]
    NotTheStore,
    /// The network cannot be secured, or must not be left open.
    #[error(transparent)]
    Security(#[from] SecurityError),
    /// A thread cannot be spawned, or there is [another reason](Self::reason).
    #[error("{}", Reason::message("cannot start a thread", .0))]
    Thread(io::Error),
}

impl From<Reason> for StartError {
    fn from(reason: Reason) -> Self {
        Self::Thread(io::Error::other(reason))
    }
}

fn bind_hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::AddrInUse => ". Is this server running already?",
        io::ErrorKind::AddrNotAvailable => ". This computer does not have that address, or not yet",
        _ => "",
    }
}

impl StartError {
    /// Why, if none of the variants says so.
    #[must_use]
    pub fn reason(&self) -> Option<Reason> {
        match self {
            Self::Thread(error) => Reason::within(error),
            _ => None,
        }
    }

    /// The exit code of a command that ends with this error.
    #[must_use]
    pub fn exit(&self) -> Exit {
        match self {
            Self::Config(_)
            | Self::Group(GroupError::Config(_))
            | Self::Security(_)
            | Self::NotTheStore
            | Self::OneMachine(_)
            | Self::Settings(SettingsError::Changed { .. })
            | Self::Page(PageError::Public(_) | PageError::OpenStore(_)) => Exit::Usage,
            Self::Thread(_)
                if matches!(
                    self.reason(),
                    Some(Reason::NotMerged | Reason::OtherMachine(_) | Reason::Groups(_))
                ) =>
            {
                Exit::Usage
            }
            Self::Redis(RedisError::Bind { .. }) => Exit::Runtime,
            Self::Redis(_) => Exit::Usage,
            Self::Log(error) => Exit::of_log(error),
            Self::Settings(SettingsError::Disk(error)) => Exit::of_log(error),
            Self::Settings(SettingsError::Damaged(_)) | Self::Group(GroupError::Lost { .. }) => {
                Exit::DamagedData
            }
            Self::Group(GroupError::State(_)) | Self::Bind { .. } | Self::Page(_) | Self::Thread(_) => {
                Exit::Runtime
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_in_use_hints_at_a_running_server() {
        use io::ErrorKind::{AddrInUse, AddrNotAvailable, PermissionDenied};
        let said = |kind: io::ErrorKind| {
            StartError::Bind { address: ([127, 0, 0, 1], 1).into(), source: kind.into() }.to_string()
        };
        let hints = [AddrInUse, AddrNotAvailable, PermissionDenied]
            .map(|kind| said(kind).contains("running already"));
        assert_eq!(hints, [true, false, false]);
    }
}
