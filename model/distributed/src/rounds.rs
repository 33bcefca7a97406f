//! One worker's search of one scope. All workers tell each other their [`Status`], take the same step, and repeat that:
//!
//! | if | then |
//! | --- | --- |
//! | the search is exhausted, has found what it looks for, or a process is at a limit | write a checkpoint, and end |
//! | a checkpoint is due | write it |
//! | a worker has state sets for another | send a bounded number of them |
//! | a worker is idle, and another has parts to spare | hand some over |
//! | a worker has sets to expand | expand, until one runs out of them or a moment has passed |
//! | otherwise | begin a pass over the lowest rank |

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use model_checker::search::engine::{End, Limits};
use model_checker::search::reduced::shard::{Counts, Decoder, Shard, Shared, Sighting, Summary, Violation};
use model_checker::system::System;

use crate::checkpoint::{Checkpointer, Saved};
use crate::connection::Connections;
use crate::error::Error;
use crate::exchange::Exchange;
use crate::file::Reader;
use crate::status::{Report, Status, Usage, donations};

/// A worker sends about so many state sets in a round, in equal shares to the others, and so receives no more. That is half a megabyte.
const ROUND_SETS_MAX: usize = 8192;
/// Among very many workers, a share is still worth its message.
const SHARE_SETS_MIN: usize = 64;

/// The longest time without a round, and so without progress shown or a checkpoint begun.
const WORK_MAX: Duration = Duration::from_millis(200);
/// A busy worker looks this often whether the others wait for it.
const LOOK: Duration = Duration::from_millis(1);

/// What the workers of one process share while they search a scope.
pub(crate) struct Common {
    pub(crate) system: Arc<System>,
    pub(crate) shared: Shared,
    /// The memory of each worker's shard.
    bytes: Vec<AtomicUsize>,
    peak_bytes: AtomicUsize,
}

impl Common {
    pub(crate) fn new(system: System, workers: usize) -> Self {
        let bytes = (0..workers).map(|_| AtomicUsize::new(0)).collect();
        Self { system: Arc::new(system), shared: Shared::default(), bytes, peak_bytes: AtomicUsize::new(0) }
    }

    /// Notes the memory of one worker's shard. Returns that of the process.
    fn measure(&self, worker: usize, bytes: usize) -> usize {
        self.bytes[worker % self.bytes.len()].store(bytes, Ordering::Relaxed);
        let shards: usize = self.bytes.iter().map(|bytes| bytes.load(Ordering::Relaxed)).sum();
        let all = shards + self.shared.bytes(&self.system);
        self.peak_bytes.fetch_max(all, Ordering::Relaxed);
        all
    }
}

/// What a worker is to search, and when to stop.
#[derive(Clone, Copy)]
pub(crate) struct Task<'a> {
    pub(crate) common: &'a Common,
    pub(crate) limits: &'a Limits<'a>,
    /// Whether the first violation ends the search.
    pub(crate) first: bool,
    pub(crate) connections: &'a Connections,
    /// Is shown each new state of the search.
    pub(crate) show: &'a dyn Fn(&Report),
}

pub(crate) struct Rounds<'a, 'c> {
    task: Task<'a>,
    exchange: &'a mut Exchange<'c>,
    shard: Shard<'a>,
    checkpointer: Option<Checkpointer<'a>>,
    /// The files of a checkpoint that are still to be read. `None` in a new search.
    unread: Option<Vec<Reader>>,
    /// As of the latest round in which all workers were heard.
    pub(crate) summary: Summary,
    pub(crate) report: Report,
    /// What earlier runs have done.
    resumed: Counts,
    /// The sum of the largest parts of the passes that have ended.
    sequential: usize,
    traffic_before: (u64, u64),
    limit: Option<End>,
}

