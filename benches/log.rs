//! Cost of durability: votes for 256 B values appended to the write-ahead log and synced, in records per second.
//! `1 record a sync` models a single client, and `64 records a sync` many clients that share a sync.
//!
//! Compare with `floor/overwrite`: a log sync is one write and one `fdatasync` in a zero-filled file, so `1 record a sync`
//! should come close to it. `floor/append` is the cost without zero-filling.

use leasehold::storage::wal::{Identity, Log};
use spec::{Record, ServerId, Slot, View};

use crate::Bench;

const GROUP: u16 = 0;
const VIEW: View = View::new(7, ServerId(0));

pub(crate) fn run(bench: &Bench) {
    for (name, records) in [("log/1 record a sync", 1), ("log/64 records a sync", 64)] {
        let directory =
            tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("the target directory can be written");
        let identity = Identity { cluster: 1, server: 0 };
        Log::create(directory.path(), identity, 0).expect("the log can be begun");
        let (mut log, _) = Log::open(directory.path(), identity).expect("the log can be opened");
        let value = benches::value();
        let mut slots = 1_u64..;
        bench.time(name, records, || {
            for slot in slots.by_ref().take(usize::try_from(records).unwrap_or(0)) {
                let command = benches::update(slot, &value);
                log.append(GROUP, &Record::Vote { view: VIEW, slot: Slot(slot), command });
            }
            log.sync().expect("the disk can be written");
        });
    }
}
