//! The paths that `docs/architecture.md` follows through the code exist.

use std::fs;
use std::path::Path;

#[test]
fn every_function_in_a_table_is_in_the_file_beside_it() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    let page = fs::read_to_string(docs.join("architecture.md")).unwrap();
    let tables: Vec<_> = page.split("| what happens | file | functions |\n").skip(1).collect();
    assert!(!tables.is_empty(), "the tables have other headings now");
    for row in tables.iter().flat_map(|table| table.lines().skip(1).take_while(|line| line.starts_with('|')))
    {
        let (file, functions) = row.rsplit_once("](").and_then(|(_, rest)| rest.split_once(')')).unwrap();
        let source = fs::read_to_string(docs.join(file)).unwrap_or_else(|error| panic!("{file}: {error}"));
        for function in functions.split('`').skip(1).step_by(2) {
            let exists = ['(', '<'].iter().any(|next| source.contains(&format!("fn {function}{next}")));
            assert!(exists, "{file} has no function {function}");
        }
    }
}
