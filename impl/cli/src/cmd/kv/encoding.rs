//! The encodings in which people save an import file. PowerShell's `>` and Notepad's "Unicode" write UTF-16.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, Write};
use std::os::unix::fs::FileExt;

use leasehold_node::exit::Failure;

/// The file itself, or a temporary copy in UTF-8 if it is in UTF-16.
pub(super) fn to_utf8(mut file: File) -> Result<File, Failure> {
    let mut start = [0xaa; 4];
    file.read_at(&mut start, 0).map_err(Failure::runtime)?;
    // A line of JSON begins with ASCII, so the zeros show the encoding also without a byte order mark.
    let unit: fn([u8; 2]) -> u16 = match start {
        [0xff, 0xfe, 0, 0] | [0, 0, 0xfe, 0xff] | [1..=127, 0, 0, 0] | [0, 0, 0, 1..=127] => {
            return Err(Failure::usage("the input is in UTF-32: save it as UTF-8"));
        }
        [0x1f, 0x8b, ..] => return Err(Failure::usage("the input is compressed: pipe it through `gunzip`")),
        [0xff, 0xfe, ..] | [1..=127, 0, 1..=127, 0] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, 1..=127, 0, 1..=127] => u16::from_be_bytes,
        _ => return Ok(file),
    };
    let failed = |error| {
        let directory = std::env::temp_dir();
        Failure::runtime(format!("cannot convert the input from UTF-16 in {}: {error}", directory.display()))
    };
    let copy = file.rewind().and_then(|()| tempfile::tempfile()).map_err(failed)?;
    let converted = convert(BufReader::new(file), unit, BufWriter::new(&copy)).map_err(failed)?;
    converted.map(|()| copy).map_err(|line| {
        Failure::usage(format!(
            "line {line}: the input is in UTF-16, and damaged or cut short here: use another copy"
        ))
    })
}

/// The inner error is the number of a line that is not UTF-16.
fn convert(
    input: BufReader<impl Read>,
    unit: fn([u8; 2]) -> u16,
    mut output: impl Write,
) -> io::Result<Result<(), u64>> {
    /// Stands for half a unit at the end. Alone it is no character.
    const SURROGATE: u16 = 0xd800;
    let (mut bytes, mut unread, mut line) = (input.bytes(), Ok(()), 1);
    let units = std::iter::from_fn(|| match (bytes.next()?, bytes.next()) {
        (Ok(first), Some(Ok(second))) => Some(unit([first, second])),
        (Ok(_), None) => Some(SURROGATE),
        (Err(error), _) | (_, Some(Err(error))) => {
            unread = Err(error);
            None
        }
    });
    for character in char::decode_utf16(units) {
        let Ok(character) = character else { return Ok(Err(line)) };
        line += u64::from(character == '\n');
        output.write_all(character.encode_utf8(&mut [0; 4]).as_bytes())?;
    }
    unread.and_then(|()| output.flush()).map(Ok)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> Result<String, String> {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(bytes).unwrap();
        let mut file = to_utf8(file).map_err(|failure| failure.message)?;
        file.rewind().unwrap();
        Ok(io::read_to_string(file).unwrap())
    }

    #[test]
    fn utf16_is_read_in_both_byte_orders_and_only_if_it_is_whole() {
        for text in ["{\"key\":\"é😀\"}\r\n{}", "\u{feff}{\"key\":\"é😀\"}\n{}"] {
            assert_eq!(read(text.as_bytes()).unwrap(), text);
            for unit in [u16::to_le_bytes, u16::to_be_bytes] {
                let bytes: Vec<_> = text.encode_utf16().flat_map(unit).collect();
                assert_eq!(read(&bytes).unwrap(), text);
                assert!(
                    read(&bytes[..bytes.len() - 1])
                        .unwrap_err()
                        .starts_with("line 2: the input is in UTF-16")
                );
            }
        }
        assert_eq!(read(b"").unwrap(), "");
        assert!(read(b"\xff\xfe\0\0{\0\0\0").unwrap_err().contains("UTF-32"));
    }
}
