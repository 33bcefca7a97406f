//! Names that a program shows to others, such as JSON keys and metrics, each with its type. The tests of `model` use this file, too.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;

use serde_json::Value;

use super::recorded;

/// The type of a JSON `null`, which stands for any other: many values are there only at times.
const ANY: &str = "any";

#[derive(Default)]
pub(crate) struct Facts(BTreeMap<String, String>);

impl Facts {
    pub(crate) fn note(&mut self, name: impl Into<String>, kind: &str) {
        let known = self.0.entry(name.into()).or_insert_with(|| kind.into());
        if known == ANY {
            *known = kind.into();
        }
    }

    /// Notes every key, by its path as `jq` writes it.
    pub(crate) fn note_json(&mut self, source: &str, value: &Value) {
        assert!(value.is_object() || value.is_array(), "{source}: {value}");
        self.note_members(&format!("{source}: "), value);
    }

    fn note_members(&mut self, path: &str, value: &Value) {
        let members: Vec<_> = match value {
            Value::Object(keys) => keys.iter().map(|(key, value)| (format!("{path}.{key}"), value)).collect(),
            Value::Array(values) => values.iter().map(|value| (format!("{path}[]"), value)).collect(),
            _ => Vec::new(),
        };
        for (path, value) in members {
            self.note_members(&path, value);
            let kind = match value {
                Value::Null => ANY,
                Value::Bool(_) => "boolean",
                Value::Number(_) => "number",
                Value::String(_) => "string",
                Value::Array(_) => "array",
                Value::Object(_) => "object",
            };
            self.note(path, kind);
        }
    }

    /// Asserts that all is among them that the last release had. With `RECORD_RELEASE` set, also writes them as that release's.
    pub(crate) fn assert_kept(&self, file: &str) {
        self.assert_kept_where(file, |_| true);
    }

    /// Like `assert_kept`, but asserts only the recorded lines for which `applies` is true.
    pub(crate) fn assert_kept_where(&self, file: &str, applies: fn(&str) -> bool) {
        if let Ok(release) = std::env::var("RECORD_RELEASE") {
            let path = recorded::directory(&release).join(file);
            let mut record = File::create_new(path).expect("a record is written once");
            self.0.iter().for_each(|(name, kind)| writeln!(record, "{name}\t{kind}").unwrap());
        }
        let path = recorded::last(file);
        let text = recorded::read(&path);
        let lost: Vec<_> = text.lines().filter(|line| applies(line) && !self.has(line)).collect();
        assert!(lost.is_empty(), "gone, or of another type, since {}:\n{}", path.display(), lost.join("\n"));
    }

    fn has(&self, line: &str) -> bool {
        let (name, was) = line.split_once('\t').expect("a name and a type");
        self.0.get(name).is_some_and(|is| is == was || is == ANY || was == ANY)
    }
}
