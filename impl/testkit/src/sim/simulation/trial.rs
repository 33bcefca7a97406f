//! A trial: a script for two copies of a machine, without a cluster. Copy A takes the plain steps, and its outputs are recorded.
//! Copy B is also restarted, restored or asked more, none of which may change its outputs.

use std::rc::Rc;

use leasehold_engine::state_machine::Frozen;
use leasehold_engine::support::clock::millis;
use spec::{LocalTime, ServerId, Slot, Span};

use crate::sim::checks::symptom::{Output, Symptom, quoted};
use crate::sim::workloads::machine::subject::{Instance, Subject, write_view};

/// What both copies' clocks show at first. Answers may depend on the time, so they are compared only while the clocks agree.
const START: LocalTime = LocalTime(millis(1_000).0);
const CLOCK_STEP: Span = millis(7_001);

#[derive(Clone, Debug)]
pub(super) enum Step {
    Apply(Slot, Rc<[u8]>),
    Query(Rc<[u8]>),
    Snapshot,
    Invariants,
    /// Only B answers.
    ExtraQuery(Rc<[u8]>),
    /// Only A applies it. B must be restored next.
    Missed(Slot, Rc<[u8]>),
    /// Only B applies it, and must be restored next.
    Extra(Slot, Rc<[u8]>),
    /// A new B restores A's snapshot.
    Restart,
    /// B restores A's snapshot over its own state.
    Restore,
    /// B freezes its state.
    Freeze,
    /// B's frozen view is written.
    WriteView,
    /// B's clock advances.
    PassTime,
}

impl Step {
    /// What A does at this step.
    pub(super) fn plain(&self) -> Option<Self> {
        match self {
            Self::Apply(..) | Self::Query(_) | Self::Snapshot | Self::Invariants => Some(self.clone()),
            Self::Missed(slot, update) => Some(Self::Apply(*slot, Rc::clone(update))),
            Self::Restart | Self::Restore | Self::Freeze => Some(Self::Snapshot),
            Self::ExtraQuery(_) | Self::Extra(..) | Self::WriteView | Self::PassTime => None,
        }
    }

    pub(super) fn is_plain(&self) -> bool {
        matches!(self, Self::Apply(..) | Self::Query(_) | Self::Snapshot | Self::Invariants)
    }

    /// The slot of its update, if it has one.
    pub(super) fn slot(&self) -> Option<Slot> {
        match self {
            Self::Apply(slot, _) | Self::Missed(slot, _) | Self::Extra(slot, _) => Some(*slot),
            _ => None,
        }
    }

    pub(super) fn describe(&self) -> String {
        match self {
            Self::Apply(slot, update) => format!("apply {} in slot {slot}", quoted(update)),
            Self::Query(query) => format!("query {}", quoted(query)),
            Self::Snapshot => "take a snapshot".into(),
            Self::Invariants => "check the invariants".into(),
            Self::ExtraQuery(query) => format!("only B answers the query {}", quoted(query)),
            Self::Missed(slot, update) => format!("only A applies {} in slot {slot}", quoted(update)),
            Self::Extra(slot, update) => format!("only B applies {} in slot {slot}", quoted(update)),
            Self::Restart => "B restarts: a new machine restores A's snapshot".into(),
            Self::Restore => "B restores A's snapshot over its own state".into(),
            Self::Freeze => "B freezes its state".into(),
            Self::WriteView => "B's frozen view is written".into(),
            Self::PassTime => "B is told a later time, by `note_time` and `pass_time`".into(),
        }
    }
}

/// A's output at each step, if there is one.
pub(super) type Transcript = Vec<Option<Vec<u8>>>;

/// A script that has failed at its last step.
#[derive(Clone, Debug)]
pub(super) struct Case {
    pub(super) steps: Vec<Step>,
    pub(super) symptom: Symptom,
}

impl Case {
    fn at(index: usize, steps: &[Step], symptom: Symptom) -> Self {
        Self { steps: steps[..=index].into(), symptom }
    }

    /// Without what only B did.
    fn plain(self) -> Self {
        Self { steps: self.steps.iter().filter_map(Step::plain).collect(), ..self }
    }

    pub(super) fn is_plain(&self) -> bool {
        self.steps.iter().all(Step::is_plain)
    }
}

/// Runs A.
pub(super) fn record(subject: &Rc<Subject>, steps: &[Step]) -> Result<Transcript, Case> {
    let mut player = Player::new(subject)?;
    let output = |(index, step): (usize, &Step)| {
        player.take_plain(step).map_err(|symptom| Case::at(index, steps, symptom).plain())
    };
    steps.iter().enumerate().map(output).collect()
}

