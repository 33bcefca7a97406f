//! Safety within a schedule. Its steps go beyond the scope's bounds, so the search has not judged them.
//!
//! A schedule has no ghost, or two that start from different states could not be merged. So it is judged by what any two servers
//! show at one moment, and at its end by what had been chosen before it began.

use std::collections::BTreeMap;

use spec::Slot;

use super::Liveness;
use super::cache::Cache;
use crate::scope::Scope;
use crate::state::applied::{at_most_once, no_reader_lags, prefixes};
use crate::state::{Choice, FactsRef, Node};

pub(super) const AGREEMENT: &str = "agreement";

/// The pairs of servers that one thread has found safe.
#[derive(Default)]
pub(super) struct Pairs(Cache<(), { 1 << 20 }>);

impl Pairs {
    /// A checked property that two different servers violate together, if any.
    #[inline]
    pub(super) fn violated(
        &mut self,
        liveness: &Liveness,
        one: FactsRef,
        other: FactsRef,
    ) -> Option<&'static str> {
        let key = (one.0.index as u64) << 32 | other.0.index as u64;
        if self.0.get(key).is_some() {
            return None;
        }
        let violated = violated(one, other, |property| liveness.checks(property));
        if violated.is_none() {
            self.0.insert(key, ());
        }
        violated
    }

    pub(super) fn bytes(&self) -> usize {
        self.0.bytes()
    }
}

/// The first of the properties that are asked for which two different servers violate together.
pub(super) fn violated(
    one: FactsRef,
    other: FactsRef,
    is_asked: impl Fn(&str) -> bool,
) -> Option<&'static str> {
    let differs = |(slot, value): &(Slot, Choice)| {
        other.committed.iter().any(|(at, held)| at == slot && !held.agrees(*value))
    };
    let verdicts = [
        (AGREEMENT, one.committed.iter().any(differs)),
        ("prefixes", !prefixes(&[one, other])),
        ("at most once", !at_most_once(&[one, other])),
        ("lease exclusivity", one.holder && other.holder),
        ("reads", !no_reader_lags(&[one, other], Slot::NONE)),
    ];
    verdicts
        .into_iter()
        .find_map(|(property, is_violated)| (is_violated && is_asked(property)).then_some(property))
}

/// What the servers have committed when they have settled.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Settled {
    /// Slots up to here are in a snapshot, which retains only their updates.
    base: Slot,
    values: Vec<(Slot, Choice)>,
}

impl Settled {
    pub(super) fn of(node: &Node) -> Self {
        Self { base: node.replica.history().base(), values: node.facts.committed.clone() }
    }

    /// The first of these slots whose chosen value is missing.
    pub(super) fn lost(&self, scope: &Scope, chosen: &BTreeMap<Slot, Choice>) -> Option<Slot> {
        chosen.iter().find(|&(&slot, &value)| !self.keeps(scope, slot, value)).map(|(&slot, _)| slot)
    }

    fn keeps(&self, scope: &Scope, slot: Slot, value: Choice) -> bool {
        if slot > self.base {
            return self.values.contains(&(slot, value));
        }
        // A snapshot has an update once, however often it was decided, and not at all if its session was evicted.
        let evicted = scope.sessions_max.map_or(0, |most| match scope.limits.opens {
            true => scope.sessions(), // A request to open one may be decided any number of times.
            false => scope.sessions().saturating_sub(most.into()),
        });
        value.updates().all(|update| {
            scope.request(update).0.0 <= Slot(evicted)
                || self.values.iter().any(|&(at, held)| at <= slot && held.holds(update))
        })
    }
}
