//! `leasehold refound`: salvages the data of a cluster that has permanently lost its majority, for import into a new one.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use leasehold::exit::{Exit, Failure};
use leasehold::kv::{Store, end_all};
use leasehold::members::Foundation;
use leasehold::refound::{Left, RefoundError, Survivors};
use leasehold::state_machine::StateMachine;

use super::kv;

const EXAMPLES: &str = "\
Examples:
  leasehold refound data/0 data/3 >left.jsonl      export from copies of all surviving data directories
  leasehold kv --config new/0.toml import left.jsonl

Use this only if too many disks are permanently lost to ever form a majority; servers that still have their disks only
need a restart. Stop ALL surviving servers and pass all their directories: omitting one may lose data. They are not
modified. Import the output into a new cluster with a different `cluster` id. Never start the old servers again.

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
    let survivors = Survivors::read(&arguments.directories).map_err(failed)?;
    let (mut stores, founders) = (BTreeMap::<_, Store>::new(), survivors.groups());
    for group in 0.. {
        let first = stores.get(&0).map_or(&[][..], |first| first.founded());
        let foundation = first.get(usize::from(group).wrapping_sub(founders.into()));
        let foundation = foundation.and_then(|foundation| Foundation::decode(foundation));
        if group >= founders && foundation.is_none() {
            break;
        }
        if stores.get(&0).is_some_and(|first| first.removed().iter().any(|&(other, _)| other == group)) {
            continue;
        }
        if group > 0 && !survivors.have(group) {
            eprintln!(
                "warning: none of these servers has group {group}, so all its keys are missing. Add the directory of \
                 one that does"
            );
            continue;
        }
        let empty = Store::shard(group, founders);
        let Left { machine, certain, last } =
            survivors.group(group, foundation.as_ref(), empty).map_err(failed)?;
        stores.insert(group, machine);
        let doubtful = match last.0 - certain.0 {
            0 => String::new(),
            slots => format!(
                "; {slots} later slots are inferred from votes, and some may never have been acknowledged"
            ),
        };
        eprintln!("group {group}: certain up to slot {certain}{doubtful}");
    }
    end_all(&mut stores);
    let mut pairs = Store::default();
    stores.into_values().for_each(|store| pairs.merge(store, |_| true));
    let count = kv::write_pairs(&pairs)?;
    eprintln!(
        "{count} keys. Import them into a new cluster, and never start the servers of the old one again"
    );
    Ok(Exit::Done)
}
