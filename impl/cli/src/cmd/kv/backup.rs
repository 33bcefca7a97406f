//! The format of a backup: the lines of an export, between a first and a last line that prove it whole.
//!
//! ```text
//! {"backup":1,"revision":812,"slots":[812]}
//! {"key":"colour","value":"blue"}
//! {"crc32c":"5f0c1a9e","keys":1}
//! ```
//!
//! The checksum is of all lines before the last, each ended by a line feed. A plain export has only the lines in the middle.

use std::io::{self, BufRead, Read, Write};

use leasehold_engine::support::input::excerpt;
use leasehold_node::exit::{Exit, Failure};
use serde::{Deserialize, Serialize};
use spec::Slot;

use super::text::{self, Pair};

/// The format that this release writes, and the latest that it reads.
const FORMAT: u32 = 1;
/// A pair has less than 1 MiB, and JSON writes a byte as at most six.
const LINE_BYTES_MAX: u64 = 8 << 20;

/// The first line.
#[derive(Serialize, Deserialize)]
struct Header {
    backup: u32,
    /// An upper bound on the revisions of its keys.
    revision: Slot,
    /// Each group's slot at the moment of the backup.
    slots: Vec<Slot>,
}

/// The last line.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Trailer {
    crc32c: String,
    keys: u64,
}

/// The count and checksum of the lines so far.
#[derive(Default)]
pub(super) struct Summary {
    keys: u64,
    checksum: u32,
}

impl Summary {
    /// Begins a backup, and returns its first line.
    pub(super) fn begin(revision: Slot, slots: Vec<Slot>) -> (Self, Vec<u8>) {
        let (mut summary, line) = (Self::default(), json(&Header { backup: FORMAT, revision, slots }));
        summary.add(&line);
        (summary, line)
    }

    pub(super) fn add_pair(&mut self, line: &[u8]) {
        self.keys += 1;
        self.add(line);
    }

    fn add(&mut self, line: &[u8]) {
        self.checksum = crc32c::crc32c_append(crc32c::crc32c_append(self.checksum, line), b"\n");
    }

    pub(super) fn last_line(&self) -> Vec<u8> {
        json(&self.trailer())
    }

    fn trailer(&self) -> Trailer {
        Trailer { crc32c: format!("{:08x}", self.checksum), keys: self.keys }
    }
}

fn json(line: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(line).expect("numbers and strings always encode")
}

/// Copies a stream, but only until it has a line that [`read`] refuses, even if the stream is in UTF-16.
pub(super) fn copy(mut input: impl BufRead, mut output: impl Write) -> io::Result<()> {
    let mut line = Vec::new();
    while input.by_ref().take(4 * LINE_BYTES_MAX).read_until(b'\n', &mut line)? > 0 {
        output.write_all(&line)?;
        if !line.ends_with(b"\n") {
            break;
        }
        line.clear();
    }
    output.flush()
}

/// Reads a backup or a plain export, and gives `each` the pairs after the first `skip` lines, with their line numbers. Returns a
/// backup's highest revision. Only the result says whether the input was whole.
pub(super) fn read(
    mut input: impl BufRead,
    skip: u64,
    mut each: impl FnMut(u64, Pair) -> Result<(), Failure>,
) -> Result<Option<Slot>, Failure> {
    let (mut header, mut trailer) = (None::<Header>, None::<Trailer>);
    let (mut summary, mut bytes, mut is_empty) = (Summary::default(), Vec::new(), true);
    let mut lines = 0;
    for number in 1.. {
        bytes.clear();
        let unread = |error: io::Error| {
            let exit = if error.kind() == io::ErrorKind::InvalidData { Exit::Usage } else { Exit::Runtime };
            Failure::new(exit, format!("line {number}: {error}"))
        };
        if input.by_ref().take(LINE_BYTES_MAX + 1).read_until(b'\n', &mut bytes).map_err(unread)? == 0 {
            break;
        }
        lines = number;
        let bad = |reason: &str| Failure::usage(format!("line {number}: {reason}"));
        if bytes.len() as u64 > LINE_BYTES_MAX {
            return Err(bad(&format!(
                "it is longer than the limit of {} MiB. An import has one JSON object per line, as `jq --compact-output '.[]'` makes of an array",
                LINE_BYTES_MAX >> 20
            )));
        }
        let line = bytes.trim_ascii();
        if line.is_empty() {
            continue;
        }
        if trailer.is_some() {
            return Err(bad("the backup has ended before this line. Import one file at a time"));
        }
        if std::mem::take(&mut is_empty) && line.starts_with(b"{\"backup\":") {
            header = Some(parse_header(line).map_err(|reason| bad(&reason))?);
            summary.add(line);
        } else if line.starts_with(b"{\"crc32c\":")
            && let Ok(last) = serde_json::from_slice(line)
        {
            if header.is_none() {
                return Err(bad("a backup ends here, but its first line is missing: use another copy"));
            }
            trailer = Some(last);
        } else {
            summary.add_pair(line);
            if number > skip {
                let pair = text::parse_pair(line).map_err(|reason| match header {
                    _ if !bytes.ends_with(b"\n") => {
                        bad(&format!("{reason}. The input ends here: it may be cut short"))
                    }
                    Some(_) => bad(&format!("{reason}. The backup is damaged: use another copy")),
                    None => bad(&reason),
                })?;
                each(number, pair)?;
            }
        }
    }
    let Trailer { crc32c, keys } = summary.trailer();
    let fault = match (header, trailer) {
        _ if is_empty => "the input is empty, as a failed export leaves it: use another copy".into(),
        _ if skip > lines => {
            format!("the input has only {lines} lines, and --skip is {skip}. Is it the same file?")
        }
        (None, _) => return Ok(None),
        (Some(_), None) => format!("the backup is cut short after {keys} keys: use another copy"),
        (Some(_), Some(last)) if last.keys != keys => {
            format!(
                "the backup was altered: it has {keys} keys, and was made with {}. Use another copy",
                last.keys
            )
        }
        (Some(_), Some(last)) if last.crc32c != crc32c => {
            "the backup was altered: its checksum does not match. Use another copy".into()
        }
        (Some(header), Some(_)) => return Ok(Some(header.revision)),
    };
    Err(Failure::usage(fault))
}

