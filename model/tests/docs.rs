//! Checks that the tables in `model/tables` match the code. `UPDATE_DOCS=1 cargo test -p model --test all docs::` writes them.

use std::fmt::Write;

use crate::pages;
use crate::pages::part;
use model::properties::PROPERTIES;
use model::properties::probes::LIMITS;
use model::scope::generated::{self, Coverage};
use model::scope::{self, FEATURES, SCOPES, Scope};
use model::tell::violations::called;

fn path(file: &str) -> String {
    format!("{}/tables/{file}.md", env!("CARGO_MANIFEST_DIR"))
}

fn hold(name: &str, table: &str) {
    pages::hold(&path(name), name, table, "docs");
}

#[test]
fn the_tables_are_those_of_the_code() {
    // The counts from `model check` are read from the table itself.
    let page = std::fs::read_to_string(path("scopes")).expect("the page is there");
    let counts = |name: &str| {
        let row = part(&page, "scopes").lines().find(|line| line.starts_with(&format!("| `{name}` |")));
        let cells = row.unwrap_or("| | | | | | not counted |").split('|').skip(3).take(4);
        cells.map(str::trim).collect::<Vec<_>>().join(" | ")
    };
    let mut table = String::from(
        "| scope | what it is for | transitions | states | depth | state sets |\n\
         | --- | --- | ---: | ---: | ---: | ---: |\n",
    );
    for scope in scope::table() {
        let (name, counts) = (scope.name, counts(scope.name));
        let large = if scope.large { " (`--all`)" } else { "" };
        let _ = writeln!(table, "| `{name}` | {}{large} | {counts} |", scope.purpose);
    }
    hold("scopes", &table);

    hold("pairs", &pairs());
    hold("generated", &combinations());

    let mut table = String::from("| property | what it says |\n| --- | --- |\n");
    for property in PROPERTIES {
        let _ = writeln!(table, "| {} | {} |", called(property.name), property.says);
    }
    hold("properties", &table);

    hold("variants", &model::variants::table::markdown());
}

#[test]
#[needs::long]
fn the_tours_file_is_what_this_build_exports() {
    let (path, page) = (
        concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/tour.html"),
        model::tell::explore::tour::tour_page().unwrap(),
    );
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(path, &page).unwrap();
    }
    let is_current = std::fs::read_to_string(path).is_ok_and(|file| file == page);
    assert!(is_current, "{path} is out of date: cargo run -p model -- tour --export docs/tour.html");
}

/// What the generated scopes cover, and how many of each shape count.
fn combinations() -> String {
    let counted = || generated::planned().iter().filter(|scope| generated::gap(scope.name).is_none());
    let default: Vec<_> = counted().filter(|scope| !scope.large).map(|scope| scope.name).collect();
    let all: Vec<_> = counted().map(|scope| scope.name).collect();
    let mut table = String::from(
        "| sets of features | all | `check` | `check --all` | not covered |\n| --- | ---: | ---: | ---: | --- |\n",
    );
    for (kind, size) in [("two", Some(2)), ("three", Some(3)), ("one twice, alone or beside another", None)] {
        let of =
            |names| size.map_or_else(|| Coverage::of_repeats(names), |size| Coverage::of_size(size, names));
        let (few, Coverage { total, uncovered, .. }) = (of(&default), of(&all));
        let (few, most) = (total - few.uncovered.len(), total - uncovered.len());
        let _ = writeln!(table, "| {kind} | {total} | {few} | {most} | {} |", uncovered.join(", "));
    }
    table += "\n| triples, in scopes with | `check` | `check --all` |\n| --- | ---: | ---: |\n";
    for (kind, shape, leaders) in [
        ("three voters at some time", "", ""),
        ("those, and a rival", "", "-rival"),
        ("three fixed voters", "three-", ""),
        ("those, and a rival", "three-", "-rival"),
    ] {
        let [few, most] = [false, true].map(|all| {
            let names = counted().filter(|it| it.most_voters() >= 3 && (all || !it.large)).map(|it| it.name);
            let names: Vec<_> = names.filter(|it| it.starts_with(shape) && it.contains(leaders)).collect();
            let coverage = Coverage::of_size(3, &names);
            coverage.total - coverage.uncovered.len()
        });
        let _ = writeln!(table, "| {kind} | {few} | {most} |");
    }
    let mut shapes = std::collections::BTreeMap::<String, [usize; 3]>::new();
    for scope in generated::planned() {
        let column = generated::gap(scope.name).map_or(0, |gap| if gap == "too large" { 1 } else { 2 });
        shapes.entry(scope.name.split('-').take(2).collect::<Vec<_>>().join("-")).or_default()[column] += 1;
    }
    table += "\n| scopes | exhausted | too large | features never meet |\n| --- | ---: | ---: | ---: |\n";
    for (shape, [exhausted, large, apart]) in shapes {
        let _ = writeln!(table, "| `{shape}-…` | {exhausted} | {large} | {apart} |");
    }
    table
}

