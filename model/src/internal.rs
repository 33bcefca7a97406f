//! What only the `model` command needs. No release promises any of it.

pub use crate::tell::timely::{step, story};
