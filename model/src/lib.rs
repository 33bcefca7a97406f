//! The stateright model of the handlers in `spec`: every reachable state of real scopes of the code that the
//! cluster runs.
//!
//! It lies in layers, each of which knows only those before it:
//!
//! - [`scope`] has the bounds, [`variants`] the rules: those that are meant, and those of which one is replaced.
//! - [`state`] is the global state: the servers, the messages in flight (a set that is never emptied, which is loss,
//!   duplication and reordering at once) and what an observer has seen.
//! - [`step`] gives one input to one server's real handlers and carries their effects out as a caller would.
//! - [`system`] says which actions there are, and what the next state is; what must hold everywhere, and what must happen
//!   somewhere.
//! - [`search`] exhausts scopes, [`simulate`] walks at random where that is too much.
//! - [`tell`] says what was found, in words, diagrams, files and tables.
//!
//! The layers up to [`search`] are in the folder `checker`.
//!
//! [`proof`] proves a small [`machine`] for every size, by a solver; [`tlc`] compares the states with those of another checker.
//!
//! What a scope does not cover, no run of `check` says anything about: more servers, views, slots, crashes or rounds
//! than its bounds; other ratios of clock rates.

pub mod exit;
pub mod groups;
pub mod proof;
pub mod simulate;
pub mod tell;
pub mod tlc;

pub use model_checker::{machine, scope, search, state, step, system, variants};
