//! Checks each package's layering: a module depends only on lower layers, and files have no dependency cycles. Dependencies are
//! read from the paths in the source.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// A package and its modules, lowest layer first. Modules in one layer do not depend on each other.
struct Package {
    source: &'static str,
    /// The roots of its paths, in the library and in its users.
    roots: &'static [&'static str],
    layers: &'static [&'static [&'static str]],
}

const PACKAGES: &[Package] = &[SETS, CHECKER, DISTRIBUTED, MODEL, ENGINE, TRANSPORT, STORE, NODE, BENCHES];

/// The cluster's other crates. Cargo keeps the layers between them.
const CLUSTER: &[&str] = &["src", "cli/src", "testbed/src", "testkit/src"];

const TRANSPORT: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/../impl/transport/src"),
    roots: &["crate"],
    layers: &[
        &["encode", "platform"],
        &["datagram", "network"],
        &["secure"],
        &["socket"],
        &["paced"],
        &["lib"],
    ],
};

const ENGINE: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/../impl/engine/src"),
    roots: &["crate"],
    layers: &[
        &["support"],
        &["handlers"],
        &["state_machine"],
        &["wire"],
        &["telemetry"],
        &["storage"],
        &["trace"],
        &["host"],
        &["server"],
        &["lib"],
    ],
};

const STORE: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/../impl/store/src"),
    roots: &["crate"],
    layers: &[&["byte_string", "pending"], &["kv"], &["client"], &["admin"], &["lib"]],
};

const NODE: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/../impl/node/src"),
    roots: &["crate"],
    layers: &[
        &["platform"],
        &["descriptors", "memory", "exit"],
        &["config"],
        &["kind"],
        &["data"],
        &["handle"],
        &["merged"],
        &["refound"],
        &["backup"],
        &["frontend"],
        &["node"],
        &["lib"],
    ],
};

const BENCHES: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/../benches/src"),
    roots: &["crate"],
    layers: &[&["plot", "servers"], &["merged"], &["figures", "large_store", "peers"], &["main"]],
};

const SETS: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/sets/src"),
    roots: &["crate"],
    layers: &[
        &["hash", "layout", "shorten"],
        &["messages"],
        &["sets"],
        &["antichain", "protocol"],
        &["agenda", "closure"],
        &["expand"],
        &["trace"],
        &["search"],
        &["actor"],
        &["lib"],
    ],
};

const CHECKER: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/checker/src"),
    roots: &["crate"],
    layers: &[
        &["support"],
        &["scope"],
        &["variants"],
        &["state"],
        &["step"],
        &["progress"],
        &["properties"],
        &["refinement"],
        &["system"],
        &["sample"],
        &["search"],
        &["integrity"],
        &["ask"],
        &["lib"],
    ],
};

const DISTRIBUTED: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/distributed/src"),
    roots: &["crate"],
    layers: &[
        &["error", "platform", "status"],
        &["connection", "file", "hosts", "identity"],
        &["exchange", "mesh"],
        &["checkpoint"],
        &["rounds"],
        &["process"],
        &["lib"],
    ],
};

const MODEL: Package = Package {
    source: concat!(env!("CARGO_MANIFEST_DIR"), "/src"),
    roots: &["crate", "model"],
    layers: &[&["exit"], &["groups", "proof"], &["tell"], &["simulate", "tlc"], &["cmd"], &["lib", "main"]],
};

/// A module path, such as `system::observer`; each file is one module.
type Module = Vec<String>;
/// Each module's dependencies.
type Graph = BTreeMap<Module, BTreeSet<Module>>;

#[test]
fn a_module_knows_only_lower_layers() {
    for package in PACKAGES {
        let layer = |module: &Module| {
            let found = package.layers.iter().position(|layer| layer.contains(&module[0].as_str()));
            found.unwrap_or_else(|| panic!("{}: '{}' has no layer", package.source, module[0]))
        };
        let graph = graph(package.source, package.roots);
        let upwards: Vec<_> = edges(&graph)
            .filter(|(from, to)| from[0] != to[0] && layer(from) <= layer(to))
            .map(|(from, to)| format!("{} knows {}", from.join("::"), to.join("::")))
            .collect();
        assert!(upwards.is_empty(), "{}: these belong elsewhere:\n{}", package.source, upwards.join("\n"));
    }
}

