//! Redis' key patterns: `*`, `?`, `[a-z]`, `[^a]`, and `\` to escape a character.

/// Maximum pattern length: matching a long key blocks all clients.
const BYTES_MAX: usize = 256;

/// The pattern, unless it is too long.
pub(super) fn check(pattern: Vec<u8>) -> Result<Vec<u8>, String> {
    if pattern.len() > BYTES_MAX {
        return Err(format!("ERR a pattern has at most {BYTES_MAX} bytes"));
    }
    Ok(pattern)
}

/// The literal prefix that all matching keys share.
pub(super) fn prefix(pattern: &[u8]) -> &[u8] {
    let end = pattern.iter().position(|byte| b"*?[\\".contains(byte));
    &pattern[..end.unwrap_or(pattern.len())]
}

/// Whether a key matches. Takes at most as many steps as the product of both lengths.
pub(super) fn matches(pattern: &[u8], key: &[u8]) -> bool {
    let (mut pattern_at, mut key_at) = (0, 0);
    // Backtracking point: the pattern position after the last star, and the key position that it has matched up to.
    let mut star = None;
    while key_at < key.len() {
        if pattern.get(pattern_at) == Some(&b'*') {
            pattern_at += 1;
            star = Some((pattern_at, key_at));
        } else if let Some(length) = one(&pattern[pattern_at..], key[key_at]) {
            (pattern_at, key_at) = (pattern_at + length, key_at + 1);
        } else if let Some((behind, up_to)) = star {
            star = Some((behind, up_to + 1));
            (pattern_at, key_at) = (behind, up_to + 1);
        } else {
            return false;
        }
    }
    pattern[pattern_at..].iter().all(|&byte| byte == b'*')
}

/// The length of the pattern's first element, if that matches `byte`.
fn one(pattern: &[u8], byte: u8) -> Option<usize> {
    match *pattern {
        [] => None,
        [b'?', ..] => Some(1),
        [b'\\', literal, ..] => (literal == byte).then_some(2),
        [b'[', ref set @ ..] => {
            let (is_in, length) = set_has(set, byte);
            is_in.then_some(1 + length)
        }
        [literal, ..] => (literal == byte).then_some(1),
    }
}

/// Whether a set (given without its `[`) contains `byte`, and its length. An unclosed set extends to the end of the pattern.
fn set_has(set: &[u8], byte: u8) -> (bool, usize) {
    let is_negated = set.first() == Some(&b'^');
    let (mut at, mut is_in) = (usize::from(is_negated), false);
    loop {
        match set[at..] {
            [] => return (is_in != is_negated, at),
            [b']', ..] => return (is_in != is_negated, at + 1),
            [b'\\', literal, ..] => (is_in, at) = (is_in || literal == byte, at + 2),
            // As in Redis, even `]` can end a range.
            [from, b'-', to, ..] => {
                (is_in, at) = (is_in || (from.min(to)..=from.max(to)).contains(&byte), at + 3);
            }
            [literal, ..] => (is_in, at) = (is_in || literal == byte, at + 1),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_they_do_in_redis() {
        for (pattern, yes, no) in [
            ("*", &["", "a", "ab"][..], &[][..]),
            ("h?llo", &["hello", "hallo"], &["hllo", "heello"]),
            ("h*llo", &["hllo", "heeeello", "hllollo"], &["hell", "xhllo"]),
            ("h[ae]llo", &["hello", "hallo"], &["hillo"]),
            ("h[^e]llo", &["hallo"], &["hello", "hllo"]),
            ("h[a-b]llo", &["hallo", "hbllo"], &["hello", "h-llo"]),
            ("h[\\]x]", &["h]", "hx"], &["h\\"]),
            ("[a", &["a"], &["b"]),
            ("[a-]", &["a", "^", "]"], &["-", "b"]),
            ("a\\*b*", &["a*b", "a*bc"], &["acb"]),
            ("user:*:name", &["user:1:name", "user::name:name"], &["user:1:names"]),
            ("", &[""], &["a"]),
        ] {
            let matches = |key: &&str| matches(pattern.as_bytes(), key.as_bytes());
            assert!(yes.iter().all(matches) && !no.iter().any(matches), "{pattern}");
        }
        assert_eq!(prefix(b"user:[1-3]*"), b"user:");
        assert_eq!(prefix(b"plain"), b"plain");
    }

    #[test]
    fn many_stars_take_no_time() {
        let pattern = [b"a*".repeat(1000), b"b".to_vec()].concat();
        assert!(!matches(&pattern, &[b'a'; 10_000]));
    }
}
