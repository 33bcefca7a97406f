//! Flexible Paxos (Howard, Malkhi and Spiegelman, 2016) for one value: the quorums of the two phases need only meet each other.
//!
//! `cargo run --release -p state-sets --example flexible_paxos -- --help`

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::error::Error;
use std::process::ExitCode;

use clap::Parser;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out, model_peers, model_timeout};

/// A proposer has one ballot, its id plus one. Its own value is that number too.
type Ballot = usize;
type Value = usize;
type Vote = Option<(Ballot, Value)>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Message {
    Prepare(Ballot),
    Promise(Ballot, Vote),
    Propose(Ballot, Value),
    Accept(Ballot),
}

#[derive(Clone, Debug, PartialEq, Hash)]
enum Role {
    Idle,
    Preparing { promisers: BTreeSet<Id>, highest: Vote },
    Proposing { value: Value, voters: BTreeSet<Id> },
    Decided(Value),
}

#[derive(Clone, Debug, PartialEq, Hash)]
pub struct State {
    promised: Ballot,
    vote: Vote,
    role: Role,
}

#[derive(Clone)]
pub struct Server {
    peers: Vec<Id>,
    proposes: bool,
    /// The sizes of the quorums, which count the proposer.
    promises: usize,
    votes: usize,
}

impl Actor for Server {
    type Msg = Message;
    type State = State;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        if self.proposes {
            out.set_timer((), model_timeout());
        }
        State { promised: 0, vote: None, role: Role::Idle }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, (): &(), out: &mut Out<Self>) {
        let ballot = usize::from(id) + 1;
        if ballot > state.promised {
            let role = Role::Preparing { promisers: [id].into(), highest: state.vote };
            *state = Cow::Owned(State { promised: ballot, vote: state.vote, role });
            out.broadcast(&self.peers, &Message::Prepare(ballot));
        }
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, State>, from: Id, message: Message, out: &mut Out<Self>) {
        match (message, state.role.clone()) {
            (Message::Prepare(ballot), _) if ballot > state.promised => {
                state.to_mut().promised = ballot;
                out.send(from, Message::Promise(ballot, state.vote));
            }
            (Message::Promise(ballot, vote), Role::Preparing { mut promisers, highest })
                if ballot == state.promised && !promisers.contains(&from) =>
            {
                promisers.insert(from);
                let (state, highest) = (state.to_mut(), highest.max(vote));
                if promisers.len() < self.promises {
                    state.role = Role::Preparing { promisers, highest };
                } else {
                    let value = highest.map_or(ballot, |(_, value)| value);
                    (state.vote, state.role) =
                        (Some((ballot, value)), Role::Proposing { value, voters: [id].into() });
                    out.broadcast(&self.peers, &Message::Propose(ballot, value));
                }
            }
            (Message::Propose(ballot, value), _)
                if ballot >= state.promised && state.vote != Some((ballot, value)) =>
            {
                let state = state.to_mut();
                (state.promised, state.vote) = (ballot, Some((ballot, value)));
                out.send(from, Message::Accept(ballot));
            }
            (Message::Accept(_), Role::Proposing { value, mut voters }) if !voters.contains(&from) => {
                voters.insert(from);
                state.to_mut().role = if voters.len() < self.votes {
                    Role::Proposing { value, voters }
                } else {
                    Role::Decided(value)
                };
            }
            _ => {}
        }
    }
}

/// Two votes choose a value, so all servers but one must promise. The mistake is to ask for one promise less: the quorums then add
/// up to the number of servers, and need not meet.
pub fn model(servers: usize, proposers: usize, mistake: bool) -> ActorModel<Server> {
    let (promises, votes) = (servers - 1 - usize::from(mistake), 2);
    let server = |id| Server { peers: model_peers(id, servers), proposes: id < proposers, promises, votes };
    ActorModel::new((), ())
        .actors((0..servers).map(server))
        .property(Expectation::Always, "agreement", |_, whole| {
            let mut values = whole.actor_states.iter().filter_map(|state| decided(state));
            values.next().is_none_or(|first| values.all(|value| value == first))
        })
        .property(Expectation::Sometimes, "a value is chosen", |_, whole| {
            whole.actor_states.iter().any(|state| decided(state).is_some())
        })
}

fn decided(state: &State) -> Option<Value> {
    if let Role::Decided(value) = state.role { Some(value) } else { None }
}

/// Checks Flexible Paxos by state sets.
#[derive(Parser)]
struct Arguments {
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u8).range(4..))]
    servers: u8,
    /// How many of the servers propose, each with one ballot
    #[arg(long, default_value_t = 3)]
    proposers: usize,
    /// Use quorums that need not meet
    #[arg(long)]
    mistake: bool,
    /// Then serve stateright's Explorer there, such as localhost:3000
    #[arg(long, value_name = "ADDRESS")]
    explore: Option<String>,
}

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let Arguments { servers, proposers, mistake, explore } = Arguments::parse();
    let verdict =
        state_sets::check(model(servers.into(), proposers, mistake), state_sets::Options::default())?;
    println!("{verdict}");
    let code = if verdict.has_passed() { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    if let Some(address) = explore {
        verdict
            .explore(&address)
            .map_err(|error| format!("cannot serve the Explorer at {address}: {error}"))?;
    }
    Ok(code)
}