/// The handlers are methods of one `Replica`, and call each other. The layers below and above them know only lower layers.
#[test]
fn the_types_and_rules_of_spec_import_no_handler() {
    let layer = |module: &Module| match module[0].as_str() {
        "types" => 0,
        "rules" => 1,
        "durable" => 2,
        "replica" | "paxos" | "extensions" => 3,
        "integrity" => 4,
        _ => 5,
    };
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/../spec/src");
    let graph = graph(source, &["crate"]);
    let upwards: Vec<_> = edges(&graph).filter(|(from, to)| layer(from) < layer(to)).collect();
    assert!(upwards.is_empty(), "{upwards:?}");
}

#[test]
fn the_simulator_stands_on_its_hardware_and_the_kit_on_top() {
    let layers = [
        "fault",
        "findings",
        "plan",
        "circumstances",
        "hardware",
        "checks",
        "world",
        "workloads",
        "operations",
        "simulation",
    ];
    let layer = |module: &Module| {
        let found = layers.iter().position(|layer| *layer == module[1]);
        found.unwrap_or_else(|| panic!("sim::{} has no layer", module[1]))
    };
    let graph = graph(concat!(env!("CARGO_MANIFEST_DIR"), "/../impl/testkit/src"), &["crate"]);
    let upwards: Vec<_> = edges(&graph)
        .filter(|(from, to)| from.len() > 1 && to.len() > 1 && layer(from) < layer(to))
        .collect();
    assert!(upwards.is_empty(), "{upwards:?}");
}

#[test]
fn no_file_knows_itself_by_way_of_others() {
    let cluster = CLUSTER.iter().map(|source| format!("{}/../impl/{source}", env!("CARGO_MANIFEST_DIR")));
    let others = PACKAGES.iter().map(|package| (package.source.to_string(), package.roots));
    for (source, roots) in cluster.map(|source| (source, &["crate", "leasehold"][..])).chain(others) {
        let left = cycles(&graph(&source, roots));
        assert!(left.is_empty(), "{source}: these go round in circles:\n{}", left.join("\n"));
    }
}

#[test]
fn a_cycle_is_seen_though_it_passes_through_a_submodule() {
    let module = |path: &str| path.split("::").map(String::from).collect::<Module>();
    let graph = |edges: &[(&str, &str)]| {
        edges.iter().map(|&(from, to)| (module(from), [module(to)].into())).collect()
    };
    assert_eq!(cycles(&graph(&[("client::store", "admin"), ("admin::survey", "client")])).len(), 2);
    assert_eq!(cycles(&graph(&[("kv::a::x", "kv::b"), ("kv::b::y", "kv::a::z")])).len(), 2);
    assert_eq!(cycles(&graph(&[("admin", "client::store"), ("admin::survey", "client")])), [""; 0]);
}

/// The folders of the engine's `server` sort files by subject, and are no layers. So each file in them counts by itself.
fn without_subject(module: &Module) -> Module {
    match &module[..] {
        [server, subject, file, rest @ ..] if server == "server" => {
            [&[server.clone(), format!("{subject}/{file}")], rest].concat()
        }
        _ => module.clone(),
    }
}

/// The dependencies that are part of a cycle. Seen from outside, a module and its submodules are one: a dependency counts between
/// the two siblings that hold its ends.
fn cycles(files: &Graph) -> Vec<String> {
    let siblings = |from: &Module, to: &Module| {
        let (from, to) = (&without_subject(from), &without_subject(to));
        let length = from.iter().zip(to).take_while(|(one, other)| one == other).count() + 1;
        (from[..length].to_vec(), to[..length].to_vec())
    };
    let mut graph = Graph::new();
    for (from, to) in edges(files).map(|(from, to)| siblings(from, to)) {
        graph.entry(from).or_default().insert(to);
    }
    // Repeatedly remove modules with no dependencies or no dependants, until only cycles remain.
    loop {
        let known: BTreeSet<_> = graph.values().flatten().cloned().collect();
        let before = graph.len();
        graph.retain(|module, knows| !knows.is_empty() && known.contains(module));
        let left: BTreeSet<_> = graph.keys().cloned().collect();
        graph.values_mut().for_each(|knows| knows.retain(|module| left.contains(module)));
        if graph.len() == before {
            break;
        }
    }
    let is_left = |(from, to): (Module, Module)| graph.get(&from).is_some_and(|knows| knows.contains(&to));
    let left = edges(files).filter(|(from, to)| is_left(siblings(from, to)));
    left.map(|(from, to)| format!("{} knows {}", from.join("::"), to.join("::"))).collect()
}

