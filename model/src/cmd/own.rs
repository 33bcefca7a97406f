//! Named and custom scopes. A custom scope is a file that overrides another scope's bounds.

mod allowed;
mod probes;
mod vacuity;

use std::path::Path;

use model::exit::{Exit, Failure};
use model::properties::{REFINEMENT, place, skip_properties};
use model::scope::{SHORT_CLOCKS, Scope};
use serde_json::{Map, Value, json};
use toml::de::DeTable;

use super::names::table_scope;
use super::text::{explain, read_text};

/// The key that names the base scope.
const LIKE: &str = "like";

/// The scope of that name, or of that file.
pub(crate) fn scope_named(name: &str) -> Result<Scope, Failure> {
    if name.ends_with(".toml") { read(Path::new(name)) } else { table_scope(name) }
}

/// Refuses a pipe as the file of a scope that other processes are to read again.
pub(crate) fn refuse_pipe(path: &Path) -> Result<(), Failure> {
    if path.metadata().is_ok_and(|found| !found.is_file() && !found.is_dir()) {
        let what = "each process reads the scope for itself, so it must be in a regular file";
        return Err(Failure::new(Exit::Usage, format!("{}: {what}", path.display())));
    }
    Ok(())
}

/// The scope of a TOML file.
///
/// # Errors
/// If the file is unreadable or not a valid scope, or has a bound without effect; the message gives the line.
pub(crate) fn read(path: &Path) -> Result<Scope, Failure> {
    let scope = parse(&read_text(path)?)
        .map_err(|what| Failure::new(Exit::Usage, format!("{}: {what}", path.display())))?;
    // Leaked: the scope is read once and lives until exit.
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned().leak();
    let purpose = scope.bounds().leak();
    Ok(Scope { name, purpose, probes: probes::required(&scope).leak(), ..scope })
}

fn parse(text: &str) -> Result<Scope, String> {
    let mut given: Map<String, Value> = toml::from_str(text).map_err(|error| explain(&error, text))?;
    let base = match given.remove(LIKE) {
        None => unlike_any(&given),
        Some(Value::String(name)) => table_scope(&name).map_err(|error| at_its_line(text, &error.message))?,
        Some(_) => return Err(at_its_line(text, "like must be the name of a scope, in quotes")),
    };
    // Parsed separately because toml's error for a bad field shows the line. The short forms are not those of `Scope`.
    let is_short = |key: &&str| *key != "lease" || !given.get(*key).is_some_and(Value::is_object);
    let plain = [LIKE, "cut", "lease"]
        .into_iter()
        .filter(is_short)
        .fold(text.into(), |text: String, key| without(&text, key));
    toml::from_str::<Scope>(&plain).map_err(|error| error.to_string())?;
    let limits = given.get("limits").and_then(Value::as_object).into_iter().flat_map(Map::keys);
    let keys: Vec<_> = given.keys().cloned().chain(limits.map(|key| format!("limits.{key}"))).collect();
    let scope = overridden(&base, given).and_then(|mut scope| {
        vacuity::check_first(&scope)?;
        scope.validate()?;
        vacuity::check(&scope, |key| keys.iter().any(|given| given == key))?;
        if scope.unsafe_setting().is_some() {
            // Refinement would fail before the violation that shows why the setting is unsafe.
            skip_properties(&mut scope, place(REFINEMENT).map_or(0, |at| 1 << at));
        }
        Ok(scope)
    });
    scope.map_err(|what| at_its_line(text, &what))
}

/// What a file that names no scope begins with. Progress is checked in full, unless the file says otherwise.
fn unlike_any(given: &Map<String, Value>) -> Scope {
    let recovery = given.get("recovery") != Some(&Value::Bool(false));
    let mut scope = Scope { recovery, one_fault: recovery, ..Scope::custom() };
    scope.limits.load = recovery;
    scope
}

/// The base scope with the given bounds in place of its own. It inherits no check of progress where none is promised.
fn overridden(base: &Scope, mut given: Map<String, Value>) -> Result<Scope, String> {
    let asks_for_recovery = given.contains_key("recovery");
    let mut bounds = serde_json::to_value(base.unnamed()).expect("it has string keys only");
    if let Some(pairs) = given.remove("cut") {
        bounds["cut"] = json!(cut(pairs)?);
    }
    match given.remove("lease") {
        None => {}
        Some(Value::Bool(false)) => bounds["lease"] = Value::Null,
        Some(Value::Bool(true)) => {
            bounds["lease"] = json!(base.lease.unwrap_or(SHORT_CLOCKS));
            bounds["rounds"] = base.rounds.max(1).into();
        }
        Some(clocks @ Value::Object(_)) => bounds["lease"] = clocks,
        Some(_) => {
            return Err("lease must be true, false or clocks such as { lease_term = 4, grant_term = 6, slow = 2, fast = 3 }".into());
        }
    }
    if let Some(Value::Object(limits)) = given.remove("limits") {
        limits.into_iter().for_each(|(name, limit)| bounds["limits"][name] = limit);
    }
    bounds.as_object_mut().expect("it is a struct").extend(given);
    let scope: Scope = serde_json::from_value(bounds).map_err(|error| error.to_string())?;
    Ok(if scope.promises_progress() || asks_for_recovery {
        scope
    } else {
        Scope { recovery: false, ..scope }
    })
}

/// Up to three pairs of servers, as [`Scope::cut`] wants them: exactly three, each in ascending order.
fn cut(pairs: Value) -> Result<Option<[(u8, u8); 3]>, String> {
    let pairs = serde_json::from_value::<Vec<(u8, u8)>>(pairs).ok().filter(|pairs| pairs.len() <= 3);
    let pairs = pairs.ok_or("cut must be up to three pairs of servers, such as [[0, 2], [1, 2]]")?;
    let ascending = |(one, other): (u8, u8)| (one.min(other), one.max(other));
    Ok(pairs.last().map(|last| std::array::from_fn(|place| ascending(*pairs.get(place).unwrap_or(last)))))
}

/// The text with blanks where that key and its value are.
fn without(text: &str, key: &str) -> String {
    let table = DeTable::parse(text).ok();
    let found = table.as_ref().and_then(|table| table.get_ref().get_key_value(key));
    found.map_or_else(
        || text.into(),
        |(key, value)| {
            let (from, to) = (key.span().start, value.span().end);
            // A value may span lines, and later errors must keep theirs.
            let blanks = text[from..to].replace(|letter| letter != '\n', " ");
            format!("{}{blanks}{}", &text[..from], &text[to..])
        },
    )
}

/// Prefixes an error message with the line of the field that it names.
fn at_its_line(text: &str, what: &str) -> String {
    let table = DeTable::parse(text).ok();
    let table = table.as_ref().map(toml::Spanned::get_ref);
    let key = |word: &str| Some(table?.get_key_value(word)?.0.span().start);
    let named = what.split([' ', ':', '.']).find_map(key);
    let line = named.map(|start| text[..start].matches('\n').count() + 1);
    line.map_or_else(|| what.to_string(), |line| format!("line {line}: {what}"))
}
