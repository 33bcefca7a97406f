//! The key-value store, laid out as in a real cluster, with its clients and its operator. One reference map (`checks::reference`)
//! judges every reader.

pub mod activity;
mod cluster;
mod commands;
mod context;
mod local;
mod mirror;
mod node;
mod observed;
mod operator;
mod payments;
mod probes;
mod process;
mod readers;
mod salvage;
pub mod scripted;
mod writers;

use crate::sim::plan::Plan;
use crate::sim::world::{Faults, World};

pub use cluster::Cluster;
pub use context::Data;

pub fn world(plan: &Plan, data: Data) -> World {
    World::new(plan.clone(), Cluster::layout(plan, &data), Faults::default(), |wiring| {
        Cluster::new(wiring, data)
    })
}
