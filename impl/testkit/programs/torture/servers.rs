//! Servers set up as a user would, with keys and defaults, and the means to inject faults into them.

use std::error::Error;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::thread::sleep;
use std::time::{Duration, Instant};
use std::{env, mem};

use leasehold::client::Destination;
use leasehold::spec::SERVERS_MAX;
use leasehold_testbed::testbed::LocalServers;
use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};

use crate::net::{self, Place, Rule};

/// Timeout for waiting for a leader.
const LEADERLESS: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The name of the file that fills a disk.
const FILLER: &str = "filler";

/// The server processes, each in its own network namespace. They are identified by place, which a replacement inherits.
pub(crate) struct Servers {
    local: LocalServers,
    /// The id of the server at each place.
    ids: Vec<u8>,
    /// Lines for the configuration of the server with this id.
    settings: Box<dyn Fn(u8) -> String>,
    /// Active rules that drop datagrams.
    rules: Vec<Rule>,
    /// The size of each server's own disk, if they have any.
    disk_bytes: Option<u64>,
    /// Where clients find them.
    pub(crate) destination: Destination,
}

impl Servers {
    /// Sets up and starts `count` servers. `settings` maps a server's id to configuration lines. With `disk_bytes`, each gets
    /// its own disk, which can be filled.
    pub(crate) fn start(
        program: &Path,
        count: u8,
        settings: impl Fn(u8) -> String + 'static,
        disk_bytes: Option<u64>,
    ) -> Result<Self, Box<dyn Error>> {
        let addresses = (0..count).map(net::address).collect();
        let mut local = LocalServers::new(&env::temp_dir(), addresses, true, &settings)?;
        local.log_to_files();
        let (ids, settings, destination) = ((0..count).collect(), Box::new(settings), local.destination()?);
        let mut servers = Self { local, ids, settings, rules: Vec::new(), disk_bytes, destination };
        servers.publish_client_config()?;
        (0..count).try_for_each(|server| servers.begin(program, server))?;
        Ok(servers)
    }

    /// Starts a server for the first time.
    fn begin(&mut self, program: &Path, server: u8) -> Result<(), Box<dyn Error>> {
        if let Some(bytes) = self.disk_bytes {
            self.mount(server, bytes)?;
        }
        self.run(program, "init", server)?;
        self.launch(program, server)
    }

    /// The id of the server at a place. Places are numbered by the founders' ids.
    pub(crate) fn id(&self, server: u8) -> u8 {
        self.ids[usize::from(server)]
    }

    /// The ids of the servers at all other places.
    pub(crate) fn peers(&self, server: u8) -> Vec<u8> {
        (0..self.size()).filter(|&other| other != server).map(|other| self.id(other)).collect()
    }

    /// Whether there is an id for one more server.
    pub(crate) fn can_replace(&self) -> bool {
        self.local.addresses().len() < usize::from(SERVERS_MAX)
    }

    /// Starts a server with a new id and disk at a place. It is no member yet. Returns the id of the server that had the place, which
    /// is left as it is until it is [destroyed](Self::destroy).
    pub(crate) fn replace(&mut self, program: &Path, server: u8) -> Result<u8, Box<dyn Error>> {
        let (old, new) = (self.id(server), u8::try_from(self.local.addresses().len())?);
        let mut address = net::address(server);
        address.set_port(net::port(new, self.size()));
        self.ids[usize::from(server)] = self.local.add(address, &self.settings)?;
        self.destination = self.local.destination()?;
        self.publish_client_config()?;
        self.begin(program, server)?;
        Ok(old)
    }

    /// Kills the server with this id, if it runs, and throws its disk away.
    pub(crate) fn destroy(&mut self, id: u8) -> Result<(), Box<dyn Error>> {
        self.local.kill(id)?;
        if self.disk_bytes.is_none() {
            return Ok(());
        }
        let data = self.local.directory().join(id.to_string());
        net::run("umount", &["--lazy".as_ref(), data.as_os_str(), memory(&data).as_os_str()], "").map(drop)
    }

