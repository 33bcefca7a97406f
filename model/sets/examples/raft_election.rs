//! The election of Raft (Ongaro and Ousterhout, 2014), with servers that crash and keep only their storage.
//!
//! `cargo run --release -p state-sets --example raft_election -- --help`

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::error::Error;
use std::process::ExitCode;

use clap::Parser;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out, majority, model_peers, model_timeout};

type Term = u8;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Message {
    RequestVote(Term),
    Vote(Term),
    Heartbeat(Term),
}

#[derive(Clone, Debug, PartialEq, Hash)]
enum Role {
    Follower,
    Candidate { voters: BTreeSet<Id> },
    Leader,
}

#[derive(Clone, Debug, PartialEq, Hash)]
pub struct State {
    term: Term,
    voted_for: Option<Id>,
    role: Role,
}

#[derive(Clone)]
pub struct Server {
    peers: Vec<Id>,
    stores_vote: bool,
}

impl Server {
    fn store(&self, state: &State, out: &mut Out<Self>) {
        out.save((state.term, state.voted_for.filter(|_| self.stores_vote)));
    }
}

impl Actor for Server {
    type Msg = Message;
    type State = State;
    type Timer = ();
    type Random = ();
    type Storage = (Term, Option<Id>);

    fn on_start(&self, _: Id, stored: &Option<Self::Storage>, out: &mut Out<Self>) -> State {
        out.set_timer((), model_timeout());
        let (term, voted_for) = stored.unwrap_or_default();
        State { term, voted_for, role: Role::Follower }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, (): &(), out: &mut Out<Self>) {
        out.set_timer((), model_timeout());
        if state.role != Role::Leader {
            let role = Role::Candidate { voters: [id].into() };
            *state = Cow::Owned(State { term: state.term + 1, voted_for: Some(id), role });
            self.store(state, out);
            out.broadcast(&self.peers, &Message::RequestVote(state.term));
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, from: Id, message: Message, out: &mut Out<Self>) {
        let (Message::RequestVote(term) | Message::Vote(term) | Message::Heartbeat(term)) = message;
        if term > state.term {
            *state = Cow::Owned(State { term, voted_for: None, role: Role::Follower });
            self.store(state, out);
        }
        match (message, state.role.clone()) {
            _ if term < state.term => {}
            (Message::RequestVote(_), _) if state.voted_for.is_none() => {
                state.to_mut().voted_for = Some(from);
                self.store(state, out);
                out.send(from, Message::Vote(term));
            }
            (Message::Vote(_), Role::Candidate { mut voters }) if !voters.contains(&from) => {
                voters.insert(from);
                if voters.len() < majority(self.peers.len() + 1) {
                    state.to_mut().role = Role::Candidate { voters };
                } else {
                    state.to_mut().role = Role::Leader;
                    out.broadcast(&self.peers, &Message::Heartbeat(term));
                }
            }
            (Message::Heartbeat(_), Role::Candidate { .. }) => state.to_mut().role = Role::Follower,
            _ => {}
        }
    }
}

/// The mistake is to store the term and not the vote, so that a server votes again after a crash.
pub fn model(servers: usize, terms: Term, mistake: bool) -> ActorModel<Server, Term> {
    ActorModel::new(terms, ())
        .actors((0..servers).map(|id| Server { peers: model_peers(id, servers), stores_vote: !mistake }))
        .max_crashes(1)
        .within_boundary(|&terms, whole| whole.actor_states.iter().all(|state| state.term <= terms))
        .property(Expectation::Always, "one leader in a term", |_, whole| {
            let leaders = whole.actor_states.iter().filter(|state| state.role == Role::Leader);
            leaders
                .clone()
                .all(|leader| leaders.clone().filter(|other| other.term == leader.term).count() == 1)
        })
        .property(Expectation::Sometimes, "the last term has a leader", |model, whole| {
            whole.actor_states.iter().any(|state| state.role == Role::Leader && state.term == model.cfg)
        })
}

/// Checks the election of Raft by state sets.
#[derive(Parser)]
struct Arguments {
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(2..))]
    servers: u8,
    /// The highest term
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..255))]
    terms: Term,
    /// Forget the vote in a crash
    #[arg(long)]
    mistake: bool,
    /// Then serve stateright's Explorer there, such as localhost:3000
    #[arg(long, value_name = "ADDRESS")]
    explore: Option<String>,
}

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let Arguments { servers, terms, mistake, explore } = Arguments::parse();
    let verdict = state_sets::check(model(servers.into(), terms, mistake), state_sets::Options::default())?;
    println!("{verdict}");
    let code = if verdict.has_passed() { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    if let Some(address) = explore {
        verdict
            .explore(&address)
            .map_err(|error| format!("cannot serve the Explorer at {address}: {error}"))?;
    }
    Ok(code)
}
