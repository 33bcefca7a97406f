//! What happens in a run, and how it reaches the handlers.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use spec::internal::assertions::{Allowed, Violation};
use spec::internal::{equals_its_reads, step_reads};
use spec::{
    Command, Delivery, Effect, Effects, Input, LocalTime, Message, ReadId, Record, Replica, ServerId,
};

use crate::scope::Value;
use crate::variants::rules::Watched;

/// The end of a cut that never ends. To the others its server is down, so that takes no more steps.
pub const FOR_GOOD: i64 = i64::MAX;

/// Something that happens at one server.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Event {
    /// The handlers get an input.
    Input(Input<Value>),
    /// The handlers get several reads in one step. A saved run of 0.1.7 has other inputs here too, which come one by one.
    Batch(Vec<Input<Value>>),
    /// The disk has written everything.
    Flush,
    /// The server takes a snapshot, and compacts its log.
    Compact,
    /// The server crashes, loses what it has not written, and restarts.
    Restart,
    /// The server loses its disk, and starts to recover.
    Wipe,
    /// The server restarts without its open votes, and perhaps without its snapshot.
    Damage { snapshot: bool },
    /// The server's clock jumps ahead by a grant term.
    Leap,
    /// Until this time no message gets out of the server, or else none gets in. Each is lost, or waits until then.
    Cut { outwards: bool, until: i64 },
}

impl Event {
    /// The inputs that it brings.
    pub fn inputs(&self) -> &[Input<Value>] {
        match self {
            Self::Input(input) => std::slice::from_ref(input),
            Self::Batch(inputs) => inputs,
            _ => &[],
        }
    }

    /// Calls the handlers, if the event is for them.
    pub(super) fn give(&self, replica: &mut Replica<Value, Watched>, now: LocalTime) -> Effects<Value> {
        let mut effects = Effects::new();
        match self {
            Self::Input(input) => replica.step(input.clone(), now, &mut effects),
            Self::Compact => replica.step(Input::Install(replica.snapshot()), now, &mut effects),
            Self::Batch(inputs) => match reads(inputs) {
                Some(reads) => step_reads(replica, reads, now, &mut effects),
                None => inputs.iter().for_each(|input| replica.step(input.clone(), now, &mut effects)),
            },
            _ => {}
        }
        effects
    }

    /// What a server would assert about the call.
    pub(super) fn allowed(&self, replica: &Replica<Value, Watched>) -> Result<Allowed, Violation> {
        match self {
            Self::Input(input) => Allowed::of_input(replica, input),
            _ => Ok(Allowed::of(replica)),
        }
    }

    /// Whether it is a batch that this server would take otherwise than its single inputs.
    pub(super) fn is_unequal_batch(&self, replica: &Replica<Value, Watched>, now: LocalTime) -> bool {
        let Self::Batch(inputs) = self else { return false };
        reads(inputs).is_some_and(|reads| !equals_its_reads(replica, reads, now))
    }

    /// The event for inputs of which each [continues] the one before: a batch of reads, or a bundle.
    pub(super) fn of(mut inputs: Vec<Input<Value>>) -> Self {
        let updates = |input: &Input<Value>| match input {
            Input::Submit(command) => command.updates().to_vec(),
            _ => Vec::new(),
        };
        match inputs[..] {
            [_] => Self::Input(inputs.remove(0)),
            [Input::Submit(_), ..] => {
                Self::Input(Input::Submit(Command::Bundle(inputs.iter().flat_map(updates).collect())))
            }
            _ => Self::Batch(inputs),
        }
    }
}

/// Whether an input can follow another in one step.
pub(super) fn continues(last: &Input<Value>, next: &Input<Value>) -> bool {
    match (last, next) {
        (Input::Read(last), Input::Read(next)) => last + 1 == *next,
        _ => [last, next].iter().all(|it| matches!(it, Input::Submit(Command::Update(_)))),
    }
}

/// The reads of a batch.
fn reads(inputs: &[Input<Value>]) -> Option<Range<ReadId>> {
    let [Input::Read(first), .., Input::Read(last)] = *inputs else { return None };
    Some(first..last + 1)
}

/// An event, and what the handlers did about it.
#[derive(Clone, Debug)]
pub struct Step {
    /// The time of the run.
    pub at: i64,
    pub server: ServerId,
    pub event: Event,
    pub effects: Vec<Effect<Value>>,
}

impl Step {
    /// Whether the server attempts a view.
    pub fn attempts(&self) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Persist(Record::Attempt(_))))
    }

    pub(super) fn delivered(&self) -> impl Iterator<Item = &Delivery<Value>> {
        self.effects
            .iter()
            .filter_map(|it| if let Effect::Deliver(delivery) = it { Some(delivery) } else { None })
    }

    pub(super) fn sent(&self) -> impl Iterator<Item = &Message<Value>> {
        self.effects
            .iter()
            .filter_map(|it| if let Effect::Send { message, .. } = it { Some(message) } else { None })
    }
}
