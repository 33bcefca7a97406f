//! `leasehold members replace`, as an impatient operator runs it: interrupted, repeated until it succeeds, and taken at its word.

use std::error::Error;
use std::fs::File;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use leasehold_engine::support::rng::Rng;

use super::program::is_expected;
use crate::servers::Servers;

/// How many runs are interrupted, at most, and how long each of those may take.
const INTERRUPTIONS_MAX: u64 = 3;
const INTERRUPTED_WITHIN_MS: u64 = 1_000;

pub(super) struct Replacement {
    place: u8,
    old: u8,
    /// Whether the old server still exists.
    is_running: bool,
    command: Command,
    process: Child,
    /// When the runs that are still to be interrupted end, last first.
    interruptions: Vec<Instant>,
}

impl Replacement {
    /// Starts a new server at a place, and the command. If the old one `is_running`, it is destroyed once the command allows that.
    pub(super) fn begin(
        servers: &mut Servers,
        program: &Path,
        (place, is_running): (u8, bool),
        mut rng: Rng,
    ) -> Result<Self, Box<dyn Error>> {
        let old = servers.replace(program, place)?;
        if !is_running {
            servers.destroy(old)?;
        }
        let mut command = Command::new(program);
        command.args(["members", "--config"]).arg(servers.client_config());
        command.args(["replace", &old.to_string(), &servers.id(place).to_string()]);
        command.stdin(Stdio::null()).stderr(File::options().append(true).open(servers.log(place))?);
        let (mut interruptions, mut at) = (Vec::new(), Instant::now());
        for _ in 0..rng.below(INTERRUPTIONS_MAX + 1) {
            at += Duration::from_millis(rng.below(INTERRUPTED_WITHIN_MS));
            interruptions.insert(0, at);
        }
        Ok(Self { place, old, is_running, process: command.spawn()?, command, interruptions })
    }

    pub(super) fn is_over(&mut self, servers: &mut Servers) -> Result<bool, Box<dyn Error>> {
        let old = self.old;
        match self.process.try_wait()? {
            Some(status) if status.success() => {
                if !servers.has_said(self.place, 0, &format!("server {old} may be switched off"))? {
                    return Err(
                        format!("`members replace` succeeded, and did not let server {old} go").into()
                    );
                }
                if self.is_running {
                    servers.destroy(old)?;
                }
                return Ok(true);
            }
            Some(status) if !is_expected(status) => {
                return Err(format!("`members replace` for server {old} ended with {status}").into());
            }
            Some(_) => {} // Another fault interfered.
            None if self.interruptions.pop_if(|at| *at <= Instant::now()).is_some() => {
                self.process.kill()?;
                self.process.wait()?;
            }
            None => return Ok(false),
        }
        self.process = self.command.spawn()?;
        Ok(false)
    }
}
