//! Requests to a server's page. Written by hand, so that a test can send what a client library would refuse to.

use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};

use super::{TIMEOUT, wait_for};

/// Sends a request as soon as the port is open. Returns the status code and the whole response.
///
/// `head` is the method and the path, and then any headers, each on a line of its own: `"GET /kv/k\nRange: bytes=2-4"`.
pub(crate) fn request(page: SocketAddr, head: &str, body: &str) -> (u16, String) {
    exchange(wait_for("the page's port is open", || TcpStream::connect(page).ok()), head, body).unwrap()
}

/// Like [`request`], for a server that may refuse or drop the connection.
#[cfg(target_os = "linux")]
pub(crate) fn try_request(page: SocketAddr, head: &str, body: &str) -> io::Result<(u16, String)> {
    exchange(TcpStream::connect(page)?, head, body)
}

fn exchange(mut connection: TcpStream, head: &str, body: &str) -> io::Result<(u16, String)> {
    let (target, headers) = head.split_once('\n').unwrap_or((head, ""));
    let headers: String = headers.lines().flat_map(|header| [header, "\r\n"]).collect();
    let length = body.len();
    let request =
        format!("{target} HTTP/1.1\r\n{headers}Host: localhost\r\nContent-Length: {length}\r\n\r\n{body}");
    connection.set_read_timeout(Some(TIMEOUT))?;
    connection.write_all(request.as_bytes())?;
    let response = io::read_to_string(connection)?;
    let status = response.strip_prefix("HTTP/1.1 ").and_then(|rest| rest.get(..3)?.parse().ok());
    let status = status.ok_or_else(|| io::Error::other(format!("this is no HTTP response: {response:?}")))?;
    Ok((status, response))
}
