//! The one error of Leasehold's API.

use std::fmt;
use std::sync::Arc;

type Cause = dyn std::error::Error + Send + Sync;

/// Why a call has failed. The message says what happened and what to do. A program looks at the [kind](Self::kind), and asks
/// [`may_be_applied`](Self::may_be_applied) before it repeats an update.
#[derive(Clone)]
pub struct Error {
    kind: ErrorKind,
    may_be_applied: bool,
    cause: Arc<Cause>,
}

/// What a program can do something about.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum ErrorKind {
    /// No answer came. The update may have been applied, or may be later.
    OutcomeUnknown,
    /// The update is applied, or is sure to be, but its result is too long, late or lost. Do not send the update again.
    ResultLost,
    /// No answer came in time, and this request changed nothing.
    NoAnswer,
    /// The server is overloaded or cannot serve at present. Try again.
    Busy,
    /// The request, or the answer to a query, is too long for a message.
    TooLong,
    /// The update would grow the key-value store beyond its quota.
    OverQuota,
    /// The client's role does not allow the request.
    Forbidden,
    /// The servers do not know the client's key.
    UnknownKey,
    /// The leader has refused a change of members or a transfer, or another change came first.
    Refused,
    /// The group was removed, or this server has no copy of the group.
    Removed,
    /// The state machine panicked on the query.
    QueryPanicked,
    /// A watch or an export may have missed changes, and must begin anew.
    MissedChanges,
    /// The servers run another state machine than this client expects.
    Incompatible,
    /// The node has stopped, or the client's socket has failed earlier.
    Stopped,
    /// The configuration or an argument cannot be used.
    Invalid,
    /// Data is damaged, or this server's state differs from the other servers'. The data was left as it is.
    DamagedData,
    /// The data belongs to another cluster or another server.
    WrongIdentity,
    /// The server may not vote before an explicit `init` or `recover`.
    RecoverNeeded,
    /// The disk cannot be read or written.
    Disk,
    /// Anything else, such as a port that is taken.
    Other,
}

impl Error {
    /// An error with this cause, which may be a message.
    pub fn new(kind: ErrorKind, cause: impl Into<Box<Cause>>) -> Self {
        let may_be_applied = matches!(kind, ErrorKind::OutcomeUnknown | ErrorKind::ResultLost);
        Self { kind, may_be_applied, cause: cause.into().into() }
    }

    /// Marks the error of a command of several steps, some of which have taken effect or may have.
    #[must_use]
    pub fn after_changes(self) -> Self {
        Self { may_be_applied: true, ..self }
    }

    /// What went wrong.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Whether the update was applied, or may be later. If not, nothing was changed, and the update can be sent again.
    #[must_use]
    pub fn may_be_applied(&self) -> bool {
        self.may_be_applied
    }

    /// The cause, if it has this type.
    #[must_use]
    pub fn downcast_ref<T: std::error::Error + 'static>(&self) -> Option<&T> {
        self.cause.downcast_ref()
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.cause.fmt(f)
    }
}

/// Shows the message, because a `main` that returns an error prints this form.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {self}", self.kind)
    }
}

/// Errors are equal if their kinds and their messages are.
impl PartialEq for Error {
    fn eq(&self, other: &Self) -> bool {
        self.kind == other.kind && self.to_string() == other.to_string()
    }
}

impl Eq for Error {}

impl std::error::Error for Error {}

/// A configuration that the handlers refuse.
#[derive(Debug, thiserror::Error)]
#[error("the configuration cannot be used: {0}")]
pub struct UnsafeConfig(pub spec::ConfigError);

impl From<spec::ConfigError> for Error {
    fn from(error: spec::ConfigError) -> Self {
        Self::new(ErrorKind::Invalid, UnsafeConfig(error))
    }
}
