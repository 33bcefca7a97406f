//! Named and custom scopes. A custom scope is a file that overrides another scope's bounds.

use std::path::Path;

use model::exit::{Exit, Failure};
use model::scope::Scope;
use serde_json::{Map, Value};
use toml::de::DeTable;

use super::names::table_scope;

/// The key that names the base scope.
const LIKE: &str = "like";

/// The scope of that name, or of that file.
pub(crate) fn scope_named(name: &str) -> Result<Scope, Failure> {
    if name.ends_with(".toml") { read(Path::new(name)) } else { table_scope(name) }
}

/// The scope of a TOML file.
///
/// # Errors
/// If the file is unreadable or not a valid scope; the message gives the line.
pub(crate) fn read(path: &Path) -> Result<Scope, Failure> {
    let text = std::fs::read_to_string(path)
        .map_err(|error| Failure::new(Exit::Runtime, format!("cannot read {}: {error}", path.display())))?;
    let scope = parse(&text)
        .and_then(|scope| scope.validate().map(|()| scope).map_err(|what| at_its_line(&text, &what)))
        .map_err(|what| Failure::new(Exit::Usage, format!("{}: {what}", path.display())))?;
    // Leaked: the scope is read once and lives until exit.
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned().leak();
    let purpose = scope.bounds().leak();
    Ok(Scope { name, purpose, ..scope })
}

fn parse(text: &str) -> Result<Scope, String> {
    let mut given: Map<String, Value> = toml::from_str(text).map_err(|error| error.to_string())?;
    let base = match given.remove(LIKE) {
        None => Scope::custom(),
        Some(Value::String(name)) => table_scope(&name).map_err(|error| at_its_line(text, &error.message))?,
        Some(_) => return Err(at_its_line(text, "like must be the name of a scope, in quotes")),
    };
    // Parsed separately because toml's error for a bad field shows the line.
    toml::from_str::<Scope>(&without(text, LIKE)).map_err(|error| error.to_string())?;
    let mut bounds = serde_json::to_value(base.unnamed()).expect("it has string keys only");
    bounds.as_object_mut().expect("it is a struct").extend(given);
    let own: Scope = serde_json::from_value(bounds).map_err(|error| error.to_string())?;
    Ok(Scope { probes: Scope::custom().probes, ..own })
}

/// The text with blanks where that key and its value are.
fn without(text: &str, key: &str) -> String {
    let table = DeTable::parse(text).ok();
    let found = table.as_ref().and_then(|table| table.get_ref().get_key_value(key));
    found.map_or_else(
        || text.into(),
        |(key, value)| {
            let (from, to) = (key.span().start, value.span().end);
            format!("{}{}{}", &text[..from], " ".repeat(to - from), &text[to..])
        },
    )
}

/// Prefixes an error message with the line of the field that it names.
fn at_its_line(text: &str, what: &str) -> String {
    let table = DeTable::parse(text).ok();
    let table = table.as_ref().map(toml::Spanned::get_ref);
    let key = |word: &str| Some(table?.get_key_value(word)?.0.span().start);
    let named = what.split([' ', ':']).find_map(key);
    let line = named.map(|start| text[..start].matches('\n').count() + 1);
    line.map_or_else(|| what.to_string(), |line| format!("line {line}: {what}"))
}
