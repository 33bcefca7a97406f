//! Sampled runs of three or five whole servers: a real replica, a disk, a state machine, and the small handlers between them.
//!
//! Servers crash between any two inputs. They are cut off, are recovered, and find another cluster's database. State machines hang, and
//! one query is slow. The members change, and datagrams are lost, late or repeated. No state machine errs: `audit` has those.
//! Then the faults end, except that one server may stay dead or hung, and reads must return.
//! The oracle judges by the values that were really chosen, and calls no handler.
//!
//! Further runs of the same servers have rolled-back disks, or an earlier cluster's servers and clients: see `identity`.
//!
//! No new server joins. The merged order has one group here, and its copies share their snapshots.

mod clients;
mod disk;
mod faults;
mod host;
mod identity;
mod machine;
mod oracle;
mod packet;
mod peers;
mod provenance;
mod server;
mod surroundings;
mod words;

use spec::ServerId;

use super::world::{Decision, Mistake, Run, Sample, SearchResult, Task};
use crate::step::calls::guarded_in;
use crate::support::shorten::{Choices, shorten};
use clients::Clients;
pub(super) use identity::{FENCING, LINEAGE};
use server::Server;
use surroundings::Surroundings;

pub(super) const DECISION: Decision = Decision {
    name: "cluster",
    handler: "integrity/{apply,handover,slow_reads}.rs",
    claim: "a foreign or stale state stays in, a read leaves a server free, and reads return",
    mistakes: &[HUNG_LEADER_STAYS, DOUBTED_LEADER_STAYS, NO_PROBE, SLOW_READ_REPEATED],
    explore: |task| sample(task, RUNS, &oracle::PROBES, Cluster::run),
};

const HUNG_LEADER_STAYS: Mistake =
    Mistake { name: "hung-leader-stays", instead: "a leader whose state machine hangs goes on leading" };
const DOUBTED_LEADER_STAYS: Mistake =
    Mistake { name: "doubted-leader-stays", instead: "a leader whose copy may not answer goes on leading" };
const NO_PROBE: Mistake =
    Mistake { name: "no-probe", instead: "an idle leader does not find out whose state machine works" };
const SLOW_READ_REPEATED: Mistake = Mistake {
    name: "slow-read-repeated",
    instead: "a new leader executes a read that the old one still executes",
};
const EXTENT_IGNORED: Mistake =
    Mistake { name: "extent-ignored", instead: "a peer compares only generations, and not the logs" };
const STARTS_FORGOTTEN: Mistake = Mistake {
    name: "starts-forgotten",
    instead: "logs are compared by their length, and not by who wrote them",
};
const LINEAGE_IS_CHECKSUM: Mistake = Mistake {
    name: "lineage-is-checksum",
    instead: "a restored cluster's lineage is the checksum of its backup",
};
const SNAPSHOT_WITHOUT_LINEAGE: Mistake = Mistake {
    name: "snapshot-without-lineage",
    instead: "a server that catches up by a snapshot takes no lineage",
};
const PARTNER_DOUBTED: Mistake = Mistake {
    name: "partner-doubted",
    instead: "a server that has voted, and has no lineage yet, ignores a peer that has one",
};

const RUNS: usize = 2_000;
/// The term of a lease, in ticks. All other times follow from it.
const TERM: i64 = 24;
const REPORT_EVERY: i64 = 2 * TERM;
/// The number of the read whose query is slow.
const SLOW_READ: u64 = 1;

fn sample(task: Task<'_>, runs: usize, probes: &[&'static str], run: fn(&mut Cluster)) -> SearchResult {
    let mut unreached = probes.to_vec();
    let after = |sampled: usize| SearchResult {
        sampled,
        samples: "runs with hung, rolled-back or foreign servers",
        ..SearchResult::default()
    };
    let take_and_describe = |seed: u64, number: u64, kept: Option<&[i64]>, describes: bool| {
        let mut cluster =
            Cluster::new(Surroundings::new((seed, number), task.variant(), Choices::keeping(kept)));
        (cluster.describes, cluster.around.oracle.skips_progress) = (describes, task.skips_progress);
        if let Err(panic) = guarded_in("a sampled run of spec/src/integrity", || run(&mut cluster)) {
            cluster.around.oracle.fail_always(Run::fault_of(&panic));
        }
        cluster.describe_steps();
        cluster.around
    };
    let take = |seed: u64, number: u64, kept: Option<&[i64]>| take_and_describe(seed, number, kept, false);
    let told = |sample: Sample, taken: usize| {
        let Surroundings { setting, oracle, .. } =
            take_and_describe(sample.seed, sample.number, Some(&sample.kept), true);
        let lanes = (0..setting.servers).map(|id| format!("server {id}")).collect();
        let setting = format!("Sampled run {} of seed {}. {setting}", sample.number, sample.seed);
        let run = oracle.violation.map(|(fault, steps)| Run {
            setting,
            lanes,
            steps,
            fault,
            diagnosis: None,
            is_stuck: oracle.is_stuck,
        });
        SearchResult { run, sample: Some(sample), ..after(taken) }
    };
    if let Some(sample) = task.only {
        return told(sample.clone(), 1);
    }
    for (taken, number) in (0..runs).zip(0..) {
        if let Some(reason) = task.must_end(0) {
            return SearchResult { incomplete: Some(reason), ..after(taken) };
        }
        let around = take(task.seed, number, None);
        unreached.retain(|probe| !around.oracle.reached.contains(probe));
        let Surroundings { oracle, choices, .. } = around;
        if let Some((fault, steps)) = oracle.violation {
            let kept = shorten(choices.taken, |kept| {
                let Surroundings { oracle, choices, .. } = take(task.seed, number, Some(kept));
                oracle
                    .violation
                    .filter(|it| it.0 == fault && it.1.len() <= steps.len())
                    .map(|_| choices.taken)
            });
            return told(Sample { seed: task.seed, number, kept }, taken + 1);
        }
    }
    SearchResult { unreached, ..after(runs) }
}

struct Cluster {
    servers: Vec<Server>,
    /// Each has the place of one of `servers`, which never starts.
    leftovers: Vec<Server>,
    clients: Clients,
    around: Surroundings,
    /// Whether each step of the run gets the states of the servers.
    describes: bool,
}

impl Cluster {
    fn new(around: Surroundings) -> Self {
        let servers = (0..around.setting.servers).map(|id| Server::new(ServerId(id))).collect();
        Self { servers, leftovers: Vec::new(), clients: Clients::default(), around, describes: false }
    }

    fn tick(&mut self) {
        self.around.now += 1;
        self.clients.tick(&mut self.servers, &mut self.around);
        for (from, to, packet) in self.around.take_arrived() {
            self.deliver(from, to, packet);
        }
        self.with_leftovers(Server::tick);
        self.servers.iter_mut().for_each(|server| server.tick(&mut self.around));
        self.around.draw_anew();
        self.describe_steps();
    }
}
