//! The [`Application`] of a user's machine: draws what callers ask, and reports their answers to the history.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;
use leasehold_node::node::GROUP;
use spec::Slot;
use spec::internal::salvage::restored_slot;

use super::burden::Burden;
use super::replica::{Remains, Replica, wrap};
use super::subject::{Instance, Subject};
use crate::sim::checks::order::{Blame, History, Id};
use crate::sim::hardware::machine::{Machine, there};
use crate::sim::hardware::shared_state::SharedState;
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::plan::Plan;
use crate::sim::workloads::requests::Requests;
use crate::sim::workloads::requests::application::{Answer, Application, Caller};
use crate::sim::world::workload::SharedCopies;
use crate::sim::world::workload::Wiring;
use crate::sim::world::{Faults, World};

/// The chance at each restart that a server is upgraded, and that a machine's own disk is lost.
const UPGRADED_PERCENT: u64 = 60;
const DISK_LOST_PERCENT: u64 = 15;

pub struct Traffic {
    pub(crate) subject: Rc<Subject>,
    pub(crate) history: Rc<RefCell<History>>,
    seed: u64,
    /// The only updates that are proposed, while a failure is shrunk.
    only: Option<BTreeSet<Id>>,
    /// How many operations each caller has begun.
    begun: BTreeMap<Caller, u64>,
    burden: Burden,
    /// Decides what happens at restarts.
    rng: Rng,
    remains: BTreeMap<usize, Remains>,
    upgraded: BTreeSet<usize>,
}

pub struct Ticket {
    id: Id,
    told: usize,
    was_mistake_known: bool,
}

impl Traffic {
    pub(crate) fn new(wiring: &Wiring<'_>, subject: &Rc<Subject>, only: Option<BTreeSet<Id>>) -> Self {
        let history = Rc::new(RefCell::new(History::new(wiring.judge.clone())));
        let (seed, (begun, remains, upgraded)) = (wiring.plan.seed, Default::default());
        let burden = if subject.is_burdened { Burden::of_seed(seed) } else { Burden::default() };
        let rng = Rng::seeded(seed.rotate_left(24));
        Self { subject: Rc::clone(subject), history, seed, only, begun, burden, rng, remains, upgraded }
    }

    /// A world whose servers run the subject's machines.
    pub fn world(plan: &Plan, faults: Faults, subject: &Rc<Subject>, only: Option<BTreeSet<Id>>) -> World {
        let mut world = World::new(plan.clone(), Requests::<Self>::layout(plan), faults, |wiring| {
            let traffic = Self::new(wiring, subject, only);
            Requests::new(wiring, traffic)
        });
        let traffic = &mut world.workload_as_mut::<Requests<Self>>().application;
        traffic.burden.hangs = usize::try_from(plan.seed % 7).ok().filter(|_| subject.is_harsh);
        if let Some((slot, state)) = traffic.backup() {
            world.restore(slot, &[state]);
        }
        world
    }

    /// In some seeds, what an earlier cluster has left: the state after one update, and the slot after which this cluster begins.
    pub(crate) fn backup(&mut self) -> Option<(Slot, Vec<u8>)> {
        if !self.subject.is_harsh || (self.seed / 2).is_multiple_of(2) {
            return None;
        }
        let (update, _) = self.update(Caller::Client(u8::MAX), &mut Rng::seeded(0), None)?;
        let (fresh, history) = ((Instance::new(&self.subject), Remains::default()), Rc::clone(&self.history));
        let mut earlier =
            Replica::new(0, fresh, history, StateCost::default(), Burden::default(), Rc::default());
        earlier.apply(Slot(1), &update);
        self.history.borrow_mut().told = 1;
        restored_slot(Slot(1)).zip(earlier.snapshot())
    }

