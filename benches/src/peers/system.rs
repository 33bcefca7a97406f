//! The systems under test and their environment.

mod others;
mod ours;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use clap::ValueEnum;
use leasehold::config::NodeConfig;
use leasehold_node::exit::Failure;
use leasehold_testbed::testbed::is_in_memory;

use super::work::{Kind, Outcome, Work};
use others::Other;

/// How many servers each system has.
pub(super) const SERVERS: u8 = 3;

/// What is measured.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum System {
    /// Leasehold without authentication or encryption, like the other systems
    Leasehold,
    /// Leasehold as recommended: every datagram is authenticated and encrypted
    LeaseholdKeys,
    /// Leasehold as it runs between machines: with keys, and datagrams of 1,200 bytes
    LeaseholdNetwork,
    /// A bare map on Leasehold, with the program's own group commit
    LeaseholdMap,
    /// The same map on Leasehold, with one call for each operation
    LeaseholdMapSingle,
    /// Like `leasehold`, with lease reads
    LeaseholdLease,
    /// Like `leasehold-map`, with lease reads
    LeaseholdMapLease,
    /// Like `leasehold-map-single`, with lease reads
    LeaseholdMapSingleLease,
    /// The `etcd` in PATH
    Etcd,
    /// The same map on the crate openraft, with the program's own group commit
    Openraft,
    /// The same map on openraft, with one call for each operation
    OpenraftSingle,
    /// Like `openraft-single`, with reads that a quorum confirms
    OpenraftSingleReadIndex,
    /// The same map on a stand-in that only sends, syncs and applies, with the program's own group commit
    Floor,
    /// The same map on that stand-in, with one call for each operation
    FloorSingle,
    /// The crate omnipaxos
    Omnipaxos,
    /// The program of --baseline, like `leasehold`
    Baseline,
    /// The program of --baseline, like `leasehold-network`
    BaselineNetwork,
}

