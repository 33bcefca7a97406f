//! End-to-end tests of the command: exit codes, standard output, and absence of panics.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use model::exit::Exit;
use serde_json::{Value, json};

fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_model"));
    // Without `--save`, counterexamples go to a test-only cache.
    command.args(arguments).env("XDG_CACHE_HOME", directory("cache"));
    command
}

fn run(arguments: &[&str]) -> Output {
    let output = command(arguments).stdin(Stdio::null()).output().expect("the command can be started");
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(!told.contains("panicked"), "model {}: {told}", arguments.join(" "));
    output
}

/// Asserts the exit code and returns standard output.
pub(crate) fn printed(arguments: &[&str], exit: Exit) -> String {
    let output = run(arguments);
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(exit as i32), "model {}: {told}", arguments.join(" "));
    String::from_utf8(output.stdout).expect("it prints UTF-8")
}

/// Asserts a usage error and returns standard error.
pub(crate) fn refused(arguments: &[&str]) -> String {
    let output = run(arguments);
    assert_eq!(output.status.code(), Some(Exit::Usage as i32), "model {}", arguments.join(" "));
    String::from_utf8(output.stderr).expect("it prints UTF-8")
}

pub(crate) fn json(arguments: &[&str], exit: Exit) -> Value {
    let value: Value = serde_json::from_str(&printed(arguments, exit)).expect("it prints one JSON object");
    assert_eq!(value["schema"], 1);
    assert_eq!(value["command"], arguments[0]);
    value
}

pub(crate) fn directory(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("command").join(name);
    std::fs::create_dir_all(&path).expect("the directory for temporary files is writable");
    path
}

pub(crate) fn text(path: &Path) -> &str {
    path.to_str().expect("the path is UTF-8")
}

#[test]
fn each_way_to_end_has_its_exit_code() {
    let below_a_file = concat!(env!("CARGO_MANIFEST_PATH"), "/x");
    let page = concat!(env!("CARGO_TARGET_TMPDIR"), "/survived.html");
    let cases: &[(&[&str], Exit)] = &[
        (&["check", "forwarding"], Exit::Done),
        (&["check", "nowhere"], Exit::Usage),
        (&["check", "forwarding", "--all"], Exit::Usage),
        (&["check", "--scope", "/nowhere.toml"], Exit::Runtime),
        (&["check", "--scope", env!("CARGO_MANIFEST_PATH")], Exit::Usage),
        (&["check", "--variant", "nothing"], Exit::Usage),
        (&["check", "--variant", "quorum-half"], Exit::Violated),
        (&["check", "--variant", "quorum-half", "forwarding"], Exit::Survived),
        (&["check", "forwarding", "--save", below_a_file], Exit::Runtime),
        (&["check", "forwarding", "--report", below_a_file], Exit::Runtime),
        (&["check", "reads", "--time-limit", "0.001"], Exit::Incomplete),
        (&["check", "forwarding", "--time-limit", "1e19"], Exit::Usage),
        (&["replay", "/nowhere.json"], Exit::Runtime),
        (&["replay", env!("CARGO_MANIFEST_PATH")], Exit::DamagedData),
        (&["explore", "--path", env!("CARGO_MANIFEST_PATH")], Exit::DamagedData),
        (&["explore", "--address", "192.0.2.1:1"], Exit::Runtime),
        (&["explore", "--variant", "quorum-half", "forwarding", "--export", page], Exit::Survived),
        (&["simulate", "--walks", "3", "--seed", "1"], Exit::Done),
        (&["simulate", "--scope", "nowhere"], Exit::Usage),
        (
            &[
                "simulate",
                "--variant",
                "evicted-session-applied",
                "--walks",
                "1",
                "--seed",
                "1",
                "--steps",
                "3",
            ],
            Exit::Survived,
        ),
        (&["man", "nothing"], Exit::Usage),
    ];
    for (arguments, exit) in cases {
        printed(arguments, *exit);
    }
}

