//! Starts a real server on a directory, in the order in which a node does.

use std::error::Error;
use std::path::Path;
use std::rc::Rc;

use leasehold_transport::{Entropy, Socket};
use spec::{Config, ServerId};

use super::machine::Numbers;
use super::network::{Port, World, address};
use super::scenario::Scenario;
use super::stepped_log::SteppedLog;
use crate::server::{Server, Setup, SnapshotPolicy};
use crate::storage::wal::{Identity, Log, noted_settings};
use crate::support::clock::millis;
use crate::support::rng::Rng;
use crate::wire::generation::Generation;

const DATAGRAM_BYTES: usize = 1400;
/// A server that has not answered after so many steps never will.
pub(super) const STEPS_MAX: usize = 10_000;

pub(super) struct Started {
    pub(super) server: Server<(Port, SteppedLog, Port), Numbers>,
    pub(super) boots: u64,
    /// The damage that it has reported.
    pub(super) alarms: Vec<String>,
}

pub(super) fn identity(server: u8) -> Identity {
    Identity { cluster: 0x1ea5e, server }
}

pub(super) fn start(
    scenario: &Scenario,
    world: &Rc<World>,
    id: u8,
    dir: &Path,
) -> Result<Started, Box<dyn Error>> {
    let (log, opened) = Log::open_with(dir, identity(id), scenario.options)?;
    noted_settings(dir)?;
    let setup = Setup {
        cluster: identity(id).cluster,
        server: ServerId(id),
        generation: Generation::new(opened.incarnation, opened.boots),
        log_position: opened.position,
        addresses: (0..scenario.servers).map(address).map(Some).collect(),
        datagram_bytes: DATAGRAM_BYTES,
        rules: Default::default(),
    };
    let seed = opened.boots << 8 | u64::from(id);
    let socket = Socket::over(world.port(id), setup.origin(), DATAGRAM_BYTES, None, Entropy::seeded(seed));
    let log = SteppedLog::new(log, scenario);
    let mut server = Server::<(_, _, _), _>::new(setup, world.port(id), log, socket, Rng::seeded(seed))
        .with_snapshots(SnapshotPolicy { slots: scenario.snapshot_slots, ..SnapshotPolicy::default() });
    for group in 0..scenario.groups {
        let records = opened.records.iter().filter(|(of, _)| *of == group).map(|(_, record)| record.clone());
        let config = Config::new(ServerId(id), scenario.servers, millis(250));
        server.add_group(group, config, records, Numbers::default())?;
    }
    server.begin_heartbeats();
    let alarms = opened.damaged.iter().map(ToString::to_string).chain(server.take_alarms()).collect();
    Ok(Started { server, boots: opened.boots, alarms })
}