    /// Each operation has a generator of its own, so that it stays the same when others are left out.
    fn draw(
        &mut self,
        caller: Caller,
        draw: fn(&Subject, &mut Rng) -> Result<Vec<u8>, String>,
    ) -> Option<(Vec<u8>, Ticket)> {
        let begun = self.begun.entry(caller).or_default();
        *begun += 1;
        let id = match caller {
            Caller::Client(index) => *begun << 9 | u64::from(index),
            Caller::Program(index) => *begun << 9 | 1 << 8 | u64::from(index),
        };
        let mut rng =
            Rng::seeded(Rng::seeded(self.seed).next_u64() ^ Rng::seeded(id).next_u64().rotate_left(1));
        let mut history = self.history.borrow_mut();
        let drawn = draw(&self.subject, &mut rng).map_err(|it| history.complain(Blame::Setup, it)).ok()?;
        Some((
            drawn,
            Ticket { id, told: history.told, was_mistake_known: self.subject.mistake.is_known.get() },
        ))
    }
}

impl Application for Traffic {
    type Ticket = Ticket;

    fn shared_copies(&self) -> Option<&dyn SharedCopies> {
        Some(self)
    }

    fn machine(&mut self, server: usize, cost: &StateCost) -> Box<dyn StateMachine> {
        let remains = Rc::clone(self.remains.entry(server).or_default());
        let kept = remains.take().filter(|_| {
            let upgrades = self.subject.upgrade.is_some()
                && self.rng.percent(UPGRADED_PERCENT)
                && self.upgraded.insert(server);
            !upgrades && !self.rng.percent(DISK_LOST_PERCENT)
        });
        let empty = if self.upgraded.contains(&server) { Instance::upgraded } else { Instance::new };
        let instance = kept.and_then(Instance::reopened).unwrap_or_else(|| empty(&self.subject));
        Box::new(Replica::new(
            server,
            (instance, remains),
            Rc::clone(&self.history),
            cost.clone(),
            self.burden,
            Rc::clone(&self.subject.mistake),
        ))
    }

    fn update(&mut self, caller: Caller, _: &mut Rng, bytes: Option<usize>) -> Option<(Vec<u8>, Ticket)> {
        let (update, ticket) = self.draw(caller, Subject::draw_update)?;
        if self.only.as_ref().is_some_and(|only| !only.contains(&ticket.id)) {
            return None;
        }
        self.history.borrow_mut().proposed(ticket.id, &update);
        let mut wrapped = wrap(ticket.id, &update);
        wrapped.resize(wrapped.len().max(bytes.unwrap_or(0)), 0xA5);
        Some((wrapped, ticket))
    }

    fn query(&mut self, caller: Caller, _: &mut Rng) -> Option<(Vec<u8>, Ticket)> {
        let (query, ticket) = self.draw(caller, Subject::draw_query)?;
        Some((wrap(ticket.id, &query), ticket))
    }

    fn ended(&mut self, Ticket { id, told, was_mistake_known }: Ticket, answer: Answer<'_>) {
        let (Answer::Applied { result: output, .. } | Answer::Value(output)) = answer else { return };
        let mut history = self.history.borrow_mut();
        let corrected = self.subject.mistake.corrected(output);
        if corrected.is_some() && was_mistake_known {
            history.complain(Blame::Leasehold, "a wrong copy has answered after it knew of a dispute".into());
        }
        match (answer, self.burden.strip(id, corrected.unwrap_or(output))) {
            (_, None) => history.complain(Blame::Leasehold, "a long answer has not arrived whole".into()),
            (Answer::Applied { slot, .. }, Some(result)) => history.acknowledged(id, told, slot, result),
            (_, Some(answer)) => history.read(id, told, answer),
        }
    }

    fn finish(&mut self, servers: &[Machine]) {
        for (index, server) in there(servers) {
            self.history.borrow_mut().check_applied(index, server.applied(GROUP).unwrap_or(Slot::NONE));
        }
    }
}

impl SharedCopies for Traffic {
    fn state(&self, server: usize) -> Option<SharedState> {
        self.history.borrow().states.get(&server).copied()
    }

    fn told(&self) -> usize {
        self.history.borrow().told
    }

    fn note_seen(&self, update: usize) {
        self.history.borrow_mut().told = update;
    }

    fn is_known_wrong(&self, server: usize) -> bool {
        let mistake = &self.subject.mistake;
        mistake.is_of(server) && mistake.is_known.get() && mistake.is_in_state.get()
    }
}
