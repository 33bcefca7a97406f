//! Explains a refinement failure: what a step of the handlers did that the proved state machine does not allow.

use crate::refinement::{self, Guard, Outside, Refused};

/// The mistake, as a predicate whose subject is a server; `None` if nobody has put it into words.
pub fn mistake(refused: Refused) -> Option<&'static str> {
    match refused {
        crate::refinement::DISJOINT_QUORUMS => {
            Some("is elected among members whose quorums do not intersect")
        }
        Refused::Guard(Guard(action, guard)) => {
            let is_it =
                |(actions, name, _): &&(&[&str], &str, &str)| *name == guard && actions.contains(&action);
            GUARDS.iter().find(is_it).map(|(_, _, mistake)| *mistake)
        }
        Refused::Set(action, state) => {
            SETS.iter().find(|it| (it.0, it.1) == (action, state)).map(|(_, _, mistake)| *mistake)
        }
        Refused::Outside(Outside::Disk) => Some("loses or overwrites something that was durable on its disk"),
        Refused::Outside(Outside::Unwritten) => {
            Some("sends a message before the records that back it are durable")
        }
        Refused::Outside(Outside::Clock) => {
            Some("times a lease or a grant differently from how its clock advanced")
        }
    }
}

/// The mistake of `server`, with the code by which the proof and the JSON output name it.
pub fn explained(server: &str, refused: Refused) -> String {
    let mistake = mistake(refused).unwrap_or("takes a step that has no counterpart in the proof");
    let code = match refused {
        Refused::Guard(guard) => format!("guard {guard}{}", enforced_by(guard)),
        Refused::Set(..) => format!("effect '{refused}'"),
        Refused::Outside(_) => format!("assumption '{refused}'"),
    };
    format!("{server} {mistake}, which the proved state machine does not allow ({code})")
}

/// The functions of `spec` that should have prevented the step, as the machine's file names them.
fn enforced_by(Guard(action, guard): Guard) -> String {
    let files = [refinement::file(), refinement::recovery_file()];
    let actions = files.into_iter().filter_map(|file| file.action(action));
    let guard = actions.flat_map(|it| &it.guards).find(|it| it.name == guard);
    guard.map_or_else(String::new, |guard| format!(", enforced by {}", guard.doc))
}

/// An action, a part of the machine's state, and what a server does that changes it otherwise than the machine.
const SETS: &[(&str, &str, &str)] = &[
    ("attempt", "attempted", "prepares or leads a view that it has not just attempted"),
    ("promise", "report", "sends a Promise that does not match the votes and chosen values that it holds"),
    ("establish", "report", "counts or stores a promise that differs from what its parts reported"),
    ("establish", "horizon", "leads and overlooks a slot that its promises reported"),
    ("propose", "proposed", "forgets a proposal whose slot is not committed"),
    ("vote", "left", "votes in a view without also promising it"),
    ("vote", "voted", "sends an Accept without having voted in that view"),
    ("vote", "disk", "has a durable state that does not match the records that it wrote"),
    ("choose", "chosen", "notes a proposal as chosen without the votes of a phase-2 quorum"),
    ("learn", "learnt", "treats a value as chosen without having learnt it"),
    ("change", "members", "uses a set of members that differs from that of its epoch"),
    ("request", "requested", "records a lease request that differs from the one that it sent"),
    ("request", "owed", "lets a read wait for a round that was requested before the read arrived"),
    ("grant", "granted", "records a round as granted although it has not granted it in that view"),
    ("confirm", "granted", "notes a round as confirmed without the grants of a phase-2 quorum"),
    ("doubt", "doubts", "doubts a different set of clocks than it was told to"),
    ("doubt", "void", "keeps a lease or a round although it has begun or ceased to doubt a clock"),
    ("wipe", "quit", "recovers and may stand again for a view that it led with its lost disk"),
    (
        "note",
        "noted",
        "assumes that a server has noted its new incarnation, without that server's confirmation",
    ),
    ("note", "pledge", "notes a new incarnation and keeps a promise of the old one"),
    ("note", "accept", "notes a new incarnation and keeps an unused vote of the old one"),
    ("tell", "heard", "sends a Told that does not match the votes and chosen values that it holds"),
    ("tell", "shut", "sends a Told with a lower promise or grant term than it holds"),
    ("tell", "told", "treats slots as reported during its recovery although they were not"),
    ("finish", "voted", "drops a vote that was reported to its recovery"),
    ("finish", "left", "drops a view or a grant term that was reported to its recovery"),
    ("finish", "calm", "shortens its wait for the grants of its lost disk"),
];