#[needs::long]
#[test]
fn check_says_a_line_a_scope_and_a_verdict_and_the_rest_if_asked() {
    let brief = printed(&["check", "forwarding", "evicted"], Exit::Done);
    let lines: Vec<_> = brief.lines().collect();
    let endings = [
        "Longest time to finish the work, in election timeouts and without back-off: ",
        "",
        "Not applicable within these bounds: lease exclusivity, ",
        "Safety:     agreement and 11 more properties hold in every ",
        "Progress:   a healthy quorum can finish its work from every reachable state of both scopes, also under load and with any lasting fault that leaves a quorum.",
        "Refinement: every step in both scopes ",
    ];
    assert!(
        lines.len() == 10 && lines[4..].iter().zip(endings).all(|(line, ending)| line.starts_with(ending)),
        "{brief}"
    );
    let row = lines.iter().find(|line| line.starts_with("forwarding")).expect("it has a row");
    assert_eq!(row.split_whitespace().skip(1).take(5).collect::<Vec<_>>(), ["3", "2", "1", "1", "no"]);
    let leased = printed(&["check", "members-lease"], Exit::Done);
    assert!(
        leased.contains("\nSafety:     agreement, lease exclusivity and 15 more properties hold in every "),
        "{leased}"
    );
    let all = printed(&["check", "forwarding", "--verbose"], Exit::Done);
    assert!(
        all.contains("  holds  agreement\n") && all.contains("  reached  an update is forwarded\n"),
        "{all}"
    );
    assert!(all.contains("  not applicable  lease exclusivity\n"), "{all}");
}

#[test]
fn check_stops_at_the_first_violation_unless_it_is_to_go_on() {
    // A promise with two votes never arrives, so some states cannot recover.
    let file = directory("first").join("broken.toml");
    std::fs::write(&file, "like = \"recovers\"\nmessage_max = 1\n").expect("it is writable");
    let arguments = ["check", text(&file), "forwarding", "--threads", "1"];
    let said = printed(&arguments, Exit::NotReached);
    assert_eq!(said.matches("is violated after").count(), 1, "{said}");
    assert!(said.contains("--keep-going") && !said.contains("\nforwarding "), "{said}");
    assert!(said.contains("The safety properties that were checked hold in all 2 scopes"), "{said}");
    let said = printed(&[&arguments[..], &["--keep-going"]].concat(), Exit::NotReached);
    assert!(!said.contains("--keep-going") && said.contains("\nforwarding "), "{said}");
    let report = json(&[&arguments[..], &["--json"]].concat(), Exit::NotReached);
    assert_eq!((&report["complete"], &report["counts"]), (&json!(true), &json!("state sets")));
}

#[test]
fn a_violation_of_safety_is_reported_although_one_of_progress_is_found_first() {
    let scopes =
        [("stuck", "like = \"recovers\"\nmessage_max = 1"), ("unsafe", "quorums = [1, 1]\nslots = 1")];
    let files = scopes.map(|(name, bounds)| {
        let file = directory("safety-first").join(name).with_extension("toml");
        std::fs::write(&file, bounds).unwrap();
        file
    });
    let said = printed(&["check", text(&files[0]), text(&files[1]), "--threads", "1"], Exit::Violated);
    assert!(said.contains("Scope unsafe.toml: ") && said.contains("Progress is violated too"), "{said}");
    assert_eq!(said.matches("is violated after").count(), 1, "{said}");
}

#[test]
fn a_default_check_that_is_cut_short_claims_nothing() {
    let said = printed(&["check", "--time-limit", "0.3"], Exit::Incomplete);
    assert!(said.contains("\ntopic ") && said.contains("Not complete: 0 of "), "{said}");
    assert!(!said.contains("exclusivity hold") && !said.contains("stateright's checker"), "{said}");
}

#[test]
fn no_lasting_fault_is_claimed_where_none_leaves_a_quorum() {
    assert!(!printed(&["check", "every-message", "--verbose"], Exit::Done).contains("lasting"));
}

#[test]
fn the_list_and_the_suggestions_know_every_scope() {
    let list = printed(&["check", "--list"], Exit::Done);
    assert!(model::scope::all().all(|scope| list.contains(&format!("\n  {} ", scope.name))), "{list}");
    assert!(refused(&["check", "lease-restar"]).contains("did you mean 'lease-restart'"));
}

