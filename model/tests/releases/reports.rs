//! The names that the command takes, and the keys and exit codes of all that it prints or serves as JSON. Counts are free to change.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};

use model::properties::PROPERTIES;
use model::{scope, variants};

use super::facts::Facts;
use super::{command, recorded, report, scratch};

/// A process that ends with the test.
struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[test]
fn every_released_scope_variant_and_property_has_its_name() {
    let mut facts = Facts::default();
    for scope in scope::all() {
        facts.note(format!("scope {}", scope.name), "name");
    }
    for name in variants::catalog().flat_map(|variant| variant.alias.into_iter().chain([variant.name])) {
        facts.note(format!("variant {name}"), "name");
    }
    PROPERTIES.iter().for_each(|property| facts.note(format!("property {}", property.name), "name"));
    facts.assert_kept("names.txt");
}

#[needs::long]
#[test]
fn the_reports_keep_their_keys() {
    let (here, mut facts) = (scratch("reports"), Facts::default());
    let saved = recorded::directory("06474b6").join("thesis-quorum-half.json");
    std::fs::copy(saved, here.join("saved.json")).expect("it is recorded");
    let broken = "--variant evicted-session-applied --json";
    let broken_lease = "--variant thesis-promise-despite-lease --save recorded.json --json";
    for (source, line, code) in [
        ("check", "check evicted --json", 0),
        ("check, violated", &format!("check evicted {broken}"), 10),
        ("check --engine plain", "check evicted --engine plain --json", 0),
        ("check --engine stateright", "check evicted --engine stateright --json", 0),
        ("check --engine stateright-sets", "check evicted --engine stateright-sets --json", 0),
        #[cfg(feature = "distributed")]
        ("check --processes", "check evicted --processes 2 --json", 0),
        ("replay", "replay saved.json --json", 10),
        ("simulate", "simulate --scope evicted --seed 1 --walks 20 --json", 0),
        ("simulate, violated", &format!("simulate --scope evicted --seed 1 --walks 5000 {broken}"), 10),
        ("simulate --timed", "simulate --timed --seed 1 --walks 2 --json", 0),
        ("simulate --long", "simulate --long --seed 7 --walks 2 --json", 0),
        ("simulate --long, violated", &format!("simulate --long --seed 7 --walks 500 {broken_lease}"), 10),
        ("replay of a recorded run", "replay recorded.json --json", 10),
        ("simulate --timely-quorum", "simulate --timely-quorum --seed 7 --walks 2 --json", 0),
        ("decisions", "decisions --json", 0),
        ("decisions, violated", "decisions --variant hung-leader-stays --json", 10),
        ("variants", "variants evicted-session-applied --json", 0),
        ("groups", "groups --json", 0),
        ("groups, violated", "groups --variant commits-early --json", 10),
        ("tlc", "tlc tlc-plain --json", 0),
        ("tlc --list", "tlc --list", 0),
    ] {
        facts.note_json(source, &report(&mut command(&here, line), code));
    }
    let mut reach = command(&here, "check lease --json --reach");
    facts.note_json("check --reach", &report(reach.arg("a lease is acquired"), 0));
    // Within a state, the keys are the handlers' private fields.
    let mut trace = report(&mut command(&here, "replay saved.json --itf"), 10);
    for state in trace["states"].as_array_mut().expect("it has states") {
        for variable in ["servers", "network", "ghost"] {
            state.get_mut(variable).expect("a state has every variable").take();
        }
    }
    facts.note_json("replay --itf", &trace);
    // `ci/model/distributed.sh short` runs this test with the feature.
    facts.assert_kept_where("reports.txt", |line| {
        cfg!(feature = "distributed") || !line.starts_with("check --processes")
    });
}

#[needs::program("z3")]
#[test]
fn the_reports_of_prove_keep_their_keys() {
    let (here, mut facts) = (scratch("prove"), Facts::default());
    let machine = recorded::directory("06474b6").join("clocks.machine");
    for (line, code) in [("prove", 0), ("prove --necessary", 0), ("prove --drop terms", 10)] {
        facts
            .note_json(line, &report(command(&here, line).args(["--json", "--machine"]).arg(&machine), code));
    }
    facts.assert_kept("prove.txt");
}

#[test]
fn every_released_route_of_explore_is_served() {
    let (here, mut facts) = (scratch("explore"), Facts::default());
    let saved = recorded::directory("06474b6").join("thesis-quorum-half.json");
    let mut explore = command(&here, "explore --address 127.0.0.1:0 --path");
    let mut explorer =
        KillOnDrop(explore.arg(saved).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap());
    let mut printed = BufReader::new(explorer.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    let address = printed.find_map(|line| Some(line.split_once("http://")?.1.split('/').next()?.to_owned()));
    let address = address.expect("it prints a link");
    let get = |url: &str| {
        let mut stream = TcpStream::connect(&address).expect("it listens once the link is printed");
        write!(stream, "GET {url} HTTP/1.0\r\n\r\n").unwrap();
        let answer = std::io::read_to_string(stream).expect("it answers");
        assert_eq!(answer.split(' ').nth(1), Some("200"), "{url}: {answer}");
        answer.split_once("\r\n\r\n").expect("there is a body").1.to_owned()
    };
    for page in ["/", "/stateright"] {
        assert!(get(page).to_lowercase().contains("<html"), "{page}");
    }
    let opened: serde_json::Value = serde_json::from_str(&get("/open")).expect("it is JSON");
    let run = opened["run"].as_str().expect("it opens a run");
    for url in ["/open", &format!("/place?run={run}"), "/find?run=&property=0", &format!("/meant?run={run}")]
    {
        let route = url.split('?').next().unwrap();
        facts.note_json(route, &serde_json::from_str(&get(url)).expect("it is JSON"));
    }
    // These are stateright's, and so are their keys.
    for url in ["/.status", "/.states/0"] {
        serde_json::from_str::<serde_json::Value>(&get(url)).expect("it is JSON");
    }
    facts.assert_kept("explore.txt");
}