impl<'a, 'c> Rounds<'a, 'c> {
    pub(crate) fn new(
        task: Task<'a>,
        exchange: &'a mut Exchange<'c>,
        checkpointer: Option<Checkpointer<'a>>,
        saved: Option<Saved>,
    ) -> Self {
        let (summary, unread) = saved.map(|saved| (saved.summary, saved.files)).unzip();
        let saved_sets = summary.as_ref().map(|summary| summary.counts.expanded);
        let mut summary = summary.unwrap_or_default();
        let Common { system, shared, .. } = task.common;
        let shard = Shard::new(system, shared, (exchange.me(), exchange.workers()), &summary);
        summary.shards += exchange.workers();
        Self {
            task,
            exchange,
            shard,
            checkpointer,
            unread,
            report: Report { resumed_sets: summary.counts.expanded, saved_sets, ..Report::default() },
            resumed: summary.counts,
            summary,
            sequential: 0,
            traffic_before: task.connections.traffic(),
            limit: None,
        }
    }

    pub(crate) fn run(&mut self) -> Result<End, Error> {
        match self.unread.take() {
            Some(files) => self.restore(files)?,
            None if self.exchange.me() == 0 => self.shard.add_initial(),
            None => {}
        }
        // A checkpoint that is due is put off until something was done, or a short interval would leave no time for that.
        let mut has_worked = self.report.saved_sets.is_none();
        loop {
            let all = self.share_status(has_worked)?;
            let end = self.end(&all);
            if end.is_some() || all.iter().any(|status| status.wants_checkpoint) {
                self.save(end)?;
                has_worked = false;
            }
            if let Some(end) = end {
                return Ok(end);
            }
            let donations = donations(&all);
            if all.iter().any(|status| status.is_sending) {
                self.send()?;
            } else if !donations.is_empty() {
                let own = donations.into_iter().find(|&(giver, _)| giver == self.exchange.me());
                own.into_iter().for_each(|(_, taker)| self.shard.give(taker));
                self.send()?;
            } else if all.iter().any(|status| status.is_busy) {
                self.work();
                has_worked = true;
            } else if let Some(rank) = all.iter().filter_map(|status| status.lowest_rank).min() {
                (self.summary.rank, self.sequential) = (rank, self.report.sequential_sets);
                self.shard.begin(rank);
                self.send()?;
            }
        }
    }

    /// Reads a checkpoint. Each batch is dealt out before the next is read, so no process holds more than its share.
    fn restore(&mut self, mut files: Vec<Reader>) -> Result<(), Error> {
        let mut decoder = Decoder::default();
        loop {
            if let Some(file) = files.last_mut().filter(|_| !self.shard.is_sending()) {
                match file.next()? {
                    Some(batch) => {
                        self.shard
                            .restore(&mut decoder, batch)
                            .map_err(|error| file.damaged(&error.to_string()))?;
                    }
                    None => (_, decoder) = (files.pop(), Decoder::default()),
                }
            }
            self.exchange.meet()?;
            self.send()?;
            if self.task.limits.stop.load(Ordering::Relaxed) {
                return Err(Error::interrupted("while reading the checkpoint, which is left as it is"));
            }
            if !self.exchange.gather(&(!files.is_empty() || self.shard.is_sending()))?.contains(&true) {
                return Ok(());
            }
        }
    }

    /// Tells all workers how far this one is, and brings the summary up to date with what they tell.
    fn share_status(&mut self, has_worked: bool) -> Result<Vec<Status>, Error> {
        let status = self.status(has_worked);
        let mut all = self.exchange.gather(&status)?;
        let mut sightings: Vec<_> = all.iter_mut().flat_map(|status| status.sightings.drain(..)).collect();
        sightings.sort_unstable();
        // First, so that a failure meanwhile leaves no counts that include a violation which the summary lacks.
        for sighting in sightings {
            let properties = sighting.properties & !self.summary.violated();
            if properties != 0 {
                let backwards = self.follow(sighting)?;
                self.summary.violations.push(Violation::new(properties, &backwards));
            }
        }
        self.summary.counts = all.iter().fold(self.resumed, |sum, status| sum.and(status.counts));
        all.iter().for_each(|status| self.summary.findings.merge(&status.findings));
        if self.summary.findings != status.findings {
            self.task.common.system.add_findings(&self.summary.findings);
        }
        let of_process = |workers: &[Status]| Usage {
            state_sets: workers.iter().map(|status| status.counts.expanded).sum(),
            peak_bytes: workers.iter().map(|status| status.usage.peak_bytes).max().unwrap_or_default(),
            ..workers[0].usage
        };
        self.report.processes = all.chunks(self.task.limits.threads).map(of_process).collect();
        self.report.sequential_sets =
            self.sequential + all.iter().map(|status| status.largest_part).max().unwrap_or_default();
        (self.task.show)(&self.report);
        Ok(all)
    }