#[needs::long]
#[test]
fn staterights_checker_reports_what_the_plain_search_does() {
    let report = |engine: &str, arguments: &[&str], exit: Exit| {
        let mut report = json(&[&["check", "--json", "--engine", engine], arguments].concat(), exit);
        assert_eq!(report["engine"], engine);
        report["scopes"][0].take()
    };
    let [plain, theirs] = ["plain", "stateright"].map(|engine| report(engine, &["forwarding"], Exit::Done));
    for key in ["states", "distinct", "depth", "properties", "probes", "arms", "actions"] {
        assert_eq!(plain[key], theirs[key], "{key}");
    }
    // Other properties still hold when the first one falls, and several threads do not go level by level.
    let steps = |engine: &str| {
        let arguments = ["--variant", "quorum-half", "--workers", "2"];
        report(engine, &arguments, Exit::Violated)["properties"][0]["counterexample"].as_array().map(Vec::len)
    };
    assert_eq!(steps("stateright"), Some(steps("plain").expect("there is a run")));
}

#[test]
fn a_run_of_staterights_checker_that_is_cut_short_is_no_pass() {
    for limit in [["--time-limit", "0.05"], ["--max-memory", "0.001"]] {
        let said =
            printed(&[&["check", "reads", "--engine", "stateright"], &limit[..]].concat(), Exit::Incomplete);
        assert!(said.contains("Not complete: 0 of 1 scopes"), "{said}");
    }
}

#[test]
fn a_reader_that_goes_away_is_no_error() {
    let mut child =
        command(&["check", "--list"]).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    drop(child.stdout.take());
    let mut told = String::new();
    child.stderr.take().expect("it was asked for").read_to_string(&mut told).expect("it is UTF-8");
    assert_eq!((child.wait().unwrap().code(), told.as_str()), (Some(0), ""));
}

#[test]
fn a_violation_ends_with_commands_that_work() {
    let file = directory("violation").join("a run.json");
    let said = printed(&["check", "--variant", "quorum-half", "--save", text(&file)], Exit::Violated);
    assert!(said.contains(&format!(" replay '{}' --step", text(&file))), "{said}");
    assert!(said.ends_with(&format!(" explore --path '{}'\n", text(&file))), "{said}");

    let replayed = printed(&["replay", text(&file)], Exit::Violated);
    assert!(
        replayed.contains("It still fails") && replayed.contains("role: follower → prepares"),
        "{replayed}"
    );
    printed(&["replay", text(&file), "--step"], Exit::Violated);
    printed(&["replay", text(&file), "--variant", "nothing"], Exit::Usage);
    let value = json(&["replay", text(&file), "--json"], Exit::Violated);
    assert_eq!(value["fails_after_step"], value["steps"].as_array().expect("there are steps").len());

    let svg = printed(&["replay", text(&file), "--svg"], Exit::Violated);
    assert!(svg.starts_with("<svg ") && svg.contains("<desc") && svg.ends_with("</svg>"), "{svg}");
}

