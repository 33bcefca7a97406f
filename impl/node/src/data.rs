//! A server's data directory: initialised once for a new server, and reinitialised if its contents are lost.
//!
//! A disk has an *incarnation*: 0 for a server's first disk, and for each later one a number above all earlier ones. The
//! incarnation and the number of starts on the disk form a [`Generation`], which every datagram carries. A peer that has seen one
//! generation of a server ignores earlier ones.
//!
//! A lost disk's incarnation is unknown, so the new one is the wall-clock time in milliseconds, which exceeds all earlier ones
//! unless the clock was set back. The other servers record incarnations durably. They reject a lower one, and the server then
//! exits and reports the incarnation that it must exceed. But they take an equal one for the same disk, so a random offset is added.

use std::path::PathBuf;
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

use leasehold_engine::storage::wal::{
    self, Log, LogError, change_trusts, create_with_trust, examine, noted_trusts,
};
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::generation::Generation;
use spec::{Incarnation, ServerId};

use crate::config::NodeConfig;
use crate::kind::Kind;

/// The range of the offset to the clock, which repeats itself only if it is faulty. A recovery waits for so many milliseconds at most.
const CLOCK_SPREAD: u64 = 1 << 8;
/// The range of the offset to a bound that is ahead of the clock, and may well be given twice. The clock passes it in five hours.
const BOUND_SPREAD: u64 = 1 << 24;

/// Why a directory was not initialised. Nothing was changed.
#[derive(Debug, thiserror::Error)]
enum InitError {
    /// There is nobody to recover from.
    #[error(
        "the cluster has one server only, so nobody else knows what was on its disk: there is nothing to recover from. \
         To start a new, empty cluster, move the directory away and run `leasehold init` with another `cluster` id"
    )]
    Alone,
    /// The incarnation would exceed the maximum.
    #[error("the incarnation could be {0}, and the highest is {max}: are --above and the clock right?", max = Generation::INCARNATION_MAX)]
    TooHigh(Incarnation),
    /// The log still holds the server's promises.
    #[error(
        "data directory {}: the server can start from its log, which has {records} records. Nothing was changed. Add \
         --force only if the server reports that it was rolled back (to an old backup, say)",
        path.display()
    )]
    Whole {
        /// The directory.
        path: PathBuf,
        /// How many records there are.
        records: usize,
    },
}

/// Initialises the data directory of a server that has never run; it may vote as soon as it starts. Call only once per server, or
/// it forgets its promises.
///
/// # Errors
/// If the configuration is unsafe, a log already exists, or the disk fails.
pub fn init(config: &NodeConfig) -> Result<(), Error> {
    config.protocol()?;
    Ok(Log::create(&config.data, identity(config), 0)?)
}

/// Options for replacing a lost disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Recover {
    /// The minimum incarnation: 0, unless the server has reported one that it must exceed.
    pub at_least: Incarnation,
    /// Proceed even if the server could start from its log.
    pub force: bool,
}

/// The result of replacing a lost disk.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Recovered {
    /// The new disk's incarnation.
    pub incarnation: Incarnation,
    /// Where the old directory is now; none if it held nothing.
    pub set_aside: Option<PathBuf>,
}

/// Initialises a replacement for a lost disk. Once started, the server does not participate until a working majority has
/// accepted the new disk, or all other voters have told it the lost promises and votes. The remains of the old directory are kept, and its doubts about
/// the state machine still hold.
///
/// # Errors
/// If there is nothing to recover from or to recover, the directory is another server's or in use, or the disk fails.
pub fn recover(config: &NodeConfig, recover: Recover) -> Result<Recovered, Error> {
    config.protocol()?;
    if config.servers.len() < 2 {
        return Err(InitError::Alone.into());
    }
    let former = former_incarnation(config, recover.force)?;
    let incarnation = new_incarnation(recover.at_least.max(former.saturating_add(1)))?;
    let kind = Kind::noted(&config.data);
    let set_aside = wal::set_aside(&config.data)?;
    kind.map(|kind| kind.note(&config.data)).transpose()?;
    create_with_trust(
        &config.data,
        identity(config),
        incarnation,
        set_aside.as_ref().unwrap_or(&config.data),
    )?;
    Ok(Recovered { incarnation, set_aside })
}

/// A number that no earlier disk of this server has had.
fn new_incarnation(at_least: Incarnation) -> Result<Incarnation, Error> {
    let now = u64::try_from(UNIX_EPOCH.elapsed().unwrap_or_default().as_millis()).unwrap_or(u64::MAX);
    let (least, spread) = if at_least <= now { (now, CLOCK_SPREAD) } else { (at_least, BOUND_SPREAD) };
    let most = least.saturating_add(spread);
    if most > Generation::INCARNATION_MAX {
        return Err(InitError::TooHigh(most).into());
    }
    let offset = Rng::from_system().below(spread);
    if least == now {
        thread::sleep(Duration::from_millis(offset + 1)); // So that the next disk's number is higher.
    }
    Ok(least + offset)
}

