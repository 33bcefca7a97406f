//! The store for scripts, at `/kv/` of a server's page.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::support::configs;
use leasehold::kv::Store;
use leasehold::node::Node;
use leasehold_transport::Role;

/// Returns the status code and the whole response.
fn ask(node: &Node, head: &str, body: &str) -> (u16, String) {
    let mut connection = TcpStream::connect(node.page().unwrap()).unwrap();
    let length = body.len();
    let request = format!("{head}\r\nHost: localhost\r\nContent-Length: {length}\r\n\r\n{body}");
    connection.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    connection.read_to_string(&mut answer).unwrap();
    (answer.split(' ').nth(1).unwrap().parse().unwrap(), answer)
}

fn tag(answer: &str) -> &str {
    answer.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap()
}

#[test]
fn scripts_change_what_they_have_read_and_no_page_of_a_browser_does() {
    let directory = tempfile::tempdir().unwrap();
    let mut config = configs(directory.path(), 1).remove(0);
    (config.page, config.page_store) = (Some(([127, 0, 0, 1], 0).into()), Some(Role::ReadWrite));
    let node = Node::start(&config, Store::default()).unwrap();

    assert_eq!(ask(&node, "GET /kv/a%20key HTTP/1.1", "").0, 404);
    assert_eq!(ask(&node, "PUT /kv/a%20key HTTP/1.1\r\nIf-None-Match: *", "one").0, 204);
    assert_eq!(ask(&node, "PUT /kv/a%20key HTTP/1.1\r\nIf-None-Match: *", "two").0, 412);
    let (status, found) = ask(&node, "GET /kv/a%20key HTTP/1.1", "");
    assert!(status == 200 && found.ends_with("\r\n\r\none"), "{found}");
    let if_match = format!("PUT /kv/a%20key HTTP/1.1\r\nIf-Match: {}", tag(&found));
    let (status, changed) = ask(&node, &if_match, "two");
    assert_eq!(status, 204, "{changed}");
    assert_eq!(ask(&node, &if_match, "three").0, 412, "it was changed since");
    assert_eq!(ask(&node, "PUT /kv/a%20key HTTP/1.1\r\nOrigin: http://evil.example", "four").0, 403);
    assert_eq!(ask(&node, "OPTIONS /kv/a%20key HTTP/1.1\r\nOrigin: http://evil.example", "").0, 405);
    assert_eq!(ask(&node, "PUT /kv/a%20key HTTP/1.1\r\nTransfer-Encoding: chunked", "no chunk").0, 400);
    let (_, found) = ask(&node, "GET /kv/a%20key HTTP/1.1", "");
    assert!(found.ends_with("\r\n\r\ntwo") && tag(&found) == tag(&changed), "{found}");
    assert_eq!(ask(&node, "DELETE /kv/a%20key HTTP/1.1", "").0, 204);
    assert_eq!(ask(&node, "DELETE /kv/a%20key HTTP/1.1", "").0, 404);
    node.stop().unwrap();
}
