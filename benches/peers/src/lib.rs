//! Code shared by the servers built on other consensus libraries, for comparison with Leasehold, and their load generator.
//!
//! Each server is one process with a log on disk; three of them on loopback make a cluster. `peer-map` and
//! `peer-omnipaxos` speak [`wire`] with clients; etcd has its own protocol. `peer-load` puts the same load on each of them
//! that `leasehold::load` puts on Leasehold.

pub mod kv;
pub mod wire;
