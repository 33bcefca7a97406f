//! Runs the `leasehold` command, and other programs.

use std::ffi::OsStr;
use std::io::Write;
use std::process::{Child, Command, Output, Stdio};
use std::thread;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_leasehold");

/// The command under test. It does not inherit the variables that would point it at the developer's own cluster.
pub(crate) fn leasehold(arguments: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Command {
    let mut command = Command::new(PROGRAM);
    command.args(arguments).env_remove("LEASEHOLD_SERVERS").env_remove("LEASEHOLD_CONFIG");
    command
}

/// Addresses as `--servers` takes them.
pub(crate) fn joined(servers: &[impl ToString]) -> String {
    servers.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

/// A command that has ended.
#[derive(Debug)]
pub(crate) struct Ran {
    /// The command line, for the message of an assertion.
    line: String,
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Ran {
    #[track_caller]
    fn new(command: &Command, output: Output) -> Self {
        let line = format!("{command:?}");
        let Some(code) = output.status.code() else { panic!("a signal ended {line}: {output:?}") };
        let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        Self { line, code, stdout, stderr }
    }

    pub(crate) fn is_success(&self) -> bool {
        self.code == 0
    }

    /// Both streams.
    pub(crate) fn said(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    /// Asserts the exit code, and that each part is on one of the streams.
    #[track_caller]
    pub(crate) fn assert_says(self, code: i32, parts: &[&str]) -> Self {
        let said = self.said();
        assert!(
            self.code == code && parts.iter().all(|part| said.contains(part)),
            "{} should end with {code} and say {parts:?}, but ended with {}:\n{said}",
            self.line,
            self.code
        );
        self
    }
}

/// Runs a command to its end.
pub(crate) trait Run {
    /// Captures the streams that are not redirected.
    fn run(&mut self) -> Ran;

    /// Captures both streams, and writes `input` to standard input.
    fn run_with_input(&mut self, input: &str) -> Ran;
}

impl Run for Command {
    #[track_caller]
    fn run(&mut self) -> Ran {
        let output = self.output().unwrap_or_else(|error| panic!("{self:?}: {error}"));
        Ran::new(self, output)
    }

    #[track_caller]
    fn run_with_input(&mut self, input: &str) -> Ran {
        let mut child =
            self.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut stdin = child.stdin.take().unwrap();
        let output = thread::scope(|scope| {
            // In a thread, because both pipes can be full at once. It may fail: a command that refuses reads no further.
            scope.spawn(move || stdin.write_all(input.as_bytes()));
            child.wait_with_output().unwrap()
        });
        Ran::new(self, output)
    }
}

/// The standard output of a command that must succeed.
#[track_caller]
pub(crate) fn stdout_of(command: &mut Command) -> String {
    command.run().assert_says(0, &[]).stdout
}

/// The report of `leasehold ARGUMENTS --json`.
#[track_caller]
pub(crate) fn report_of(arguments: &str) -> serde_json::Value {
    serde_json::from_str(&stdout_of(leasehold(arguments.split_whitespace()).arg("--json"))).unwrap()
}

/// A process that is killed on drop.
pub(crate) struct Running(pub(crate) Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
