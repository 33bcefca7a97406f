//! Checks that the tables in `model/README.md` match the code. `UPDATE_DOCS=1 cargo test -p model --test all docs::` writes them.

use std::fmt::Write;

use crate::pages;
use crate::pages::part;
use model::scope::{DEEP_SCOPES, SCOPES};
use model::system::properties::PROPERTIES;

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/README.md");

fn hold(name: &str, table: &str) {
    pages::hold(PATH, name, table, "docs");
}

/// Depends on the file that it writes, so all tables are written one after the other.
#[test]
fn the_tables_of_the_page_are_those_of_the_code() {
    // The counts from `model check` and the deep scopes' measurements are read from the page itself.
    let page = std::fs::read_to_string(PATH).expect("the page is there");
    let counts = |name: &str| {
        let row = part(&page, "scope-table").lines().find(|line| line.starts_with(&format!("| `{name}` |")));
        let cells = row.unwrap_or("| | | | not counted | | |").split('|').skip(4).take(3);
        cells.map(str::trim).collect::<Vec<_>>().join(" | ")
    };
    let mut table = String::from(
        "| scope | what it is for | bounds | states | distinct | depth |\n| --- | --- | --- | ---: | ---: | ---: |\n",
    );
    for scope in SCOPES {
        let (name, counts) = (scope.name, counts(scope.name));
        let _ = writeln!(table, "| `{name}` | {} | {} | {counts} |", scope.purpose, scope.bounds());
    }
    hold("scope-table", &table);

    let measured = |name: &str| {
        let row = part(&page, "deep").lines().find(|line| line.starts_with(&format!("| `{name}` |")));
        let cells = row.unwrap_or("| | | | not measured | | | |").split('|').skip(4).take(5);
        cells.map(str::trim).collect::<Vec<_>>().join(" | ")
    };
    let mut table = String::from(
        "| scope | what it is for | bounds | states | distinct | depth | seconds | bytes a state |\n\
         | --- | --- | --- | ---: | ---: | ---: | ---: | ---: |\n",
    );
    for scope in DEEP_SCOPES {
        let (name, measured) = (scope.name, measured(scope.name));
        let _ = writeln!(table, "| `{name}` | {} | {} | {measured} |", scope.purpose, scope.bounds());
    }
    hold("deep", &table);

    let mut table = String::from("| property | what it says |\n| --- | --- |\n");
    for property in PROPERTIES {
        let _ = writeln!(table, "| {} | {} |", property.name, property.says);
    }
    hold("properties", &table);

    hold("variants", &model::variants::table::markdown());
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
