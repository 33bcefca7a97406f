//! Runs a workload, and records the system calls of server 0 and what it owes after each.

use std::rc::Rc;

use spec::Slot;
use tokio::sync::oneshot;

use super::machine::update;
use super::network::World;
use super::owed::{Owed, holds};
use super::server::{STEPS_MAX, Started, identity, start};
use crate::storage::wal::faults::{self, Call};
use crate::storage::wal::{Log, LogOptions};
use crate::support::clock::millis;

pub(super) struct Scenario {
    /// 1 or 3.
    pub(super) servers: u8,
    /// Each gets half as many updates as the one before, so that the quiet ones hold up the trimming.
    pub(super) groups: u16,
    pub(super) phases: &'static [Phase],
    pub(super) options: LogOptions,
    pub(super) snapshot_slots: u64,
    /// The snapshots, counted from 1, that find no room.
    pub(super) failing_snapshots: &'static [u64],
    /// The size of the disk, if the servers know one.
    pub(super) disk_bytes: Option<u64>,
    /// What must happen at server 0, or the scenario no longer tests what it is for.
    pub(super) reaches: &'static [Probe],
}

/// Updates, one after the other. It ends when the servers that are not cut off have applied them all.
pub(super) struct Phase {
    pub(super) updates: u8,
    /// Of three servers 0 or 2, so that it is known who has voted. Server 1 has the client.
    pub(super) cut_off: Option<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Probe {
    SegmentReused,
    SegmentRemoved,
    SnapshotTrimmed,
    SnapshotFailed,
    SnapshotFetched,
}

/// Each system call, with what is owed by the time of the next.
pub(super) struct Recording {
    pub(super) calls: Vec<(Call, Owed)>,
    pub(super) owed: Owed,
}

impl Recording {
    pub(super) fn begin(owed: Owed) -> Self {
        faults::begin();
        Self { calls: Vec::new(), owed }
    }

    /// Adds the calls that this thread has made since the last time.
    pub(super) fn take_calls(&mut self) {
        if let Some((_, owed)) = self.calls.last_mut() {
            owed.clone_from(&self.owed);
        }
        self.calls.extend(faults::take().into_iter().map(|call| (call, self.owed.clone())));
    }
}

impl Scenario {
    pub(super) fn record(&self) -> Recording {
        // Not in memory, where older kernels refuse direct writes.
        let dirs: Vec<_> = (0..self.servers).map(|_| tempfile::tempdir().unwrap()).collect();
        let recording = Recording::begin(Owed::default());
        let mut run = Run { world: Rc::default(), servers: Vec::new(), recording, has_fetched: false };
        for (id, dir) in (0..).zip(&dirs) {
            Log::create(dir.path(), identity(id), 0).unwrap();
            run.servers.push(start(self, &run.world, id, dir.path()).unwrap());
            run.take_calls_of(id.into());
        }
        let mut numbers = vec![0; self.groups.into()];
        for phase in self.phases {
            run.world.cut_off(phase.cut_off);
            for turn in 1..=phase.updates {
                let group = u16::try_from(turn.trailing_zeros()).unwrap() % self.groups;
                numbers[usize::from(group)] += 1;
                run.update(group, numbers[usize::from(group)], phase.cut_off != Some(0));
            }
            run.until("the servers catch up", |servers| {
                let has_all = |it: &Started| {
                    (0..)
                        .zip(&numbers)
                        .all(|(group, &all)| it.server.machine(group).unwrap().0.len() == usize::from(all))
                };
                (0..).zip(servers).all(|(id, it)| phase.cut_off == Some(id) || has_all(it)).then_some(())
            });
            // What the server has missed is lost only once the transport has given it up.
            for _ in 0..phase.cut_off.map_or(0, |_| 50) {
                let end = run.servers[1].server.now() + millis(100);
                run.until("time passes", |servers| (servers[1].server.now() >= end).then_some(()));
            }
        }
        drop(run.servers.remove(0)); // A stop makes system calls too.
        run.take_calls_of(0);
        for &probe in self.reaches {
            assert!(run.has_reached(probe), "the scenario does not reach {probe:?}");
        }
        run.recording
    }
}

struct Run {
    world: Rc<World>,
    servers: Vec<Started>,
    recording: Recording,
    has_fetched: bool,
}

impl Run {
    fn update(&mut self, group: u16, number: u8, is_owed: bool) {
        let ((done, mut answer), client_at) = (oneshot::channel(), self.servers.len() / 2);
        self.servers[client_at].server.propose(group, update(number), done);
        self.until("an update is answered", |_| answer.try_recv().ok()).unwrap();
        if is_owed {
            // The answer does not tell the slot, because an update may share one with a report of the audit.
            let history = self.servers[client_at].server.replica(group).unwrap().history();
            let held = history.above(Slot::NONE).find(|(_, entry)| holds(entry, number));
            let slot = held.map_or(history.base(), |(slot, _)| slot);
            self.recording.owed.note_update(&self.servers[0], group, slot, number);
        }
    }

    fn until<T>(&mut self, what: &str, mut look: impl FnMut(&[Started]) -> Option<T>) -> T {
        for _ in 0..STEPS_MAX {
            for id in 0..self.servers.len() {
                self.servers[id].server.step().unwrap();
                self.take_calls_of(id);
            }
            self.has_fetched |= self.servers[0].server.waits_for_fetched(0);
            if let Some(found) = look(&self.servers) {
                return found;
            }
            self.world
                .idle_until(self.servers.iter().filter_map(|it| it.server.next_deadline()).min().unwrap());
        }
        panic!("it is never true that {what}");
    }

    fn take_calls_of(&mut self, server: usize) {
        if server == 0 { self.recording.take_calls() } else { drop(faults::take()) }
    }

    fn has_reached(&self, probe: Probe) -> bool {
        let mut calls = self.recording.calls.iter().map(|(call, _)| call);
        let removes = |call: &Call, ending| matches!(call, Call::Remove(path) if path.to_str().unwrap().ends_with(ending));
        match probe {
            // Only a reused segment is cut when it is closed.
            Probe::SegmentReused => calls.any(|call| matches!(call, Call::Cut(..))),
            Probe::SegmentRemoved => calls.any(|call| removes(call, ".log")),
            Probe::SnapshotTrimmed => calls.any(|call| removes(call, ".snapshot")),
            Probe::SnapshotFailed => {
                calls.any(|call| removes(call, "0.unfinished") || removes(call, "1.unfinished"))
            }
            Probe::SnapshotFetched => self.has_fetched,
        }
    }
}
