//! What only the `model` command needs. No release promises any of it.

pub use crate::tell::sampled::{step, story};
