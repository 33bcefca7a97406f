//! Random walks through scopes that are too large to exhaust: the same handlers, the same properties, judged after
//! every step. A walk that breaks one is minimised.
//!
//! A walk depends only on the seed, its number and the bounds. Each walk draws a weight, possibly zero, for each kind of action
//! (swarm testing, Groce et al. 2012): one is full of crashes, the next has none and keeps renewing leases. Together they cover
//! more than uniform walks do.

mod bounds;

use std::collections::BTreeSet;

use model_checker::internal::{Random, timed_run, timed_scope};
use serde::{Deserialize, Serialize};
use spec::ServerId;

use crate::scope::{Reductions, SERVERS_MAX, Scope};
use crate::state::State;
use crate::step::Input;
use crate::system::properties::{PROPERTIES, RECOVERABILITY};
use crate::system::{Action, System};
use crate::tell::act::Act;
use crate::tell::replay::{Run, perform};
use crate::variants::Variant;
use bounds::TIMED;
pub use bounds::{timed, wide};

/// The parameters of a simulation.
#[derive(Clone)]
pub struct Plan {
    pub scope: Scope,
    pub variant: Variant,
    pub reductions: Reductions,
    /// The source of all randomness.
    pub seed: u64,
    /// Maximum steps per walk.
    pub steps_max: usize,
}

/// The result of one walk.
pub struct Walk {
    /// The walk's bounds: those that it drew from the plan's.
    pub scope: Scope,
    /// How many steps it took.
    pub steps: usize,
    /// The probes reached.
    pub reached: Vec<&'static str>,
    /// Whether the walk hit the limit on distinct messages.
    pub overflowed: bool,
    pub run: Run,
    /// The property that fell in its last state, if one did.
    pub fell: Option<&'static str>,
}

/// A walk's weights for each kind of action.
struct Taste {
    weights: [usize; KINDS],
    /// The share of deliveries, in tenths, that pick a message not delivered before.
    fresh: usize,
    /// Maximum length of a network partition, in steps; none for no partitions.
    parted: Option<usize>,
    /// The servers on one side of the partition, as bits, and the steps that it has left.
    side: (usize, usize),
}

const KINDS: usize = 10;
const DELIVER: usize = 0;

fn kind(action: Action) -> usize {
    match action {
        Action::At(_, input) => match input {
            Input::Deliver(_) => DELIVER,
            Input::Elect => 1,
            Input::Renew | Input::Retry | Input::Forward | Input::CatchUp => 2,
            Input::Submit(_) | Input::Change(_) => 3,
            Input::Read => 4,
            Input::Resign => 5,
            Input::Flush => 6,
            Input::Crash(_) | Input::Wipe | Input::Damage(_) | Input::Doubt(_) => 7,
            Input::Tick(_) => 8,
            Input::Compact => 9,
        },
        Action::Tick(_) => 8,
    }
}

impl Taste {
    fn draw(random: &mut Random) -> Self {
        // Rare things must stay rare, or the bounds are used up before anything is decided.
        const LIKELIHOODS: [[usize; 4]; KINDS] = [
            [60, 80, 120, 200], // deliver
            [1, 2, 4, 8],       // elect
            [0, 4, 8, 16],      // renew
            [0, 4, 8, 16],      // submit
            [0, 1, 4, 8],       // read
            [0, 0, 1, 2],       // resign
            [20, 40, 80, 120],  // flush
            [0, 1, 2, 6],       // crash
            [0, 4, 12, 30],     // tick
            [0, 1, 4, 8],       // compact
        ];
        let weights = LIKELIHOODS.map(|choices| choices[random.below(choices.len())]);
        let parted = [None, Some(20), Some(60), Some(150)][random.below(4)];
        Self { weights, fresh: 7 + random.below(4), parted, side: (0, 0) }
    }

    /// Occasionally repartitions or heals the network.
    fn weather(&mut self, random: &mut Random) {
        let Some(most) = self.parted else { return };
        self.side = match self.side {
            (_, 0) => (random.below(1 << SERVERS_MAX), random.below(most)),
            (servers, steps) => (servers, steps - 1),
        };
    }

    /// Whether a message can cross the network now.
    fn passes(&self, from: ServerId, to: ServerId) -> bool {
        let side = |server: ServerId| self.side.0 & (1 << server.0) != 0;
        side(from) == side(to)
    }

