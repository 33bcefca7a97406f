//! Invariants of your own, each checked and answered with a trace: `cargo run -p model --example ask`.

use std::collections::BTreeMap;

use model::ask::{Ask, State, Unanswered};
use model::scope::Scope;
use model::search::Engine;
use model::tell::report::headed_run;
use spec::{Message, Role};

fn leaders(state: State<'_>) -> usize {
    state.servers().iter().filter(|server| matches!(server.replica.role(), Role::Leading(_))).count()
}

fn main() -> Result<(), Unanswered> {
    // Three servers and two views. `model::scope::named` has the scopes of `check`.
    let ask = Ask::new(&Scope { slots: 1, updates: 1, ..Scope::custom() });

    // False in Paxos: a leader need not know that it was replaced.
    if let Some(run) = ask.always("at most one leader", |state| leaders(state) <= 1)?.run {
        println!("{}", headed_run("Two servers take themselves for the leader", &run));
    }

    let unnoticed = ask.sometimes("chosen, and nobody knows", |state| {
        !state.ghost().chosen.is_empty() && state.servers().iter().all(|server| server.applied.is_empty())
    })?;
    if let Some(run) = unnoticed.run {
        println!("{}", headed_run("A value is chosen that nobody has applied", &run));
    }

    // Of one step at one server.
    let answer = ask.every_step("a promise never falls", |step| {
        step.before().durable.promised <= step.after().durable.promised
    })?;
    println!("A promise never falls: {}", answer.holds);

    // Of all messages that were sent, as in Lamport's Paxos.tla. Such a search needs a smaller scope.
    let two_servers = Ask::new(&Scope { servers: 2, slots: 1, ..Scope::custom() });
    let answer = two_servers.always_with_messages("one proposal in a view", |_, sent| {
        let mut proposed = BTreeMap::new();
        sent.iter().all(|envelope| match &envelope.message {
            Message::Propose { view, slot, command, .. } => {
                *proposed.entry((view, slot)).or_insert(command) == command
            }
            _ => true,
        })
    })?;
    println!("No two proposals for a slot in a view differ: {}", answer.holds);

    let answer = ask.engine(Engine::StaterightSets).always("applied is chosen", |state| {
        let mut applied = state.servers().iter().flat_map(|server| &server.applied);
        applied.all(|(slot, _)| state.ghost().chosen.contains_key(slot))
    })?;
    println!("Servers apply only slots that are chosen: {}", answer.holds);
    Ok(())
}
