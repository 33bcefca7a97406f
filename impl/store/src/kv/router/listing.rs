//! Counts and lists of all keys, as of one moment.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use leasehold_engine::support::error::Error;
use litemap::LiteMap;
use spec::Slot;
use spec::shard::GroupId;

use super::reads::{Collected, Moment, Unsteady};
use super::scan::Scan;
use super::{Groups, PAUSE, PAUSE_MAX, REMOVED, Router, decode};
use crate::kv::control::Inquiry;
use crate::kv::observation::{Reading, Subject};
use crate::kv::{Entry, Reply};

/// How often [`Router::keys`] begins again after it has lost its moment.
const LISTINGS_MAX: u32 = 3;

/// The keys with a prefix as of one moment, and how far they have been read.
#[derive(Clone, Debug)]
pub struct Listing {
    prefix: Vec<u8>,
    values: bool,
    groups: LiteMap<GroupId, Cursor>,
}

#[derive(Clone, Debug)]
struct Cursor {
    slot: Slot,
    stamp: Slot,
    /// The last key that the group has sent.
    after: Option<Vec<u8>>,
    more: bool,
    /// Keys that wait for those of other groups which may precede them.
    waiting: VecDeque<(Vec<u8>, Entry)>,
}

impl Listing {
    /// An upper bound on the revisions up to that moment, of absent keys too.
    #[must_use]
    pub fn revision(&self) -> Slot {
        self.groups.values().map(|cursor| cursor.stamp).max().unwrap_or(Slot::NONE)
    }

    /// The slot as of which each group with partitions is listed.
    #[must_use]
    pub fn slots(&self) -> BTreeMap<GroupId, Slot> {
        self.groups.iter().map(|(&group, cursor)| (group, cursor.slot)).collect()
    }
}

/// The size of a store, with each group as of another moment.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Census {
    pub keys: u64,
    /// How many of them have a lifetime.
    pub expiring: u64,
}

impl<G: Groups> Router<G> {
    /// How many keys there were at one moment during the call, with expired ones that are not removed yet.
    pub async fn count(&self) -> Result<Moment<u64>, Error> {
        let readings = self.read_everywhere(&Subject::Count).await?;
        Ok(readings.map(|readings| readings.values().map(|reading| reading.keys).sum()))
    }

    /// About how many keys there are. It waits for no transaction, and makes no writer wait.
    pub async fn census(&self) -> Result<Census, Error> {
        self.guess().await?;
        let owners = self.owners();
        let asked: Vec<_> =
            owners.into_iter().map(|group| self.groups.read(group, Inquiry::Census.encode())).collect();
        let mut census = Census::default();
        for answer in asked {
            let (keys, expiring): (u64, u64) = match decode::<G>(answer.await)? {
                Reply::Found(bytes) => postcard::from_bytes(&bytes).map_err(|_| G::unexpected())?,
                REMOVED => (0, 0),
                Reply::Malformed => {
                    let (_, _, keys) =
                        self.scan(Scan { prefix: Vec::new(), after: None, max: 1, values: false }).await?;
                    return Ok(Census { keys, expiring: 0 });
                }
                _ => return Err(G::unexpected()),
            };
            census = Census { keys: census.keys + keys, expiring: census.expiring + expiring };
        }
        Ok(census)
    }

    /// Begins to list the keys with a prefix as of one moment during the call. Without values, only which keys there are is of that
    /// moment, and their revisions and lifetimes may be older.
    pub async fn list(&self, prefix: &[u8], values: bool) -> Result<Moment<Listing>, Error> {
        let readings = self.read_everywhere(&Subject::List { prefix: prefix.to_vec(), values }).await?;
        let cursor = |Reading { slot, stamp, .. }| Cursor {
            slot,
            stamp,
            after: None,
            more: true,
            waiting: VecDeque::new(),
        };
        Ok(readings.map(|readings| {
            let groups = readings.into_iter().map(|(group, reading)| (group, cursor(reading))).collect();
            Listing { prefix: prefix.to_vec(), values, groups }
        }))
    }

