//! A violation that a sampler or a small model has found. A check may yet find a better one, so it is saved only once it is reported.

use model::exit::Exit;
use model::tell::recorded::SavedRun;
use model::tell::report::again;

use super::program;
use super::save::Place;

pub(crate) struct Violation {
    /// What is violated, as a phrase.
    pub(crate) claim: String,
    /// Whether it is a failure of progress, and not of safety.
    pub(crate) is_stuck: bool,
    /// The length of its trace. None if the trace leaves out the messages, so that any scope's trace explains more.
    pub(crate) steps: Option<usize>,
    /// Whether a scope could show the same fault.
    pub(crate) has_replicas: bool,
    pub(crate) text: String,
    pub(crate) trace: SavedRun,
}

impl Violation {
    /// The lowest is the best: safety comes before progress, and then the shorter trace.
    pub(crate) fn rank(&self) -> (bool, usize) {
        (self.is_stuck, self.steps.unwrap_or(usize::MAX))
    }

    /// Saves the trace. Returns its file, and the text with the commands that open it.
    pub(crate) fn report(&self, place: Option<&Place>) -> (Option<std::path::PathBuf>, String) {
        let file = place.and_then(|place| match &self.trace {
            SavedRun::InScope(saved) => place.save(saved, true),
            SavedRun::Recorded(recorded) => place.record(recorded),
        });
        let commands = file.as_ref().map_or_else(String::new, |file| again(&program(), file));
        (file, self.text.clone() + &commands)
    }
}

/// What the sampled runs of one kind have shown.
pub(crate) struct Sampled {
    pub(crate) exit: Exit,
    /// The report of a failure, or else a phrase that counts the runs.
    pub(crate) text: String,
    pub(crate) json: serde_json::Value,
    pub(crate) violation: Option<Violation>,
}