/// What [`resolve`] has done to a server's copy of the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Resolved {
    /// The next start believes the copy.
    Kept,
    /// The next start replaces the copy.
    Discarded,
    /// The directory records nothing that the call would end.
    Unchanged,
}

/// Ends a dispute that no further copy can decide, in favour of the server `trusted`. Stop the servers that are in the dispute, call
/// this for each with the same `trusted`, and start them again. **The state of the others is then overwritten.**
///
/// A trusted server that is in no dispute believes a state that it had discarded, and a database that no longer names its origin.
/// It also takes one snapshot that no majority has confirmed, from which the others can be rebuilt.
///
/// # Errors
/// If the directory is missing, another server's or in use, or the disk fails.
pub fn resolve(config: &NodeConfig, trusted: ServerId) -> Result<Resolved, Error> {
    former_incarnation(config, true)?;
    let (is_kept, has_dispute) =
        (trusted.0 == config.server, !noted_trusts(&config.data).disputers().is_empty());
    let has_changed = change_trusts(&config.data, identity(config), config.groups, |trust, snapshot| {
        match trust.dispute() {
            Some(_) if !is_kept => trust.discarded(),
            None if !is_kept || has_dispute => trust,
            _ => trust.kept(snapshot),
        }
    })?;
    Ok(match (has_changed, is_kept) {
        (false, _) => Resolved::Unchanged,
        (true, true) => Resolved::Kept,
        (true, false) => Resolved::Discarded,
    })
}

/// The incarnation found in the old directory.
fn former_incarnation(config: &NodeConfig, force: bool) -> Result<Incarnation, Error> {
    if !config.data.is_dir() {
        return Ok(0);
    }
    let found = examine(&config.data)?;
    let own = identity(config);
    if let Some(other) = found.identity.filter(|&identity| identity != own) {
        let path = config.data.clone();
        return Err(LogError::WrongIdentity { path, found: other, expected: own }.into());
    }
    if found.problem.is_none() && found.identity.is_some() && !force {
        let path = config.data.clone();
        return Err(InitError::Whole { path, records: found.records.len() }.into());
    }
    Ok(found.incarnation)
}

pub(crate) fn identity(config: &NodeConfig) -> wal::Identity {
    wal::Identity { cluster: config.cluster, server: config.server }
}

impl From<InitError> for Error {
    fn from(error: InitError) -> Self {
        let kind = match &error {
            InitError::TooHigh(_) => ErrorKind::Invalid,
            InitError::Alone | InitError::Whole { .. } => ErrorKind::Other,
        };
        Self::new(kind, error)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::fs;

    use super::*;

    const WHEN: Recover = Recover { at_least: 0, force: false };

    fn config(data: &std::path::Path, server: u8) -> NodeConfig {
        let addresses = (1..4).map(|port| ([127, 0, 0, 1], port).into()).collect();
        NodeConfig::new(server, data.join("data"), addresses)
    }

    #[test]
    fn the_old_data_is_set_aside_where_it_really_is_however_its_path_is_written() {
        for (data, real) in [("d/", "d"), ("link", "disk/d"), ("link//", "disk/d"), ("d.old", "d.old")] {
            let directory = tempfile::tempdir().unwrap();
            let root = directory.path().canonicalize().unwrap();
            fs::create_dir_all(root.join("disk/d")).unwrap();
            std::os::unix::fs::symlink("disk/d", root.join("link")).unwrap();
            let config = NodeConfig { data: root.join(data), ..config(&root, 0) };
            init(&config).unwrap();
            for ending in ["lost", "lost-2"] {
                let aside = recover(&config, Recover { force: true, ..WHEN }).unwrap().set_aside.unwrap();
                assert_eq!(aside, root.join(format!("{real}.{ending}")), "{data}");
                assert!(
                    [aside, root.join(real)].iter().all(|it| it.join("00000001.log").is_file()),
                    "{data}"
                );
            }
            assert!(root.join("link").is_symlink());
        }
    }

    #[test]
    fn the_directory_of_the_configuration_is_not_set_aside() {
        let directory = tempfile::tempdir().unwrap();
        let config = NodeConfig { data: directory.path().join("."), ..config(directory.path(), 0) };
        init(&config).unwrap();
        let said = recover(&config, Recover { force: true, ..WHEN }).unwrap_err().to_string();
        assert!(said.contains("by hand") && open(&config).is_ok(), "{said}");
    }

    fn open(config: &NodeConfig) -> Result<wal::Opened, LogError> {
        Log::open(&config.data, identity(config)).map(|(_, opened)| opened)
    }

    #[test]
    fn a_server_without_a_log_is_refused_until_init_or_recover_began_one() {
        let home = tempfile::tempdir().unwrap();
        let config = config(home.path(), 1);
        let error = open(&config).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::RecoverNeeded);
        assert!(error.to_string().contains("leasehold init --config") && !config.data.exists(), "{error}");
        fs::create_dir(&config.data).unwrap();
        assert_matches!(open(&config), Err(LogError::NotBegun { .. }), "an emptied directory");
        init(&config).unwrap();
        let found = open(&config).unwrap();
        assert_eq!((found.boots, found.incarnation, found.position), (1, 0, 0));
        let again = init(&config).unwrap_err();
        assert_matches!(again.downcast_ref(), Some(LogError::Begun { .. }), "{again}");
    }

