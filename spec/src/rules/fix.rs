//! The corrections of the handlers that have no method of [`Rules`](super::Rules) to themselves.

/// A correction of the handlers, which the traces of earlier releases [lack](super::Rules::lacks).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fix {
    /// A confirmed read that waits for slots asks for no further round. A leader that is a quorum alone would grant each at once.
    ConfirmedReadAsksNoRound,
    /// A server that lacks an epoch asks each leader or candidate of a later epoch for that, and not only the one of the highest view.
    EachLaterLeaderIsAsked,
    /// An acceptor without room for a proposal first learns what that proposal marks as chosen.
    CommitMarkMakesRoom,
}
