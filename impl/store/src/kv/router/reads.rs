//! Reads across groups, without locks.
//!
//! The reader reads every group, and then asks each whether what it read has changed since. If nothing has, the readings all held
//! at once, between the two rounds. A group refuses both queries while a prepared transaction is about the subject, so no
//! transaction is seen in part.
//!
//! A group in which something has changed answers with a new reading. If it is the only one, the next round need not ask it: its
//! reading lies between two queries to each other group. So one busy group never keeps a read from ending.
//!
//! Two can, because nothing tells the reader in which order their writes happened. So after a few rounds it asks the busy groups
//! for a [hold](crate::kv::holds), and goes on as before. `model groups` checks the protocol.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use leasehold_engine::support::error::Error;
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, TransactionId};
use thiserror::Error;

use super::{Groups, MOVED, Router, decode, decode_applied};
use crate::kv::control::Inquiry;
use crate::kv::observation::{Observation, Reading, Subject};
use crate::kv::{Change, Outcome, Reply, Step};

/// So many rounds are enough with one busy group. After them the reader asks for holds, and again after as many more.
const ROUNDS_UNHELD: u32 = 3;
/// After so many rounds it gives up. Those in which it waits for a transaction count against its timeout instead.
const ROUNDS_MAX: u32 = 256;

/// Why a read could not give the store as of one moment. Nothing was changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
#[non_exhaustive]
pub enum Unsteady {
    /// Keys kept changing in several groups, and the reader could not make writers wait.
    #[error(
        "keys keep changing in several groups, so no state of one moment could be read: try again, as a client that may write"
    )]
    Busy,
    /// The state that a listing began with is no longer kept.
    #[error(
        "the state that was being listed is gone, because a leader changed or much was written meanwhile: try again"
    )]
    Lost,
    /// A server runs an earlier release, or has applied nothing since it did.
    #[error("the store cannot be read as of one moment until every server is upgraded")]
    Unsupported,
}

impl Unsteady {
    /// Whether trying again is of no use until the servers are upgraded.
    #[must_use]
    pub fn is_unsupported(self) -> bool {
        self == Self::Unsupported
    }
}

/// What the store held at one moment.
pub type Moment<T> = Result<T, Unsteady>;

/// How a read of several groups has ended.
pub(super) enum Collected {
    Simultaneous(BTreeMap<GroupId, Reading>),
    /// A group has denied it, or does not know the query.
    Refused(GroupId, Reply),
    Busy,
}

/// The holds of one read.
#[derive(Default)]
struct Holding {
    /// The slot of the hold in each group.
    slots: BTreeMap<GroupId, Slot>,
    /// A hold was answered with an error, as for a client that may only read.
    has_failed: bool,
    /// A group has no quota yet, and so no holds.
    unsupported: Option<GroupId>,
}

impl<G: Groups> Router<G> {
    /// Reads keys of several groups atomically. Returns a reply, and the group that gave it if it is a denial.
    pub(super) async fn read_across(
        &self,
        steps: &[Step],
        waited: &mut Duration,
    ) -> Result<(GroupId, Reply), Error> {
        if !steps.iter().all(Step::only_reads) {
            return Ok((DIRECTORY, Reply::Malformed));
        }
        let mut shares = BTreeMap::<GroupId, Vec<usize>>::new();
        self.read_directory(|directory| {
            for (place, step) in steps.iter().enumerate() {
                shares.entry(directory.group_of(&step.key)).or_default().push(place);
            }
        });
        if !shares.keys().all(|&group| self.admits(group)) {
            return Ok((DIRECTORY, MOVED));
        }
        let subject = |places: &[usize]| Subject::Steps(places.iter().map(|&at| steps[at].clone()).collect());
        let subjects = shares.iter().map(|(&group, places)| (group, subject(places))).collect();
        match self.collect(&subjects, waited).await? {
            Collected::Simultaneous(readings) => {
                let mut outcomes = vec![Outcome::Unmet; steps.len()];
                for (group, reading) in readings {
                    for (&place, outcome) in shares[&group].iter().zip(reading.outcomes) {
                        outcomes[place] = outcome;
                    }
                }
                Ok((DIRECTORY, Reply::Outcomes(outcomes)))
            }
            // Until every server is upgraded, there is only the transaction, which locks its keys.
            Collected::Refused(_, Reply::Malformed) => {
                self.transact(&[], steps).await.map(|(group, _, reply)| (group, reply))
            }
            Collected::Refused(group, reply) => Ok((group, reply)),
            Collected::Busy => Err(self.groups.late()),
        }
    }

