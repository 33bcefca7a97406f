//! The user's code with its types erased, so that everything else is compiled in this crate. No panic of it gets past this file.

use std::any::Any;
use std::rc::Rc;

use leasehold_engine::state_machine::{Frozen, StateMachine};
use leasehold_engine::support::rng::Rng;
use spec::Slot;

use super::mistake::Mistake;
use super::panics::catch;
use crate::sim::checks::order::BYTES_MAX;
use crate::sim::checks::symptom::Symptom;

pub trait AnyMachine: StateMachine + Any {}

impl<M: StateMachine + Any> AnyMachine for M {}

pub(crate) type Generator = Box<dyn Fn(&mut Rng) -> Vec<u8>>;
type Make = Box<dyn Fn() -> Box<dyn AnyMachine>>;
/// Makes a machine from the disk of one that has crashed; none if that has another type.
type Reopen = Box<dyn Fn(Box<dyn Any>) -> Option<Box<dyn AnyMachine>>>;
type Condition = Box<dyn Fn(&dyn Any) -> bool>;

pub struct Invariant {
    pub(crate) name: String,
    pub(crate) holds: Condition,
}

/// What is tested.
pub struct Subject {
    pub make: Make,
    /// The next version.
    pub upgrade: Option<Make>,
    pub reopen: Option<Reopen>,
    /// Whether seeds make the machine slow, and its answers long.
    pub is_burdened: bool,
    /// Whether seeds also begin with a restored backup, and let one machine hang. A user's machine may not expect such slots.
    pub is_harsh: bool,
    pub updates: Option<Generator>,
    pub queries: Generator,
    pub invariants: Vec<Invariant>,
    pub tries_malformed: bool,
    pub mistake: Rc<Mistake>,
}

impl Subject {
    /// Without updates or invariants.
    pub fn new<M: StateMachine + 'static>(make: impl Fn() -> M + 'static) -> Self {
        Self {
            make: Box::new(move || Box::new(make())),
            upgrade: None,
            reopen: None,
            is_burdened: false,
            is_harsh: false,
            updates: None,
            queries: Box::new(|_| Vec::new()),
            invariants: Vec::new(),
            tries_malformed: true,
            mistake: Rc::default(),
        }
    }

    pub(crate) fn draw_update(&self, rng: &mut Rng) -> Result<Vec<u8>, String> {
        let generator = self.updates.as_ref().ok_or("there are no updates to draw: call `updates`")?;
        draw("updates", generator, rng)
    }

    pub(crate) fn draw_query(&self, rng: &mut Rng) -> Result<Vec<u8>, String> {
        draw("queries", &self.queries, rng)
    }
}

fn draw(what: &str, generator: &Generator, rng: &mut Rng) -> Result<Vec<u8>, String> {
    let drawn = catch(|| generator(rng)).map_err(|panic| format!("the generator of {what} {panic}"))?;
    match drawn.len() {
        ..=BYTES_MAX => Ok(drawn),
        bytes => Err(format!("the generator of {what} drew {bytes} bytes: draw at most {BYTES_MAX}")),
    }
}

/// One copy of the user's machine. Where the trait has two ways to do something, it takes the one that a server takes.
pub(crate) struct Instance {
    machine: Box<dyn AnyMachine>,
    subject: Rc<Subject>,
}

impl Instance {
    pub(crate) fn new(subject: &Rc<Subject>) -> Result<Self, Symptom> {
        Ok(Self { machine: call("the constructor", || (subject.make)())?, subject: Rc::clone(subject) })
    }

    /// An empty machine of the next version, if there is one.
    pub(crate) fn upgraded(subject: &Rc<Subject>) -> Result<Self, Symptom> {
        let make = subject.upgrade.as_ref().unwrap_or(&subject.make);
        Ok(Self { machine: call("the constructor", make)?, subject: Rc::clone(subject) })
    }

    /// What starts after a crash of this machine, if it has a disk of its own.
    pub(crate) fn reopened(self) -> Option<Result<Self, Symptom>> {
        let Self { machine, subject } = self;
        let machine = call("reopen", || subject.reopen.as_ref()?(machine)).transpose()?;
        Some(machine.map(|machine| Self { machine, subject }))
    }

    pub(crate) fn read<T>(
        &self,
        method: &'static str,
        read: impl FnOnce(&dyn StateMachine) -> T,
    ) -> Result<T, Symptom> {
        call(method, || read(&*self.machine))
    }

    pub(crate) fn write<T>(
        &mut self,
        method: &'static str,
        write: impl FnOnce(&mut dyn StateMachine) -> T,
    ) -> Result<T, Symptom> {
        call(method, || write(&mut *self.machine))
    }

    pub(crate) fn apply(
        &mut self,
        slot: Slot,
        update: &[u8],
        notes: &mut Vec<u8>,
    ) -> Result<Vec<u8>, Symptom> {
        self.write("apply", |machine| {
            let result = machine.apply(slot, update);
            notes.extend_from_slice(machine.extension().map_or(&[], |extension| extension.notes(slot)));
            result
        })
    }

    pub(crate) fn query(&self, query: &[u8]) -> Result<Vec<u8>, Symptom> {
        self.read("query", |machine| machine.query(query))
    }

    pub(crate) fn freeze(&self) -> Result<Option<Frozen>, Symptom> {
        self.read("freeze", |machine| machine.freeze())
    }

    pub(crate) fn snapshot(&self) -> Result<Option<Vec<u8>>, Symptom> {
        match self.freeze()? {
            Some(view) => write_view(view).map(Some),
            None => self.read("snapshot", |machine| machine.snapshot()),
        }
    }

    pub(crate) fn restore(&mut self, mut snapshot: &[u8]) -> Result<(), Symptom> {
        let Some(loader) = self.read("loader", |machine| machine.loader())? else {
            return self.write("restore", |machine| machine.restore(snapshot))?.map_err(failed("restore"));
        };
        let mut loaded = call("loader", || loader(&mut snapshot))?.map_err(failed("loader"))?;
        self.write("install", |machine| machine.install(&mut *loaded))?.map_err(failed("install"))
    }

    pub(crate) fn check_invariants(&self) -> Result<(), Symptom> {
        let machine: &dyn Any = &*self.machine;
        self.subject.invariants.iter().try_for_each(|invariant| match catch(|| (invariant.holds)(machine)) {
            Ok(true) => Ok(()),
            outcome => Err(Symptom::Broken { invariant: invariant.name.clone(), panic: outcome.err() }),
        })
    }
}

pub(crate) fn write_view(view: Frozen) -> Result<Vec<u8>, Symptom> {
    let mut bytes = Vec::new();
    call("freeze", || view(&mut bytes))?.map_err(failed("freeze"))?;
    Ok(bytes)
}

fn call<T>(method: &'static str, work: impl FnOnce() -> T) -> Result<T, Symptom> {
    catch(work).map_err(|panic| Symptom::Panicked { method, panic })
}

fn failed<E: ToString>(method: &'static str) -> impl FnOnce(E) -> Symptom {
    move |error| Symptom::Failed { method, error: error.to_string() }
}