#[test]
fn both_pages_name_what_a_state_breaks_and_claim_nothing_else() {
    let file = directory("explorer").join("found.json");
    printed(&["check", "--variant", "quorum-half", "--save", text(&file)], Exit::Violated);
    let explorer = Explorer::start(&["--path", text(&file)]);
    let (_, run) = explorer.links[1].split_once("/#/thesis-quorum-half/saved/").expect("ours is the second");
    let path = &format!("0/{}", run.replace('.', "/"));
    assert!(explorer.links[0].starts_with("stateright's Explorer: "), "{:?}", explorer.links);
    assert!(explorer.links[0].ends_with(&format!("&scope=saved#/steps/{path}")), "{:?}", explorer.links);
    let ask = |url: &str| explorer.json(url);
    assert!(explorer.ask("GET", "/stateright").contains(r#"<ol start="-1" class="path-list""#));

    // Our own page.
    let steps = run.split('.').count();
    for at in 0..=steps {
        let place = ask(&format!("/place?run={run}&at={at}"));
        let broken = place["broken"].as_array().expect("it lists some");
        let why =
            broken.iter().find(|one| one["name"] == "agreement").map(|one| one["why"].as_str().unwrap());
        assert_eq!(
            why.is_some_and(|why| why.starts_with("Slot ")),
            at == steps,
            "after {at} steps: {broken:?}"
        );
    }
    assert_eq!(ask("/find?run=&property=0")["run"].as_str().map(|run| run.split('.').count()), Some(steps));
    assert_eq!(ask(&format!("/meant?run={run}"))["differ"][0]["rule"], "is_quorum");
    assert!(ask("/place?variant=nothing")["error"].is_string() && ask("/place?run=999")["error"].is_string());

    // stateright's page.
    let agreement = json!(["Always", "agreement", path]);
    let lists = |view: &Value| view["properties"].as_array().expect("it lists some").contains(&agreement);
    assert!(lists(&ask("/.status")));
    let places: Vec<_> = path.split('/').collect();
    for (depth, place) in places.iter().enumerate() {
        let before: String = places[..depth].iter().map(|place| format!("/{place}")).collect();
        let steps = ask(&format!("/.states{before}"));
        let step =
            steps.as_array().unwrap().iter().find(|step| step["actionIndex"].as_u64() == place.parse().ok());
        let (step, last) = (step.expect("the path can be followed"), depth + 1 == places.len());
        assert_eq!(lists(step), last, "{step}");
        let (why, selected) =
            ("Violated in this state: <b>agreement</b>. Slot ", ask(&format!("/.step{before}/{place}")));
        assert_eq!(
            (selected["explanation"].as_str().unwrap().contains(why), lists(&selected)),
            (last, last),
            "{selected}"
        );
        // The page shows a property as holding here if it is listed with a path to another state.
        let here = json!(places[..=depth].join("/"));
        assert!(step["properties"].as_array().unwrap().iter().all(|listed| listed[2] == here), "{step}");
    }
}

#[test]
fn the_explorer_shows_properties_as_holding_once_every_state_was_visited() {
    let explorer = Explorer::start(&["forwarding"]);
    assert_eq!(explorer.json("/.status")["done"], false);
    explorer.ask("POST", "/.runtocompletion");
    let statuses = std::iter::repeat_with(|| {
        std::thread::sleep(std::time::Duration::from_millis(50));
        explorer.json("/.status")
    });
    let status = statuses.take(2400).find(|status| status["done"] == true).expect("it ends");
    let plain = json(&["check", "forwarding", "--engine", "plain", "--json"], Exit::Done);
    assert_eq!(status["unique_state_count"], plain["scopes"][0]["distinct"]);
    let listed = status["properties"].as_array().expect("it lists some");
    assert!(listed.contains(&json!(["Always", "agreement", null])), "{status}");
    assert!(listed.iter().all(|one| one[2].is_null() && one[1] != "lease exclusivity"), "{status}");
}

/// A running `model explore`.
pub(crate) struct Explorer {
    /// The lines that it printed.
    pub(crate) links: Vec<String>,
    pub(crate) process: KillOnDrop,
}

impl Explorer {
    pub(crate) fn start(arguments: &[&str]) -> Self {
        Self::start_in(Path::new("."), arguments)
    }

    pub(crate) fn start_in(directory: &Path, arguments: &[&str]) -> Self {
        let mut explore = command(&[&["explore", "--address", "127.0.0.1:0"], arguments].concat());
        explore.current_dir(directory);
        let mut process = KillOnDrop(explore.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap());
        // The links are written at once. A trace without a scope has only one.
        let mut output = BufReader::new(process.0.stdout.take().unwrap());
        let links = String::from_utf8_lossy(output.fill_buf().unwrap()).lines().map(String::from).collect();
        Self { links, process }
    }

    pub(crate) fn connect(&self) -> TcpStream {
        let address = self.links[0].split('/').nth(2).expect("a link has an address");
        TcpStream::connect(address).expect("it listens once the links are printed")
    }

    pub(crate) fn ask(&self, method: &str, url: &str) -> String {
        let mut stream = self.connect();
        write!(stream, "{method} {url} HTTP/1.0\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("it answers");
        answer.split_once("\r\n\r\n").expect("there is a body").1.into()
    }

    pub(crate) fn json(&self, url: &str) -> Value {
        serde_json::from_str(&self.ask("GET", url)).expect("it is JSON")
    }
}

/// A process that ends with the test.
pub(crate) struct KillOnDrop(pub(crate) Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[test]
fn without_save_a_counterexample_goes_to_the_cache_and_not_to_the_current_directory() {
    let here = directory("here");
    let mut command = command(&["check", "--variant", "quorum-half", "--json"]);
    let output = command.current_dir(&here).output().expect("the command can be started");
    let value: Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
    let file = value["scopes"][0]["properties"][0]["file"].as_str().expect("it was saved");
    assert!(Path::new(file).starts_with(directory("cache")), "{file}");
    assert_eq!(std::fs::read_dir(&here).expect("it is there").count(), 0);
}

#[test]
fn a_report_is_one_file_that_asks_for_nothing() {
    let into = directory("report");
    printed(&["check", "--variant", "quorum-half", "--report", text(&into)], Exit::Violated);
    printed(&["variants", "quorum-half", "promises-below", "--report", text(&into)], Exit::Done);
    for (name, parts) in [
        ("check.html", ["id='scopes'", "id='properties'", "id='variants'"]),
        ("variants.html", ["id='table'", "id='controls'", "id='counterexamples'"]),
    ] {
        let page = std::fs::read_to_string(into.join(name)).expect("the report was written");
        let all = ["<h1>", "<svg ", "id='errata'", "prefers-color-scheme"];
        for part in all.into_iter().chain(parts) {
            assert!(page.contains(part), "{name}: there is no {part}");
        }
        for request in ["<script", "src=", "@import", "url(http", "rel='stylesheet'", "<iframe"] {
            assert!(!page.contains(request), "{name} has {request}");
        }
    }
}

#[test]
fn simulate_is_the_same_from_the_same_seed_and_ends_with_commands_that_work() {
    let file = directory("simulate").join("walk.json");
    let arguments = [
        "simulate",
        "--variant",
        "quorum-half",
        "--seed",
        "4",
        "--walks",
        "600",
        "--json",
        "--save",
        text(&file),
    ];
    let (once, again) = (json(&arguments, Exit::Violated), json(&arguments, Exit::Violated));
    assert_eq!(once["failure"], again["failure"]);
    assert_eq!(once["seed"], 4);
    let value = json(&["replay", text(&file), "--json"], Exit::Violated);
    assert_eq!(value["property"], once["failure"]["property"]);

    let walk = once["failure"]["walk"].to_string();
    let arguments =
        ["simulate", "--variant", "quorum-half", "--seed", "4", "--first", &walk, "--walks", "1", "--json"];
    assert_eq!(
        json(&arguments, Exit::Violated)["failure"]["counterexample"],
        once["failure"]["counterexample"]
    );
}

/// A machine that the prover's own tests use.
const MACHINE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/prover/paxos.machine");

/// Runs `model prove` with fake solvers that execute the shell script `says`.
#[cfg(unix)]
fn prove(name: &str, says: &str, arguments: &[&str]) -> Output {
    use std::os::unix::fs::PermissionsExt;
    let solvers = directory("prove").join(name);
    std::fs::create_dir_all(&solvers).expect("the directory is writable");
    for solver in ["z3", "cvc5"] {
        let program = solvers.join(solver);
        std::fs::write(&program, format!("#!/bin/sh\n{says}\n")).expect("the program is writable");
        std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).expect("it is ours");
    }
    let arguments = [&["prove", "--machine", MACHINE], arguments].concat();
    let mut command = command(&arguments);
    command.env("PATH", std::env::join_paths([&solvers, Path::new("/usr/bin"), Path::new("/bin")]).unwrap());
    command.stdin(Stdio::null()).output().expect("the command can be started")
}

#[cfg(unix)]
#[needs::long]
#[test]
fn prove_ends_as_the_solvers_answer() {
    let cases: &[(&str, &str, &[&str], Exit)] = &[
        ("unsat", "echo unsat", &[], Exit::Done),
        ("both", "echo unsat", &["--solver", "both"], Exit::Done),
        ("unknown", "echo unknown", &["--only", "agreement"], Exit::Incomplete),
        ("broken", "echo '(error \"no\")'; exit 1", &["--only", "agreement"], Exit::Incomplete),
        ("silent", "exit 1", &["--only", "lemma"], Exit::Incomplete),
        ("slow", "sleep 60", &["--only", "lemma", "--time-limit", "0.1"], Exit::Incomplete),
        // One solver proves everything, and the other nothing.
        (
            "one",
            "case $0 in *z3) echo unsat;; *) echo unknown;; esac",
            &["--solver", "both"],
            Exit::Incomplete,
        ),
    ];
    for (name, says, arguments, exit) in cases {
        let output = prove(name, says, &[arguments, &["--json"][..]].concat());
        assert_eq!(output.status.code(), Some(*exit as i32), "{name}: {output:?}");
        let value: Value = serde_json::from_slice(&output.stdout).expect("it prints one JSON object");
        assert_eq!((&value["schema"], &value["command"]), (&1.into(), &"prove".into()), "{name}");
        assert_eq!(value["ok"], *exit == Exit::Done, "{name}");
        for obligation in value["obligations"].as_array().expect("there are some") {
            let text = |field: &str| obligation[field].as_str().is_some_and(|text| !text.is_empty());
            assert!(["machine", "action", "invariant", "solver", "verdict"].into_iter().all(text), "{name}");
            assert!(obligation["seconds"].is_number(), "{name}");
        }
    }
}

#[cfg(unix)]
#[test]
fn prove_tells_what_one_solver_left_unknown() {
    let says = "case $0 in *z3) echo unsat;; *) echo unknown;; esac";
    let output = prove("left", says, &["--solver", "both", "--only", "vote:closed", "--verbose"]);
    let text = String::from_utf8(output.stdout).expect("it prints UTF-8");
    assert!(text.contains("vote    closed     proved"), "{text}");
    assert!(text.contains("paxos vote:closed by cvc5 (it gave up): here proved"), "{text}");
    assert!(text.contains("1 of 1 obligations proved"), "{text}");
}

#[cfg(unix)]
#[needs::long]
#[test]
fn prove_credits_each_solver_with_what_it_proved_and_shows_why_one_failed() {
    let conclusion = |name, cvc5: &str| {
        let says = format!("case $0 in *z3) echo unsat;; *) {cvc5};; esac");
        let output = prove(name, &says, &["--solver", "both", "--only", "vote", "--threads", "1"]);
        let text = String::from_utf8(output.stdout).expect("it prints UTF-8");
        (output.status.code(), text.lines().last().expect("it concludes").to_owned())
    };
    let (code, said) = conclusion("all", "echo unsat");
    assert!(code == Some(0) && said.contains("every size, by z3 and cvc5 in"), "{said}");
    let (code, said) = conclusion("fails", "echo 'a library is missing' >&2; exit 127");
    assert!(code == Some(14) && said.contains("5 by z3 and 0 by cvc5"), "{said}");
    assert!(said.contains("cvc5 decided nothing") && said.contains("says: a library is missing"), "{said}");
    let (code, said) = conclusion("first", "mkdir \"$0.$PPID\" && echo unsat || echo unknown");
    assert!(code == Some(0) && said.contains("5 by z3 and 1 by cvc5"), "{said}");
}

#[test]
fn a_scope_file_in_another_encoding_or_with_a_look_alike_is_refused_with_the_cause() {
    let utf16: Vec<_> = "\u{feff}slots = 1\nvues = 2\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let path = directory("encodings").join("scope.toml");
    for (bytes, cause) in [
        (&utf16[..], "vues"),
        (b"slots = 1\n# f\xFCr\n", "line 2 is damaged, or in an encoding"),
        ("\u{feff}slots =\u{a0}1\n".as_bytes(), "column 8 has a no-break space (U+00A0)"),
        ("slots = 1\nlike = \u{201c}lease\u{201d}\n".as_bytes(), "column 8 has a typographic quotation mark"),
    ] {
        std::fs::write(&path, bytes).expect("the directory is writable");
        let output = command(&["check", "--scope"]).arg(&path).output().expect("the command can be started");
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && said.contains(cause), "{said}");
    }
}

#[test]
fn an_error_that_cannot_be_printed_keeps_its_exit_code() {
    let closed = std::io::pipe().expect("there are pipes").1;
    let status =
        command(&["check", "no-such-scope"]).stderr(closed).status().expect("the command can be started");
    assert_eq!(status.code(), Some(Exit::Usage as i32));
}

/// The solver interrupts the command that started it, and would then run for ten minutes.
#[cfg(unix)]
#[test]
fn an_interrupted_proof_starts_no_more_solvers_and_leaves_none_behind() {
    for arguments in [&["--threads", "1"][..], &["--threads", "1", "--verbose"]] {
        let started = directory("prove").join("started");
        std::fs::write(&started, "").expect("the file is writable");
        let says = format!("echo $$ >>'{}'; kill -TERM $PPID; exec sleep 600", text(&started));
        let output = prove("interrupted", &says, arguments);
        assert_eq!(output.status.code(), Some(Exit::Incomplete as i32), "{output:?}");
        assert_eq!(
            String::from_utf8_lossy(&output.stdout),
            "0 of 27 obligations proved; 27 left unknown. Interrupted with 27 of 27 unfinished.\n"
        );
        let started = std::fs::read_to_string(&started).expect("the solver wrote it");
        // One obligation has three short tries, which a starved signal handler may let pass.
        assert!((1..=3).contains(&started.lines().count()), "{started}");
        for id in started.lines() {
            let alive = Command::new("sh").args(["-c", &format!("kill -0 {id}")]).output().expect("sh runs");
            assert!(!alive.status.success(), "solver {id} still runs");
        }
    }
}

#[cfg(unix)]
#[test]
fn a_report_of_prove_has_every_question_and_asks_for_nothing() {
    let into = directory("proof");
    let output = prove("report", "echo unsat", &["--report", text(&into)]);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let page = std::fs::read_to_string(into.join("prove.html")).expect("the report was written");
    for part in ["id='obligations'", "id='machines'", "id='sources'", "prefers-color-scheme", "vote"] {
        assert!(page.contains(part), "there is no {part}");
    }
    for request in ["<script", "src=", "@import", "url(http", "<iframe"] {
        assert!(!page.contains(request), "it has {request}");
    }
    let question = std::fs::read_to_string(into.join("paxos-vote-closed.smt2")).expect("it was written");
    assert!(question.starts_with("; Machine paxos") && question.ends_with("(check-sat)\n"), "{question}");
}

#[test]
fn without_a_solver_prove_says_what_to_install() {
    let path = directory("nothing");
    for (solver, packages) in
        [("z3", "apt install z3, or pip install z3-solver"), ("cvc5", "apt install cvc5")]
    {
        let output = command(&["prove", "--machine", MACHINE, "--solver", solver])
            .env("PATH", &path)
            .output()
            .expect("the command can be started");
        let told = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(Exit::Runtime as i32), "{told}");
        assert!(
            told.contains(&format!("there is no {solver} on the PATH")) && told.contains(packages),
            "{told}"
        );
    }
}

#[test]
fn prove_names_what_it_does_not_know() {
    let told = |arguments: &[&str]| {
        let output = run(&[&["prove", "--machine", MACHINE], arguments].concat());
        assert_eq!(output.status.code(), Some(Exit::Usage as i32), "{arguments:?}");
        String::from_utf8(output.stderr).expect("it prints UTF-8")
    };
    assert!(told(&["--only", "agremeent"]).contains("did you mean 'agreement'"));
    assert!(told(&["--drop", "propose:highest-vot"]).contains("did you mean 'propose:highest-vote'"));
    let bad = directory("prove").join("bad.machine");
    std::fs::write(&bad, "(machine bad \"\")\n(sort server)\n").expect("the file is writable");
    assert!(told(&["--machine", text(&bad)]).contains("bad.machine:2:1: this form is written (sort NAME"));
    assert!(
        printed(&["prove", "--machine", MACHINE, "--list"], Exit::Done).contains("vote: not-left, proposed")
    );
}

#[test]
fn completions_and_manual_pages_know_every_subcommand() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = printed(&["completions", shell], Exit::Done);
        assert!(script.contains("replay") && script.contains("simulate"), "{shell}");
    }
    let page = printed(&["man"], Exit::Done);
    assert!(page.starts_with(".ie") || page.starts_with(".TH"), "{page}");
    assert!(page.contains("Exit codes"), "{page}");
    assert!(printed(&["man", "simulate"], Exit::Done).contains("\\-\\-seed"));
}

