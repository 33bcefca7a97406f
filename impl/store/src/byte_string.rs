//! Serialises byte strings in one piece (`#[serde(with = "byte_string")]`). `serde` treats a `Vec<u8>` as a list of numbers,
//! which gives the same bytes in `postcard` but costs a call per byte.

use serde::{Deserialize, Deserializer, Serializer};

pub(crate) fn serialize<S: Serializer>(bytes: &impl AsRef<[u8]>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(bytes.as_ref())
}

/// Requires a format that supports borrowed bytes.
pub(crate) fn deserialize<'de, D: Deserializer<'de>, B: From<&'de [u8]>>(
    deserializer: D,
) -> Result<B, D::Error> {
    <&[u8]>::deserialize(deserializer).map(B::from)
}
