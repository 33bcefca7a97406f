//! Which requests may be longer than a client's limit.
//!
//! The largest pair fills a request when it is written. To move it, to delete it, or to read on after it takes a few bytes more.

use super::control::Inquiry;
use super::feed::FeedQuery;
use super::request::{Action, Change, Query};

/// More than any request needs around a pair, and less than a message has to spare.
const ALLOWANCE_BYTES: usize = 256;

/// How many bytes this update may have beyond the limit. It can bring no larger pair into the store than the store has.
#[must_use]
pub fn of_update(update: &[u8]) -> usize {
    match postcard::from_bytes::<Change<&[u8]>>(update) {
        Ok(Change::Prepare(part)) if part.id.is_some() && !part.moves.is_empty() => ALLOWANCE_BYTES,
        Ok(Change::Transaction { steps, .. })
            if steps.iter().all(|step| matches!(step.action, Action::Delete)) =>
        {
            ALLOWANCE_BYTES
        }
        _ => 0,
    }
}

/// How many bytes this query may have beyond the limit.
#[must_use]
pub fn of_query(query: &[u8]) -> usize {
    let is_query = matches!(postcard::take_from_bytes::<Query>(query), Ok((_, [])));
    if is_query || Inquiry::decode(query).is_some() || FeedQuery::decode(query).is_some() {
        ALLOWANCE_BYTES
    } else {
        0
    }
}