#[test]
fn colour_is_left_out_where_nobody_wants_it() {
    let output = command(&["--help"]).env("NO_COLOR", "1").output().expect("the command can be started");
    assert!(!output.stdout.contains(&0x1b));
}

#[test]
fn the_reference_lists_every_exit_code() {
    let reference = include_str!("../REFERENCE.md");
    let codes = [
        Exit::Done,
        Exit::Runtime,
        Exit::Usage,
        Exit::Violated,
        Exit::NotReached,
        Exit::Survived,
        Exit::Incomplete,
        Exit::DamagedData,
        Exit::Interrupted,
    ];
    for code in codes {
        assert!(reference.contains(&format!("\n| {} | ", code as u8)), "{code:?}");
    }
}

#[test]
fn a_scope_of_ones_own_differs_from_another_by_what_its_file_says() {
    let file = directory("scopes").join("own.toml");
    let bounds = |name: &str| {
        let arguments = ["check", name, "--time-limit", "0.001", "--json"];
        json(&arguments, Exit::Incomplete)["scopes"][0]["bounds"].take()
    };
    std::fs::write(&file, "like = \"lease-restart\"\ncrashes = 2\ncrashes_together = 2\nquorums = [3, 1]\n")
        .expect("it is writable");
    let mut expected = bounds("lease-restart");
    (expected["crashes"], expected["quorums"]) = (json!(2), json!([3, 1]));
    expected["crashes_together"] = json!(2);
    assert_eq!(bounds(text(&file)), expected);
}

