//! Reads the states in traces up to format 11, whose replicas lack the field `bound_until`.

use serde::de::DeserializeOwned;

use super::shorten;

/// The tag of `Entry::State`. The group follows, and then the replica, whose first field is the new one.
const STATE: u8 = 6;
/// How `None` is encoded.
const NONE: u8 = 0;

/// Returns the first entry of `bytes` and the remaining bytes.
pub(super) fn read<T: DeserializeOwned>(bytes: &[u8]) -> postcard::Result<(T, &[u8])> {
    let Some(state) = bytes.strip_prefix(&[STATE]) else { return shorten::read(bytes) };
    let (_group, replica) = shorten::read::<u16>(state)?;
    let widened = [&bytes[..bytes.len() - replica.len()], &[NONE], replica].concat();
    let (entry, rest) = shorten::read(&widened)?;
    Ok((entry, &bytes[bytes.len() - rest.len()..]))
}
