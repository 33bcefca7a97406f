//! Keys and values as text: escaped for people, as JSON for programs. Both take any bytes.

use std::fmt::{self, Write};

use leasehold_engine::support::input::excerpt;
pub(super) use leasehold_store::client::feed::Pair;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::{Map, Value};
use unicode_properties::{GeneralCategory, UnicodeGeneralCategory};

/// Whether a terminal would act on a character, or hide it: controls, format characters such as U+202E, and line separators.
fn is_unsafe(character: char) -> bool {
    use GeneralCategory::{Format, LineSeparator, ParagraphSeparator};
    character.is_control()
        || (!character.is_ascii()
            && matches!(character.general_category(), Format | LineSeparator | ParagraphSeparator))
}

/// Renders any bytes as one line: UTF-8 is kept, except for characters that would break the line or the terminal.
pub(super) fn escaped(bytes: &[u8]) -> String {
    escape(bytes, |character| is_unsafe(character) || character == '\\')
}

/// Renders any bytes for a terminal, with their lines and tabs.
pub(super) fn readable(bytes: &[u8]) -> String {
    escape(bytes, |character| is_unsafe(character) && !matches!(character, '\n' | '\t'))
}

/// A value as one line of JSON that is safe on a terminal. Any parser reads the same strings from it.
pub(super) fn json(value: &Value) -> String {
    let line = value.to_string();
    if line.is_ascii() && !line.contains('\x7f') {
        return line; // It has no lower controls.
    }
    let mut safe = String::with_capacity(line.len());
    for character in line.chars() {
        if is_unsafe(character) {
            character.encode_utf16(&mut [0; 2]).iter().for_each(|unit| _ = write!(safe, "\\u{unit:04x}"));
        } else {
            safe.push(character);
        }
    }
    safe
}

fn escape(bytes: &[u8], is_escaped: impl Fn(char) -> bool) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            if is_escaped(character) {
                text.extend(character.escape_default());
            } else {
                text.push(character);
            }
        }
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    text
}

/// Adds bytes to a JSON object: a string under `name` if they are UTF-8, else hexadecimal under `name_hex`.
pub(super) fn add(object: &mut Map<String, Value>, name: &str, bytes: &[u8]) {
    match std::str::from_utf8(bytes) {
        Ok(text) => object.insert(name.into(), text.into()),
        Err(_) => object.insert(format!("{name}_hex"), const_hex::encode(bytes).into()),
    };
}

/// Takes bytes out of a JSON object, as [`add`] put them there.
pub(super) fn take(object: &mut Map<String, Value>, name: &str) -> Result<Vec<u8>, String> {
    let hex_name = format!("{name}_hex");
    match (object.remove(name), object.remove(&hex_name)) {
        (Some(Value::String(text)), None) => Ok(text.into()),
        (None, Some(Value::String(hex))) => const_hex::decode(hex)
            .map_err(|_| format!("`{hex_name}` is not hexadecimal: two digits for each byte")),
        (None, None) => Err(format!("there is neither `{name}` nor `{hex_name}`")),
        (Some(_), Some(_)) => Err(format!("both `{name}` and `{hex_name}` are given")),
        _ => Err(format!("`{name}` is not a string")),
    }
}

/// Formats a pair as a line of an export, with its remaining lifetime if it expires.
pub(super) fn pair(key: &[u8], value: &[u8], ttl_ms: Option<u64>) -> Value {
    let mut object = Map::new();
    add(&mut object, "key", key);
    add(&mut object, "value", value);
    if let Some(ttl_ms) = ttl_ms {
        object.insert("ttl_ms".into(), ttl_ms.into());
    }
    object.into()
}

/// More fields than a pair can have. Further ones are not kept, since the line is refused anyway.
const FIELDS_MAX: usize = 64;

/// A string or a number. An array or object is refused unread, because it would take many times the memory of its text.
struct Flat(Value);

impl<'de> Deserialize<'de> for Flat {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self(Value::Null)).map(Self)
    }
}

impl Visitor<'_> for Flat {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string, or a whole number for `ttl_ms`")
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    fn visit_u64<E>(self, number: u64) -> Result<Value, E> {
        Ok(number.into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
        Ok(number.into())
    }
}

