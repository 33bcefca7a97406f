//! Finds the rule that would have refused a step, by replaying a variant's run without the variant.

use pulldown_cmark::{Event, Parser};
use serde_json::{Value, json};
use spec::ServerId;
use spec::sources::{MISTAKES, RULES};

use crate::state::State;
use crate::step::Input;
use crate::system::{Action, System};
use crate::tell::act::Act;
use crate::tell::why::Steps;
use crate::tell::words;
use crate::variants::rules::Branch;

/// The steps at which this build's rules differ from the variant in this run, and how far it gets under them.
pub(super) fn meant(system: &System, run: &Steps, meant: &System) -> Value {
    let mut state = meant.initial_state();
    let mut differ: Vec<Value> = Vec::new();
    for (place, (before, action)) in run.iter().enumerate() {
        let Some(action) = *action else { break };
        let act = Act::from(action);
        let Some(same) = meant.actions(&state).into_iter().find(|&other| act.is(other)) else {
            return json!({ "differ": differ, "ends": { "step": place + 1, "words": words::act_in(&system.scope, &act) } });
        };
        if let (Action::At(server, input), Action::At(_, meant_input)) = (action, same) {
            let told = difference(
                &system.answers(before, server, input),
                &meant.answers(&state, server, meant_input),
            );
            let known = |told: &Value| differ.iter().any(|one| one["rule"] == told["rule"]);
            if let Some(mut told) = told.filter(|told| !known(told)) {
                told["step"] = (place + 1).into();
                told["words"] = words::act_in(&system.scope, &act).into();
                differ.push(told);
            } else if differ.is_empty() {
                differ.extend(
                    otherwise(system, before, input, meant, &state, meant_input, server)
                        .map(|does| json!({ "step": place + 1, "words": words::act_in(&system.scope, &act), "does": does })),
                );
            }
        }
        // A step that has no effect without the variant leaves the state unchanged.
        state = meant.next_state(&state, same).unwrap_or(state);
    }
    json!({ "differ": differ, "ends": null })
}

/// The first rule call whose outcomes differ.
fn difference(here: &[Branch], meant: &[Branch]) -> Option<Value> {
    let (here, meant) = here.iter().zip(meant).find(|(here, meant)| here != meant)?;
    (here.0 == meant.0)
        .then(|| json!({ "rule": meant.0, "here": here.1, "meant": meant.1, "reason": reason(meant.0) }))
}

/// A step's effects without the variant, if they differ although no rule's outcome does. The variant then mishandles the
/// handlers' output.
fn otherwise(
    system: &System,
    before: &State,
    input: Input,
    meant: &System,
    state: &State,
    meant_input: Input,
    server: ServerId,
) -> Option<Vec<String>> {
    let (here, meant) = (system.local(before, server, input), meant.local(state, server, meant_input));
    let does = words::effects_of(meant);
    (words::effects_of(here) != does).then_some(does)
}

/// The doc comment of a rule or a mistake, as plain text, followed by the invariants that it cites.
pub fn reason(rule: &str) -> String {
    let lines: Vec<_> = RULES.lines().chain(MISTAKES.lines()).map(str::trim).collect();
    let begins = |line: &&str| {
        let rest = line.trim_start_matches("fn ").strip_prefix(rule);
        rest.is_some_and(|rest| rest.starts_with(['(', '<', ',']))
    };
    let Some(at) = lines.iter().position(begins) else { return String::new() };
    let first = lines[..at].iter().rposition(|line| !line.starts_with("///")).map_or(0, |above| above + 1);
    let text: Vec<_> = lines[first..at].iter().map(|line| line.trim_start_matches("///").trim()).collect();
    let words = Parser::new(&text.join("\n"))
        .map(|event| match event {
            Event::Text(text) | Event::Code(text) => text.to_string(),
            Event::SoftBreak | Event::End(pulldown_cmark::TagEnd::Paragraph) => " ".into(),
            _ => String::new(),
        })
        .collect::<String>();
    let cites = |label| words.split(|letter: char| !letter.is_alphanumeric()).any(|word| word == label);
    let cited = invariants().filter(|[label, ..]| cites(*label));
    cited.fold(words.trim().into(), |text: String, [label, _, says]| {
        format!("{text} Invariant {label}: {says}.")
    })
}

/// The invariants that `rules.rs` lists: the label, the name and the statement of each.
pub fn invariants() -> impl Iterator<Item = [&'static str; 3]> {
    let rows = RULES.lines().filter_map(|line| line.strip_prefix("//! | ")?.strip_suffix(" |"));
    // The first two rows are the table's head.
    rows.skip(2).filter_map(|row| row.split(" | ").collect::<Vec<_>>().try_into().ok())
}
