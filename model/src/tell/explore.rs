//! `explore`: two pages on which a person steps through a scope. Ours is in [`page`] and has a [`server`]; stateright's Explorer is
//! here, behind it.
//!
//! stateright's page shows a property as holding unless its own search has found a violation, and that search only starts when
//! the user clicks *Run to completion*. Its responses are therefore rewritten here: each state is checked individually, and the
//! page shows which properties it breaks, and why. It never claims that a property holds; that is left to the exhaustive `check`.

pub mod meant;
pub mod page;
pub mod server;
mod table;
mod walk;

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use stateright::{Model, Path, Property};

use crate::scope::{Reductions, Scope};
use crate::search::{self, Progress, Request};
use crate::state::State;
use crate::system::properties::PROPERTIES;
use crate::system::{Action, System};
use crate::tell::explore::walk::link;
use crate::tell::html::escaped;
use crate::tell::replay::{Run, replay};
use crate::tell::report::sentence;
use crate::tell::saved::Saved;
use crate::tell::why::{Steps, why};
use crate::tell::{diagram, words};
use crate::variants::Variant;

/// Adapts a system to stateright, for its Explorer and for its search, which the tests compare with ours.
pub struct Explored(pub System);

impl Model for Explored {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.0.initial_state()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(self.0.actions(state));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.0.next_state(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        /// The condition of the property at `8 * ROW + PLACE`. stateright takes plain functions, which cannot capture an index.
        fn holds<const ROW: usize, const PLACE: usize>(explored: &Explored, state: &State) -> bool {
            explored.0.holds(8 * ROW + PLACE, state)
        }
        fn row<const ROW: usize>() -> [fn(&Explored, &State) -> bool; 8] {
            [
                holds::<ROW, 0>,
                holds::<ROW, 1>,
                holds::<ROW, 2>,
                holds::<ROW, 3>,
                holds::<ROW, 4>,
                holds::<ROW, 5>,
                holds::<ROW, 6>,
                holds::<ROW, 7>,
            ]
        }
        // A search tracks properties in the bits of one word, so this is the maximum.
        let conditions =
            [row::<0>(), row::<1>(), row::<2>(), row::<3>(), row::<4>(), row::<5>(), row::<6>(), row::<7>()];
        let looked_for = PROPERTIES.iter().zip(conditions.into_iter().flatten()).enumerate();
        let looked_for = looked_for.filter(|(at, _)| self.0.looked_for() & (1 << at) != 0);
        looked_for.map(|(_, (rule, holds))| Property::always(rule.name, holds)).collect()
    }

    fn format_action(&self, action: &Action) -> String {
        words::action(*action)
    }

    fn format_step(&self, state: &State, action: Action) -> Option<String> {
        let next = self.next_state(state, action)?;
        Some(words::step(&self.0, state, action, &next).join("\n"))
    }

    fn as_svg(&self, path: Path<State, Action>) -> Option<String> {
        Some(diagram::svg(&self.0, &path.into_vec()))
    }
}

/// Why the Explorer could not be opened.
#[derive(Debug)]
pub enum Error {
    /// The address cannot be listened on.
    Address(SocketAddr, std::io::Error),
    /// The variant breaks nothing in this scope.
    Survived,
}

impl std::fmt::Display for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Address(address, error) => {
                write!(f, "cannot listen on {address}: {error}; choose another with --address")
            }
            Self::Survived => {
                write!(f, "the variant breaks nothing in this scope, so there is no counterexample to show")
            }
        }
    }
}

impl std::error::Error for Error {}

/// Searches a scope for a variant's counterexample, and replays it in `system`.
///
/// # Errors
/// If the variant survives.
pub fn counterexample(
    (scope, variant, reductions): (&Scope, Variant, Reductions),
    property: &str,
    system: &System,
) -> Result<Run, Error> {
    let request = Request { reductions, ..Request::new(vec![scope.clone()], variant, 1) };
    let mut outcomes = search::run(&request, &Progress::new(1)).into_iter();
    let mut verdicts = outcomes.next().into_iter().flat_map(|outcome| outcome.verdicts);
    let verdict = verdicts.find(|verdict| verdict.name == property);
    let found = verdict.and_then(|verdict| verdict.counterexample).ok_or(Error::Survived)?;
    Ok(replay(system, &Saved::new((scope, variant, reductions), &found)).run)
}

/// Binds the address for the pages; early connections wait.
///
/// # Errors
/// If the address cannot be listened on.
pub fn listen(address: SocketAddr) -> Result<TcpListener, Error> {
    TcpListener::bind(address).map_err(|error| Error::Address(address, error))
}

