//! Every guard, every invariant and every axiom is necessary: without it, an obligation that holds with it has a
//! counterexample in a finite instance. And every action can happen, except those that are declared with `never`.
//!
//! Such an instance satisfies all remaining parts, so none of them makes up for the dropped one. A guard is needed only by its
//! own action. An invariant is needed by the proofs that name it; if no other proof does, it is a claim. An action whose guards
//! contradict one another or the invariants would preserve everything vacuously, so each is shown to be enabled in some instance.

use std::fmt::Write;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use comfy_table::presets::NOTHING;
use comfy_table::{ContentArrangement, Table};
use serde_json::{Value, json};

use super::obligation::{Goal, Obligation, obligations};
use super::prove::{INSTANCES, parallel, sizes};
use super::query::{step, together};
use super::solver::{Budget, Solver};
use crate::exit::Exit;
use crate::refinement::machine::ast::Machine;
use crate::refinement::machine::without::Part;

/// Solver timeout per part or action.
const LIMIT: Duration = Duration::from_secs(60);

/// The reason why a part of a machine is needed.
#[derive(Clone, Debug)]
pub struct Need {
    pub part: Part,
    pub name: String,
    /// The obligations (`action:invariant`) refuted without the part, in the first instance that refutes any. For an axiom, only
    /// the first action's.
    pub refuted: Vec<String>,
    /// Whether it is an invariant on which no other proof relies.
    pub claim: bool,
}

impl Need {
    /// Describes the effect of dropping the part.
    fn consequence(&self, quote: &str) -> String {
        if self.claim {
            return "no other proof relies on it: it is a claim".into();
        }
        let quoted: Vec<_> = self.refuted.iter().map(|name| format!("{quote}{name}{quote}")).collect();
        if quoted.is_empty() { "NOTHING".into() } else { quoted.join(", ") }
    }

    /// Whether the part is a claim, or an obligation fails without it.
    pub fn is_needed(&self) -> bool {
        self.claim || !self.refuted.is_empty()
    }
}

/// Finds out why each of these parts is needed.
///
/// # Errors
/// If the solver gives no answer; the error says why.
pub fn needs(
    machine: &Machine,
    parts: &[Part],
    solver: &Solver,
    (workers, stop): (usize, &AtomicBool),
) -> Result<Vec<Need>, String> {
    let named = |&part: &Part| {
        let without = |why| format!("{why} ({} without {})", machine.name, part.name(machine));
        need(machine, part, solver, stop).map_err(without)
    };
    parallel(parts, workers, named).into_iter().collect()
}

fn need(machine: &Machine, part: Part, solver: &Solver, stop: &AtomicBool) -> Result<Need, String> {
    let budget = Budget { until: Instant::now() + LIMIT, stop };
    budget.over().map_or(Ok(()), Err)?;
    let lacking = machine.without(part);
    let relying: Vec<_> = obligations(&lacking).into_iter().filter(|it| relies(machine, part, it)).collect();
    let mut refuted = Vec::new();
    for &instance in INSTANCES {
        let sizes = sizes(machine, instance);
        for group in relying.chunk_by(|one, other| one.action() == other.action()) {
            let name = |obligation: &Obligation<'_>| {
                format!("{}:{}", obligation.action(), obligation.statement().name)
            };
            let answers = solver.ask_all(&together(group, &sizes), budget)?;
            if answers.len() != group.len() {
                return Err(format!(
                    "{} answers {} of {} questions",
                    solver.kind.name(),
                    answers.len(),
                    group.len()
                ));
            }
            refuted.extend(group.iter().zip(answers).filter(|(_, refuted)| *refuted).map(|(it, _)| name(it)));
            // Many obligations fail without an axiom. Stop at the first, as some of the rest are slow.
            if matches!(part, Part::Axiom(_)) && !refuted.is_empty() {
                break;
            }
        }
        if !refuted.is_empty() {
            break;
        }
    }
    let claim = matches!(part, Part::Invariant(_)) && relying.is_empty();
    Ok(Need { part, name: part.name(machine), refuted, claim })
}

/// Whether an obligation's proof may depend on the part; never if the action does not touch the goal. Statements are looked up by
/// name because their indices differ.
fn relies(machine: &Machine, part: Part, obligation: &Obligation<'_>) -> bool {
    let goal = obligation.statement();
    if let Goal::Keeps(action, _) = obligation.goal {
        let sets = &machine.actions[action].sets;
        if !machine.mentions(&goal.term).iter().any(|&symbol| sets.iter().any(|set| set.symbol == symbol)) {
            return false;
        }
    }
    match (part, obligation.goal) {
        (Part::Guard(action, _), Goal::Keeps(other, _)) => action == other,
        (Part::Invariant(invariant), Goal::Keeps(..) | Goal::Property(_)) => {
            let mut stated = machine.invariants.iter().chain(&machine.properties);
            stated.any(|it| it.name == goal.name && it.by.contains(&invariant))
        }
        (Part::Axiom(_), _) => true,
        _ => false,
    }
}

