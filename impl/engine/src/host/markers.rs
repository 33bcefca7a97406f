//! The servers' own updates in a group's log: the [switch](spec::internal::switch), and the entries of the
//! [audit](spec::internal::audit). No client may send one.

use spec::internal::audit::Entry;

use crate::handlers::payload::Payload;

/// A marker is these bytes, and a version in little endian. Up to 0.1.7 it began a new comparison, and no state machine was given it.
const MARKER: &[u8; 24] = b"\xffleasehold hash\x00\x9b\x1e\xc4\x57\xd2\x68\xa3\x0f";
/// An entry of the audit follows these bytes.
const AUDIT: &[u8; 24] = b"\xffleasehold audit\x4e\xb7\x21\xd9\x6c\x83\xfa\x15";

/// The switch is a marker with one of these versions, so a server of an earlier release never gives it to a program's state machine.
/// The store has behaviour that begins with the switch, so it has a switch of its own, which it is given. A wrapper that has begun to
/// forward the store's extension gets the store's switch later.
pub(super) const OF_PROGRAM: u32 = 0xFF57_1700;
pub(super) const OF_STORE: u32 = 0xFF57_1701;

pub(super) fn marker(version: u32) -> Payload {
    [&MARKER[..], &version.to_le_bytes()].concat().into()
}

/// The version that an update names, if it is a marker.
#[inline]
pub(super) fn marked_version(update: &[u8]) -> Option<u32> {
    Some(u32::from_le_bytes(update.strip_prefix(MARKER)?.try_into().ok()?))
}

pub(super) fn of_entry(entry: Entry) -> Payload {
    let mut update = AUDIT.to_vec();
    leasehold_transport::append(&mut update, &entry);
    update.into()
}

/// The audit's entry that an update is, if it is one.
#[inline]
#[must_use]
pub fn audit_entry(update: &[u8]) -> Option<Entry> {
    leasehold_transport::decode(update.strip_prefix(AUDIT)?).ok()
}

/// The switch that the store is given.
#[must_use]
pub fn switch_of_store() -> Payload {
    marker(OF_STORE)
}

/// Whether a marker with this version is a switch.
#[inline]
pub(super) fn is_switch(version: u32) -> bool {
    matches!(version, OF_PROGRAM | OF_STORE)
}

/// Whether an update is the switch that the store is given.
#[inline]
#[must_use]
pub fn is_switch_of_store(update: &[u8]) -> bool {
    marked_version(update) == Some(OF_STORE)
}

/// Whether only servers may write an update.
#[inline]
pub(crate) fn is_reserved(update: &[u8]) -> bool {
    marked_version(update).is_some() || audit_entry(update).is_some()
}

/// Whether an update in a log is the servers' own, which no state machine is given.
#[must_use]
pub fn is_marker(update: &[u8]) -> bool {
    is_reserved(update) && !is_switch_of_store(update)
}

#[cfg(test)]
mod tests {
    use spec::internal::audit::{Digest, Report};
    use spec::{ServerId, Slot};

    use super::*;

    #[test]
    fn markers_and_entries_keep_their_format() {
        assert_eq!(&*marker(2).0, b"\xffleasehold hash\0\x9b\x1e\xc4W\xd2h\xa3\x0f\x02\0\0\0");
        let (among, digest) = ((0..3).map(ServerId).collect(), Digest { version: 4, hash: 5 });
        let entry = Entry { point: Slot(9), report: Some(Report { server: ServerId(2), among, digest }) };
        assert_eq!(
            &*of_entry(entry).0,
            b"\xffleasehold auditN\xb7!\xd9l\x83\xfa\x15\x09\x01\x02\x07\x04\x05"
        );
        assert_eq!(audit_entry(&of_entry(entry).0), Some(entry));
    }
}
