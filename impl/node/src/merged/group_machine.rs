//! The state machine that the server sees in each group: that group's stream, and a way for clients to reach the executor.

use std::any::Any;
use std::io::BufRead;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use leasehold_engine::state_machine::{Frozen, Loader, NotASnapshot, StateMachine};
use spec::{LocalTime, Slot};

use super::entry::{Entry, Question, Reply, decode, encode};
use super::executor::Executor;
use super::stream::Stream;

/// The answer to a client that does not know of the layer.
const USE_MERGED_CLIENT: &str = "this cluster merges its groups: use `merged::Client`. Nothing was changed";

/// What one server's groups and its layer share. Only the server's thread uses it, so nobody waits for the lock.
pub(super) struct Shared<M> {
    pub(super) streams: Vec<Stream>,
    /// None if this server only orders.
    pub(super) executor: Option<Executor<M>>,
}

pub(super) fn lock<M>(shared: &Mutex<Shared<M>>) -> MutexGuard<'_, Shared<M>> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// One group's part of the layer.
pub struct GroupMachine<M> {
    pub(super) group: u16,
    pub(super) groups: u16,
    pub(super) shared: Arc<Mutex<Shared<M>>>,
}

impl<M: StateMachine> GroupMachine<M> {
    fn with_stream<T>(&self, work: impl FnOnce(&mut Stream) -> T) -> T {
        work(&mut lock(&self.shared).streams[usize::from(self.group)])
    }

    fn answer(&self, question: Question) -> Reply {
        let Shared { streams, executor } = &*lock(&self.shared);
        match (question, executor) {
            (Question::Turns, _) => {
                Reply::Turns { turns: streams[usize::from(self.group)].turns, groups: self.groups }
            }
            (_, None) => Reply::NoExecutor,
            (Question::Results { turn, skip }, Some(executor)) => executor.reply_with_results(turn, skip),
            (Question::Read { round, query }, Some(executor)) => match executor.read(round, &query.0) {
                Some(value) => Reply::Value(value.into()),
                None => Reply::Awaits(executor.next_turn().group),
            },
            (Question::Execution, Some(executor)) => Reply::Execution(executor.execution(streams)),
        }
    }
}

impl<M: StateMachine> StateMachine for GroupMachine<M> {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let reply = self.with_stream(|stream| stream.apply(self.group, update));
        reply.map_or_else(|| USE_MERGED_CLIENT.into(), |reply| encode(&reply))
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        decode(query).map_or_else(|| USE_MERGED_CLIENT.into(), |question| encode(&self.answer(question)))
    }

    fn needs_operator(&self, update: &[u8]) -> bool {
        !matches!(decode(update), None | Some(Entry::Batch(_)))
    }

    fn note_time(&mut self, now: LocalTime) {
        if let Some(executor) = &mut lock(&self.shared).executor {
            executor.machine.note_time(now);
        }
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
        Ok(())
    }
}

fn not_merged() -> NotASnapshot {
    NotASnapshot("it was not written by a server that merges its groups".into())
}
