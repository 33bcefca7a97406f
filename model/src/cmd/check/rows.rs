//! The table that `check` prints while it searches: a row for each topic, or for each scope. Scopes end in any order, and a row
//! appears as soon as it and those before it are known.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use model::properties::is_skipped;
use model::scope::{self, Scope, generated};
use model::search::{Engine, Method, Outcome};
use model::tell::report::{Table, grouped, trouble};

use super::reference::{self, Agreed};
use crate::cmd::progress::columns;

/// The two words of the table that a newcomer cannot know.
const KEY: &str = "A scope is a small cluster with bounds, such as 3 servers, 2 views (ballots)\n\
                   and 2 slots of the log. The check covers every reachable state, a set at a time.\n\n";

const STATERIGHTS_SHARE: &str =
    "  stateright ran the search, over sets of states that Leasehold forms and checks.\n";

/// The topic of the scopes that a check without refinement adds.
const HARM: &str = "Larger scopes, in place of refinement";

/// What has a row.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    Topics,
    ScopesByTopic,
    Scopes,
}

/// Scopes that are printed together.
#[derive(Default)]
struct Group {
    topic: &'static str,
    /// Whether it is the first of its topic.
    begins_topic: bool,
    running: Vec<&'static str>,
    scopes: usize,
    passed: usize,
    /// How many of them stateright's checker has explored.
    by_stateright: usize,
    /// Whether agreement or lease exclusivity was left out.
    skips_claim: bool,
    distinct: usize,
    elapsed: Duration,
    /// The rows of its scopes, or below the row of a topic what went wrong in them.
    lines: String,
}

pub(super) struct Rows {
    layout: Layout,
    method: Method,
    table: Table,
    waiting: VecDeque<Group>,
    /// Whether a scope has ended with a violation.
    violated: bool,
    pub(super) stateright: Option<Agreed>,
}

impl Rows {
    pub(super) fn new(
        layout: Layout,
        method: Method,
        scopes: &[Scope],
        harm_scopes: &[&'static Scope],
    ) -> Self {
        let mut topics = BTreeMap::new();
        if layout != Layout::Scopes {
            let written = scope::topics().map(|(topic, scopes)| (topic, scopes.collect()));
            for (topic, scopes) in written.chain(generated::topics()).chain([(HARM, harm_scopes.to_vec())]) {
                topics.extend(scopes.into_iter().map(|scope| (scope.name, topic)));
            }
        }
        let mut waiting = VecDeque::<Group>::new();
        for scope in scopes {
            let topic = topics.get(scope.name).copied().unwrap_or_default();
            let begins_topic = waiting.back().is_none_or(|last| last.topic != topic);
            match waiting.back_mut().filter(|_| layout == Layout::Topics && !begins_topic) {
                Some(last) => last.running.push(scope.name),
                None => waiting.push_back(Group {
                    topic,
                    begins_topic,
                    running: vec![scope.name],
                    ..Group::default()
                }),
            }
        }
        let table = Table::new(scopes, columns()).of(method.engine);
        Self { layout, method, table, waiting, violated: false, stateright: None }
    }

    pub(super) fn head(&self) -> String {
        match self.layout {
            Layout::Topics => {
                KEY.to_owned() + &cells("topic", "scopes", self.method.engine.counts(), "seconds")
            }
            Layout::ScopesByTopic | Layout::Scopes => self.table.head(),
        }
    }

    /// Takes a scope's outcome, and returns the lines that can be printed now.
    pub(super) fn add(&mut self, outcome: &Outcome, engine: Engine) -> String {
        self.violated |= !outcome.holds();
        let (name, lines) = (outcome.scope.name, self.lines(outcome));
        if let Some(group) = self.waiting.iter_mut().find(|group| group.running.contains(&name)) {
            group.running.retain(|other| *other != name);
            group.scopes += 1;
            group.by_stateright += usize::from(engine == Engine::StaterightSets);
            group.skips_claim |=
                ["agreement", "lease exclusivity"].iter().any(|it| is_skipped(&outcome.scope, it));
            group.passed += usize::from(trouble(outcome).is_none());
            group.distinct += outcome.distinct;
            let second = self.stateright.filter(|_| name == reference::SCOPE).map(|it| it.elapsed);
            group.elapsed += outcome.elapsed + second.unwrap_or_default();
            group.lines += &lines;
        }
        let due = self.waiting.iter().take_while(|group| group.running.is_empty()).count();
        self.waiting.drain(..due).map(|group| group.text(self.layout)).collect()
    }

    fn lines(&self, outcome: &Outcome) -> String {
        let is_cut_short = self.method.stops_at_first && self.violated && !outcome.complete();
        if outcome.holds() && (is_cut_short || !outcome.begun()) {
            return String::new();
        }
        let name = outcome.scope.name;
        let own = match self.layout {
            Layout::Topics => {
                trouble(outcome).map_or_else(String::new, |trouble| format!("{name}  {trouble}\n"))
            }
            Layout::ScopesByTopic | Layout::Scopes => self.table.row(outcome),
        };
        let Some(Agreed { states, .. }) = self.stateright.filter(|_| name == reference::SCOPE) else {
            return own;
        };
        format!(
            "{own}  As a cross-check, stateright's checker counted {} states,\n  exactly as many as Leasehold's search.\n",
            grouped(states)
        )
    }
}

impl Group {
    fn text(self, layout: Layout) -> String {
        let Self { topic, scopes, passed, mut lines, .. } = self;
        if layout == Layout::ScopesByTopic && self.by_stateright > 0 && passed > 0 {
            lines += "  stateright's checker exhausted this scope.\n";
            lines += STATERIGHTS_SHARE;
        }
        match layout {
            _ if passed == 0 && lines.is_empty() => lines,
            Layout::ScopesByTopic if self.begins_topic => format!("\n{topic}\n{lines}"),
            Layout::ScopesByTopic | Layout::Scopes => lines,
            Layout::Topics => {
                let count = if passed == scopes { grouped(scopes) } else { format!("{passed} of {scopes}") };
                let row = cells(
                    topic,
                    &count,
                    &grouped(self.distinct),
                    &format!("{:.1}", self.elapsed.as_secs_f64()),
                );
                let is_central = scope::topics().next().is_some_and(|(first, _)| first == topic);
                let who = match self.by_stateright {
                    0 => "Leasehold's search exhausted these scopes".into(),
                    all if all == scopes => "stateright's checker exhausted these scopes".into(),
                    some => format!(
                        "stateright's checker exhausted {some} of these scopes, and Leasehold's search the rest"
                    ),
                };
                let verdict = format!("  {who}:\n  agreement and lease exclusivity hold in every state.\n");
                row + if is_central && passed == scopes && !self.skips_claim { &verdict } else { &lines }
            }
        }
    }
}

fn cells(topic: &str, scopes: &str, states: &str, seconds: &str) -> String {
    format!("{topic:46} {scopes:>12} {states:>11} {seconds:>8}\n")
}
