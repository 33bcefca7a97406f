//! Sampled runs that no [`State`](crate::state::State) could hold, because they have thousands of messages and fine-grained time. The
//! replicas run by value.
//!
//! `setting` draws a run's parameters, and `cluster` runs the replicas, also for the model of patience. `stability` and `long` each have a schedule and judges.

pub(crate) mod cluster;
mod event;
pub mod guided;
mod long;
mod loss;
mod setting;
mod stability;
pub mod timed;

use serde::{Deserialize, Serialize};
use spec::{LocalTime, Replica, ServerSet};

use crate::properties::NO_PANIC;
use crate::scope::Value;
use crate::step::calls::guarded_in;
use crate::support::random::Random;
use crate::support::shorten::{Choices, shorten};
use crate::variants::Variant;
use crate::variants::rules::Watched;
use cluster::Cluster;
pub use event::{Event, FOR_GOOD, Step};
use long::script::Script;
pub use setting::Setting;

/// A property that is violated, and why.
type Fault = (&'static str, String);

/// What a run is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// A leader and one quorum are spared, and the leader must stay.
    TimelyQuorum,
    /// Many clients work through any faults, and long after them.
    Long,
}

/// All that determines a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Course {
    /// It is drawn from a seed. With a timely quorum, only the `kept` faults and requests happen.
    Drawn { kind: Kind, seed: u64, number: u64, kept: Option<Vec<i64>> },
    /// It is a long run, of which every step is given.
    Scripted(Box<Script>),
}

/// The rules that the servers follow, and how a run is looked at.
#[derive(Clone, Copy)]
pub struct Judging<'a> {
    pub rules: Variant,
    /// The properties that are not judged. A panic ends a run all the same.
    pub skipped: &'a [&'a str],
    /// With this, the run keeps what each step has left.
    pub describe: Option<Describe>,
}

/// Puts a server into words, given the time on its clock.
pub type Describe = fn(&Replica<Value, Watched>, LocalTime) -> String;

/// What a step has left.
#[derive(Clone, Debug)]
pub struct After {
    /// The step's server, in words.
    pub server: String,
    /// The servers that hold a lease, and those whose grant to another server runs.
    pub holders: ServerSet,
    pub grantors: ServerSet,
}

/// One run, up to the step that violates a property, if any does.
pub struct Run {
    pub setting: Setting,
    /// Those since time 0.
    pub steps: Vec<Step>,
    /// One for each step, if the run describes states.
    pub states: Vec<After>,
    /// The property that is violated, and why.
    pub fault: Option<(&'static str, String)>,
    /// After how many steps the faults of a long run have ended, if they have.
    pub calm_from: Option<usize>,
    /// The place of the first step of a script that is not possible.
    pub refused: Option<usize>,
    clocks: Vec<cluster::Clock>,
    choices: Choices,
}

impl Run {
    /// Takes one run.
    pub fn take(course: &Course, judging: Judging<'_>) -> Self {
        let (kind, mut random, kept) = match course {
            Course::Drawn { kind, seed, number, kept } => {
                (*kind, Random::new(*seed, *number), kept.as_deref())
            }
            Course::Scripted(script) => return script.replay(judging),
        };
        Self::of(&Setting::draw(kind, &mut random), random, judging, |cluster, run| match kind {
            Kind::TimelyQuorum => {
                run.choices = Choices::keeping(kept);
                stability::judge(cluster, judging.skipped, run)
            }
            Kind::Long => long::judge(cluster, judging.skipped, run),
        })
    }

    /// Lets `judge` run a new cluster, and catches a panic.
    fn of(
        setting: &Setting,
        random: Random,
        judging: Judging<'_>,
        judge: impl FnOnce(&mut Cluster<'_>, &mut Self) -> Result<(), Fault>,
    ) -> Self {
        let (steps, states, fault, calm_from, refused, clocks, choices) = Default::default();
        let (mut run, mut cluster) = (
            Self { setting: setting.clone(), steps, states, fault, calm_from, refused, clocks, choices },
            None,
        );
        let judged = guarded_in("a sampled run", || {
            judge(cluster.insert(Cluster::new(setting, judging, random)), &mut run)
        });
        run.fault =
            judged.unwrap_or_else(|panic| Err((NO_PANIC, format!("the last step has {panic}")))).err();
        if let Some(cluster) = cluster {
            run.clocks = cluster.clocks;
            run.steps.extend(cluster.unfinished);
        }
        run
    }

    fn violates(&self, property: &str) -> bool {
        self.fault.as_ref().is_some_and(|(violated, _)| *violated == property)
    }

    /// A course with fewer steps than this run's, which violates the same property; or else this run's own `course`.
    pub fn shortened(&self, course: &Course, judging: Judging<'_>) -> Course {
        match (course, &self.fault) {
            (Course::Drawn { kind: Kind::Long, .. }, Some((property, _))) => {
                Script::shortened(self, property, judging)
                    .map_or_else(|| course.clone(), |it| Course::Scripted(it.into()))
            }
            // To leave out a single step would break the promise of a timely quorum.
            (&Course::Drawn { kind, seed, number, .. }, Some((property, _))) => {
                let keeping = |kept: &[i64]| Course::Drawn { kind, seed, number, kept: Some(kept.into()) };
                keeping(&shorten(self.choices.taken.clone(), |kept| {
                    let run = Self::take(&keeping(kept), judging);
                    (run.violates(property) && run.steps.len() <= self.steps.len())
                        .then_some(run.choices.taken)
                }))
            }
            _ => course.clone(),
        }
    }
}