impl System {
    /// All but the baselines.
    pub(super) const ALL: [Self; 15] = [
        Self::Leasehold,
        Self::LeaseholdLease,
        Self::LeaseholdKeys,
        Self::LeaseholdNetwork,
        Self::LeaseholdMap,
        Self::LeaseholdMapLease,
        Self::Openraft,
        Self::LeaseholdMapSingle,
        Self::LeaseholdMapSingleLease,
        Self::OpenraftSingle,
        Self::OpenraftSingleReadIndex,
        Self::Floor,
        Self::FloorSingle,
        Self::Etcd,
        Self::Omnipaxos,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Leasehold => "leasehold",
            Self::LeaseholdKeys => "leasehold, encrypted",
            Self::LeaseholdNetwork => "leasehold, encrypted, 1,200 B",
            Self::LeaseholdLease => "leasehold, lease reads",
            Self::LeaseholdMapLease => "map on leasehold, lease reads",
            Self::LeaseholdMapSingleLease => "map on leasehold, single calls, lease reads",
            Self::Etcd => "etcd",
            Self::LeaseholdMap => "map on leasehold",
            Self::LeaseholdMapSingle => "map on leasehold, single calls",
            Self::Openraft => "map on openraft",
            Self::OpenraftSingle => "map on openraft, single calls",
            Self::OpenraftSingleReadIndex => "map on openraft, single calls, read index",
            Self::Floor => "map on the floor",
            Self::FloorSingle => "map on the floor, single calls",
            Self::Omnipaxos => "omnipaxos",
            Self::Baseline => "baseline",
            Self::BaselineNetwork => "baseline, encrypted, 1,200 B",
        }
    }

    pub(super) fn is_baseline(self) -> bool {
        matches!(self, Self::Baseline | Self::BaselineNetwork)
    }

    /// Which program runs under the peers' load; none for Leasehold's store, which has its own clients.
    fn other(self) -> Option<Other> {
        let map = |library, calls| Some(Other::Map { library, calls });
        match self {
            Self::Leasehold
            | Self::LeaseholdLease
            | Self::LeaseholdKeys
            | Self::LeaseholdNetwork
            | Self::Baseline
            | Self::BaselineNetwork => None,
            Self::LeaseholdMap => map("leasehold", "grouped"),
            Self::LeaseholdMapSingle => map("leasehold", "single"),
            Self::LeaseholdMapLease => map("leasehold-lease", "grouped"),
            Self::LeaseholdMapSingleLease => map("leasehold-lease", "single"),
            Self::Openraft => map("openraft", "grouped"),
            Self::OpenraftSingle => map("openraft", "single"),
            Self::OpenraftSingleReadIndex => map("openraft-read-index", "single"),
            Self::Floor => map("floor", "grouped"),
            Self::FloorSingle => map("floor", "single"),
            Self::Etcd => Some(Other::Etcd),
            Self::Omnipaxos => Some(Other::Omnipaxos),
        }
    }

    /// The system that runs this one's program on Leasehold, if this one uses another library. Both ask a quorum for a read, or neither.
    pub(super) fn on_leasehold(self) -> Option<Self> {
        match self {
            Self::Openraft | Self::Floor => Some(Self::LeaseholdMapLease),
            Self::OpenraftSingle | Self::FloorSingle => Some(Self::LeaseholdMapSingleLease),
            Self::OpenraftSingleReadIndex => Some(Self::LeaseholdMapSingle),
            _ => None,
        }
    }

    pub(super) fn is_map_on_leasehold(self) -> bool {
        matches!(
            self,
            Self::LeaseholdMap
                | Self::LeaseholdMapSingle
                | Self::LeaseholdMapLease
                | Self::LeaseholdMapSingleLease
        )
    }

    /// Whether it is Leasehold with `lease_reads = true`.
    pub(super) fn has_lease_reads(self) -> bool {
        matches!(self, Self::LeaseholdLease | Self::LeaseholdMapLease | Self::LeaseholdMapSingleLease)
    }

    /// Whether its servers and clients authenticate and encrypt their traffic.
    pub(super) fn authenticated(self) -> bool {
        matches!(self, Self::LeaseholdKeys | Self::LeaseholdNetwork | Self::BaselineNetwork)
    }

    /// Describes its log and when that is synced.
    pub(super) fn storage(self) -> &'static str {
        match self {
            Self::Leasehold
            | Self::LeaseholdLease
            | Self::LeaseholdKeys
            | Self::LeaseholdNetwork
            | Self::Baseline
            | Self::BaselineNetwork
            | Self::LeaseholdMap
            | Self::LeaseholdMapLease
            | Self::LeaseholdMapSingleLease
            | Self::LeaseholdMapSingle => {
                "its own log in files that are reused or preallocated; one write with O_DSYNC, past the page cache, for all that came in, before every acknowledgement"
            }
            Self::Etcd => {
                "its own write-ahead log; fdatasync before every acknowledgement, one for all that came in"
            }
            Self::Openraft | Self::OpenraftSingle | Self::OpenraftSingleReadIndex => {
                "a plain log in a file that is filled with zeros and then reused; fdatasync before every acknowledgement, one for all that came in"
            }
            Self::Floor | Self::FloorSingle => {
                "a file that is reused; one write with O_DSYNC, past the page cache, for all that came in"
            }
            Self::Omnipaxos => {
                "omnipaxos_storage (RocksDB), whose every write is synced; all that came in is one entry of the log"
            }
        }
    }

    /// Whether it supports this workload. In omnipaxos a membership change needs a new log, which is left to the user.
    pub(super) fn can(self, kind: Kind) -> bool {
        match kind {
            Kind::FailOver | Kind::Standstill | Kind::Replacement
                if matches!(self, Self::Floor | Self::FloorSingle) =>
            {
                false
            }
            Kind::Replacement => {
                self != Self::Omnipaxos && !self.is_baseline() && !self.is_map_on_leasehold()
            }
            Kind::Mixed => self.other().is_none(),
            _ => true,
        }
    }

    /// Describes its relevant settings.
    pub(super) fn settings(self) -> String {
        let others = match self {
            Self::Leasehold
            | Self::LeaseholdLease
            | Self::LeaseholdKeys
            | Self::LeaseholdNetwork
            | Self::Baseline
            | Self::BaselineNetwork
            | Self::LeaseholdMap
            | Self::LeaseholdMapLease
            | Self::LeaseholdMapSingleLease
            | Self::LeaseholdMapSingle => {
                let NodeConfig { lease_ms, window, .. } = NodeConfig::new(0, PathBuf::new(), Vec::new());
                let reads = match self {
                    _ if self.is_baseline() => "as by that program's default",
                    _ if self.has_lease_reads() => "by the leader under its lease, with lease_reads",
                    _ => "confirmed by a quorum",
                };
                return format!("defaults: lease {lease_ms} ms, window {window}; reads {reads}; UDP");
            }
            Self::Etcd => "defaults: heartbeat 100 ms, election 1000 ms; reads by ReadIndex; gRPC",
            Self::Openraft | Self::OpenraftSingle => {
                "defaults: heartbeat 50 ms, election 150 to 300 ms; lease reads, checked by the caller; streamed appends; TCP, bincode"
            }
            Self::OpenraftSingleReadIndex => {
                "defaults: heartbeat 50 ms, election 150 to 300 ms; reads by ReadIndex; streamed appends; TCP, bincode"
            }
            Self::Floor | Self::FloorSingle => {
                "a fixed leader; no checksums, sessions or snapshots; reads check nothing; TCP"
            }
            Self::Omnipaxos => {
                "tick 10 ms, election timeout 10 ticks; reads are entries of the log, as in its examples; TCP, bincode"
            }
        };
        others.into()
    }

    /// Its version. An installed program is run to find out.
    pub(super) fn version(self) -> Result<String, Failure> {
        match self {
            Self::Leasehold
            | Self::LeaseholdLease
            | Self::LeaseholdKeys
            | Self::LeaseholdNetwork
            | Self::LeaseholdMap
            | Self::LeaseholdMapLease
            | Self::LeaseholdMapSingleLease
            | Self::LeaseholdMapSingle => Ok(env!("CARGO_PKG_VERSION").into()),
            Self::Baseline | Self::BaselineNetwork => Ok("(the program of --baseline)".into()),
            Self::Floor | Self::FloorSingle => Ok("(no library)".into()),
            Self::Etcd => etcd_version(),
            Self::Openraft | Self::OpenraftSingle | Self::OpenraftSingleReadIndex => locked("openraft"),
            Self::Omnipaxos => Ok(format!(
                "{}, omnipaxos_storage {}, {}",
                locked("omnipaxos")?,
                locked("omnipaxos_storage")?,
                others::rocksdb()
            )),
        }
    }

    /// Starts servers with empty data, runs the workload, and stops them.
    pub(super) fn measure(self, work: &Work, place: &Place) -> Result<Outcome, Failure> {
        match self.other() {
            None => ours::measure(work, self, place),
            Some(other) => others::measure(other, work, place),
        }
    }
}