    fn status(&mut self, has_worked: bool) -> Status {
        let Task { common, limits, connections, .. } = self.task;
        let (bytes, (sent, received)) =
            (common.measure(self.exchange.me(), self.shard.bytes()), connections.traffic());
        let is_due =
            |checkpointer: &Checkpointer<'_>| checkpointer.is_due() || self.report.saved_sets.is_none();
        Status {
            counts: self.shard.counts(),
            findings: common.system.findings(),
            sightings: self.shard.take_sightings(),
            is_sending: self.shard.is_sending(),
            is_busy: self.shard.is_busy(),
            spare: self.shard.spare(),
            lowest_rank: self.shard.lowest_rank(),
            largest_part: self.shard.largest_part(),
            limit: self.limit.or_else(|| limits.reached(bytes)),
            wants_checkpoint: has_worked && self.checkpointer.as_ref().is_some_and(is_due),
            usage: Usage {
                state_sets: 0,
                bytes,
                peak_bytes: common.peak_bytes.load(Ordering::Relaxed),
                local_bytes: common.shared.bytes(&common.system),
                sent_bytes: sent - self.traffic_before.0,
                received_bytes: received - self.traffic_before.1,
            },
        }
    }

    /// The fingerprints of the sets from a violation back to the initial one. Each link takes a round, as any worker may have it.
    fn follow(&mut self, sighting: Sighting) -> Result<Vec<u64>, Error> {
        let (mut backwards, mut next) = (Vec::new(), Some(sighting.link));
        while let Some(id) = next {
            let link = self.exchange.gather(&self.shard.link(id))?.into_iter().flatten().next();
            let link = link.expect("links are kept until the search has ended");
            backwards.push(link.fingerprint());
            next = link.parent();
        }
        Ok(backwards)
    }

    /// Why the search ends now, if it does.
    fn end(&self, all: &[Status]) -> Option<End> {
        let (violated, wanted) = (self.summary.violated(), self.task.limits.until_broken);
        if violated != 0 && (self.task.first || (wanted != 0 && violated & wanted == wanted)) {
            Some(End::Broken)
        } else if self.summary.counts.unbounded {
            Some(End::Memory)
        } else if all
            .iter()
            .all(|status| !status.is_sending && !status.is_busy && status.lowest_rank.is_none())
        {
            Some(End::Exhausted)
        } else {
            all.iter().find_map(|status| status.limit)
        }
    }

    fn save(&mut self, end: Option<End>) -> Result<(), Error> {
        let Some(checkpointer) = &mut self.checkpointer else { return Ok(()) };
        checkpointer.save(
            &self.summary,
            (end != Some(End::Exhausted)).then_some(&self.shard),
            self.exchange,
        )?;
        self.report.saved_sets = Some(self.summary.counts.expanded);
        Ok(())
    }

    /// A round in which state sets travel.
    fn send(&mut self) -> Result<(), Error> {
        let workers = self.exchange.workers();
        let share = (ROUND_SETS_MAX / workers).max(SHARE_SETS_MIN);
        let batches = (0..workers).filter_map(|to| Some((to, self.shard.next_batch(to, share)?)));
        for (from, batch) in self.exchange.scatter(batches)? {
            self.shard
                .receive(from, batch)
                .map_err(|error| Error::refused(format!("from worker {from}, {error}")))?;
        }
        Ok(())
    }

    /// Expands state sets. The first busy worker that stops begins the next round, and so stops all others.
    fn work(&mut self) {
        if !self.shard.is_busy() {
            return self.exchange.wait_for_others();
        }
        let Task { common, limits, .. } = self.task;
        let (begun, me) = (Instant::now(), self.exchange.me());
        let mut looked = begun;
        self.shard.work(&mut |bytes| {
            self.limit = limits.reached(common.measure(me, bytes));
            let now = Instant::now();
            if now - looked < LOOK {
                return self.limit.is_none();
            }
            looked = now;
            self.limit.is_none() && now - begun < WORK_MAX && !self.exchange.is_awaited()
        });
    }
}
