//! `leasehold refound`: salvages the data of a cluster that has permanently lost its majority, for import into a new one.

use std::path::PathBuf;

use clap::Args;
use leasehold_node::exit::{Exit, Failure};
use leasehold_node::refound::{GroupSalvage, RefoundError, Survivors};

use super::kv;

const EXAMPLES: &str = "\
Examples:
  leasehold refound data/0 data/3 >left.jsonl      export from copies of all surviving data directories
  leasehold kv --config new/0.toml import left.jsonl

Use this only if too many disks are permanently lost to ever form a majority; servers that still have their disks only
need a restart. Stop ALL surviving servers and pass all their directories: omitting one may lose data. They are not
modified. Import the output into a new cluster with a different `cluster` id. Never start the old servers again.
This is for the key-value store. A program with a state machine of its own calls `backup::salvage`.

Exit codes: 0 done · 1 a directory cannot be used · 2 the command line is wrong";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The data directories of all surviving servers
    #[arg(value_name = "DIR", required = true)]
    directories: Vec<PathBuf>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let failed = |error: RefoundError| Failure::runtime(error);
    let salvage = Survivors::read(&arguments.directories).and_then(|it| it.store()).map_err(failed)?;
    for (group, GroupSalvage { certain, last, .. }) in &salvage.groups {
        let doubtful = match last.0 - certain.0 {
            0 => String::new(),
            slots => format!(
                "; {slots} later slots are inferred from votes, and some may never have been acknowledged"
            ),
        };
        eprintln!("group {group}: certain up to slot {certain}{doubtful}");
    }
    salvage.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
    let count = kv::write_pairs(&salvage.store)?;
    eprintln!(
        "{count} keys. Import them into a new cluster, and never start the servers of the old one again"
    );
    Ok(Exit::Done)
}
