//! The size of a simulated disk, and what the log takes of it.

use leasehold_engine::handlers::payload::Payload;
use spec::Record;

/// More than any run writes.
pub const AMPLE_BYTES: u64 = 1 << 40;
/// A record's size without its command, and with its share of a frame's header and summary.
const RECORD_BYTES: u64 = 48;

#[derive(Debug)]
pub struct DiskSpace {
    pub capacity: u64,
    /// The size of the durable log.
    pub(super) log: u64,
    /// What `Storage::logged_bytes` says.
    pub(super) logged: u64,
    /// Whether the server has asked to save space.
    pub(crate) is_saved: bool,
}

impl Default for DiskSpace {
    fn default() -> Self {
        Self { capacity: AMPLE_BYTES, log: 0, logged: 0, is_saved: false }
    }
}

pub(super) fn bytes_of(records: &[(u16, Record<Payload>)]) -> u64 {
    let bytes = |(_, record): &(u16, Record<Payload>)| match record {
        Record::Vote { command, .. } | Record::Learnt { command, .. } => {
            RECORD_BYTES + command.size_bytes() as u64
        }
        _ => RECORD_BYTES,
    };
    records.iter().map(bytes).sum()
}

pub(super) fn has_snapshot(records: &[(u16, Record<Payload>)]) -> bool {
    records.iter().any(|(_, record)| matches!(record, Record::Snapshot(_)))
}
