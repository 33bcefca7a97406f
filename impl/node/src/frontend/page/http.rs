//! Response helpers and the `Host` check.

use std::net::IpAddr;

use http_body_util::channel::Channel;
use http_body_util::{Either, Full};
use hyper::body::Bytes;
use hyper::header::{
    ALLOW, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, HeaderName, HeaderValue,
    REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS,
};
use hyper::{Request, Response, StatusCode, Version};

/// A response with a complete or a streamed body.
pub(super) type Answer = Response<Either<Full<Bytes>, Channel<Bytes>>>;

/// Sent with every response: same-origin scripts and styles only; no frames, forms, MIME sniffing or caching.
const HEADERS: [(HeaderName, &str); 6] = [
    (
        CONTENT_SECURITY_POLICY,
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; \
         form-action 'none'; frame-ancestors 'none'",
    ),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (X_FRAME_OPTIONS, "DENY"),
    (REFERRER_POLICY, "no-referrer"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    (CACHE_CONTROL, "no-store"),
];
const TEXT: &str = "text/plain; charset=utf-8";

/// A response with a complete body.
pub(super) fn answer(media_type: &'static str, body: impl Into<Bytes>) -> Answer {
    with_headers(media_type, Either::Left(Full::new(body.into())))
}

/// A response with a streamed body.
pub(super) fn stream(media_type: &'static str, body: Channel<Bytes>) -> Answer {
    with_headers(media_type, Either::Right(body))
}

fn with_headers(media_type: &'static str, body: Either<Full<Bytes>, Channel<Bytes>>) -> Answer {
    let mut answer = Response::new(body);
    let headers = HEADERS.into_iter().chain([(CONTENT_TYPE, media_type)]);
    answer.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    answer
}

/// A one-sentence response. It never echoes the request.
pub(super) fn say(status: StatusCode, sentence: &str) -> Answer {
    let mut answer = answer(TEXT, format!("{sentence}\n"));
    *answer.status_mut() = status;
    answer
}

/// A response without content.
pub(super) fn empty(status: StatusCode) -> Answer {
    let mut answer = answer(TEXT, "");
    *answer.status_mut() = status;
    answer.headers_mut().remove(CONTENT_TYPE);
    answer
}

/// A 405 response that lists the allowed methods.
pub(super) fn not_allowed(allowed: &'static str) -> Answer {
    let mut answer =
        say(StatusCode::METHOD_NOT_ALLOWED, &format!("only these methods are allowed: {allowed}"));
    answer.headers_mut().insert(ALLOW, HeaderValue::from_static(allowed));
    answer
}

/// Rejects a request unless it names this page as its host (RFC 9112, 3.2). One in HTTP/1.0 may name none: no browser sends that, so
/// it cannot come from another site's script.
pub(super) fn check_host<B>(request: &Request<B>, names: &[String]) -> Option<Answer> {
    let mut headers = request.headers().get_all(HOST).iter();
    let header = headers.next();
    if headers.next().is_some() || (header.is_none() && request.version() != Version::HTTP_10) {
        return Some(say(StatusCode::BAD_REQUEST, "send exactly one Host header"));
    }
    let is_own = match request.uri().authority() {
        Some(host) => is_own_host(host.as_str(), names),
        None => header.is_none_or(|host| host.to_str().is_ok_and(|host| is_own_host(host, names))),
    };
    (!is_own).then(|| {
        say(StatusCode::MISDIRECTED_REQUEST, "use an IP address, localhost, or a name in page_hosts")
    })
}

/// Whether a `Host` is an IP address, `localhost`, or one of `names`. This detects another site that points its own name here
/// (DNS rebinding).
pub(super) fn is_own_host(host: &str, names: &[String]) -> bool {
    let (name, port) = match host.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((name, rest)) if name.contains(':') && (rest.is_empty() || rest.starts_with(':')) => {
            (name, rest.strip_prefix(':'))
        }
        Some(_) => return false,
        None => host.split_once(':').map_or((host, None), |(name, port)| (name, Some(port))),
    };
    let is_port = port.is_none_or(|port| port.parse::<u16>().is_ok());
    let is_known = name.eq_ignore_ascii_case("localhost")
        || name.parse::<IpAddr>().is_ok()
        || names.iter().any(|own| own.eq_ignore_ascii_case(name));
    is_port && is_known
}
