//! A state machine that keeps its state in a database of its own, redb, so that a restart neither replays nor restores it. Each
//! line of input is booked in a ledger. The program also makes backups, and founds a new cluster from one.

use std::error::Error;
use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::{env, process};

use leasehold::config::NodeConfig;
use leasehold::node::Notice;
use leasehold::spec::Slot;
use leasehold::state_machine::{Frozen, NotASnapshot};
use leasehold::{Node, StateMachine, backup};
use redb::{Database, ReadableDatabase, ReadableTable, ReadableTableMetadata, TableDefinition};

type Result<T, E = Box<dyn Error + Send + Sync>> = std::result::Result<T, E>;

const USAGE: &str = "usage, where FILE is a server's configuration:
  ledger serve FILE             reads lines: any text to book it, `show NUMBER`, or `back up BACKUP`
  ledger restore FILE BACKUP    in place of `leasehold init`
  ledger salvage BACKUP DIR...  makes a backup from the data directories of stopped servers";

/// The state: entries by their number, from 1.
const ENTRIES: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("entries");
/// The latest results by their slot. The last key is the slot that the state has reached.
const RESULTS: TableDefinition<'_, u64, u64> = TableDefinition::new("results");
/// A start asks for the results since the server's last snapshot, so this is well above `snapshot_slots`.
const RESULTS_KEPT: u64 = 1_000_000;
/// Ties the database to its server. No snapshot has it, and a restore keeps it.
const ORIGIN: TableDefinition<'_, (), u64> = TableDefinition::new("origin");

struct Ledger(Database);

impl Ledger {
    fn open(path: &Path) -> Result<Self> {
        let file = File::options().append(true).create(true).mode(0o600).open(path)?;
        file.set_permissions(Permissions::from_mode(0o600))?; // Also if it was there already.
        let database = Database::create(path)?;
        let transaction = database.begin_write()?;
        transaction.open_table(ENTRIES)?;
        transaction.open_table(RESULTS)?;
        transaction.open_table(ORIGIN)?;
        transaction.commit()?;
        Ok(Self(database))
    }

    /// The change, its slot and its result go into one transaction, so that a crash leaves all or none.
    fn book(&self, slot: Slot, entry: &[u8]) -> Result<u64> {
        let transaction = self.0.begin_write()?;
        let (mut entries, mut results) = (transaction.open_table(ENTRIES)?, transaction.open_table(RESULTS)?);
        let number = entries.len()? + 1;
        entries.insert(number, entry)?;
        results.insert(slot.0, number)?;
        if results.len()? > RESULTS_KEPT {
            results.pop_first()?;
        }
        drop((entries, results));
        transaction.commit()?;
        Ok(number)
    }

    /// Replaces everything, also in one transaction.
    fn replace(&self, snapshot: &[u8]) -> Result<()> {
        let (slot, mut rest) = snapshot.split_first_chunk().ok_or("it has no slot")?;
        let transaction = self.0.begin_write()?;
        transaction.delete_table(ENTRIES)?;
        transaction.delete_table(RESULTS)?;
        let mut entries = transaction.open_table(ENTRIES)?;
        while !rest.is_empty() {
            let (length, entry);
            (length, rest) = rest.split_first_chunk().ok_or("a length is cut")?;
            (entry, rest) =
                rest.split_at_checked(u32::from_le_bytes(*length) as usize).ok_or("an entry is cut")?;
            entries.insert(entries.len()? + 1, entry)?;
        }
        transaction.open_table(RESULTS)?.insert(u64::from_le_bytes(*slot), entries.len()?)?;
        drop(entries);
        Ok(transaction.commit()?)
    }

    fn slot(&self) -> Slot {
        or_stop(|| {
            Ok(Slot(self.0.begin_read()?.open_table(RESULTS)?.last()?.map_or(0, |(slot, _)| slot.value())))
        })
    }
}

/// A failure of this server's disk must not become a result, which would differ from the others'. A panic stops the node.
fn or_stop<T>(work: impl FnOnce() -> Result<T>) -> T {
    work().unwrap_or_else(|error| panic!("the database failed: {error}"))
}

impl StateMachine for Ledger {
    fn apply(&mut self, slot: Slot, entry: &[u8]) -> Vec<u8> {
        or_stop(|| self.book(slot, entry)).to_string().into()
    }

