//! Local server processes for demos, benchmarks and tests. None outlives the program that started it.

use std::fmt::Display;
use std::fs::File;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::{env, fs};

use leasehold_node::config::NodeConfig;
use leasehold_node::data;
use leasehold_node::exit::Failure;
use leasehold_store::client::Destination;
use tempfile::TempDir;

use super::FreshKeys;

/// Server processes and a directory with their configurations and data. Dropping it kills them and removes the directory. If this
/// program is killed, they exit when their standard input closes.
pub struct LocalServers {
    directory: TempDir,
    /// The founders first, then the servers that joined.
    addresses: Vec<SocketAddr>,
    founders: usize,
    /// `None` if the servers run without keys.
    keys: Option<FreshKeys>,
    processes: Vec<Option<Child>>,
    has_log_files: bool,
}

impl LocalServers {
    /// Configures one server per address in a new directory under `within`, with new keys or `insecure`, plus the TOML from
    /// `settings`. Does not start them.
    ///
    /// # Errors
    /// If the directory cannot be written.
    pub fn new(
        within: &Path,
        addresses: Vec<SocketAddr>,
        has_keys: bool,
        settings: impl Fn(u8) -> String,
    ) -> Result<Self, Failure> {
        let directory = tempfile::Builder::new().prefix("leasehold-").tempdir_in(within);
        let directory = directory.map_err(|error| failure("a temporary directory", &error))?;
        let count = u8::try_from(addresses.len()).map_err(|error| failure("so many servers", &error))?;
        let keys = has_keys.then(|| FreshKeys::write(directory.path(), count, "local"));
        let keys = keys.transpose().map_err(Failure::runtime)?;
        let processes = addresses.iter().map(|_| None).collect();
        let founders = addresses.len();
        let servers = Self { directory, addresses, founders, keys, processes, has_log_files: false };
        for server in 0..count {
            servers.configure_with_keys(server, &settings(server))?;
        }
        servers.configure_client()?;
        Ok(servers)
    }

    /// Configures one more server with the TOML from `settings`, adds it to the client's configuration and returns its id. It
    /// becomes a member only through `leasehold members`.
    ///
    /// # Errors
    /// If the directory cannot be written.
    pub fn add(&mut self, address: SocketAddr, settings: impl Fn(u8) -> String) -> Result<u8, Failure> {
        let server =
            u8::try_from(self.addresses.len()).map_err(|error| failure("so many servers", &error))?;
        self.keys.as_mut().map_or(Ok(()), FreshKeys::add).map_err(Failure::runtime)?;
        self.addresses.push(address);
        self.processes.push(None);
        self.configure_with_keys(server, &settings(server))?;
        self.configure_client()?;
        Ok(server)
    }

    /// Writes a server's configuration with its keys, the TOML in `settings` and the current server list.
    ///
    /// # Errors
    /// If the directory cannot be written.
    pub fn configure_with_keys(&self, server: u8, settings: &str) -> Result<(), Failure> {
        // Keys go last because they end with a TOML table.
        let security = self.keys.as_ref().map_or_else(insecure, |keys| keys.settings(server));
        self.configure(server, &(settings.to_owned() + &security))
    }

    fn configure_client(&self) -> Result<(), Failure> {
        let security = self.keys.as_ref().map_or_else(insecure, FreshKeys::client_settings);
        write(&self.client_config_path(), &(self.addresses_setting() + &security))
    }

    /// Servers started from now on write to their [log file](Self::log_path) instead of this program's standard error.
    pub fn log_to_files(&mut self) {
        self.has_log_files = true;
    }

    /// Keeps the directory on drop and adds its path to the failure's message: the servers' logs may show the cause.
    #[must_use]
    pub fn keep_for(&mut self, Failure { exit, message }: Failure) -> Failure {
        self.directory.disable_cleanup(true);
        let left = format!("\nThe servers' logs and data are left in {}", self.directory().display());
        Failure { exit, message: message + &left }
    }

    /// Writes a server's configuration: id, data directory and addresses, then the TOML in `settings`.
    ///
    /// # Errors
    /// If the directory cannot be written.
    pub fn configure(&self, server: u8, settings: &str) -> Result<(), Failure> {
        let addresses = self.addresses_setting();
        let text = format!("server = {server}\ndata = \"{server}\"\n{addresses}{settings}");
        write(&self.config_path(server), &text)
    }

    fn addresses_setting(&self) -> String {
        let addresses: Vec<_> = self.addresses.iter().map(SocketAddr::to_string).collect();
        let founders = match self.founders {
            founders if founders < addresses.len() => format!("founders = {founders}\n"),
            _ => String::new(),
        };
        format!("servers = {addresses:?}\n{founders}")
    }

    /// Initialises and launches all servers.
    ///
    /// # Errors
    /// If a configuration is unusable, the disk fails, or a process cannot be spawned.
    pub fn start(&mut self) -> Result<(), Failure> {
        for server in (0..).take(self.addresses.len()) {
            self.init(server)?;
            self.launch(server)?;
        }
        Ok(())
    }

    /// Initialises a server's data directory.
    ///
    /// # Errors
    /// If the configuration cannot be used, or the disk fails.
    pub fn init(&self, server: u8) -> Result<(), Failure> {
        data::init(&self.config(server)?).map_err(Failure::from)
    }

