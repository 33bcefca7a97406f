//! The variants that [`Variant`](super::Variant) cannot hold, because programs match it whole. New ones go here.

use super::Description;
use super::table::BASE;

/// Makes an [`Added`] and its [`Description`] of each row.
macro_rules! table {
    ($($variant:ident { $($fields:tt)* },)*) => {
        /// One of these variants.
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
        pub(super) enum Added {
            $($variant,)*
        }

        pub(super) static TABLE: &[(Added, Description)] = &[$((Added::$variant, Description { $($fields)* }),)*];
    };
}

/// Defaults for the mistakes of earlier releases, which kept a group waiting.
const WAITED: Description = Description {
    source: "this protocol",
    falls: Some("recoverability"),
    refused: "(safe: nothing gets done)",
    ..BASE
};

/// Defaults for the mistakes of earlier releases that left a group without a leader for a term.
const UNSTABLE: Description = Description {
    source: "this protocol",
    falls: Some("stable leader"),
    refused: "(safe: it is about stability)",
    ..BASE
};

/// Defaults for the mistakes in a leader's [`ReadWindow`](spec::internal::ReadWindow).
const WINDOW: Description = Description {
    source: "no system",
    rule: "boundary: the read window",
    falls: Some("batches"),
    refused: "(not in the machine, where every read is a step)",
    ..BASE
};

