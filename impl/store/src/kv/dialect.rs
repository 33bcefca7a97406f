//! The two ways in which a transaction's steps can be meant.

use super::request::{Action, Change, Lifetime, Step};

/// Follows a change that is meant as Redis means it. Earlier releases ignore what follows a change, and so does a store until it has
/// a quota.
const REDIS: u8 = 1;

/// How a transaction's steps are meant.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Dialect {
    /// As [`Action`] describes them.
    #[default]
    Native,
    /// As Redis does: `Add` takes a number only in its shortest form, so not `007` or `+5`, and making an endless key endless is no
    /// change, so its revision stays.
    Redis,
}

impl Dialect {
    /// The update to propose.
    #[must_use]
    pub fn encode(self, change: &Change) -> Vec<u8> {
        let mut update = change.encode();
        if self.matters(change.parts().2) {
            update.push(REDIS);
        }
        update
    }

    /// The dialect of an update, from the bytes that follow its change.
    pub(super) fn of(suffix: &[u8]) -> Self {
        if suffix == [REDIS] { Self::Redis } else { Self::Native }
    }

    /// Whether one of the steps may have another result than in the native dialect.
    pub(super) fn matters<B>(self, steps: &[Step<B>]) -> bool {
        let differs =
            |step: &Step<B>| matches!(step.action, Action::Add(_) | Action::Live(Lifetime::Endless));
        self == Self::Redis && steps.iter().any(differs)
    }
}
