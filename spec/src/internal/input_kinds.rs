//! Sorts inputs by kind and by the receiver's role. The model and the simulation both note them, so that a test can find an input which
//! only servers give.

use crate::replica::{Input, Replica, Role};
use crate::types::command::Command;
use crate::types::effect::Timer;
use crate::types::history::Slot;
use crate::types::message::{DiskLoss, Message};

/// A kind of input, and a role.
pub type InputKind = (&'static str, &'static str);

/// The kind of [`renew`](super::timeouts::renew).
pub const PATIENT_RENEWAL: InputKind = ("timer Renew, with patience", "leader");

/// The kind of an input that a server is about to take.
pub fn kind_of<V, R>(replica: &Replica<V, R>, input: &Input<V>) -> InputKind {
    let role = match replica.role {
        Role::Leading(_) => "leader",
        Role::Preparing(_) => "candidate",
        Role::Follower if replica.recovering.is_some() || replica.repairing.is_some() => "recovering",
        Role::Follower => "follower",
    };
    let kind = match input {
        Input::Receive { message: Message::Accept { slot: Slot::NONE, .. }, .. } => "Accept for no slot",
        Input::Receive { message, .. } => message_kind(message),
        Input::Timeout(Timer::Election) => "timer Election",
        Input::Timeout(Timer::Renew) => "timer Renew",
        Input::Timeout(Timer::Retry) => "timer Retry",
        Input::Timeout(Timer::Forward) => "timer Forward",
        Input::Timeout(Timer::CatchUp) => "timer CatchUp",
        Input::Submit(Command::NoOp) => "submit NoOp",
        Input::Submit(Command::Open { .. }) => "submit Open",
        Input::Submit(Command::Update(_)) => "submit Update",
        Input::Submit(Command::Change(_)) => "submit Change",
        Input::Submit(Command::Bundle(_)) => "submit Bundle",
        Input::Read(_) => "read",
        Input::Install(snapshot) if snapshot.slot > replica.applied => "install a later snapshot",
        Input::Install(_) => "install a snapshot of applied slots",
        Input::Campaign => "campaign",
        Input::Resign => "resign",
        Input::Doubt(_) => "doubt",
    };
    (kind, role)
}

/// The name of a message's variant.
pub fn message_kind<V>(message: &Message<V>) -> &'static str {
    match message {
        Message::Forward(_) => "Forward",
        Message::Redirect { .. } => "Redirect",
        Message::PreVoteRequest { .. } => "PreVoteRequest",
        Message::PreVote { .. } => "PreVote",
        Message::Prepare { .. } => "Prepare",
        Message::Promise { .. } => "Promise",
        Message::Reject { .. } => "Reject",
        Message::Propose { .. } => "Propose",
        Message::Accept { .. } => "Accept",
        Message::Commit { .. } => "Commit",
        Message::Committed { .. } => "Committed",
        Message::CatchUp { .. } => "CatchUp",
        Message::Renew { .. } => "Renew",
        Message::Grant { .. } => "Grant",
        Message::Release { .. } => "Release",
        Message::SnapshotOffer { .. } => "SnapshotOffer",
        Message::DiskLoss(DiskLoss::Note { .. }) => "Note",
        Message::DiskLoss(DiskLoss::Noted { .. }) => "Noted",
        Message::DiskLoss(DiskLoss::Tell { .. }) => "Tell",
        Message::DiskLoss(DiskLoss::Told { .. }) => "Told",
        Message::DiskLoss(DiskLoss::Lack { .. }) => "Lack",
    }
}
