//! The store for scripts, at `/kv/` of a server's page.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::thread;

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

fn start(directory: &Path) -> Node {
    let mut config = configs(directory, 1).remove(0);
    (config.page, config.page_store) = (Some(([127, 0, 0, 1], 0).into()), Some(Role::ReadWrite));
    Node::start(&config, Store::default()).unwrap()
}

#[test]
fn scripts_change_what_they_have_read_and_no_page_of_a_browser_does() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path());

    assert_eq!(ask(&node, "GET /kv/a%20key HTTP/1.1", "").0, 404);
    assert_eq!(ask(&node, "PUT /kv/a%20key HTTP/1.1\r\nIf-None-Match: *", "one").0, 201);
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

#[test]
fn every_method_takes_lists_of_tags_and_only_the_present_tag_matches() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path());
    // The statuses of GET and HEAD, of PUT, of DELETE, and of a PUT when there is no key.
    for (header, expected) in [
        ("If-Match: OWN", [200, 204, 204, 412]),
        ("If-Match: LATER", [412, 412, 412, 412]),
        ("If-Match: \"999999\"", [412, 412, 412, 412]),
        ("If-Match: W/OWN", [412, 412, 412, 412]),
        ("If-Match: \"a,b\" , ,OWN", [200, 204, 204, 412]),
        ("If-Match: \"a\"\r\nIf-Match: OWN", [200, 204, 204, 412]),
        ("If-Match: *", [200, 204, 204, 412]),
        ("If-None-Match: *", [304, 412, 412, 201]),
        ("If-None-Match: \"a\", W/OWN", [304, 412, 412, 201]),
        ("If-None-Match: LATER", [200, 204, 204, 201]),
        ("If-Match: *\r\nIf-None-Match: OWN", [304, 412, 412, 412]),
        ("If-Match: LATER\r\nIf-None-Match: OWN", [412, 412, 412, 412]),
        ("If-Match: 17", [400; 4]),
        ("If-Match: OWN OWN", [400; 4]),
        ("If-None-Match: *, OWN", [400; 4]),
        ("If-None-Match:", [400; 4]),
    ] {
        let [get, put, delete, create] = expected;
        for (method, key, status) in [
            ("GET", "k", get),
            ("HEAD", "k", get),
            ("PUT", "k", put),
            ("DELETE", "k", delete),
            ("PUT", "new", create),
        ] {
            let [own, later] =
                ["k", "other"].map(|key| ask(&node, &format!("PUT /kv/{key} HTTP/1.1"), "old").1);
            let header = header.replace("OWN", tag(&own)).replace("LATER", tag(&later));
            let body = if method == "PUT" { "changed" } else { "" };
            let (found, answer) = ask(&node, &format!("{method} /kv/{key} HTTP/1.1\r\n{header}"), body);
            assert_eq!(found, status, "{method} {key} {header}: {answer}");
            assert!(status != 304 || tag(&answer) == tag(&own), "{answer}");
            assert_eq!(
                ask(&node, "GET /kv/k HTTP/1.1", "").1.ends_with("old"),
                status != 204,
                "{method} {header}"
            );
            if status == 201 {
                assert_eq!(ask(&node, "DELETE /kv/new HTTP/1.1", "").0, 204);
            }
        }
    }
}

#[test]
fn of_many_changes_with_one_tag_one_is_made() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path());
    let head = format!("PUT /kv/k HTTP/1.1\r\nIf-Match: {}", tag(&ask(&node, "PUT /kv/k HTTP/1.1", "old").1));
    let mut statuses = thread::scope(|scope| {
        [(); 6].map(|()| scope.spawn(|| ask(&node, &head, "new").0)).map(|it| it.join().unwrap())
    });
    statuses.sort_unstable();
    assert_eq!(statuses, [204, 412, 412, 412, 412, 412]);
}

#[test]
fn a_part_of_a_value_can_be_read_but_not_written() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path());
    let whole = "0123456789";
    let (_, created) = ask(&node, "PUT /kv/k HTTP/1.1", whole);
    assert_eq!(ask(&node, "PUT /kv/k HTTP/1.1\r\nContent-Range: bytes 6-9/10", "6789").0, 400);
    for (range, status, place, body) in [
        ("bytes=2-4", 206, Some("2-4"), "234"),
        ("bytes=7-", 206, Some("7-9"), "789"),
        ("bytes=-2", 206, Some("8-9"), "89"),
        ("Bytes=-20", 206, Some("0-9"), whole),
        ("bytes=9-99999999999999999999999", 206, Some("9-9"), "9"),
        ("bytes=10-", 416, Some("*"), "the value has 10 bytes\n"),
        ("bytes=-0", 416, Some("*"), "the value has 10 bytes\n"),
        ("bytes=2-4\r\nIf-Range: OWN", 206, Some("2-4"), "234"),
        ("bytes=2-4\r\nIf-Range: \"0\"", 200, None, whole),
        ("bytes=0-1,4-5", 200, None, whole),
        ("bytes=4-2", 200, None, whole),
        ("lines=0-1", 200, None, whole),
    ] {
        let (found, answer) =
            ask(&node, &format!("GET /kv/k HTTP/1.1\r\nRange: {}", range.replace("OWN", tag(&created))), "");
        let named =
            answer.lines().find_map(|line| line.strip_prefix("content-range: bytes ")?.strip_suffix("/10"));
        assert_eq!(
            (found, named, answer.split_once("\r\n\r\n").unwrap().1),
            (status, place, body),
            "{range}"
        );
    }
    let (status, head) = ask(&node, "HEAD /kv/k HTTP/1.1\r\nRange: bytes=2-4", "");
    assert!(status == 200 && head.contains("content-length: 10\r\n") && head.ends_with("\r\n\r\n"), "{head}");
    assert_eq!(tag(&head), tag(&created));
}