    /// Starts a stopped server using the current executable, which must support
    /// `PROGRAM node --until-stdin-closes --config FILE`.
    ///
    /// # Errors
    /// If the process cannot be spawned.
    pub fn launch(&mut self, server: u8) -> Result<(), Failure> {
        self.launch_by(server, this_program()?)
    }

    /// Starts a server using another program or a wrapper. Appends the arguments from `node` on.
    ///
    /// # Errors
    /// If the process cannot be spawned.
    pub fn launch_by(&mut self, server: u8, program: Command) -> Result<(), Failure> {
        let process = self
            .command_of(program, server, &["node", "--until-stdin-closes"])?
            .stdin(Stdio::piped())
            .spawn()
            .map_err(|error| failure(&format!("the process of server {server}"), &error))?;
        self.processes[usize::from(server)] = Some(process);
        Ok(())
    }

    /// Builds `PROGRAM WORDS… --config FILE` for a server, using the current executable. It logs to the same place as the server.
    ///
    /// # Errors
    /// If this program or the log file cannot be found.
    pub fn command(&self, server: u8, words: &[&str]) -> Result<Command, Failure> {
        self.command_of(this_program()?, server, words)
    }

    fn command_of(&self, mut command: Command, server: u8, words: &[&str]) -> Result<Command, Failure> {
        command.args(words).arg("--config").arg(self.config_path(server));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        if self.has_log_files {
            let path = self.log_path(server);
            let log = File::options().create(true).append(true).open(&path);
            command.stderr(log.map_err(|error| failure(&path.display().to_string(), &error))?);
        }
        Ok(command)
    }

    /// Kills a server as a power failure would (SIGKILL), if it runs.
    ///
    /// # Errors
    /// If the process cannot be killed.
    pub fn kill(&mut self, server: u8) -> Result<(), Failure> {
        let Some(mut process) = self.processes[usize::from(server)].take() else { return Ok(()) };
        let killed = process.kill().and_then(|()| process.wait());
        killed.map(drop).map_err(|error| failure(&format!("server {server} killed"), &error))
    }

    /// Stops a server gracefully, if it is running.
    ///
    /// # Errors
    /// If it exits with an error.
    pub fn stop(&mut self, server: u8) -> Result<(), Failure> {
        let Some(mut process) = self.processes[usize::from(server)].take() else { return Ok(()) };
        // This closes its standard input.
        let status = process.wait().map_err(|error| failure(&format!("server {server} stopped"), &error))?;
        if status.success() {
            return Ok(());
        }
        Err(Failure::runtime(format!("server {server} stopped with {status}")))
    }

    /// A server's process, if it was started and has not been stopped or killed since.
    pub fn process(&mut self, server: u8) -> Option<&mut Child> {
        self.processes[usize::from(server)].as_mut()
    }

    /// The servers that have a process.
    #[must_use]
    pub fn running(&self) -> Vec<u8> {
        let processes = (0..).zip(&self.processes);
        processes.filter(|(_, process)| process.is_some()).map(|(server, _)| server).collect()
    }

    /// The PIDs of all servers.
    #[must_use]
    pub fn process_ids(&self) -> Vec<u32> {
        self.processes.iter().flatten().map(Child::id).collect()
    }

    /// The directory with all configurations and data. Server 0's data is in the subdirectory `0`.
    #[must_use]
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Where each server listens.
    #[must_use]
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// A server's configuration file.
    #[must_use]
    pub fn config_path(&self, server: u8) -> PathBuf {
        self.directory().join(format!("{server}.toml"))
    }

    /// The client's configuration file.
    #[must_use]
    pub fn client_config_path(&self) -> PathBuf {
        self.directory().join("client.toml")
    }

    /// A server's log file, used after [`Self::log_to_files`].
    #[must_use]
    pub fn log_path(&self, server: u8) -> PathBuf {
        self.directory().join(format!("{server}.log"))
    }

    fn config(&self, server: u8) -> Result<NodeConfig, Failure> {
        NodeConfig::load(&self.config_path(server)).map_err(Failure::runtime)
    }

    /// The destination for a client of these servers.
    ///
    /// # Errors
    /// If the last server's configuration is no longer usable.
    pub fn destination(&self) -> Result<Destination, Failure> {
        let key = self.keys.as_ref().map(FreshKeys::client);
        let last = u8::try_from(self.addresses.len() - 1).map_err(|error| failure("a server", &error))?;
        let destination = self.config(last)?.destination(key.as_deref());
        destination.map_err(Failure::runtime)
    }
}

impl Drop for LocalServers {
    fn drop(&mut self) {
        for mut process in self.processes.drain(..).flatten() {
            // Ignore errors: the process may have exited already.
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

fn this_program() -> Result<Command, Failure> {
    env::current_exe().map(Command::new).map_err(|error| failure("this program's own path", &error))
}

fn insecure() -> String {
    "insecure = true\n".into()
}

fn write(path: &Path, text: &str) -> Result<(), Failure> {
    fs::write(path, text).map_err(|error| failure(&path.display().to_string(), &error))
}

fn failure(what: &str, error: &dyn Display) -> Failure {
    Failure::runtime(format!("cannot have {what}: {error}"))
}
