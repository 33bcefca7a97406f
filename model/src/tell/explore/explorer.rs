//! stateright's Explorer, behind a proxy that makes its page tell the truth about one state and about all.
//!
//! The Explorer calls a property safe in a state unless its own search has found a violation on that path. So here each state is
//! checked by itself, and the page lists what it breaks, and why. The Explorer's search rebuilds the path to every state that it
//! visits, which is too slow for a whole scope. So *Run to completion* starts stateright's breadth-first checker instead, and a
//! property is shown as holding only when that has visited every state.

use std::fmt::Debug;
use std::hash::{BuildHasher, Hash, RandomState};
use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Once, OnceLock};
use std::thread;
use std::time::Duration;

use model_checker::internal::is_skipped;
use serde_json::{Value, json};
use stateright::Model;

use super::system::HAS_LOOPBACK_NETWORK;
use super::walk::link;
use super::{Error, broken, listen, narrated};
use crate::search::{self, Engine, Outcome, Progress, Request};
use crate::system::properties::{PROPERTIES, can_fail};
use crate::system::{Action, System};
use crate::tell::html::escaped;
use crate::tell::replay::Run;
use crate::tell::report::sentence;
use crate::tell::why::{Steps, why};
use crate::tell::{itf, notation, violations};
use crate::variants::Description;

/// The memory that *Run to completion* may take.
const MEMORY_BYTES_MAX: usize = 4 << 30;

/// Replacements in the Explorer's page. Its list of steps begins with two entries that are not steps, so the list is
/// renumbered to match our explanations. The diagram shrinks to fit beside the list.
const LAYOUT: (&str, &str) = (
    r#"<ol class="path-list""#,
    r#"<style>
.path-list li:first-child { list-style: none }
.main-flex-right { min-width: 0; flex-grow: 4 }
svg.diagram { max-width: 100%; height: auto }
a.is-ignored:after { content: none }
.told { font-family: sans-serif; white-space: pre-wrap; margin: 0 0 0.6em }
.told ul { margin: 0.2em 0 }
</style><ol start="-1" class="path-list""#,
);

/// The Explorer says this of every action without a next state. Each is given its true reason instead.
const IGNORED: (&str, &str) = ("Action ignored by model", "The search does not follow this step");

/// The Explorer says this of every property without a verdict, also while no search runs.
const SEARCHING: (&str, &str) = ("🔎 Searching: ", "No verdict yet: ");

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
    completion: Arc<Completion>,
}

/// The search behind *Run to completion*.
struct Completion {
    request: Request,
    started: Once,
    progress: Progress,
    outcome: OnceLock<Outcome>,
}

impl Behind {
    /// Starts the server for the one scope of `request`, whose states `judge` checks. `run` is the counterexample.
    ///
    /// # Errors
    /// If no address can be bound.
    pub(super) fn start(request: Request, judge: &System, run: &Steps) -> Result<Self, Error> {
        let address =
            start(narrated(System::new(&request.scopes[0], request.variant, request.reductions).into()))?;
        let request = Request { all: true, memory_bytes: Some(MEMORY_BYTES_MAX), ..request };
        let completion = Completion {
            request,
            started: Once::new(),
            progress: Progress::new(1),
            outcome: OnceLock::new(),
        };
        let opened = properties(&broken(judge, run), &path(judge, run));
        Ok(Self { address, opened, completion: Arc::new(completion) })
    }

    /// Proxies a request. Returns the status and the body.
    pub(super) fn ask(&self, judge: &System, method: &str, url: &str) -> std::io::Result<(u16, Vec<u8>)> {
        if (method, url) == ("POST", "/.runtocompletion") {
            self.run_to_completion();
            return Ok((200, Vec::new()));
        }
        let (status, body) = ask(self.address, method, url)?;
        let body = match (serde_json::from_slice(&body), url.strip_prefix("/.states")) {
            (Ok(steps), Some(path)) => checked_steps(judge, path, steps).to_string().into(),
            (Ok(view), None) => self.status(judge, view).to_string().into(),
            (Err(_), _) if url == "/" => laid_out(&body),
            (Err(_), _) if url == "/app.js" => {
                String::from_utf8_lossy(&body).replace(SEARCHING.0, SEARCHING.1).into()
            }
            (Err(_), _) => body,
        };
        Ok((status, body))
    }

