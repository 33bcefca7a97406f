//! The handlers of [`spec`] as servers run them, and the rules that these keep: [`Paxos`](spec::Paxos), in every program that is released.
//!
//! A test may build servers with the feature `variants`. Each then keeps what one of the model's variants makes of the rules, and its
//! caller does wrong what that variant does at the boundary of the handlers, so that it shows which of them are found from outside
//! (`examples/detection`). The variant is chosen where a server is started.

use spec::{Config, ConfigError, Durable, Effect, Effects, LocalTime};

use crate::payload::Payload;

#[cfg(feature = "variants")]
use model::variants::{self, boundary::Cause};

/// The rules that handlers keep.
#[cfg(not(feature = "variants"))]
pub type Rules = spec::Paxos;
/// The rules that handlers keep, rightly or as a variant has it.
#[cfg(feature = "variants")]
pub type Rules = variants::Variant;

/// What a server has of each group.
pub type Replica = spec::Replica<Payload, Rules>;

/// The variant of a real server's rules.
#[cfg(feature = "variants")]
const VARIANT: &str = "LEASEHOLD_VARIANT";

/// The rules that the servers of this process keep.
///
/// # Panics
/// If the environment names a variant that there is not, in a program that knows variants at all.
#[must_use]
pub fn rules() -> Rules {
    #[cfg(feature = "variants")]
    if let Ok(name) = std::env::var(VARIANT) {
        let found = variants::named(&name);
        let unknown =
            || panic!("{VARIANT}={name}: no variant is called so. `model variants --list` names them");
        return found.map_or_else(unknown, |description| description.variant);
    }
    Rules::default()
}

/// Starts a replica from what its disk holds; and what there is to do first.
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

/// Gives a replica an input as its variant has it; and what there is to do about it.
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