    /// The operator's file. It lists every server so far, and commands may read it at any time.
    pub(crate) fn client_config(&self) -> PathBuf {
        self.local.directory().join("operator.toml")
    }

    fn publish_client_config(&self) -> io::Result<()> {
        let next = self.client_config().with_extension("next");
        fs::copy(self.local.client_config_path(), &next)?;
        fs::rename(next, self.client_config())
    }

    /// The places of the running servers.
    pub(crate) fn running(&self) -> Vec<u8> {
        let running = self.local.running();
        (0..self.size()).filter(|&server| running.contains(&self.id(server))).collect()
    }

    /// Mounts a file system image for a server. The image is in memory, so that load on the host's disk does not matter.
    fn mount(&self, server: u8, bytes: u64) -> Result<(), Box<dyn Error>> {
        let data = self.data(server);
        let memory = memory(&data);
        fs::create_dir(&data)?;
        fs::create_dir(&memory)?;
        net::run("mount", &["-ttmpfs".as_ref(), "torture".as_ref(), memory.as_os_str()], "")?;
        let image = memory.join("disk");
        File::create(&image)?.set_len(bytes)?;
        net::run("mkfs.ext4", &["-q".as_ref(), "-m0".as_ref(), image.as_os_str()], "")?;
        net::run("mount", &["-oloop,discard".as_ref(), image.as_os_str(), data.as_os_str()], "").map(drop)
    }

    /// Starts a server that is down.
    pub(crate) fn launch(&mut self, program: &Path, server: u8) -> Result<(), Box<dyn Error>> {
        Ok(self.local.launch_by(self.id(server), net::command_at(server, program))?)
    }

    /// Like `launch`, with a monotonic clock that is `seconds` ahead of the others'.
    pub(crate) fn launch_ahead(
        &mut self,
        program: &Path,
        server: u8,
        seconds: u64,
    ) -> Result<(), Box<dyn Error>> {
        let mut command = net::command_at(server, Path::new("unshare"));
        command.args(["--time", "--boottime", &seconds.to_string()]).arg(program);
        Ok(self.local.launch_by(self.id(server), command)?)
    }

    /// Kills a server as a power failure would.
    pub(crate) fn kill(&mut self, server: u8) -> Result<(), Box<dyn Error>> {
        Ok(self.local.kill(self.id(server))?)
    }

    /// Stops a server gracefully.
    pub(crate) fn stop(&mut self, server: u8) -> Result<(), Box<dyn Error>> {
        Ok(self.local.stop(self.id(server))?)
    }

    /// Suspends or resumes a server.
    pub(crate) fn signal(&mut self, server: u8, signal: Signal) -> Result<(), Box<dyn Error>> {
        Ok(kill_process(self.pid(server)?, signal)?)
    }

    pub(crate) fn pid(&mut self, server: u8) -> Result<Pid, Box<dyn Error>> {
        Ok(Pid::from_child(self.local.process(self.id(server)).ok_or("it runs")?))
    }

    /// Whether a server is suspended.
    pub(crate) fn stands_still(&mut self, server: u8) -> Result<bool, Box<dyn Error>> {
        let process = self.local.process(self.id(server)).ok_or("it runs")?;
        Ok(fs::read_to_string(format!("/proc/{}/stat", process.id()))?.contains(") T "))
    }

    /// A server that exited unexpectedly, and its exit status.
    pub(crate) fn ended(&mut self) -> Result<Option<(u8, ExitStatus)>, Box<dyn Error>> {
        for server in self.running() {
            let process = self.local.process(self.id(server)).ok_or("it runs")?;
            if let Some(status) = process.try_wait()? {
                return Ok(Some((server, status)));
            }
        }
        Ok(None)
    }

    /// Replaces the disk of a server that is down with an empty one.
    pub(crate) fn lose_disk(&mut self, program: &Path, server: u8) -> Result<(), Box<dyn Error>> {
        // The directory stays: a file system may be mounted there.
        for entry in fs::read_dir(self.data(server))? {
            let path = entry?.path();
            if path.is_dir() { fs::remove_dir_all(path)? } else { fs::remove_file(path)? }
        }
        // Its knowledge of servers that joined later was on the lost disk.
        self.reconfigure(server)?;
        self.run(program, "recover", server)
    }