    /// Picks an action and returns its index.
    fn choose(&self, actions: &[Action], delivered: &[bool], random: &mut Random) -> usize {
        let mut of_kind = [const { Vec::new() }; KINDS];
        let mut fresh = Vec::new();
        for (place, &action) in actions.iter().enumerate() {
            if let Action::At(to, Input::Deliver(message)) = action {
                if !self.passes(message.from, to) {
                    continue;
                }
                if !delivered.get(message.0.index).is_some_and(|&delivered| delivered) {
                    fresh.push(place);
                }
            }
            of_kind[kind(action)].push(place);
        }
        let weight = |kind: usize| if of_kind[kind].is_empty() { 0 } else { self.weights[kind] };
        let total: usize = (0..KINDS).map(weight).sum();
        let mut left = random.below(total);
        let chosen = (0..KINDS).find(|&kind| {
            let within = left < weight(kind);
            left = left.saturating_sub(weight(kind));
            within
        });
        let among = match chosen {
            Some(DELIVER) if !fresh.is_empty() && random.below(10) < self.fresh => &fresh,
            Some(kind) => &of_kind[kind],
            // Every action with a non-zero weight is used up or blocked by the partition.
            None => return random.below(actions.len()),
        };
        among[random.below(among.len())]
    }
}

impl Plan {
    fn system(&self, scope: &Scope) -> System {
        System::new(scope, self.variant, self.reductions)
    }
}

/// Walk `number` of a plan.
pub fn walk(plan: &Plan, number: u64) -> Walk {
    let mut random = Random::new(plan.seed, number);
    if plan.scope.name == TIMED {
        let scope = timed_scope(&plan.scope, &mut random);
        let system = plan.system(&scope);
        let (run, fell) = timed_run(&system, random);
        return Walk::of(scope, &system, run, fell);
    }
    let scope = bounds::draw(&plan.scope, number, &mut random);
    let system = plan.system(&scope);
    let mut taste = Taste::draw(&mut random);
    let mut state = system.initial_state();
    let (mut run, mut delivered): (Run, Vec<bool>) = (Vec::new(), Vec::new());
    let mut fell = None;
    while fell.is_none() && run.len() < plan.steps_max && !system.overflowed() {
        taste.weather(&mut random);
        let Some((action, next)) = step(&system, &state, &taste, &mut delivered, &mut random) else { break };
        run.push((state, Some(action)));
        state = next;
        let recovers = run.len().is_multiple_of(RECOVERY_STEPS);
        fell = first_broken(&system, &state, recovers);
    }
    run.push((state, None));
    Walk::of(scope, &system, run, fell)
}

impl Walk {
    fn of(scope: Scope, system: &System, run: Run, fell: Option<&'static str>) -> Self {
        let reached =
            system.probes().into_iter().filter(|&(_, reached)| reached).map(|(name, _)| name).collect();
        Self { steps: run.len() - 1, reached, overflowed: system.overflowed(), run, fell, scope }
    }
}

/// Takes a step that changes the state, if there is one.
fn step(
    system: &System,
    state: &State,
    taste: &Taste,
    delivered: &mut Vec<bool>,
    random: &mut Random,
) -> Option<(Action, State)> {
    let mut actions = system.actions(state);
    while !actions.is_empty() {
        let action = actions.swap_remove(taste.choose(&actions, delivered, random));
        if let Action::At(_, Input::Deliver(message)) = action {
            delivered.resize(delivered.len().max(message.0.index + 1), false);
            delivered[message.0.index] = true;
        }
        if let Some(next) = system.next_state(state, action) {
            return Some((action, next));
        }
    }
    None
}

/// Steps between recoverability checks, each of which runs a whole schedule of its own.
const RECOVERY_STEPS: usize = 20;

/// The first property that is checked, in the order of the table, and that a state breaks.
fn first_broken(system: &System, state: &State, recovers: bool) -> Option<&'static str> {
    let rules = PROPERTIES.iter().enumerate();
    let mut judged = rules.filter(|&(place, rule)| {
        system.looked_for() & (1 << place) != 0 && (recovers || rule.name != RECOVERABILITY)
    });
    judged.find(|&(place, _)| !system.holds(place, state)).map(|(_, rule)| rule.name)
}

/// A run's actions in self-contained form.
fn acts(run: &Run) -> Vec<Act> {
    run.iter().filter_map(|(_, action)| action.map(Act::from)).collect()
}

