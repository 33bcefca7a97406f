//! The setting `memory_log` of the first release, for which [`NodeConfig`](super::NodeConfig) has no field.

use serde::Deserialize;
use toml::Spanned;

#[derive(Deserialize)]
struct Deprecated {
    memory_log: Option<Spanned<bool>>,
}

/// Returns a configuration's text without `memory_log`, and that setting. Its line is left empty, so that errors in the rest name the
/// right lines.
pub(super) fn take_memory_log(mut text: String) -> Result<(String, bool), toml::de::Error> {
    let Deprecated { memory_log: Some(setting) } = toml::from_str(&text)? else { return Ok((text, false)) };
    // TOML puts a top-level key and its value on one line, with nothing before them.
    let line = text[..setting.span().start].rfind('\n').map_or(0, |newline| newline + 1);
    text.replace_range(line..setting.span().end, "");
    Ok((text, setting.into_inner()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_top_level_setting_is_taken_and_the_lines_stay() {
        let take = |text: &str| take_memory_log(text.into()).unwrap();
        assert_eq!(take("a = 1\n 'memory_log' = true # why\nb = 2"), ("a = 1\n # why\nb = 2".into(), true));
        assert_eq!(take("memory_log = false\nb = 2"), ("\nb = 2".into(), false));
        for other in
            ["# memory_log = true", "[[clients]]\nmemory_log = true", "a = '''\nmemory_log = true\n'''"]
        {
            assert_eq!(take(other), (other.into(), false));
        }
        let error = take_memory_log("\nmemory_log = 1".into()).unwrap_err().to_string();
        assert!(error.contains("line 2") && error.contains("boolean"), "{error}");
    }
}
