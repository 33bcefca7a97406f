//! Pages of keys from all groups, each of its own moment.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use leasehold_engine::support::error::Error;
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId};

use super::{Groups, PAUSE, REMOVED, Router, decode};
use crate::kv::{Entry, Query, Reply, partitions};
use crate::pending::join_all;

/// A request for a page of at most `max` keys with a prefix, after a given key, with or without values.
#[derive(Clone, Debug)]
pub struct Scan {
    pub prefix: Vec<u8>,
    pub after: Option<Vec<u8>>,
    pub max: u32,
    pub values: bool,
}

/// Keys that were found, whether there are more, and how many the store holds in all.
pub(crate) type Page = (Vec<(Vec<u8>, Entry)>, bool, u64);

impl<G: Groups> Router<G> {
    /// A page of keys from all groups. Each key is read at some point during the call.
    pub async fn scan(&self, mut scan: Scan) -> Result<Page, Error> {
        loop {
            let (mut entries, more, total) = self.scan_once(&scan).await?;
            let last = entries.last().map(|(key, _)| key.clone());
            entries.retain(|(_, entry)| entry.lives_ms != Some(0));
            if !entries.is_empty() || !more || last.is_none() {
                return Ok((entries, more, total));
            }
            scan.after = last;
        }
    }

    /// The slot of each group's latest move, if these groups have all partitions between them.
    async fn versions_if_whole(&self, groups: &BTreeSet<GroupId>) -> Result<Option<Vec<Slot>>, Error> {
        let (mut versions, all) = (Vec::new(), self.read_directory(|it| partitions(it.initial_groups)));
        let mut missing: Vec<_> = (0..all).collect();
        let asked = groups.iter().map(|&group| self.directory_of(group)).collect();
        for (answer, &group) in join_all(asked).await.into_iter().zip(groups) {
            let Some(theirs) = answer? else { return Ok(None) };
            missing.retain(|&partition| theirs.owner(partition) != group);
            versions.push(theirs.version);
        }
        Ok(missing.is_empty().then_some(versions))
    }

    /// Like [`Self::scan`], but the page keeps the expired keys at which groups have ended their pages.
    async fn scan_once(&self, scan: &Scan) -> Result<Page, Error> {
        let mut waited = Duration::ZERO;
        let query = || {
            let Scan { prefix, after, max, values } = scan.clone();
            Query::Scan { prefix, after, max, values }.encode()
        };
        'anew: loop {
            let (version, groups) = self.read_directory(|directory| (directory.version, directory.owners()));
            // The first group knows of every move. But if it has no keys, a scan must do without it.
            let mut versions = None;
            if !groups.contains(&DIRECTORY) {
                versions = self.versions_if_whole(&groups).await?;
                if versions.is_none() {
                    self.supersede(version).await?;
                    self.rest(PAUSE, &mut waited).await?;
                    continue;
                }
            }
            let asked: Vec<_> =
                groups.iter().map(|&group| (group, self.groups.read(group, query()))).collect();
            let (mut found, mut end, mut total) = (BTreeMap::new(), None::<Vec<u8>>, 0);
            for (group, answer) in asked {
                let mut reply = decode::<G>(answer.await)?;
                while self.heed(group, &reply, &mut waited).await? {
                    if reply == REMOVED {
                        continue 'anew;
                    }
                    reply = self.query(group, query()).await?;
                }
                let Reply::Scanned { entries, more, total: held } = reply else {
                    return Err(G::unexpected());
                };
                if more {
                    // Later keys go on a later page, because this group may have more that precede them.
                    let last = entries.last().map(|(key, _)| key.clone()).unwrap_or_default();
                    end = Some(end.map_or(last.clone(), |end| end.min(last)));
                }
                total += held;
                found.extend(entries);
            }
            // A key that has moved meanwhile may have been missed on both sides.
            let has_moved = match versions {
                Some(_) => self.versions_if_whole(&groups).await? != versions,
                None => self.learn().await? || self.read_directory(|directory| directory.version) != version,
            };
            if has_moved {
                continue 'anew;
            }
            let mut more = end.is_some();
            if let Some(end) = end {
                found.retain(|key, _| *key <= end);
            }
            let max = usize::try_from(scan.max).unwrap_or(usize::MAX);
            more |= found.len() > max;
            return Ok((found.into_iter().take(max).collect(), more, total));
        }
    }
}