table![
    DeafCandidateHears {
        name: "deaf-candidate-hears",
        deviation: "a candidate that has received one part of a promise claims for ever that it hears the \
                    acceptor, so the acceptor elects nobody else",
        rule: "says_it_hears",
        scope: "parts-duel",
        ..WAITED
    },
    RecoveryAwaitsHearsay {
        name: "recovery-awaits-hearsay",
        deviation: "a recovering server waits to learn a membership change that only its lost disk knew",
        rule: "recovery_awaits_epoch",
        scope: "lost-change",
        ..WAITED
    },
    UnknownVoterIgnored {
        name: "unknown-voter-ignored",
        deviation: "a server that missed a membership change ignores the recovery and the questions of a new \
                    voter, although only that voter knows of the change",
        rule: "asks_unknown_voter",
        scope: "lost-change",
        ..WAITED
    },
    SnapshotsForEver {
        name: "snapshots-for-ever",
        deviation: "after installing a snapshot, a recovering server waits for its timer; by then the others \
                    have compacted their logs again",
        source: "this protocol",
        rule: "asks_after_snapshot",
        scope: "lost-under-load",
        ..WAITED
    },
    ViewBelowOwnPromise {
        name: "view-below-own-promise",
        deviation: "a server that has heard of a later epoch ignores the views of its current epoch, and \
                    attempts a view below its own promise",
        rule: "view_to_exceed",
        scope: "changed-late",
        ..WAITED
    },
    PiecesAcrossEpochs {
        name: "pieces-across-epochs",
        deviation: "after a membership change, a recovering server asks for the next piece of a report \
                    before the new voters have noted its incarnation",
        source: "this protocol",
        rule: "asks_for_next_piece",
        scope: "lost-change-pieces",
        falls: Some("refinement"),
        refused: "tell.noted",
        ..BASE
    },
    ChangeForgetsDisk {
        name: "change-forgets-disk",
        deviation: "a leader that has never heard from a recovered voter names that voter's old disk in a \
                    membership change, so the voter must recover again",
        source: "this protocol",
        rule: "incarnation_to_name",
        scope: "lost-two-changes",
        ..WAITED
    },
    AttemptWhileRecovering {
        name: "attempt-while-recovering",
        deviation: "a leader that a snapshot brings into the next epoch attempts a view there, although it \
                    must recover its lost disk again",
        source: "this protocol",
        rule: "may_attempt",
        scope: "same-one-lease-snapshot-lost",
        falls: Some("refinement"),
        refused: "attempt.active",
        ..BASE
    },
    LeaseAcrossEpochs {
        name: "lease-across-epochs",
        deviation: "a new leader holds a lease before it has committed the membership change that its \
                    promises reported",
        source: "this protocol",
        rule: "lease_is_exclusive",
        scope: "shrink-rival-lease",
        falls: Some("lease exclusivity"),
        refused: "claim.current",
        ..BASE
    },
    RepairedWithoutTimer {
        name: "repaired-without-timer",
        deviation: "a sole founder whose disk lost a membership change is repaired without an election timer",
        rule: "repairs_alone",
        scope: "sole-one-damaged",
        ..WAITED
    },
    RepairNeverEnds {
        name: "repair-never-ends",
        deviation: "a server that is repaired by the change which makes it recover still counts as repairing \
                    afterwards",
        rule: "recovery_ends_repair",
        scope: "same-one-lost-damaged",
        ..WAITED
    },
    NeverAsksBack {
        name: "never-asks-back",
        deviation: "a server ignores a question from one that has committed more, although only that one \
                    knows of a membership change",
        rule: "asks_back",
        scope: "grow-one-learner",
        ..WAITED
    },
    ReporterOfAnyEpoch {
        name: "reporter-of-any-epoch",
        deviation: "a server reports to a recovery in an epoch that it does not take part in",
        source: "this protocol",
        rule: "may_report",
        scope: "same-one-lost",
        falls: Some("refinement"),
        refused: "tell.active",
        ..BASE
    },
    ReportOfAnyEpoch {
        name: "report-of-any-epoch",
        deviation: "a recovering server counts a report that may answer its question of an earlier epoch",
        source: "this protocol",
        rule: "epoch_of_recovery",
        scope: "same-one-lost",
        falls: Some("refinement"),
        refused: "tell.active",
        ..BASE
    },
    OwnTermUnreported {
        name: "own-term-unreported",
        deviation: "a report to a recovery leaves out the term of a lease that its sender has asked for",
        source: "this protocol",
        rule: "term_to_report",
        scope: "two-one-lease-lost",
        falls: Some("refinement"),
        refused: "tell.term",
        ..BASE
    },
    ReadsDropped {
        name: "reads-dropped",
        deviation: "a leader that leaves its view forgets the reads that wait, and does not refuse them",
        source: "no system",
        rule: "boundary: refusals of reads",
        scope: "two-rival-read",
        falls: Some("answers"),
        refused: "(safe: the machine owes no answers)",
        ..BASE
    },
    LatePrepareAsserted {
        name: "late-prepare-asserted",
        deviation: "an acceptor asserts that no Prepare is below its promise",
        source: "no system",
        rule: "may_promise",
        scope: "three-leaders",
        falls: Some("no panic"),
        refused: "(safe: a server that panics has only crashed)",
        ..BASE
    },
    BatchCutShort {
        name: "batch-cut-short",
        deviation: "a server takes only the first message of a batch",
        source: "no system",
        rule: "boundary: batches",
        scope: "evicted",
        falls: Some("batches"),
        refused: "(safe: the network may lose those messages too)",
        ..BASE
    },
    RequestUnderSnapshot {
        name: "request-under-snapshot",
        deviation: "a leader forgets its client's request when a snapshot covers its slot and does not tell its outcome",
        rule: "proposes_again_after_snapshot",
        scope: "evicted-lagging",
        ..WAITED
    },
    ReadsAwaitLaterSlots {
        name: "reads-await-later-slots",
        deviation: "a read waits for every slot that is chosen meanwhile, so writes can starve it",
        rule: "reads_await_later_slots",
        scope: "lease-gap",
        falls: Some("answers"),
        ..WAITED
    },
    NoPatience {
        name: "no-patience",
        deviation: "a leader counts too few renewals to a term, and leaves its view before any answer can arrive",
        source: "no system",
        rule: "renewals_per_term",
        scope: "two-rival-read",
        ..WAITED
    },
    CheckpointForgetsPromise {
        name: "checkpoint-forgets-promise",
        deviation: "a server that trims its log keeps only the promises that its votes imply",
        source: "no system",
        rule: "boundary: the records of a checkpoint",
        scope: "three-leaders",
        falls: Some("checkpoints"),
        refused: "(not in the machine, whose servers trim no log)",
        ..BASE
    },
    SecondRefusalUnseats {
        name: "second-refusal-unseats",
        deviation: "a lease holder that has moved to a higher view steps down if it is refused before that view's first grants",
        rule: "grants_bind_across_views",
        scope: "unrest",
        ..UNSTABLE
    },
    DoubtUnseats {
        name: "doubt-unseats",
        deviation: "a leader whose doubts about a clock have ended its lease steps down at the first refusal",
        rule: "grants_bind_despite_doubts",
        scope: "unrest-doubts",
        ..UNSTABLE
    },
    GrantsKept {
        name: "grants-kept",
        deviation: "a new leader that steps down for a rival releases no grants, so they shut the rival out for a term",
        rule: "releases_when_giving_way",
        scope: "unrest",
        falls: Some("grants released"),
        ..UNSTABLE
    },
    BackoffDespiteValues {
        name: "backoff-despite-values",
        deviation: "a server that is removed while it recovers waits for its longest back-off after each list of chosen values",
        source: "this protocol",
        rule: "asks_after_values",
        scope: "lost-removed",
        ..WAITED
    },
    LearntChangeOverlooked {
        name: "learnt-change-overlooked",
        deviation: "a leader that has learnt a membership change above a gap commits later slots with votes of the old members",
        source: "this protocol",
        rule: "applies_slots_learnt_ahead",
        scope: "change-gap",
        falls: Some("learnt is chosen"),
        refused: "choose.current",
        ..BASE
    },
    ChosenValuesTakeRoom {
        name: "chosen-values-take-room",
        deviation: "chosen values above a gap use up an acceptor's room for votes, so its leader waits until the gap is closed",
        source: "this protocol",
        rule: "chosen_values_take_room",
        scope: "learnt-ahead",
        falls: Some("answers"),
        ..WAITED
    },
    WindowBeforeReported {
        name: "window-before-reported",
        deviation: "a new leader lets other threads read as soon as it has a lease, before it has applied what its promises reported",
        scope: "paxos-lease-cut",
        ..WINDOW
    },
    WindowUntilGrantsEnd {
        name: "window-until-grants-end",
        deviation: "a leader lets other threads read for as long as its grants last, and not only for its lease",
        scope: "lease-gap",
        ..WINDOW
    },
    WindowOfReportedSlot {
        name: "window-of-reported-slot",
        deviation: "a leader lets other threads read a state that lacks the updates of its own view",
        scope: "lease-gap",
        ..WINDOW
    },
    LeaseReadsUnasked {
        name: "lease-reads-unasked",
        deviation: "a leader serves reads under its lease although lease reads are off, and its clock stands still",
        source: "this protocol",
        rule: "may_read_by_lease",
        scope: "any-clocks",
        falls: Some("reads"),
        refused: "(not in the machine, whose clocks keep their bound unless they are doubted)",
        ..BASE
    },
];
