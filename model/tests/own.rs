//! Scope files: what they may say, what is refused, and which probes follow from them.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use model::exit::Exit;
use model::scope::{DEEP_SCOPES, SCOPES, VARIANT_SCOPES};
use serde_json::{Value, json};

/// Writes a file, with semicolons for line ends.
fn file(name: &str, text: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("own-{name}.toml"));
    std::fs::write(&path, text.replace("; ", "\n")).unwrap();
    path
}

fn model(arguments: &[&str], file: &Path) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_model"));
    command.args(arguments).arg(file).env("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR")).output().unwrap()
}

fn succeeds(arguments: &[&str], name: &str, text: &str) -> Value {
    let output = model(arguments, &file(name, text));
    let said = [&output.stderr, &output.stdout].map(|bytes| String::from_utf8_lossy(bytes));
    assert_eq!(output.status.code(), Some(Exit::Done as i32), "{text}: {said:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// The bounds that a file is read as. No walk is made.
fn bounds(name: &str, text: &str) -> Value {
    succeeds(&["simulate", "--walks", "0", "--json", "--scope"], name, text)["bounds"].take()
}

#[test]
fn a_bound_without_effect_is_refused_with_its_line() {
    const CLOCKS: &str = "{lease_term=4, grant_term=6, slow=2, fast=3}";
    let table = [
        ("slots=1; lease=CLOCKS", "line 2: lease has no effect without a round"),
        ("like='lease-moves'; rounds=0", "line 2: lease has no effect without a round"),
        ("lease=true; rounds_together=0", "line 1: lease has no effect without a round"),
        (
            "rounds=1; lease={lease_term=0, grant_term=0, slow=1, fast=1}",
            "line 2: lease has no effect with a term",
        ),
        ("slots=1; reads=1", "line 2: reads has no effect"),
        ("recovery=false; one_fault=true", "line 2: one_fault has no effect unless"),
        ("servers=2; recovery=true; one_fault=true", "line 3: one_fault has no effect where"),
        ("slots=1; cut=[[7,8],[1,0],[2,0]]", "line 2: cut names server 8, but the servers are 0 to 2"),
        ("cut=[[1,1]]", "line 1: cut separates server 1 from itself"),
        ("cut=[[0,1],[0,2],[1,2]]", "line 1: cut leaves the first leader without a quorum"),
        ("slots=1; cut=[[0,1],[0,2],[1,2],[0,1]]", "line 2: cut must be up to three pairs"),
        ("cut=[0,1]", "line 1: cut must be up to three pairs"),
        ("cut=[; [0,1],; ]; slots='x'", "line 4"),
        ("lease='yes'", "line 1: lease must be true, false or"),
        ("views=0", "line 1: views = 0"),
        ("candidates=0", "line 1: candidates = 0"),
        ("candidates=4", "line 1: candidates = 4"),
        ("candidates=2; views=3", "line 2: views = 3"),
        ("candidates=1; pre_votes=true", "line 2: pre_votes elect nobody"),
        ("crashes=1; restart_lease=CLOCKS", "line 2: restart_lease has no effect without leases"),
        ("lease=true; restart_lease=CLOCKS", "line 2: restart_lease has no effect without a restart"),
        ("out_of_bound={server=1, doubts=1}", "line 1: out_of_bound has no effect without leases"),
        ("lease=true; out_of_bound={server=1, doubts=0}", "line 2: out_of_bound has no effect unless"),
        (
            "lease=true; still=true; out_of_bound={server=1, doubts=1}",
            "line 3: out_of_bound has no effect while",
        ),
        ("crashes=1; crashes_together=0", "line 1: crashes has no effect"),
        ("crashes_together=1", "line 1: crashes_together has no effect"),
        ("rounds=1; rounds_together=0", "line 1: rounds has no effect"),
        ("rounds_together=1", "line 1: rounds_together has no effect"),
        ("updates=0; retries=1", "line 2: retries has no effect"),
        ("updates=0; forward=true", "line 2: forward has no effect"),
        ("servers=1; views=1; forward=true", "line 3: forward has no effect with one server"),
        ("updates=0; compactions=1", "line 2: compactions has no effect"),
        ("slots=0; damages=1", "line 2: damages has no effect"),
        ("servers=1; views=1; wipes=1", "line 3: wipes cannot be recovered"),
        ("slots=0; change=[0,1]", "line 2: change has no effect"),
        ("change=[0,2]", "line 1: change has no effect since its leader"),
        ("views_each=2; change=[0,2]; learners=true", "line 3: learners has no effect"),
        ("limits={changes_in_order=true}", "line 1: limits changes_in_order has no effect"),
        ("founders=2", "line 1: founders leaves out a server"),
        ("sessions_max=2", "line 1: sessions_max = 2 is never exceeded"),
        ("slots=1; part_votes=1", "line 2: part_votes = 1 is never exceeded"),
        ("slots=2; [limits]; window=2", "line 2: limits window = 2 is never exceeded"),
        ("slots=0; updates=1", "line 2: updates has no effect"),
        ("slots=1; updates=0", "line 1: slots has no effect"),
        ("updates=1; one_client=true", "line 2: one_client has no effect"),
        ("views=1; views_each=2", "line 2: views_each has no effect"),
        ("still=true", "line 1: still has no effect"),
        ("patient=true; recovery=false", "line 1: patient has no effect"),
        ("like='lease-restart'; crashes=2", "line 2: crashes = 2 is never reached"),
        ("crashes=1; crashes_together=4", "line 2: crashes_together = 4 is never reached"),
        ("rounds_together=1; rounds=2", "line 2: rounds = 2 is never reached"),
        ("rounds=1; rounds_together=3", "line 2: rounds_together = 3 is never reached"),
        ("rounds=1; limits={slow_rounds=2}", "line 2: limits.slow_rounds = 2 is never reached"),
        ("views_each=3", "line 1: views_each = 3 is never reached"),
        ("resigns=3", "line 1: resigns = 3 is never reached"),
        ("slots=3", "line 1: slots = 3 is never reached"),
        ("slots=1; updates=3", "line 2: updates = 3 is never reached"),
        ("compactions=3", "line 1: compactions = 3 is never reached"),
        ("lease=true; crashes=1; restart_lease=CLOCKS", "line 3: restart_lease has no effect while"),
        ("views=1; begun=true; candidates=2", "line 3: candidates has no effect"),
        ("servers=1; views=1; catch_up_max=1", "line 3: catch_up_max has no effect with one server"),
        ("servers=1; views=1; message_max=1", "line 3: message_max has no effect with one server"),
        ("servers=1; views=1; limits={list_values=1}", "line 3: limits.list_values has no effect"),
        ("servers=1; views=1; limits={backoff=true}", "line 3: limits.backoff has no effect"),
        ("views=1; recovery=false; part_votes=1", "line 3: part_votes has no effect"),
        ("slots=1; updates=3; recovery=false; limits={window=2}", "line 4: limits.window has no effect"),
        (
            "like='forwarding'; slots=0; updates=0; forward=false; limits={opens=true}",
            "line 5: limits.opens has no effect",
        ),
        ("limits={repeats=true}", "line 1: limits.repeats has no effect"),
        ("recovery=false; limits={load=true}", "line 2: limits.load has no effect"),
        ("\u{feff}slots=1\r\n\r\nreads=1\r\n", "line 3: reads has no effect"),
    ];
    for (text, told) in table {
        let output =
            model(&["check", "--time-limit", "1"], &file("refused", &text.replace("CLOCKS", CLOCKS)));
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(Exit::Usage as i32) && error.contains(told), "{text}: {error}");
    }
}

/// Each of these once failed by a mistake of the model, with correct handlers.
#[test]
fn features_that_seldom_meet_raise_no_false_alarm() {
    for text in [
        "servers=2; views=1; begun=true; slots=0; updates=0; lease=true; rounds=6; still=true",
        "servers=2; views=1; begun=true; slots=1; sessions_max=1; compactions=1; recovery=true",
        "servers=2; views=1; views_each=2; begun=true; updates=1; change=[0,0]",
        "servers=1; views_each=2; slots=1; updates=1; flush=true; resigns=1; reads=1; rounds=1",
    ] {
        assert_eq!(succeeds(&["check", "--json"], "alarm", text)["ok"], true, "{text}");
    }
}

#[test]
fn short_forms_stand_for_full_ones() {
    let read = |text| bounds("short", text);
    let usual = json!({"lease_term": 4, "grant_term": 6, "slow": 2, "fast": 3});
    let lease = |text| ["lease", "rounds"].map(|key| read(text)[key].take());
    assert_eq!(lease("lease=true"), [usual.clone(), json!(1)]);
    assert_eq!(lease("lease=true; rounds=2"), [usual, json!(2)]);
    assert_eq!(read("like='lease-three'; lease=true"), read("like='lease-three'"));
    assert_eq!(read("like='lease-moves'; lease=false")["lease"], Value::Null);
    assert_eq!(read("cut=[[2,0]]")["cut"], json!([[0, 2], [0, 2], [0, 2]]));
    assert_eq!(read("like='three-parts'; cut=[]")["cut"], Value::Null);
    assert_eq!(read("\u{feff}like='duel'\r\nlease=true\r\n"), read("like='duel'; lease=true"));
    assert_eq!(read("like='lease-restart'; crashes=0")["crashes_together"], 1, "it is only inherited");
    assert_eq!(read("like='lease-restart'; crashes=2; crashes_together=2")["crashes"], 2);
}

#[needs::long]
#[test]
fn every_scope_of_the_tables_can_be_a_base() {
    for scope in SCOPES.iter().chain(DEEP_SCOPES).chain(VARIANT_SCOPES) {
        assert_eq!(bounds("base", &format!("like='{}'", scope.name))["slots"], scope.slots);
    }
}

#[test]
fn the_probes_of_a_file_follow_from_its_bounds_and_are_reached() {
    let table = [
        ("slots=0; updates=0; lease=true", "the lease moves to another server"),
        ("servers=2; views=1; slots=1; updates=1; lease=true; rounds=2; resigns=1", "a release ends a grant"),
        ("servers=2; views=1; slots=0; updates=0; reads=2; rounds=1", "two reads wait at one server"),
        ("servers=2; slots=1; updates=1; crashes=1; crashes_together=1; flush=true", "a crash loses records"),
        ("servers=2; views=1; limits.window=1; retries=1; compactions=1", "a request waits for the window"),
        ("servers=2; part_votes=1", "a promise is put together from parts"),
        ("servers=2; views=1; slots=0; updates=0; wipes=1", "a server that lost its disk takes part again"),
        ("servers=2; views=1; slots=1; updates=0; change=[1,1]", "a change of the members takes effect"),
    ];
    for (text, probe) in table {
        let checked = succeeds(&["check", "--json"], "probes", text);
        let probes = checked["scopes"][0]["probes"].as_array().unwrap();
        assert!(probes.contains(&json!({"name": probe, "reached": true})), "{text}: {probes:?}");
    }
}

#[test]
fn an_oversized_scope_file_or_line_is_refused_with_a_short_message() {
    for (bytes, cause) in [(2_000_000, "limit of 1 MiB"), (100_000, "line 1")] {
        let output = model(&["simulate", "--walks", "0", "--scope"], &file("oversized", &"v".repeat(bytes)));
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(said.len() < 1_000 && said.contains(cause), "{} bytes: {said:.300}", said.len());
    }
}

#[test]
fn a_scope_file_may_be_unsafe_and_its_trace_shows_why() {
    let drift =
        "slots = 0\nupdates = 0\nrounds = 1\nlease = { lease_term = 4, grant_term = 4, slow = 2, fast = 4 }";
    for (bounds, property, why) in [
        ("servers = 4\nquorums = [2, 2]\nslots = 1", "agreement", "need not intersect"),
        (drift, "lease exclusivity", "a grant can end before its lease"),
    ] {
        let [file, saved] =
            ["toml", "json"].map(|it| crate::command::directory("unsafe").join(property).with_extension(it));
        std::fs::write(&file, bounds).unwrap();
        let (file, saved) = (crate::command::text(&file), crate::command::text(&saved));
        let said = crate::command::printed(
            &["check", "--scope", file, "--workers=1", "--save", saved],
            Exit::Violated,
        );
        assert!(said.contains(&format!("'{property}' is violated after")) && said.contains(why), "{said}");
        crate::command::printed(&["replay", saved], Exit::Violated);
    }
}
