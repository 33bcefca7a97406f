//! `/kv/KEY`: the key-value store for scripts.
//!
//! The body is the value, and the `ETag` is its revision. `If-Match` changes a value only if it is still the one that was read;
//! `If-None-Match: *` never overwrites. Another site's script cannot write: PUT and DELETE need a CORS preflight, which is never
//! granted.

use std::time::Duration;

use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::body::{Body as _, Incoming};
use hyper::header::{ETAG, HeaderName, HeaderValue, IF_MATCH, IF_NONE_MATCH, ORIGIN};
use hyper::{Method, Request, StatusCode};
use leasehold_engine::host::NodeError;
use leasehold_store::client::{ClientError, REQUEST_BYTES_MAX};
use leasehold_store::kv::router::{OVER_QUOTA, Router};
use leasehold_store::kv::{Action, Change, Condition, Lifetime, Outcome, Question, Reply, Step};
use leasehold_transport::Role;
use percent_encoding::percent_decode_str;
use spec::Slot;
use tokio::time::timeout;

use super::http::{self, Answer};
use crate::handle::Handle;

/// Timeout for reading a request body.
const BODY_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for the cluster's response.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// The store, and the role given to anyone who can reach the page.
#[derive(Debug)]
pub(super) struct Store {
    pub(super) groups: Router<Handle>,
    pub(super) role: Role,
}

impl Store {
    /// Handles a request for `key`, which is percent-encoded.
    pub(super) async fn answer(&self, key: &str, request: Request<Incoming>) -> Answer {
        let key: Vec<u8> = percent_decode_str(key).collect();
        let method = request.method().clone();
        let may_write = self.role != Role::ReadOnly;
        let result = match method {
            Method::GET => self.get(key).await,
            Method::PUT | Method::DELETE if may_write => match condition(&request) {
                Ok(condition) if method == Method::PUT => self.put(key, condition, request.into_body()).await,
                Ok(condition) => self.change(Step::new(key, Action::Delete).only_if(condition)).await,
                Err(refused) => Err(refused),
            },
            _ => Err(http::not_allowed(if may_write { "GET, PUT, DELETE" } else { "GET" })),
        };
        result.unwrap_or_else(|refused| refused)
    }

    async fn get(&self, key: Vec<u8>) -> Result<Answer, Answer> {
        let question = Question::Read(vec![Step::new(key, Action::Get)]);
        let reply = timeout(ANSWER_TIMEOUT, self.groups.ask(question)).await;
        let reply = reply.map_err(|_| late("nothing was changed"))?.map_err(|error| failed(&error))?;
        match outcome(reply)? {
            Outcome::Found(entry) => {
                let mut answer = http::answer("application/octet-stream", entry.value);
                answer.headers_mut().insert(ETAG, revision(entry.revision));
                Ok(answer)
            }
            _ => Err(no_such_key()),
        }
    }

    async fn put(&self, key: Vec<u8>, condition: Condition, body: Incoming) -> Result<Answer, Answer> {
        let too_long = || {
            http::say(
                StatusCode::PAYLOAD_TOO_LARGE,
                &format!("a value has at most {REQUEST_BYTES_MAX} bytes"),
            )
        };
        if body.size_hint().lower() > REQUEST_BYTES_MAX as u64 {
            return Err(too_long()); // Reject before a client that waits for `100 Continue` sends the body.
        }
        let body = timeout(BODY_TIMEOUT, Limited::new(body, REQUEST_BYTES_MAX).collect()).await;
        let body = body.map_err(|_| http::say(StatusCode::REQUEST_TIMEOUT, "the value took too long"))?;
        let value = match body {
            Ok(body) => body.to_bytes().to_vec(),
            Err(error) if error.is::<LengthLimitError>() => return Err(too_long()),
            Err(_) => {
                return Err(http::say(
                    StatusCode::BAD_REQUEST,
                    "the body is cut off or malformed; nothing was changed",
                ));
            }
        };
        self.change(Step::new(key, Action::Put { value, lifetime: Lifetime::Endless }).only_if(condition))
            .await
    }

    async fn change(&self, step: Step) -> Result<Answer, Answer> {
        let applied = timeout(ANSWER_TIMEOUT, self.groups.change(Change::steps(vec![step]))).await;
        let unknown = "the outcome is unknown: the change may have been made, or may be later. Retry only if it is \
                       conditional (If-Match, If-None-Match) or idempotent";
        let (changed, reply) = applied.map_err(|_| late(unknown))?.map_err(|error| failed(&error))?;
        match outcome(reply)? {
            Outcome::Done => {
                let mut answer = http::answer("text/plain", "");
                *answer.status_mut() = StatusCode::NO_CONTENT;
                answer.headers_mut().insert(ETAG, revision(changed));
                Ok(answer)
            }
            Outcome::Unmet => Err(http::say(
                StatusCode::PRECONDITION_FAILED,
                "the key does not meet the request's precondition; nothing was changed",
            )),
            _ => Err(no_such_key()),
        }
    }
}

/// The precondition that a request's headers put on its key.
fn condition(request: &Request<Incoming>) -> Result<Condition, Answer> {
    let header = |name: HeaderName| request.headers().get(name).map(HeaderValue::as_bytes);
    if header(ORIGIN).is_some() {
        return Err(http::say(StatusCode::FORBIDDEN, "web pages may not change the store"));
    }
    let condition = match (header(IF_MATCH), header(IF_NONE_MATCH)) {
        (None, None) => Some(Condition::Always),
        (None, Some(b"*")) => Some(Condition::Absent),
        (Some(b"*"), None) => Some(Condition::Exists),
        (Some(tag), None) => slot(tag).map(Condition::UnchangedSince),
        _ => None,
    };
    condition.ok_or_else(|| {
        http::say(
            StatusCode::BAD_REQUEST,
            "a change has one condition at most: `If-Match` with the ETag of a GET, or `If-None-Match: *`",
        )
    })
}

fn slot(tag: &[u8]) -> Option<Slot> {
    let number = std::str::from_utf8(tag).ok()?.strip_prefix('"')?.strip_suffix('"')?;
    number.parse().ok().map(Slot)
}

fn revision(slot: Slot) -> HeaderValue {
    HeaderValue::try_from(format!("\"{slot}\"")).expect("a number in quotes is one")
}

/// The outcome of a single-step request.
fn outcome(reply: Reply) -> Result<Outcome, Answer> {
    match reply {
        Reply::Outcomes(mut outcomes) if outcomes.len() == 1 => Ok(outcomes.remove(0)),
        OVER_QUOTA => Err(http::say(StatusCode::INSUFFICIENT_STORAGE, &ClientError::OverQuota.to_string())),
        _ => Err(http::say(
            StatusCode::INTERNAL_SERVER_ERROR,
            "the servers run a release that does not support this; nothing was changed",
        )),
    }
}

fn no_such_key() -> Answer {
    http::say(StatusCode::NOT_FOUND, "there is no such key")
}

fn late(so: &str) -> Answer {
    let seconds = ANSWER_TIMEOUT.as_secs();
    let sentence = format!("no answer within {seconds} s; is a majority of the servers up? {so}");
    http::say(StatusCode::SERVICE_UNAVAILABLE, &sentence)
}

fn failed(error: &NodeError) -> Answer {
    let status = match error {
        NodeError::TooLong { .. } => StatusCode::PAYLOAD_TOO_LARGE,
        _ => StatusCode::SERVICE_UNAVAILABLE,
    };
    http::say(status, &error.to_string())
}
