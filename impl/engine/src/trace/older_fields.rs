//! Reads traces whose entries lack fields, by inserting those. Up to format 11 a replica lacks `bound_until`. Up to format 13 a
//! configuration lacks `lease_reads`, and every leader read by its lease.

use serde::de::DeserializeOwned;
use spec::LocalTime;

use super::shorten;

/// The tag of `Entry::Start`. The group and the time follow, and then the configuration, which begins with `lease_reads`.
const START: u8 = 4;
/// The tag of `Entry::State`. The group follows, and then the replica, which begins with `bound_until` and its configuration.
const STATE: u8 = 6;
/// How `None` and `true` are encoded.
const NONE: u8 = 0;
const TRUE: u8 = 1;

/// Returns the first entry of `bytes` and the remaining bytes.
pub(super) fn read<T: DeserializeOwned>(format: u8, bytes: &[u8]) -> Option<(T, &[u8])> {
    let (fields, behind): (&[u8], _) = match (bytes, format) {
        ([START, start @ ..], ..=13) => (&[TRUE], shorten::read::<(u16, LocalTime)>(start)?.1),
        ([STATE, state @ ..], ..=11) => (&[NONE, TRUE], shorten::read::<u16>(state)?.1),
        ([STATE, state @ ..], ..=13) => (&[TRUE], shorten::read::<(u16, Option<LocalTime>)>(state)?.1),
        _ => return shorten::read(bytes),
    };
    let widened = [&bytes[..bytes.len() - behind.len()], fields, behind].concat();
    let (entry, rest) = shorten::read(&widened)?;
    Some((entry, &bytes[bytes.len() - rest.len()..]))
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use spec::{Config, Durable, Effects, ServerId, Slot, Span};

    use super::*;
    use crate::handlers::{Replica, Rules};
    use crate::trace::{Entry, Start, State};

    /// A start and a state of a server.
    fn entries(lease_reads: bool) -> [Vec<u8>; 2] {
        let (group, now) = (300, LocalTime(1 << 40));
        let config = Config { lease_reads, ..Config::new(ServerId(0), 3, Span(1000)) };
        let replica =
            Replica::start(config.clone(), Rules::default(), Durable::default(), now, &mut Effects::new());
        let start = Start { group, now, config: Cow::Owned(config), durable: Cow::default() };
        let state =
            State { group, replica: Cow::Owned(replica.unwrap()), timers: Vec::new(), logged: Slot::NONE };
        [Entry::Start(start.into()), Entry::State(state.into())].map(|entry| written(&entry))
    }

    fn written(entry: &Entry<'_>) -> Vec<u8> {
        let mut bytes = Vec::new();
        shorten::write(entry, &mut bytes);
        bytes
    }

    #[test]
    fn a_server_of_format_13_reads_by_lease_and_a_later_one_as_its_trace_says() {
        for (with, without) in entries(true).into_iter().zip(entries(false)) {
            let read_back = |format, bytes: &[u8]| written(&read(format, bytes).unwrap().0);
            let mut older = without.clone();
            older.remove(with.iter().zip(&without).position(|(one, other)| one != other).unwrap());
            assert_eq!(read_back(13, &older), with);
            assert_eq!(read_back(14, &without), without);
        }
    }
}
