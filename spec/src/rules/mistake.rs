//! The mistakes that the handlers can be told to make.

/// A mistake that a release of the handlers has made. The model's variants show the harm, and the traces of those releases are
/// replayed with their mistakes. The correct rules [have](super::Rules::has) none.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mistake {
    /// A Prepare that a timer repeats says that its candidate hears the acceptor, because a part of that acceptor's promise arrived
    /// earlier. The candidate may have gone deaf since, and its timer keeps the acceptor from electing another for ever.
    DeafCandidateHears,
    /// A server's next attempt exceeds only the highest view that it has seen, although that view is of a later epoch. Such a view says
    /// nothing about the numbers in use here, and an attempt below the server's own promise is refused for ever.
    ViewBelowOwnPromise,
    /// A recovery waits for a later epoch that somebody has only heard of, and has promised no view in. Hearsay may be all that is left
    /// of that epoch: then the change must be chosen once more, which can take the recovering server's vote.
    RecoveryAwaitsHearsay,
    /// A server asks for no chosen values when a voter that it has never known asks it to note a new disk. That voter recovers in an
    /// epoch which this server has missed, may be the last to know of the epoch, and stands for no election that would tell.
    UnknownVoterIgnored,
    /// A recovering server that has installed a snapshot waits for its timer before it asks for the next slots. By then a busy source
    /// has trimmed those slots too, and offers the next snapshot.
    SnapshotsForEver,
    /// A recovering server asks for the next piece of a report although this piece has ended its epoch. The recovery must begin anew,
    /// and nobody may be asked to report before the new voters have noted the new disk (K2).
    PiecesAcrossEpochs,
    /// A server with a damaged disk does not count as repairing while it knows of no other server. The disk may have lost the change
    /// that added the others, and only the end of a repair starts the election timer.
    RepairedWithoutTimer,
    /// The end of a recovery does not end a repair, although nothing is lacking any more. The server goes on asking until the next slot
    /// is committed.
    RepairNeverEnds,
    /// A server asks for nothing in return when it is asked by one that has committed more. The asker may be the last to know of a
    /// change, and a learner or a damaged server stands for no election that would tell.
    NeverAsksBack,
    /// A leader that installs a snapshot does not propose the waiting requests of its clients again. The snapshot may cover their slots
    /// without telling their outcomes, and a client that asks again is taken to wait already.
    RequestUnderSnapshot,
    /// A read also waits for slots that the leader has chosen beyond a gap. Nobody can have applied those slots, and while votes arrive
    /// out of order there are always more.
    ReadsAwaitLaterSlots,
    /// A leader whose commit has closed a gap commits more slots before it applies the values that it had learnt above the gap. One of
    /// those values may be a membership change, after which the votes of the leader's view are void (E3).
    LearntChangeOverlooked,
    /// A recovering server waits for its longest back-off after each list of chosen values. If it was removed meanwhile, nobody reports
    /// to it, and it learns of its removal only by such lists.
    BackoffDespiteValues,
    /// Chosen values above a gap use up an acceptor's limited room for votes. A server that waits for a snapshot may learn all later
    /// values first, and its leader may need its votes meanwhile.
    ChosenValuesTakeRoom,
    /// A leader that has moved to a higher view takes its quorum to be unbound until that view has a lease, so a second refusal unseats
    /// the leader. But a grant binds to a server, whichever view that server leads (J4).
    SecondRefusalUnseats,
    /// A leader takes its quorum to be unbound while doubts about clocks leave it without a lease. The grantors know nothing of the
    /// doubts, and elect nobody in the leader's place.
    DoubtUnseats,
    /// A server that steps down for a higher view releases no grants. The grants shut its rival out for a whole term, in which nobody
    /// leads.
    GrantsKept,
    /// A confirmed read that waits for slots asks for further rounds. A leader that is a quorum alone grants each round at once, for ever.
    ConfirmedReadAsksAgain,
    /// A server that lacks an epoch asks only the leader or candidate of the highest view for that epoch, who may be gone.
    LowerLeaderNotAsked,
    /// An acceptor without room for a proposal ignores that proposal's commit mark, which would make room.
    MarkMakesNoRoom,
}