/// Runs A once more. Only a machine that is not deterministic can fail here.
pub(super) fn repeat(subject: &Rc<Subject>, steps: &[Step], transcript: &Transcript) -> Result<(), Case> {
    let mut player = Player::new(subject)?;
    for (index, (step, recorded)) in steps.iter().zip(transcript).enumerate() {
        player
            .compare(step, recorded.as_deref())
            .map_err(|symptom| Case::at(index, steps, symptom).plain())?;
    }
    Ok(())
}

/// Runs B.
pub(super) fn disturb(subject: &Rc<Subject>, steps: &[Step], transcript: &Transcript) -> Result<(), Case> {
    let (mut player, mut is_apart) = (Player::new(subject)?, false);
    for (index, (step, recorded)) in steps.iter().zip(transcript).enumerate() {
        match step {
            Step::Missed(..) | Step::Extra(..) => is_apart = true,
            Step::Restart | Step::Restore if recorded.is_some() => is_apart = false,
            // The machine has no snapshots, or shrinking has removed the restore. The copies may differ from here on.
            _ if is_apart => break,
            _ => {}
        }
        player.take(subject, step, recorded.as_deref()).map_err(|symptom| Case::at(index, steps, symptom))?;
    }
    Ok(())
}

/// One copy during a trial.
struct Player {
    instance: Instance,
    now: LocalTime,
    /// A frozen view, and what it should write.
    view: Option<(Frozen, Vec<u8>)>,
}

impl Player {
    fn new(subject: &Rc<Subject>) -> Result<Self, Case> {
        let instance = Instance::new(subject).map_err(|symptom| Case { steps: Vec::new(), symptom })?;
        Ok(Self { instance, now: START, view: None })
    }

    /// A server does this before it applies or answers anything.
    fn note_time(&mut self) -> Result<(), Symptom> {
        self.instance.write("note_time", |machine| _ = machine.note_time(self.now))
    }

    fn take_plain(&mut self, step: &Step) -> Result<Option<Vec<u8>>, Symptom> {
        self.note_time()?;
        match step.plain() {
            Some(Step::Apply(slot, update)) => self.instance.apply(slot, &update, &mut Vec::new()).map(Some),
            Some(Step::Query(query)) => self.instance.query(&query).map(Some),
            Some(Step::Snapshot) => self.instance.snapshot(),
            Some(Step::Invariants) => self.instance.check_invariants().map(|()| None),
            _ => Ok(None),
        }
    }

    fn compare(&mut self, step: &Step, recorded: Option<&[u8]>) -> Result<(), Symptom> {
        let seen = self.take_plain(step)?.unwrap_or_default();
        let output = match step {
            Step::Apply(..) | Step::Missed(..) => Output::Result,
            Step::Query(_) if self.now != START => return Ok(()),
            Step::Query(_) => Output::Answer,
            _ => Output::Snapshot,
        };
        Symptom::unless_equal(output, recorded.unwrap_or_default(), &seen)
    }

    fn take(&mut self, subject: &Rc<Subject>, step: &Step, recorded: Option<&[u8]>) -> Result<(), Symptom> {
        self.note_time()?;
        match (step, recorded) {
            (Step::Apply(..) | Step::Query(_) | Step::Snapshot | Step::Invariants, _) => {
                self.compare(step, recorded)
            }
            (Step::ExtraQuery(query), _) => self.instance.query(query).map(drop),
            (Step::Extra(slot, update), _) => self.instance.apply(*slot, update, &mut Vec::new()).map(drop),
            (Step::Restart, Some(snapshot)) => {
                self.instance = Instance::new(subject)?;
                self.instance.restore(snapshot)
            }
            (Step::Restore, Some(snapshot)) => self.instance.restore(snapshot),
            (Step::Freeze, Some(snapshot)) => {
                self.view = self.instance.freeze()?.map(|view| (view, snapshot.into()));
                let unfrozen = self.instance.read("snapshot", |machine| machine.snapshot())?;
                let output = if self.view.is_some() { Output::View } else { Output::Snapshot };
                unfrozen.map_or(Ok(()), |unfrozen| Symptom::unless_equal(output, snapshot, &unfrozen))
            }
            (Step::WriteView, _) => match self.view.take() {
                Some((view, snapshot)) => Symptom::unless_equal(Output::View, &snapshot, &write_view(view)?),
                None => Ok(()),
            },
            (Step::PassTime, _) => {
                self.now = self.now + CLOCK_STEP;
                self.note_time()?;
                self.instance.write("pass_time", |machine| machine.pass_time(ServerId(0), self.now)).map(drop)
            }
            (Step::Missed(..), _) | (Step::Restart | Step::Restore | Step::Freeze, None) => Ok(()),
        }
    }
}
