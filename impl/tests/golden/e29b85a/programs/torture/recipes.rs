//! The table of faults. To add one, write a function that does it and a row that names it.

use std::error::Error;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use crate::releases::programs::of_e29b85a::torture::servers::Servers;

type Outcome = Result<(), Box<dyn Error>>;

/// A failure scenario under load, and how soon clients must still be answered.
pub(crate) struct Recipe {
    pub(crate) name: &'static str,
    /// With fewer servers, no majority is left.
    pub(crate) servers_min: u8,
    /// Each combination of clients, loss and lease is a separate case.
    pub(crate) clients: &'static [Clients],
    /// Datagram loss per thousand, starting two seconds before the fault.
    pub(crate) losses: &'static [u32],
    pub(crate) leases: &'static [Lease],
    /// Runs under load, before measurement starts.
    pub(crate) setup: fn(&mut Scene<'_>) -> Outcome,
    /// Injects the fault.
    pub(crate) fault: fn(&mut Scene<'_>) -> Outcome,
    /// The observation time after the fault.
    pub(crate) watched: Duration,
    /// The longest allowed time without a response after the fault.
    pub(crate) budget: Duration,
}

/// Clients, each with one operation at a time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clients {
    pub(crate) count: usize,
    /// The length of written values; `None` for read-only clients.
    pub(crate) writes: Option<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Lease {
    Default,
    Off,
}

/// One try: the servers, and what the recipe may do with them.
pub(crate) struct Scene<'a> {
    pub(crate) servers: Servers,
    /// The program that is tested.
    pub(crate) program: &'a Path,
    pub(crate) loss: u32,
    /// The try's index, from 0. Recipes use it to cycle through their alternatives.
    pub(crate) number: usize,
}

impl Scene<'_> {
    /// Applies `strike` to the leader. Fails if it had stopped leading by then.
    fn strike_leader(&mut self, strike: fn(&mut Servers, u8) -> Outcome) -> Result<u8, Box<dyn Error>> {
        let leader = self.servers.leader()?.ok_or("nobody led when the leader was to fail")?;
        strike(&mut self.servers, leader)?;
        match self.servers.view_led(leader)? {
            Some(_) => Ok(leader),
            None => Err(format!("server {leader} led no more when it failed").into()),
        }
    }
}

const BUSY: &[Clients] =
    &[Clients { count: 100, writes: Some(4_000) }, Clients { count: 16, writes: Some(60_000) }];
const WRITERS_AND_READERS: &[Clients] =
    &[Clients { count: 16, writes: Some(256) }, Clients { count: 16, writes: None }];

pub(crate) const RECIPES: &[Recipe] = &[
    Recipe {
        name: "busy-leader-dies",
        servers_min: 3,
        clients: BUSY,
        losses: &[3, 50],
        leases: &[Lease::Default],
        setup: lose_datagrams,
        fault: |scene| leader_dies(scene).map(drop),
        watched: Duration::from_secs(5),
        budget: Duration::from_secs(2),
    },
    Recipe {
        name: "busy-leader-loses-disk",
        servers_min: 3,
        clients: BUSY,
        losses: &[3, 50],
        leases: &[Lease::Default],
        setup: lose_datagrams,
        fault: leader_loses_disk,
        watched: Duration::from_secs(5),
        budget: Duration::from_secs(5),
    },
    Recipe {
        name: "leader-deaf",
        servers_min: 3,
        clients: WRITERS_AND_READERS,
        losses: &[0],
        leases: &[Lease::Default, Lease::Off],
        setup: |_| Ok(()),
        fault: leader_deaf,
        watched: Duration::from_secs(3),
        budget: Duration::from_millis(1_500),
    },
    Recipe {
        name: "follower-deaf-leader-dies",
        servers_min: 5,
        clients: WRITERS_AND_READERS,
        losses: &[0],
        leases: &[Lease::Default, Lease::Off],
        setup: |_| Ok(()),
        fault: follower_deaf_leader_dies,
        watched: Duration::from_secs(5),
        budget: Duration::from_millis(1_500),
    },
];

/// How long datagrams are lost before the fault.
const LOSS: Duration = Duration::from_secs(2);
const LEADER_DEAF: Duration = Duration::from_secs(10);
const FOLLOWER_DEAF: Duration = Duration::from_secs(2);

fn lose_datagrams(scene: &mut Scene<'_>) -> Outcome {
    scene.servers.drop_everywhere(&format!("numgen random mod 1000 < {}", scene.loss))?;
    sleep(LOSS);
    Ok(())
}

/// Kills the leader. On every other try, datagram loss ends at the same time.
fn leader_dies(scene: &mut Scene<'_>) -> Result<u8, Box<dyn Error>> {
    let leader = scene.strike_leader(Servers::kill)?;
    if scene.number.is_multiple_of(2) {
        scene.servers.mend_network()?;
    }
    Ok(leader)
}

fn leader_loses_disk(scene: &mut Scene<'_>) -> Outcome {
    let leader = leader_dies(scene)?;
    scene.servers.lose_disk(scene.program, leader)?;
    scene.servers.launch(scene.program, leader)
}

fn leader_deaf(scene: &mut Scene<'_>) -> Outcome {
    scene.strike_leader(Servers::deafen)?;
    sleep(LEADER_DEAF);
    scene.servers.mend_network()
}

fn follower_deaf_leader_dies(scene: &mut Scene<'_>) -> Outcome {
    let leader = scene.servers.leader()?;
    let followers: Vec<_> =
        scene.servers.running().into_iter().filter(|&server| Some(server) != leader).collect();
    scene.servers.deafen(followers[scene.number % followers.len()])?;
    sleep(FOLLOWER_DEAF);
    scene.strike_leader(Servers::kill).map(drop)
}
