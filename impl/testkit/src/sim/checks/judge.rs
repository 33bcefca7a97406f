//! The verdict on a run: the first complaint of any check, and what is excused because a clock is wrong.

use std::cell::RefCell;
use std::rc::Rc;

use super::probe::Probe;

/// Takes the complaints of the world and of the workload. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Judge(Rc<RefCell<Verdict>>);

#[derive(Debug, Default)]
struct Verdict {
    complaint: Option<String>,
    excuses_stale_reads: bool,
    excused: u64,
    reached: Vec<Probe>,
}

impl Judge {
    /// The first thing that went wrong.
    pub(crate) fn complaint(&self) -> Option<String> {
        self.0.borrow().complaint.clone()
    }

    /// Fails the run at the end of the current event.
    pub(crate) fn complain(&self, complaint: impl FnOnce() -> String) {
        if self.0.borrow().complaint.is_none() {
            self.0.borrow_mut().complaint = Some(complaint());
        }
    }

    /// Complains unless it is excused.
    pub(crate) fn complain_unless(&self, is_excused: bool, complaint: impl FnOnce() -> String) {
        if is_excused {
            self.0.borrow_mut().excused += 1;
        } else {
            self.complain(complaint);
        }
    }

    pub(crate) fn reach_if(&self, is_reached: bool, probe: Probe) {
        if is_reached && !self.has_reached(probe) {
            self.0.borrow_mut().reached.push(probe);
        }
    }

    pub fn has_reached(&self, probe: Probe) -> bool {
        self.0.borrow().reached.contains(&probe)
    }

    /// Complains of a stale read, unless a wrong clock explains it.
    pub(crate) fn complain_of_stale_read(&self, complaint: impl FnOnce() -> String) {
        let is_excused = self.0.borrow().excuses_stale_reads;
        self.complain_unless(is_excused, complaint);
    }

    pub(crate) fn excuse_stale_reads(&self, excuses: bool) {
        self.0.borrow_mut().excuses_stale_reads = excuses;
    }

    /// How often something was excused.
    pub(crate) fn excused(&self) -> u64 {
        self.0.borrow().excused
    }
}
