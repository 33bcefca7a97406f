//! Splits an inline command into words, with Redis' rules for quotes.

/// The first `max` words of a line; none if a quote is not closed, or not followed by a space.
pub(super) fn split(mut line: &[u8], max: usize) -> Option<Vec<Vec<u8>>> {
    let mut words = Vec::new();
    while words.len() < max
        && let Some(start) = line.iter().position(|&byte| !is_space(byte))
    {
        line = &line[start..];
        let plain = line.iter().position(|byte| b" \t\r\"'".contains(byte)).unwrap_or(line.len());
        let mut word = line[..plain].to_vec();
        line = match &line[plain..] {
            [quote @ (b'"' | b'\''), rest @ ..] => unquote(*quote, rest, &mut word)?,
            rest => rest,
        };
        words.push(word);
    }
    Some(words)
}

/// Appends the text up to the closing quote to `word`. Returns what follows that quote.
fn unquote<'a>(quote: u8, mut text: &'a [u8], word: &mut Vec<u8>) -> Option<&'a [u8]> {
    loop {
        let (byte, length) = match *text {
            [] => return None,
            [b'\\', b'\'', ..] => (b'\'', 2),
            [b'\\', escaped, ref rest @ ..] if quote == b'"' => match escaped {
                b'x' => hexadecimal(rest).map_or((b'x', 2), |byte| (byte, 4)),
                b'n' => (b'\n', 2),
                b'r' => (b'\r', 2),
                b't' => (b'\t', 2),
                b'a' => (0x07, 2),
                b'b' => (0x08, 2),
                other => (other, 2),
            },
            [byte, ref rest @ ..] if byte == quote => {
                return rest.first().is_none_or(|&next| is_space(next)).then_some(rest);
            }
            [byte, ..] => (byte, 1),
        };
        word.push(byte);
        text = &text[length..];
    }
}

/// The byte that the first two digits stand for.
fn hexadecimal(digits: &[u8]) -> Option<u8> {
    let digit = |at: usize| char::from(*digits.get(at)?).to_digit(16);
    u8::try_from(16 * digit(0)? + digit(1)?).ok()
}

/// C's `isspace`, which includes the vertical tab.
fn is_space(byte: u8) -> bool {
    byte.is_ascii_whitespace() || byte == 0x0B
}
