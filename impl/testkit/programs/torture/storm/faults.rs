//! The faults of a storm. To add a kind, name it here and define its harm, how it starts and ends, and how to tell that it
//! took effect.

use std::error::Error;
use std::fmt;
use std::path::Path;
use std::thread::JoinHandle;
use std::time::Duration;

use clap::ValueEnum;
use leasehold::client::Client;
use leasehold::spec::ServerId;
use leasehold_engine::support::rng::Rng;
use rustix::process::Signal;

use super::LOOK_EVERY;
use super::probe::{self, PROBE_MAX};
use super::replacement::Replacement;
use super::silence::Harm;
use crate::buffers::Buffers;
use crate::net::{Place, Rule};
use crate::servers::Servers;

type Outcome<T> = Result<T, Box<dyn Error>>;

/// How long a server may take to notice a full disk, since it preallocates log space.
const UNNOTICED_MAX: Duration = Duration::from_secs(60);
/// How long a leader is given to hand over.
const TRANSFER: Duration = Duration::from_secs(2);
/// How far a clock is set ahead by a restart, at most.
const AHEAD_S_MAX: u64 = 1_000_000;
/// A slow link's rate for each other server: three times what a leader sends to one.
const SLOW_MEGABITS: u32 = 50;
const DISK_FULL: &str = "the disk is full";

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Kind {
    /// Kill and restart a server
    Killed,
    /// Kill a server and restart it with its clock set ahead
    Clock,
    /// Pause a server for longer than its lease
    Stopped,
    /// Fill a server's disk
    DiskFull,
    /// Wipe a server's disk, then run `leasehold recover`
    DiskLost,
    /// Kill a server and replace it with a new member
    Replaced,
    /// Replace a running server, and destroy it once `leasehold members` says that it may be switched off
    Retired,
    /// Drop all datagrams to a server
    Deaf,
    /// Drop all datagrams from a server
    Mute,
    /// Drop all datagrams to and from a server
    Isolated,
    /// Cut the link between two servers in one direction
    OneWay,
    /// Cut the link between two servers in both directions
    Bridge,
    /// Drop up to 5 % of all datagrams
    Loss,
    /// Drop 6 to 30 % of the datagrams to a server
    HeavyLoss,
    /// Duplicate the datagrams from a server
    Twice,
    /// Delay the datagrams from a server by up to a second
    Late,
    /// Silently drop all packets of more than 1,280 bytes
    SmallMtu,
    /// Give a server a slow link, and the socket buffers of a stock kernel
    SlowLink,
    /// Put a router of 10 to 100 Mbit/s before a server, with a drop-tail queue of 5 to 100 ms
    Bottleneck,
    /// Give a server's host a second address, from which it sends by default
    TwoAddresses,
    /// Transfer leadership to a server
    Transfer,
}

impl Kind {
    pub(super) fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }

    /// Whether it takes over the process or its disk. A server can have only one such fault at a time.
    pub(super) fn takes_process(self) -> bool {
        matches!(self, Self::Killed | Self::Clock | Self::Stopped | Self::DiskFull | Self::DiskLost)
            || self.replaces()
            || self.is_probed()
    }

    /// Whether it uses up a server id.
    pub(super) fn replaces(self) -> bool {
        matches!(self, Self::Replaced | Self::Retired)
    }

    /// Whether it is a network that people have, on which the server must work as on any other.
    fn is_probed(self) -> bool {
        matches!(self, Self::SmallMtu | Self::SlowLink | Self::TwoAddresses)
    }

    /// Whether it has to wait for a fault of another kind, or of its own, to end.
    pub(super) fn excludes(self, other: Self, is_same_server: bool) -> bool {
        // Two servers that lost their disks cannot help each other.
        let is_single = matches!(self, Self::DiskLost | Self::Loss | Self::SmallMtu | Self::Transfer);
        let is_queue = |kind| matches!(kind, Self::Late | Self::SlowLink);
        (self == other && (is_same_server || is_single))
            || (self.replaces() && other.replaces())
            || (is_same_server && is_queue(self) && is_queue(other))
    }

    /// This kind's duration, given that of other kinds.
    pub(super) fn lasts(self, others: Duration) -> Duration {
        match self {
            Self::Transfer => TRANSFER,
            Self::Retired => Duration::ZERO, // It consists of its repair.
            _ => others,
        }
    }

    /// The server or link that it impairs, if any.
    pub(super) fn harm(self, server: u8, other: u8) -> Option<Harm> {
        match self {
            Self::Loss | Self::Twice | Self::Bottleneck | Self::Transfer => None,
            Self::SmallMtu | Self::SlowLink | Self::TwoAddresses => None,
            Self::OneWay | Self::Bridge => Some(Harm::Link(server, other)),
            _ => Some(Harm::Server(server)),
        }
    }
}