/// Whether an action is possible in some instance.
fn can_happen(machine: &Machine, action: usize, solver: &Solver, stop: &AtomicBool) -> Result<bool, String> {
    let budget = Budget { until: Instant::now() + LIMIT, stop };
    budget.over().map_or(Ok(()), Err)?;
    let about =
        |obligation: &Obligation<'_>| matches!(obligation.goal, Goal::Keeps(other, _) if other == action);
    let Some(any) = obligations(machine).into_iter().find(about) else { return Ok(true) };
    for &instance in INSTANCES {
        if solver.ask_all(&step(&any, &sizes(machine, instance)), budget)? == [true] {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether an action is declared with `never`, which gives it a property of the same name.
fn must_never_happen(machine: &Machine, action: &str) -> bool {
    machine.properties.iter().any(|property| property.name == action)
}

/// Necessity results for every part of some machines.
pub struct Necessity<'a> {
    /// Each machine, with its guards, its invariants and its axioms.
    pub machines: Vec<(&'a Machine, Vec<Need>)>,
    /// The actions that should be possible and are not, or are declared with `never` and are possible: the machine and the action.
    pub idle: Vec<(&'a str, &'a str)>,
}

impl<'a> Necessity<'a> {
    /// Leaves out each part in turn, and tries each action.
    ///
    /// # Errors
    /// If the solver gives no answer; the error says why.
    pub fn of(
        machines: &'a [Machine],
        solver: &Solver,
        workers: usize,
        stop: &AtomicBool,
    ) -> Result<Self, String> {
        let mut all = Self { machines: Vec::new(), idle: Vec::new() };
        for machine in machines {
            all.machines.push((machine, needs(machine, &Part::all(machine), solver, (workers, stop))?));
            let actions: Vec<_> = (0..machine.actions.len()).collect();
            let happen = parallel(&actions, workers, |&action| can_happen(machine, action, solver, stop));
            for (action, happens) in machine.actions.iter().zip(happen) {
                if happens? == must_never_happen(machine, &action.name) {
                    all.idle.push((&machine.name, &action.name));
                }
            }
        }
        Ok(all)
    }

    fn all(&self) -> impl Iterator<Item = (&'a Machine, &Need)> {
        self.machines.iter().flat_map(|(machine, needs)| needs.iter().map(|need| (*machine, need)))
    }

    /// The actions that are declared with `never`: the machine and the action.
    fn never(&self) -> Vec<(&'a str, &'a str)> {
        let actions = self
            .machines
            .iter()
            .flat_map(|&(machine, _)| machine.actions.iter().map(move |it| (machine, it)));
        let never = actions.filter(|(machine, action)| must_never_happen(machine, &action.name));
        never.map(|(machine, action)| (machine.name.as_str(), action.name.as_str())).collect()
    }

    /// The command's exit code.
    pub fn exit(&self) -> Exit {
        let needed = self.all().all(|(_, need)| need.is_needed());
        if needed && self.idle.is_empty() { Exit::Done } else { Exit::Survived }
    }

    /// A Markdown table of the parts of one kind.
    pub fn markdown(&self, kind: &str, is: fn(Part) -> bool) -> String {
        let mut table = format!("| machine | {kind} | refuted without it |\n| --- | --- | --- |\n");
        for (machine, need) in self.all().filter(|(_, need)| is(need.part)) {
            let _ = writeln!(table, "| {} | `{}` | {} |", machine.name, need.name, need.consequence("`"));
        }
        table
    }

    /// The human-readable table.
    pub fn text(&self) -> String {
        let mut table = Table::new();
        table.load_style(NOTHING).set_content_arrangement(ContentArrangement::Disabled);
        table.set_header(["machine", "without", "is refuted"]);
        for (machine, need) in self.all() {
            table.add_row([machine.name.clone(), need.name.clone(), need.consequence("")]);
        }
        let needless = self.all().filter(|(_, need)| !need.is_needed()).map(|(_, need)| need.name.as_str());
        let needless: Vec<_> = needless.collect();
        let never = self.never();
        let (possible, idle): (Vec<_>, Vec<_>) = self.idle.iter().copied().partition(|it| never.contains(it));
        let needed = match &needless[..] {
            [] => "Every guard, every invariant and every axiom is needed".into(),
            some => format!("No small counterexample was found without {}", some.join(", ")),
        };
        let happens = match &idle[..] {
            [] if never.is_empty() => "every action can happen".into(),
            [] => "every action can happen that is meant to".into(),
            some => format!("these actions are enabled in no small instance: {}", names(some).join(", ")),
        };
        let forbidden = match (&never[..], &possible[..]) {
            ([], _) => String::new(),
            (all, []) => format!(
                "These must never happen, and no small instance enables them: {}.\n",
                names(all).join(", ")
            ),
            (_, some) => format!(
                "These must never happen, but a small instance enables them: {}.\n",
                names(some).join(", ")
            ),
        };
        format!("{table}\n\n{needed}, and {happens}.\n{forbidden}")
    }

    pub fn json(&self) -> Value {
        let need = |(machine, need): (&Machine, &Need)| {
            json!({
                "machine": machine.name,
                "without": need.name,
                "refuted": need.refuted,
                "claim": need.claim,
            })
        };
        json!({
            "schema": 1,
            "command": "prove",
            "ok": self.exit() == Exit::Done,
            "necessary": self.all().map(need).collect::<Vec<_>>(),
            "idle": names(&self.idle),
        "never": names(&self.never()),
        })
    }
}

fn names(actions: &[(&str, &str)]) -> Vec<String> {
    actions.iter().map(|(machine, action)| format!("{machine} {action}")).collect()
}
