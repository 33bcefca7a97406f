//! The exit codes of the `model` command.

use std::process::ExitCode;

/// An exit code. Both of the project's commands use the same numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Exit {
    /// Everything requested holds, by exhaustive search or by proof.
    Done = 0,
    /// It could not run.
    Runtime = 1,
    /// The command line is wrong.
    Usage = 2,
    /// A property is violated, also by a variant that falls as it should; or an obligation is refuted.
    Violated = 10,
    /// A probe was never reached, a branch never exercised, or a state cannot recover.
    NotReached = 12,
    /// A variant survived, or a control fell; or a part of a machine is not needed, or cannot happen; or, if asked, a saved
    /// run is no longer possible.
    Survived = 13,
    /// Interrupted, or a limit was reached: no verdict on the unexplored or unproved rest.
    Incomplete = 14,
    /// A saved counterexample or a checkpoint is damaged; it was left as it is.
    DamagedData = 20,
    /// Ctrl-C with nothing to report.
    Interrupted = 130,
}

/// A command's error and exit code.
#[derive(Debug)]
pub struct Failure {
    pub exit: Exit,
    /// What was wrong, where, and what to do.
    pub message: String,
}

impl Failure {
    pub fn new(exit: Exit, message: impl std::fmt::Display) -> Self {
        Self { exit, message: message.to_string() }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}
