//! stateright's Explorer, behind a proxy that makes its page tell the truth about one state and about all.
//!
//! The Explorer calls a property safe in a state unless its own search has found a violation on that path. So here each state is
//! checked by itself, and the page lists what it breaks, and why. The Explorer's search rebuilds the path to every state that it
//! visits, which is too slow for a whole scope. So *Run to completion* starts stateright's breadth-first checker instead, and a
//! property is shown as holding only when that has visited every state.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Once, OnceLock};
use std::thread;

use crate::properties::{PROPERTIES, can_fail, is_skipped};
use serde_json::{Value, json};

use super::ui::{Explanation, Listed, Selected, Trace, ask, json, path_in, start};
use super::walk::link;
use super::{Error, Words, broken};
use crate::search::{self, Engine, Outcome, Progress, Request};
use crate::state::State;
use crate::system::{Action, System};
use crate::tell::replay::Run;
use crate::tell::report::sentence;
use crate::tell::why::{Steps, why};
use crate::tell::{diagram, itf, notation, standing, violations, words};
use crate::variants::Description;

/// The memory that *Run to completion* may take.
const MEMORY_BYTES_MAX: usize = 4 << 30;

/// The run for a stateright path, as far as its steps are possible. A path has the index of the initial state, and then each action's index
/// among those offered.
fn run_of(system: &System, path: &str) -> Run {
    let mut state = system.initial_state();
    let mut run = Run::new();
    for place in path.split('/').skip(1) {
        let action = place.parse().ok().and_then(|place: usize| system.actions(&state).get(place).copied());
        let Some(next) = action.and_then(|action| system.next_state(&state, action)) else { break };
        run.push((std::mem::replace(&mut state, next), action));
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
        let model = System::new(&request.scopes[0], request.variant, request.reductions).into();
        let address = start(Words::narrate(model, false))?;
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
        if let Some(path) = path_in(url, "/.trace") {
            return Ok((200, json(&trace(judge, path))));
        } else if let Some(path) = path_in(url, "/.step") {
            return Ok((200, json(&selected(judge, path))));
        }
        let (status, body) = ask(self.address, method, url)?;
        let body = match (serde_json::from_slice(&body), path_in(url, "/.states")) {
            (Ok(steps), Some(path)) => json(&checked_steps(judge, path, steps)),
            (Ok(view), None) => json(&self.status(judge, view)),
            (Err(_), _) => body,
        };
        Ok((status, body))
    }

    fn run_to_completion(&self) {
        let completion = Arc::clone(&self.completion);
        self.completion.started.call_once(|| {
            thread::spawn(move || {
                let Completion { request, progress, outcome, .. } = &*completion;
                outcome.get_or_init(|| search::explore(Engine::Stateright.into(), request, 0, progress));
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
        if listed.is_empty() || judge.followed().is_none_or(|variant| variant.violates.is_none()) {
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

/// What tells a state from all others.
fn fingerprint(state: &State) -> String {
    format!("{:016x}", BuildHasherDefault::<DefaultHasher>::default().hash_one(state))
}

/// The check of progress would take too long for every step of a trace, so only a selected step has its verdict.
fn trace(judge: &System, path: &str) -> Trace {
    let (run, indices) = (run_of(judge, path), path.split('/').collect::<Vec<_>>());
    let listed = |(at, (state, _)): (usize, &(State, Option<Action>))| {
        let action = at.checked_sub(1).and_then(|before| run[before].1);
        Listed {
            action_index: indices[at].parse().unwrap_or(0),
            action: action.map_or("the initial state".into(), |it| words::act_in(&judge.scope, &it.into())),
            state: fingerprint(state),
            properties: properties(&violations::of_safety(judge, state), &indices[..=at].join("/")),
        }
    };
    Trace { steps: run.iter().enumerate().map(listed).collect(), picture: diagram::picture(judge, &run) }
}

fn selected(judge: &System, path: &str) -> Selected {
    let run = run_of(judge, path);
    let (broken, last) = (broken(judge, &run), &run[run.len() - 1].0);
    let violation = |name: &&str| {
        let place = if violations::is_ahead(judge, name, last) { "later on" } else { "in this state" };
        (violations::called(name).into(), place, sentence(&why(judge, name, &run)))
    };
    let steps = run
        .array_windows()
        .filter_map(|[(before, action), (after, _)]| Some(words::step(judge, before, (*action)?, after)));
    let (steps, scope) = (steps.collect::<Vec<_>>(), notation::as_started(judge));
    let state = standing::state(judge, last);
    let variant = |Description { name, deviation, rule, .. }: &Description| {
        format!("Variant {name}: {deviation}. What it changes: {rule}.")
    };
    let violations: Vec<_> = broken.iter().map(violation).collect();
    let shown = steps.iter().flatten().chain(violations.iter().map(|(.., why)| why)).chain([&state]);
    let key = notation::key(&scope, &shown.map(String::as_str).collect::<Vec<_>>().join("\n"));
    let explanation = Explanation {
        violations,
        step: steps.last().map(|lines| (steps.len(), lines.clone())),
        notes: judge.followed().map(variant).into_iter().collect(),
        key: [format!("Bounds: {}.", scope.bounds())].into_iter().chain(key).collect(),
    };
    Selected {
        explanation: explanation.html(),
        state,
        complete: Some(itf::complete(judge, last)),
        properties: properties(&broken, path),
    }
}

/// The steps that are offered after `path`, each with the properties that it violates.
fn checked_steps(judge: &System, path: &str, mut steps: Value) -> Value {
    let (before, _) = run_of(judge, path).pop().expect("a run has a state");
    if path.is_empty() {
        steps[0]["properties"] = properties(&violations::of(judge, &before), "0").into();
        return steps;
    }
    let actions = judge.actions(&before);
    for (index, (step, action)) in steps.as_array_mut().into_iter().flatten().zip(actions).enumerate() {
        let next = judge.next_state(&before, action);
        let violated = next.map(|next| violations::of(judge, &next)).unwrap_or_default();
        step["properties"] = properties(&violated, &format!("{path}/{index}")).into();
        if let Some(next) = next {
            step["state"] = fingerprint(&next).into();
        } else if let Some(words) = step["action"].as_str() {
            let is_beyond =
                matches!(action, Action::At(server, input) if judge.local(&before, server, input).outside);
            let reason = if is_beyond { "leads beyond the scope's bounds" } else { "changes nothing" };
            step["action"] = format!("{words} ({reason})").into();
        }
    }
    steps
}

/// Violated properties in the page's format, with the path to a violating state.
fn properties(violated: &[&str], path: &str) -> Vec<Value> {
    violated.iter().map(|name| json!(["Always", violations::called(name), path])).collect()
}
