//! The kind of state machine that a data directory belongs to. Any machine takes any log, so nothing else would keep the wrong
//! program from serving it.
//!
//! A file names the kind. Earlier releases wrote none, so their directories are judged by their content, and in doubt a program
//! is let in.

mod evidence;

use std::any::TypeId;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::storage::wal::{Identity, LogError, read_log, read_note, write_note};
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_store::kv::{self, Store};

use evidence::Evidence;

const FILE: &str = "machine";

const NOT_MERGED: &str = "this data was written by a program that does not merge its groups, and its updates would be ignored. Start \
    that program with it, or set up a new cluster. If that program ran here only by mistake, move the data directory away and run \
    `leasehold recover`";

/// Backups store these numbers, and servers tell them to each other.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    /// The key-value store, or a wrapper that forwards its extension.
    Store = 1,
    /// Any other machine, one for each group.
    Own = 2,
    /// One machine behind all groups.
    Merged = 3,
}

impl Kind {
    pub(crate) const ALL: [Self; 3] = [Self::Store, Self::Own, Self::Merged];

    fn word(self) -> &'static str {
        match self {
            Self::Store => "store",
            Self::Own => "own",
            Self::Merged => "merged",
        }
    }

    fn description(self) -> &'static str {
        match self {
            Self::Store => "the key-value store",
            Self::Own => "a program's own state machine",
            Self::Merged => "a state machine behind merged groups",
        }
    }

    /// The kind that a directory's file names. A damaged file counts as none.
    pub(crate) fn noted(dir: &Path) -> Option<Self> {
        let text = read_note(&dir.join(FILE)).ok()?;
        Self::ALL.into_iter().find(|kind| kind.word() == text.trim())
    }

    /// The noted kind, or else the one that the content suggests. A wrapper of the store counts as the store.
    pub(crate) fn likeliest(dir: &Path, identity: Identity) -> Option<Self> {
        let evidence = || Evidence::of(dir, identity, &read_log(dir, identity).0);
        match Self::noted(dir) {
            Some(Self::Own) if evidence().is_all_of_store() => Some(Self::Store),
            noted => noted.or_else(|| evidence().likeliest()),
        }
    }

    pub(crate) fn note(self, dir: &Path) -> Result<(), LogError> {
        write_note(dir, FILE, &format!("{}\n", self.word()))
    }
}

/// What a program replicates.
#[derive(Clone, Copy)]
pub(crate) enum Program<'a> {
    Store,
    /// It may have updates and snapshots of its own.
    Wrapper,
    Own(&'a dyn StateMachine),
    Merged,
}

impl<'a> Program<'a> {
    /// The program that gives each group a machine like this one, whose type is `of_type`.
    pub(crate) fn of(machine: &'a dyn StateMachine, of_type: TypeId) -> Self {
        match kv::is_store(machine) {
            true if of_type == TypeId::of::<Store>() => Self::Store,
            true => Self::Wrapper,
            false => Self::Own(machine),
        }
    }

    pub(crate) fn kind(self) -> Kind {
        match self {
            Self::Store | Self::Wrapper => Kind::Store,
            Self::Own(_) => Kind::Own,
            Self::Merged => Kind::Merged,
        }
    }

    /// Checks that a directory may be this program's, and changes nothing. Returns whether its kind is to be noted there. It is not
    /// if the program is only let in in doubt: that could lock out the right one.
    ///
    /// # Errors
    /// The other kind that the directory belongs to.
    pub(crate) fn check(self, dir: &Path, identity: Identity) -> Result<bool, Kind> {
        let (own, noted) = (self.kind(), Kind::noted(dir));
        if noted == Some(own) {
            return Ok(false);
        }
        let (records, incarnation) = read_log(dir, identity);
        let evidence = Evidence::of(dir, identity, &records);
        let likeliest = evidence.likeliest();
        // A new server that has not voted for anything can still be given another program.
        let noted = noted.filter(|_| !evidence.is_empty() || incarnation > 0);
        let Some(found) = noted.or(likeliest) else { return Ok(evidence.is_empty()) };
        let may_be_its_own = match (self, found, noted) {
            (Self::Own(machine), Kind::Store, _) => {
                (noted.is_none() && !evidence.has_quota()) || wraps_store(machine)
            }
            // A wrapper that does not forward the extension is noted as `Own`. Only its updates tell it from other machines.
            (Self::Store, Kind::Own, Some(_)) if evidence.is_all_of_store() => return Ok(false),
            // It has begun to forward the extension.
            (Self::Wrapper, Kind::Own, Some(_)) => likeliest == Some(Kind::Store),
            (Self::Wrapper, Kind::Own, None) => true,
            (_, _, None) => found == own || evidence.allows(own),
            (_, _, Some(_)) => false,
        };
        if may_be_its_own { Ok(likeliest == Some(own)) } else { Err(found) }
    }

    /// Says that a directory is of the kind `found`, and gives `advice`.
    pub(crate) fn refusal(self, dir: &Path, found: Kind, advice: &str) -> String {
        format!(
            "data directory {}: it belongs to {}, not to {}. Nothing was changed. {advice}. Only if you know that the \
             directory is misjudged, write `{}` into its file `{FILE}`",
            dir.display(),
            found.description(),
            self.kind().description(),
            self.kind().word()
        )
    }

    /// Why this program cannot start on a directory of the kind `found`.
    pub(crate) fn reason(self, dir: &Path, found: Kind) -> Error {
        let advice = match (self, found) {
            (Self::Merged, _) => return Error::new(ErrorKind::Invalid, NOT_MERGED),
            (_, Kind::Store) => "Start it with `leasehold node`, or with the program that wrote it",
            (_, Kind::Own) => "Start it with the program that wrote it",
            (_, Kind::Merged) => {
                "Start it with the program that wrote it, by `Node::start_merged` or `Orderer::start`"
            }
        };
        Error::new(ErrorKind::Invalid, self.refusal(dir, found, advice))
    }
}

/// Recognises a wrapper that does not forward the extension, by the one query that every machine has to expect.
fn wraps_store(machine: &dyn StateMachine) -> bool {
    catch_unwind(AssertUnwindSafe(|| machine.query(&[]))).is_ok_and(|it| it == Store::default().query(&[]))
}
