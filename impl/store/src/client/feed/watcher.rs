//! Follows the store's changes in all groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use leasehold_engine::support::clock::to_duration;
use leasehold_engine::support::error::Error;
use spec::shard::GroupId;
use spec::{LocalTime, Slot};

use super::cut::Cutter;
use super::merge::{Merge, Purpose};
use super::start::Start;
use crate::client::{Client, span};
use crate::kv::effect::Applied;
use crate::kv::router::Groups;

/// How long to wait when no group has anything new.
const REST: Duration = Duration::from_millis(20);
/// The longest that one call waits for the next moment.
const WAIT_MAX: Duration = Duration::from_millis(100);

/// Reports every effect on the keys with a prefix, once, across fail-overs, moves, and groups that come and go.
///
/// Each key's changes are in order, and so are each group's. A transaction across groups is reported once for each of them.
#[derive(Debug)]
pub struct Watcher {
    merge: Merge,
    cutter: Cutter,
    /// The interval between moments, and when the last one was.
    moments: Option<(Duration, LocalTime)>,
}

/// A point in a watch at which it has reported a state that the store really had.
///
/// Busy groups are paused for it, which does not stop time. So the state may still have a key that expired during the pause.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Moment {
    /// The last slot that was reported of each group.
    pub slots: BTreeMap<GroupId, Slot>,
}

impl Watcher {
    /// Begins a watch. With `moments` it advances from one [`Moment`] to the next at that interval, and [`Start::Now`] is one.
    ///
    /// # Errors
    /// If `start` does not fit the cluster, or a group with partitions does not answer.
    pub async fn begin(
        client: &Client,
        prefix: &[u8],
        start: Start,
        moments: Option<Duration>,
    ) -> Result<Self, Error> {
        let (mut merge, mut cutter) =
            (Merge::begin(client, prefix, &start, Purpose::Watch).await?, Cutter::default());
        let discard = &mut |_| Ok::<_, Error>(());
        if start == Start::Now && moments.is_some() {
            cutter.reach(&mut merge, discard).await?;
        } else if start == Start::Now && merge.slots().len() > 1 {
            // The groups answered at different times. Of a key that moved meanwhile, the watch would report the changes in its old
            // group, and skip the first in its new one.
            merge.catch_up(discard).await?;
        }
        let now = client.now().await;
        Ok(Self { merge, cutter, moments: moments.map(|every| (every, now)) })
    }

    /// The groups without partitions that are not followed. The watch fails if one of them gets any.
    #[must_use]
    pub fn left_out(&self) -> &BTreeSet<GroupId> {
        self.merge.silent()
    }

    /// Where another watch would go on: after the last slot that was given to a sink.
    #[must_use]
    pub fn resume(&self) -> Start {
        self.merge.resume()
    }

    /// Gives `sink` the next slots that had effects, or waits briefly if there are none. Returns the moment that it has reached, if
    /// any. Call it in a loop.
    ///
    /// # Errors
    /// The sink's, or an [`Error`]. The watch may be continued after any, and skips nothing.
    pub async fn advance<E: From<Error>>(
        &mut self,
        sink: &mut impl FnMut(Applied) -> Result<(), E>,
    ) -> Result<Option<Moment>, E> {
        let sink = &mut |applied: Applied| if applied.effects.is_empty() { Ok(()) } else { sink(applied) };
        let mut rest = REST;
        if let Some((every, last)) = self.moments {
            let waited = self.merge.client().now().await - last;
            if waited >= span(every) {
                let reached = self.cutter.reach(&mut self.merge, sink).await;
                self.moments = Some((every, self.merge.client().now().await));
                return reached.map(|()| Some(Moment { slots: self.merge.slots() }));
            }
            rest = every.saturating_sub(to_duration(waited)).min(WAIT_MAX);
        }
        // Also between moments it must keep up: logs are trimmed, and a group that is being removed answers only for another second.
        let (is_news, fetched) = self.merge.poll().await?;
        if self.moments.is_none() || self.merge.is_full() {
            while let Some(applied) = self.merge.next_until(&fetched, None).await? {
                sink(applied)?;
            }
        }
        if !is_news {
            self.merge.client().pause(rest).await;
        }
        Ok(None)
    }
}
