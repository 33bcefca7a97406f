use std::io::{Read, Write};
use std::net::TcpStream;
use std::{env, fs};

use leasehold_engine::storage::usage::BytesOnDisk;
use leasehold_engine::telemetry::{Event, Events, sample::report};
use leasehold_store::kv::Usage;
use leasehold_transport::Role;
use spec::LocalTime;

use super::exposition::Format;
use super::fuzzing::stopped_store;
use super::*;

fn sizes() -> metrics::Sizes {
    let mut usage = Usage::default();
    (usage.keys, usage.bytes, usage.share) = (12, 1_900, Some(1 << 30));
    let (disk, store) = (BytesOnDisk { log: 67_108_864, snapshots: 2_048 }, [(0, usage)].into());
    metrics::Sizes {
        disk,
        store,
        memory: 50_000_000,
        memory_limit: 1 << 33,
        disk_lacking: 0,
        certificate_expiry: Some(1_900_000_000),
    }
}

fn latest() -> Arc<LatestReport> {
    let (latest, mut events) = (LatestReport::default(), Events::new(LocalTime(0)));
    (1..=3).for_each(|slots| events.note(Event::CatchingUp { slots }, LocalTime(0)));
    assert!(latest.publish(report(), &events));
    Arc::new(latest)
}

fn page(latest: Arc<LatestReport>) -> Page {
    // Server 2 joined after this configuration was written.
    let servers = (7000..7002).map(|port| ([127, 0, 0, 1], port).into()).collect();
    let mut config = NodeConfig::new(0, "unused".into(), servers);
    config.page = Some(([127, 0, 0, 1], 0).into());
    config.page_hosts = vec!["status.example".into()];
    Page::start(&config, latest, LatestUsage::default(), None, &stopped_store()).unwrap().unwrap()
}

/// Sends bytes and reads until the connection ends.
fn talk(page: &Page, request: &str) -> String {
    let mut connection = TcpStream::connect(page.address()).unwrap();
    connection.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    let _ = connection.read_to_string(&mut answer); // A reset after the response is harmless.
    answer
}

fn get(page: &Page, path: &str, host: &str) -> String {
    talk(page, &format!("GET {path} HTTP/1.1\r\nHost: {host}\r\n\r\n"))
}

#[test]
fn only_a_host_that_cannot_be_rebound_is_answered() {
    let page = page(latest());
    for host in ["localhost", "127.0.0.1:80", "[::1]:80", "LOCALHOST:9", "10.1.2.3", "status.example:1"] {
        assert!(get(&page, "/", host).starts_with("HTTP/1.1 200"), "{host}");
    }
    for host in [
        "evil.example",
        "localhost.evil.example",
        "127.0.0.1.evil.example:80",
        "",
        "[evil]",
        "localhost:x",
        "[::1",
        "[::1]evil.example",
    ] {
        for path in ["/", "/status.json", "/metrics", "/events"] {
            assert!(get(&page, path, host).starts_with("HTTP/1.1 421"), "{host} {path}");
        }
    }
    assert!(talk(&page, "GET / HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 400"), "no host");
    assert!(
        talk(&page, "GET / HTTP/1.1\r\nHost: localhost\r\nHost: localhost\r\n\r\n")
            .starts_with("HTTP/1.1 400")
    );
}

#[test]
fn nothing_but_reading_is_possible() {
    let page = page(latest());
    for method in ["POST", "PUT", "DELETE", "TRACE", "get"] {
        for path in ["/", "/events"] {
            let answer = talk(
                &page,
                &format!("{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n\r\nbody"),
            );
            assert!(
                answer.starts_with("HTTP/1.1 405") && answer.contains("allow: GET, HEAD, OPTIONS\r\n"),
                "{answer}"
            );
        }
    }
}

#[test]
fn a_load_balancer_may_ask_without_a_host_and_with_any_safe_method() {
    let latest = latest();
    let page = page(Arc::clone(&latest));
    let ask = |head: &str| talk(&page, &format!("{head}\r\n\r\n"));
    let status = |head: &str| ask(head)[9..12].to_owned();
    for (head, expected) in [
        ("GET /page.css HTTP/1.0", "200"),
        ("OPTIONS / HTTP/1.0", "200"),
        ("OPTIONS * HTTP/1.0", "200"),
        ("HEAD /events HTTP/1.0", "200"),
        ("HEAD /nothing HTTP/1.0\r\nIf-Match: *", "404"),
        ("GET / HTTP/1.0\r\nIf-Match: *", "200"),
        ("GET / HTTP/1.0\r\nIf-Match: \"1\"", "412"),
        ("GET / HTTP/1.0\r\nIf-None-Match: *", "304"),
        ("GET / HTTP/1.0\r\nHost: other.example", "421"),
        ("GET http://other.example/ HTTP/1.1\r\nHost: localhost", "421"),
    ] {
        assert_eq!(status(head), expected, "{head}");
    }
    let head = ask("HEAD /page.css HTTP/1.0");
    let length = format!("content-length: {}\r\n", include_str!("page.css").len());
    assert!(head.contains(&length) && head.ends_with("\r\n\r\n"), "{head}");
    latest.close();
    for method in ["GET", "HEAD", "OPTIONS"] {
        assert_eq!(status(&format!("{method} /health HTTP/1.0")), "503", "{method}");
    }
}