/// Removes actions that are not needed to break `property` (delta debugging, Zeller and Hildebrandt 2002), until no single action
/// can be removed. The result still breaks the property.
pub fn minimise(plan: &Plan, scope: &Scope, property: &str, run: &Run) -> (System, Run) {
    let fresh = || plan.system(scope);
    let mut minimiser = Minimiser { fresh: &fresh, property, system: fresh() };
    let mut best = acts(run);
    let mut size = best.len().div_ceil(2);
    while size > 0 {
        let mut from = 0;
        let mut shorter = false;
        while from < best.len() {
            let without = [&best[..from], &best[(from + size).min(best.len())..]].concat();
            if let Some(found) = minimiser.breaks(&without) {
                best = found;
                shorter = true;
            } else {
                from += size;
            }
        }
        size = if shorter { size } else { size / 2 };
    }
    let system = fresh();
    let run = attempt(&system, property, &best).unwrap_or_else(|| run.clone());
    (system, run)
}

struct Minimiser<'a> {
    fresh: &'a dyn Fn() -> System,
    property: &'a str,
    /// Reused across attempts, which share most states.
    system: System,
}

impl Minimiser<'_> {
    /// The actions actually performed up to the violation, if there is one.
    fn breaks(&mut self, some: &[Act]) -> Option<Vec<Act>> {
        let run = attempt(&self.system, self.property, some);
        if !self.system.overflowed() {
            return run.as_ref().map(acts);
        }
        // All attempts together exceeded the message limit; a single attempt may still fit.
        self.system = (self.fresh)();
        attempt(&self.system, self.property, some).as_ref().map(acts)
    }
}

/// Performs the actions that are enabled. Returns the run up to the violation, if there is one.
fn attempt(system: &System, property: &str, acts: &[Act]) -> Option<Run> {
    let place = PROPERTIES.iter().position(|rule| rule.name == property)?;
    let mut state = system.initial_state();
    let mut run = Vec::new();
    for act in acts {
        let exactly = perform(system, &state, act);
        let Some((action, next)) = exactly.or_else(|| alike(system, &state, act)) else { continue };
        run.push((state, Some(action)));
        state = next;
        if !system.holds(place, &state) {
            run.push((state, None));
            return Some(run);
        }
    }
    None
}

/// Delivers the latest message of the same kind on the same link: a removed action may have changed a number in it.
fn alike(system: &System, state: &State, act: &Act) -> Option<(Action, State)> {
    let Act::Deliver { from, to, message, .. } = act else { return None };
    let kind = std::mem::discriminant(message);
    let messages = system.in_flight(state).into_iter();
    let same = messages
        .filter(|sent| (sent.from, sent.to) == (*from, *to) && std::mem::discriminant(&sent.message) == kind);
    let action = Action::At(*to, Input::Deliver(same.max_by_key(|sent| sent.0.index)?));
    Some((action, system.next_state(state, action)?))
}

/// The combined results of several walks.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct Batch {
    pub walks: u64,
    /// Total steps.
    pub steps: u64,
    /// Steps in the longest walk.
    pub longest: u64,
    /// The number of walks that hit the limit on distinct messages.
    pub overflowed: u64,
    /// The probes reached by any walk.
    pub reached: BTreeSet<String>,
    /// The first walk that broke a property.
    pub failed: Option<u64>,
}

impl Batch {
    /// Runs these walks, stopping at the first that breaks a property.
    pub fn run(plan: &Plan, numbers: std::ops::Range<u64>) -> Self {
        let mut batch = Self::default();
        for number in numbers {
            let walk = walk(plan, number);
            batch.add(Self {
                walks: 1,
                steps: walk.steps as u64,
                longest: walk.steps as u64,
                overflowed: walk.overflowed.into(),
                reached: walk.reached.into_iter().map(String::from).collect(),
                failed: walk.fell.map(|_| number),
            });
            if batch.failed.is_some() {
                break;
            }
        }
        batch
    }

    /// Merges in another batch's results.
    pub fn add(&mut self, other: Self) {
        self.walks += other.walks;
        self.steps += other.steps;
        self.longest = self.longest.max(other.longest);
        self.overflowed += other.overflowed;
        self.reached.extend(other.reached);
        self.failed = [self.failed, other.failed].into_iter().flatten().min();
    }
}