    /// Reads a subject in each of some groups, all as of one moment.
    pub(super) async fn collect(
        &self,
        subjects: &BTreeMap<GroupId, Subject>,
        waited: &mut Duration,
    ) -> Result<Collected, Error> {
        let mut holding = Holding::default();
        let collected = self.read_in_rounds(subjects, &mut holding, waited).await;
        self.release(holding.slots).await;
        collected
    }

    /// Ends the holds or freezes that began in these slots.
    pub(super) async fn release(&self, holds: BTreeMap<GroupId, Slot>) {
        let ends = holds.into_iter().map(|(coordinator, slot)| {
            let end = Change::End { id: TransactionId { coordinator, slot }, commit: false, since: slot };
            self.groups.propose(coordinator, end.encode())
        });
        for end in ends.collect::<Vec<_>>() {
            let _ = end.await; // On failure, a writer that waits for the hold ends it.
        }
    }

    async fn read_in_rounds(
        &self,
        subjects: &BTreeMap<GroupId, Subject>,
        holding: &mut Holding,
        waited: &mut Duration,
    ) -> Result<Collected, Error> {
        let mut readings = BTreeMap::<GroupId, Reading>::new();
        // The group whose reading was asked for after all the others had come.
        let mut latest = None;
        let (mut busy, mut round, mut unblocked_rounds) = (BTreeSet::new(), 0, 0);
        while unblocked_rounds < ROUNDS_MAX {
            round += 1;
            let asked =
                subjects.iter().filter(|&(&group, _)| Some(group) != latest).map(|(&group, subject)| {
                    let since = readings.get(&group).map(|reading| reading.stamp);
                    (
                        group,
                        self.groups
                            .read(group, Inquiry::Observe { subject: subject.clone(), since }.encode()),
                    )
                });
            let (mut renewed, mut locked) = (Vec::new(), Vec::new());
            for (group, answer) in asked.collect::<Vec<_>>() {
                match decode::<G>(answer.await)? {
                    Reply::Found(bytes) => match postcard::from_bytes(&bytes).map_err(|_| G::unexpected())? {
                        Observation::Unchanged => {}
                        Observation::New(reading) => {
                            busy.extend(readings.insert(group, reading).map(|_| group));
                            renewed.push(group);
                        }
                    },
                    Reply::Locked { id, since } => locked.push((group, id, since)),
                    refusal => return Ok(Collected::Refused(group, refusal)),
                }
            }
            if locked.is_empty() && (renewed.is_empty() || subjects.len() == 1) {
                return Ok(Collected::Simultaneous(readings));
            }
            latest = if let ([only], []) = (&renewed[..], &locked[..]) { Some(*only) } else { None };
            busy.extend(locked.iter().map(|&(group, ..)| group));
            if round % ROUNDS_UNHELD == 0 {
                self.hold(subjects, std::mem::take(&mut busy), holding).await;
                if let Some(group) = holding.unsupported {
                    return Ok(Collected::Refused(group, Reply::Malformed));
                }
            }
            match locked.first() {
                Some(&(group, id, since)) => self.await_end(group, id, since, waited).await?,
                None => unblocked_rounds += 1,
            }
        }
        Ok(Collected::Busy)
    }

    /// Asks the busy groups to hold writers, anew where a writer may have ended an earlier hold. The read goes on whatever they
    /// answer.
    async fn hold(
        &self,
        subjects: &BTreeMap<GroupId, Subject>,
        busy: BTreeSet<GroupId>,
        holding: &mut Holding,
    ) {
        if holding.has_failed {
            return;
        }
        let asked = busy
            .into_iter()
            .map(|group| (group, self.groups.propose(group, subjects[&group].hold().encode())));
        let mut replaced = BTreeMap::new();
        for (group, answer) in asked.collect::<Vec<_>>() {
            match decode_applied::<G>(answer.await) {
                Ok((slot, Reply::Prepared { .. })) => {
                    replaced.extend(holding.slots.insert(group, slot).map(|old| (group, old)));
                }
                Ok((_, Reply::Malformed)) => holding.unsupported = Some(group),
                Ok(_) => {}
                Err(_) => holding.has_failed = true,
            }
        }
        self.release(replaced).await;
    }
}
