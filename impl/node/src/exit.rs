//! The exit codes of the command, in one place.

use std::io::{self, Write};
use std::process::ExitCode;

use leasehold_engine::support::error::{Error, ErrorKind};

/// How a command ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Exit {
    /// Success.
    Done = 0,
    /// A runtime error, or a negative result such as a missing key or a failed condition.
    Runtime = 1,
    /// The command line, the configuration or the input is wrong.
    Usage = 2,
    /// A replay found a violation.
    Violated = 10,
    /// Some of the input could not be checked.
    Incomplete = 14,
    /// Data on disk is damaged, or the server's state differs from the others'. The data was left as it is.
    DamagedData = 20,
    /// The data belongs to another cluster or another server.
    WrongIdentity = 21,
    /// This server may not vote before an explicit `recover`.
    RecoverNeeded = 22,
    /// The disk cannot be read or written.
    Disk = 23,
    /// No answer came in time, or the result could not be printed. The request may or may not have been carried out.
    OutcomeUnknown = 24,
    /// Interrupted (Ctrl-C) with nothing to report.
    Interrupted = 130,
}

impl Exit {
    /// The exit code of a command that ends with an error of this kind.
    #[must_use]
    pub fn of(kind: ErrorKind) -> Self {
        match kind {
            ErrorKind::Invalid | ErrorKind::TooLong | ErrorKind::Removed => Self::Usage,
            ErrorKind::DamagedData => Self::DamagedData,
            ErrorKind::WrongIdentity => Self::WrongIdentity,
            ErrorKind::RecoverNeeded => Self::RecoverNeeded,
            ErrorKind::Disk => Self::Disk,
            ErrorKind::OutcomeUnknown | ErrorKind::NoAnswer => Self::OutcomeUnknown,
            _ => Self::Runtime,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// Why a command ends before its work is done: a message for stderr and a code for the caller.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    /// The code.
    pub exit: Exit,
    /// The problem, its location, and what to do.
    pub message: String,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::new(Exit::of(error.kind()), error)
    }
}

/// Prints a line on standard output, where results go.
///
/// # Errors
/// If the write fails.
pub fn print(line: &impl std::fmt::Display) -> Result<(), Failure> {
    // In one write: `head -1` may close the pipe between two.
    io::stdout().lock().write_all(format!("{line}\n").as_bytes()).map_err(|error| Failure::stdout(&error))
}

impl Failure {
    /// A failure with its message.
    pub fn new(exit: Exit, message: impl std::fmt::Display) -> Self {
        Self { exit, message: message.to_string() }
    }

    /// A runtime error.
    pub fn runtime(message: impl std::fmt::Display) -> Self {
        Self::new(Exit::Runtime, message)
    }

    /// A usage error.
    pub fn usage(message: impl std::fmt::Display) -> Self {
        Self::new(Exit::Usage, message)
    }

    /// A failure to write to standard output.
    pub fn stdout(error: &std::io::Error) -> Self {
        Self::runtime(format!("standard output: {error}"))
    }
}