/// An active fault.
pub(super) struct Fault {
    pub(super) kind: Kind,
    pub(super) server: u8,
    pub(super) other: u8,
    pub(super) begun: Duration,
    pub(super) lasts: Duration,
    /// The scheduled end.
    pub(super) ends: Duration,
    /// Whether it took effect; none before it is mended.
    pub(super) took: Option<bool>,
    rules: Vec<Rule>,
    replacement: Option<Replacement>,
    /// The sizes to give back to the server's socket.
    buffers: Option<Buffers>,
    /// The check that keeps the fault up until it has ended.
    probe: Option<JoinHandle<bool>>,
    /// The length of the server's log output when the fault started.
    said: u64,
    /// The ids of the other servers when the fault started.
    peers: Vec<u8>,
    /// A random parameter whose meaning depends on the kind.
    amount: u64,
}

impl Fault {
    /// Injects the fault.
    pub(super) fn begin(
        servers: &mut Servers,
        kind: Kind,
        (server, other): (u8, u8),
        (begun, lasts): (Duration, Duration),
        amount: u64,
    ) -> Outcome<Self> {
        let (said, ends) = (servers.said(server)?, begun + lasts);
        let (took, rules, replacement, buffers, probe) = Default::default();
        let mut fault = Self {
            kind,
            server,
            other,
            begun,
            lasts,
            ends,
            took,
            rules,
            replacement,
            buffers,
            probe,
            said,
            peers: servers.peers(server),
            amount,
        };
        let (at, from) =
            (Place::Server(server), |server| format!("ip saddr {}", crate::net::address(server).ip()));
        let others = (0..servers.size()).filter(|&other| other != server).map(Place::Server);
        let mut drop_at =
            |place, matches: &str| Rule::drop_at(place, matches).map(|rule| fault.rules.push(rule));
        match kind {
            Kind::Killed | Kind::Clock | Kind::DiskLost | Kind::Replaced => servers.kill(server)?,
            Kind::Stopped => servers.signal(server, Signal::STOP)?,
            Kind::DiskFull => servers.fill_disk(server)?,
            Kind::Deaf => drop_at(at, "")?,
            Kind::OneWay => drop_at(at, &from(other))?,
            Kind::Bridge => {
                drop_at(at, &from(other))?;
                drop_at(Place::Server(other), &from(server))?;
            }
            Kind::Mute | Kind::Isolated => {
                if kind == Kind::Isolated {
                    drop_at(at, "")?;
                }
                others.chain([Place::Clients]).try_for_each(|place| drop_at(place, &from(server)))?;
            }
            Kind::Loss => {
                let lost = format!("numgen random mod 100 < {}", 1 + amount % 5);
                others.chain([at, Place::Clients]).try_for_each(|place| drop_at(place, &lost))?;
            }
            Kind::HeavyLoss => drop_at(at, &format!("numgen random mod 100 < {}", 6 + amount % 25))?,
            Kind::Twice => fault.rules.push(Rule::double_from(server)?),
            Kind::Late => fault.rules.push(Rule::delay_from(server)?),
            Kind::Retired => {}
            Kind::SmallMtu => {
                for place in others.chain([at, Place::Clients]) {
                    fault.rules.push(Rule::small_mtu_at(place)?);
                }
            }
            Kind::SlowLink => {
                fault.rules.push(Rule::slow_from(server, SLOW_MEGABITS * u32::from(servers.size() - 1))?);
                fault.buffers = Some(Buffers::shrink(servers.pid(server)?)?);
            }
            Kind::Bottleneck => {
                fault.rules.push(Rule::bottleneck_before(server, 10 + amount % 91, 5 + amount % 96)?);
            }
            Kind::TwoAddresses => fault.rules.push(Rule::second_address(server)?),
            Kind::Transfer => {
                let client = Client::connect(&servers.destination)?.with_timeout(TRANSFER);
                let _ = client.transfer(ServerId(servers.id(server))).wait(); // `mend` checks whether it leads.
            }
        }
        if kind.is_probed() {
            fault.probe = Some(probe::begin(servers, server, amount)?);
        }
        Ok(fault)
    }

