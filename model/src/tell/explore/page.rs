//! The page for stepping through a run: one self-contained file that embeds its initial view and the variant menu.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::properties::RECOVERABILITY;
use crate::tell::tour::{self, CORRECT, Stop};
use crate::tell::violations::called;
use crate::variants::{self, Description};

const PAGE: &str = include_str!("page.html");
const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = include_str!("page.js");
/// The script that stands in for the server in exported pages.
const WORLD: &str = include_str!("world.js");
/// The script that stands in for the server in the tour's file, and in the page of one trace.
const RECORDED: &str = include_str!("recorded.js");

/// The name of a saved trace's scope in URLs.
pub(super) const SAVED: &str = "saved";

/// The server-backed page, which opens with the given variant and scope.
pub fn live((variant, scope): &(String, String)) -> String {
    filled(&json!({ "first": { "variant": variant, "scope": scope }, "menu": menu(), "tour": stops() }), "")
}

/// The offline page, with all data embedded.
pub fn exported((variant, scope): &(String, String), table: &Value) -> String {
    let script = format!("{WORLD}</script>\n<script>\n");
    filled(&json!({ "first": { "variant": variant, "scope": scope }, "table": table }), &script)
}

/// The offline page of one trace, which offers no other steps.
pub(super) fn of_trace((variant, scope): &(String, String), recorded: Value) -> String {
    let (first, runs) =
        (json!({ "variant": variant, "scope": scope }), Value::from_iter([(variant, recorded)]));
    filled(&json!({ "first": first, "recorded": runs }), &format!("{RECORDED}</script>\n<script>\n"))
}

/// The offline page of the tour, with the runs of its stops.
pub(super) fn recorded(runs: &Value) -> String {
    let script = format!("{RECORDED}</script>\n<script>\n");
    filled(&json!({ "recorded": runs, "tour": stops() }), &script)
}

/// Fills the template with `data`, and inserts `script` before the page's own.
fn filled(data: &Value, script: &str) -> String {
    let mut data = data.clone();
    data["called"] = json!({ RECOVERABILITY: called(RECOVERABILITY) });
    // Inside the element, `<` could be parsed as the start of its end tag or of a comment.
    let data = data.to_string().replace('<', "\\u003c");
    PAGE.replace("/* STYLE */", STYLE)
        .replace("/* SCRIPT */", &[script, SCRIPT].concat())
        .replace("/* DATA */", &data)
}

/// The stops of the tour.
fn stops() -> Value {
    let told = |stop: &Stop| {
        let Stop { variant, title, before, question, answer } = stop;
        let scope = if *variant == CORRECT { tour::duel_scope().name } else { "" };
        json!({ "variant": variant, "scope": scope, "title": title, "before": before, "question": question, "answer": answer })
    };
    tour::stops().map(told).collect()
}

/// The variants, grouped by the source of the mistake.
pub fn menu() -> Value {
    let mut groups: BTreeMap<(u8, &str), Vec<Value>> = BTreeMap::new();
    for variant in variants::catalog() {
        let Description { name, deviation, source, violates, .. } = variant;
        let told = json!({ "name": name, "story": deviation, "source": source, "falls": violates });
        groups.entry(origin(source)).or_default().push(told);
    }
    groups.into_iter().map(|((_, of), variants)| json!({ "of": of, "variants": variants })).collect()
}

/// The paper or the system that a source names first, with its place in the menu.
fn origin(source: &'static str) -> (u8, &'static str) {
    let begins = |any: &[&str]| any.iter().any(|beginning| source.starts_with(beginning));
    if begins(&["thesis"]) {
        return (0, "The source thesis (Kai, Empirical study of unstable leaders in Paxos), taken literally");
    }
    if begins(&["literature", "Paxos Made", "Brooker"]) {
        return (1, "Known from papers");
    }
    if begins(&["this protocol", "no system"]) {
        return (3, "Mistakes in this protocol's own rules");
    }
    (2, source.split([' ', ',']).next().unwrap_or(source))
}
