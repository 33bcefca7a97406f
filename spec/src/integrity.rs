//! The state machine's integrity: small handlers beside [`Replica`](crate::Replica) that decide whether a server's data is right, and
//! whether the data may answer. Other crates reach them through `internal`.

pub mod apply;
pub mod assertions;
pub mod audit;
pub mod checkpoint;
pub mod fencing;
pub mod handover;
pub mod lineage;
pub mod read_index;
pub mod salvage;
pub mod slow_reads;
pub mod switch;
