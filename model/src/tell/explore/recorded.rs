//! A [`Recorded`] run in stateright's Explorer. To stateright it is a model with one path, whose states are the numbers of steps taken.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use stateright::{Model, Path, Property};

use super::explorer::{ask, laid_out, start};
use super::server::{HTML, JSON, is_path_of_states};
use super::{Error, http};
use crate::tell::html::escaped;
use crate::tell::recorded::Recorded;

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
        // Leaked: the Explorer serves until the process ends.
        let address = start(RecordedRun(
            Arc::clone(&run),
            format!("{}, in this run", crate::tell::violations::called(&run.property)).leak(),
        ))?;
        // The page names a violation only after its own search has got there.
        ask(address, "POST", "/.runtocompletion").map_err(|error| Error::Address(address, error))?;
        Ok(Self { address, run })
    }

    /// The link to the run's last state, without the server's address.
    pub fn link(&self) -> String {
        format!("/stateright#/steps/0{}", "/0".repeat(self.run.steps.len()))
    }

    /// Serves the page until the process ends.
    pub fn serve(&self, listener: &TcpListener) {
        http::serve(listener, &|request| {
            let (kind, method, url) = match request.url.split('?').next().unwrap_or_default() {
                "/" | "/stateright" => (HTML, "GET", "/"),
                url @ "/app.css" => ("text/css; charset=utf-8", "GET", url),
                url @ ("/app.js" | "/knockout-3.5.0.js") => ("text/javascript; charset=utf-8", "GET", url),
                url @ "/.runtocompletion" => ("text/plain", "POST", url),
                url if url == "/.status" || is_path_of_states(url) => (JSON, "GET", url),
                _ => return (404, "text/plain", "there is no such page".into()),
            };
            match ask(self.address, method, url) {
                Ok((status, body)) if url == "/" => (status, kind, laid_out(&body)),
                Ok((status, body)) => (status, kind, body),
                Err(error) => (502, "text/plain", format!("stateright's Explorer: {error}").into()),
            }
        });
    }
}

/// With the name of its property.
struct RecordedRun(Arc<Recorded>, &'static str);

/// The page shows a state as `Debug` does.
#[derive(Clone, PartialEq, Hash)]
struct Position {
    taken: usize,
    state: String,
}

impl fmt::Debug for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.state)
    }
}

impl RecordedRun {
    /// Each part of the state is as the latest step has left it that has touched this part.
    fn after(&self, taken: usize) -> Position {
        let parts: BTreeMap<_, _> = self.0.steps[..taken]
            .iter()
            .filter_map(|it| it.state.as_ref())
            .map(|(name, value)| (name, value))
            .collect();
        let lines: Vec<_> = parts.into_iter().map(|(name, value)| format!("{name}: {value}")).collect();
        Position {
            taken,
            state: format!("after step {taken} of {}\n{}", self.0.steps.len(), lines.join("\n")),
        }
    }

    fn is_violated(&self, position: &Position) -> bool {
        self.0.why.is_some() && position.taken == self.0.steps.len()
    }
}

impl Model for RecordedRun {
    type State = Position;
    type Action = usize;

    fn init_states(&self) -> Vec<Position> {
        vec![self.after(0)]
    }

    fn actions(&self, position: &Position, actions: &mut Vec<usize>) {
        actions.extend((position.taken < self.0.steps.len()).then_some(position.taken));
    }

    fn next_state(&self, _: &Position, step: usize) -> Option<Position> {
        Some(self.after(step + 1))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(self.1, |run: &Self, it| !run.is_violated(it))]
    }

    fn format_action(&self, step: &usize) -> String {
        self.0.steps[*step].words[0].clone()
    }

    fn format_step(&self, _: &Position, step: usize) -> Option<String> {
        Some(self.after(step + 1).state)
    }

    /// The page puts this beside the steps.
    fn as_svg(&self, path: Path<Position, usize>) -> Option<String> {
        let (run, position) = (&self.0, path.last_state());
        let variant = run.variant.as_ref().map(|name| format!("Variant {name}."));
        let end = (position.taken == run.steps.len())
            .then(|| format!("{}{}", if self.is_violated(position) { "⚠️ " } else { "" }, run.conclusion()));
        let step = position
            .taken
            .checked_sub(1)
            .map(|at| format!("Step {}, {}", at + 1, run.steps[at].words.join("\n    ")));
        let mut html = String::new();
        for text in [end, step, variant, Some(run.setting.clone())].into_iter().flatten() {
            let _ = write!(html, "<p class='told'>{}</p>", escaped(&text));
        }
        Some(html)
    }
}