#[test]
fn what_is_asked_is_never_repeated_and_no_script_but_the_pages_own_runs() {
    let page = page(latest());
    for answer in
        [get(&page, "/%3Cscript%3Ealert(1)", "localhost"), get(&page, "/", "<script>alert(1)</script>")]
    {
        assert!(answer.starts_with("HTTP/1.1 4") && !answer.contains("alert"), "{answer}");
        assert!(
            answer.contains("content-security-policy: default-src 'none'; script-src 'self';"),
            "{answer}"
        );
        assert!(answer.contains("x-content-type-options: nosniff"), "{answer}");
    }
    let script = include_str!("page.js");
    for way in ["innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "Function("] {
        assert!(!script.contains(way), "page.js uses {way}");
    }
    let html = include_str!("page.html");
    assert!(!html.contains("http") && !html.contains("style=") && !html.contains("onclick"));
}

#[test]
fn a_head_that_is_too_long_or_makes_no_sense_is_refused() {
    let page = page(latest());
    let long = format!("GET / HTTP/1.1\r\nHost: localhost\r\nX: {}", "x".repeat(9_000));
    assert!(talk(&page, &long).starts_with("HTTP/1.1 431"));
    for head in [
        "GET /\r\n\r\n",
        "GET / HTTP/2\r\n\r\n",
        "GET  / HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "GET / HTTP/1.1\r\nHost\r\n\r\n",
        "GET /\t HTTP/1.1\r\nHost: localhost\r\n\r\n",
        "GET /\r HTTP/1.1\r\nHost: localhost\r\n\r\n",
    ] {
        assert!(talk(&page, head).starts_with("HTTP/1.1 400"), "{head:?}");
    }
}

#[test]
fn connections_are_bounded_and_streams_leave_room_for_a_scrape() {
    let page = page(latest());
    let mut streams: Vec<_> = (0..streams_max())
        .map(|_| {
            let mut stream = TcpStream::connect(page.address()).unwrap();
            stream.write_all(b"GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
            stream.read_exact(&mut [0; 12]).unwrap();
            stream
        })
        .collect();
    assert!(get(&page, "/events", "localhost").starts_with("HTTP/1.1 503"));
    assert!(get(&page, "/metrics", "localhost").starts_with("HTTP/1.1 200"));
    streams.truncate(1);
    drop(page); // Ends the remaining stream.
    streams[0].read_to_end(&mut Vec::new()).unwrap();
}

#[test]
fn a_stream_that_is_taken_up_again_misses_nothing_and_repeats_nothing() {
    for (seen, told) in [
        ("", vec![1, 2, 3]),
        ("3-1", vec![2, 3]),
        ("3-3", vec![]),
        ("2-3", vec![1, 2, 3]),
        ("<b>", vec![1, 2, 3]),
    ] {
        let latest = latest();
        let page = page(Arc::clone(&latest));
        let mut stream = TcpStream::connect(page.address()).unwrap();
        let head = format!("GET /events HTTP/1.1\r\nHost: localhost\r\nLast-Event-ID: {seen}\r\n\r\n");
        stream.write_all(head.as_bytes()).unwrap();
        let mut text = String::new();
        let mut buffer = [0; 4096];
        while !text.contains("event: report") {
            let length = stream.read(&mut buffer).unwrap();
            text += std::str::from_utf8(&buffer[..length]).unwrap_or("");
        }
        let ids: Vec<_> = text.lines().filter_map(|line| line.strip_prefix("id: 3-")).collect();
        assert_eq!(ids, told.iter().map(ToString::to_string).collect::<Vec<_>>(), "{seen}");
    }
}

#[test]
fn a_page_for_everybody_is_asked_for_by_name() {
    let mut config = NodeConfig::new(0, "unused".into(), vec![]);
    assert!(
        Page::start(&config, latest(), LatestUsage::default(), None, &stopped_store()).unwrap().is_none()
    );
    config.page = Some(([0, 0, 0, 0], 0).into());
    let refused = Page::start(&config, latest(), LatestUsage::default(), None, &stopped_store()).unwrap_err();
    assert!(refused.to_string().contains("page_public = true"), "{refused}");
    config.page_public = true;
    assert!(
        Page::start(&config, latest(), LatestUsage::default(), None, &stopped_store()).unwrap().is_some()
    );
    config.page_store = Some(Role::ReadOnly);
    let refused = Page::start(&config, latest(), LatestUsage::default(), None, &stopped_store()).unwrap_err();
    assert!(refused.to_string().contains("page_store"), "{refused}");
}

#[test]
fn the_metrics_are_the_golden_ones() {
    let text =
        metrics::text(&report(), &sizes(), Format::OpenMetrics).replace(env!("CARGO_PKG_VERSION"), "VERSION");
    let path = &crate::frontend::in_checkout("impl/tests/golden/metrics.txt");
    if env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(path, &text).unwrap();
    }
    assert_eq!(text, fs::read_to_string(path).unwrap(), "UPDATE_GOLDEN=1 cargo test --test node page::");
}

/// The families of the golden metrics: name as it is queried, kind, help.
fn families() -> Vec<(String, String, String)> {
    let text = metrics::text(&report(), &sizes(), Format::OpenMetrics);
    let help = |name: &str| {
        let prefix = format!("# HELP {name} ");
        text.lines().find_map(|line| line.strip_prefix(&prefix)).unwrap().trim_end_matches('.').to_owned()
    };
    text.lines()
        .filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' '))
        .map(|(name, kind)| {
            let suffix = match kind {
                "counter" => "_total",
                "info" => "_info",
                _ => "",
            };
            (format!("{name}{suffix}"), kind.to_owned(), help(name))
        })
        .collect()
}

