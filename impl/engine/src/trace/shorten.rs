//! Entry encoding: `postcard`, except that only the two ends of a long byte string are kept.
//!
//! Client values make up most of a server's input. The handlers only copy them, compare them and read their length, so they
//! behave the same on shortened values. Servers check among themselves at run time that they hold the same values.

use leasehold_transport::MESSAGE_BYTES_MAX;
use postcard::{Deserializer, Error, Result, de_flavors, ser_flavors, serialize_with_flavor};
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
pub(super) fn read<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, &[u8])> {
    let mut deserializer = Deserializer::from_flavor(Lengthening { rest: bytes, long: Vec::new() });
    let value = T::deserialize(&mut deserializer)?;
    Ok((value, deserializer.finalize()?))
}

struct Shortening<'a>(&'a mut Vec<u8>);

impl ser_flavors::Flavor for Shortening<'_> {
    type Output = ();

    #[inline]
    fn try_push(&mut self, byte: u8) -> Result<()> {
        self.0.push(byte);
        Ok(())
    }

    #[inline(always)]
    fn try_extend(&mut self, bytes: &[u8]) -> Result<()> {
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

    fn finalize(self) -> Result<()> {
        Ok(())
    }
}

struct Lengthening<'de> {
    rest: &'de [u8],
    /// The latest long string, with zeros for the omitted bytes.
    long: Vec<u8>,
}

impl<'de> de_flavors::Flavor<'de> for Lengthening<'de> {
    type Remainder = &'de [u8];
    type Source = &'de [u8];

    fn pop(&mut self) -> Result<u8> {
        self.try_take_n(1).map(|byte| byte[0])
    }

    fn try_take_n(&mut self, bytes: usize) -> Result<&'de [u8]> {
        let (taken, rest) = self.rest.split_at_checked(bytes).ok_or(Error::DeserializeUnexpectedEnd)?;
        self.rest = rest;
        Ok(taken)
    }

    fn try_take_n_temp<'a>(&'a mut self, bytes: usize) -> Result<&'a [u8]>
    where
        'de: 'a,
    {
        if bytes < LONG_BYTES {
            return self.try_take_n(bytes);
        }
        if bytes > MESSAGE_BYTES_MAX {
            return Err(Error::DeserializeBadEncoding);
        }
        let (begin, end) = self.try_take_n(2 * END_BYTES)?.split_at(END_BYTES);
        self.long.clear();
        self.long.extend_from_slice(begin);
        self.long.resize(bytes - END_BYTES, 0);
        self.long.extend_from_slice(end);
        Ok(&self.long)
    }

    fn finalize(self) -> Result<&'de [u8]> {
        Ok(self.rest)
    }
}

#[cfg(test)]
mod tests {
    use super::{END_BYTES, LONG_BYTES, read, write};
    use crate::payload::Payload;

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
        let mut bytes = postcard::to_allocvec(&u64::MAX).unwrap();
        bytes.extend([0; 100]);
        assert!(read::<Payload>(&bytes).is_err());
    }
}
