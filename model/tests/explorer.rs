//! What stateright's Explorer shows of a run is enough to understand it.

use std::collections::{HashMap, HashSet};
use std::io::Write;
use std::time::Duration;

use model::scope::{self, Reductions};
use model::simulate::{Plan, walk, wide};
use model::step::Input;
use model::system::{Action, System};
use model::tell::words;
use model::variants::Variant;
use serde_json::Value;

use crate::command::{Explorer, directory};

fn steps(explorer: &Explorer, path: &str) -> Vec<Value> {
    explorer.json(&format!("/.states/{path}")).as_array().unwrap().clone()
}

#[test]
fn a_failure_of_progress_is_drawn_with_its_cycle_its_fault_and_a_key() {
    let explorer = Explorer::start(&["--variant", "deaf-candidate-hears"]);
    let path = explorer.links[0].split_once("#/steps/").unwrap().1;
    let key = explorer.json(&format!("/.step/{path}"))["explanation"].to_string();
    let drawing = explorer.json(&format!("/.trace/{path}"))["svg"].to_string();
    for words in ["Lasting fault: server", "The cycle, which repeats", ", hears)", "lost: "] {
        assert!(drawing.contains(words), "{words}: {drawing}");
    }
    assert!(
        key.contains("ballot") && key.contains("before the trace") && key.contains("hears the receiver"),
        "{key}"
    );
}

#[test]
fn states_read_alike_only_if_they_are_equal_and_a_step_beyond_the_bounds_says_so() {
    let explorer = Explorer::start(&["lease-restart"]);
    let system = System::new(scope::named("lease-restart").unwrap(), Variant::Correct, Reductions::ON);
    let (mut state, mut path) = (system.initial_state(), "0".to_owned());
    let (mut printed, mut reasons) = (HashMap::new(), HashSet::new());
    for words in [
        "0 stands",
        "1 receives Prepare",
        "0 receives Promise",
        "0 asks",
        "1 receives Renew",
        "0 receives Grant",
    ] {
        let (steps, actions) = (steps(&explorer, &path), system.actions(&state));
        let named = |at: usize| steps[at]["action"].as_str().unwrap();
        for (at, &action) in actions.iter().enumerate() {
            match system.next_state(&state, action) {
                Some(next) => {
                    assert_eq!(*printed.entry(steps[at]["state"].to_string()).or_insert(next), next);
                }
                None => _ = reasons.insert(named(at).to_owned()),
            }
        }
        let at = (0..steps.len()).find(|&at| named(at).contains(words)).unwrap();
        (state, path) = (system.next_state(&state, actions[at]).unwrap(), format!("{path}/{at}"));
    }
    assert!(reasons.contains("server 0 asks for the lease (leads beyond the scope's bounds)"), "{reasons:?}");
    assert!(reasons.iter().any(|it| it.ends_with("(changes nothing)")), "{reasons:?}");
    assert!(!explorer.ask("GET", "/stateright").contains("ignored by model"));
    assert!(explorer.ask("GET", "/app.js").contains("No verdict yet"));
}

#[test]
fn the_default_scope_has_leases_and_values_and_a_link_ends_before_an_impossible_step() {
    let explorer = Explorer::start(&[]);
    let properties = explorer.json("/.status")["properties"].to_string();
    assert!(properties.contains("agreement") && properties.contains("lease exclusivity"), "{properties}");
    let trace = explorer.json("/.trace/0/0/99/0");
    assert_eq!((trace["steps"].as_array().unwrap().len(), trace["rows"].as_array().unwrap().len()), (2, 2));
    let state = explorer.json("/.step/0")["state"].to_string();
    assert!(state.contains("server 2: Has promised nothing yet") && !state.contains('{'), "{state}");
    assert!(explorer.ask("GET", "/app.js").contains("showLink(app)"));
    assert!(explorer.ask("GET", "/stateright").contains("const showLink"));
}

#[test]
fn the_link_to_the_explorer_keeps_the_steps_around_a_lost_message() {
    let explorer = Explorer::start(&["lease-restart"]);
    let take = |run: &str, words: &str| {
        let next = explorer.json(&format!("/place?run={run}"))["next"].take();
        let step =
            next.as_array().unwrap().iter().find(|it| it["words"].as_str().unwrap().starts_with(words));
        step.unwrap()["step"].as_str().unwrap().to_owned()
    };
    let mut run = take("", "stands");
    run = format!("{run}.x{}", take(&run, "Prepare"));
    run = format!("{run}.{}", take(&run, "Prepare"));
    let place = explorer.json(&format!("/place?run={run}"));
    let theirs =
        explorer.json(&format!("/.trace/0/{}", place["explorer"].as_str().unwrap().replace('.', "/")));
    assert_eq!(theirs["steps"].as_array().unwrap().len(), 3);
    assert_eq!(theirs["steps"][2]["action"], place["steps"][2]["words"]);
}

