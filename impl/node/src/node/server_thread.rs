//! The thread that owns a node's server. Between two steps it takes the handles' requests, resolves host names, starts new groups,
//! tends the store's quota or the merged order, and tells the program and the front ends what happened.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, TryRecvError};

use leasehold_engine::clock::millis;
use leasehold_engine::internal::publish_paths;
use leasehold_engine::names::Names;
use leasehold_engine::payload::Payload;
use leasehold_engine::server::{GroupError, Stopped};
use leasehold_engine::telemetry::LatestReport;
use spec::{Config, Record, Span};

use super::error::StartError;
use super::frontends::PendingResolver;
use super::merging::Merging;
use super::notice::Notice;
use super::quota_keeper::QuotaKeeper;
use super::server_type::{Machine, NodeServer};
use crate::frontend::redis::ExpiryWatch;
use crate::handle::LocalRequest;

/// Minimum interval between published reports. Heartbeats keep the actual interval close to it.
const PUBLISH_INTERVAL: Span = millis(100);

/// Makes the empty state machine of a group; none if the program has no more.
pub(super) type Machines = Box<dyn FnMut(u16) -> Option<Machine> + Send>;
pub(super) type Notify = Box<dyn FnMut(&Notice) + Send>;

/// Starts a server's groups: those of the configuration at once, and the others as they are created.
pub(super) struct GroupStarter {
    protocol: Config,
    /// The log's records of the groups that are not started yet.
    records: BTreeMap<u16, Vec<Record<Payload>>>,
    machines: Machines,
    resolver: PendingResolver,
}

impl GroupStarter {
    pub(super) fn new(
        protocol: Config,
        log: Vec<(u16, Record<Payload>)>,
        machines: Machines,
        resolver: PendingResolver,
    ) -> Self {
        let mut records: BTreeMap<u16, Vec<_>> = BTreeMap::new();
        for (group, record) in log {
            records.entry(group).or_default().push(record);
        }
        Self { protocol, records, machines, resolver }
    }

    pub(super) fn start_configured(
        &mut self,
        server: &mut NodeServer,
        first: Machine,
        groups: u16,
    ) -> Result<(), StartError> {
        let mut first = Some(first);
        for group in 0..groups {
            let records = self.records.remove(&group).unwrap_or_default();
            let machine =
                first.take().or_else(|| (self.machines)(group)).ok_or(StartError::OneMachine(groups))?;
            server.add_group(group, self.protocol.clone(), records, machine)?;
        }
        Ok(())
    }

    /// Starts the groups that were created at run time. Returns an alarm if their transactions will not be resolved.
    pub(super) fn start_created(&mut self, server: &mut NodeServer) -> Result<Option<Notice>, GroupError> {
        while let Some((group, foundation)) = server.next_founded(|group| self.records.contains_key(&group)) {
            let Some(machine) = (self.machines)(group) else { break }; // The embedding program has only one machine.
            let records = self.records.remove(&group).unwrap_or_default();
            server.found_group(group, self.protocol.clone(), &foundation, records, machine)?;
        }
        Ok(self.resolver.start_if_needed(server.groups()))
    }
}

/// What the thread owns.
pub(super) struct ServerThread {
    pub(super) server: NodeServer,
    pub(super) groups: GroupStarter,
    pub(super) names: Names,
    /// None if the state machine is not the key-value store.
    pub(super) keeper: Option<QuotaKeeper>,
    /// None unless the groups are merged.
    pub(super) merging: Option<Merging>,
    pub(super) certificate: Option<ExpiryWatch>,
    pub(super) requests: Receiver<LocalRequest>,
    pub(super) latest: Arc<LatestReport>,
    pub(super) notify: Notify,
}

impl ServerThread {
    /// Runs the server until it is asked to stop, or fails.
    pub(super) fn run(mut self) -> Result<(), Stopped> {
        let ended = self.step_until_stopped();
        self.latest.close();
        ended
    }

