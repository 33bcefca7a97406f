//! Paxos with leases, as *the thesis* has it: Long Kai, *Empirical study of unstable leaders in Paxos*, University of Illinois, 2013.
//! Figures and sections that the code cites are those of the thesis. Each decision on which safety rests is a function of `rules.rs`.
//! Read in this order:
//!
//! | file | in the thesis |
//! | --- | --- |
//! | `acceptor.rs` | promises and votes, Figures 5.3 to 5.6 |
//! | `election.rs` | the Prepare phase, Figure 5.5 |
//! | `leader.rs` | the Propose phase, Figure 5.6 |
//! | `learner.rs` | Commit, Figure 5.6, and reconciliation, 4.3.5 |
//! | `lease.rs` | leases, 4.3.2 to 4.3.4 |
//! | `client.rs` | requests and forwarding, 4.1 |
//!
//! `participation.rs` lets an extension keep a server from voting.

pub(crate) mod acceptor;
pub(crate) mod client;
pub(crate) mod election;
pub(crate) mod leader;
pub(crate) mod learner;
pub(crate) mod lease;
pub(crate) mod participation;
