//! An operator who adds, fills and removes groups with `leasehold groups`, interrupts some of the commands, and checks what the others
//! claim against the directory. In between it runs `leasehold transfer`.

use std::collections::BTreeSet;
use std::error::Error;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use leasehold::ErrorKind;
use leasehold::client::{Client, StoreClient};
use leasehold::spec::shard::{DIRECTORY, GroupId};
use leasehold_engine::support::rng::Rng;

use super::clients::Clients;
use super::program::{Ended, Program};
use super::report::Commands;

/// The percentage of commands that are interrupted, and the time within which that happens.
const INTERRUPTED: u64 = 30;
const INTERRUPTED_WITHIN_MS: u64 = 1_500;
/// One group in so many is removed before it has had keys.
const ROUNDS_PER_EMPTY_GROUP: u64 = 8;

pub(super) struct Operator<'a> {
    pub(super) program: &'a Program<'a>,
    pub(super) clients: &'a Clients<'a>,
    /// Set while a command moves partitions. It would never end if others kept moving them back.
    pub(super) is_moving: &'a AtomicBool,
    /// The pause after a group was added or removed, which makes the group numbers last.
    pub(super) pause: Duration,
    pub(super) rng: Rng,
    pub(super) counts: Commands,
    /// Whether a step of an earlier command may still take effect.
    pub(super) is_unsure: bool,
}

impl Operator<'_> {
    /// Works until the storm ends.
    pub(super) fn run(mut self) -> Result<Commands, Box<dyn Error>> {
        let store = Client::connect(self.clients.destination)?.store();
        while self.clients.rest(self.pause) {
            let Some(before) = self.groups(&store)? else { break };
            let added = self.command(&store, &["add"])?;
            let Some(after) = self.groups(&store)? else { break };
            let new: Vec<_> = after.difference(&before).copied().collect();
            if !added.succeeded() {
                new.into_iter().try_for_each(|group| self.remove(&store, group))?;
                continue;
            }
            if !new.iter().any(|group| added.said.contains(&format!("group {group} exists"))) {
                return Err(format!("the groups are {after:?}, and `groups add` said: {}", added.said).into());
            }
            self.counts.added += 1;
            if self.counts.added % ROUNDS_PER_EMPTY_GROUP == 1 {
                new.into_iter().try_for_each(|group| self.remove(&store, group))?;
                continue;
            }
            while self.clients.rest(Duration::ZERO) && !self.command(&store, &["spread"])?.succeeded() {}
            self.counts.spread += u64::from(self.clients.rest(Duration::ZERO));
            self.program.start("transfer", &[], Stdio::null())?.wait(|| false)?;
            let old: Vec<_> = before.into_iter().filter(|&group| group != DIRECTORY).collect();
            let chosen = usize::try_from(self.rng.below(old.len() as u64))?;
            if self.clients.rest(self.pause) {
                let removed = self.counts.removed;
                self.remove(&store, old[chosen])?;
                self.counts.emptied += self.counts.removed - removed;
            }
        }
        Ok(self.counts)
    }

    /// Repeats the command until the group is gone.
    fn remove(&mut self, store: &StoreClient, group: GroupId) -> Result<(), Box<dyn Error>> {
        while self.groups(store)?.is_some_and(|groups| groups.contains(&group)) {
            if self.command(store, &["remove", &group.to_string()])?.succeeded() {
                if self.groups(store)?.is_some_and(|groups| groups.contains(&group)) {
                    return Err(
                        format!("`groups remove {group}` succeeded, and the group is still there").into()
                    );
                }
                self.counts.removed += 1;
            }
        }
        Ok(())
    }

    /// Runs a command, perhaps not to its end.
    fn command(&mut self, store: &StoreClient, words: &[&str]) -> Result<Ended, Box<dyn Error>> {
        let before = self.groups(store)?;
        let lasts = Duration::from_millis(self.rng.below(INTERRUPTED_WITHIN_MS));
        let (begun, is_interrupted) = (Instant::now(), self.rng.percent(INTERRUPTED));
        self.is_moving.store(true, Ordering::Relaxed);
        let running = self.program.start("groups", words, Stdio::null())?;
        let ended = running
            .wait(|| (is_interrupted && begun.elapsed() > lasts) || !self.clients.rest(Duration::ZERO))?;
        self.is_moving.store(false, Ordering::Relaxed);
        self.counts.interrupted += u64::from(ended.status.is_none());
        let says_unchanged = ended.said.to_lowercase().contains("nothing was changed");
        if says_unchanged
            && !self.is_unsure
            && let Some((before, after)) =
                before.zip(self.groups(store)?).filter(|(before, after)| before != after)
        {
            let said = &ended.said;
            return Err(
                format!("the groups {before:?} became {after:?}, and the command said: {said}").into()
            );
        }
        self.is_unsure = !ended.succeeded() && (self.is_unsure || !says_unchanged);
        Ok(ended)
    }

    /// The groups, once the directory answers; none if the storm ends first.
    fn groups(&self, store: &StoreClient) -> Result<Option<BTreeSet<GroupId>>, leasehold::Error> {
        while self.clients.rest(Duration::ZERO) {
            match store.partitions().wait() {
                Ok(_) => return Ok(Some(store.shards().map(|(group, _)| group).collect())),
                Err(error) if error.kind() == ErrorKind::NoAnswer => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }
}
