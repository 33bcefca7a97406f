//! The tour as one file that needs no server.

use serde_json::Value;

use super::page;
use super::server::World;
use crate::tell::tour::{self, Stop};

/// Every stop of the tour, in its order.
pub fn stops() -> impl Iterator<Item = &'static Stop> {
    tour::stops()
}

/// The world of a stop, which opens at that stop's run.
///
/// # Errors
/// If this build's handlers do not have that run.
pub fn world_of(stop: &Stop) -> Result<World, String> {
    World::of_stop(stop)
}

/// A page that has every state of each stop's run. It offers no other steps: the scopes have too many states for one file.
///
/// # Errors
/// If this build's handlers do not have one of the runs.
pub fn tour_page() -> Result<String, String> {
    let recorded = stops().map(|stop| Ok((stop.variant.to_owned(), world_of(stop)?.recorded()?)));
    Ok(page::recorded(&Value::Object(recorded.collect::<Result<_, String>>()?)))
}
