//! A [`Recorded`] run as our own page, in one file.

use model_checker::integrity::Place;
use serde_json::{Value, json};
use spec::ServerId;

use super::page;
use crate::tell::diagram::chart::{Leases, Row};
use crate::tell::narration::Told;
use crate::tell::recorded::Recorded;
use crate::tell::report::sentence;
use crate::tell::tour::CORRECT;

/// A page that plays these steps, and needs no server.
pub fn export_recorded(run: &Recorded) -> String {
    let (variant, last) = (run.variant.as_deref().unwrap_or(CORRECT), run.steps.len());
    let state = |at: usize| {
        let why = run.why.iter().filter(|_| at == last);
        let broken = why.map(|why| json!({ "name": run.property, "why": sentence(why), "seen": true }));
        let parts = run.steps[..at].last().into_iter().flat_map(|it| &it.state);
        let parts = parts.map(|(name, is)| json!({ "name": name, "is": [is] }));
        json!({ "broken": broken.collect::<Value>(), "servers": parts.collect::<Value>() })
    };
    let bars = |Leases { holders, grantors }| {
        let lanes = || (0..).map(ServerId).take(run.lanes().len());
        json!({
            "lease": lanes().map(|it| holders.contains(it)).collect::<Value>(),
            "grant": lanes().map(|it| json!(grantors.contains(it).then_some(true))).collect::<Value>(),
        })
    };
    let leases = [Leases::default()].into_iter().chain(run.steps.iter().map(|it| it.row.leases));
    let lanes = (0..).zip(run.lanes()).filter(|(at, name)| **name != format!("server {at}"));
    let lanes = lanes.map(|(at, name)| format!("Lane {at} is {name}."));
    let about = json!({
        "story": run.deviation(),
        "subtitle": run.variant.as_deref().unwrap_or("A saved trace"),
        "setting": std::iter::once(run.setting.clone()).chain(lanes).chain(run.key()).collect::<Value>(),
        "properties": [],
    });
    let recorded = json!({
        "open": { "variant": variant, "scope": page::SAVED, "run": vec!["0"; last].join(".") },
        "run": { "about": about, "steps": run.steps.iter().map(step).collect::<Value>(), "bars": leases.map(bars).collect::<Value>() },
        "states": (0..=last).map(state).collect::<Value>(),
    });
    page::of_trace(&(variant.into(), page::SAVED.into()), recorded)
}

fn step(Told { words, row: Row { place, sent_in, .. }, .. }: &Told) -> Value {
    let mut step = match *place {
        Place::Across => json!({ "kind": "time" }),
        Place::At(server) => json!({ "kind": "server", "server": server }),
        Place::Fault(server) => json!({ "kind": "crash", "server": server }),
        Place::Arrow { from, to } => {
            json!({ "kind": "deliver", "server": to, "from": from, "sent": sent_in })
        }
    };
    (step["words"], step["more"]) = (json!(words[0]), json!(words[1..]));
    step
}