#[test]
fn the_manual_has_every_metric() {
    let path = &crate::frontend::in_checkout("docs/metrics.md");
    let page = fs::read_to_string(path).unwrap();
    let (begin, end) = ("<!-- metrics -->\n", "<!-- /metrics -->");
    let (from, to) = (page.find(begin).unwrap() + begin.len(), page.find(end).unwrap());
    let rows = families().into_iter().map(|(name, kind, help)| format!("| `{name}` | {kind} | {help} |\n"));
    let table =
        format!("| metric | kind | what it says |\n| --- | --- | --- |\n{}", rows.collect::<String>());
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(path, format!("{}{table}{}", &page[..from], &page[to..])).unwrap();
    } else {
        assert_eq!(&page[from..to], table, "UPDATE_DOCS=1 cargo test --test node page::");
    }
}

#[test]
fn the_dashboard_and_the_alarms_ask_for_metrics_that_exist() {
    let parts = |kind: &str| if kind == "histogram" { vec!["_bucket", "_sum", "_count"] } else { vec![""] };
    let names: Vec<_> = families()
        .into_iter()
        .flat_map(|(name, kind, _)| parts(&kind).into_iter().map(move |part| format!("{name}{part}")))
        .collect();
    for text in [
        include_str!("../../../../../docs/deploy/grafana.json"),
        include_str!("../../../../../docs/deploy/alerts.yml"),
    ] {
        let words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        let asked: Vec<_> = words.filter(|word| word.starts_with("leasehold_")).collect();
        assert!(asked.len() >= 6, "{asked:?}");
        for word in asked {
            assert!(names.iter().any(|name| name == word), "no metric {word}");
        }
    }
}

#[test]
fn the_status_is_one_object_with_a_schema() {
    let page = page(latest());
    let answer = get(&page, "/status.json", "localhost");
    let body: serde_json::Value = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap();
    assert_eq!((&body["schema"], &body["status"]["role"]), (&1.into(), &"leading".into()));
    assert_eq!((&body["peers"][0]["lag"], &body["peers"][1]["up"]), (&20.into(), &false.into()));
    let addresses = ["127.0.0.1:7000", "127.0.0.1:7001", "10.0.0.2:7000"].map(serde_json::Value::from);
    assert_eq!(
        [&body["address"], &body["peers"][0]["address"], &body["peers"][1]["address"]],
        addresses.each_ref()
    );
    let answer = get(&page, "/history.json", "localhost");
    let history: serde_json::Value = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap();
    assert_eq!((&history["work"][0], &history["boots"]), (&body["work"], &3.into()));
}

#[test]
fn health_is_the_verdict_of_a_fresh_report_as_a_status_and_a_sentence() {
    let latest = latest();
    let page = page(Arc::clone(&latest));
    // Nothing is published, as when a sync blocks the server's thread.
    let stalled = (0..600).find_map(|_| {
        std::thread::sleep(Duration::from_millis(100));
        Some(get(&page, "/health", "localhost")).filter(|answer| !answer.starts_with("HTTP/1.1 200"))
    });
    assert!(stalled.is_some_and(|it| it.starts_with("HTTP/1.1 503") && it.contains("\r\n\r\nstalled: ")));
    let metrics = talk(&page, "GET /metrics HTTP/1.1\r\nHost: localhost\r\nAccept: */*\r\n\r\n");
    for line in [
        "stalled 1",
        "leading 0",
        "has_quorum 0",
        "group_leading{group=\"0\"} 0",
        "lease_remaining_seconds 0.0",
    ] {
        assert!(metrics.contains(&format!("\nleasehold_{line}\n")), "{line}: {metrics}");
    }
    assert!(metrics.contains("text/plain; version=0.0.4") && !metrics.contains("# EOF"), "{metrics}");
    // On a busy machine a report may be old before it is asked for.
    let fresh = (0..30).find_map(|_| {
        latest.publish(report(), &Events::new(LocalTime(0)));
        Some(get(&page, "/health", "localhost")).filter(|answer| answer.starts_with("HTTP/1.1 200"))
    });
    assert!(fresh.unwrap().ends_with(&format!("\r\n\r\n{}\n", report().verdict())));
    latest.close();
    let answer = get(&page, "/health", "localhost");
    assert!(answer.starts_with("HTTP/1.1 503") && answer.contains("has stopped"), "{answer}");
}
