//! RESP, Redis' protocol: commands in, replies out.

use leasehold_store::kv::STEPS_MAX;
use leasehold_transport::MESSAGE_BYTES_MAX;
use redis_protocol::resp2::{self, types::OwnedFrame as Resp2, types::Resp2Frame};
use redis_protocol::resp3::{self, types::Resp3Frame};

use super::inline;

/// A reply. A RESP2 client gets the closest equivalent.
pub type Frame = redis_protocol::resp3::types::OwnedFrame;

/// Maximum words in a command: a key and a value for each step of the largest transaction.
const WORDS_MAX: usize = 2 * STEPS_MAX + 1;
/// Maximum size of a command on the wire. No update holds more.
const COMMAND_BYTES_MAX: usize = MESSAGE_BYTES_MAX + 16 * WORDS_MAX;
/// The longest line that gives a count or a length: a type, a sign, 19 digits, CR and LF.
const HEADER_BYTES_MAX: usize = 23;

/// The name of a command and its arguments.
pub type Arguments = Vec<Vec<u8>>;

/// A command's words and its length in bytes; none if it is incomplete.
type Decoded = Option<(Arguments, usize)>;

/// Decodes the first command in `bytes`. Returns its words and its length in bytes, or none if it is incomplete.
///
/// # Errors
/// A message for the client. The connection must then be closed, because the start of the next command is unknown.
pub fn decode(bytes: &[u8]) -> Result<Option<(Arguments, usize)>, String> {
    let decoded = if bytes.starts_with(b"*") { decode_array(bytes) } else { decode_line(bytes) };
    decoded.map_err(|reason| format!("ERR Protocol error: {reason}"))
}

/// An inline command, such as one typed by hand. It ends in LF, with or without CR.
fn decode_line(bytes: &[u8]) -> Result<Decoded, String> {
    let Some(end) = bytes.iter().take(COMMAND_BYTES_MAX).position(|&byte| byte == b'\n') else {
        let is_long = bytes.len() >= COMMAND_BYTES_MAX;
        return if is_long {
            Err("too big inline request: a command has at most 1 MiB".into())
        } else {
            Ok(None)
        };
    };
    let words = inline::split(&bytes[..end], WORDS_MAX + 1).ok_or("unbalanced quotes in request")?;
    match words.first() {
        // Any web page can make a browser send this, followed by commands.
        Some(first) if is(first, "POST") || is(first, "Host:") => {
            Err("got HTTP, expected the Redis protocol".into())
        }
        _ if words.len() > WORDS_MAX => Err(format!("a command has at most {WORDS_MAX} words")),
        _ => Ok(Some((words, end + 1))),
    }
}

/// An array of bulk strings. The library's decoder is not used: it recurses into nested arrays without limit.
fn decode_array(bytes: &[u8]) -> Result<Decoded, String> {
    let Some((count, mut at)) = header(bytes, "invalid multibulk length")? else { return Ok(None) };
    let count = usize::try_from(count).unwrap_or(0); // The null array is an empty command.
    if count > WORDS_MAX {
        return Err(format!("invalid multibulk length: a command has at most {WORDS_MAX} words"));
    }
    let mut words = Vec::new();
    while words.len() < count {
        match bytes.get(at) {
            Some(b'$') => {}
            Some(other) => return Err(format!("expected '$', got '{}'", other.escape_ascii())),
            None => return Ok(None),
        }
        let Some((length, from)) = header(&bytes[at..], "invalid bulk length")? else { return Ok(None) };
        let length = usize::try_from(length).map_err(|_| "invalid bulk length")?;
        let (from, to) = (at + from, length.saturating_add(at + from));
        if to > COMMAND_BYTES_MAX {
            return Err("invalid bulk length: a command has at most 1 MiB".into());
        }
        match bytes.get(to..to + 2) {
            Some(b"\r\n") => words.push(from..to),
            Some(_) => return Err("a bulk string is longer than its length says".into()),
            None => return Ok(None),
        }
        at = to + 2;
    }
    Ok(Some((words.into_iter().map(|word| bytes[word].to_vec()).collect(), at)))
}

