//! Brings a feed to a consistent cut: slots whose state the store really had, with no transaction and no move half done.
//!
//! With one group any slot is a cut. Several are frozen for a moment, which gives slots that were all the latest at once. A client
//! that may not write, or finds nobody writing, instead reads on in each group that lacks its part of a transaction. That counts only
//! if at most one group was written meanwhile, because independent writes might otherwise be seen out of order.

use std::collections::BTreeSet;
use std::time::Duration;

use leasehold_engine::support::error::{Error, ErrorKind};
use spec::Slot;
use spec::shard::TransactionId;

use super::error::FeedError;
use super::merge::Merge;
use super::start::{Slots, ask};
use crate::client::store::Frozen;
use crate::client::{span, unexpected};
use crate::kv::effect::Applied;
use crate::kv::router::Groups;
use crate::kv::{Query, Reply};

/// A client that cannot freeze goes on for its timeout too, because it can only wait for a gap between the writes.
const ATTEMPTS: u32 = 20;
/// How many slots one attempt reads on, before it takes transactions to overlap without end.
const SLOTS_MAX: u32 = 20_000;
/// How often to ask whether transactions have ended.
const PAUSE: Duration = Duration::from_millis(5);

#[derive(Debug, Default)]
pub(super) struct Cutter {
    /// Whether the servers have refused a freeze, or a group cannot take part in one.
    cannot_freeze: bool,
    /// Whether the transactions that were under way when the feed began are dealt with.
    is_past_start: bool,
}

impl Cutter {
    /// Gives `sink` everything up to a state that the store had during the call.
    pub(super) async fn reach<E: From<Error>>(
        &mut self,
        merge: &mut Merge,
        sink: &mut impl FnMut(Applied) -> Result<(), E>,
    ) -> Result<(), E> {
        let deadline = merge.client().now().await + span(merge.client().timeout());
        for attempt in 0.. {
            if attempt >= ATTEMPTS && (!self.cannot_freeze || merge.client().now().await >= deadline) {
                break;
            }
            merge.catch_up(sink).await?;
            if merge.slots().len() == 1 {
                return Ok(());
            }
            merge.forget_writes();
            merge.catch_up(sink).await?;
            if (self.cannot_freeze || !merge.has_writes())
                && self.complete_transactions(merge, sink).await?
                && merge.is_real().await?
            {
                return Ok(());
            }
            let Some(frozen) = self.freeze(merge).await? else { continue };
            let cut = frozen.slots().clone();
            if merge.client().store().thaw(frozen).await? {
                return follow_to(merge, &cut, sink).await;
            }
        }
        Err(Error::from(FeedError::TooBusy).into())
    }

    /// Freezes all groups; none if this client may not.
    async fn freeze(&mut self, merge: &Merge) -> Result<Option<Frozen>, Error> {
        self.cannot_freeze |= !merge.silent().is_empty();
        if self.cannot_freeze {
            return Ok(None);
        }
        let frozen = merge.client().store().freeze().await;
        self.cannot_freeze = matches!(frozen, Err(ref error) if error.kind() == ErrorKind::Forbidden);
        Ok(if self.cannot_freeze { None } else { Some(frozen?) })
    }

    /// Reads on until no transaction is split. Returns false if it gives up.
    async fn complete_transactions<E: From<Error>>(
        &mut self,
        merge: &mut Merge,
        sink: &mut impl FnMut(Applied) -> Result<(), E>,
    ) -> Result<bool, E> {
        // After a failure this is done again, which also forgets a transaction that names a group where it never was.
        if !std::mem::take(&mut self.is_past_start) {
            pass_start(merge, sink).await?;
        }
        for _ in 0..SLOTS_MAX {
            let next = match merge.lagging() {
                Some(group) => merge.next_for(group, Slot::LAST, None).await?,
                // A group that was removed meanwhile is read to its end.
                None => match merge.next_until(&Slots::new(), None).await? {
                    None => {
                        self.is_past_start = true;
                        return Ok(true);
                    }
                    next => next,
                },
            };
            next.map(&mut *sink).transpose()?;
        }
        Ok(false)
    }
}

/// Gives `sink` everything up to the slots of a freeze. A group that the freeze lacks is read to its end: that group is removed, but
/// perhaps only after the directory's frozen slot.
async fn follow_to<E: From<Error>>(
    merge: &mut Merge,
    cut: &Slots,
    sink: &mut impl FnMut(Applied) -> Result<(), E>,
) -> Result<(), E> {
    let mut limits = cut.clone();
    loop {
        while let Some(applied) = merge.next_until(&limits, Some(cut)).await? {
            sink(applied)?;
        }
        if !merge.extend_to_now(&mut limits).await? {
            return Ok(());
        }
    }
}

/// Reads past the transactions that had committed in some groups before the feed began, and so cannot be seen whole.
async fn pass_start<E: From<Error>>(
    merge: &mut Merge,
    sink: &mut impl FnMut(Applied) -> Result<(), E>,
) -> Result<(), E> {
    // A transaction that has committed anywhere is prepared or has ended in all its groups.
    let (mut early, mut waited) = (prepared(merge).await?, Duration::ZERO);
    while !early.is_empty() {
        if waited >= merge.client().timeout() {
            return Err(merge.client().late().into());
        }
        merge.client().pause(PAUSE).await;
        waited += PAUSE;
        early = &early & &prepared(merge).await?;
    }
    merge.catch_up(sink).await?;
    let split = merge.split();
    merge.catch_up(sink).await?; // Now all their groups are known.
    let unfinished = prepared(merge).await?;
    merge.catch_up(sink).await?;
    split.difference(&unfinished).for_each(|&id| merge.forget(id));
    Ok(())
}

/// The transactions that are prepared in any group.
pub(super) async fn prepared(merge: &Merge) -> Result<BTreeSet<TransactionId>, Error> {
    let mut all = BTreeSet::new();
    for group in merge.slots().into_keys() {
        match ask(&merge.client().in_group(group), &Query::Unfinished).await {
            Ok((_, Reply::Unfinished { prepared, .. })) => all.extend(prepared.into_iter().map(|(id, _)| id)),
            Err(error) if error.kind() == ErrorKind::Removed => {}
            other => return Err(other.err().unwrap_or_else(unexpected)),
        }
    }
    Ok(all)
}
