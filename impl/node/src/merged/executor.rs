//! Applies the groups' streams to the program's state machine, in the merged order.

use std::any::Any;
use std::collections::VecDeque;
use std::io::{BufReader, Read};
use std::time::Duration;

use leasehold_engine::payload::Payload;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use spec::merge::{Merge, Turns};
use spec::{LocalTime, Slot};
use tokio::sync::oneshot::Receiver;
use tokio::sync::oneshot::error::TryRecvError;

use super::background::{self, Spawn};
use super::entry::{Entry, Execution, Position, Reply, Turn};
use super::stream::Stream;

/// Clients fetch their results, so the latest are kept, up to about this size.
const KEPT_BYTES_MAX: usize = 64 << 20;
/// About what a kept result takes beside its bytes.
const RESULT_BYTES: usize = 96;
/// A reply has one result, and more as far as they fit in this size.
const REPLY_BYTES_MAX: usize = 64 << 10;

type Loaded = Result<Box<dyn Any + Send>, NotASnapshot>;

/// The results of a batch.
struct Kept {
    turn: Turn,
    first: Slot,
    results: Vec<Payload>,
}

impl Kept {
    fn bytes(&self) -> usize {
        self.results.iter().map(|result| RESULT_BYTES + result.0.len()).sum::<usize>().max(RESULT_BYTES)
    }
}

/// The mean wait follows by Little's law from the backlog's integral over time, and the bytes that have left it.
#[derive(Default)]
struct Waits {
    backlog: Option<(LocalTime, u64)>,
    integral: u128,
    executed: u128,
}

pub(super) struct Executor<M> {
    pub(super) machine: M,
    turns: Turns,
    /// Where each group's stream goes on.
    offsets: Vec<u64>,
    applied: u64,
    /// In the merged order.
    kept: VecDeque<Kept>,
    kept_bytes: usize,
    loading: Option<(Position, Receiver<Loaded>)>,
    waits: Waits,
}

impl<M: StateMachine> Executor<M> {
    pub(super) fn new(machine: M, groups: u16) -> Self {
        Self {
            machine,
            turns: Turns::new(groups),
            offsets: vec![0; groups.into()],
            applied: 0,
            kept: VecDeque::new(),
            kept_bytes: 0,
            loading: None,
            waits: Waits::default(),
        }
    }

    pub(super) fn position(&self) -> Position {
        Position { applied: self.applied, turns: self.turns.over().into(), offsets: self.offsets.clone() }
    }

    pub(super) fn offsets(&self) -> &[u64] {
        &self.offsets
    }

    /// The first turn that is not executed.
    pub(super) fn next_turn(&self) -> Turn {
        let group = self.turns.next().unwrap_or_default();
        Turn { round: self.turns.over()[usize::from(group)], group }
    }

    /// Executes the next entry. Returns false if this server does not have it.
    pub(super) fn execute_next(&mut self, streams: &[Stream]) -> bool {
        let turn = self.next_turn();
        let (stream, offset) =
            (&streams[usize::from(turn.group)], &mut self.offsets[usize::from(turn.group)]);
        let Some((entry, next)) = stream.entry_at(*offset) else { return false };
        self.waits.executed += u128::from(next - std::mem::replace(offset, next));
        match entry {
            Entry::Batch(updates) => self.execute(turn, &updates),
            Entry::Progress { turns, .. } => self.turns.give_up(turns),
            Entry::Claim { .. } | Entry::Part { .. } => {} // No stream retains these.
        }
        true
    }

    fn execute(&mut self, turn: Turn, updates: &[Payload]) {
        let first = Slot(self.applied + 1);
        let apply = |(slot, update): (u64, &Payload)| self.machine.apply(Slot(slot), &update.0).into();
        let kept = Kept { turn, first, results: (first.0..).zip(updates).map(apply).collect() };
        self.applied += updates.len() as u64;
        self.turns.take();
        self.kept_bytes += kept.bytes();
        while self.kept_bytes > KEPT_BYTES_MAX
            && let Some(oldest) = self.kept.pop_front()
        {
            self.kept_bytes -= oldest.bytes();
        }
        self.kept.push_back(kept);
    }

