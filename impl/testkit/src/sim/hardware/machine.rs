//! One simulated server: its hardware, and the process that runs on it now.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use leasehold_engine::handlers::Replica;
use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::server::Server;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::trace::Memory;
use leasehold_engine::wire::generation::Generation;
use leasehold_node::node::GROUP;
use spec::{Command, LocalTime, Record, ServerId, Slot};

use super::clock::SimClock;
use super::computer::Hardware;
use super::disk::SimDisk;
use super::machine_thread::MachineThread;
use super::network::SimNetwork;

/// The start time of a server that is switched off permanently.
pub const NEVER: i64 = i64::MAX;
/// Small enough that trace files occasionally roll over.
const TRACE_FILE_BYTES: usize = 256 << 10;

pub(crate) type SimServer = Server<(SimClock, SimDisk, SimNetwork), Box<dyn StateMachine>>;

pub struct Machine {
    pub hardware: Rc<RefCell<Hardware>>,
    /// None while it is down.
    pub process: Option<SimServer>,
    pub(crate) thread: MachineThread,
    /// The process's next deadline, cached at its last step: querying it at every event took much of the run time.
    pub(crate) deadline: Option<LocalTime>,
    /// When its program next needs a step.
    pub(crate) wakes: Option<i64>,
    /// The traces written by this machine's server processes.
    pub record: Memory,
    /// Records found in the log at start-up, for groups founded at run time.
    pub(crate) of_founded: BTreeMap<u16, Vec<Record<Payload>>>,
    pub(crate) boots: u64,
    /// Whether its disk is an old copy, on which it must not take part.
    pub(crate) is_rolled_back: bool,
    /// Whether its disk is of an earlier cluster.
    pub(crate) is_left_over: bool,
    /// Whether it has a fault that never ends, so that the fault budget does not count on it.
    pub is_faulty: bool,
    /// Whether its state machine is wrong, until it has halted for that.
    pub may_diverge: bool,
    /// Whether it went down with damaged snapshots. Only its next start finds out which votes are lost with them.
    pub(crate) may_lack_snapshots: bool,
    /// In how many groups it must be able to vote before the fault budget counts on it: all that one answer needs.
    pub(crate) needed_groups: u16,
    pub busy_until: i64,
    /// Until then it is busy with its own state. That is no fault, so the fault budget does not excuse it.
    pub(crate) computes_until: i64,
    pub starts_at: i64,
    /// The order to carry out at its next step.
    pub order: Option<Order>,
}

/// A command injected into a server.
#[derive(Clone, Copy)]
pub enum Order {
    /// Stand for election.
    Campaign,
    /// Transfer leadership.
    GiveWay(ServerId),
    /// Propose a random membership change.
    ChangeMembers(u64),
}

/// A server's replicas, by group.
pub(crate) fn replicas(process: &SimServer) -> impl Iterator<Item = (u16, &Replica)> {
    (0..).take(process.groups()).filter_map(|group| Some((group, process.replica(group)?)))
}

/// Whether a replica recovers, or will if a change of members that it has voted for is chosen. A recovery holds for one epoch.
pub(crate) fn recovers_again(replica: &Replica) -> bool {
    let (me, disk) = (replica.config().me, replica.durable().incarnation);
    let names_lost_disk = |command: &Command<Payload>| {
        matches!(command, Command::Change(change)
            if change.replaces == replica.epoch().name && change.membership.incarnation(me).is_some_and(|named| named < disk))
    };
    let mut unapplied = replica.history().above(replica.applied());
    replica.recovering().is_some() || unapplied.any(|(_, entry)| names_lost_disk(&entry.command))
}

impl Machine {
    /// Its replicas, by group; none while it is down.
    pub fn replicas(&self) -> impl Iterator<Item = (u16, &Replica)> {
        self.process.iter().flat_map(replicas)
    }

    pub(crate) fn new(hardware: Hardware) -> Self {
        Self {
            hardware: Rc::new(RefCell::new(hardware)),
            process: None,
            thread: MachineThread::default(),
            deadline: None,
            wakes: None,
            record: Memory::new(TRACE_FILE_BYTES),
            of_founded: BTreeMap::new(),
            boots: 0,
            is_rolled_back: false,
            is_left_over: false,
            is_faulty: false,
            may_diverge: false,
            may_lack_snapshots: false,
            needed_groups: 1,
            busy_until: 0,
            computes_until: 0,
            starts_at: 0,
            order: None,
        }
    }

    /// The generation of its latest process.
    pub fn generation(&self) -> Generation {
        Generation::new(self.hardware.borrow().incarnation, self.boots)
    }

    /// Whether it is up and has all the state that its disk should hold.
    pub fn is_whole(&self) -> bool {
        self.process.as_ref().is_some_and(Server::has_state) && !self.hardware.borrow().recovers()
    }

    /// Its last applied number in a group; none if it is down, or has no replica of that group.
    pub(crate) fn applied(&self, group: u16) -> Option<Slot> {
        Some(self.process.as_ref()?.replica(group)?.number())
    }

    /// When it is next due to start or step.
    pub(crate) fn next(&self) -> Option<i64> {
        if self.process.is_none() {
            return Some(self.starts_at);
        }
        let hardware = self.hardware.borrow();
        let is_asked = !hardware.arrived.is_empty() || self.order.is_some();
        let waiting = is_asked.then_some(self.busy_until);
        let timer = self.deadline.map(|at| hardware.world_time(at).max(self.busy_until));
        let others = hardware
            .disk_ends()
            .into_iter()
            .chain(self.wakes)
            .chain(self.thread.busy_until())
            .map(|at| at.max(self.busy_until));
        waiting.into_iter().chain(timer).chain(others).min()
    }
}

/// The servers that were not switched off for good, with their indices.
pub(crate) fn there(servers: &[Machine]) -> impl Iterator<Item = (usize, &Machine)> {
    servers.iter().enumerate().filter(|(_, server)| server.starts_at < NEVER)
}

/// Whether all those, even removed or not yet joined ones, have applied the same slots of a group.
pub(crate) fn have_applied_alike(servers: &[Machine], group: u16) -> bool {
    let mut applied = there(servers).map(|(_, server)| server.applied(group));
    let first = applied.next().flatten();
    first.is_some() && applied.all(|applied| applied == first)
}

/// Whether a server knows that it is a voter of the first group.
pub(crate) fn has_vote(process: &SimServer) -> bool {
    let replica = process.replica(GROUP);
    replica.is_none_or(|replica| replica.epoch().membership.voters.contains(replica.config().me))
}
