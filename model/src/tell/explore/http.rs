//! As much of HTTP as the pages need. Each connection has a thread and one request, so none waits for another.
//!
//! Another site that the browser has open may neither read the pages nor start a search, so a foreign `Host` or `Origin` is refused.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

/// The most that is read from a connection.
const REQUEST_BYTES_MAX: u64 = 1 << 20;
/// How long a connection may be silent. Browsers open some in advance.
const SILENCE_MAX: Duration = Duration::from_secs(120);
/// The pause after a connection could not be accepted, as when no file descriptor is free.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

pub(super) struct Request {
    pub(super) method: String,
    pub(super) url: String,
    /// The address of the page that asks; empty if there is none.
    pub(super) referer: String,
    hosts: Vec<String>,
    origins: Vec<String>,
    /// A request in HTTP/1.0 may name no host. No browser sends that, so it cannot come from another site.
    needs_host: bool,
}

impl Request {
    /// Why this request gets no answer, if it may come from another site.
    fn refusal(&self) -> Option<Response> {
        let is_own =
            |origin: &String| self.hosts.iter().any(|host| origin.strip_prefix("http://") == Some(host));
        let (status, why) = match &self.hosts[..] {
            [_, _, ..] => (400, "send exactly one Host header"),
            [] if self.needs_host => (400, "send exactly one Host header"),
            [host] if !is_own_host(host) => (421, "use an IP address or localhost"),
            _ if !self.origins.iter().all(is_own) => (403, "pages of other sites are not served"),
            _ => return None,
        };
        Some((status, "text/plain", why.into()))
    }
}

/// Whether a `Host` is an IP address or `localhost`. This detects another site that points its own name here (DNS rebinding).
fn is_own_host(host: &str) -> bool {
    let name = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(host, |it| it.0);
    match name.strip_prefix('[').and_then(|name| name.strip_suffix(']')) {
        Some(address) => address.parse::<Ipv6Addr>().is_ok(),
        None => name.eq_ignore_ascii_case("localhost") || name.parse::<Ipv4Addr>().is_ok(),
    }
}

/// The status, the content type and the body.
pub(super) type Response = (u16, &'static str, Vec<u8>);

/// Answers requests until the process ends.
pub(super) fn serve(listener: &TcpListener, answer: &(impl Fn(&Request) -> Response + Sync)) {
    thread::scope(|threads| {
        for stream in listener.incoming() {
            // An error of the exchange means that the browser has gone.
            let start =
                |stream| thread::Builder::new().spawn_scoped(threads, move || exchange(&stream, answer));
            if stream.and_then(start).is_err() {
                thread::sleep(ACCEPT_PAUSE);
            }
        }
    });
}

fn exchange(mut stream: &TcpStream, answer: &impl Fn(&Request) -> Response) -> std::io::Result<()> {
    stream.set_read_timeout(Some(SILENCE_MAX))?;
    stream.set_write_timeout(Some(SILENCE_MAX))?;
    let mut input = BufReader::new(stream.take(REQUEST_BYTES_MAX));
    let request = read(&mut input)?;
    let (status, kind, body) = match &request {
        Some(request) => request.refusal().unwrap_or_else(|| answer(request)),
        None => (400, "text/plain", b"not an HTTP request".into()),
    };
    let (reason, length) = (if status == 200 { "OK" } else { "Error" }, body.len());
    let head = format!(
        "HTTP/1.1 {status} {reason}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"
    );
    let has_body = request.is_none_or(|request| request.method != "HEAD");
    stream.write_all(&[head.as_bytes(), if has_body { &body } else { &[] }].concat())?;
    // Closing with unread input would reset the connection, and could lose the answer.
    stream.shutdown(Shutdown::Write)?;
    std::io::copy(&mut input, &mut std::io::sink()).map(drop)
}

/// The head of a request; `None` if it is malformed or does not end.
fn read(input: &mut impl BufRead) -> std::io::Result<Option<Request>> {
    let mut lines =
        input.split(b'\n').map(|line| line.map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned()));
    let first = lines.next().transpose()?.unwrap_or_default();
    let [method, url, version] = first.split(' ').collect::<Vec<_>>()[..] else { return Ok(None) };
    let mut request = Request {
        method: method.into(),
        url: url.into(),
        referer: String::new(),
        hosts: Vec::new(),
        origins: Vec::new(),
        needs_host: version != "HTTP/1.0",
    };
    for line in lines {
        let line = line?;
        match line.split_once(':') {
            Some((name, value)) => match name.to_ascii_lowercase().as_str() {
                "referer" => request.referer = value.trim().into(),
                "host" => request.hosts.push(value.trim().into()),
                "origin" => request.origins.push(value.trim().into()),
                _ => {}
            },
            None => return Ok(line.is_empty().then_some(request)),
        }
    }
    Ok(None)
}
