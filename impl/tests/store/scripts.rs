//! The store for scripts, at `/kv/` of a server's page.

use std::thread;

use crate::support::{Cluster, http};

/// Returns the status code and the whole response.
fn ask(cluster: &Cluster, head: &str, body: &str) -> (u16, String) {
    http::request(cluster.node(0).page().unwrap(), head, body)
}

fn tag(answer: &str) -> &str {
    answer.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap()
}

fn start() -> Cluster {
    let page = "page = \"127.0.0.1:0\"\npage_store = \"read-write\"";
    Cluster::of(1).lease_ms(150).settings(page).in_process().start()
}

#[test]
fn scripts_change_what_they_have_read_and_no_page_of_a_browser_does() {
    let mut cluster = start();

    assert_eq!(ask(&cluster, "GET /kv/a%20key", "").0, 404);
    assert_eq!(ask(&cluster, "PUT /kv/a%20key\nIf-None-Match: *", "one").0, 201);
    assert_eq!(ask(&cluster, "PUT /kv/a%20key\nIf-None-Match: *", "two").0, 412);
    let (status, found) = ask(&cluster, "GET /kv/a%20key", "");
    assert!(status == 200 && found.ends_with("\r\n\r\none"), "{found}");
    let if_match = format!("PUT /kv/a%20key\nIf-Match: {}", tag(&found));
    let (status, changed) = ask(&cluster, &if_match, "two");
    assert_eq!(status, 204, "{changed}");
    assert_eq!(ask(&cluster, &if_match, "three").0, 412, "it was changed since");
    assert_eq!(ask(&cluster, "PUT /kv/a%20key\nOrigin: http://evil.example", "four").0, 403);
    assert_eq!(ask(&cluster, "OPTIONS /kv/a%20key\nOrigin: http://evil.example", "").0, 405);
    assert_eq!(ask(&cluster, "PUT /kv/a%20key\nTransfer-Encoding: chunked", "no chunk").0, 400);
    let (_, found) = ask(&cluster, "GET /kv/a%20key", "");
    assert!(found.ends_with("\r\n\r\ntwo") && tag(&found) == tag(&changed), "{found}");
    assert_eq!(ask(&cluster, "DELETE /kv/a%20key", "").0, 204);
    assert_eq!(ask(&cluster, "DELETE /kv/a%20key", "").0, 404);
    cluster.stop(0);
}

#[test]
fn every_method_takes_lists_of_tags_and_only_the_present_tag_matches() {
    let cluster = start();
    // The statuses of GET and HEAD, of PUT, of DELETE, and of a PUT when there is no key.
    for (header, expected) in [
        ("If-Match: OWN", [200, 204, 204, 412]),
        ("If-Match: LATER", [412, 412, 412, 412]),
        ("If-Match: \"999999\"", [412, 412, 412, 412]),
        ("If-Match: W/OWN", [412, 412, 412, 412]),
        ("If-Match: \"a,b\" , ,OWN", [200, 204, 204, 412]),
        ("If-Match: \"a\"\nIf-Match: OWN", [200, 204, 204, 412]),
        ("If-Match: *", [200, 204, 204, 412]),
        ("If-None-Match: *", [304, 412, 412, 201]),
        ("If-None-Match: \"a\", W/OWN", [304, 412, 412, 201]),
        ("If-None-Match: LATER", [200, 204, 204, 201]),
        ("If-Match: *\nIf-None-Match: OWN", [304, 412, 412, 412]),
        ("If-Match: LATER\nIf-None-Match: OWN", [412, 412, 412, 412]),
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
            let [own, later] = ["k", "other"].map(|key| ask(&cluster, &format!("PUT /kv/{key}"), "old").1);
            let header = header.replace("OWN", tag(&own)).replace("LATER", tag(&later));
            let body = if method == "PUT" { "changed" } else { "" };
            let (found, answer) = ask(&cluster, &format!("{method} /kv/{key}\n{header}"), body);
            assert_eq!(found, status, "{method} {key} {header}: {answer}");
            assert!(status != 304 || tag(&answer) == tag(&own), "{answer}");
            assert_eq!(ask(&cluster, "GET /kv/k", "").1.ends_with("old"), status != 204, "{method} {header}");
            if status == 201 {
                assert_eq!(ask(&cluster, "DELETE /kv/new", "").0, 204);
            }
        }
    }
}

#[test]
fn of_many_changes_with_one_tag_one_is_made() {
    let cluster = start();
    let head = format!("PUT /kv/k\nIf-Match: {}", tag(&ask(&cluster, "PUT /kv/k", "old").1));
    let mut statuses = thread::scope(|scope| {
        [(); 6].map(|()| scope.spawn(|| ask(&cluster, &head, "new").0)).map(|it| it.join().unwrap())
    });
    statuses.sort_unstable();
    assert_eq!(statuses, [204, 412, 412, 412, 412, 412]);
}

#[test]
fn a_part_of_a_value_can_be_read_but_not_written() {
    let cluster = start();
    let whole = "0123456789";
    let (_, created) = ask(&cluster, "PUT /kv/k", whole);
    assert_eq!(ask(&cluster, "PUT /kv/k\nContent-Range: bytes 6-9/10", "6789").0, 400);
    for (range, status, place, body) in [
        ("bytes=2-4", 206, Some("2-4"), "234"),
        ("bytes=7-", 206, Some("7-9"), "789"),
        ("bytes=-2", 206, Some("8-9"), "89"),
        ("Bytes=-20", 206, Some("0-9"), whole),
        ("bytes=9-99999999999999999999999", 206, Some("9-9"), "9"),
        ("bytes=10-", 416, Some("*"), "the value has 10 bytes\n"),
        ("bytes=-0", 416, Some("*"), "the value has 10 bytes\n"),
        ("bytes=2-4\nIf-Range: OWN", 206, Some("2-4"), "234"),
        ("bytes=2-4\nIf-Range: \"0\"", 200, None, whole),
        ("bytes=0-1,4-5", 200, None, whole),
        ("bytes=4-2", 200, None, whole),
        ("lines=0-1", 200, None, whole),
    ] {
        let (found, answer) =
            ask(&cluster, &format!("GET /kv/k\nRange: {}", range.replace("OWN", tag(&created))), "");
        let named =
            answer.lines().find_map(|line| line.strip_prefix("content-range: bytes ")?.strip_suffix("/10"));
        assert_eq!(
            (found, named, answer.split_once("\r\n\r\n").unwrap().1),
            (status, place, body),
            "{range}"
        );
    }
    let (status, head) = ask(&cluster, "HEAD /kv/k\nRange: bytes=2-4", "");
    assert!(status == 200 && head.contains("content-length: 10\r\n") && head.ends_with("\r\n\r\n"), "{head}");
    assert_eq!(tag(&head), tag(&created));
}