    /// Lists every server so far in a server's file.
    pub(crate) fn reconfigure(&self, server: u8) -> Result<(), Box<dyn Error>> {
        let id = self.id(server);
        Ok(self.local.configure_with_keys(id, &(self.settings)(id))?)
    }

    /// Fills what is left of a server's own disk.
    pub(crate) fn fill_disk(&self, server: u8) -> Result<(), Box<dyn Error>> {
        let filler = File::options().create(true).append(true).open(self.data(server).join(FILLER))?;
        let bytes = self.disk_bytes.ok_or("it has no disk of its own")?;
        match fallocate(filler, FallocateFlags::empty(), 0, bytes) {
            // The filler took all free space.
            Err(Errno::NOSPC) => Ok(()),
            other => Err(format!("a disk of {bytes} bytes is not full: {other:?}").into()),
        }
    }

    /// Undoes `fill_disk`.
    pub(crate) fn empty_disk(&self, server: u8) -> Result<(), Box<dyn Error>> {
        Ok(fs::remove_file(self.data(server).join(FILLER))?)
    }

    /// Waits for a leader; `None` on timeout. Reads the servers' logs, because a busy server is slow to respond.
    pub(crate) fn leader(&self) -> Result<Option<u8>, Box<dyn Error>> {
        let begun = Instant::now();
        while begun.elapsed() < LEADERLESS {
            let leader = self.leads()?;
            if leader.is_some() {
                return Ok(leader);
            }
            sleep(LOOK_EVERY);
        }
        Ok(None)
    }

    /// The running server that leads the highest view now, by the servers' logs.
    pub(crate) fn leads(&self) -> Result<Option<u8>, Box<dyn Error>> {
        let views = self.running().into_iter().map(|server| Ok((self.view_led(server)?, server)));
        let views = views.collect::<Result<Vec<_>, Box<dyn Error>>>()?;
        Ok(views.into_iter().max().filter(|(view, _)| view.is_some()).map(|(_, leader)| leader))
    }

    /// Appends a note about an event to a server's log output.
    pub(crate) fn note(&self, server: u8, what: &str) -> Result<(), Box<dyn Error>> {
        // One write, or the server's own lines land in the middle of it.
        Ok(File::options()
            .append(true)
            .open(self.log(server))?
            .write_all(format!("---- {what}\n").as_bytes())?)
    }

    /// The length of a server's log output, in bytes.
    pub(crate) fn said(&self, server: u8) -> Result<u64, Box<dyn Error>> {
        Ok(fs::metadata(self.log(server))?.len())
    }

    /// Whether a server has logged `words` after byte offset `after`.
    pub(crate) fn has_said(&self, server: u8, after: u64, words: &str) -> Result<bool, Box<dyn Error>> {
        let mut log = File::open(self.log(server))?;
        log.seek(SeekFrom::Start(after))?;
        Ok(io::read_to_string(log)?.contains(words))
    }

    /// The epoch and number of the view that a server leads, or led when it was killed, from the last role that it logged.
    pub(crate) fn view_led(&self, server: u8) -> Result<Option<(u64, u64)>, Box<dyn Error>> {
        let log = fs::read_to_string(self.log(server))?;
        let role = log.lines().rfind(|line| line.contains(" (view ")).unwrap_or_default();
        let view = role.split_once(": leading (view ").and_then(|(_, view)| view.split_once('.'));
        let Some((view, _)) = view else { return Ok(None) };
        // The founders' epoch has no name.
        let (epoch, number) = view.split_once('/').unwrap_or(("0", view));
        Ok(Some((epoch.parse()?, number.parse()?)))
    }

