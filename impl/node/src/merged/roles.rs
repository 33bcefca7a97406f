//! Which servers execute. A member counts as an executor until it says that it is none, by a [`Note`] in the first group's log.
//!
//! Notes are no part of the replicated state. So a server that may have missed some greets, and the others answer.

use leasehold_engine::wire::client_message::GROUP;
use spec::{ServerId, ServerSet};

use super::entry::{Entry, Note, Version, encode};
use super::request::{Groups, Request};

/// What the first group's entries have said, beside changing its stream.
#[derive(Default)]
pub(super) struct Inbox {
    orderers: ServerSet,
    /// The servers that have greeted since the last look.
    greeters: ServerSet,
    has_gap: bool,
    /// How many updates the fastest executor has said that it has applied.
    pub(super) furthest: u64,
    /// If an executor has asked for a shared snapshot: [how far the latest one was](super::stream::Stream::covered_bytes) at that time.
    pub(super) wants_snapshot_after: Option<u64>,
}

impl Inbox {
    pub(super) fn push(&mut self, entry: &Entry, covered_bytes: u64) {
        match *entry {
            Entry::Note(Note { server, version, greets, .. }) => {
                match version {
                    Some(_) => self.orderers.remove(server),
                    None => self.orderers.insert(server),
                }
                if greets {
                    self.greeters.insert(server);
                }
            }
            Entry::Audit(entry) => self.furthest = self.furthest.max(entry.point.0),
            Entry::SnapshotWanted => self.wants_snapshot_after = Some(covered_bytes),
            _ => {}
        }
    }

    pub(super) fn note_gap(&mut self) {
        self.has_gap = true;
    }
}

pub(super) struct Roles {
    me: ServerId,
    /// As at the start; none if this server only orders.
    version: Option<Version>,
    /// The first group's members that execute.
    pub(super) executors: ServerSet,
    must_greet: bool,
    must_answer: bool,
    request: Request,
}

impl Roles {
    pub(super) fn new(me: ServerId, version: Option<Version>) -> Self {
        let executors = ServerSet::EMPTY;
        Self { me, version, executors, must_greet: true, must_answer: false, request: Request::Idle }
    }

    /// Reads the new notes, and writes the next. Call it with each tick.
    pub(super) fn tick(&mut self, server: &mut dyn Groups, inbox: &mut Inbox) {
        // An old note of this server may be of a start in the other role.
        match self.version {
            Some(_) => inbox.orderers.remove(self.me),
            None => inbox.orderers.insert(self.me),
        }
        let Some(members) = server.servers_of(GROUP) else { return self.executors.insert(self.me) };
        self.executors = members.without(inbox.orderers);
        let is_greeted = std::mem::take(&mut inbox.greeters).iter().any(|it| it != self.me);
        self.must_greet |=
            std::mem::take(&mut inbox.has_gap) | matches!(self.request.take_result(), Some(Err(_)));
        self.must_answer |= is_greeted;
        if self.request.is_idle() && members.contains(self.me) && (self.must_greet || self.must_answer) {
            let note = Note { server: self.me, version: self.version, greets: self.must_greet, hash: None };
            (self.must_greet, self.must_answer) = (false, false);
            self.request = Request::propose(server, GROUP, encode(&Entry::Note(note)));
        }
    }
}
