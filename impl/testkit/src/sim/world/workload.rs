//! The seam between the simulated world and what runs in it.
//!
//! The world owns servers, disks, network, clocks and faults, and checks consensus and leases. A [`Workload`] says which state
//! machines the groups run and which clients act, and judges their answers.

use std::any::Any;
use std::net::SocketAddr;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;
use leasehold_node::merged::Layer;
use leasehold_transport::Credentials;
use spec::Span;

use crate::sim::checks::judge::Judge;
use crate::sim::findings::Findings;
use crate::sim::hardware::keys::Keys;
use crate::sim::hardware::links::Flight;
use crate::sim::hardware::machine::{Machine, SimServer};
use crate::sim::hardware::shared_state::SharedState;
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::plan::Plan;

/// The id of every simulated cluster.
pub const CLUSTER: u64 = 7;

/// The copies of a state machine whose state the programs read themselves.
pub trait SharedCopies {
    /// The state of a server's copy, once that has one.
    fn state(&self, server: usize) -> Option<SharedState>;

    /// The latest update that any caller has been told of.
    fn told(&self) -> usize;

    /// Later operations must see this update, as some reader has.
    fn note_seen(&self, update: usize);

    /// Whether a server has been told that its copy's state is wrong.
    fn is_known_wrong(&self, server: usize) -> bool;
}

/// What the world must know before a workload exists.
#[derive(Clone, Copy, Debug)]
pub struct Layout {
    /// How many groups the servers are configured with.
    pub groups: u16,
    /// Whether more groups are founded during the run.
    pub(crate) founds: bool,
    /// How many clients need keys.
    pub(crate) clients: u8,
    /// Whether the workload's operator changes the members, and not the world. Spares then wait to be [started](Chore::Start), and
    /// the last client's key may only read.
    pub(crate) is_operated: bool,
}

/// What a workload is built from.
pub struct Wiring<'a> {
    pub(crate) plan: &'a Plan,
    /// The servers' addresses, spares included.
    pub(crate) servers: &'a [SocketAddr],
    pub(crate) judge: &'a Judge,
    pub(crate) rng: &'a mut Rng,
    pub(crate) keys: Option<&'a Keys>,
}

impl Wiring<'_> {
    /// A client's keys; none if the run has none.
    pub(crate) fn credentials(&self, client: u8) -> Option<Credentials> {
        self.keys.map(|keys| keys.of_client(client))
    }
}

/// The world as a workload sees it during one event.
pub struct Scene<'a> {
    /// The true time, in nanoseconds.
    pub(crate) now: i64,
    pub(crate) servers: &'a [Machine],
    pub(crate) findings: &'a mut Findings,
    /// What the clients send. The world puts it on the network afterwards.
    pub(crate) sent: Vec<Flight>,
    /// What the world is to do afterwards.
    pub(crate) chores: Vec<Chore>,
}

/// What an operator does to a server's machine.
#[derive(Clone, Copy, Debug)]
pub enum Chore {
    /// Sets up a spare, and starts it. From then on it is in the file of every server that starts.
    Start(usize),
    /// Restarts it, with the file that lists the spares.
    Restart(usize),
    /// Gives it an empty disk, and lets it recover.
    ReplaceDisk(usize),
    /// Switches it off for good, and destroys its disk.
    Destroy(usize),
}

/// The clients' request rate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Pace {
    /// As the plan says.
    Usual,
    /// Back-to-back operations.
    Fast,
    /// Back-to-back updates, of this many bytes if the workload can choose.
    Rush(usize),
    /// Updates of this many bytes, with pauses of up to this long.
    Steady(usize, Span),
}

/// State machines, clients, and the checks of what they see. A check that fails tells the [`Judge`].
///
/// `begins` says whether clients may begin operations, which they may not at the end of a run.
pub trait Workload: Any {
    /// An empty state machine for a group, each time that a server starts it. `cost` is that server's account.
    fn machine(&mut self, server: usize, group: u16, cost: &StateCost) -> Box<dyn StateMachine>;

    /// The true time, at the start of each event.
    fn set_time(&mut self, _now: i64) {}

    /// Lets the program that embeds a server make requests.
    fn before_step(&mut self, server: usize, process: &mut SimServer, begins: bool);

    /// Hands over a server after each of its steps, to look at it or to make requests for the next.
    fn end_step(&mut self, _server: usize, _process: &mut SimServer) {}

    /// Lets that program take its answers. Not called if the power failed during the step.
    fn after_step(&mut self, server: usize, findings: &mut Findings);

    /// When that program next needs a step, if the server has no other reason for one.
    fn wakes(&self, _server: usize) -> Option<i64> {
        None
    }

    /// Whose machines the programs read themselves; none if they do not.
    fn shared_copies(&self) -> Option<&dyn SharedCopies> {
        None
    }

    /// A server's part in the merged order, if it has one.
    fn layer(&mut self, _server: usize) -> Option<&mut Layer<Box<dyn StateMachine>>> {
        None
    }

    /// Whether any one disk may be lost or damaged now; none if every server has every group, so that the world can tell.
    fn may_lose_a_disk(&self, _servers: &[Machine]) -> Option<bool> {
        None
    }

    /// Whether some of these servers are executors, and all of those executors wait for a shared snapshot.
    fn waits_for_snapshot(&self, _servers: &[usize]) -> bool {
        false
    }

    /// Whether the only one of these servers that has the user's state machine is in a call of it.
    fn waits_for_sole_executor(&self, _servers: &[usize], _now: i64) -> bool {
        false
    }

    /// Whether other groups have yet to follow the first group's last change of members.
    fn is_changing_members(&self) -> bool {
        false
    }

    /// A server's process has ended, and its program with it.
    fn on_down(&mut self, server: usize);

    /// When a client is next due to act.
    fn next(&self, begins: bool) -> Option<i64>;

    /// Lets the clients act that are due. While `faults` strike, they may give up an operation.
    fn act(&mut self, scene: &mut Scene<'_>, begins: bool, faults: bool);

    /// Hands over a datagram for an address that is no server's.
    fn receive(&mut self, scene: &mut Scene<'_>, flight: Flight);

    /// The clients that a deaf or mute server loses too.
    fn clients(&self) -> Vec<SocketAddr>;

    fn set_pace(&mut self, pace: Pace, now: i64);

    /// The world has switched a removed server off, and these are left.
    fn set_servers(&mut self, servers: &[SocketAddr], now: i64);

    /// Since when the client has waited that has waited longest for the first group. The fault budget is checked against this, and
    /// against the answers that are counted in the findings.
    fn waits_since(&self) -> Option<i64>;

    /// The clients begin nothing from now on.
    fn end(&mut self) {}

    /// Whether all is answered and the servers have settled.
    fn is_at_rest(&self, servers: &[Machine]) -> bool;

    /// What keeps it from coming to rest, for the report of a failure.
    fn waits_for(&self, _servers: &[Machine]) -> Option<String> {
        None
    }

    /// The last checks, once it is at rest.
    fn finish(&mut self, servers: &[Machine], findings: &mut Findings);

    /// Lines for the report of a failure, on what the clients are doing.
    fn describe(&self, now: i64) -> Vec<String>;
}
