//! Questions of your own about the protocol, answered with runs: `cargo run -p model --example ask`.

use model::ask::{Ask, State, Unanswered};
use model::scope::Scope;
use model::search::Engine;
use model::tell::report::headed_run;
use spec::Role;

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

    let answer = ask.engine(Engine::StaterightSets).always("applied is chosen", |state| {
        let mut applied = state.servers().iter().flat_map(|server| &server.applied);
        applied.all(|(slot, _)| state.ghost().chosen.contains_key(slot))
    })?;
    println!("Servers apply only slots that are chosen: {}", answer.holds);
    Ok(())
}
