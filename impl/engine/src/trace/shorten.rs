//! Entry encoding: `postcard`, except that only the two ends of a long byte string are kept.
//!
//! Client values make up most of a server's input. The handlers only copy them, compare them and read their length, so they
//! behave the same on shortened values. Servers check among themselves at run time that they hold the same values.

use std::convert::Infallible;

use leasehold_transport::MESSAGE_BYTES_MAX;
use postcard::{Deserializer, UnexpectedEnd, de_flavors, ser_flavors, serialize_with_flavor};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Strings of at least this many bytes are shortened.
pub(super) const LONG_BYTES: usize = 64;
/// Bytes kept at each end.
pub(super) const END_BYTES: usize = 8;

/// Appends a value.
pub fn write(value: &impl Serialize, to: &mut Vec<u8>) {
    serialize_with_flavor(value, Shortening(to)).expect("what is traced is plain data");
}

/// Returns a value and the remaining bytes.
pub(super) fn read<T: DeserializeOwned>(bytes: &[u8]) -> Option<(T, &[u8])> {
    let long = boxcar::Vec::new();
    let mut deserializer = Deserializer::from_flavor(Lengthening { rest: bytes, long: &long });
    let value = T::deserialize(&mut deserializer).ok()?;
    Some((value, &bytes[bytes.len() - deserializer.finalize().ok()?..]))
}

struct Shortening<'a>(&'a mut Vec<u8>);

impl ser_flavors::Flavor for Shortening<'_> {
    type Output = ();
    type PushError = Infallible;
    type FinalizeError = Infallible;

    #[inline]
    fn try_push(&mut self, byte: u8) -> Result<(), Infallible> {
        self.0.push(byte);
        Ok(())
    }

    #[inline(always)]
    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Infallible> {
        match *bytes {
            // Most writes are small numbers, for which a `memcpy` call would dominate the cost.
            [a] => self.0.push(a),
            [a, b] => self.0.extend([a, b]),
            [a, b, c] => self.0.extend([a, b, c]),
            [a, b, c, d] => self.0.extend([a, b, c, d]),
            _ if bytes.len() >= LONG_BYTES => {
                self.0.extend_from_slice(&bytes[..END_BYTES]);
                self.0.extend_from_slice(&bytes[bytes.len() - END_BYTES..]);
            }
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}

struct Lengthening<'de> {
    rest: &'de [u8],
    /// The long strings, with zeros for the omitted bytes.
    long: &'de boxcar::Vec<Vec<u8>>,
}

impl<'de> de_flavors::Flavor<'de> for Lengthening<'de> {
    /// How many bytes are left.
    type Remainder = usize;
    type PopError = UnexpectedEnd;
    type FinalizeError = Infallible;

    fn pop(&mut self) -> Result<u8, UnexpectedEnd> {
        self.rest.split_off_first().copied().ok_or(UnexpectedEnd)
    }

    fn try_take_n(&mut self, bytes: usize) -> Result<&'de [u8], UnexpectedEnd> {
        if bytes < LONG_BYTES {
            return self.rest.split_off(..bytes).ok_or(UnexpectedEnd);
        }
        let ends = self.rest.split_off(..2 * END_BYTES).filter(|_| bytes <= MESSAGE_BYTES_MAX);
        let (begin, end) = ends.ok_or(UnexpectedEnd)?.split_at(END_BYTES);
        let mut string = vec![0; bytes];
        string[..END_BYTES].copy_from_slice(begin);
        string[bytes - END_BYTES..].copy_from_slice(end);
        Ok(&self.long[self.long.push(string)])
    }

    fn finalize(self) -> Result<usize, Infallible> {
        Ok(self.rest.len())
    }
}

#[cfg(test)]
mod tests {
    use super::{END_BYTES, LONG_BYTES, read, write};
    use crate::handlers::payload::Payload;

    /// Returns a value as read back from a trace, and its encoded size.
    fn traced(value: &[u8]) -> (Payload, usize) {
        let mut bytes = Vec::new();
        write(&Payload::from(value), &mut bytes);
        let (traced, rest) = read(&bytes).unwrap();
        assert!(rest.is_empty());
        (traced, bytes.len())
    }

    #[test]
    fn a_short_value_is_kept_and_of_a_long_one_its_length_and_its_ends() {
        let short = [7; LONG_BYTES - 1];
        assert_eq!(traced(&short).0.0[..], short);

        let long = [[1; END_BYTES].as_slice(), &[7; 5_000], &[2; END_BYTES]].concat();
        let (traced, bytes) = traced(&long);
        let known = [[1; END_BYTES].as_slice(), &[0; 5_000], &[2; END_BYTES]].concat();
        assert!(traced.0[..] == known && bytes < LONG_BYTES);
    }

    #[test]
    fn a_value_that_claims_more_than_any_message_has_is_refused() {
        let mut bytes = postcard::to_vec(&u64::MAX).unwrap();
        bytes.extend([0; 100]);
        assert!(read::<Payload>(&bytes).is_none());
    }
}
