//! The handlers of [`spec`] as servers run them, and their rules: [`Paxos`](spec::Paxos) in every released program.
//!
//! A test may build servers with the feature `variants`. Each then follows the rules of one of the model's variants, and injects
//! that variant's faults at the handler boundary, to show which variants can be detected from outside (the example `detection`). The
//! variant is chosen when a server starts.

use spec::{Config, ConfigError, Durable, Effect, Effects, LocalTime};

use crate::payload::Payload;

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

/// The environment variable that selects a real server's variant.
#[cfg(feature = "variants")]
const VARIANT: &str = "LEASEHOLD_VARIANT";

/// The rules that the servers of this process follow.
///
/// # Panics
/// If the program is built with variants and the environment names an unknown one.
#[must_use]
pub fn rules() -> Rules {
    #[cfg(feature = "variants")]
    if let Ok(name) = std::env::var(VARIANT) {
        let found = variants::named(&name);
        let unknown = || panic!("{VARIANT}={name}: no such variant. `model variants --list` names them");
        return found.map_or_else(unknown, |description| description.variant);
    }
    Rules::default()
}

/// Starts a replica from its durable state. Also returns its initial effects.
pub(crate) fn start(
    rules: Rules,
    config: Config,
    durable: Durable<Payload>,
    now: LocalTime,
    effects: &mut Effects<Payload>,
) -> Result<(Replica, impl Iterator<Item = Effect<Payload>> + use<'_>), ConfigError> {
    #[cfg(not(feature = "variants"))]
    let replica = Replica::start(config, rules, durable, now, effects)?;
    #[cfg(feature = "variants")]
    let replica = rules.restart(config, durable, now, effects)?;
    let listed = effects.drain();
    #[cfg(feature = "variants")]
    let listed = rules.effects(&replica, Cause::Restart, listed).into_iter();
    Ok((replica, listed))
}

/// Passes an input to a replica through its variant, and returns the effects.
#[cfg(feature = "variants")]
pub(crate) fn step_of_variant(
    replica: &mut Replica,
    input: spec::Input<Payload>,
    now: LocalTime,
    effects: &mut Effects<Payload>,
) -> std::vec::IntoIter<Effect<Payload>> {
    let (rules, cause) = (*replica.rules(), Cause::of(&input));
    rules.give(replica, input, now, effects);
    rules.effects(replica, cause, effects.drain()).into_iter()
}