    #[test]
    fn an_initialisation_that_a_crash_cut_short_is_done_again() {
        let home = tempfile::tempdir().unwrap();
        let config = config(home.path(), 1);
        fs::create_dir(&config.data).unwrap();
        for remains in [&[][..], &[0; 64]] {
            let segment = config.data.join("00000001.log");
            fs::write(&segment, remains).unwrap();
            assert_matches!(open(&config), Err(LogError::NotBegun { .. }));
            init(&config).unwrap();
            open(&config).unwrap();
            fs::remove_file(segment).and_then(|()| fs::write(config.data.join("lock"), "")).unwrap();
        }
    }

    #[test]
    fn a_lost_disk_is_begun_anew_with_a_higher_life_and_what_is_left_of_it_is_kept() {
        let home = tempfile::tempdir().unwrap();
        let config = config(home.path(), 1);
        let recovered = recover(&config, WHEN).unwrap();
        assert_eq!(recovered.set_aside, None, "nothing was there");
        for _ in 0..5 {
            open(&config).unwrap();
        }
        let mut generations = vec![Generation::new(recovered.incarnation, 5)];
        for number in 1..4 {
            let segment = config.data.join("00000001.log");
            let mut bytes = fs::read(&segment).unwrap();
            let end = bytes.iter().rposition(|&byte| byte != 0).unwrap();
            bytes[end - 40] ^= 1; // No later record shows what was lost.
            fs::write(&segment, &bytes).unwrap();
            let recovered = recover(&config, WHEN).unwrap();
            let aside = recovered.set_aside.unwrap();
            assert_eq!(fs::read(aside.join("00000001.log")).unwrap(), bytes, "{number}");
            let found = open(&config).unwrap();
            assert_eq!((found.boots, found.incarnation, found.records), (1, recovered.incarnation, vec![]));
            generations.push(Generation::new(found.incarnation, found.boots));
        }
        assert!(generations.is_sorted_by(|one, other| one < other), "{generations:?}");
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 4);
    }

    #[test]
    fn two_lost_disks_get_different_numbers_whatever_bound_is_given() {
        let two = |at_least| {
            [(); 2].map(|()| {
                let home = tempfile::tempdir().unwrap();
                recover(&config(home.path(), 1), Recover { at_least, force: false }).unwrap().incarnation
            })
        };
        let [first, second] = two(7);
        assert!(first < second, "a bound that the clock has passed needs no later one");
        let ahead = second + 86_400_000;
        let [first, second] = two(ahead);
        assert!(first != second && first.min(second) >= ahead, "{first}, {second}");
    }

    #[test]
    fn only_a_server_that_lost_its_own_disk_recovers_and_only_from_others() {
        let home = tempfile::tempdir().unwrap();
        let config = config(home.path(), 1);
        init(&config).unwrap();
        assert_matches!(
            recover(&config, WHEN).unwrap_err().downcast_ref(),
            Some(InitError::Whole { records: 0, .. })
        );
        let other = NodeConfig { server: 2, ..config.clone() };
        let error = recover(&other, Recover { force: true, ..WHEN }).unwrap_err();
        assert_matches!(error.downcast_ref(), Some(LogError::WrongIdentity { .. }), "{error}");
        let log = Log::open(&config.data, identity(&config)).unwrap();
        let error = recover(&config, Recover { force: true, ..WHEN }).unwrap_err();
        assert_matches!(error.downcast_ref(), Some(LogError::Locked { .. }), "{error}");
        drop(log);
        assert!(recover(&config, Recover { force: true, ..WHEN }).unwrap().set_aside.is_some());
        let alone = NodeConfig { server: 0, servers: config.servers[..1].to_vec(), ..config.clone() };
        for at_least in [Generation::INCARNATION_MAX, u64::MAX] {
            assert_matches!(
                recover(&config, Recover { at_least, force: true }).unwrap_err().downcast_ref(),
                Some(InitError::TooHigh(_))
            );
        }
        assert_matches!(recover(&alone, WHEN).unwrap_err().downcast_ref(), Some(InitError::Alone));
    }
}
