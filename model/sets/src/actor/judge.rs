//! Evaluates a model's properties and boundary on the combinations of states in each set.

use std::mem::{replace, take};

use foldhash::{HashMap, HashSet};
use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope, Network};

use super::states::{Actors, Composer};
use super::{Check, Checkable, History, Refusal, plain::shows, steps::Steps};
use crate::hash::{Wide, wide_hash};
use crate::sets::{SetId, StateSet};
use crate::{expand::Expander, search::Judge};

/// The record of what was evaluated is emptied at this size. Evaluating something again changes no result.
const EVALUATED_MAX: usize = 1 << 22;

pub(super) struct Inspector<'a, A: Checkable, C, H: History> {
    composer: Composer<'a, A, C, H>,
    /// The products of local sets that were evaluated without messages. Each lies within the boundary as a whole, or beyond it.
    products: HashMap<Box<[SetId]>, bool>,
    /// Hashes of the first actors' states together with the other actors' sets, whose combinations were evaluated.
    evaluated: HashSet<Wide>,
    /// The present expansion. `None` while the network has messages.
    expansion: Option<u32>,
}

impl<'a, A: Checkable, C, H: History> Inspector<'a, A, C, H> {
    pub(super) fn new(check: &'a Check<'a, A, C, H>) -> Self {
        let (products, evaluated) = Default::default();
        Self { composer: Composer::new(check), products, evaluated, expansion: None }
    }

    fn add(&mut self, product: &[SetId], is_within: bool) {
        if !self.products.contains_key(product) {
            self.evaluate(&mut Vec::new(), product, is_within, self.composer.check.model.max_crashes);
            self.products.insert(product.into(), is_within);
        }
    }

    /// Evaluates each way to go on from the `chosen` states with states of the `rest`, of which so many may be crashed.
    fn evaluate(&mut self, chosen: &mut Vec<u32>, rest: &[SetId], is_within: bool, crashes: usize) {
        let check = self.composer.check;
        let Some((&next, later)) = rest.split_first() else {
            return self.judge(chosen, is_within).unwrap_or_else(|refusal| check.stop(Err(refusal)));
        };
        if check.is_interrupted() || !self.evaluated.insert(wide_hash(&(&chosen, rest))) {
            return;
        }
        if self.evaluated.len() == EVALUATED_MAX {
            self.evaluated.clear();
        } else if self.evaluated.len().is_multiple_of(64) {
            check.watch_limits();
        }
        for &state in &check.search.sets[next].states {
            self.composer.swap(state);
            if let Some(crashes) = crashes.checked_sub(self.composer.whole.crashed[chosen.len()].into()) {
                chosen.push(state);
                self.evaluate(chosen, later, is_within, crashes);
                chosen.pop();
            }
            self.composer.swap(state);
        }
    }

    /// Evaluates so many of the products again, with all messages in the network. That must make no difference.
    fn evaluate_with_messages(&mut self, count: usize) {
        let check = self.composer.check;
        let messages = check.actions.all.iter().filter_map(|(_, action)| match action.clone() {
            ActorModelAction::Deliver { src, dst, msg } => Some(Envelope { src, dst, msg }),
            _ => None,
        });
        let empty = replace(&mut self.composer.whole.network, Network::new_unordered_duplicating(messages));
        let (products, evaluated) = (take(&mut self.products), take(&mut self.evaluated));
        self.expansion = None;
        for (product, &is_within) in products.iter().take(count) {
            self.evaluate(&mut Vec::new(), product, is_within, check.model.max_crashes);
        }
        (self.composer.whole.network, self.products, self.evaluated) = (empty, products, evaluated);
    }

    /// Evaluates one combination.
    fn judge(&self, chosen: &[u32], is_within: bool) -> Result<(), Refusal> {
        let (Check { model, search, sightings, .. }, whole) = (self.composer.check, &self.composer.whole);
        if Model::within_boundary(*model, whole) != is_within {
            self.expansion.ok_or(Refusal::BoundaryReadsNetwork)?;
            return Err(Refusal::BoundaryTiesActors);
        }
        for (property, sighting) in model.properties.iter().zip(sightings) {
            if is_within && sighting.get().is_none() && shows(*model, property, whole) {
                let expansion = self.expansion.ok_or(Refusal::PropertyReadsNetwork(property.name))?;
                _ = sighting.set(Some((expansion, chosen.to_vec())));
                if sightings.iter().all(|sighting| sighting.get().is_some()) {
                    search.stop();
                }
            }
        }
        Ok(())
    }
}

impl<'a, A: Checkable, C, H: History> Judge<'a, Steps<'a, A, C, H>> for Inspector<'a, A, C, H> {
    fn inspect(&mut self, expander: &mut Expander<'a, Steps<'a, A, C, H>>, set: &StateSet<Actors>, at: u32) {
        self.expansion = Some(at);
        self.add(&set.machines, true);
        for (actor, beyond) in expander.protocol.beyond.iter_mut().enumerate() {
            if !beyond.is_empty() {
                let mut product = set.machines.clone();
                product[actor] = expander.sets.intern_distinct(beyond);
                self.add(&product, false);
            }
        }
        // A model whose boundary limits the messages has no end here.
        if at.is_power_of_two() {
            self.evaluate_with_messages(1);
        }
    }

    fn on_progress(&mut self, _: usize) {
        self.composer.check.watch_limits();
    }

    fn finish(&mut self) {
        self.evaluate_with_messages(usize::MAX);
    }
}
