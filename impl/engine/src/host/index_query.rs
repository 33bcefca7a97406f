//! A query that the server answers itself, so that an operator's commands work while no state machine does. As a linearizable read,
//! it gives a slot that is at or after all that were acknowledged.

/// A server of 0.1.5 or earlier gives these bytes to its state machine.
pub const INDEX_QUERY: &[u8] = b"\xffleasehold index\x00\x5d\xe1\x37\x8a\xc9\x04\x76";

/// The answer of a server whose state machine cannot be asked which groups there are. Any other server's answer is empty.
pub(crate) fn answer_with(groups: impl Iterator<Item = u16>) -> Vec<u8> {
    INDEX_QUERY.iter().rev().copied().chain(groups.flat_map(u16::to_le_bytes)).collect()
}

/// The groups in an answer, if it names any.
#[must_use]
pub fn groups_in_index(answer: &[u8]) -> Option<Vec<u16>> {
    let (groups, _) = answer.strip_prefix(&*answer_with(std::iter::empty()))?.as_chunks();
    Some(groups.iter().copied().map(u16::from_le_bytes).collect())
}
