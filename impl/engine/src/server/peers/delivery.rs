//! How each message travels: what goes ahead of the rest, and what counts as a repetition.

use std::mem::discriminant;

use leasehold_transport::{Key, Priority};
use spec::{DiskLoss, Message, Slot, View};

use crate::handlers::payload::Payload;
use crate::wire::client_message::{Answer, Request, RequestKind, Response, SnapshotId};
use crate::wire::peer_message::PeerMessage;
use crate::wire::session::request_key;

/// A snapshot is sent in pieces that end at multiples of this.
pub(crate) const PIECE_BYTES: u64 = 16 << 10;

/// Keeps the keys of different messages apart.
#[derive(Hash)]
enum Kind {
    Proposal,
    Chosen,
    Piece,
    Forward,
    Promise,
    Told,
    Read,
    ReadAnswer,
    Response,
}

pub(crate) fn proposal_key(group: u16, view: View, slot: Slot) -> Key {
    Key::of((Kind::Proposal, group, view, slot))
}

pub(crate) fn chosen_key(group: u16, first: Slot) -> Key {
    Key::of((Kind::Chosen, group, first))
}

/// The key of the piece that holds this byte.
pub(crate) fn piece_key(group: u16, snapshot_id: SnapshotId, offset: u64) -> Key {
    Key::of((Kind::Piece, group, snapshot_id.slot, offset / PIECE_BYTES))
}

/// A read that is answered again may have another result, and either will do. Newer members are no repetition: a client is told
/// of each change once, and always under the same number.
#[inline]
pub(crate) fn response_key(group: u16, response: &Response) -> Key {
    let key = (Kind::Response, group, response.number, discriminant(&response.answer));
    match &response.answer {
        Answer::Members(members) => Key::of((key, members.epoch.name, members.addresses.len())),
        _ => Key::of(key),
    }
}

pub(crate) fn of(group: u16, message: &PeerMessage<&Message<Payload>>) -> (Priority, Option<Key>) {
    let key = match message {
        PeerMessage::Protocol(message) => return of_protocol(group, message),
        PeerMessage::SnapshotPiece(piece) => {
            return (Priority::Bulk, Some(piece_key(group, piece.snapshot_id, piece.offset)));
        }
        PeerMessage::TimeoutNow
        | PeerMessage::SnapshotRequest(_)
        | PeerMessage::Heartbeat(_)
        | PeerMessage::Paths(_)
        | PeerMessage::Settings { .. }
        | PeerMessage::LogExtent(_)
        | PeerMessage::Fenced(_)
        | PeerMessage::Announcement(_)
        | PeerMessage::Lineage(_)
        | PeerMessage::News(_)
        | PeerMessage::Request(Request { ask: RequestKind::Status | RequestKind::Members, .. })
        | PeerMessage::Response(Response { answer: Answer::Status(_) | Answer::Members(_), .. }) => {
            return (Priority::Urgent, None);
        }
        PeerMessage::StateHash(..)
        | PeerMessage::Failed(..)
        | PeerMessage::Proposals { .. }
        | PeerMessage::Votes { .. } => return (Priority::Normal, None),
        PeerMessage::Read { number, .. } => Key::of((Kind::Read, group, number)),
        PeerMessage::ReadAnswer { number, value } => {
            Key::of((Kind::ReadAnswer, group, number, value.is_some()))
        }
        PeerMessage::Request(request) => request_key(group, request.number),
        PeerMessage::Response(response) => response_key(group, response),
    };
    (Priority::Normal, Some(key))
}

pub(crate) fn of_protocol(group: u16, message: &Message<Payload>) -> (Priority, Option<Key>) {
    let key = match message {
        Message::Propose { view, slot, .. } => proposal_key(group, *view, *slot),
        Message::Accept { .. } | Message::Committed { .. } | Message::Redirect { .. } => {
            return (Priority::Normal, None);
        }
        Message::Commit { first, .. } => return (Priority::Bulk, Some(chosen_key(group, *first))),
        Message::Forward(command) => Key::of((Kind::Forward, group, command.request())),
        Message::Promise { view, above, reports, .. } if !reports.is_empty() => {
            Key::of((Kind::Promise, group, view, above))
        }
        Message::DiskLoss(DiskLoss::Told { incarnation, first, .. }) => {
            Key::of((Kind::Told, group, incarnation, first))
        }
        Message::Renew { .. }
        | Message::Grant { .. }
        | Message::Release { .. }
        | Message::PreVoteRequest { .. }
        | Message::PreVote { .. }
        | Message::Prepare { .. }
        | Message::Promise { .. }
        | Message::Reject { .. }
        | Message::CatchUp { .. }
        | Message::SnapshotOffer { .. }
        | Message::DiskLoss(_) => return (Priority::Urgent, None),
    };
    (Priority::Normal, Some(key))
}

#[cfg(test)]
mod tests {
    use spec::{Epoch, Membership, ServerId, ServerSet};

    use super::*;
    use crate::wire::members::Members;

    #[test]
    fn members_repeat_an_earlier_answer_only_if_they_tell_a_client_nothing_new() {
        let key = |name, resolved: u8, committed| {
            let membership = Membership::of((0..3).map(ServerId).collect());
            let members = Members {
                epoch: Epoch {
                    name: Slot(name),
                    membership,
                    contacts: Vec::new(),
                    removed: ServerSet::EMPTY,
                },
                addresses: (0..resolved).map(|id| (ServerId(id), ([10, 0, 0, id], 1).into())).collect(),
                committed: Slot(committed),
                server: ServerId(0),
                leader: None,
                ready: ServerSet::EMPTY,
            };
            response_key(0, &Response { number: 1, answer: Answer::Members(Box::new(members)) })
        };
        assert_eq!(key(5, 3, 8), key(5, 3, 9));
        assert_ne!(key(5, 3, 8), key(7, 3, 8));
        assert_ne!(key(5, 3, 8), key(5, 2, 8));
    }
}
