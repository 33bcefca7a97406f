//! The property *checkpoints*. The model's servers keep their durable state as a value, whereas a real one trims its log, and keeps
//! only a snapshot and the records of a [`checkpoint`]. Those must replay to the same state.

use std::sync::atomic::{AtomicBool, Ordering};

use spec::internal::checkpoint::{checkpoint, replay};
use spec::{Durable, Record, Snapshot};

use crate::scope::Value;
use crate::state::Node;
use crate::variants::Variant;

pub(crate) struct Checkpoints {
    rules: Variant,
    /// Each durable state is tried when a step to it is first computed. Only after a failure is it tried in each run too.
    has_failed: AtomicBool,
}

impl Checkpoints {
    pub(crate) fn new(variant: Variant) -> Self {
        Self { rules: variant, has_failed: false.into() }
    }

    /// Tries the state after a new step.
    pub(crate) fn hold_after(&self, was: &Node, is: &Node) -> bool {
        let holds = was.replica.durable() == is.replica.durable() || self.lost(is).is_none();
        if !holds {
            self.has_failed.store(true, Ordering::SeqCst);
        }
        holds
    }

    pub(crate) fn are_broken_at(&self, node: &Node) -> bool {
        self.has_failed.load(Ordering::SeqCst) && self.lost(node).is_some()
    }

    /// What a checkpoint would lose: the one that repeats the server's snapshot, or that of a new snapshot.
    pub(crate) fn lost(&self, node: &Node) -> Option<&'static str> {
        // Such a variant may apply records otherwise than a replay does.
        if !self.rules.is_audited() {
            return None;
        }
        let durable = node.replica.durable();
        let known = Snapshot {
            slot: durable.history.base(),
            sessions: durable.sessions.clone(),
            epoch: durable.epoch.clone(),
        };
        let new = Some(node.replica.snapshot()).filter(|it| it.slot > known.slot);
        [known].into_iter().chain(new).find_map(|snapshot| {
            let (mut records, mut expected) = (checkpoint(durable, snapshot.slot), durable.clone());
            records.retain(|record| {
                !(self.rules.forgets_promise_in_checkpoints() && matches!(record, Record::Promise(_)))
            });
            expected.apply(Record::Snapshot(snapshot.clone()));
            replay(Some(snapshot), &records).map_or(Some("its log"), |found| difference(&expected, &found))
        })
    }
}

fn difference(expected: &Durable<Value>, found: &Durable<Value>) -> Option<&'static str> {
    let Durable {
        attempted,
        promised,
        grant_term,
        history,
        sessions,
        epoch,
        incarnation,
        recovering,
        lacks,
        noted,
    } = expected;
    let (base, committed) = (history.base(), history.committed());
    [
        ("its attempted view", *attempted == found.attempted),
        ("its promise", *promised == found.promised),
        ("the term of its grants", *grant_term == found.grant_term),
        (
            "votes or chosen values",
            committed == found.history.committed() && history.above(base).eq(found.history.above(base)),
        ),
        ("its sessions or its epoch", (sessions, epoch) == (&found.sessions, &found.epoch)),
        ("the state of its recovery", (*incarnation, *recovering) == (found.incarnation, found.recovering)),
        ("which slots it lacks", committed.max(*lacks) == committed.max(found.lacks)),
        ("the incarnations of its peers", *noted == found.noted),
    ]
    .into_iter()
    .find_map(|(what, is_same)| (!is_same).then_some(what))
}
