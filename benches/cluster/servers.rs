//! The servers of one benchmark. They end with the bench, however it ends: Ctrl-C and errors kill them, and after SIGKILL they
//! exit because their standard input closes.

use std::fmt;
use std::process::{self, Command};
use std::sync::{Mutex, MutexGuard, Once, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use leasehold_engine::wire::status::{ServerRole, Status};
use leasehold_node::exit::{Exit, Failure};
use leasehold_store::client::{Destination, poll_status};
use leasehold_testbed::testbed::{LocalServers, free_addresses};

use crate::{disk, fresh_read, program, reference};

/// How long the servers may leave a client unanswered before the bench fails.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The servers that run now. They are global because criterion cannot be interrupted, so the signal handler has to clean up.
static RUNNING: Mutex<Option<LocalServers>> = Mutex::new(None);

fn running() -> MutexGuard<'static, Option<LocalServers>> {
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The size of a cluster, and whether its datagrams are authenticated and encrypted.
#[derive(Clone, Copy)]
pub(crate) struct Setup {
    pub(crate) servers: u8,
    pub(crate) has_keys: bool,
}

impl fmt::Display for Setup {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} servers, {}", self.servers, if self.has_keys { "encrypted" } else { "plain" })
    }
}

/// The running servers, of which there is one set at a time. Dropping it kills them and removes their data.
pub(crate) struct Cluster {
    destination: Destination,
}

impl Cluster {
    /// Starts new servers with the TOML in `settings`, and waits until all follow one leader.
    pub(crate) fn start(setup: Setup, settings: &str) -> Result<Self, Failure> {
        Self::start_each(setup, |_| settings.into())
    }

    /// Starts new servers, each with the TOML that `settings` gives for it, and waits until all follow one leader.
    pub(crate) fn start_each(setup: Setup, settings: impl Fn(u8) -> String) -> Result<Self, Failure> {
        let (within, _) = (disk::directory(), program::path()?);
        handle_interrupts();
        let addresses = free_addresses(setup.servers.into()).map_err(Failure::runtime)?;
        let destination = {
            let mut running = running();
            let servers = running.insert(LocalServers::new(within, addresses, setup.has_keys, settings)?);
            servers.log_to_files();
            for server in 0..setup.servers {
                servers.init(server)?;
                launch(servers, server)?;
            }
            servers.destination()?
        };
        settled_leader(&destination)?;
        Ok(Self { destination })
    }

    pub(crate) fn destination(&self) -> &Destination {
        &self.destination
    }

    /// Waits until all servers follow one leader and have applied the same slots. Returns the leader.
    pub(crate) fn settled_leader(&self) -> Result<u8, Failure> {
        settled_leader(&self.destination)
    }

    /// Sends SIGKILL to a server.
    pub(crate) fn kill(&self, server: u8) -> Result<(), Failure> {
        running().as_mut().expect("a cluster has servers").kill(server)
    }

    /// Starts a killed server again.
    pub(crate) fn launch(&self, server: u8) -> Result<(), Failure> {
        launch(running().as_mut().expect("a cluster has servers"), server)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        *running() = None;
    }
}

fn launch(servers: &mut LocalServers, server: u8) -> Result<(), Failure> {
    servers.launch_by(server, Command::new(program::path()?))
}

fn settled_leader(destination: &Destination) -> Result<u8, Failure> {
    let deadline = Instant::now() + TIMEOUT;
    while Instant::now() < deadline {
        let heard = poll_status(destination, TIMEOUT / 20).map_err(Failure::runtime)?;
        let statuses: Option<Vec<Status>> = heard.into_iter().map(|(_, status)| status).collect();
        if let Some(statuses) = statuses
            && let Some(leader) = statuses.iter().find(|status| status.role == ServerRole::Leading)
            && statuses.iter().all(|status| (status.view, status.applied) == (leader.view, leader.applied))
        {
            return Ok(leader.server);
        }
        thread::sleep(POLL_INTERVAL);
    }
    Err(Failure::runtime(format!("the servers did not all follow one leader within {} s", TIMEOUT.as_secs())))
}

/// Ends the bench on a failure. The servers are killed, and their logs are kept to show the cause.
pub(crate) fn or_exit<T>(result: Result<T, Failure>) -> T {
    result.unwrap_or_else(|mut failure| {
        let mut running = running();
        if let Some(mut servers) = running.take() {
            failure = servers.keep_for(failure);
        }
        (*reference::running(), *fresh_read::running()) = (None, None);
        eprintln!("\nerror: {failure}");
        process::exit(failure.exit as i32)
    })
}

/// From now on, Ctrl-C kills the servers and removes their data.
pub(crate) fn handle_interrupts() {
    static HANDLER: Once = Once::new();
    HANDLER.call_once(|| ctrlc::set_handler(on_interrupt).expect("no other handler is set"));
}

fn on_interrupt() {
    // The locks are held to the end, so that the main thread starts no more servers.
    let (mut running, mut reference) = (running(), reference::running());
    (*running, *reference, *fresh_read::running()) = (None, None, None);
    process::exit(Exit::Interrupted as i32);
}