    fn run_to_completion(&self) {
        let completion = Arc::clone(&self.completion);
        self.completion.started.call_once(|| {
            thread::spawn(move || {
                let Completion { request, progress, outcome, .. } = &*completion;
                outcome.get_or_init(|| search::explore_by(Engine::Stateright.into(), request, 0, progress));
            });
        });
    }

    /// The Explorer's status, with the counts and verdicts of *Run to completion*.
    fn status(&self, judge: &System, mut view: Value) -> Value {
        let Completion { started, progress, outcome, .. } = &*self.completion;
        let (outcome, counters) = (outcome.get(), &progress.searches[0]);
        let variant = judge.followed().map_or("this build's rules", |variant| variant.name);
        view["model"] = format!("PaxosModel ({variant}, scope {})", judge.scope.name).into();
        view["done"] = outcome.is_some_and(Outcome::complete).into();
        view["recent_path"] = match outcome.and_then(|outcome| outcome.incomplete) {
            Some(reason) => format!("Not complete: {reason}").into(),
            None if started.is_completed() => "Searching …".into(),
            None => "No search yet: click Run to completion".into(),
        };
        if let Some(outcome) = outcome {
            view["state_count"] = outcome.transitions.into();
            view["unique_state_count"] = outcome.distinct.into();
            view["max_depth"] = outcome.depth.into();
        } else if started.is_completed() {
            view["state_count"] = counters.transitions.load(Ordering::Relaxed).into();
            view["unique_state_count"] = counters.distinct.load(Ordering::Relaxed).into();
        }

        let mut listed = self.opened.clone();
        let is_new =
            |listed: &[Value], name: &str| listed.iter().all(|known| known[1] != violations::called(name));
        for found in outcome.iter().flat_map(|it| &it.verdicts).filter_map(|it| it.counterexample.as_ref()) {
            if is_new(&listed, found.property) {
                listed.extend(properties(&[found.property], &path(&found.system, &found.path)));
            }
        }
        // The search of a variant ends at its violation, and so says nothing of the other properties.
        if listed.is_empty() || judge.followed().is_none_or(|variant| variant.falls.is_none()) {
            let tested = PROPERTIES.iter().filter(|property| {
                can_fail(property.name, &judge.scope) && !is_skipped(&judge.scope, property.name)
            });
            // Harm ends the check of progress, which then has no verdict.
            let has_verdict = |name| {
                outcome.is_none_or(|outcome| outcome.verdicts.iter().any(|verdict| verdict.name == name))
            };
            let open: Vec<_> = tested
                .filter(|property| is_new(&listed, property.name) && has_verdict(property.name))
                .collect();
            listed.extend(
                open.into_iter().map(|property| json!(["Always", violations::called(property.name), null])),
            );
        }
        view["properties"] = listed.into();
        view
    }
}

/// A run as stateright's path.
fn path(system: &System, run: &Steps) -> String {
    format!("0/{}", link(system, run).replace('.', "/")).trim_end_matches('/').into()
}

/// Starts stateright's own server of a model, and returns its address.
pub(super) fn start<M>(model: M) -> Result<SocketAddr, Error>
where
    M: Model<
            Action: Debug + Send + Sync + Clone + PartialEq,
            State: Debug + Hash + Send + Sync + Clone + PartialEq,
        > + Send
        + Sync
        + 'static,
{
    let address = spare()?;
    let explorer = thread::spawn(move || drop(model.checker().serve(address)));
    while let Err(error) = TcpStream::connect(address) {
        if explorer.is_finished() {
            return Err(Error::Address(address, error));
        }
        thread::sleep(Duration::from_millis(5));
    }
    Ok(address)
}