#[test]
fn every_connection_is_answered_while_others_are_silent_or_send_nonsense() {
    let explorer = Explorer::start(&["forwarding"]);
    let _silent = [(); 8].map(|()| explorer.connect());
    let good = ("GET /app.css HTTP/1.1\r\nHost: localhost\r\n\r\n", "HTTP/1.1 200 ");
    let requests = [good; 16].into_iter().chain([("nonsense\r\n", "HTTP/1.1 400 ")]);
    let connections: Vec<_> = requests.map(|request| (explorer.connect(), request)).collect();
    connections.iter().for_each(|(stream, (request, _))| write!(&*stream, "{request}").unwrap());
    for (stream, (_, status)) in &connections {
        stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        assert!(std::io::read_to_string(stream).expect("it answers, and closes").starts_with(status));
    }
}

#[test]
fn a_foreign_host_or_origin_is_refused_and_starts_no_search() {
    let explorer = Explorer::start(&["forwarding"]);
    let status = |request: &str, headers: &str| {
        let mut stream = explorer.connect();
        write!(stream, "{request} HTTP/1.1\r\n{headers}\r\n\r\n").unwrap();
        std::io::read_to_string(stream).unwrap().split(' ').nth(1).unwrap().to_owned()
    };
    for (headers, expected) in [
        ("Host: other.example:3000", "421"),
        ("Host: localhost.other.example", "421"),
        ("Host: 127.0.0.1.other.example", "421"),
        ("Host: localhost\r\nHost: other.example", "400"),
        ("Accept: */*", "400"),
        ("Host: localhost:3000\r\nOrigin: http://other.example", "403"),
        ("Host: localhost:3000\r\norigin: http://localhost:3001", "403"),
        ("Host: localhost:3000\r\nOrigin: null", "403"),
    ] {
        for request in ["GET /", "GET /stateright", "GET /.status", "POST /.runtocompletion"] {
            assert_eq!(status(request, headers), expected, "{request} with {headers}");
        }
    }
    let search = || explorer.json("/.status")["recent_path"].to_string();
    assert!(search().contains("No search yet"), "{}", search());
    for host in ["localhost", "127.0.0.1:3000", "[::1]", "[::1]:3000"] {
        assert_eq!(
            status("POST /.runtocompletion", &format!("Host: {host}\r\nOrigin: http://{host}")),
            "200"
        );
    }
    assert!(!search().contains("No search yet"));
}

#[cfg(target_os = "linux")]
#[test]
fn only_the_guarded_port_is_at_an_address_that_a_site_could_guess() {
    const LISTENS: &str = "0A";
    let explorer = Explorer::start(&["forwarding"]);
    assert_eq!(steps(&explorer, "").len(), 1);
    let own = std::path::Path::new("/proc").join(explorer.process.0.id().to_string());
    let files =
        std::fs::read_dir(own.join("fd")).unwrap().filter_map(|it| it.unwrap().path().read_link().ok());
    let files: HashSet<_> = files.map(|it| it.display().to_string()).collect();
    let sockets =
        ["tcp", "tcp6"].map(|it| std::fs::read_to_string(own.join("net").join(it)).unwrap_or_default());
    let rows = sockets.iter().flat_map(|it| it.lines()).map(|row| row.split_whitespace().collect::<Vec<_>>());
    let ports = rows.filter(|row| row[3] == LISTENS && files.contains(&format!("socket:[{}]", row[9])));
    let localhost = format!("{:08X}:", u32::from_ne_bytes([127, 0, 0, 1]));
    let (usual, hidden): (Vec<_>, Vec<_>) = ports.partition(|row| row[1].starts_with(&localhost));
    assert_eq!((usual.len(), hidden.len()), (1, 1));
}

#[test]
fn no_file_of_the_current_directory_is_served() {
    let folder = directory("foreign/ui");
    let files = [
        ("index.htm", "/stateright"),
        ("app.js", "/app.js"),
        ("app.css", "/app.css"),
        ("other", "/ui/other"),
    ];
    files.iter().for_each(|(file, _)| std::fs::write(folder.join(file), "a foreign file").unwrap());
    let explorer = Explorer::start_in(&directory("foreign"), &["forwarding"]);
    for (_, url) in files {
        assert!(!explorer.ask("GET", url).contains("a foreign file"), "{url}");
    }
    assert!(explorer.ask("GET", "/app.js").contains("function Status"));
    assert_eq!(explorer.json("/ui/other")["error"], "there is no such page");
}

#[needs::long]
#[test]
fn different_messages_of_a_run_never_print_alike() {
    let plan = Plan {
        scope: wide(3),
        variant: Variant::Correct,
        reductions: Reductions::ON,
        seed: 1,
        steps_max: 300,
    };
    let mut count = 0;
    for number in 0..100 {
        let mut printed = HashMap::new();
        for action in walk(&plan, number).run.into_iter().filter_map(|(_, action)| action) {
            if let Action::At(_, Input::Deliver(sent)) = action {
                assert_eq!(*printed.entry(words::action(action)).or_insert(sent), sent);
            }
        }
        count += printed.len();
    }
    assert!(count > 1_000, "{count}");
}
