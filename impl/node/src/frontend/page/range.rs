//! A part of a value, by RFC 9110, section 14. A request for several parts gets the whole, which that section allows.

use std::ops::Range;

use hyper::StatusCode;
use hyper::body::Bytes;
use hyper::header::{CONTENT_RANGE, HeaderMap, HeaderValue, IF_RANGE, RANGE};

use super::http::{self, Answer};

/// The answer to a GET that asks for a part of `value`, whose tag is `tag`. None if it is to get the whole.
pub(super) fn answer(
    headers: &HeaderMap,
    media_type: &'static str,
    value: &Bytes,
    tag: &HeaderValue,
) -> Option<Answer> {
    if headers.get_all(IF_RANGE).iter().any(|wanted| wanted != tag) {
        return None;
    }
    let mut lines = headers.get_all(RANGE).iter();
    let (Some(line), None) = (lines.next(), lines.next()) else { return None };
    let length = value.len();
    let part = part(line.to_str().ok()?, length)?;
    let (mut answer, place) = if part.is_empty() {
        let sentence = format!("the value has {length} bytes");
        (http::say(StatusCode::RANGE_NOT_SATISFIABLE, &sentence), "*".to_owned())
    } else {
        let mut answer = http::answer(media_type, value.slice(part.clone()));
        *answer.status_mut() = StatusCode::PARTIAL_CONTENT;
        (answer, format!("{}-{}", part.start, part.end - 1))
    };
    let place = HeaderValue::try_from(format!("bytes {place}/{length}")).expect("it is ASCII");
    answer.headers_mut().insert(CONTENT_RANGE, place);
    Some(answer)
}

/// The bytes of a value that a `Range` header names, which may be none. `None` if the header is to be ignored.
fn part(header: &str, length: usize) -> Option<Range<usize>> {
    let (_, range) = header.split_once('=').filter(|(unit, _)| unit.eq_ignore_ascii_case("bytes"))?;
    let number = |digits: &str| {
        let is_number = !digits.is_empty() && digits.bytes().all(|digit| digit.is_ascii_digit());
        is_number.then(|| digits.parse().unwrap_or(usize::MAX))
    };
    match range.trim().split_once('-')? {
        // The end of an empty value can be asked for, but `Content-Range` cannot name it.
        ("", count) => number(count)
            .filter(|&count| length > 0 || count == 0)
            .map(|count| length.saturating_sub(count)..length),
        (first, "") => Some(number(first)?..length),
        (first, last) => {
            let (first, last) = (number(first)?, number(last)?);
            (first <= last).then(|| first..last.saturating_add(1).min(length))
        }
    }
}
