//! Ticks of the clocks, the one step that all servers take at once. A tick replaces each local state with the results of a slow and a
//! fast clock step. Clocks drift independently, so one successor set holds all combinations.

use foldhash::HashMap;
use state_sets::sets::SetId;

use super::sets::Sets;
use crate::properties::{NO_PANIC, REFINEMENT, bit};
use crate::state::NodeRef;
use crate::step::Input;
use crate::system::System;
use crate::system::observer::Judged;
use crate::system::tick::{ClockFault, Tick};

/// One way in which a tick changes a local state.
#[derive(Clone, Copy)]
pub(super) struct Advance {
    pub(super) from: NodeRef,
    pub(super) fast: bool,
    pub(super) fault: Option<ClockFault>,
    pub(super) result: &'static Judged,
}

impl Advance {
    /// The properties that it violates by itself, as bits.
    pub(super) fn violates(&self) -> u64 {
        match self.result.meaning.refused {
            Some(_) => bit(REFINEMENT),
            None if self.result.has_panicked() => bit(NO_PANIC),
            None => 0,
        }
    }
}

/// What a tick does to a local set.
#[derive(Clone, Copy)]
struct Ticked {
    /// `None` if the tick is possible in none of its states.
    set: Option<SetId>,
    /// Whether time can make a difference to any of them.
    timed: bool,
    /// Whether what the tick does to one of them violates a property.
    refused: bool,
}

/// The cache of ticks is emptied at this size.
const CACHED_TICKS_MAX: usize = 1 << 18;

/// One thread's cache of ticks.
pub(super) struct Ticks<'a> {
    system: &'a System,
    sets: &'a Sets,
    ticked: HashMap<(SetId, bool), Ticked>,
}

impl<'a> Ticks<'a> {
    pub(super) fn new(system: &'a System, sets: &'a Sets) -> Self {
        Self { system, sets, ticked: HashMap::default() }
    }

    /// Whether the out-of-bound clock fails, for each kind of tick that the scope has.
    pub(super) fn kinds(&self) -> impl Iterator<Item = bool> + use<> {
        let scope = &self.system.scope;
        let passes = scope.lease.is_some() && !scope.still;
        [(false, passes), (true, passes && scope.out_of_bound.is_some())]
            .into_iter()
            .filter_map(|(faulty, possible)| possible.then_some(faulty))
    }

    /// Replaces each server's set with its results. `None` if the tick is impossible, or if time makes no difference.
    pub(super) fn advance(&mut self, servers: &mut [SetId], faulty: bool) -> Option<()> {
        let mut timed = false;
        for id in servers {
            let ticked = self.ticked(*id, faulty);
            *id = ticked.set?;
            timed |= ticked.timed;
        }
        timed.then_some(())
    }

    /// Turns states after a tick into states of these sets that lead there.
    pub(super) fn undo(&self, servers: &[SetId], faulty: bool, nodes: &mut [NodeRef]) -> Option<Tick> {
        let mut tick = Tick { fast: 0, fault: None };
        for (place, (node, &id)) in nodes.iter_mut().zip(servers).enumerate() {
            let advance =
                self.advances(id, faulty).into_iter().find(|advance| advance.result.node == *node)?;
            *node = advance.from;
            tick.fast |= u8::from(advance.fast) << place;
            tick.fault = tick.fault.or(advance.fault);
        }
        Some(tick)
    }

    /// Whether a tick violates a property in one of these local states.
    pub(super) fn is_refused(&mut self, set: SetId) -> bool {
        self.ticked(set, false).refused
    }

    fn ticked(&mut self, set: SetId, faulty: bool) -> Ticked {
        if let Some(&known) = self.ticked.get(&(set, faulty)) {
            return known;
        }
        if self.ticked.len() > CACHED_TICKS_MAX {
            self.ticked.clear();
        }
        let advances = self.advances(set, faulty);
        let mut results: Vec<_> = advances.iter().map(|advance| advance.result.node).collect();
        let ticked = Ticked {
            set: (!results.is_empty()).then(|| self.sets.intern_distinct(&mut results)),
            timed: advances.iter().any(|advance| advance.from.timed),
            refused: advances.iter().any(|advance| advance.violates() != 0),
        };
        self.ticked.insert((set, faulty), ticked);
        ticked
    }

    /// Every way in which a tick changes the states of a local set.
    pub(super) fn advances(&self, set: SetId, faulty: bool) -> Vec<Advance> {
        let mut advances = Vec::new();
        for &from in &self.sets[set].states {
            self.system.clock_steps(from, faulty, |fast, fault, step| {
                advances.push(Advance {
                    from,
                    fast,
                    fault,
                    result: self.system.step(from, Input::Tick(step)),
                });
            });
        }
        advances
    }
}
