//! A slot's value in the cluster: opaque bytes that the protocol only copies and compares.

use std::fmt;
use std::sync::Arc;

use serde::de::Visitor;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::handlers::bundle::Bundle;

/// The value of an update in the cluster. Clones share one allocation. Serialised as bytes.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Payload(pub Arc<[u8]>);

impl spec::Value for Payload {
    #[inline]
    fn size_bytes(&self) -> usize {
        self.0.len()
    }

    #[inline]
    fn count(&self) -> u64 {
        Bundle::of(&self.0).map_or(1, |bundle| bundle.count() as u64)
    }
}

impl Serialize for Payload {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Payload {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_byte_buf(Bytes)
    }
}

/// A visitor that copies the deserialiser's borrowed bytes once.
struct Bytes;

impl Visitor<'_> for Bytes {
    type Value = Payload;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("bytes")
    }

    #[inline]
    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Payload, E> {
        Ok(bytes.into())
    }
}

/// Shows the length and a prefix, `12 B "set colour b…"`, so that a trace of large values stays readable.
impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN_BYTES: usize = 16;
        let shown = &self.0[..self.0.len().min(SHOWN_BYTES)];
        let more = if shown.len() < self.0.len() { "…" } else { "" };
        write!(f, "{} B \"{}{more}\"", self.0.len(), shown.escape_ascii())
    }
}

impl From<Vec<u8>> for Payload {
    fn from(bytes: Vec<u8>) -> Self {
        Self(bytes.into())
    }
}

impl From<&[u8]> for Payload {
    #[inline]
    fn from(bytes: &[u8]) -> Self {
        Self(bytes.into())
    }
}

impl From<&'static str> for Payload {
    fn from(text: &'static str) -> Self {
        Self(text.as_bytes().into())
    }
}

#[cfg(test)]
mod tests {
    use super::Payload;

    /// Each update moves dozens of these, and beyond 128 bytes each move calls `memcpy`. Box what is large and rare.
    #[test]
    fn inputs_and_effects_stay_small() {
        let sizes = [size_of::<spec::Input<Payload>>(), size_of::<spec::Effect<Payload>>()];
        assert!(sizes.iter().all(|&bytes| bytes <= 128), "{sizes:?}");
    }

    #[test]
    fn debug_shows_the_length_and_how_the_bytes_begin() {
        assert_eq!(format!("{:?}", Payload::from("a\n\"")), r#"3 B "a\n\"""#);
        assert_eq!(format!("{:?}", Payload::from(vec![b'x'; 20])), "20 B \"xxxxxxxxxxxxxxxx…\"");
    }

    #[test]
    fn is_serialised_as_its_length_and_its_bytes() {
        let bytes = postcard::to_vec(&Payload::from("abc")).unwrap();
        assert_eq!(bytes, b"\x03abc");
        assert_eq!(postcard::from_bytes::<Payload>(&bytes).unwrap(), Payload::from("abc"));
    }
}
