//! `/kv/KEY`: the key-value store for scripts.
//!
//! The body is the value, and the `ETag` is its revision. `If-Match` changes a value only if it is still the one that was read;
//! `If-None-Match: *` never overwrites. Another site's script cannot write: PUT and DELETE need a CORS preflight, which is never
//! granted.

use std::pin::pin;
use std::time::Duration;

use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::body::{Body as _, Bytes, Incoming};
use hyper::header::{ACCEPT_RANGES, CONTENT_RANGE, ETAG, HeaderValue, ORIGIN};
use hyper::{Method, Request, StatusCode};
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_store::client;
use leasehold_store::client::REQUEST_BYTES_MAX;
use leasehold_store::kv::router::{Groups, OVER_QUOTA, Router};
use leasehold_store::kv::{Action, Change, Condition, Entry, Lifetime, Outcome, Query, Reply, Step};
use leasehold_transport::Role;
use percent_encoding::percent_decode_str;
use spec::{Slot, Span};
use tokio::time::{Instant, timeout, timeout_at};

use super::http::{self, Answer};
use super::precondition::{Preconditions, Tags, Target};
use super::range;
use crate::frontend::availability::why_locked;
use crate::handle::Handle;

/// Timeout for reading a request body.
const BODY_TIMEOUT: Duration = Duration::from_secs(10);
/// How often a waiting request checks whether its group has lost its majority.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// For so long after its start, a server may have yet to hear from a group.
const HEARD_WITHIN: Span = millis(2_000);
const UNCHANGED: &str = "nothing was changed";
const MEDIA_TYPE: &str = "application/octet-stream";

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
        let may_write = self.role != Role::ReadOnly;
        let result = match *request.method() {
            Method::GET | Method::HEAD => self.get(&key, &request).await,
            Method::PUT | Method::DELETE if may_write => self.change(&key, request).await,
            _ => Err(http::not_allowed(if may_write { "GET, HEAD, PUT, DELETE" } else { "GET, HEAD" })),
        };
        result.unwrap_or_else(|refused| refused)
    }

    async fn get(&self, key: &[u8], request: &Request<Incoming>) -> Result<Answer, Answer> {
        let conditions = Preconditions::of(request.headers())?;
        let entry = self
            .read(key, Action::Get, Instant::now() + self.groups.reach().timeout())
            .await?
            .ok_or_else(no_such_key)?;
        let (tag, value) = (revision(entry.revision), Bytes::from(entry.value));
        let part = || range::answer(request.headers(), MEDIA_TYPE, &value, &tag);
        let mut answer = conditions
            .instead_of_content(Target::Tagged(tag.as_bytes()))
            .or_else(|| (request.method() == Method::GET).then(part)?)
            .unwrap_or_else(|| http::answer(MEDIA_TYPE, value));
        answer.headers_mut().extend([(ETAG, tag), (ACCEPT_RANGES, HeaderValue::from_static("bytes"))]);
        Ok(answer)
    }

    async fn change(&self, key: &[u8], request: Request<Incoming>) -> Result<Answer, Answer> {
        if request.headers().contains_key(ORIGIN) {
            return Err(http::say(StatusCode::FORBIDDEN, "web pages may not change the store"));
        }
        let conditions = Preconditions::of(request.headers())?;
        let action = match *request.method() {
            Method::PUT => Action::Put { value: value_of(request).await?, lifetime: Lifetime::Endless },
            _ => Action::Delete,
        };
        let deadline = Instant::now() + self.groups.reach().timeout();
        let direct = match (&conditions.if_match, &conditions.if_none_match) {
            (None, None) => Some(Condition::Always),
            (Some(Tags::Any), None) => Some(Condition::Exists),
            (None, Some(Tags::Any)) => Some(Condition::Absent),
            _ => None,
        };
        if let Some(condition) = direct {
            return self.write(Step::new(key, action).only_if(condition), deadline).await?.ok_or_else(unmet);
        }
        // Tags are compared here, and the store checks that the key is still as it was then. Revisions never go back, so that is
        // equality; and the servers of every release understand it.
        loop {
            let found = self.read(key, Action::Look, deadline).await?.map(|entry| entry.revision);
            let tag = found.map(revision);
            if !conditions
                .allow_change(tag.as_ref().map_or(Target::Missing, |tag| Target::Tagged(tag.as_bytes())))
            {
                return Err(unmet());
            }
            let unchanged = found.map_or(Condition::Absent, Condition::UnchangedSince);
            if let Some(answer) =
                self.write(Step::new(key, action.clone()).only_if(unchanged), deadline).await?
            {
                return Ok(answer);
            }
        }
    }

    async fn read(&self, key: &[u8], action: Action, deadline: Instant) -> Result<Option<Entry>, Answer> {
        let asked = self.groups.ask(Query::Read(vec![Step::new(key, action)]));
        let reply = self.await_group(key, asked, deadline, UNCHANGED).await?;
        Ok(match outcomes(reply)? {
            [Outcome::Found(entry)] => Some(entry),
            _ => None,
        })
    }

    /// None if the step's condition does not hold.
    async fn write(&self, step: Step, deadline: Instant) -> Result<Option<Answer>, Answer> {
        let key = step.key.clone();
        let applied = self.groups.change(Change::steps(vec![Step::new(key.clone(), Action::Look), step]));
        let unknown = "the outcome is unknown: the change may have been made, or may be later. Retry only if it is \
                       conditional (If-Match, If-None-Match) or idempotent";
        let (changed, reply) = self.await_group(&key, applied, deadline, unknown).await?;
        let mut answer = match outcomes(reply)? {
            [Outcome::NotFound, Outcome::Done] => http::empty(StatusCode::CREATED),
            [_, Outcome::Done] => http::empty(StatusCode::NO_CONTENT),
            [_, Outcome::Unmet] => return Ok(None),
            _ => return Err(no_such_key()),
        };
        answer.headers_mut().insert(ETAG, revision(changed));
        Ok(Some(answer))
    }

    /// Runs a request for a key. `so` says what follows from giving it up.
    ///
    /// The page has few connections, so a request for a group without a majority does not keep one from the other groups.
    async fn await_group<T>(
        &self,
        key: &[u8],
        request: impl Future<Output = Result<T, Error>>,
        deadline: Instant,
        so: &str,
    ) -> Result<T, Answer> {
        let (mut request, mut so_far) = (pin!(request), UNCHANGED);
        loop {
            let (group, report) = (self.groups.group_of(key), self.groups.reach().report());
            if report.is_some_and(|report| report.uptime >= HEARD_WITHIN && report.is_down_alone(group)) {
                let sentence =
                    format!("this key is in group {group}, of whose servers no majority answers; {so_far}");
                return Err(http::say(StatusCode::SERVICE_UNAVAILABLE, &sentence));
            }
            match timeout_at(deadline.min(Instant::now() + LOOK_EVERY), &mut request).await {
                Ok(result) => return result.map_err(|error| failed(&error)),
                Err(_) if Instant::now() >= deadline => {
                    return Err(late(
                        self.groups.reach().timeout().as_secs(),
                        why_locked(&self.groups, vec![key.into()]).await,
                        so,
                    ));
                }
                Err(_) => so_far = so,
            }
        }
    }
}

