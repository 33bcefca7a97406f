//! What a state machine can be seen to do wrong, and how that reads in a report.

use std::mem::discriminant;

/// How many bytes of a value a report shows.
const SHOWN_BYTES: usize = 72;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Output {
    Result,
    Answer,
    Snapshot,
    /// What a frozen view writes.
    View,
}

#[derive(Clone, Debug)]
pub(crate) enum Symptom {
    Differs {
        output: Output,
        first: Vec<u8>,
        second: Vec<u8>,
    },
    Panicked {
        method: &'static str,
        panic: String,
    },
    Broken {
        invariant: String,
        panic: Option<String>,
    },
    /// A method that writes or reads a snapshot returned an error.
    Failed {
        method: &'static str,
        error: String,
    },
}

impl Symptom {
    pub(crate) fn unless_equal(output: Output, first: &[u8], second: &[u8]) -> Result<(), Self> {
        if first == second {
            return Ok(());
        }
        Err(Self::Differs { output, first: first.into(), second: second.into() })
    }

    /// Whether a smaller case that shows `other` still shows the same failure.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Broken { invariant, .. }, Self::Broken { invariant: other, .. }) => invariant == other,
            _ => discriminant(self) == discriminant(other),
        }
    }

    /// Says what `second` did. A difference is one from `first`.
    pub(crate) fn describe(&self, first: &str, second: &str) -> String {
        match self {
            Self::Differs { output, first: one, second: other } => {
                let what = match output {
                    Output::Result => "the results differ",
                    Output::Answer => "the answers differ",
                    Output::Snapshot => "the snapshots differ",
                    Output::View => "the snapshots, one of them from a frozen view, differ",
                };
                let common = one.iter().zip(other).take_while(|(one, other)| one == other).count();
                let is_short = one.len().max(other.len()) <= SHOWN_BYTES;
                let from = if is_short { 0 } else { common.saturating_sub(SHOWN_BYTES / 3) };
                let (one, other) = (excerpt(one, from), excerpt(other, from));
                format!("{what} between {first} and {second}\n    {first}: {one}\n    {second}: {other}")
            }
            Self::Panicked { method, panic } => format!("`{method}` of {second} {panic}"),
            Self::Broken { invariant, panic } => {
                let panic = panic.as_ref().map(|panic| format!(": it {panic}")).unwrap_or_default();
                format!("{second} breaks the invariant \"{invariant}\"{panic}")
            }
            Self::Failed { method, error } => format!("`{method}` of {second} fails: {error}"),
        }
    }
}

/// Bytes as in a Rust literal, cut short if they are many.
pub(crate) fn quoted(bytes: &[u8]) -> String {
    excerpt(bytes, 0)
}

fn excerpt(bytes: &[u8], from: usize) -> String {
    let to = bytes.len().min(from + SHOWN_BYTES);
    let text = format!("\"{}\"", bytes[from..to].escape_ascii());
    if to - from == bytes.len() { text } else { format!("{text} (bytes {from}..{to} of {})", bytes.len()) }
}
