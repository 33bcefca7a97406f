//! Where a feed starts: which groups there are, and a slot in each.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Formatter};
use std::str::FromStr;

use leasehold_engine::support::error::{Error, ErrorKind};
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, Partition};

use super::error::FeedError;
use super::group::{FOUNDED, GroupFeed};
use crate::client::{Client, ClientError};
use crate::kv::effect::Regroup;
use crate::kv::{Query, Reply, partitions};

/// A slot for each of some groups.
pub(super) type Slots = BTreeMap<GroupId, Slot>;

/// The first slots that a watch reports. As text it is `12,40`, or with the groups' numbers `0:12,2:40`.
///
/// Groups that were added after the first group's slot may be left out: they are followed from their beginning. A list with the
/// groups' numbers may also leave out those without partitions, which are then not followed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Start {
    /// Those after the last that is chosen now.
    Now,
    /// One for each group that existed at the first group's slot, in their order.
    Slots(Vec<Slot>),
    /// One for each group.
    Groups(BTreeMap<GroupId, Slot>),
}

impl Display for Start {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let parts: Vec<_> = match self {
            Self::Now => vec!["now".into()],
            Self::Slots(slots) => slots.iter().map(ToString::to_string).collect(),
            Self::Groups(slots) => slots.iter().map(|(group, slot)| format!("{group}:{slot}")).collect(),
        };
        f.write_str(&parts.join(","))
    }
}

impl FromStr for Start {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let slot = |text: &str| text.trim().parse().ok().map(Slot);
        let named = |text: &str| {
            let (group, first) = text.split_once(':')?;
            Some((group.trim().parse().ok()?, slot(first)?))
        };
        let start = match text {
            "now" => Some(Self::Now),
            _ if text.contains(':') => {
                let groups = text.split(',').map(named).collect::<Option<Slots>>();
                groups.filter(|groups| groups.len() == text.split(',').count()).map(Self::Groups)
            }
            _ => text.split(',').map(slot).collect::<Option<_>>().map(Self::Slots),
        };
        let expected =
            "is not a list of slots such as 12,40, or of different groups with their slots such as 0:12,2:40";
        start.ok_or_else(|| FeedError::Start(format!("{text} {expected}")).into())
    }
}

/// The last slot before the start in each group, and the groups that were removed by then.
#[derive(Debug)]
pub(super) struct Position {
    pub(super) slots: Slots,
    pub(super) removed: BTreeSet<GroupId>,
    /// The groups that are left out, because they have no partitions, and do not answer or were not named.
    pub(super) silent: BTreeSet<GroupId>,
}

impl Start {
    /// Finds out which groups the slots belong to, and checks them.
    pub(super) async fn resolve(&self, client: &Client) -> Result<Position, Error> {
        let (as_of, reply) = ask(&client.in_group(DIRECTORY), &Query::Directory).await?;
        let Reply::Directory { initial_groups, groups: ever, moved, removed, version, .. } = reply else {
            return Err(ClientError::Unexpected.into());
        };
        let mut removed: BTreeSet<_> = removed.into_iter().collect();
        let present: Vec<_> = (0..ever).filter(|group| !removed.contains(group)).collect();
        let owners = owners(initial_groups, moved);
        let (first, given) = match self {
            Self::Now => {
                let others = present.iter().copied().filter(|&group| group != DIRECTORY);
                let (mut slots, mut silent) = (Slots::from([(DIRECTORY, as_of)]), BTreeSet::new());
                for (group, last) in ask_last_slots(client, others).await {
                    match last {
                        Ok(Last::Chosen(slot)) => _ = slots.insert(group, slot),
                        Ok(Last::Removed(_)) => _ = removed.insert(group),
                        Err(error) if error.kind() == ErrorKind::NoAnswer && !owners.contains(&group) => {
                            silent.insert(group);
                        }
                        Err(error) => return Err(error),
                    }
                }
                return Ok(Position { slots, removed, silent });
            }
            Self::Slots(slots) => (slots.first(), slots.len()),
            Self::Groups(slots) => (slots.get(&DIRECTORY), slots.len()),
        };
        let first = *first.ok_or_else(|| self.unfit("has no slot for group 0"))?;
        let (mut then, mut is_any_gone) = (present.iter().copied().collect::<BTreeSet<_>>(), false);
        if !removed.is_empty() || given != present.len() {
            for regroup in regroups(client, first, version).await?.into_iter().rev() {
                match regroup {
                    Regroup::Founded(group) => _ = then.remove(&group),
                    Regroup::Removed(group, _) => {
                        then.insert(group);
                        is_any_gone |= removed.remove(&group);
                    }
                }
            }
        }
        let slots: Slots = match self {
            Self::Slots(slots) if given == then.len() => {
                then.iter().copied().zip(slots.iter().copied()).collect()
            }
            // Groups are numbered as they are added, so further slots belong to the next ones.
            Self::Slots(slots) if !is_any_gone && (then.len()..=present.len()).contains(&given) => {
                present.iter().copied().zip(slots.iter().copied()).collect()
            }
            Self::Groups(slots) if then.intersection(&owners).all(|group| slots.contains_key(group)) => {
                slots.clone()
            }
            _ => {
                let names = then.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
                return Err(self.unfit(&format!(
                    "does not give one slot for each group: at slot {first} the groups were {names}"
                )));
            }
        };
        if let Some(unknown) = slots.keys().find(|&&group| group >= ever) {
            return Err(self.unfit(&format!("names group {unknown}, which this cluster has never had")));
        }
        // From beyond a log's end, a watch would silently skip all changes until the log gets there.
        for (group, end) in last_slots(client, slots.keys().copied()).await? {
            if let Last::Chosen(last) = end
                && slots[&group] > last.next()
            {
                return Err(self.unfit(&format!(
                    "is beyond the log of group {group}, which ends at slot {last}. It may be a revision, or a slot of \
                     the cluster that this one was restored from"
                )));
            }
        }
        let silent = then.into_iter().filter(|group| !slots.contains_key(group)).collect();
        let least = |group| if group < initial_groups { Slot::NONE } else { FOUNDED };
        let slots = slots.into_iter().map(|(group, first)| (group, before(first).max(least(group))));
        Ok(Position { slots: slots.collect(), removed, silent })
    }