    /// The next keys of a listing, in order; none after the last.
    pub async fn next_page(
        &self,
        listing: &mut Listing,
    ) -> Result<Moment<Option<Vec<(Vec<u8>, Entry)>>>, Error> {
        let Listing { prefix, values, groups } = listing;
        loop {
            let mut asked = Vec::new();
            for (&group, cursor) in groups.iter_mut().filter(|(_, it)| it.more && it.waiting.is_empty()) {
                let (stamp, prefix, after) = (cursor.stamp, prefix.clone(), cursor.after.clone());
                asked.push((
                    cursor,
                    self.groups.read(group, Inquiry::Page { stamp, prefix, after, values: *values }.encode()),
                ));
            }
            for (cursor, answer) in asked {
                let Reply::Scanned { entries, more, .. } = decode::<G>(answer.await)? else {
                    return Ok(Err(Unsteady::Lost));
                };
                (cursor.after, cursor.more) = (entries.last().map(|(key, _)| key.clone()), more);
                // A page may end with an expired key, so that the next has a place to begin.
                cursor.waiting.extend(entries.into_iter().filter(|(_, entry)| entry.lives_ms != Some(0)));
            }
            let end = groups.values().filter(|it| it.more).filter_map(|it| it.after.as_ref()).min().cloned();
            let mut page = Vec::new();
            for (_, Cursor { waiting, .. }) in groups.iter_mut() {
                let due = waiting.partition_point(|(key, _)| end.as_ref().is_none_or(|end| key <= end));
                page.extend(waiting.drain(..due));
            }
            page.sort_by(|(one, _), (other, _)| one.cmp(other));
            if !page.is_empty() || end.is_none() {
                return Ok(Ok(Some(page).filter(|page| !page.is_empty())));
            }
        }
    }

    /// The keys with a prefix that `keep` accepts, in order, as of one moment during the call. None if they are more or longer than
    /// this.
    pub async fn keys(
        &self,
        prefix: &[u8],
        mut keep: impl FnMut(&[u8]) -> bool + Send,
        keys_max: usize,
        bytes_max: usize,
    ) -> Result<Moment<Option<Vec<Vec<u8>>>>, Error> {
        for _ in 0..LISTINGS_MAX {
            let mut listing = match self.list(prefix, false).await? {
                Ok(listing) => listing,
                Err(unsteady) => return Ok(Err(unsteady)),
            };
            let (mut keys, mut bytes) = (Vec::new(), 0);
            while let Ok(page) = self.next_page(&mut listing).await? {
                let Some(page) = page else { return Ok(Ok(Some(keys))) };
                for (key, _) in page.into_iter().filter(|(key, _)| keep(key)) {
                    bytes += key.len();
                    keys.push(key);
                }
                if keys.len() > keys_max || bytes > bytes_max {
                    return Ok(Ok(None));
                }
            }
        }
        Ok(Err(Unsteady::Lost))
    }

    /// Reads a subject in every group that has partitions, as of one moment.
    async fn read_everywhere(&self, subject: &Subject) -> Result<Moment<BTreeMap<GroupId, Reading>>, Error> {
        let mut waited = Duration::ZERO;
        loop {
            let (version, owners) = self.read_directory(|directory| (directory.version, directory.owners()));
            let subjects = owners.into_iter().map(|group| (group, subject.clone())).collect();
            match self.collect(&subjects, &mut waited).await? {
                Collected::Simultaneous(readings) if is_whole(&readings) => return Ok(Ok(readings)),
                Collected::Simultaneous(_) | Collected::Refused(_, REMOVED) => {
                    if !self.supersede(version).await? {
                        self.rest(PAUSE, &mut waited).await?;
                    }
                }
                Collected::Refused(_, Reply::Malformed) => return Ok(Err(Unsteady::Unsupported)),
                Collected::Refused(_, Reply::Overdue) => self.rest(PAUSE_MAX, &mut waited).await?,
                Collected::Refused(..) => return Err(G::unexpected()),
                Collected::Busy => return Ok(Err(Unsteady::Busy)),
            }
        }
    }
}

/// Whether these groups had all partitions between them. None was moving at that moment, so none counts twice.
fn is_whole(readings: &BTreeMap<GroupId, Reading>) -> bool {
    let own: u32 = readings.values().map(|reading| u32::from(reading.partitions.0)).sum();
    readings.values().all(|reading| u32::from(reading.partitions.1) == own)
}
