//! Runs the `leasehold` program as a client of the cluster, and keeps what it said.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use leasehold_node::exit::Exit;

use super::LOOK_EVERY;

/// No command may take longer, whatever the faults.
pub(super) const COMMAND_MAX: Duration = Duration::from_secs(300);

pub(super) struct Program<'a> {
    pub(super) path: &'a Path,
    pub(super) config: PathBuf,
    /// The file that gets every command line, and what it said.
    pub(super) log: PathBuf,
}

/// A command that has been started.
pub(super) struct Running {
    pub(super) process: Child,
    line: String,
    said: File,
    log: PathBuf,
}

/// A command that has ended.
pub(super) struct Ended {
    /// None if it was interrupted.
    pub(super) status: Option<ExitStatus>,
    /// Its standard error.
    pub(super) said: String,
}

impl Program<'_> {
    /// Starts a subcommand with these words after its options.
    pub(super) fn start(&self, name: &str, words: &[&str], output: impl Into<Stdio>) -> io::Result<Running> {
        let said = tempfile::tempfile()?;
        let mut command = Command::new(self.path);
        command.args([name, "--config"]).arg(&self.config).args(words);
        let process = command.stdin(Stdio::null()).stdout(output).stderr(said.try_clone()?).spawn()?;
        Ok(Running { process, line: format!("{name} {}", words.join(" ")), said, log: self.log.clone() })
    }
}

impl Running {
    /// Waits for the end. The command is killed once `interrupts` says so.
    ///
    /// # Errors
    /// If it hangs, panics, or finds its command line wrong.
    pub(super) fn wait(mut self, interrupts: impl Fn() -> bool) -> io::Result<Ended> {
        let begun = Instant::now();
        let status = loop {
            if let Some(status) = self.process.try_wait()? {
                break Some(status);
            }
            if interrupts() || begun.elapsed() > COMMAND_MAX {
                self.process.kill()?;
                self.process.wait()?;
                break None;
            }
            sleep(LOOK_EVERY / 5);
        };
        let (line, mut said) = (self.line, String::new());
        self.said.rewind()?;
        self.said.read_to_string(&mut said)?;
        let end = status.map_or("interrupted".into(), |status| status.to_string());
        let entry = format!("$ leasehold {line}\n{said}({end})\n");
        File::options().create(true).append(true).open(self.log)?.write_all(entry.as_bytes())?;
        // A removal whose outcome was unknown may have taken effect since the groups were listed.
        let comes_late = line.starts_with("groups remove") && said.contains("was removed already");
        let is_fine =
            |status| is_expected(status) || (comes_late && status.code() == Some(Exit::Usage as i32));
        if begun.elapsed() > COMMAND_MAX || !status.is_none_or(is_fine) {
            return Err(io::Error::other(format!("after {} s: {entry}", begun.elapsed().as_secs())));
        }
        Ok(Ended { status, said })
    }
}

impl Ended {
    pub(super) fn succeeded(&self) -> bool {
        self.status.is_some_and(|status| status.success())
    }
}

/// Whether a right command may end like this while there are faults.
pub(super) fn is_expected(status: ExitStatus) -> bool {
    [Exit::Done, Exit::Runtime, Exit::OutcomeUnknown].iter().any(|&exit| status.code() == Some(exit as i32))
}
