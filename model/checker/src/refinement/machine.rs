//! The abstract machines of `spec/proof`. [`read`](read::read) parses a file into an [`ast::Machine`]. A solver proves its
//! invariants, and each handler step is checked against its guards.

pub mod ast;
pub mod read;
pub mod sexpr;
mod terms;
pub mod without;

use ast::Machine;
use sexpr::Wrong;

/// The path and contents of each file of `spec/proof`, embedded at build time.
pub const SOURCES: &[(&str, &str)] = spec::sources::MACHINES;

/// All machines, in the order of [`SOURCES`].
///
/// # Errors
/// If one is not well-formed; the tests read them all.
pub fn machines() -> Result<Vec<Machine>, Wrong> {
    SOURCES.iter().map(|(file, text)| read::read(file, text)).collect()
}