/// The run for a stateright path: the index of the initial state, then each action's index among those offered. As in the
/// Explorer, an action that the model ignores leaves the state unchanged; an invalid path shows no steps on the page.
fn run_of(system: &System, path: &str) -> Run {
    let mut state = system.initial_state();
    let mut run = Run::new();
    for place in path.split('/').skip(1) {
        let actions = system.actions(&state);
        let Some(&action) = place.parse().ok().and_then(|place: usize| actions.get(place)) else { break };
        run.push((state, Some(action)));
        state = system.next_state(&state, action).unwrap_or(state);
    }
    run.push((state, None));
    run
}

/// stateright's own server of a scope.
pub struct Behind {
    address: SocketAddr,
    /// The properties that the counterexample breaks.
    opened: Vec<Value>,
}

impl Behind {
    /// Starts the server. stateright searches `searched`; the identical `judge` checks states. `run` is the counterexample.
    ///
    /// # Errors
    /// If no address can be bound.
    fn start(searched: System, judge: &System, run: &Steps) -> Result<Self, Error> {
        let address = spare()?;
        let explorer = thread::spawn(move || drop(Explored(searched).checker().serve(address)));
        while let Err(error) = TcpStream::connect(address) {
            if explorer.is_finished() {
                return Err(Error::Address(address, error));
            }
            thread::sleep(Duration::from_millis(5));
        }
        let path = format!("0/{}", link(judge, run).replace('.', "/"));
        Ok(Self { address, opened: properties(&broken(judge, run), path.trim_end_matches('/')) })
    }

    /// Proxies a request. Returns the status and the body, rewritten to list only broken properties.
    fn ask(&self, judge: &System, method: &str, url: &str) -> std::io::Result<(u16, Vec<u8>)> {
        let (status, body) = ask(self.address, method, url)?;
        let body = match serde_json::from_slice(&body) {
            Ok(view) => told(judge, &self.opened, url, view).to_string().into(),
            Err(_) => body,
        };
        Ok((status, body))
    }
}

/// An address for stateright's own server, which cannot choose one.
fn spare() -> Result<SocketAddr, Error> {
    let any = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    listen(any)?.local_addr().map_err(|error| Error::Address(any, error))
}

/// Sends a request to stateright's server. Returns the status and the body.
fn ask(server: SocketAddr, method: &str, url: &str) -> std::io::Result<(u16, Vec<u8>)> {
    let mut stream = TcpStream::connect(server)?;
    // In HTTP/1.0 the response ends when the connection closes.
    write!(stream, "{method} {url} HTTP/1.0\r\n\r\n")?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer)?;
    let head = answer.windows(4).position(|end| end == b"\r\n\r\n").ok_or(ErrorKind::UnexpectedEof)?;
    let body = answer.split_off(head + 4);
    let status = String::from_utf8_lossy(&answer).split(' ').nth(1).and_then(|status| status.parse().ok());
    Ok((status.ok_or(ErrorKind::InvalidData)?, body))
}

/// Rewrites a response from stateright's server to list only broken properties.
fn told(judge: &System, opened: &[Value], url: &str, mut view: Value) -> Value {
    if let Some(path) = url.strip_prefix("/.states") {
        for step in view.as_array_mut().into_iter().flatten() {
            let path = format!("{path}/{}", step["actionIndex"]);
            let path = path.trim_start_matches('/');
            let run = run_of(judge, path);
            let broken = broken(judge, &run);
            step["properties"] = properties(&broken, path).into();
            if let Some(svg) = step["svg"].as_str() {
                step["svg"] = (reasons(judge, &broken, &run) + svg).into();
            }
        }
    } else if let Some(Value::Array(found)) = view.get_mut("properties") {
        // The counterexample that was opened, and what the search has found besides.
        found.retain(|one| !one[2].is_null() && opened.iter().all(|known| known[1] != one[1]));
        found.extend_from_slice(opened);
    }
    view
}

/// The properties that the last state of a run breaks.
fn broken(system: &System, run: &Steps) -> Vec<&'static str> {
    let Some((state, _)) = run.last() else { return Vec::new() };
    let looked_for = (0..PROPERTIES.len()).filter(|&at| system.looked_for() & (1 << at) != 0);
    looked_for.filter(|&at| !system.holds(at, state)).map(|at| PROPERTIES[at].name).collect()
}

/// Broken properties in the page's format, with the path to a violating state.
fn properties(broken: &[&str], path: &str) -> Vec<Value> {
    broken.iter().map(|name| json!(["Always", name, path])).collect()
}

/// The explanations shown above a state's diagram.
fn reasons(system: &System, broken: &[&str], run: &Steps) -> String {
    let reason = |name: &&str| {
        let why = escaped(&sentence(&why(system, name, run)));
        format!("<p>⚠️ Broken in this state: <b>{name}</b>. {why}</p>")
    };
    broken.iter().map(reason).collect()
}
