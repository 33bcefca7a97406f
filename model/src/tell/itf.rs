//! Whole states: as data in the Informal Trace Format (ITF) of Apalache and Quint, and as text. Both come from serde, so they have every
//! field, also one that a user has just added.

mod value;

use serde_json::{Value, json};

use crate::state::{Node, State};
use crate::system::System;
use crate::tell::why::Steps;
use crate::tell::words;

/// A run with its states. Each has `servers`, `network` and `ghost`, and under `#meta` the step that led to it.
pub fn trace(system: &System, run: &Steps) -> Value {
    let states = run.iter().enumerate().map(|(index, (state, _))| {
        let step = index.checked_sub(1).and_then(|before| run[before].1);
        let network: Vec<_> = system.in_flight(state).iter().map(|it| value::of(&**it)).collect();
        json!({
            "#meta": { "index": index, "action": step.map(|it| words::act_in(&system.scope, &it.into())) },
            "servers": state.servers().iter().map(|it| server(it)).collect::<Value>(),
            "network": { "#set": network },
            "ghost": value::of(&*state.ghost),
        })
    });
    json!({
        "#meta": { "format": "ITF", "source": system.scope.name, "description": system.scope.bounds() },
        "vars": ["servers", "network", "ghost"],
        "states": states.collect::<Value>(),
    })
}

fn server(node: &Node) -> Value {
    macro_rules! record {
        ($($field:ident)*) => {{
            // The facts follow from the other fields.
            let Node { $($field,)* facts: _ } = node;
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