/// The actions that have a guard, its name, and what a server does that violates it.
const GUARDS: &[(&[&str], &str, &str)] = &[
    (&["promise"], "attempted", "promises a view that its leader has not asked for"),
    (&["promise"], "whole", "promises a view of new members before it knows every slot up to the change"),
    (&["promise"], "not-left", "promises a view below one that it has already promised"),
    (&["promise"], "no-lease", "promises a view while its lease grant to another server still runs"),
    (&["promise"], "repaired", "promises a view before it knows the slots for which its disk has lost votes"),
    (&["promise", "rejoin"], "calm", "takes part again while a grant of its lost disk may still run"),
    (&["promise", "vote", "grant", "regrant"], "named", "answers for a disk that it has lost"),
    (
        &["attempt", "promise", "vote", "grant", "regrant"],
        "active",
        "takes part before it has recovered what its lost disk held",
    ),
    (&["tell"], "active", "reports to a recovery although its own disk may lack votes of that epoch"),
    (
        &["tell"],
        "noted",
        "asks for or sends a recovery's report before every other voter has noted the new incarnation",
    ),
    (&["finish", "rejoin"], "recovering", "ends a recovery without having lost its disk"),
    (&["finish", "rejoin"], "told", "ends its recovery before every other voter has reported"),
    (
        &["finish"],
        "long",
        "ends its recovery and does not wait out a lease that its lost disk may have granted",
    ),
    (&["tell"], "repaired", "reports to a recovery before it knows the slots for which it has lost votes"),
    (&["tell"], "term", "reports to a recovery a term that its own lease may outlast"),
    (&["adopt"], "proposed", "takes over a vote that nobody has reported to its recovery"),
    (&["adopt"], "higher", "replaces a vote by a reported one of no higher view"),
    (&["rejoin"], "others", "ends a recovery although its lost disk was a quorum by itself"),
    (&["rejoin"], "promised", "ends its recovery with a promise below one that was reported"),
    (&["attempt"], "voter", "stands for leader among members where it has no vote"),
    (&["promise"], "current", "promises a view at the request of a disk that it knows to be lost"),
    (&["establish"], "own", "becomes leader of a view that it has not attempted with this disk"),
    (&["establish"], "members", "becomes leader without knowing the members of its view"),
    (&["establish"], "quorum", "counts promises that do not form a phase-1 quorum for its view"),
    (&["propose"], "established", "proposes in a view for which it is not the elected leader"),
    (&["propose"], "fresh", "proposes a second time for one slot in one view"),
    (&["propose"], "unmarked", "proposes for a slot that it has already committed"),
    (&["propose"], "members", "proposes without knowing the members of its view"),
    (&["propose"], "quorum", "proposes without promises from a phase-1 quorum"),
    (&["propose"], "open", "proposes for a slot that its promises have settled"),
    (&["propose"], "value", "proposes a value other than the highest-view vote that its promises reported"),
    (&["vote"], "whole", "votes in a view of new members before it knows every slot up to the change"),
    (&["vote"], "not-left", "votes in a view below one that it has promised"),
    (&["vote"], "proposed", "votes for a value that was not proposed for that slot in that view"),
    (&["choose"], "members", "commits a value without knowing the members of its view"),
    (&["choose"], "quorum", "counts votes that do not form a phase-2 quorum for one value in its view"),
    (
        &["choose"],
        "begun",
        "uses the votes of its view to commit a slot that belongs to the previous members",
    ),
    (&["choose"], "gapless", "commits a slot while an earlier one is undecided"),
    (&["choose"], "current", "commits a slot after a membership change by the votes of the old members"),
    (&["learn"], "decided", "learns a value that is not the chosen value of its slot"),
    (&["mark"], "learnt", "announces a slot as chosen without having learnt it"),
    (&["mark"], "unrefuted", "announces a slot as chosen although its own proposal is not the chosen value"),
    (
        &["follow"],
        "voted",
        "treats its vote as chosen although it did not cast it in the view of the announcing leader",
    ),
    (
        &["follow"],
        "marked",
        "treats its vote as chosen although that view's leader has not announced the slot",
    ),
    (&["acknowledge"], "decided", "acknowledges an update that is not chosen in its slot"),
    (&["change"], "decided", "applies a membership change that is not chosen"),
    (&["change"], "current", "applies a membership change that was meant for other members"),
    (&["change"], "inside", "applies a membership change from a slot before its members took over"),
    (
        &["change"],
        "first",
        "applies a membership change although an earlier slot is undecided or changes the same members",
    ),
    (&["tick"], "forward", "sees a clock tick in which no time passes"),
    (&["request"], "established", "asks for grants in a view for which it is not the elected leader"),
    (
        &["request"],
        "latest",
        "asks for grants with a round number that is not above all earlier ones of its view",
    ),
    (&["grant", "regrant"], "requested", "grants a round that the leader has not requested"),
    (&["grant"], "joined", "grants a lease in a view that it has not promised"),
    (&["grant", "regrant"], "not-left", "sends a Grant for a view below one that it has promised"),
    (&["grant"], "long", "gives a grant that may end before the holder's lease does"),
    (&["grant"], "kept", "shortens a grant that it gave earlier"),
    (
        &["regrant"],
        "granted",
        "grants a round without extending its grant, although it has granted no later round",
    ),
    (&["hold"], "members", "takes a lease without knowing the members of its view"),
    (&["hold"], "quorum", "counts grants that do not form a phase-2 quorum for one round"),
    (&["hold"], "trusted", "takes a lease that rests on a clock that it doubts"),
    (&["claim"], "current", "holds a lease although a slot that it knows of may have changed the members"),
    (&["slip"], "doubted", "has a clock that leaves the drift bound while a lease may rest on it"),
    (&["forget"], "quit", "ends a grant early while the leader is still in that view"),
    (&["forget"], "remembered", "ends its grant because of a Release of another view"),
    (&["restart"], "joined", "restarts with a grant for a view that it has not promised"),
    (&["restart"], "not-left", "restarts with a grant for a view below the one that it has promised"),
    (&["restart"], "long", "restarts and does not wait out a lease that it may have granted"),
    (&["serve"], "held", "serves reads under a lease that no quorum granted"),
    (&["serve"], "leads", "serves reads under the lease of a view that it has left"),
    (&["serve"], "undoubted", "serves reads under a lease from before it began or ceased to doubt a clock"),
    (&["serve"], "in-time", "relies on its lease for longer than one lease term after the request"),
    (
        &["serve", "confirm"],
        "horizon",
        "serves reads before it has applied every slot that its promises reported",
    ),
    (&["serve", "confirm"], "chosen", "serves reads before it has applied every slot chosen in its view"),
    (&["serve", "confirm"], "epoch", "serves reads from a state that lies outside its view's epoch"),
    (&["confirm"], "members", "confirms a read without knowing the members of its view"),
    (
        &["confirm"],
        "quorum",
        "serves a read with neither a lease nor a quorum's confirmation after the read arrived",
    ),
];
