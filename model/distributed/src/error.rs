//! Why a search on several processes could not begin or go on.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A cause that the user can act on. The process that meets it tells all others.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Error {
    kind: ErrorKind,
    message: String,
}

/// The kind of an [`Error`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The options do not fit the list of hosts, or the scopes.
    Usage,
    /// A file or address cannot be used, a process never answered, or processes and checkpoint do not belong together.
    Refused,
    /// A checkpoint is damaged.
    Damaged,
    /// A process died or fell silent during the search.
    Lost,
    /// Ctrl-C, before the search began.
    Interrupted,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into() }
    }

    pub(crate) fn refused(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Refused, message)
    }

    pub(crate) fn interrupted(when: &str) -> Self {
        Self::new(ErrorKind::Interrupted, format!("interrupted {when}"))
    }

    /// This error as another process reports it, having learnt it from `process`.
    pub(crate) fn told_by(self, process: &str) -> Self {
        match self.kind {
            // It names the process that is meant already.
            ErrorKind::Lost => self,
            kind => Self::new(kind, format!("{process} has stopped: {}", self.message)),
        }
    }

    /// Its kind.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