/// The tests of a file that no `mod` names would never run, and nobody would notice.
#[test]
fn every_file_of_tests_belongs_to_their_program() {
    let subjects =
        ["cluster", "commands", "embedding", "store"].map(|it| (format!("../impl/tests/{it}"), ".rs"));
    for (tests, index) in
        [("tests".into(), "/main.rs"), ("../impl/tests".into(), "/main.rs")].into_iter().chain(subjects)
    {
        let tests = &format!("{}/{tests}", env!("CARGO_MANIFEST_DIR"));
        let program = fs::read_to_string(format!("{tests}{index}")).expect("it is there");
        for entry in fs::read_dir(tests).expect("it is there") {
            let file = entry.expect("it is listed").file_name().to_string_lossy().into_owned();
            let Some(module) = file.strip_suffix(".rs").filter(|&module| module != "main") else { continue };
            assert!(program.contains(&format!("\nmod {module};")), "{tests}{index} lacks `mod {module};`");
        }
    }
}

fn edges(graph: &Graph) -> impl Iterator<Item = (&Module, &Module)> {
    graph.iter().flat_map(|(from, known)| known.iter().map(move |to| (from, to)))
}

/// The file dependency graph. References between a module and its submodules are ignored.
fn graph(source: &str, roots: &[&str]) -> Graph {
    let mut files = BTreeMap::new();
    read(Path::new(source), &mut Vec::new(), &mut files);
    let within = |one: &Module, other: &Module| one.starts_with(other) || other.starts_with(one);
    let known = |module: &Module, text: &str| {
        let paths =
            text.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n");
        let mut known = BTreeSet::new();
        for path in named(&paths, module, roots) {
            let file = (1..=path.len()).rev().map(|length| path[..length].to_vec());
            known.extend(file.into_iter().find(|file| files.contains_key(file)));
        }
        known.retain(|other| !within(module, other));
        known
    };
    files.iter().map(|(module, text)| (module.clone(), known(module, text))).collect()
}

/// Reads every file below a directory.
fn read(directory: &Path, module: &mut Module, files: &mut BTreeMap<Module, String>) {
    for entry in fs::read_dir(directory).expect("the sources are there") {
        let path = entry.expect("the sources are there").path();
        module.push(path.file_stem().expect("it has a name").to_string_lossy().into());
        if path.is_dir() {
            read(&path, module, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            // Tests may use what they like.
            let is_test = module.iter().any(|name| name.ends_with("tests"));
            let text = fs::read_to_string(&path).expect("it is a text");
            let text = text
                .split("#[cfg(test)]\nmod tests {")
                .next()
                .filter(|_| !is_test)
                .unwrap_or_default()
                .into();
            let length = module.len() - usize::from(module.ends_with(&["mod".into()]));
            files.insert(module[..length].to_vec(), text);
        }
        module.pop();
    }
}

/// The paths in a text that begin at a root, or at the module above.
fn named(text: &str, module: &Module, roots: &[&str]) -> Vec<Module> {
    let mut found = Vec::new();
    for (place, _) in text.match_indices("::") {
        let before = &text[..place];
        let word = before.rfind(|letter: char| !is_letter(letter)).map_or(0, |at| at + 1);
        if before[..word].ends_with("::") {
            continue; // It is in the middle of a path.
        }
        let above = match &before[word..] {
            root if roots.contains(&root) => &[],
            "super" => &module[..module.len() - 1],
            _ => continue,
        };
        tree(&text[place + 2..], above, &mut found);
    }
    found
}

fn is_letter(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Parses a path or a braced group of paths. Returns the length consumed.
fn tree(text: &str, above: &[String], found: &mut Vec<Module>) -> usize {
    if let Some(inner) = text.strip_prefix('{') {
        let mut at = 0;
        while !inner[at..].starts_with('}') {
            let skipped =
                inner[at..].find(|letter| is_letter(letter) || letter == '}').expect("a brace is closed");
            at += skipped;
            if !inner[at..].starts_with('}') {
                at += tree(&inner[at..], above, found);
            }
        }
        return at + 2;
    }
    let end = text.find(|letter| !is_letter(letter)).unwrap_or(text.len());
    let path = match &text[..end] {
        "super" => above[..above.len().saturating_sub(1)].to_vec(),
        "self" => above.to_vec(),
        name => [above, &[name.to_string()]].concat(),
    };
    match text[end..].strip_prefix("::") {
        Some(rest) if rest.starts_with(|letter| is_letter(letter) || letter == '{') => {
            end + 2 + tree(rest, &path, found)
        }
        _ => {
            found.push(path);
            end
        }
    }
}