    /// The server or link that it impairs, if any.
    pub(super) fn harm(&self) -> Option<Harm> {
        self.kind.harm(self.server, self.other)
    }

    /// Whether it is to be kept up at this time.
    pub(super) fn goes_on(&self, now: Duration) -> bool {
        now < self.ends || self.probe.is_some()
    }

    /// Sustains the fault until its scheduled end.
    pub(super) fn keep(&mut self, servers: &Servers, now: Duration) -> Outcome<()> {
        if let Some(probe) = self.probe.take_if(|probe| probe.is_finished())
            && !probe.join().unwrap_or(false)
        {
            let seconds = PROBE_MAX.as_secs();
            return Err(format!(
                "during {self}: a long value was not written, and read there, in {seconds} s"
            )
            .into());
        }
        if self.probe.is_some() {
            self.ends = self.ends.max(now + LOOK_EVERY);
        }
        if self.kind != Kind::DiskFull {
            return Ok(());
        }
        if now < self.begun + UNNOTICED_MAX && !servers.has_said(self.server, self.said, DISK_FULL)? {
            self.ends = now + self.lasts;
        }
        // Refill: the server frees space by deleting files that it no longer needs.
        servers.fill_disk(self.server)
    }

    /// Repairs the fault and records whether it took effect.
    pub(super) fn mend(&mut self, servers: &mut Servers, program: &Path) -> Outcome<()> {
        let server = self.server;
        let mut met = 0;
        for rule in self.rules.drain(..) {
            met += rule.remove()?;
        }
        self.buffers.take().map_or(Ok(()), |buffers| buffers.apply())?;
        // `leasehold members` has warned of this. Any other server keeps its old file, and must learn of new members by itself.
        if servers.peers(server).iter().all(|id| !self.peers.contains(id)) {
            servers.reconfigure(server)?;
        }
        self.took = Some(match self.kind {
            Kind::Killed => servers.launch(program, server).map(|()| true)?,
            Kind::Clock => {
                servers.launch_ahead(program, server, 1 + self.amount % AHEAD_S_MAX).map(|()| true)?
            }
            Kind::DiskLost => {
                servers.lose_disk(program, server)?;
                self.said = servers.said(server)?;
                servers.launch(program, server).map(|()| true)?
            }
            Kind::Replaced | Kind::Retired => {
                let old = (server, self.kind == Kind::Retired);
                self.replacement = Some(Replacement::begin(servers, program, old, Rng::seeded(self.amount))?);
                true
            }
            Kind::TwoAddresses => true,
            Kind::Stopped => {
                let stood_still = servers.stands_still(server)?;
                servers.signal(server, Signal::CONT)?;
                stood_still
            }
            Kind::DiskFull => {
                servers.empty_disk(server)?;
                servers.has_said(server, self.said, DISK_FULL)?
            }
            Kind::Transfer => servers.has_said(server, self.said, ": leading (view ")?,
            _ => met > 0,
        });
        Ok(())
    }

    /// Whether the server takes part again, once it is mended.
    pub(super) fn is_over(&mut self, servers: &mut Servers) -> Outcome<bool> {
        if let Some(replacement) = &mut self.replacement {
            return replacement.is_over(servers);
        }
        let has_said = |words| servers.has_said(self.server, self.said, words);
        let words = match self.kind {
            Kind::Killed | Kind::Clock => "serving on",
            Kind::DiskLost if has_said(": recovering")? => "recovered: votes again",
            // A server that is no founder needs no recovery if the first epoch that it learns of names its new disk.
            Kind::DiskLost => ": follower (view ",
            Kind::DiskFull if self.took == Some(true) => "the disk has room again",
            _ => return Ok(self.took.is_some()),
        };
        Ok(self.took.is_some() && has_said(words)?)
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, server, other, lasts, .. } = self;
        match kind {
            Kind::Loss | Kind::SmallMtu => f.write_str("everywhere")?,
            Kind::OneWay | Kind::Bridge => write!(f, "servers {server} and {other}")?,
            _ => write!(f, "server {server}")?,
        }
        write!(f, ": {}, for {:.1} s", kind.name(), lasts.as_secs_f32())
    }
}
