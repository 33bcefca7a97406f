//! Programs that replicate a state machine of their own.

mod bundles;
mod divergence;
mod embedded;
mod examples;
mod kinds;
mod kit;
mod ledger;
mod machine_backup;
mod merged;
mod platform;
mod runtimes;
mod wrapped;