    /// Stops all servers gracefully and replays their traces. On a violation, copies the traces to `into` and returns a
    /// description.
    pub(crate) fn verify(&mut self, program: &Path, into: &Path) -> Result<Option<String>, Box<dyn Error>> {
        (0..self.size()).try_for_each(|server| self.stop(server))?;
        let ids = (0..).take(self.local.addresses().len());
        let traces = ids.map(|id| self.local.directory().join(trace(id)));
        let traces: Vec<_> = traces.collect();
        let output = Command::new(program).arg("verify").args(&traces).output()?;
        if output.status.success() {
            return Ok(None);
        }
        fs::create_dir_all(into)?;
        let copied = ["-r".as_ref()].into_iter().chain(traces.iter().map(AsRef::as_ref));
        net::run("cp", &copied.chain([into.as_os_str()]).collect::<Vec<&OsStr>>(), "")?;
        let said = [output.stdout, output.stderr].concat();
        Ok(Some(String::from_utf8_lossy(&said).trim_end().into()))
    }

    /// Copies all servers' log output into a directory.
    pub(crate) fn save_logs(&self, into: &Path) -> Result<(), Box<dyn Error>> {
        fs::create_dir_all(into)?;
        for id in (0_u8..).take(self.local.addresses().len()) {
            let name = format!("{id}.log");
            fs::copy(self.local.directory().join(&name), into.join(&name))?;
        }
        Ok(())
    }

    /// Drops datagrams that match, at each server and at the clients.
    pub(crate) fn drop_everywhere(&mut self, matches: &str) -> Result<(), Box<dyn Error>> {
        let servers = (0..self.size()).map(Place::Server);
        let places: Vec<_> = servers.chain([Place::Clients]).collect();
        places.into_iter().try_for_each(|place| self.drop_at(place, matches))
    }

    /// Drops all of a server's incoming traffic. Outgoing traffic is unaffected.
    pub(crate) fn deafen(&mut self, server: u8) -> Result<(), Box<dyn Error>> {
        self.drop_at(Place::Server(server), "")
    }

    fn drop_at(&mut self, place: Place, matches: &str) -> Result<(), Box<dyn Error>> {
        self.rules.push(Rule::drop_at(place, matches)?);
        Ok(())
    }

    /// Ends all faults of the network. Fails if they dropped nothing.
    pub(crate) fn mend_network(&mut self) -> Result<(), Box<dyn Error>> {
        let rules = mem::take(&mut self.rules);
        let is_whole = rules.is_empty();
        let dropped = rules.into_iter().map(Rule::remove).sum::<Result<u64, _>>()?;
        if dropped > 0 || is_whole { Ok(()) } else { Err("no datagram was dropped".into()) }
    }

    /// Runs one of the program's commands for a server that is down.
    fn run(&self, program: &Path, command: &str, server: u8) -> Result<(), Box<dyn Error>> {
        let output = Command::new(program)
            .args([command, "--config"])
            .arg(self.local.config_path(self.id(server)))
            .output()?;
        let said = String::from_utf8_lossy(&output.stderr);
        if output.status.success() { Ok(()) } else { Err(format!("leasehold {command}: {said}").into()) }
    }

    pub(crate) fn size(&self) -> u8 {
        u8::try_from(self.ids.len()).expect("so many were started")
    }

    fn data(&self, server: u8) -> PathBuf {
        self.local.directory().join(self.id(server).to_string())
    }

    pub(crate) fn log(&self, server: u8) -> PathBuf {
        self.local.log_path(self.id(server))
    }
}

/// The directory that holds the image of the disk which is mounted at `data`.
fn memory(data: &Path) -> PathBuf {
    data.with_extension("memory")
}

/// The directory for the trace of the server with this id, beside its configuration.
pub(crate) fn trace(server: u8) -> String {
    format!("{server}.trace")
}

impl Drop for Servers {
    fn drop(&mut self) {
        // The next cluster needs a healthy network. A failure to restore it will show there.
        let _ = self.mend_network();
        for server in 0..self.size() {
            // Leftover mounts disappear with the namespace.
            let _ = self.destroy(self.id(server));
        }
    }
}