    fn unfit(&self, why: &str) -> Error {
        FeedError::Start(format!("{self} {why}")).into()
    }
}

/// The groups that have partitions.
fn owners(initial_groups: u16, moved: Vec<(Partition, GroupId)>) -> BTreeSet<GroupId> {
    let moved: BTreeMap<_, _> = moved.into_iter().collect();
    let owner = |partition| moved.get(&partition).copied().unwrap_or(partition % initial_groups.max(1));
    (0..partitions(initial_groups)).map(owner).collect()
}

fn before(slot: Slot) -> Slot {
    Slot(slot.0.saturating_sub(1))
}

/// The groups that the directory added and removed in these slots.
async fn regroups(client: &Client, first: Slot, last: Slot) -> Result<Vec<Regroup>, Error> {
    let (mut feed, mut regroups) =
        (GroupFeed::after(before(first), client, DIRECTORY, &[], false), Vec::new());
    while feed.load(last).await? {
        regroups.extend(feed.take().and_then(|applied| applied.regroup));
    }
    Ok(regroups)
}

/// How far a group's log goes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Last {
    /// Every update that was acknowledged before the question is in this slot or an earlier one.
    Chosen(Slot),
    /// The group is removed, and changed no key after this slot.
    Removed(Slot),
}

impl Last {
    pub(super) fn slot(self) -> Slot {
        let (Self::Chosen(slot) | Self::Removed(slot)) = self;
        slot
    }
}

/// Asks these groups' leaders, all at once.
pub(super) async fn last_slots(
    client: &Client,
    groups: impl IntoIterator<Item = GroupId>,
) -> Result<BTreeMap<GroupId, Last>, Error> {
    ask_last_slots(client, groups).await.into_iter().map(|(group, last)| Ok((group, last?))).collect()
}

async fn ask_last_slots(
    client: &Client,
    groups: impl IntoIterator<Item = GroupId>,
) -> Vec<(GroupId, Result<Last, Error>)> {
    let ask = |group| (group, client.in_group(group).read_as_of(Query::Read(Vec::new()).encode()));
    let mut slots = Vec::new();
    for (group, answer) in groups.into_iter().map(ask).collect::<Vec<_>>() {
        match answer.await {
            Err(error) if let Some(&ClientError::Removed(last)) = error.downcast_ref() => {
                slots.push((group, Ok(Last::Removed(last))));
            }
            answer => slots.push((group, answer.map(|(last, _)| Last::Chosen(last)))),
        }
    }
    slots
}

/// Asks a group's leader. Returns the reply, and the slot that it reflects.
pub(super) async fn ask(client: &Client, query: &Query) -> Result<(Slot, Reply), Error> {
    let (as_of, reply) = client.read_as_of(query.encode()).await?;
    Ok((as_of, Reply::decode(&reply).map_err(|_| ClientError::Unexpected)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_is_read_as_it_is_printed_and_nothing_else_is() {
        for text in ["now", "7", "12,40", "0:12,2:40"] {
            assert_eq!(text.parse::<Start>().unwrap().to_string(), text);
        }
        for text in ["", "1,", "-1", "0:1,2", "0:1,0:2", "a:1", "70000:1"] {
            assert!(text.parse::<Start>().unwrap_err().to_string().contains("such as"), "{text}");
        }
    }
}