#[test]
fn what_is_wrong_with_the_file_of_a_scope_is_told_with_its_line() {
    let file = directory("scopes").join("wrong.toml");
    for (content, told) in [
        ("servers = 3\nviews =", "line 2"),
        ("like = \"agreement\"\nserverz = 3", "line 2"),
        ("\n\nslots = \"two\"", "line 3"),
        ("\nlike = \"agrement\"", "did you mean 'agreement'"),
        ("like = 3", "line 1: like must be"),
        ("crashes = 1\nservers = 9", "line 2: servers must be 1 to 5, and not 9"),
        ("servers = 2\n\nviews = 3", "line 3: 3 views need"),
        ("slots = 1\nquorums = [4, 1]", "line 2: quorums must be 1 to 3, and not 4"),
        (
            "slots = 1\n[lease]\nlease_term = 8\ngrant_term = 7\nslow = 2\nfast = 3",
            "line 2: lease: grant_term is below",
        ),
    ] {
        std::fs::write(&file, content).expect("it is writable");
        let error = refused(&["check", text(&file)]);
        assert!(error.contains(told), "{content}: {error}");
    }
}

#[test]
fn a_slip_of_the_finger_is_understood_and_nonsense_is_not() {
    assert!(refused(&["check", "agrement"]).contains("did you mean 'agreement'"));
    assert!(refused(&["check", "confirmed"]).contains("did you mean 'confirmed-lease'"));
    assert!(!refused(&["check", "xyzzy"]).contains("did you mean"));
    assert!(refused(&["check", "--variant", "grant-forgoten"]).contains("did you mean 'grant-forgotten'"));
}