/// A scope that checks progress too, and must reach the probes of both features: one of the default check, if there is one.
fn meeting(one: &str, other: &str) -> Option<&'static Scope> {
    let meets =
        |scope: &&Scope| scope.one_fault && scope.probes.contains(&one) && scope.probes.contains(&other);
    // Where only one server leads, less can go wrong.
    let has_one_leader = |scope: &Scope| scope.views == 1 || scope.candidates == Some(1);
    scope::table().filter(meets).min_by_key(|scope| (scope.large, has_one_leader(scope)))
}

/// The table of pairs. A cell has the number of a scope in the list below it.
fn pairs() -> String {
    let mut numbered: Vec<&Scope> = Vec::new();
    let columns = &FEATURES[..FEATURES.len() - 1];
    let mut table =
        format!("| |{}\n", columns.iter().map(|(name, _)| format!(" {name} |")).collect::<String>());
    let _ = writeln!(table, "| --- |{}", " ---: |".repeat(columns.len()));
    for (row, (name, probe)) in FEATURES.iter().enumerate().skip(1) {
        let _ = write!(table, "| {name} |");
        for (other_name, other) in &FEATURES[..row] {
            let scope =
                meeting(probe, other).unwrap_or_else(|| panic!("{name} and {other_name} meet in no scope"));
            let known = numbered.iter().position(|known| known.name == scope.name);
            let place = known.unwrap_or_else(|| {
                numbered.push(scope);
                numbered.len() - 1
            });
            let _ = write!(table, " {}{} |", place + 1, if scope.large { "\\*" } else { "" });
        }
        let _ = writeln!(table, "{}", " |".repeat(columns.len() - row));
    }
    let names: Vec<_> =
        (1..).zip(numbered).map(|(number, scope)| format!("{number}&nbsp;`{}`", scope.name)).collect();
    format!("{table}\n{}.\n", names.join(", "))
}

#[test]
fn every_limit_is_reached_in_a_scope_of_the_default_check() {
    let is_required = |name: &&str| SCOPES.iter().any(|scope| !scope.large && scope.probes.contains(name));
    let unreached: Vec<_> = LIMITS.iter().map(|probe| probe.name).filter(|name| !is_required(name)).collect();
    assert_eq!(unreached, [crate::probes::BEYOND_SCOPES]);
}

/// The counterexample in the project's README is the one that its command finds, drawn by `replay --svg`.
#[test]
fn the_picture_in_the_readme_is_drawn_by_the_command() {
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("picture.json");
    let model = |arguments: &[&std::ffi::OsStr]| {
        let output = std::process::Command::new(env!("CARGO_BIN_EXE_model")).args(arguments).output();
        output.expect("it runs").stdout
    };
    let check =
        ["check", "--variant", "thesis-grant-forgotten", "--workers", "1", "--save"].map(AsRef::as_ref);
    model(&[&check[..], &[file.as_os_str()]].concat());
    let drawn = model(&["replay".as_ref(), file.as_os_str(), "--svg".as_ref()]);
    let picture = concat!(env!("CARGO_MANIFEST_DIR"), "/counterexample.svg");
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(picture, &drawn).expect("it is writable");
    }
    let kept = std::fs::read(picture).expect("it is there");
    assert!(kept == drawn, "{picture} is out of date: UPDATE_DOCS=1 cargo test -p model --test all docs::");
}
