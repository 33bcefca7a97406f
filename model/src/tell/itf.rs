//! Whole states: as data in the Informal Trace Format (ITF) of Apalache and Quint, and as text. Both come from serde, so they have every
//! field, also one that a user has just added.

mod value;

use serde_json::{Value, json};

use crate::properties::{PROPERTIES, Seen};
use crate::state::{Ghost, Node, State, ones};
use crate::system::System;
use crate::tell::report::sentence;
use crate::tell::why::{Steps, why};
use crate::tell::{violations, words};

/// A run with its states. Each has `servers`, `network` and `ghost`, and under `#meta` the step that led to it. The trace's own `#meta`
/// names what the last state violates, and says why; for a failure of progress that includes the cycle, in words.
///
/// Apart from `index`, all that is under a `#meta` is a string, because the crate `itf` reads nothing else there.
pub fn trace(system: &System, run: &Steps) -> Value {
    let states = run.iter().enumerate().map(|(index, (state, _))| {
        let mut meta = json!({ "index": index });
        if let Some(action) = index.checked_sub(1).and_then(|before| run[before].1) {
            meta["action"] = words::act_in(&system.scope, &action.into()).into();
        }
        let network: Vec<_> = system.in_flight(state).iter().map(|it| value::of(&**it)).collect();
        json!({
            "#meta": meta,
            "servers": state.servers().iter().map(|it| server(it)).collect::<Value>(),
            "network": { "#set": network },
            "ghost": value::of(&judged(system, &state.ghost)),
        })
    });
    let mut meta =
        json!({ "format": "ITF", "source": system.scope.name, "description": system.scope.bounds() });
    let violated = run.last().map(|(last, _)| violations::of(system, last)).unwrap_or_default();
    let reasons = violated.iter().map(|property| sentence(&why(system, property, run)));
    for (key, text) in [
        ("skipped", violations::skipped(&system.scope).join(", ")),
        ("violated", violated.join(", ")),
        ("why", reasons.collect::<Vec<_>>().join("\n")),
    ] {
        if !text.is_empty() {
            meta[key] = text.into();
        }
    }
    json!({ "#meta": meta, "vars": ["servers", "network", "ghost"], "states": states.collect::<Value>() })
}

/// The observer's state, without its notes on properties that are skipped.
fn judged(system: &System, ghost: &Ghost) -> Ghost {
    let (observer, skipped) = (system.observer(), violations::skipped(&system.scope));
    let is_judged = |&note: &u16| {
        let ghost = &Ghost { broken: note, ..Ghost::default() };
        let seen = Seen {
            epoch: &observer.last_epoch(ghost),
            rules: observer.rules(),
            servers: &[],
            ghost,
            liveness: None,
        };
        PROPERTIES.iter().all(|property| !skipped.contains(&property.name) || (property.holds)(&seen))
    };
    let notes = ones(ghost.broken.into()).map(|at| 1 << at);
    Ghost { broken: notes.filter(is_judged).sum(), ..ghost.clone() }
}

fn server(node: &Node) -> Value {
    macro_rules! record {
        ($($field:ident)*) => {{
            // These two follow from the other fields.
            let Node { $($field,)* timed: _, facts: _ } = node;
            json!({ $(stringify!($field): value::of($field)),* })
        }};
    }
    record!(replica durable unwritten held applied armed snapshots compactions elections requests crashes wipes damages doubts holder readable)
}

/// All of a state, so that two different ones never read alike.
pub(crate) fn complete(system: &System, state: &State) -> String {
    let mut text = String::from("in flight:\n");
    for sent in system.in_flight(state) {
        text += &format!("  {} → {}: {}\n", sent.from, sent.to, words::envelope(&sent));
    }
    field("observer", &value::of(&*state.ghost), 0, &mut text);
    for (id, node) in state.servers().iter().enumerate() {
        field(&format!("server {id}"), &server(node), 0, &mut text);
    }
    text
}

/// A long record gets a line for each of its fields.
fn field(name: &str, value: &Value, indent: usize, text: &mut String) {
    const COLUMNS: usize = 100;
    let line = inline(value);
    let (tag, inner) = value["tag"].as_str().map_or(("", value), |tag| (tag, &value["value"]));
    let is_split = line.len() > COLUMNS && name != "config";
    match inner.as_object().filter(|fields| is_split && fields.len() > 1 && !fields.contains_key("tag")) {
        Some(fields) => {
            *text += &format!("{:indent$}{name}: {tag}\n", "");
            fields.iter().for_each(|(name, value)| field(name, value, indent + 2, text));
        }
        None => *text += &format!("{:indent$}{name}: {line}\n", ""),
    }
}

fn inline(value: &Value) -> String {
    let list = |items: &Value, each: fn(&Value) -> String| {
        items.as_array().into_iter().flatten().map(each).collect::<Vec<_>>().join(", ")
    };
    let Some(fields) = value.as_object() else {
        return if value.is_array() { format!("[{}]", list(value, inline)) } else { value.to_string() };
    };
    let (part, text) =
        (|name: &str| inline(&value[name]), |name: &str| value[name].as_str().unwrap_or_default());
    let mut names: Vec<_> = fields.keys().map(String::as_str).collect();
    names.sort_unstable();
    match names[..] {
        ["#bigint"] => text("#bigint").into(),
        ["#tup"] => format!("({})", list(&value["#tup"], inline)),
        ["#set"] => format!("{{{}}}", list(&value["#set"], inline)),
        ["#map"] => {
            format!("{{{}}}", list(&value["#map"], |it| format!("{}: {}", inline(&it[0]), inline(&it[1]))))
        }
        ["tag", "value"] => format!("{} {}", text("tag"), part("value")).trim_end_matches(" ()").into(),
        ["leader", "number"] => format!("{}.{}", part("number"), part("leader")),
        ["epoch", "leader", "number"] => format!("{}/{}.{}", part("epoch"), part("number"), part("leader")),
        _ => format!(
            "{{{}}}",
            names.iter().map(|it| format!("{it}: {}", part(it))).collect::<Vec<_>>().join(", ")
        ),
    }
}