/// The body of a PUT.
async fn value_of(request: Request<Incoming>) -> Result<Vec<u8>, Answer> {
    let refuse = |sentence| http::say(StatusCode::BAD_REQUEST, sentence);
    if request.headers().contains_key(CONTENT_RANGE) {
        return Err(refuse(
            "a PUT replaces the whole value, so it takes no `Content-Range`; nothing was changed",
        ));
    }
    let too_long = || {
        http::say(StatusCode::PAYLOAD_TOO_LARGE, &format!("a value has at most {REQUEST_BYTES_MAX} bytes"))
    };
    let body = request.into_body();
    if body.size_hint().lower() > REQUEST_BYTES_MAX as u64 {
        return Err(too_long()); // Reject before a client that waits for `100 Continue` sends the body.
    }
    let body = timeout(BODY_TIMEOUT, Limited::new(body, REQUEST_BYTES_MAX).collect()).await;
    match body.map_err(|_| http::say(StatusCode::REQUEST_TIMEOUT, "the value took too long"))? {
        Ok(body) => Ok(body.to_bytes().to_vec()),
        Err(error) if error.is::<LengthLimitError>() => Err(too_long()),
        Err(_) => Err(refuse("the body is cut off or malformed; nothing was changed")),
    }
}

fn revision(slot: Slot) -> HeaderValue {
    HeaderValue::try_from(format!("\"{slot}\"")).expect("a number in quotes is one")
}

/// The outcomes of a request of `STEPS` steps.
fn outcomes<const STEPS: usize>(reply: Reply) -> Result<[Outcome; STEPS], Answer> {
    let unsupported = || {
        let sentence = "the servers run a release that does not support this; nothing was changed";
        http::say(StatusCode::INTERNAL_SERVER_ERROR, sentence)
    };
    match reply {
        Reply::Outcomes(outcomes) => outcomes.try_into().map_err(|_| unsupported()),
        OVER_QUOTA => Err(http::say(StatusCode::INSUFFICIENT_STORAGE, &client::over_quota().to_string())),
        _ => Err(unsupported()),
    }
}

fn unmet() -> Answer {
    http::say(
        StatusCode::PRECONDITION_FAILED,
        "the key does not meet the request's precondition; nothing was changed",
    )
}

fn no_such_key() -> Answer {
    http::say(StatusCode::NOT_FOUND, "there is no such key")
}

fn late(seconds: u64, why: Option<String>, so: &str) -> Answer {
    let why = why.map_or("is a majority of the servers up?".into(), |why| why + ";");
    let sentence = format!("no answer within {seconds} s; {why} {so}");
    http::say(StatusCode::SERVICE_UNAVAILABLE, &sentence)
}

fn failed(error: &Error) -> Answer {
    let status = match error.kind() {
        ErrorKind::TooLong => StatusCode::PAYLOAD_TOO_LARGE,
        _ => StatusCode::SERVICE_UNAVAILABLE,
    };
    http::say(status, &error.to_string())
}
