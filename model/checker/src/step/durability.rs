//! What a message claims about its sender's disk, and whether that is true by the time the message may leave.
//!
//! A message that waits for the disk waits only for the records listed *before* it. A later record may be lost in a crash after the
//! message has left, even if the same handler call asked for it, so it covers nothing.

use std::fmt;

use spec::{
    Config, DiskLoss, Durable, Effect, Incarnation, Message, Report, Rules, ServerId, Slot, Span, View, When,
};

use super::{Input, Local};
use crate::scope::Value;
use crate::state::{Node, incarnation_in};

/// What a disk lacks of that which a message relies on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Missing {
    /// The attempt of the message's view; the disk has only this one.
    Attempt(View),
    /// The promise of the message's view; the disk has only this one.
    Promise(View),
    /// The vote for this slot.
    Vote(Slot),
    /// That this slot is committed.
    Commit(Slot),
    /// The term of the grant; the disk has only this one.
    GrantTerm(Span),
    /// This incarnation of this server.
    Incarnation(ServerId, Incarnation),
    /// The snapshot up to this slot.
    Snapshot(Slot),
    /// The recovery, in the epoch of this name, of what an earlier disk said.
    Recovery(Slot),
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Attempt(view) => write!(f, "the highest attempted view on its disk is {view}"),
            Self::Promise(view) => write!(f, "the highest promised view on its disk is {view}"),
            Self::Vote(slot) => write!(f, "its disk holds no vote for slot {slot} in that view"),
            Self::Commit(slot) => write!(f, "its disk does not have slot {slot} as committed"),
            Self::GrantTerm(Span(term)) => {
                write!(
                    f,
                    "the longest grant term on its disk is {term}, so a restart would cut the grant short"
                )
            }
            Self::Incarnation(server, incarnation) => {
                write!(f, "its disk does not know incarnation {incarnation} of server {server}")
            }
            Self::Snapshot(slot) => write!(f, "its disk holds no snapshot up to slot {slot}"),
            Self::Recovery(epoch) => {
                write!(f, "its disk replaces a lost one, and has not recovered in epoch {epoch}")
            }
        }
    }
}

/// Whether the sender's durable state backs what the message itself says. [`missing`] also checks what depends on the sender's
/// configuration and on the receiver, such as the term of a grant.
pub fn covered(durable: &Durable<Value>, message: &Message<Value>) -> bool {
    stated(durable, message).is_ok()
}

/// What the disk of `sender` lacks for a message to `to`, if anything.
pub fn missing(
    sender: &Node,
    disk: &Durable<Value>,
    to: ServerId,
    message: &Message<Value>,
) -> Option<Missing> {
    stated(disk, message).and_then(|()| implied(sender, disk, to, message)).err()
}

fn needs(holds: bool, otherwise: Missing) -> Result<(), Missing> {
    if holds { Ok(()) } else { Err(otherwise) }
}

/// Checks the views and votes that a message names.
fn stated(disk: &Durable<Value>, message: &Message<Value>) -> Result<(), Missing> {
    let history = &disk.history;
    let promised = |view: View| needs(disk.promised >= view, Missing::Promise(disk.promised));
    let committed = |slot| needs(history.is_committed(slot), Missing::Commit(slot));
    // A vote may have given way to a later one, or to the chosen value.
    let voted = |slot, view: View| {
        let held = history.entry(slot).is_some_and(|entry| entry.view >= view);
        needs(held || history.is_committed(slot), Missing::Vote(slot))
    };
    let reported = |report: &Report<Value>| {
        if report.committed { committed(report.slot) } else { voted(report.slot, report.view) }
    };
    match message {
        // After a restart the server must not lead the view again.
        Message::Prepare { view, .. }
        | Message::Propose { view, .. }
        | Message::Committed { view, .. }
        | Message::Renew { view, .. } => needs(disk.attempted >= *view, Missing::Attempt(disk.attempted)),
        Message::Promise { view, committed: up_to, reports, .. } => {
            promised(*view)?;
            needs(history.committed() >= *up_to, Missing::Commit(*up_to))?;
            reports.iter().try_for_each(reported)
        }
        Message::Accept { view, slot } => promised(*view).and_then(|()| voted(*slot, *view)),
        Message::Grant { view, .. } => promised(*view),
        Message::DiskLoss(DiskLoss::Told { promised: view, reports, .. }) => {
            promised(*view)?;
            reports.iter().try_for_each(reported)
        }
        // Questions, refusals and chosen values are true whatever this disk holds. By name, so that a new message must be placed.
        Message::Forward(_)
        | Message::Redirect { .. }
        | Message::Reject { .. }
        | Message::Commit { .. }
        | Message::CatchUp { .. }
        | Message::Release { .. }
        | Message::SnapshotOffer { .. }
        | Message::PreVoteRequest { .. }
        | Message::PreVote { .. }
        | Message::DiskLoss(
            DiskLoss::Note(_) | DiskLoss::Noted(_) | DiskLoss::Tell { .. } | DiskLoss::Lack { .. },
        ) => Ok(()),
    }
}

