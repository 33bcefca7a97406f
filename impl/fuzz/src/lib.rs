//! Helpers for the fuzz targets. Each target feeds bytes to one decoder and checks more than the absence of panics: decoded
//! values round-trip, only sent messages are delivered, and a rejection changes nothing.

#![forbid(unsafe_code)]

use leasehold_transport::decode;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Decodes a message and, if that succeeds, checks that it round-trips. Compares encodings, because it may contain a NaN.
pub fn round_trip<T: DeserializeOwned + Serialize>(bytes: &[u8]) -> Option<T> {
    let message: T = decode(bytes).ok()?;
    let encoded = postcard::to_vec(&message).expect("what was decoded encodes");
    let again: T = decode(&encoded).expect("what was encoded decodes");
    assert_eq!(postcard::to_vec(&again).as_ref(), Ok(&encoded), "one message has two encodings");
    Some(message)
}

/// Reads an input piece by piece, as instructions.
#[derive(Debug)]
pub struct Input<'a>(pub &'a [u8]);

impl<'a> Input<'a> {
    /// The next byte; 0 past the end.
    pub fn byte(&mut self) -> u8 {
        let (first, rest) = self.0.split_first().unwrap_or((&0, &[]));
        self.0 = rest;
        *first
    }

    /// The next two bytes as a number.
    pub fn short(&mut self) -> usize {
        usize::from(u16::from_le_bytes([self.byte(), self.byte()]))
    }

    /// A slice with a two-byte length prefix, truncated at the end of the input.
    pub fn bytes(&mut self) -> &'a [u8] {
        let length = self.short().min(self.0.len());
        let (bytes, rest) = self.0.split_at(length);
        self.0 = rest;
        bytes
    }

    /// Whether nothing is left.
    pub fn is_over(&self) -> bool {
        self.0.is_empty()
    }
}
