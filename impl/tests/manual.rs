//! The tables of `docs/reference.md` are the doc comments of the settings and exit codes. `UPDATE_DOCS=1` writes them.

use std::{env, fs};

/// A row for each field or variant of `item` to which `label` gives a name.
fn rows(source: &str, item: &str, label: fn(&str) -> Option<String>) -> String {
    let (mut rows, mut comment) = (Vec::new(), String::new());
    let lines = source.split_once(item).expect(item).1.lines().take_while(|&line| line != "}");
    for line in lines.map(str::trim).filter(|line| !line.starts_with("#[")) {
        if let Some(text) = line.strip_prefix("///") {
            comment += text;
        } else {
            rows.extend(label(line).map(|name| format!("| {name} |{comment} |\n")));
            comment.clear();
        }
    }
    rows.concat()
}

fn setting(field: &str) -> Option<String> {
    let name = field.strip_prefix("pub ")?.split_once(':')?.0;
    // No file has the first two, and the last is deprecated.
    (!["base", "resolver", "memory_log"].contains(&name)).then(|| format!("`{name}`"))
}

#[test]
fn the_reference_has_every_setting_and_exit_code() {
    let settings = rows(include_str!("../node/src/config.rs"), "struct NodeConfig {", setting)
        + &rows(include_str!("../node/src/config/configuration.rs"), "struct Configuration {", setting);
    let codes = rows(include_str!("../node/src/exit.rs"), "enum Exit {", |variant| {
        Some(variant.split_once(" = ")?.1.trim_end_matches(',').into())
    });
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference.md");
    for (name, rows) in [("setting", settings), ("exit code", codes)] {
        let page = fs::read_to_string(path).unwrap();
        let [from, to] = ["", "/"].map(|end| page.find(&format!("<!-- {end}{name}s -->")).expect(name));
        let table = format!("<!-- {name}s -->\n| {name} | meaning |\n| --- | --- |\n{rows}");
        if env::var_os("UPDATE_DOCS").is_some() {
            fs::write(path, [&page[..from], &table, &page[to..]].concat()).unwrap();
        } else {
            assert_eq!(page[from..to], table, "UPDATE_DOCS=1 cargo test -p leasehold --test all manual::");
        }
    }
}
