//! What is done and checked in a run, and how often.

use std::collections::BTreeMap;

/// A command, a request, or a check of a message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Activity {
    /// `members add`, also of learners.
    MembersAdd,
    /// `members remove`.
    MembersRemove,
    /// `members set`.
    MembersSet,
    /// `members replace`, also of dead servers and in one group.
    MembersReplace,
    /// `groups add`.
    GroupsAdd,
    /// `groups add --at`.
    GroupsAddAt,
    /// `groups spread`.
    GroupsSpread,
    /// `groups remove`.
    GroupsRemove,
    /// An export.
    Export,
    /// A watch. It succeeds if it has caught up at the end of the run.
    Watch,
    /// Like `Watch`, with moments.
    WatchMoments,
    /// `refound`, from copies of some disks. It fails if it says that it has found no one state.
    Refound,
    /// A change of one or more keys.
    Write,
    /// An atomic read of one or more keys.
    Read,
    /// A list of the keys with a prefix.
    List,
    /// A count of all keys.
    CountKeys,
    /// A move of one key's partition.
    Move,
    /// A key has expired.
    Expiry,
    /// A change that a watch has reported.
    Effect,
    /// A moment that a watch has reported.
    Moment,
    /// A disk was destroyed on "may be switched off".
    SwitchedOff,
    /// The cluster was compared on "nothing was changed".
    NothingChanged,
    /// Every group was written through a server on its "all well".
    AllWell,
}

impl Activity {
    /// Those that a client process carries out, and that can be interrupted.
    pub const COMMANDS: [Self; 11] = [
        Self::MembersAdd,
        Self::MembersRemove,
        Self::MembersSet,
        Self::MembersReplace,
        Self::GroupsAdd,
        Self::GroupsAddAt,
        Self::GroupsSpread,
        Self::GroupsRemove,
        Self::Export,
        Self::Watch,
        Self::WatchMoments,
    ];

    /// The rest.
    pub const OTHERS: [Self; 12] = [
        Self::Refound,
        Self::Write,
        Self::Read,
        Self::List,
        Self::CountKeys,
        Self::Move,
        Self::Expiry,
        Self::Effect,
        Self::Moment,
        Self::SwitchedOff,
        Self::NothingChanged,
        Self::AllWell,
    ];
}

/// How the attempts at an [`Activity`] went.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Count {
    /// It succeeded, and was checked.
    pub done: u64,
    /// It ended with an error.
    pub failed: u64,
    /// Its process was killed.
    pub killed: u64,
    /// Its process was paused.
    pub paused: u64,
    /// It went on from an earlier attempt.
    pub resumed: u64,
}

/// A [`Count`] for each [`Activity`].
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Counts(BTreeMap<Activity, Count>);

impl Counts {
    /// The count of one.
    #[must_use]
    pub fn of(&self, activity: Activity) -> Count {
        self.0.get(&activity).copied().unwrap_or_default()
    }

    pub(crate) fn of_mut(&mut self, activity: Activity) -> &mut Count {
        self.0.entry(activity).or_default()
    }

    pub(crate) fn add(&mut self, other: &Self) {
        for (&activity, other) in &other.0 {
            let count = self.of_mut(activity);
            count.done += other.done;
            count.failed += other.failed;
            count.killed += other.killed;
            count.paused += other.paused;
            count.resumed += other.resumed;
        }
    }
}