    fn step_until_stopped(&mut self) -> Result<(), Stopped> {
        let (mut last_event, mut publish_at) = (0, self.server.now());
        while self.take_requests() {
            self.resolve_names();
            self.groups.start_created(&mut self.server)?.iter().for_each(&mut self.notify);
            if let Some(keeper) = &mut self.keeper {
                keeper
                    .tend(&mut self.server)
                    .into_iter()
                    .for_each(|alarm| (self.notify)(&Notice::Alarm(alarm)));
            }
            if let Some(merging) = &mut self.merging {
                merging
                    .tend(&mut self.server)?
                    .into_iter()
                    .for_each(|alarm| (self.notify)(&Notice::Alarm(alarm)));
            }
            self.server.step()?;
            self.server.take_named().iter().for_each(|(id, address)| self.names.add(*id, address));
            self.send_notices(&mut last_event);
            let now = self.server.now();
            if now >= publish_at
                && let Some(report) = self.server.report()
                && self.latest.publish(report, self.server.events())
            {
                self.latest.set_disk_lacking(self.server.disk_lacking());
                self.latest.set_announced(self.server.announced());
                publish_paths(&self.server, self.groups.protocol.election_timeout, &self.latest);
                publish_at = now + PUBLISH_INTERVAL;
                if let Some(warning) = self.certificate.as_mut().and_then(ExpiryWatch::look) {
                    (self.notify)(&Notice::Alarm(warning));
                }
            }
        }
        self.server.say_farewell();
        Ok(())
    }

    /// Passes all waiting requests to the server. Returns false if it is to stop.
    fn take_requests(&mut self) -> bool {
        let server = &mut self.server;
        loop {
            let request = match (self.requests.try_recv(), &mut self.merging) {
                (Ok(request), Some(merging)) => merging.take(request).map(Ok),
                (received, _) => Some(received),
            };
            let Some(request) = request else { continue };
            // Send errors are ignored: the caller may have stopped waiting.
            match request {
                Ok(LocalRequest::Propose(group, value, done)) => server.propose(group, value, done),
                Ok(LocalRequest::Read(group, query, done)) => server.query(group, query, done),
                Ok(LocalRequest::ReadStale(group, query, done)) => match server.machine(group) {
                    Some(machine) => _ = done.send(Ok(machine.query(&query.0))),
                    None => server.query(group, query, done),
                },
                Ok(LocalRequest::Status(group, done)) => {
                    if let Some(status) = server.status(group) {
                        let _ = done.send(status);
                    }
                }
                Ok(LocalRequest::Learnt(group, slot, done)) => _ = done.send(server.learnt(group, slot)),
                Ok(LocalRequest::Transfer(group, to, done)) => {
                    let to = to.or_else(|| server.successor(group));
                    let _ = done.send(to.is_some_and(|to| server.transfer(group, to)));
                }
                Ok(LocalRequest::Campaign(group)) => server.campaign(group),
                Ok(LocalRequest::Stop) | Err(TryRecvError::Disconnected) => return false,
                Err(TryRecvError::Empty) => return true,
            }
        }
    }

    fn resolve_names(&mut self) {
        let Self { server, names, notify, .. } = self;
        for found in names.tend(server.now(), |id| server.is_silent(id)) {
            match found {
                Ok((id, address)) => server.set_address(id, address),
                Err(error) => notify(&Notice::Alarm(format!("{error}. Retrying until that server responds"))),
            }
        }
    }

    /// Tells the program of alarms, refused peers, and the events after number `last_event`.
    fn send_notices(&mut self, last_event: &mut u64) {
        let Self { server, notify, .. } = self;
        server.take_alarms().into_iter().for_each(|alarm| notify(&Notice::Alarm(alarm)));
        while let Some(line) = server.take_warning() {
            notify(&Notice::Refused(line));
        }
        for event in server.events().after(*last_event) {
            notify(&Notice::Event(*event));
            *last_event = event.number;
        }
    }
}