fn parse_header(line: &[u8]) -> Result<Header, String> {
    #[derive(Deserialize)]
    struct Version {
        backup: u64,
    }

    let damaged = |error: serde_json::Error| {
        format!(
            "the backup's first line is damaged or cut short ({}): use another copy",
            excerpt(&error.to_string())
        )
    };
    match serde_json::from_slice(line).map_err(damaged)? {
        Version { backup: format } if format > FORMAT.into() => Err(format!(
            "this backup has format {format}: import it with the release that wrote it, or a later one"
        )),
        _ => serde_json::from_slice(line).map_err(damaged),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAIRS: &str = "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n";

    fn backup(pairs: &str) -> String {
        let (mut summary, first) = Summary::begin(Slot(7), vec![Slot(7)]);
        pairs.lines().for_each(|line| summary.add_pair(line.as_bytes()));
        let [first, last] = [first, summary.last_line()].map(|line| String::from_utf8(line).unwrap());
        format!("{first}\n{pairs}{last}\n")
    }

    /// The revision and the number of pairs, or the error.
    fn found(input: impl AsRef<[u8]>) -> Result<(Option<Slot>, u64), String> {
        let mut pairs = 0;
        let count = |_, _| {
            pairs += 1;
            Ok(())
        };
        let revision = read(input.as_ref(), 0, count).map_err(|failure| failure.message)?;
        Ok((revision, pairs))
    }

    #[test]
    fn backups_and_plain_exports_are_read_also_as_an_editor_saves_them() {
        for (input, revision) in [(backup(PAIRS), Some(Slot(7))), (PAIRS.into(), None)] {
            for input in [input.replace('\n', "\r\n"), input] {
                assert_eq!(found(&input), Ok((revision, 2)), "{input}");
            }
        }
        assert_eq!(found(backup("")), Ok((Some(Slot(7)), 0)));
    }

    #[test]
    fn a_backup_that_is_cut_anywhere_or_has_any_bit_changed_is_refused() {
        let whole = backup(PAIRS).trim_end().as_bytes().to_vec();
        for length in 0..whole.len() {
            let said = found(&whole[..length]).unwrap_err();
            assert!(said.contains(if length == 0 { "empty" } else { "cut short" }), "{length}: {said}");
        }
        for bit in 0..8 * whole.len() {
            let mut altered = whole.clone();
            altered[bit / 8] ^= 1 << (bit % 8);
            assert!(found(&altered).is_err(), "{}", String::from_utf8_lossy(&altered));
        }
    }

    #[test]
    fn a_refusal_names_its_cause() {
        let whole = backup(PAIRS);
        for (input, cause) in [
            (whole.replace("{\"key\":\"a\",\"value\":\"1\"}\n", ""), "it has 1 keys, and was made with 2"),
            (whole.replace("\"2\"", "\"3\""), "checksum"),
            (whole.replace("\"backup\":1", "\"backup\":2"), "format 2"),
            (whole.repeat(2), "line 5: the backup has ended"),
            ("\n \n".into(), "empty"),
            (whole.split_once('\n').unwrap().1.into(), "its first line is missing"),
        ] {
            let said = found(&input).unwrap_err();
            assert!(said.contains(cause), "{input}: {said}");
        }
        let skipping =
            |lines| read(whole.as_bytes(), lines, |_, _| Ok(())).map_err(|failure| failure.message);
        assert!(skipping(4).is_ok() && skipping(5).unwrap_err().contains("only 4 lines"));
    }
}