/// Checks what a message relies on without naming it, or names only in relation to its sender or receiver.
fn implied(
    sender: &Node,
    disk: &Durable<Value>,
    to: ServerId,
    message: &Message<Value>,
) -> Result<(), Missing> {
    let &Config { me, grant_term, .. } = sender.replica.config();
    let knows = |server, incarnation| {
        needs(disk.incarnation_of(me, server) >= incarnation, Missing::Incarnation(server, incarnation))
    };
    match *message {
        // Grants are not written down: a restarted grantor waits for the term on its disk instead.
        Message::Grant { view, .. } => {
            needs(disk.grant_term >= grant_term, Missing::GrantTerm(disk.grant_term))?;
            speaks_for_voter(sender, disk, view)
        }
        Message::Promise { view, .. } | Message::Accept { view, .. } => speaks_for_voter(sender, disk, view),
        Message::DiskLoss(DiskLoss::Note(incarnation) | DiskLoss::Tell { incarnation, .. }) => {
            knows(me, incarnation_in(incarnation))
        }
        Message::DiskLoss(DiskLoss::Noted(incarnation)) => knows(to, incarnation),
        Message::DiskLoss(DiskLoss::Told { incarnation, grant_term: told, .. }) => {
            needs(disk.grant_term.max(grant_term) >= told, Missing::GrantTerm(disk.grant_term))?;
            knows(to, incarnation_in(incarnation))
        }
        Message::SnapshotOffer { slot } => {
            needs(sender.snapshots.iter().any(|kept| kept.snapshot.slot == slot), Missing::Snapshot(slot))
        }
        _ => Ok(()),
    }
}

/// Checks that a voter answers in `view` from the disk that its epoch names, or from one that has recovered in that epoch.
/// *Acknowledged survives* counts on that.
fn speaks_for_voter(sender: &Node, disk: &Durable<Value>, view: View) -> Result<(), Missing> {
    // The variant's rules, so that one which changes them is shown by the harm that it does.
    let (rules, epoch) = (sender.replica.rules().0, sender.replica.epoch());
    let named = epoch.membership.incarnation(sender.replica.config().me).filter(|_| view.epoch == epoch.name);
    if named.is_none_or(|named| rules.is_named(named, disk.incarnation)) {
        return Ok(());
    }
    let recovered = !disk.recovering && rules.has_recovered(disk.attempted.epoch, epoch.name);
    needs(rules.takes_part(!recovered), Missing::Recovery(epoch.name))
}

/// The disk of a server once the records that it has asked for so far are written.
pub(super) fn flushed(node: &Node) -> Durable<Value> {
    let (mut disk, variant) = (node.durable.clone(), node.replica.rules().0);
    node.unwritten.iter().for_each(|record| disk.apply_by(&variant, record.clone()));
    disk
}

/// A message that a step sends.
#[non_exhaustive]
pub struct Sent<'a> {
    pub to: ServerId,
    pub message: &'a Message<Value>,
    /// The least that its sender's disk holds when it leaves.
    pub disk: Durable<Value>,
}

/// The messages that a step at `was` sends or holds back, including those to itself. `flush`: records become durable in a step of
/// their own.
pub fn sent<'a>(was: &Node, input: Input, local: &'a Local, flush: bool) -> Vec<Sent<'a>> {
    let (mut written, mut listed) = match input {
        // These change the disk before the handlers run.
        Input::Crash(_) | Input::Wipe | Input::Damage(_) => {
            (local.node.durable.clone(), local.node.durable.clone())
        }
        _ => (was.durable.clone(), flushed(was)),
    };
    let (variant, mut sent) = (was.replica.rules().0, Vec::new());
    for effect in &local.effects {
        match effect {
            Effect::Persist(record) => {
                listed.apply_by(&variant, record.clone());
                if !flush {
                    written.clone_from(&listed);
                }
            }
            Effect::Send { to, message, when } => {
                let disk = if *when == When::Durable { &listed } else { &written };
                sent.push(Sent { to: *to, message, disk: disk.clone() });
            }
            _ => {}
        }
    }
    sent
}

/// The first message of a step that its sender's disk does not cover, and what the disk lacks.
pub fn uncovered(was: &Node, input: Input, local: &Local, flush: bool) -> Option<(Message<Value>, Missing)> {
    let is = &local.node;
    let listed = sent(was, input, local, flush);
    let listed = listed.iter().map(|sent| (&sent.disk, sent.to, sent.message));
    let released = was.held.iter().filter(|_| input == Input::Flush);
    let mut all = listed.chain(released.map(|held| (&is.durable, held.to, &held.message)));
    all.find_map(|(disk, to, message)| Some((message.clone(), missing(is, disk, to, message)?)))
}
