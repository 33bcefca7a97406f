//! The register of Attiya, Bar-Noy and Dolev (1995), with one writer and one reader. A read asks a majority, and writes the newest
//! version back to a majority before it returns.
//!
//! `cargo run --release -p state-sets --example quorum_register -- --help`

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::error::Error;
use std::process::ExitCode;

use clap::Parser;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out, majority};

/// The writer counts its writes, and that number stands for the value.
type Version = u8;

/// A client numbers its requests, and a response repeats that number.
type Request = u8;

/// The reader reads so often, one read after the other.
const READS: usize = 2;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Message {
    Get(Request),
    Got(Request, Version),
    Put(Request, Version),
    Stored(Request),
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub struct State {
    /// What a server holds, what the writer writes, or the newest that the present read has seen.
    version: Version,
    request: Request,
    responders: BTreeSet<Id>,
    /// What the reader's reads have returned.
    results: Vec<Version>,
}

#[derive(Clone)]
pub enum Process {
    Server,
    Writer { servers: Vec<Id>, writes: Version },
    Reader { servers: Vec<Id>, writes_back: bool },
}

impl Actor for Process {
    type Msg = Message;
    type State = State;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn name(&self) -> String {
        match self {
            Self::Server => "server",
            Self::Writer { .. } => "writer",
            Self::Reader { .. } => "reader",
        }
        .into()
    }

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Server => {}
            Self::Writer { servers, .. } => out.broadcast(servers, &Message::Put(0, 1)),
            Self::Reader { servers, .. } => out.broadcast(servers, &Message::Get(0)),
        }
        State { version: matches!(self, Self::Writer { .. }).into(), ..State::default() }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, from: Id, message: Message, out: &mut Out<Self>) {
        let (request, seen) = match message {
            Message::Get(request) => return out.send(from, Message::Got(request, state.version)),
            Message::Put(request, version) => {
                if version > state.version {
                    state.to_mut().version = version;
                }
                return out.send(from, Message::Stored(request));
            }
            Message::Got(request, version) => (request, Some(version)),
            Message::Stored(request) => (request, None),
        };
        let (Self::Writer { servers, .. } | Self::Reader { servers, .. }) = self else { return };
        if request != state.request || state.responders.contains(&from) {
            return;
        }
        let state = state.to_mut();
        state.responders.insert(from);
        state.version = state.version.max(seen.unwrap_or(0));
        if state.responders.len() < majority(servers.len()) {
            return;
        }
        (state.request, state.responders) = (request + 1, BTreeSet::new());
        match *self {
            Self::Writer { writes, .. } if state.version < writes => {
                state.version += 1;
                out.broadcast(servers, &Message::Put(state.request, state.version));
            }
            Self::Reader { writes_back: true, .. } if seen.is_some() => {
                out.broadcast(servers, &Message::Put(state.request, state.version));
            }
            Self::Reader { .. } => {
                state.results.push(std::mem::take(&mut state.version));
                if state.results.len() < READS {
                    out.broadcast(servers, &Message::Get(state.request));
                }
            }
            _ => {}
        }
    }
}

/// The mistake is to return from a read without writing back, so that a later read can return an older version.
pub fn model(servers: usize, writes: Version, mistake: bool) -> ActorModel<Process, Version> {
    let ids: Vec<_> = (0..servers).map(Id::from).collect();
    ActorModel::new(writes, ())
        .actors(vec![Process::Server; servers])
        .actor(Process::Writer { servers: ids.clone(), writes })
        .actor(Process::Reader { servers: ids, writes_back: !mistake })
        .property(Expectation::Always, "reads never go back", |_, whole| {
            whole.actor_states.iter().all(|state| state.results.is_sorted())
        })
        .property(Expectation::Sometimes, "a read sees the last write", |model, whole| {
            whole.actor_states.iter().any(|state| state.results.contains(&model.cfg))
        })
}

/// Checks a register on quorums by state sets.
#[derive(Parser)]
struct Arguments {
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..))]
    servers: u8,
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..))]
    writes: Version,
    /// Return from a read without writing back
    #[arg(long)]
    mistake: bool,
    /// Then serve stateright's Explorer there, such as localhost:3000
    #[arg(long, value_name = "ADDRESS")]
    explore: Option<String>,
}

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let Arguments { servers, writes, mistake, explore } = Arguments::parse();
    let verdict = state_sets::check(model(servers.into(), writes, mistake), state_sets::Options::default())?;
    println!("{verdict}");
    let code = if verdict.has_passed() { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    if let Some(address) = explore {
        verdict
            .explore(&address)
            .map_err(|error| format!("cannot serve the Explorer at {address}: {error}"))?;
    }
    Ok(code)
}
