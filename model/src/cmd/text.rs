//! Files that people write, as their editors save them.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use model::exit::{Exit, Failure};

const FILE_BYTES_MAX: u64 = 1 << 20;

/// The text of a file in UTF-8, or in UTF-16 with a byte order mark.
pub(super) fn read_text(path: &Path) -> Result<String, Failure> {
    let name = path.display();
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes))
        .map_err(|error| Failure::new(Exit::Runtime, format!("cannot read {name}: {error}")))?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        let limit = FILE_BYTES_MAX >> 20;
        return Err(Failure::new(
            Exit::Usage,
            format!("{name} is longer than the limit of {limit} MiB. Is it the right file?"),
        ));
    }
    match encoding_rs::UTF_8.decode(&bytes) {
        (text, _, false) => Ok(text.into()),
        (text, ..) => {
            let line =
                text.lines().take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER)).count() + 1;
            let reason = "is damaged, or in an encoding such as Latin-1: save it as UTF-8";
            Err(Failure::new(Exit::Usage, format!("{name}: line {line} {reason}")))
        }
    }
}

/// The parser's message, and the first character in its line that is not ASCII: a no-break space or a typographic quotation mark
/// looks right, and no bound needs one.
pub(super) fn explain(error: &toml::de::Error, text: &str) -> String {
    let line = error
        .span()
        .and_then(|span| text.lines().nth(text.bytes().take(span.start).filter(|&it| it == b'\n').count()));
    let mut letters = line.unwrap_or_default().chars().take_while(|&letter| letter != '#').zip(1..);
    let Some((letter, column)) = letters.find(|(letter, _)| !letter.is_ascii()) else {
        return error.to_string();
    };
    let name = match letter {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "a no-break space",
        '\u{2018}'..='\u{201f}' => "a typographic quotation mark",
        '\u{feff}' => "a byte order mark",
        _ => "a character that is not ASCII",
    };
    format!("{error}column {column} has {name} (U+{:04X}): type the line again", u32::from(letter))
}
