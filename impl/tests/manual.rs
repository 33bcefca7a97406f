//! The tables of `docs/reference.md` come from `--help`, and from the doc comments of the settings and exit codes.
//! `UPDATE_DOCS=1` writes them.

use std::process::Command;
use std::{env, fs};

use leasehold::config::NodeConfig;

/// A row for each field or variant of `item` to which `cells` gives the cells, from its line and its comment.
fn rows(source: &str, item: &str, cells: fn(&str, &str) -> Option<String>) -> String {
    let (mut rows, mut comment) = (Vec::new(), String::new());
    let lines = source.split_once(item).expect(item).1.lines().take_while(|&line| line != "}");
    for line in lines.map(str::trim).filter(|line| !line.starts_with("#[")) {
        if let Some(text) = line.strip_prefix("///") {
            comment += text;
        } else {
            rows.extend(cells(line, &comment).map(|cells| format!("| {cells} |\n")));
            comment.clear();
        }
    }
    rows.concat()
}

fn setting(field: &str, comment: &str) -> Option<String> {
    let name = field.strip_prefix("pub ")?.split_once(':')?.0;
    let (meaning, default) = match comment.split_once(" Default: ") {
        Some((meaning, default)) => (meaning, default.trim_end_matches('.').into()),
        None => (comment, default_of(name)),
    };
    // No file has the resolver.
    (name != "resolver").then(|| format!("`{name}` | {default} |{meaning}"))
}

/// The default of a setting whose comment names none.
fn default_of(name: &str) -> String {
    let least: NodeConfig = toml::from_str("server = 0\ndata = ''\nservers = []").unwrap();
    let (fields, start) = (format!("{least:#?}"), format!("    {name}: "));
    let value = fields.lines().find_map(|line| line.strip_prefix(&start)?.strip_suffix(','));
    match name {
        "server" | "data" | "servers" => "required".into(),
        _ => value
            .filter(|&it| it == "false" || it.parse::<u64>().is_ok())
            .map_or("none".into(), |it| format!("`{it}`")),
    }
}

fn commands() -> String {
    let help = Command::new(env!("CARGO_BIN_EXE_leasehold")).arg("--help").output().unwrap().stdout;
    let help = String::from_utf8(help).unwrap();
    let listed =
        help.split_once("Commands:\n").unwrap().1.lines().map_while(|line| line.trim().split_once(' '));
    listed
        .filter(|(name, _)| *name != "help")
        .map(|(name, about)| format!("| `{name}` | {}. |\n", about.trim()))
        .collect()
}

#[test]
fn the_reference_has_every_command_setting_and_exit_code() {
    let settings = rows(include_str!("../node/src/config.rs"), "struct NodeConfig {", setting);
    let codes = rows(include_str!("../node/src/exit.rs"), "enum Exit {", |variant, comment| {
        Some(format!("{} |{comment}", variant.split_once(" = ")?.1.trim_end_matches(',')))
    });
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference.md");
    for (name, rows) in [("command", commands()), ("setting", settings), ("exit code", codes)] {
        let page = fs::read_to_string(path).unwrap();
        let [from, to] = ["", "/"].map(|end| page.find(&format!("<!-- {end}{name}s -->")).expect(name));
        let columns = if name == "setting" { "default | meaning |\n| --- " } else { "meaning |\n" };
        let table = format!("<!-- {name}s -->\n| {name} | {columns}| --- | --- |\n{rows}");
        if env::var_os("UPDATE_DOCS").is_some() {
            fs::write(path, [&page[..from], &table, &page[to..]].concat()).unwrap();
        } else {
            assert_eq!(page[from..to], table, "UPDATE_DOCS=1 cargo test -p leasehold --test all manual::");
        }
    }
}