/// The version of a crate in the peers' lock file.
fn locked(name: &str) -> Result<String, Failure> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/peers/Cargo.lock");
    let lock = std::fs::read_to_string(path).map_err(|error| {
        Failure::usage(format!("{path}: {error}. The peers are built from a clone of the repository"))
    })?;
    let named = format!("name = \"{name}\"\nversion = \"");
    let version = lock.split_once(&named).and_then(|(_, rest)| rest.split_once('"'));
    Ok(version.expect("the lock names what the peers depend on").0.to_owned())
}

fn etcd_version() -> Result<String, Failure> {
    let asked = Command::new(others::ETCD).arg("--version").output().map_err(|error| {
        Failure::usage(format!(
            "{} cannot be run: {error}. `bash ci/measure/benches.sh peers` installs it; or leave it out with --only",
            others::ETCD
        ))
    })?;
    let said = String::from_utf8_lossy(&asked.stdout);
    let version = said.lines().find_map(|line| line.strip_prefix("etcd Version: "));
    version.map(str::to_owned).ok_or_else(|| Failure::runtime(format!("etcd --version says {said}")))
}

/// Where programs and data are.
#[derive(Debug)]
pub(super) struct Place {
    data: PathBuf,
    programs: PathBuf,
    baseline: Option<PathBuf>,
}

impl Place {
    /// Makes the directory for data, on a disk, and builds what the systems need.
    pub(super) fn prepare(
        data: Option<&Path>,
        baseline: Option<PathBuf>,
        systems: &[System],
    ) -> Result<Self, Failure> {
        let failed = |what: &str, error: &dyn std::fmt::Display| Failure::runtime(format!("{what}: {error}"));
        let program = std::env::current_exe().map_err(|error| failed("this program's own path", &error))?;
        // The executable is in a profile directory under cargo's target directory.
        let built = program.ancestors().nth(2).expect("a program is in a directory");
        let data = data.map_or_else(|| built.join("peers-data"), Path::to_owned);
        fs::create_dir_all(&data).map_err(|error| failed(&data.display().to_string(), &error))?;
        refuse_memory(&data)?;
        let programs = built.join("peers-build");
        if systems.iter().any(|system| system.other().is_some()) {
            others::build(&programs)?;
        }
        Ok(Self { data, programs, baseline: baseline.map(|it| Path::new(".").join(it)) })
    }

    pub(super) fn data(&self) -> &Path {
        &self.data
    }

    /// The path of one of the peers' programs.
    pub(super) fn program(&self, name: &str) -> PathBuf {
        self.programs.join("release").join(name)
    }
}

/// The machine that everything was measured on.
pub(super) fn machine() -> String {
    let cpus = std::thread::available_parallelism().map_or(0, usize::from);
    let model = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = model.lines().find_map(|line| line.strip_prefix("model name")).unwrap_or(": unknown");
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    format!("{cpus} CPUs ({}), Linux {}", model.trim_start_matches([' ', '\t', ':']), kernel.trim())
}

/// Rejects in-memory file systems: they are not durable, so the results would be meaningless.
fn refuse_memory(directory: &Path) -> Result<(), Failure> {
    if is_in_memory(directory)
        .map_err(|error| Failure::runtime(format!("{}: {error}", directory.display())))?
    {
        return Err(Failure::usage(format!(
            "{} is in memory, where nothing is durable: name a directory on a disk with --data",
            directory.display()
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_versions_of_crates_are_those_of_the_lock() {
        for name in ["openraft", "omnipaxos", "omnipaxos_storage"] {
            let version = locked(name).unwrap();
            assert_eq!(version.split('.').count(), 3, "{name} {version}");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn data_in_memory_is_refused() {
        let refused = refuse_memory(Path::new("/dev/shm")).unwrap_err();
        assert_eq!(refused.exit, leasehold_node::exit::Exit::Usage);
        assert!(refused.message.contains("--data"), "{}", refused.message);
    }

    /// The checkout may be in memory. This directory must outlast a reboot.
    #[test]
    fn data_on_a_disk_is_accepted() {
        refuse_memory(Path::new("/var/tmp")).unwrap();
    }
}
