//! `If-Match` and `If-None-Match`, by RFC 9110, section 13. Nothing here has a time of modification, so conditions on dates are
//! ignored, as that section asks.

use hyper::StatusCode;
use hyper::header::{HeaderMap, HeaderName, IF_MATCH, IF_NONE_MATCH};

use super::http::{self, Answer};

/// The conditions of a request.
#[derive(Debug)]
pub(super) struct Preconditions {
    pub(super) if_match: Option<Tags>,
    pub(super) if_none_match: Option<Tags>,
}

/// The value of one of the two headers.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum Tags {
    /// `*`.
    Any,
    List(Vec<Tag>),
}

#[derive(PartialEq, Eq, Debug)]
pub(super) struct Tag {
    is_weak: bool,
    /// With its quotes.
    opaque: Vec<u8>,
}

/// The state of a request's target.
#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    Missing,
    Untagged,
    /// It exists, and has this strong tag.
    Tagged(&'a [u8]),
}

impl Preconditions {
    /// The conditions in these headers, or the refusal of malformed ones.
    pub(super) fn of(headers: &HeaderMap) -> Result<Self, Answer> {
        Ok(Self { if_match: tags(headers, &IF_MATCH)?, if_none_match: tags(headers, &IF_NONE_MATCH)? })
    }

    /// Whether a PUT or DELETE may go ahead.
    pub(super) fn allow_change(&self, target: Target<'_>) -> bool {
        self.matches(target) && !self.excludes(target)
    }

    /// What a GET or HEAD gets in place of the content, if anything.
    pub(super) fn instead_of_content(&self, target: Target<'_>) -> Option<Answer> {
        if !self.matches(target) {
            return Some(http::say(
                StatusCode::PRECONDITION_FAILED,
                "`If-Match` does not name the present ETag",
            ));
        }
        self.excludes(target).then(|| http::empty(StatusCode::NOT_MODIFIED))
    }

    fn matches(&self, target: Target<'_>) -> bool {
        self.if_match.as_ref().is_none_or(|tags| tags.name(target, false))
    }

    fn excludes(&self, target: Target<'_>) -> bool {
        self.if_none_match.as_ref().is_some_and(|tags| tags.name(target, true))
    }
}

impl Tags {
    fn name(&self, target: Target<'_>, weak_counts: bool) -> bool {
        match (self, target) {
            (_, Target::Missing) | (Self::List(_), Target::Untagged) => false,
            (Self::Any, _) => true,
            (Self::List(tags), Target::Tagged(own)) => {
                tags.iter().any(|tag| tag.opaque == own && (weak_counts || !tag.is_weak))
            }
        }
    }
}

/// Several lines of one header are one list.
fn tags(headers: &HeaderMap, name: &HeaderName) -> Result<Option<Tags>, Answer> {
    let lines: Vec<_> = headers.get_all(name).iter().map(|line| line.as_bytes().trim_ascii()).collect();
    if lines.is_empty() {
        return Ok(None);
    }
    // An empty header is refused, too: it is a script's variable that was not set, and must not let a change through.
    let tags = parse(&lines.join(&b',')).filter(|tags| *tags != Tags::List(Vec::new()));
    tags.map(Some).ok_or_else(|| {
        let sentence =
            format!("`{name}` takes `*`, or ETags in their quotes, such as \"17\"; nothing was changed");
        http::say(StatusCode::BAD_REQUEST, &sentence)
    })
}

fn parse(mut rest: &[u8]) -> Option<Tags> {
    if rest == b"*" {
        return Some(Tags::Any);
    }
    let mut tags = Vec::new();
    loop {
        while let [b',' | b' ' | b'\t', more @ ..] = rest {
            rest = more;
        }
        if rest.is_empty() {
            return Some(Tags::List(tags));
        }
        let weak = rest.strip_prefix(b"W/");
        let quoted = weak.unwrap_or(rest);
        // A tag may hold a comma, so the list cannot be split first.
        let inside = quoted.strip_prefix(b"\"")?.iter().position(|&byte| byte == b'"')?;
        let (opaque, more) = quoted.split_at(inside + 2);
        tags.push(Tag { is_weak: weak.is_some(), opaque: opaque.to_vec() });
        rest = more.trim_ascii_start();
        if !matches!(rest, [] | [b',', ..]) {
            return None;
        }
    }
}
