//! The state machine that the server sees in each group: that group's stream, and a way for clients to reach the executor.

use std::any::Any;
use std::io::BufRead;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use leasehold_engine::state_machine::{Extension, Frozen, Loader, NotASnapshot, StateMachine};
use leasehold_engine::wire::client_message::{GROUP, USE_MERGED_CLIENT};
use spec::{LocalTime, Slot};

use super::entry::{Entry, Query, Reply, decode, encode};
use super::executor::Executor;
use super::roles::Inbox;
use super::stream::Stream;

/// What one server's groups, its layer and its lent machine share. Nobody holds the lock during a call of that machine.
pub(super) struct Shared {
    pub(super) streams: Vec<Stream>,
    pub(super) inbox: Inbox,
    /// None if this server only orders.
    pub(super) executor: Option<Executor>,
}

impl Shared {
    /// Never waits: after `Awaits` the query is to be asked again.
    pub(super) fn answer(&mut self, group: u16, query: &Query) -> Reply {
        let Self { streams, executor, .. } = self;
        match (query, executor) {
            (Query::Turns, _) => {
                let groups = u16::try_from(streams.len()).unwrap_or(u16::MAX);
                Reply::Turns { turns: streams[usize::from(group)].turns, groups }
            }
            (_, None) => Reply::NoExecutor,
            (Query::Results { turn, skip }, Some(executor)) => executor.results(*turn, *skip, true),
            (Query::Read { round, query }, Some(executor)) => executor.read(*round, query, None),
            (Query::ReadOnce { round, query, nonce }, Some(executor)) => {
                executor.read(*round, query, Some(*nonce))
            }
            (Query::Execution, Some(executor)) => Reply::Execution(executor.execution(streams)),
        }
    }
}

pub(super) fn lock(shared: &Mutex<Shared>) -> MutexGuard<'_, Shared> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// One group's part of the layer.
pub struct GroupMachine<M> {
    group: u16,
    shared: Arc<Mutex<Shared>>,
    machine: PhantomData<fn() -> M>,
}

impl<M> GroupMachine<M> {
    pub(super) fn new(group: u16, shared: Arc<Mutex<Shared>>) -> Self {
        Self { group, shared, machine: PhantomData }
    }

    fn with_stream<T>(&self, work: impl FnOnce(&mut Stream) -> T) -> T {
        work(&mut lock(&self.shared).streams[usize::from(self.group)])
    }
}

impl<M> Extension for GroupMachine<M> {
    fn requires_operator(&self, update: &[u8]) -> bool {
        !matches!(decode(update), None | Some(Entry::Batch(_)))
    }
}

impl<M: StateMachine> StateMachine for GroupMachine<M> {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let Shared { streams, inbox, .. } = &mut *lock(&self.shared);
        let reply = decode(update).and_then(|entry| {
            if self.group == GROUP {
                inbox.push(&entry, streams[0].covered_bytes());
            }
            streams[usize::from(self.group)].apply(self.group, entry, update)
        });
        reply.map_or_else(|| USE_MERGED_CLIENT.into(), |reply| encode(&reply))
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        let reply = decode(query).map(|query| lock(&self.shared).answer(self.group, &query));
        reply.map_or_else(|| USE_MERGED_CLIENT.into(), |reply| encode(&reply))
    }

    /// Answers depend on the server, as the time does. An executor that is in doubt must get the leader's answers, and not its own.
    fn note_time(&mut self, _: LocalTime) -> bool {
        true
    }

    fn extension(&self) -> Option<&dyn Extension> {
        Some(self)
    }

    fn snapshot_bytes_max(&self) -> Option<u64> {
        Some(self.with_stream(|stream| stream.snapshot_bytes_max()))
    }

    fn freeze(&self) -> Option<Frozen> {
        let stream = self.with_stream(|stream| stream.clone());
        Some(Box::new(move |out| stream.write(out)))
    }

    fn loader(&self) -> Option<Loader> {
        Some(Box::new(|snapshot: &mut dyn BufRead| {
            Ok(Box::new(Stream::read(snapshot).ok_or_else(not_merged)?))
        }))
    }

    fn install(&mut self, loaded: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> {
        let loaded = loaded.downcast_mut().ok_or_else(not_merged)?;
        self.with_stream(|stream| std::mem::swap(stream, loaded));
        if self.group == GROUP {
            lock(&self.shared).inbox.note_gap();
        }
        Ok(())
    }
}

fn not_merged() -> NotASnapshot {
    NotASnapshot("it was not written by a server that merges its groups".into())
}
