//! Decodes an import file while it is read. PowerShell's `>` and Notepad's "Unicode" write UTF-16.

use std::io::{self, BufRead, ErrorKind, Read};

use encoding_rs::{Decoder, DecoderResult};

/// Reads UTF-8, or UTF-16 with a byte order mark, as UTF-8. Unlike the usual adapters, it refuses damaged text and replaces nothing.
pub(super) struct Decoded<R> {
    input: R,
    decoder: Decoder,
    /// The decoder's last word, once it has come to the end or to damage.
    end: Option<DecoderResult>,
}

impl<R: BufRead> Decoded<R> {
    pub(super) fn new(input: R) -> Self {
        Self { input, decoder: encoding_rs::UTF_8.new_decoder(), end: None }
    }
}

/// The buffer must have room for any character.
impl<R: BufRead> Read for Decoded<R> {
    fn read(&mut self, text: &mut [u8]) -> io::Result<usize> {
        while self.end.is_none() {
            let bytes = self.input.fill_buf()?;
            let is_last = bytes.is_empty();
            let (result, read, written) =
                self.decoder.decode_to_utf8_without_replacement(bytes, text, is_last);
            self.input.consume(read);
            self.end = (is_last || matches!(result, DecoderResult::Malformed(..))).then_some(result);
            if written > 0 {
                return Ok(written);
            }
        }
        match self.end {
            Some(DecoderResult::Malformed(..)) => Err(io::Error::new(
                ErrorKind::InvalidData,
                "the input is damaged, cut short, compressed, or in an encoding such as Latin-1: use another copy, in UTF-8",
            )),
            _ => Ok(0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(bytes: &[u8]) -> Vec<Option<String>> {
        io::BufReader::new(Decoded::new(bytes)).lines().take(2).map(Result::ok).collect()
    }

    #[test]
    fn text_is_read_as_editors_save_it_and_only_up_to_its_damage() {
        let (first, text) = (Some("é😀\u{fffd}".to_owned()), "\u{feff}é😀\u{fffd}\r\né");
        let utf16 = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<_>>();
        for bytes in [text.into(), text[3..].into(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            assert_eq!(lines(&bytes), [first.clone(), Some("é".into())]);
            assert_eq!(lines(&bytes[..bytes.len() - 1]), [first.clone(), None]);
        }
        assert_eq!(lines(b"\xff\xfea\0\n\0\0\xd8b\0"), [Some("a".into()), None], "half a surrogate pair");
        assert_eq!(lines(b""), []);
    }
}
