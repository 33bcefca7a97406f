//! The tour: five bugs and a duel. Each stop begins with a question, and then shows the run that answers it.

use crate::scope::Scope;

/// The name of this build's rules, where a variant's name could stand.
pub(super) const CORRECT: &str = "correct";

/// A bug of the tour.
pub struct Stop {
    /// The variant that has it, by name.
    pub variant: &'static str,
    pub title: &'static str,
    /// Background; notation is explained on first use.
    pub before: &'static str,
    /// The question asked before the faulty step.
    pub question: &'static str,
    /// The reason why that step is wrong.
    pub answer: &'static str,
}

/// The bugs of the tour, in their order.
pub const STOPS: &[Stop] = &[
    Stop {
        variant: "thesis-quorum-half",
        title: "how many are enough?",
        before: "Several servers keep the same log. To lead, a server sends Prepare, and the others answer with a Promise to listen to nobody who \
            asked earlier. Each attempt is a view (a ballot): view 1.0 has number 1 and is led by server 0. 'Committed 2' says that the sender \
            knows the log up to slot 2. Here are four servers. Server 0 wants to lead, has its own promise, and is about to receive that of server 1.",
        question: "Are two of four promises enough to lead?",
        answer: "No. The other two servers can elect a second leader that has never heard of the first. Each \
                 leader then chooses its own value for the same slot. Any two quorums must share a server, \
                 so each needs more than half of the servers.",
    },
    Stop {
        variant: "lowest-view",
        title: "whose value is it?",
        before: "Propose(1.0, 3=a, …) says: the leader of view 1.0 wants the update a in slot 3. The others vote with Accept, and a majority of \
            votes chooses it for good. When a leader fails, the next one must learn what it may have done. So a Promise tells what \
            its sender has voted for: [3=a voted in 1.0] is a vote for a in slot 3, cast in view 1.0. Server 2 now wants to lead in view 3.2, has voted for b \
            itself, in view 2.1, and is about to hear of a.",
        question: "Which value must server 2 propose, a or b?",
        answer: "It must propose b. The value of the higher view may already be chosen, even if only one of its voters has \
                 answered. The older value cannot have been chosen, or the leader of the higher view would \
                 have learnt of it and proposed it again. So the highest view wins.",
    },
    Stop {
        variant: "wiped-disk",
        title: "may it vote again?",
        before: "A server keeps its promises and votes on disk, so that they survive a crash. But server 0 \
                 comes back with an empty disk, as if it were new. Server 2 asks for its promise.",
        question: "Must server 0 wait before it takes part?",
        answer: "Yes. Its vote was part of a majority that chose a value. It has forgotten that vote, so it \
                 helps to choose a different value for the same slot. It must first ask every other server \
                 what it may have promised and voted for. Only a server that has kept its disk may promise at once, \
                 because that promise reports the vote.",
    },
    Stop {
        variant: "thesis-grant-forgotten",
        title: "who promised to wait?",
        before: "Reading would be slow if the leader had to ask the others each time. So it asks for a lease: Renew(1.0 #1, L=4, …) is the first request in \
            its view, for 4 units of time. Whoever answers with a Grant elects nobody else for a little longer than that. With a majority of grants, \
            its own among them, the leader answers reads alone. Server 1 has granted the lease, and is about to crash and restart.",
        question: "May server 1 forget its grant?",
        answer: "No. It would stand for leader, or elect somebody, while the old leader still answers reads alone: clients read old data. A \
            server that restarts must wait as if it had granted a lease just now.",
    },
    Stop {
        variant: "read-by-role",
        title: "am I still the leader?",
        before: "Here nobody has a lease. Server 0 was elected first. Then server 1 was elected, committed a \
                 new value and answered its client. Server 0 knows none of this, and still believes that it \
                 leads. A client sends it a read.",
        question: "May server 0 answer at once?",
        answer: "No. The read would miss a write that has already completed. Server 0 must hold a lease, or \
                 first hear from a majority that its view is still current.",
    },
];

/// Every stop, in its order.
pub(super) fn stops() -> impl Iterator<Item = &'static Stop> {
    STOPS.iter().chain([&DUEL])
}

/// The last stop. It has no bug, and so no variant.
const DUEL: Stop = Stop {
    variant: CORRECT,
    title: "duelling leaders",
    before: "No rule is changed here, and no server fails. Server 0 leads, and has proposed a. Server 1 has missed it, and stands for a higher view. \
        Server 2 promises that view just before the proposal arrives, and so must reject the proposal. So server 0 stands again, for a view that is higher still.",
    question: "Can the two leaders keep each other from choosing anything, for ever?",
    answer: "Yes, if the timing stays this bad. Agreement is never at risk, but no deterministic protocol can also promise a decision under every \
        timing (Fischer, Lynch and Paterson). So servers wait a random time before they stand, and first ask whether others miss the leader too. \
        A server that has granted a lease helps no rival at all.",
};

/// How each step of the duel begins.
pub(super) const DUEL_STEPS: &[&str] = &[
    "a client submits a at server 0",
    "server 1 stands",
    "server 2 receives Prepare(2.1",
    "server 2 receives Propose(1.0",
    "server 0 receives Reject(1.0",
    "server 1 receives Promise(2.1",
    "a client submits b at server 1",
    "server 0 stands",
    "server 2 receives Prepare(3.0",
    "server 2 receives Propose(2.1",
    "server 1 receives Reject(2.1",
    "server 0 receives Promise(3.0",
    "server 1 stands",
    "server 2 receives Prepare(4.1",
    "server 2 receives Propose(3.0",
];

/// How many steps of the duel come before its question.
pub(super) const DUEL_TURN: usize = 5;

/// The scope of the duel.
pub(super) fn duel_scope() -> Scope {
    Scope {
        name: "duelling-leaders",
        purpose: "two servers take the leadership from each other",
        slots: 1,
        views: 4,
        views_each: 2,
        candidates: Some(2),
        begun: true,
        ..Scope::custom()
    }
}
