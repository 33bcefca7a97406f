//! The text of a configuration file as editors save it: says what is wrong where the parser's own message would mislead.

use std::path::{Component, Path};

use leasehold_engine::support::input::excerpt;
use serde::de::Error as _;

/// A parser's error is shortened from this length on. The list of all settings fits.
const ERROR_BYTES_MAX: usize = 1200;
const PATH_BYTES_MAX: usize = 4096;

/// Shortens what an error quotes of a long line or value.
pub(super) fn shorten(error: toml::de::Error) -> toml::de::Error {
    let said = error.to_string();
    if said.len() <= ERROR_BYTES_MAX {
        return error;
    }
    // The first line has the place. The three after it show the file's line.
    let (place, rest) = said.split_once('\n').unwrap_or((&said, ""));
    let cause = rest.splitn(4, '\n').last().unwrap_or_default().trim_end().replace('\n', " ");
    toml::de::Error::custom(format!("{}\n{}", excerpt(place), excerpt(&cause)).trim_end())
}

/// Adds to a parser's error the first character in its line that looks like another one, or like none.
pub(super) fn explain(error: toml::de::Error, text: &str) -> toml::de::Error {
    let Some(at) = error.span().map(|span| span.start) else { return error };
    let line = text.bytes().take(at).filter(|&byte| byte == b'\n').count();
    let letters = text.lines().nth(line).unwrap_or_default().chars();
    let mut odd = letters.take_while(|&letter| letter != '#').zip(1..);
    let Some((letter, column, name)) = odd.find_map(|(it, column)| Some((it, column, look_alike(it)?)))
    else {
        return error;
    };
    let code = u32::from(letter);
    toml::de::Error::custom(format!("{error}column {column} has {name} (U+{code:04X}): type the line again"))
}

fn look_alike(letter: char) -> Option<&'static str> {
    Some(match letter {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "a no-break space",
        '\u{feff}' => "a byte order mark",
        '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' => "an invisible character",
        '\u{2018}'..='\u{201f}' => "a typographic quotation mark",
        '\u{2010}'..='\u{2015}' | '\u{2212}' => "a typographic dash",
        _ if letter.is_whitespace() && !letter.is_ascii() => "a space that is not ASCII's",
        _ => return None,
    })
}

/// Refuses a path that no system opens, because later messages would quote all of it.
pub(super) fn refuse_long(key: &str, path: &Path) -> Result<(), toml::de::Error> {
    match path.as_os_str().len() {
        ..=PATH_BYTES_MAX => Ok(()),
        bytes => Err(toml::de::Error::custom(format!(
            "`{key}` has {bytes} bytes, and the limit for a path is {PATH_BYTES_MAX}"
        ))),
    }
}

/// Refuses a path that begins with `~` or a variable. Only a shell expands those, and a service's home is not its operator's.
/// A directory that really has such a name is accepted.
pub(super) fn refuse_unexpanded(key: &str, path: &Path, within: &Path) -> Result<(), toml::de::Error> {
    let Some(Component::Normal(first)) = path.components().next() else { return Ok(()) };
    let name = first.to_string_lossy();
    if !name.starts_with(['~', '$']) || within.join(first).exists() {
        return Ok(());
    }
    Err(toml::de::Error::custom(format!(
        "`{key}` begins with `{name}`, which only a shell would expand: write the full path, or one relative to this file"
    )))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use crate::config::NodeConfig;

    const FILE: &str = "server = 0\ndata = \"d\" # für “uns”\nservers = [\"127.0.0.1:1\"]\ninsecure = true\n";

    #[test]
    fn a_file_is_read_as_editors_save_it_or_refused_with_the_cause() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("0.toml");
        let load = |bytes: &[u8]| {
            fs::write(&path, bytes).unwrap();
            NodeConfig::load(&path).map_err(|error| error.to_string())
        };
        let plain = load(FILE.as_bytes()).unwrap();
        assert_eq!(load(format!("\u{feff}{}", FILE.replace('\n', " \r\n")).as_bytes()).as_ref(), Ok(&plain));

        let utf16 = |mark: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
            format!("{mark}{FILE}").encode_utf16().flat_map(bytes).collect()
        };
        let with = |old, new| FILE.replace(old, new).into_bytes();
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            assert_eq!(load(&utf16("\u{feff}", unit)).as_ref(), Ok(&plain));
        }
        let cases: [(Vec<u8>, &[&str]); _] = [
            (utf16("", u16::to_le_bytes), &["line 2", "save it as UTF-8"]),
            (b"server = 0\n# f\xFCr\n".to_vec(), &["line 2", "save it as UTF-8"]),
            (with("insecure = true", "redis_order = 'slot'"), &["line 4", "`connection` or `key`"]),
            (
                with("insecure = true", "redis_sentinel_port = 26379"),
                &["`redis_sentinel_port` needs `redis`"],
            ),
            (with("data = ", "data =\u{a0}"), &["line 2", "column 7 has a no-break space (U+00A0)"]),
            (with("server = ", "\u{feff}server\u{a0}= "), &["line 1", "column 7 has a no-break space"]),
            (with("\"d\"", "“d”"), &["line 2", "typographic quotation mark"]),
            (with("insecure", "\u{feff}insecure"), &["line 4", "column 1 has a byte order mark"]),
            (with(":1", ":1\u{200b}"), &["line 3", "invisible character (U+200B)"]),
            (with("\"d\"", "\"~/d\""), &["`data` begins with `~`", "full path"]),
            (with("\"d\"", "\"$HOME/d\""), &["`data` begins with `$HOME`"]),
            (with("insecure = true", "trace = '~ann/t'"), &["`trace` begins with `~ann`"]),
            (with("insecure = true", "secret = ['a', '~/b']"), &["`secret` begins with `~`"]),
            (
                with("insecure = true", "redis_tls = { certificate = '~/c', key = 'k' }"),
                &["`redis_tls` begins"],
            ),
        ];
        for (bytes, parts) in cases {
            let said = load(&bytes).unwrap_err();
            assert!(parts.iter().all(|part| said.contains(part)), "{parts:?}: {said}");
        }
        let said = load(&with("\"d\"", "5")).unwrap_err();
        assert!(!said.contains("U+"), "a comment may hold anything: {said}");

        fs::create_dir(directory.path().join("~")).unwrap();
        assert_eq!(
            load(&with("\"d\"", "\"~/d\"")).unwrap().data,
            directory.path().join("~/d"),
            "data may be there"
        );
    }
}
