//! What the models have in common: their form, their limits and their results.

use std::fmt::{Debug, Display};
use std::hash::Hash;

use serde::{Deserialize, Serialize};

use crate::sample::{self, After, Describe};
use crate::search::engine::{End, Limits};

/// A deliberate mistake.
#[derive(Clone, Copy, Debug)]
pub struct Mistake {
    pub name: &'static str,
    pub instead: &'static str,
}

/// The mistake that a search makes, if any.
#[derive(Clone, Copy)]
pub(super) struct Variant(pub(super) Option<Mistake>);

impl Variant {
    pub(super) fn is(self, mistake: Mistake) -> bool {
        self.0.is_some_and(|it| it.name == mistake.name)
    }
}

/// A situation that some run must reach, so that the claim does not hold vacuously.
pub(super) type Probe<W> = (&'static str, fn(&W) -> bool);

/// The state of one model. It is displayed as the setting of a run that begins with it.
pub(super) trait World: Clone + Debug + Display + Eq + Hash + Send + Sync + 'static {
    type Action: Clone + Debug + Display + PartialEq + Send + Sync;

    const PROBES: &'static [Probe<Self>];
    /// The lifelines of a sequence diagram.
    const LANES: &'static [&'static str] = &["server 0", "server 1", "server 2"];
    /// The fault that is a failure of progress, and not of safety.
    const STUCK: Option<&'static str> = None;

    fn initial(variant: Variant) -> Vec<Self>;
    /// The initial states of larger scopes, which a quick search leaves out. No variant needs them.
    fn larger(_: Variant) -> Vec<Self> {
        Vec::new()
    }
    /// The steps to try.
    fn actions(&self, actions: &mut Vec<Self::Action>);
    /// None if that step is not possible.
    fn take(&mut self, action: Self::Action, variant: Variant) -> Option<()>;
    /// How this state violates the claim, if it does.
    fn fault(&self, variant: Variant) -> Option<&'static str>;

    /// Where a step from this state is drawn.
    fn place(&self, action: &Self::Action) -> Place;
    /// The parts of this state: the name of each, and sentences.
    fn parts(&self) -> Vec<(String, String)>;
    /// What real replicas do during a step from this state, if the model has any.
    fn events(&self, _: &Self::Action, _: Task<'_>) -> Vec<(sample::Step, After)> {
        Vec::new()
    }
    /// What else a reader should know of this state's fault.
    fn diagnosis(&self) -> Option<String> {
        None
    }
}

/// A step's precondition.
pub(super) fn require(condition: bool) -> Option<()> {
    condition.then_some(())
}

/// Items with commas between them, or `none`.
pub(super) fn listed(items: impl IntoIterator<Item = impl Display>) -> String {
    let items: Vec<_> = items.into_iter().map(|it| it.to_string()).collect();
    if items.is_empty() { "none".into() } else { items.join(", ") }
}

/// What a model is asked to do.
#[derive(Clone, Copy, Default)]
pub struct Task<'a> {
    pub mistake: Option<Mistake>,
    /// A model takes one thread, whatever these allow.
    pub limits: Option<&'a Limits<'a>>,
    /// What a sampled model draws its runs from, unless it is to take `only` one.
    pub seed: u64,
    pub only: Option<&'a Sample>,
    pub skips_progress: bool,
    /// Whether a model with several scopes leaves out the larger ones.
    pub is_quick: bool,
    /// Without this, a counterexample lacks the events of real replicas.
    pub describe: Option<Describe>,
}

/// One run of a sampled model.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sample {
    pub seed: u64,
    pub number: u64,
    /// The keys of the faults and updates that happen.
    pub kept: Vec<i64>,
}

impl Task<'_> {
    pub(super) fn variant(self) -> Variant {
        Variant(self.mistake)
    }

    /// Why a search that takes so many bytes must end now, if it must.
    pub(super) fn must_end(self, bytes: usize) -> Option<&'static str> {
        Some(match self.limits?.reached(bytes)? {
            End::Time => "its time was up",
            End::Memory => "the search would exceed its memory limit",
            _ => "it was interrupted",
        })
    }
}

/// A run that violates a claim.
#[derive(Default, Debug)]
pub struct Run {
    pub setting: String,
    pub lanes: Vec<String>,
    pub steps: Vec<RunStep>,
    pub fault: &'static str,
    pub diagnosis: Option<String>,
    /// Whether that fault is a failure of progress, and not of safety.
    pub is_stuck: bool,
}

/// One step of such a run.
#[derive(Clone, Debug)]
pub struct RunStep {
    pub words: String,
    pub place: Place,
    /// The state that it leaves: the name of each part, and sentences.
    pub parts: Vec<(String, String)>,
    /// What real replicas do during it.
    pub events: Vec<(sample::Step, After)>,
}

/// Where a step is drawn in a sequence diagram. Lanes are counted from 0.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub enum Place {
    /// Across all lanes, as when time passes.
    #[default]
    Across,
    At(u8),
    /// A crash or a lost disk.
    Fault(u8),
    Arrow {
        from: u8,
        to: u8,
    },
}

impl Run {
    /// The fault of a run that ends in this panic.
    pub(super) fn fault_of(panic: &str) -> &'static str {
        format!("the code has {panic}").leak()
    }
}

/// The result of a search.
#[derive(Debug, Default)]
pub struct SearchResult {
    pub states: usize,
    /// How many runs were sampled, in place of a search of all states.
    pub sampled: usize,
    /// What those samples are, as a plural.
    pub samples: &'static str,
    /// Why the search has ended early, if it has.
    pub incomplete: Option<&'static str>,
    pub run: Option<Run>,
    /// Which sample that run is.
    pub sample: Option<Sample>,
    /// The probes that a complete search has not reached.
    pub unreached: Vec<&'static str>,
}

/// One of the models.
#[derive(Clone, Copy, Debug)]
pub struct Decision {
    pub name: &'static str,
    /// Its handler's file in `spec/src`.
    pub handler: &'static str,
    pub claim: &'static str,
    pub mistakes: &'static [Mistake],
    pub explore: fn(Task<'_>) -> SearchResult,
}
