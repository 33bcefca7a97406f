//! Small random actors, each a table of reactions.

use std::borrow::Cow;
use std::cell::Cell;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::{RngSeed, TestRunner};
use state_sets::hash::Wide;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Envelope, Id, LossyNetwork, Network, Out, model_timeout};

use crate::oracle::{combination, compare, reachable};

/// Larger models are drawn again.
const ORACLE_STEPS_MAX: usize = 3_000;
const CASES: u32 = 1_000;
const STATES: u8 = 6;
const MESSAGES: u8 = 3;
/// The messages, the timer, and two random values.
const CAUSES: u8 = MESSAGES + 3;

#[derive(Clone, Copy, Debug)]
enum Command {
    /// To the actor that is so many places further.
    Send(usize, u8),
    SetTimer,
    CancelTimer,
    Choose,
    Save,
}

/// The next state, if it changes, and the commands.
type Reaction = (Option<u8>, Vec<Command>);

#[derive(Clone, Debug)]
struct Table {
    actors: usize,
    has_cycles: bool,
    start: Vec<Command>,
    /// By state and cause.
    reactions: Vec<Option<Reaction>>,
}

impl Table {
    fn react(&self, id: Id, state: &mut Cow<'_, u8>, cause: u8, out: &mut Out<Self>) {
        if let Some((next, commands)) = &self.reactions[usize::from(**state * CAUSES + cause)] {
            // Mostly upwards, as in real protocols. Otherwise silent steps would soon reach every state.
            if let Some(next) = next.filter(|&next| next > **state || self.has_cycles) {
                *state = Cow::Owned(next);
            }
            self.perform(id, **state, commands, out);
        }
    }

    fn perform(&self, id: Id, state: u8, commands: &[Command], out: &mut Out<Self>) {
        for command in commands {
            match *command {
                Command::Send(further, message) => {
                    out.send(((usize::from(id) + further) % self.actors).into(), message);
                }
                Command::SetTimer => out.set_timer((), model_timeout()),
                Command::CancelTimer => out.cancel_timer(()),
                Command::Choose => out.choose_random("coin", vec![1, 2]),
                Command::Save => out.save(state),
            }
        }
    }
}

impl Actor for Table {
    type Msg = u8;
    type State = u8;
    type Timer = ();
    type Random = u8;
    type Storage = u8;

    fn on_start(&self, id: Id, stored: &Option<u8>, out: &mut Out<Self>) -> u8 {
        self.perform(id, stored.unwrap_or(0), &self.start, out);
        stored.unwrap_or(0)
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, u8>, _: Id, message: u8, out: &mut Out<Self>) {
        self.react(id, state, message, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, u8>, (): &(), out: &mut Out<Self>) {
        self.react(id, state, MESSAGES, out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, u8>, value: &u8, out: &mut Out<Self>) {
        self.react(id, state, MESSAGES + value, out);
    }
}

/// Each actor's highest state, and the states that the properties look for.
#[derive(Clone, Debug)]
struct Goals {
    highest: Vec<u8>,
    wanted: Vec<u8>,
    /// A combination that some run reaches.
    reached: Wide,
}

#[derive(Clone, Debug)]
struct Case {
    tables: Vec<Table>,
    goals: Goals,
    max_crashes: usize,
    is_lossy: bool,
    first_message: Option<u8>,
}

fn case() -> impl Strategy<Value = Case> {
    (2..=3_usize).prop_flat_map(|actors| {
        let command = prop_oneof![
            10 => (0..actors, 0..MESSAGES).prop_map(|(further, message)| Command::Send(further, message)),
            2 => Just(Command::SetTimer),
            1 => Just(Command::CancelTimer),
            1 => Just(Command::Choose),
            1 => Just(Command::Save),
        ];
        let reaction = prop::option::weighted(
            0.55,
            (prop::option::weighted(0.7, 1..STATES), vec(command.clone(), 0..2)),
        );
        let table =
            (prop::bool::weighted(0.25), vec(command, 1..4), vec(reaction, usize::from(STATES * CAUSES)))
                .prop_map(move |(has_cycles, start, reactions)| Table {
                    actors,
                    has_cycles,
                    start,
                    reactions,
                });
        let goals = (vec(STATES - 2..STATES, actors), vec(0..STATES, actors))
            .prop_map(|(highest, wanted)| Goals { highest, wanted, reached: [0; 2] });
        let crashes = prop_oneof![6 => Just(0), 2 => Just(1), 1 => Just(2)];
        (vec(table, actors), goals, crashes, prop::bool::weighted(0.1), prop::option::of(0..MESSAGES))
            .prop_map(|(tables, goals, max_crashes, is_lossy, first_message)| Case {
                tables,
                goals,
                max_crashes,
                is_lossy,
                first_message,
            })
    })
}

fn model(case: &Case) -> ActorModel<Table, Goals> {
    let first = case.first_message.map(|msg| Envelope { src: 7.into(), dst: 0.into(), msg });
    ActorModel::new(case.goals.clone(), ())
        .actors(case.tables.clone())
        .init_network(Network::new_unordered_duplicating(first))
        .lossy_network(if case.is_lossy { LossyNetwork::Yes } else { LossyNetwork::No })
        .max_crashes(case.max_crashes)
        .within_boundary(|goals, whole| {
            whole.actor_states.iter().zip(&goals.highest).all(|(state, highest)| **state <= *highest)
        })
        .property(Expectation::Always, "two states never meet", |model, whole| {
            (0..2).any(|actor| *whole.actor_states[actor] != model.cfg.wanted[actor])
        })
        .property(Expectation::Sometimes, "all have moved", |_, whole| {
            whole.actor_states.iter().all(|state| **state > 0)
        })
        .property(Expectation::Sometimes, "reached", |model, whole| combination(whole) == model.cfg.reached)
}

#[test]
fn state_sets_and_stateright_agree_on_random_actors() {
    let config = ProptestConfig {
        cases: CASES,
        rng_seed: RngSeed::Fixed(151),
        max_global_rejects: CASES,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let found = [0; 2].map(Cell::new);
    let agree = |(case, goal): (Case, Index)| {
        let mut model = model(&case);
        let states = reachable(&model, ORACLE_STEPS_MAX).ok_or(TestCaseError::reject("too large"))?;
        model.cfg.reached = combination(goal.get(&states));
        let verdict = compare(&model, &states);
        for (count, property) in found.iter().zip(&model.properties) {
            count.update(|count| count + u32::from(verdict.discovery(property.name).unwrap().is_some()));
        }
        Ok(())
    };
    TestRunner::new(config).run(&(case(), any::<Index>()), agree).unwrap();
    let is_mixed = |count: &Cell<u32>| (CASES / 20..CASES / 2).contains(&count.get());
    assert!(found.iter().all(is_mixed), "each verdict must be common: {found:?}");
}
