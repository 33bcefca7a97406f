//! Any state machine as an [application](super::requests::application): a user's, or the [ledger](super::ledger).

mod burden;
pub mod mistake;
pub(crate) mod panics;
pub mod replica;
pub mod subject;
pub mod traffic;
