//! RESP, Redis' protocol: commands in, replies out.

use leasehold_store::kv::STEPS_MAX;
use leasehold_transport::MESSAGE_BYTES_MAX;
use redis_protocol::resp2::{self, types::OwnedFrame as Resp2, types::RangeFrame, types::Resp2Frame};
use redis_protocol::resp3::{self, types::Resp3Frame};

/// A reply. A RESP2 client gets the closest equivalent.
pub type Frame = redis_protocol::resp3::types::OwnedFrame;

/// Maximum words in a command: a key and a value for each step of the largest transaction.
const WORDS_MAX: usize = 2 * STEPS_MAX + 1;
/// Maximum size of a command on the wire. No update holds more.
const COMMAND_BYTES_MAX: usize = MESSAGE_BYTES_MAX + 16 * WORDS_MAX;

/// The name of a command and its arguments.
pub type Arguments = Vec<Vec<u8>>;

/// Decodes the first command in `bytes`. Returns its words and its length in bytes, or none if it is incomplete.
///
/// # Errors
/// A message for the client. The connection must then be closed, because the start of the next command is unknown.
pub fn decode(bytes: &[u8]) -> Result<Option<(Arguments, usize)>, String> {
    let refused = |reason: &str| Err(format!("ERR Protocol error: {reason}"));
    let too_many_words = || refused(&format!("a command has at most {WORDS_MAX} words"));
    let Some(end) = bytes.windows(2).take(COMMAND_BYTES_MAX).position(|pair| pair == b"\r\n") else {
        let is_long = bytes.len() > COMMAND_BYTES_MAX;
        return if is_long { refused("the command is too long") } else { Ok(None) };
    };
    let (line, mut at) = (&bytes[..end], end + 2);
    let Some(count) = line.strip_prefix(b"*") else {
        // An inline command, such as one typed by hand.
        let words = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
        let words: Arguments = words.map(<[u8]>::to_vec).take(WORDS_MAX + 1).collect();
        return match words.first() {
            // Any web page can make a browser send this, followed by commands.
            Some(first) if [&b"POST"[..], b"Host:"].iter().any(|http| first.eq_ignore_ascii_case(http)) => {
                refused("got HTTP, expected the Redis protocol")
            }
            _ if words.len() > WORDS_MAX => too_many_words(),
            _ => Ok(Some((words, at))),
        };
    };
    let count = std::str::from_utf8(count).ok().and_then(|count| count.parse().ok());
    let Some(count) = count.filter(|&count: &usize| count <= WORDS_MAX) else {
        return too_many_words();
    };
    // Decode word by word: the decoder recurses into nested arrays without limit, and could overflow the stack.
    let mut words = Vec::new();
    while words.len() < count {
        match bytes.get(at) {
            Some(b'$') => {}
            Some(_) => return refused("a command is an array of bulk strings"),
            None => return Ok(None),
        }
        match resp2::decode::decode_range(&bytes[at..]) {
            Ok(Some((RangeFrame::BulkString((from, to)), length))) => {
                words.push(at + from..at + to);
                at += length;
            }
            Ok(None) if bytes.len() > COMMAND_BYTES_MAX => return refused("the command is too long"),
            Ok(None) => return Ok(None),
            _ => return refused("expected a bulk string"),
        }
    }
    Ok(Some((words.into_iter().map(|word| bytes[word].to_vec()).collect(), at)))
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
        Frame::Array { data, .. } => Resp2::Array(data.into_iter().map(to_resp2).collect()),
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

/// An error reply. Line breaks are replaced, because the text may quote client input.
pub(super) fn error(text: &str) -> Frame {
    Frame::SimpleError { data: text.replace(['\r', '\n'], " "), attributes: None }
}