    /// Goes on from the checkpoint if entries that it needs are trimmed: after a start, or because it has lagged.
    pub(super) fn catch_up(&mut self, streams: &[Stream], spawn: Spawn<'_>) -> Result<(), NotASnapshot> {
        if let Some((position, mut loading)) = self.loading.take() {
            match loading.try_recv() {
                Err(TryRecvError::Empty) => {
                    self.loading = Some((position, loading));
                    return Ok(());
                }
                Err(TryRecvError::Closed) => {
                    return Err(NotASnapshot(
                        "its loader panicked, or no thread could be started for it".into(),
                    ));
                }
                Ok(loaded) => {
                    let mut state = loaded?;
                    self.machine.install(&mut *state)?;
                    background::discard(spawn, state);
                    self.go_to(position);
                }
            }
        }
        let is_retained = |offsets: &[u64]| {
            offsets.len() == streams.len()
                && streams.iter().zip(offsets).all(|(it, &offset)| it.first <= offset)
        };
        // If the checkpoint is too old as well, this server has yet to learn of the next.
        let helps = |at: &Position| is_retained(&at.offsets) && at.turns.len() == streams.len();
        let checkpoint =
            streams[0].checkpoint.as_ref().filter(|it| !is_retained(&self.offsets) && helps(it.position()));
        let Some(mut checkpoint) = checkpoint.cloned() else { return Ok(()) };
        let position = checkpoint.position().clone();
        if let Some(loader) = self.machine.loader() {
            self.loading =
                Some((position, background::run(spawn, || loader(&mut BufReader::new(checkpoint)))));
            return Ok(());
        }
        let mut snapshot = Vec::new();
        checkpoint.read_to_end(&mut snapshot).map_err(|error| NotASnapshot(error.to_string()))?;
        self.machine.restore(&snapshot)?;
        self.go_to(position);
        Ok(())
    }

    fn go_to(&mut self, Position { applied, turns, offsets }: Position) {
        (self.applied, self.turns, self.offsets) = (applied, Turns::after(turns), offsets);
    }

    /// The slot of a batch's first update and all its results, if they are kept.
    pub(super) fn results(&self, turn: Turn) -> Option<(Slot, &[Payload])> {
        let kept = &self.kept[self.kept.binary_search_by_key(&turn, |kept| kept.turn).ok()?];
        Some((kept.first, &kept.results))
    }

    /// Like [`Self::results`], for a client on the network.
    pub(super) fn reply_with_results(&self, turn: Turn, skip: usize) -> Reply {
        if turn >= self.next_turn() {
            return Reply::Awaits(self.next_turn().group);
        }
        let Some((first, results)) = self.results(turn).filter(|(_, results)| skip < results.len()) else {
            return Reply::Forgotten;
        };
        let mut bytes = 0;
        let fitting = results[skip..].iter().take_while(|result| {
            bytes += result.0.len();
            bytes <= REPLY_BYTES_MAX
        });
        Reply::Results(Slot(first.0 + skip as u64), results[skip..][..fitting.count().max(1)].into())
    }

    /// Answers a query if all rounds below `round` are executed.
    ///
    /// That is linearizable if `round` is the first group's next turn, by a linearizable read. No executor can have passed that turn,
    /// and the first group begins each round. So whatever was answered before is in an earlier round.
    pub(super) fn read(&self, round: u64, query: &[u8]) -> Option<Vec<u8>> {
        (self.next_turn().round >= round).then(|| self.machine.query(query))
    }

    fn backlog_bytes(&self, streams: &[Stream]) -> u64 {
        streams
            .iter()
            .zip(&self.offsets)
            .map(|(stream, &offset)| stream.end.saturating_sub(offset.max(stream.first)))
            .sum()
    }

    /// Notes the backlog that is left until the next call.
    pub(super) fn note_backlog(&mut self, streams: &[Stream], now: LocalTime) {
        if let Some((since, bytes)) = self.waits.backlog.replace((now, self.backlog_bytes(streams))) {
            self.waits.integral += u128::from(bytes) * u128::try_from((now - since).0).unwrap_or(0);
        }
    }

    pub(super) fn execution(&self, streams: &[Stream]) -> Execution {
        let nanos = self.waits.integral / self.waits.executed.max(1);
        Execution {
            applied: Slot(self.applied),
            next_group: self.next_turn().group,
            backlog_bytes: self.backlog_bytes(streams),
            retained_bytes: streams.iter().map(|stream| stream.end - stream.first).sum(),
            mean_wait: Duration::from_nanos(nanos.try_into().unwrap_or(u64::MAX)),
        }
    }
}