/// The Explorer's page, with our replacements.
pub(super) fn laid_out(page: &[u8]) -> Vec<u8> {
    String::from_utf8_lossy(page).replace(LAYOUT.0, LAYOUT.1).replace(IGNORED.0, IGNORED.1).into()
}

/// An address for stateright's own server, which cannot choose one. That server checks no header, so its address is a random one of
/// the loopback network, which no other site can guess.
fn spare() -> Result<SocketAddr, Error> {
    let [first, second, third, ..] = RandomState::new().hash_one(()).to_le_bytes();
    let hidden = Ipv4Addr::new(127, first.clamp(1, 254), second, third);
    let any = SocketAddr::from((if HAS_LOOPBACK_NETWORK { hidden } else { Ipv4Addr::LOCALHOST }, 0));
    listen(any)?.local_addr().map_err(|error| Error::Address(any, error))
}

/// Sends a request to stateright's server. Returns the status and the body.
pub(super) fn ask(server: SocketAddr, method: &str, url: &str) -> std::io::Result<(u16, Vec<u8>)> {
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

/// The steps that are offered after `path`, each with the properties that it breaks.
fn checked_steps(judge: &System, path: &str, mut steps: Value) -> Value {
    for step in steps.as_array_mut().into_iter().flatten() {
        let path = format!("{path}/{}", step["actionIndex"]);
        let path = path.trim_start_matches('/');
        let run = run_of(judge, path);
        let broken = broken(judge, &run);
        step["properties"] = properties(&broken, path).into();
        if let Some(svg) = step["svg"].as_str() {
            step["svg"] = explained(judge, &broken, &run, svg).into();
        }
        match (&run[..], step["action"].as_str()) {
            ([.., (last, _)], _) if step.get("state").is_some() => {
                step["state"] = itf::complete(judge, last).into();
            }
            ([.., (before, Some(action)), _], Some(words)) => {
                let is_beyond = matches!(*action, Action::At(server, input) if judge.local(before, server, input).outside);
                let reason = if is_beyond { "leads beyond the scope's bounds" } else { "changes nothing" };
                step["action"] = format!("{words} ({reason})").into();
            }
            _ => {}
        }
    }
    steps
}

/// Broken properties in the page's format, with the path to a violating state.
fn properties(broken: &[&str], path: &str) -> Vec<Value> {
    broken.iter().map(|name| json!(["Always", violations::called(name), path])).collect()
}

/// A state's diagram, below what it breaks and the key to the notation. The long account of a failure of progress comes last.
fn explained(system: &System, broken: &[&str], run: &Steps, svg: &str) -> String {
    let paragraph = |html: &str| format!("<p class='told'>{html}</p>");
    let (mut above, mut below) = (String::new(), String::new());
    if let Some(Description { name, deviation, rule, .. }) = system.followed() {
        above += &paragraph(&escaped(&format!("Variant {name}: {deviation}. What it changes: {rule}.")));
    }
    for name in broken {
        let why = escaped(&sentence(&why(system, name, run)));
        let (first, rest) = why.split_once('\n').unwrap_or((&why, ""));
        let is_ahead = run.last().is_some_and(|(last, _)| violations::is_ahead(system, name, last));
        let place = if is_ahead { "in a run from this state" } else { "in this state" };
        above += &paragraph(&format!("⚠️ Broken {place}: <b>{}</b>. {first}", violations::called(name)));
        below += &paragraph(rest);
    }
    let scope = notation::as_started(system);
    let notes = [format!("Bounds: {}.", scope.bounds())].into_iter().chain(notation::key(&scope, svg));
    let key: String = notes.map(|note| format!("<li>{}</li>", escaped(&note))).collect();
    format!(
        "{above}<details class='told'><summary>How the run starts, and how to read it</summary><ul>{key}</ul></details>{svg}{below}"
    )
}
