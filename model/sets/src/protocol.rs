//! What the search needs to know of a protocol.

use crate::{layout::Layout, sets::StateSet};

/// A state of one of a protocol's machines.
pub type State<P> = <<P as Protocol>::Layout as Layout>::State;

/// A protocol's shared value.
pub type Shared<P> = <<P as Protocol>::Layout as Layout>::Shared;

/// A protocol's state set.
pub type Set<P> = StateSet<<P as Protocol>::Layout>;

/// A step of one machine.
pub struct Step<P: Protocol> {
    /// The machine's state after the step.
    pub to: State<P>,
    /// The numbers of the messages that it sends.
    pub sent: Box<[usize]>,
    /// The machine's new *class*, if the step changes it. A class is what other machines can notice of a state, so all states of a
    /// local set have one class.
    pub class: Option<u64>,
    /// Its name in a run.
    pub action: P::Action,
    /// What [`Protocol::notice`] needs to know of it.
    pub note: P::Note,
}

/// Sets are compared only with those of their *part*, which one thread at a time works on. Parts are taken in rising order, and are
/// forgotten once the search has passed their rank. A poor choice of parts costs time, and changes no result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PartId {
    /// How far a run has come. No step should lower it.
    pub rank: u64,
    /// Equal for sets that may cover each other.
    pub key: u64,
}

/// A protocol, as one thread sees it. Each step is computed once and then cached, so it must depend only on its state and its input.
pub trait Protocol: Sized {
    /// The types of its state sets.
    type Layout: Layout;
    /// The cause of a step, such as a message or a timeout.
    type Input: Copy + PartialEq;
    /// The name of a step in a run.
    type Action: Copy;
    /// What the protocol keeps with each step.
    type Note;

    /// The number of machines.
    fn machines(&self) -> usize;

    /// The machine that a message is sent to, and the input by which that machine takes the message.
    fn delivery(&self, message: usize) -> (usize, Self::Input);

    /// Lists the enabled inputs other than messages. They may depend on the shared value and the classes of the [present set](Self::begin).
    fn inputs(&mut self, machine: usize, state: State<Self>, inputs: &mut Vec<Self::Input>);

    /// The step by which a machine takes an input. `None` if it ignores the input.
    fn step(&mut self, machine: usize, state: State<Self>, input: Self::Input) -> Option<Step<Self>>;

    /// Is shown each enabled step, and returns the shared value after it. `None` if the step leaves the bounds of the search.
    fn notice(&mut self, machine: usize, step: &Step<Self>) -> Option<Shared<Self>>;

    /// The part of a set.
    fn part(&mut self, set: &Set<Self>) -> PartId;

    /// Whether to give up a machine's closure, which has so many states by now. It may have no end.
    fn gives_up(&self, states: usize) -> bool;

    /// Is told the present set, before the calls that concern it.
    fn begin(&mut self, _set: &Set<Self>) {}

    /// Whether a message of this step is *dead*: no delivery of it will ever change anything. A dead message counts as not sent.
    fn is_dead(&self, _step: &Step<Self>, _message: usize) -> bool {
        false
    }

    /// Whether [`Self::is_dead`] may answer differently since the set was begun. The set is then closed again.
    fn has_news(&self) -> bool {
        false
    }

    /// Removes dead messages from the sets to which the steps of one machine lead.
    fn drop_dead(&mut self, _machine: usize, _successors: &mut [Set<Self>]) {}

    /// Adds the successors by *joint* steps, which all machines take at once, such as the tick of their clocks.
    fn joint_steps(&mut self, _set: &Set<Self>, _successors: &mut Vec<Set<Self>>) {}

    /// Turns states of the `nth` of those successors into states of `set` that lead there, and names the step.
    fn undo_joint_step(
        &mut self,
        _set: &Set<Self>,
        _nth: usize,
        _states: &mut [State<Self>],
    ) -> Option<Self::Action> {
        None
    }
}