    /// The entry with this number, or else how many there are.
    fn query(&self, number: &[u8]) -> Vec<u8> {
        or_stop(|| {
            let entries = self.0.begin_read()?.open_table(ENTRIES)?;
            Ok(match entries.get(String::from_utf8_lossy(number).parse().unwrap_or(0))? {
                Some(entry) => entry.value().into(),
                None => format!("{} entries", entries.len()?).into(),
            })
        })
    }

    fn applied(&self) -> Option<Slot> {
        Some(self.slot())
    }

    fn recall(&self, slot: Slot) -> Option<Vec<u8>> {
        let number = or_stop(|| Ok(self.0.begin_read()?.open_table(RESULTS)?.get_owned(slot.0)?))?;
        Some(number.value().to_string().into())
    }

    fn origin(&self) -> Option<u64> {
        or_stop(|| Ok(self.0.begin_read()?.open_table(ORIGIN)?.get_owned(())?)).map(|origin| origin.value())
    }

    fn set_origin(&mut self, origin: u64) {
        or_stop(|| {
            let transaction = self.0.begin_write()?;
            transaction.open_table(ORIGIN)?.insert((), origin)?;
            Ok(transaction.commit()?)
        });
    }

    /// A read transaction is a view that later updates do not change.
    fn freeze(&self) -> Option<Frozen> {
        let (slot, entries) = (self.slot(), or_stop(|| Ok(self.0.begin_read()?.open_table(ENTRIES)?)));
        let write = move |out: &mut dyn Write| -> Result<()> {
            out.write_all(&slot.0.to_le_bytes())?;
            for row in entries.iter()? {
                let (_, entry) = row?;
                out.write_all(&u32::try_from(entry.value().len())?.to_le_bytes())?;
                out.write_all(entry.value())?;
            }
            Ok(())
        };
        Some(Box::new(move |out| write(out).map_err(io::Error::other)))
    }

    /// For a state that does not fit in memory, fill a second file in `loader`, and rename it in `install`.
    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        let before = self.slot();
        self.replace(snapshot).map_err(|error| NotASnapshot(error.to_string()))?;
        let line = format!("restored from slot {} to {}\n", before.0, self.slot().0);
        eprint!("{line}"); // In one write, which a crash does not cut.
        Ok(())
    }
}

fn main() {
    let arguments: Vec<PathBuf> = env::args_os().skip(1).map(PathBuf::from).collect();
    let ended = match (arguments.first().and_then(|verb| verb.to_str()), &arguments[..]) {
        (Some("serve"), [_, file]) => serve(file),
        (Some("restore"), [_, file, from]) => restore(file, from),
        (Some("salvage"), [_, to, directories @ ..]) => salvage(directories, to),
        _ => Err(USAGE.into()),
    };
    if let Err(error) = ended {
        eprintln!("error: {error}");
        process::exit(1);
    }
}

/// Runs one server until its input ends.
fn serve(file: &Path) -> Result<()> {
    let config = NodeConfig::load(file)?;
    // Beside the log, so that the two are lost, or set aside by `leasehold recover`, together.
    let path = config.data.join("ledger.redb");
    let ledger = Ledger::open(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    let alarms = |notice: &Notice| {
        if let Notice::Alarm(alarm) = notice {
            eprintln!("alarm: {alarm}");
        }
    };
    let node = match config.groups {
        1 => Node::start_with(&config, ledger, alarms)?,
        _ => Node::start_merged(&config, ledger, alarms)?,
    };
    for line in io::stdin().lines() {
        let line = line?;
        let answer = match (line.strip_prefix("show "), line.strip_prefix("back up ")) {
            (Some(number), _) => node.read(number).wait()?,
            (_, Some(to)) => {
                node.back_up(to).wait().map_or_else(|it| it.to_string(), |()| "done".into()).into()
            }
            _ => node.propose(line).wait()?.1,
        };
        println!("{}", String::from_utf8_lossy(&answer));
    }
    Ok(node.stop()?)
}

fn restore(file: &Path, from: &Path) -> Result<()> {
    Ok(backup::restore(&NodeConfig::load(file)?, from)?)
}

fn salvage(directories: &[PathBuf], to: &Path) -> Result<()> {
    let scratch = tempfile::NamedTempFile::new()?;
    let salvaged = backup::salvage(directories, |_| or_stop(|| Ledger::open(scratch.path())), to)?;
    if !salvaged.is_complete {
        eprintln!("warning: the last entries may have reached only the lost disks");
    }
    Ok(())
}
