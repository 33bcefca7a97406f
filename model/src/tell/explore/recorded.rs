//! A [`Recorded`] run in stateright's Explorer. To stateright it is a model with one path, whose states are the numbers of steps taken.

use std::collections::BTreeMap;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use serde_json::{Value, json};
use stateright::{Model, Property};

use super::server::{HTML, JSON};
use super::ui::{Explanation, Listed, Selected, Trace, ask, is_of_steps, json, path_in, start};
use super::{Error, http};
use crate::tell::recorded::Recorded;
use crate::tell::report::sentence;
use crate::tell::violations::called;

/// stateright's own server of a recorded run.
pub struct Explorer {
    address: SocketAddr,
    run: Arc<Recorded>,
}

impl Explorer {
    /// Starts that server.
    ///
    /// # Errors
    /// If no address can be bound.
    pub fn start(run: Recorded) -> Result<Self, Error> {
        let run = Arc::new(run);
        Ok(Self { address: start(RecordedRun(Arc::clone(&run)))?, run })
    }

    /// The link to the run's last state, without the server's address.
    pub fn link(&self) -> String {
        format!("/stateright#/steps/{}", self.whole_path())
    }

    fn whole_path(&self) -> String {
        "0".to_owned() + &"/0".repeat(self.run.steps.len())
    }

    /// Serves the page until the process ends.
    pub fn serve(&self, listener: &TcpListener) {
        http::serve(listener, &|request| {
            let url = request.url.split('?').next().unwrap_or_default();
            if let Some(path) = path_in(url, "/.trace") {
                return (200, JSON, json(&self.trace(self.taken(path))));
            } else if let Some(path) = path_in(url, "/.step") {
                return (200, JSON, json(&self.selected(self.taken(path))));
            }
            let (kind, url) = match url {
                "/" | "/stateright" => (HTML, "/"),
                "/app.css" => ("text/css; charset=utf-8", url),
                "/app.js" | "/knockout-3.5.0.js" => ("text/javascript; charset=utf-8", url),
                "/.status" => return (200, JSON, json(&self.status())),
                "/.runtocompletion" => return (200, "text/plain", Vec::new()),
                _ if is_of_steps(url) => (JSON, url),
                _ => return (404, "text/plain", "there is no such page".into()),
            };
            match ask(self.address, "GET", url) {
                Ok((status, body)) => (status, kind, body),
                Err(error) => (502, "text/plain", format!("stateright's Explorer: {error}").into()),
            }
        });
    }

    /// How many steps of a path are possible.
    fn taken(&self, path: &str) -> usize {
        path.split('/').skip(1).take_while(|index| *index == "0").count().min(self.run.steps.len())
    }

    /// Why the state after so many steps violates the run's property, if it does.
    fn why(&self, taken: usize) -> Option<&String> {
        self.run.why.as_ref().filter(|_| taken == self.run.steps.len())
    }

    fn properties(&self, taken: usize) -> Vec<Value> {
        let violated =
            self.why(taken).map(|_| json!(["Always", called(&self.run.property), self.whole_path()]));
        violated.into_iter().collect()
    }

    /// One run proves nothing, so no property is said to hold.
    fn status(&self) -> Value {
        let steps = self.run.steps.len();
        json!({
            "done": true, "model": "one saved trace", "properties": self.properties(steps),
            "state_count": steps + 1, "unique_state_count": steps + 1, "max_depth": steps,
        })
    }

    fn trace(&self, taken: usize) -> Trace {
        let actions = self.run.steps[..taken].iter().map(|it| &*it.words[0]);
        let listed = |(at, action): (usize, &str)| Listed {
            action_index: 0,
            action: action.into(),
            state: at.to_string(),
            properties: self.properties(at),
        };
        let steps = ["the initial state"].into_iter().chain(actions).enumerate().map(listed).collect();
        Trace { steps, picture: self.run.picture(taken) }
    }

    fn selected(&self, taken: usize) -> Selected {
        let (run, steps) = (&self.run, &self.run.steps[..taken]);
        // Each part of the state is as the latest step has left it that has touched this part.
        let parts: BTreeMap<_, _> =
            steps.iter().flat_map(|it| &it.state).map(|(name, is)| (name, is)).collect();
        let parts: Vec<_> = parts.into_iter().map(|(name, is)| format!("{name}: {is}")).collect();
        let violation = |why: &String| (called(&run.property).into(), "in this state", sentence(why));
        let variant =
            run.variant.as_ref().zip(run.deviation()).map(|(name, does)| format!("Variant {name}: {does}."));
        let end = (taken == run.steps.len() && run.why.is_none()).then(|| run.conclusion());
        let explanation = Explanation {
            violations: self.why(taken).map(violation).into_iter().collect(),
            step: steps.last().map(|it| (taken, it.words.clone())),
            notes: end.into_iter().chain(variant).collect(),
            key: [run.setting.clone()].into_iter().chain(run.key()).collect(),
        };
        Selected {
            explanation: explanation.html(),
            state: if parts.is_empty() { run.setting.clone() } else { parts.join("\n") },
            complete: None,
            properties: self.properties(taken),
        }
    }
}

struct RecordedRun(Arc<Recorded>);

impl Model for RecordedRun {
    type State = usize;
    type Action = usize;

    fn init_states(&self) -> Vec<usize> {
        vec![0]
    }

    fn actions(&self, &taken: &usize, actions: &mut Vec<usize>) {
        actions.extend((taken < self.0.steps.len()).then_some(taken));
    }

    fn next_state(&self, _: &usize, step: usize) -> Option<usize> {
        Some(step + 1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("the trace's property", |model: &Self, &taken| {
            model.0.why.is_none() || taken < model.0.steps.len()
        })]
    }

    fn format_action(&self, step: &usize) -> String {
        self.0.steps[*step].words[0].clone()
    }
}
