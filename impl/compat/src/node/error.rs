//! Why a node could not start, as the first release told it.

use std::io;
use std::net::SocketAddr;

use leasehold::config::SecurityError;
use leasehold::memory_log::MemoryLogError;
use leasehold::node::StartError as Current;
use leasehold::page::PageError;
use leasehold::server::GroupError;
use leasehold::storage::wal::{LogError, SettingsError};
use spec::ConfigError;
use thiserror::Error;

use crate::data::GroupsError;
use crate::exit::Exit;

/// Why a node could not start. Nothing was sent.
#[derive(Debug, Error)]
pub enum StartError {
    /// The configuration is not a safe one.
    #[error("the configuration cannot be used: {0}")]
    Config(#[from] ConfigError),
    /// The log cannot be used.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The log cannot be kept in memory.
    #[error(transparent)]
    MemoryLog(#[from] MemoryLogError),
    /// The data is that of another number of groups.
    #[error(transparent)]
    Groups(#[from] GroupsError),
    /// The log cannot be started from.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// The address cannot be had.
    #[error("cannot bind {address}: {source}{}", bind_hint(source))]
    Bind {
        /// The address.
        address: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// The status page cannot be served.
    #[error(transparent)]
    Page(#[from] PageError),
    /// The network cannot be guarded, or must not be left open.
    #[error(transparent)]
    Security(#[from] SecurityError),
    /// No thread can be had.
    /// Also any cause that the first release did not have: then the [`io::Error`] holds today's error.
    #[error("cannot start: {0}")]
    Thread(io::Error),
}

fn bind_hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::AddrInUse => ". Is this server running already?",
        io::ErrorKind::AddrNotAvailable => ". This computer does not have that address, or not yet",
        _ => "",
    }
}

impl StartError {
    /// The exit code of a command that ends with this error.
    #[must_use]
    pub fn exit(&self) -> Exit {
        match self {
            Self::Config(_)
            | Self::Group(GroupError::Config(_))
            | Self::Security(_)
            | Self::Page(PageError::Public(_) | PageError::OpenStore(_)) => Exit::Usage,
            Self::Log(error) => Exit::of_log(error),
            Self::MemoryLog(error) => error.exit(),
            Self::Groups(error) => error.exit(),
            Self::Group(GroupError::Lost { .. }) => Exit::DamagedData,
            Self::Group(GroupError::State(_)) | Self::Bind { .. } | Self::Page(_) => Exit::Runtime,
            Self::Thread(error) => {
                error.get_ref().and_then(|cause| cause.downcast_ref()).map_or(Exit::Runtime, Current::exit)
            }
        }
    }
}

impl From<Current> for StartError {
    fn from(error: Current) -> Self {
        match error {
            Current::Config(error) => error.into(),
            Current::Log(error) | Current::Settings(SettingsError::Disk(error)) => error.into(),
            Current::Settings(SettingsError::Changed { path, made_with, wanted })
                if made_with.groups != wanted.groups =>
            {
                GroupsError::Other { path, begun: made_with.groups, asked: wanted.groups }.into()
            }
            Current::OneMachine(groups) => GroupsError::OneMachine(groups).into(),
            Current::Group(error) => error.into(),
            Current::Bind { address, source } => Self::Bind { address, source },
            Current::Page(error) => error.into(),
            Current::Security(error) => error.into(),
            Current::Thread(error) => Self::Thread(error),
            newer => Self::Thread(io::Error::other(newer)),
        }
    }
}
