//! A scratch directory in which the command runs as an operator would run it.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use tempfile::TempDir;

use crate::support::{PROGRAM, Running, TIMEOUT, stdout_of};

pub(super) struct Installation(TempDir);

impl Installation {
    pub(super) fn empty() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// With a copy of recorded files, which the test may change.
    pub(super) fn of(recorded: &Path) -> Self {
        let installation = Self::empty();
        copy(recorded, installation.0.path());
        installation
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).unwrap();
    }

    /// Keeps the data of server 0, which has stopped, as a release's record.
    pub(super) fn record_data(&self, to: &Path) {
        self.record_data_of(&["0"], to);
    }

    /// Keeps the data of these servers, which have stopped, as a release's record.
    pub(super) fn record_data_of(&self, servers: &[&str], to: &Path) {
        fs::create_dir(to).expect("a record is written once");
        servers.iter().for_each(|server| record_directory(&self.path(server), &to.join(server)));
    }

    /// `leasehold LINE`, whatever the environment of the tests.
    pub(super) fn command(&self, line: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(line.split(' ')).current_dir(self.0.path()).env_clear().stdin(Stdio::null());
        command
    }

    /// A command of the client in `client.toml`, patient enough for a busy machine.
    pub(super) fn client(&self, line: &str) -> Command {
        let (command, rest) = line.split_once(' ').unwrap();
        self.command(&format!("{command} --config client.toml --timeout-ms {} {rest}", TIMEOUT.as_millis()))
    }

    /// Runs the server of `SERVER.toml`, which logs to `SERVER.jsonl`.
    pub(super) fn start(&self, server: u8) -> Running {
        let line = format!("node --until-stdin-closes --log-format json --config {server}.toml");
        let log = File::create(self.path(&format!("{server}.jsonl"))).unwrap();
        Running(self.command(&line).stdin(Stdio::piped()).stderr(log).spawn().unwrap())
    }

    /// Runs a cluster of one server without keys, from the data in `0`.
    pub(super) fn start_alone(&self, settings: &str) -> Running {
        let address = leasehold::testbed::free_addresses(1).unwrap()[0];
        let shared = format!("servers = [\"{address}\"]\ninsecure = true\n");
        self.write("client.toml", &shared);
        self.write("0.toml", &format!("server = 0\ndata = \"0\"\n{shared}{settings}"));
        if !self.path("0").exists() {
            stdout_of(&mut self.command("init --config 0.toml"));
        }
        self.start(0)
    }
}

fn record_directory(from: &Path, to: &Path) {
    const BLOCK_BYTES: usize = 4096;
    fs::create_dir(to).unwrap();
    let names = fs::read_dir(from).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    for name in names.filter(|name| name != "lock" && !name.ends_with(".unfinished")) {
        let mut bytes = fs::read(from.join(&name)).unwrap();
        if name.ends_with(".log") {
            // Without most of the zeros with which a segment is allocated in advance.
            let written = bytes.iter().rposition(|&byte| byte != 0).unwrap();
            bytes.truncate((written + BLOCK_BYTES).next_multiple_of(BLOCK_BYTES));
        }
        fs::write(to.join(name), bytes).unwrap();
    }
}

/// Only the owner may read the copies: git does not keep that, and keys need it.
fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap_or_else(|error| panic!("{}: {error}", from.display())) {
        let from = entry.unwrap().path();
        let to = to.join(from.file_name().unwrap());
        if from.is_dir() {
            copy(&from, &to);
        } else {
            fs::copy(&from, &to).unwrap();
            fs::set_permissions(&to, Permissions::from_mode(0o600)).unwrap();
        }
    }
}

/// The object that a command prints, which must end with this exit code.
pub(super) fn report(command: &mut Command, code: i32) -> Value {
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{command:?}: {output:?}");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{command:?}: {error}: {output:?}"))
}

pub(super) fn json_lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}