/// A JSON object, and the first field that it has twice. A [`Map`] alone would keep the last value and say nothing.
#[derive(Default)]
struct Fields {
    object: Map<String, Value>,
    repeated: Option<String>,
}

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self::default())
    }
}

impl<'de> Visitor<'de> for Fields {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut fields: A) -> Result<Self, A::Error> {
        while let Some((name, Flat(value))) = fields.next_entry::<String, Flat>()? {
            if self.object.contains_key(&name) {
                self.repeated.get_or_insert(name);
            } else if self.object.len() < FIELDS_MAX {
                self.object.insert(name, value);
            }
        }
        Ok(self)
    }
}

/// Reads a line of an export.
pub(super) fn parse_pair(line: &[u8]) -> Result<Pair, String> {
    let Fields { mut object, repeated } = serde_json::from_slice(line).map_err(|error| {
        let what = if error.is_data() && line.starts_with(b"{") {
            "a key and a value"
        } else {
            "a JSON object in UTF-8"
        };
        format!("not {what}: {}", excerpt(&error.to_string()))
    })?;
    if let Some(name) = repeated {
        return Err(format!("`{}` is given twice", excerpt(&escaped(name.as_bytes()))));
    }
    let (key, value) = (take(&mut object, "key")?, take(&mut object, "value")?);
    let ttl_ms = match object.remove("ttl_ms") {
        None => None,
        Some(ttl_ms) => Some(ttl_ms.as_u64().ok_or("`ttl_ms` is not a number of milliseconds")?),
    };
    match object.keys().next().map(|name| excerpt(&escaped(name.as_bytes()))) {
        None => Ok((key, value, ttl_ms)),
        Some(unknown) => Err(format!(
            "`{unknown}` is unknown; a line has `key` and `value`, or `key_hex` and `value_hex`, and maybe `ttl_ms`"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_pair_comes_back_from_its_line() {
        for key in [&b"k"[..], b"", b"\xff\x00\n", "schlüssel\n\t\"\u{202e}\u{9b}\u{e0041}".as_bytes()] {
            for (value, ttl_ms) in [(&b""[..], None), (b"v", Some(5)), (b"\x80", Some(u64::MAX))] {
                let line = json(&pair(key, value, ttl_ms));
                assert!(!line.contains(['\n', '\u{202e}', '\u{9b}', '\u{e0041}']));
                assert_eq!(parse_pair(line.as_bytes()), Ok((key.into(), value.into(), ttl_ms)), "{line}");
            }
        }
    }

    #[test]
    fn a_line_that_is_no_pair_is_refused_with_the_reason() {
        for (line, reason) in [
            ("", "not a JSON object"),
            ("[]", "not a JSON object"),
            (r#"{"value":"v"}"#, "neither `key` nor `key_hex`"),
            (r#"{"key":"k","value":"v","key":"l"}"#, "`key` is given twice"),
            (r#"{"key":"k","value":"v","\u001b[2J":1}"#, r"`\u{1b}[2J` is unknown"),
            (r#"{"key":1,"value":"v"}"#, "not a string"),
            (r#"{"key":"k","key_hex":"00","value":"v"}"#, "both"),
            (r#"{"key_hex":"0","value":"v"}"#, "not hexadecimal"),
            (r#"{"key_hex":"0g","value":"v"}"#, "not hexadecimal"),
            (r#"{"key":"k","value":"v","ttl":"1"}"#, "`ttl` is unknown"),
            (r#"{"key":"k","value":"v","ttl_ms":-1}"#, "`ttl_ms` is not a number"),
        ] {
            let error = parse_pair(line.as_bytes()).unwrap_err();
            assert!(error.contains(reason), "{line}: {error}");
        }
    }

    #[test]
    fn no_bytes_break_a_line_or_the_terminal() {
        assert_eq!(escaped("blå".as_bytes()), "blå");
        assert_eq!(escaped(b"a\tb\n\x1b[31m\\\xff"), r"a\tb\n\u{1b}[31m\\\xff");
        assert_eq!(
            escaped("a\u{202e}\u{2066}\u{200b}\u{2028}b".as_bytes()),
            r"a\u{202e}\u{2066}\u{200b}\u{2028}b"
        );
        assert_eq!(readable("C:\\é\n\t\r\x1b\u{202e}".as_bytes()), "C:\\é\n\t\\r\\u{1b}\\u{202e}");
    }
}
