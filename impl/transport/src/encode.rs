//! Appends postcard's encoding of a value to a buffer.

use std::convert::Infallible;

use postcard::ser_flavors::Flavor;
use serde::Serialize;

/// Appends postcard's encoding of `value`. [`postcard::to_extend`] gives the same bytes, but calls `memcpy` for each number.
///
/// # Panics
/// If the value is not plain data.
#[inline]
pub fn append(buffer: &mut Vec<u8>, value: &impl Serialize) {
    postcard::serialize_with_flavor(value, Appender(buffer)).expect("plain data can be written to memory");
}

struct Appender<'a>(&'a mut Vec<u8>);

impl Flavor for Appender<'_> {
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
        // A copy of a fixed length is one instruction.
        match *bytes {
            [a] => self.0.push(a),
            [a, b] => self.0.extend_from_slice(&[a, b]),
            [a, b, c] => self.0.extend_from_slice(&[a, b, c]),
            [a, b, c, d] => self.0.extend_from_slice(&[a, b, c, d]),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    #[inline]
    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_appended_encoding_is_postcards() {
        for bits in 0..64 {
            let (value, mut buffer) = ((1_u64 << bits, "x".repeat(bits), Some(7_u8)), vec![9]);
            append(&mut buffer, &value);
            assert_eq!(buffer, [vec![9], postcard::to_vec(&value).unwrap()].concat());
        }
    }
}
