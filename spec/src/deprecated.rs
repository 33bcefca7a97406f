//! Names of the first release, kept for the programs that use them. `docs/upgrade.md` lists the replacements.
//!
//! That release also called the handlers one by one. Those that [`Replica::step`] calls are therefore public, but hidden.

use crate::durable::Durable;
use crate::replica::Replica;
use crate::rules::Rules;
use crate::types::command::Value;
use crate::types::config::{Config, ConfigError};
use crate::types::effect::Effects;
use crate::types::message::{DiskLoss, Message};
use crate::types::time::LocalTime;
use crate::types::view::ServerId;

#[doc(hidden)]
#[deprecated(note = "renamed to `DiskLoss`")]
pub type Recovery<V> = DiskLoss<V>;

impl<V> Message<V> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `Message::DiskLoss`")]
    #[expect(non_snake_case, reason = "it stands in for a variant")]
    pub fn Recovery(message: DiskLoss<V>) -> Self {
        Self::DiskLoss(message)
    }
}

impl<V: Value, R: Rules> Replica<V, R> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `Replica::start`")]
    pub fn recover(
        config: Config,
        rules: R,
        durable: Durable<V>,
        now: LocalTime,
        effects: &mut Effects<V>,
    ) -> Result<Self, ConfigError> {
        Self::start(config, rules, durable, now, effects)
    }
}

impl Config {
    #[doc(hidden)]
    #[deprecated(
        note = "these are only the founders: use `Config::founders`, or `Replica::epoch` for the current members"
    )]
    pub fn members(&self) -> impl Iterator<Item = ServerId> + use<> {
        (0..self.servers).map(ServerId)
    }

    #[doc(hidden)]
    #[deprecated(
        note = "this knows only the founders: use `Config::founders`, or `Replica::epoch` for the current members"
    )]
    pub fn is_member(&self, server: ServerId) -> bool {
        server.0 < self.servers
    }
}