/// The number that follows the type in the first line of `bytes`, and the length of that line.
fn header(bytes: &[u8], invalid: &str) -> Result<Option<(i64, usize)>, String> {
    match bytes.iter().take(HEADER_BYTES_MAX).position(|&byte| byte == b'\n') {
        Some(end) => {
            let number = bytes[1..end].strip_suffix(b"\r").and_then(parse_integer).ok_or(invalid)?;
            Ok(Some((number, end + 1)))
        }
        None if bytes.len() < HEADER_BYTES_MAX => Ok(None),
        None => Err(invalid.into()),
    }
}

/// A number as Redis takes it: without `+`, leading zeros or `-0`.
pub(super) fn parse_integer(word: &[u8]) -> Option<i64> {
    let is_canonical = matches!(word, b"0" | [b'1'..=b'9', ..] | [b'-', b'1'..=b'9', ..]);
    std::str::from_utf8(word).ok().filter(|_| is_canonical)?.parse().ok()
}

/// Whether a word is this name, in any case.
pub(super) fn is(word: &[u8], name: &str) -> bool {
    word.eq_ignore_ascii_case(name.as_bytes())
}

/// The start of a word, for an error message.
pub(super) fn excerpt(word: &[u8]) -> String {
    String::from_utf8_lossy(&word[..word.len().min(64)]).into_owned()
}

/// Appends a map whose pairs keep their order, which a [`Frame`] would lose. Some clients read HELLO's reply by position.
pub(super) fn encode_in_order(pairs: Vec<(&str, Frame)>, version: u8, out: &mut Vec<u8>) {
    let (kind, length) = if version == 2 { ('*', 2 * pairs.len()) } else { ('%', pairs.len()) };
    out.extend(format!("{kind}{length}\r\n").into_bytes());
    for (name, value) in pairs {
        encode(bulk(name), version, out);
        encode(value, version, out);
    }
}

/// Appends a reply to `out`, in the given protocol version.
pub(super) fn encode(frame: Frame, version: u8, out: &mut Vec<u8>) {
    let begin = out.len();
    let encoded = if version == 2 {
        let frame = to_resp2(frame);
        out.resize(begin + frame.encode_len(false), 0);
        resp2::encode::encode(&mut out[begin..], &frame, false)
    } else {
        out.resize(begin + frame.encode_len(false), 0);
        resp3::encode::complete::encode(&mut out[begin..], &frame, false)
    };
    out.truncate(begin + encoded.expect("there is room, and these frames always encode"));
}

fn to_resp2(frame: Frame) -> Resp2 {
    match frame {
        Frame::BlobString { data, .. } => Resp2::BulkString(data),
        Frame::SimpleString { data, .. } => Resp2::SimpleString(data),
        Frame::SimpleError { data, .. } => Resp2::Error(data),
        Frame::Number { data, .. } => Resp2::Integer(data),
        Frame::Array { data, .. } | Frame::Push { data, .. } => {
            Resp2::Array(data.into_iter().map(to_resp2).collect())
        }
        Frame::Map { data, .. } => {
            Resp2::Array(data.into_iter().flat_map(|(key, value)| [to_resp2(key), to_resp2(value)]).collect())
        }
        _ => Resp2::Null,
    }
}

pub(super) fn simple(text: &str) -> Frame {
    Frame::SimpleString { data: text.into(), attributes: None }
}

pub(super) fn ok() -> Frame {
    simple("OK")
}

pub(super) fn bulk(data: impl Into<Vec<u8>>) -> Frame {
    Frame::BlobString { data: data.into(), attributes: None }
}

pub(super) fn number(data: i64) -> Frame {
    Frame::Number { data, attributes: None }
}

pub(super) fn array(data: Vec<Frame>) -> Frame {
    Frame::Array { data, attributes: None }
}

pub(super) fn count(count: impl TryInto<i64>) -> Frame {
    number(count.try_into().unwrap_or(i64::MAX))
}

/// A map of strings.
pub(super) fn map<K: Into<Vec<u8>>, V: Into<Vec<u8>>>(pairs: impl IntoIterator<Item = (K, V)>) -> Frame {
    let data = pairs.into_iter().map(|(name, value)| (bulk(name), bulk(value))).collect();
    Frame::Map { data, attributes: None }
}

/// An error reply. Line breaks are replaced, because the text may quote client input.
pub(super) fn error(text: &str) -> Frame {
    Frame::SimpleError { data: text.replace(['\r', '\n'], " "), attributes: None }
}
