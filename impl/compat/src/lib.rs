//! **Deprecated: use [`leasehold`].** This is the library of the first release, on top of the public API of today's.
//!
//! [`node`], [`client`], [`config`], [`data`] and [`kv`] have their old types and signatures. The other modules give today's items
//! their old paths. Each module names its replacement, and the feature `quiet` turns the warnings off.
//!
//! # What differs
//!
//! - An error that the first release did not have, such as a rejected client key, is reported as `ClientError::Io` or
//!   `StartError::Thread`, with its own message.
//! - `NodeConfig::load` refuses a file with host names or with most newer settings, and warns of the others.
//! - A pool's `Operation::Since` returns one event at a time.
//! - Re-exported enums and structs have new variants and fields, so a `match` may need a `_` arm, and a pattern `..`.
//! - `memory_log = true` keeps the log in `/dev/shm/leasehold-memory-log-*`. After SIGKILL, remove that yourself.
//!
//! # Moving to `leasehold`
//!
//! | `cluster::` | `leasehold::` |
//! | --- | --- |
//! | `node.propose(update).recv()??` | `node.propose(update).wait()?`, or `.await?`. To order two updates, wait for the first. |
//! | `node.stand()` | `node.campaign()` |
//! | `client::Client::new(&destination, patience)` | `client::Client::connect(&destination)?.with_timeout(patience)` |
//! | `client::Destination { group, .. }` | `config.destination(key)?`, and `client.in_group(group)` |
//! | `client::Parts`, `kv::part_of` | `client.store()`, which also finds keys that have moved |
//! | `client::survey`, `first_status` | `client::poll_status`, `poll_group`, `settings` |
//! | `config::NodeConfig`, `kv::Store::part` | `(&old).into()`, `kv::Store::shard` |
//!
//! | removed or changed | use instead |
//! | --- | --- |
//! | `client::Conversation` | `leasehold::client::Session` |
//! | `driver::Driver`, `driver::Identity` | `leasehold::server::Server`, `Setup` |
//! | `driver::Stopped::Superseded` | `Stopped::FencedOff` |
//! | `load` | `leasehold::load`, whose `keys` is a number |
//! | `memory_log::MemoryLog`, `NodeLog` | `leasehold::storage::wal::Log` on a `tmpfs` |
//! | `log::Examination::gaps`, `log::Recovery::gaps` | `damaged` |
//! | `watch::Report::tally` | `event_counts` |
//! | `secure::Guarded`, `secure::Secure`, `secure::Claim`, your own implementations of `network::Network` | `leasehold_transport::Socket` and the current `Network` trait |
//! | `secure::config::Security` | `NodeConfig::credentials`, `NodeConfig::destination` |
//! | `secure::Entropy::System`, `Seeded` | `Entropy::system()`, `Entropy::seeded(…)` |
//! | `datagram::MessageNumbers`, `Origin::incarnation` | `NumbersKey`, `Origin::generation` |
//! | `fuzzing::PageRequest` | `leasehold::fuzzing::answers_of_page` |
//!
//! # Commands
//!
//! | still works | use instead |
//! | --- | --- |
//! | `CLUSTER_SERVERS`, `CLUSTER_CONFIG`, `CLUSTER_KEY` | `LEASEHOLD_SERVERS`, `LEASEHOLD_CONFIG`, `LEASEHOLD_KEY` |
//! | `demo --fail-overs N` | `benches peers --work fail-over` |
//! | `options-table` | `leasehold COMMAND --help`, `leasehold man` |
//! | `memory_log = true` | a `data` directory on a `tmpfs` |
//! | `model check --servers`, `--slots`, `--views`, `--updates`, `--crashes`, `--compactions`, `--lease` | `model check --scope FILE` |
//! | `model check --engine own`, `--profile` | `--engine reduced` or `plain`; `cargo bench -p benches -- search` |
//! | `bench --memory`, `bench --csv` | `bench --data /dev/shm`, `bench --json` |
//! | the scopes `astray` and `deep-astray` | `out-of-bound` and `deep-out-of-bound` |
//!
//! # `spec` and `model`
//!
//! Most old names still work. The file `src/deprecated.rs` of each package maps them to the new ones. These need edits in `spec`:
//!
//! | before | now |
//! | --- | --- |
//! | `Effect::Apply`, `Evict`, `Restore`, `Answer`, `Serve`, `Refuse` | `Effect::Deliver(Delivery::Apply { .. })`, and so on |
//! | `Message::Recovery(…)` in a pattern | `Message::DiskLoss(…)` |
//! | `Leading::in_hand` | `Leading::unapplied` |
//! | `Message::Prepare`, `Promise`, `Propose`, `CatchUp`; `Config`, `View`, `Snapshot`, `Durable` | They have more fields: add `..` to patterns, and use their constructors. |
//! | a `match` on `Message`, `Command`, `Timer` or `When` | They have more variants. Set `Timer::CatchUp` like any other timer. A message marked `When::Soon` may be sent immediately. |
//! | `Rules::is_quorum`, `next_view`, `makes_lease`, `recovery_round_ends` | Their parameters have changed. |
//!
//! In `model`, prefer `PaxosModel` to `System` as a `stateright::Model`, `machine` to the modules under `proof`, `OutOfBound` to `Astray`,
//! and `Budget` to `Patience`. These need edits:
//!
//! | removed or changed | use instead |
//! | --- | --- |
//! | `check::Request::engine` | `search::run_by` |
//! | `properties::properties`, `properties::named` | `Model::properties`, `Model::property` |
//! | `Outcome::states`, `Scope::astray`, `Scope::one_gone` | `transitions`, `out_of_bound`, `one_fault` |
//! | `Counterexample::steps`, `why`, `refused`; `check::counterexample` | `tell::words::steps`, `tell::why::reason`, `Counterexample::refused()`; `tell::replay` |
//! | `explore::serve`, `link`, `link_to`, `free` | `tell::explore::listen`, or the command `model explore` |
//! | `mutation::text`; the parameters of `mutation::run` and `report::text` | `tell::trials::head`, `row`, `details`; both functions take one more parameter |
//! | `arms::Exercised`, `DELIVERIES`, `delivery`, `watched::OUTCOMES`, `watched::take` | `system::branch_coverage::branches`, `variants::rules::take_outcomes` |
//! | `variant::table::TABLES` | `variants::all` |
//! | `refinement::act::ACTIONS`, `guards::GUARDS` | the actions and guards of `machine::machines` |
//! | `worker`, `intern::FastMap`, `intern::Identity`, `observe::quiet`, `state::Observed` | They are internal to `search::run`. |

#![cfg_attr(not(feature = "quiet"), deprecated(note = "use the package `leasehold`: see docs/upgrade.md"))]
#![allow(deprecated, reason = "its own items")]
#![warn(missing_docs)]

pub mod client;
pub mod config;
pub mod data;
pub mod kv;
mod moved;
pub mod node;
mod polling;

pub use leasehold::{clock, exit, payload, rng, state_machine, timers};
pub use moved::*;
pub use spec;
