//! The handlers of [`spec`] as servers run them, and their rules: [`Paxos`](spec::Paxos) in every released program.
//!
//! A test may build servers with the feature `variants`. Each then follows the rules of one of the model's variants, and injects
//! that variant's faults at the handler boundary, to show which variants can be detected from outside (the example `detection`). The
//! variant is chosen when a server starts.

use spec::internal::{Batch, SendBatch, timeouts};
use spec::{Command, Config, ConfigError, Durable, Effect, Effects, LocalTime, Slot, Span};

use crate::payload::Payload;
use crate::rule_set::RuleSet;

#[cfg(feature = "variants")]
use model_checker::variants::{self, boundary::Cause};

/// The rules that handlers follow.
#[cfg(not(feature = "variants"))]
pub type Rules = spec::Paxos;
/// The rules that handlers follow: the correct ones or a variant's.
#[cfg(feature = "variants")]
pub type Rules = variants::Variant;

/// A server's replica of one group.
pub type Replica = spec::Replica<Payload, Rules>;

/// The rules that the servers of this process follow, as far as [`Rules`] can name them.
///
/// # Panics
/// If the program is built with variants and the environment names an unknown one.
#[must_use]
pub fn rules() -> Rules {
    #[cfg(feature = "variants")]
    return crate::rule_set::rules_of_process().variant();
    #[cfg(not(feature = "variants"))]
    spec::Paxos
}

/// Starts a replica from its durable state. Also returns its initial effects.
pub(crate) fn start(
    rules: RuleSet,
    config: Config,
    durable: Durable<Payload>,
    now: LocalTime,
    effects: &mut Effects<Payload>,
) -> Result<(Replica, impl Iterator<Item = Effect<Payload>> + use<'_>), ConfigError> {
    #[cfg(not(feature = "variants"))]
    return Ok((Replica::start(config, rules, durable, now, effects)?, effects.drain()));
    #[cfg(feature = "variants")]
    {
        let variant = rules.variant();
        let durable = variant.disk_after_crash(durable, Durable::default);
        let replica = spec::Replica::start(variant.config(config), rules, durable, now, effects)?;
        let listed = rules.effects(&replica, Cause::Restart, effects.drain());
        Ok((spec::internal::with_rules(replica, variant), listed.into_iter()))
    }
}

/// Passes an input to a replica through its variant, and returns the effects.
#[cfg(feature = "variants")]
pub(crate) fn step_of_variant(
    rules: RuleSet,
    replica: &mut Replica,
    input: spec::Input<Payload>,
    now: LocalTime,
    effects: &mut Effects<Payload>,
) -> std::vec::IntoIter<Effect<Payload>> {
    let cause = Cause::of(&input);
    spec::internal::under(rules, replica, |replica| rules.variant().give(replica, input, now, effects));
    rules.effects(replica, cause, effects.drain()).into_iter()
}

/// Has a leader renew with this patience, and returns the effects.
pub(crate) fn renew(
    rules: RuleSet,
    replica: &mut Replica,
    patience: Span,
    now: LocalTime,
) -> Vec<Effect<Payload>> {
    let mut effects = Effects::new();
    spec::internal::under(rules, replica, |replica| timeouts::renew(replica, patience, now, &mut effects));
    #[cfg(feature = "variants")]
    return rules.effects(replica, Cause::Other, effects.drain());
    #[cfg(not(feature = "variants"))]
    effects.drain().collect()
}

/// Whether the handlers may be given batches. Some variants put their faults into single inputs and effects.
pub(crate) fn takes_batches(rules: RuleSet) -> bool {
    #[cfg(feature = "variants")]
    return !rules.changes_boundary();
    #[cfg(not(feature = "variants"))]
    matches!(rules, spec::Paxos)
}

/// Passes a batch to a replica.
#[cfg_attr(not(feature = "variants"), expect(unused_variables))]
pub(crate) fn step_batch(
    rules: RuleSet,
    replica: &mut Replica,
    batch: Batch<Payload>,
    now: LocalTime,
    effects: &mut Effects<Payload>,
    voted: &mut Vec<(Slot, Command<Payload>)>,
) -> Option<SendBatch<Payload>> {
    #[cfg(feature = "variants")]
    return spec::internal::under(rules, replica, |replica| {
        spec::internal::step_batch_with_votes(replica, batch, now, effects, voted)
    });
    #[cfg(not(feature = "variants"))]
    spec::internal::step_batch_with_votes(replica, batch, now, effects, voted)
}
