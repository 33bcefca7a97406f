//! Widens each scope of the default check, bound by bound, while that is cheap, and prints `model/checker/src/scope/widened.txt`.
//!
//! ```sh
//! cargo build -p model && cargo run -p model --example widen -- target/debug/model > widened.txt
//! ```
//!
//! The rule knows nothing of any bug. A scope first gets more of what it is about, and then the other bounds in turn; each scope begins
//! with another, so that every bound has its share of the time. A step stays if the search grows, and still ends in time.
//! The cost is measured, so run this on an idle machine.

use std::process::{Command, ExitCode};
use std::sync::Mutex;

use model::scope::{self, SCOPES, SERVERS_MAX, Scope, UPDATES_MAX};
use serde_json::Value;

/// The seconds that one thread may take for a widened scope.
const SECONDS_MAX: f64 = 0.7;

/// The same for the first slot behind a limit or a second snapshot. A slot is dear, and a mistake there does no harm without it.
const SECONDS_BEHIND_LIMIT: f64 = 4.0;

/// A scope that has used this share of its time has no room for another step.
const FULL: f64 = 0.6;

/// How often each bound is raised, at most.
const STEPS_MAX: usize = 4;

/// One way to widen a scope.
struct Bound {
    /// Whether the scope is about it.
    is_its_own: fn(&Scope) -> bool,
    /// Raises it by one, if the scope can have more.
    raise: fn(&mut Scope) -> Option<()>,
}

const BOUNDS: [Bound; 7] = [
    Bound {
        is_its_own: |it| {
            it.limits
                .window
                .or(it.limits.window_values)
                .or(it.limits.list_values)
                .or(it.limits.slots_ahead_max)
                .or(it.part_votes)
                .is_some()
                || it.compactions > 1
        },
        raise: |it| {
            (it.updates < UPDATES_MAX).then(|| (it.slots, it.updates) = (it.slots + 1, it.updates + 1))
        },
    },
    Bound {
        is_its_own: |it| it.rounds > 0,
        raise: |it| {
            it.rounds_together = it.rounds_together.map(|together| together + 1);
            it.rounds += 1;
            Some(())
        },
    },
    Bound {
        is_its_own: |it| it.retries > 0,
        raise: |it| (it.updates > 0 && it.retries < 2).then(|| it.retries += 1),
    },
    Bound { is_its_own: |it| it.compactions > 0, raise: |it| (it.slots > 0).then(|| it.compactions += 1) },
    Bound {
        is_its_own: |it| it.forward,
        raise: |it| (!it.limits.repeats && !it.limits.backoff).then(|| it.limits.repeats = true),
    },
    Bound {
        is_its_own: |it| it.views == 1 || it.candidates == Some(1),
        raise: |it| {
            it.candidates = it.candidates.map(|candidates| candidates.max(2));
            it.views += 1;
            it.views_each = it.views_each.max(it.views.div_ceil(it.candidates.unwrap_or(it.servers)));
            Some(())
        },
    },
    Bound {
        is_its_own: |it| it.servers < 3,
        raise: |it| (usize::from(it.servers) < SERVERS_MAX && it.quorums.is_none()).then(|| it.servers += 1),
    },
];

/// The bounds that `widened.txt` can set.
fn bounds(scope: &Scope) -> [(&'static str, Option<u8>); 11] {
    [
        ("servers", Some(scope.servers)),
        ("views", Some(scope.views)),
        ("views_each", Some(scope.views_each)),
        ("candidates", scope.candidates),
        ("slots", Some(scope.slots)),
        ("updates", Some(scope.updates)),
        ("rounds", Some(scope.rounds)),
        ("rounds_together", scope.rounds_together),
        ("retries", Some(scope.retries)),
        ("compactions", Some(scope.compactions)),
        ("repeats", Some(scope.limits.repeats.into())),
    ]
}

/// The bounds in which a scope differs from the narrow one.
fn changed(narrow: &Scope, wide: &Scope) -> impl Iterator<Item = (&'static str, u8)> {
    let pairs = bounds(narrow).into_iter().zip(bounds(wide));
    pairs.filter(|(was, is)| was != is).filter_map(|(_, (bound, value))| Some((bound, value?)))
}

/// What a search took, if it ended in time and passed.
#[derive(Clone, Copy)]
struct Cost {
    sets: u64,
    seconds: f64,
}

/// Explores a scope in a process of its own, because a search never frees its servers' states.
///
/// # Errors
/// If the program cannot be run, or the handlers fail in that scope.
fn cost(program: &str, narrow: &Scope, wide: &Scope, seconds_max: f64) -> Result<Option<Cost>, String> {
    let line = |(bound, value)| match bound {
        "repeats" => "limits = { repeats = true }\n".to_string(),
        _ => format!("{bound} = {value}\n"),
    };
    let text = format!("like = \"{}\"\n{}", narrow.name, changed(narrow, wide).map(line).collect::<String>());
    let file = std::env::temp_dir().join(format!("widen-{}-{}.toml", std::process::id(), narrow.name));
    std::fs::write(&file, &text).map_err(|error| format!("{}: {error}", file.display()))?;
    let limit = seconds_max.to_string();
    let output = Command::new(program)
        .args(["check", "--json", "--workers", "1", "--time-limit", &limit, "--scope"])
        .arg(&file)
        .output();
    let _ = std::fs::remove_file(&file);
    let output = output.map_err(|error| format!("{program}: {error}"))?;
    // It prints nothing if it refuses a bound that would have no effect.
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let found = &report["scopes"][0];
    if found["properties"].as_array().into_iter().flatten().any(|property| property["holds"] == false) {
        return Err(format!("a property is violated in this scope:\n{text}"));
    }
    let cost = found["distinct"].as_u64().zip(found["seconds"].as_f64());
    Ok(cost.filter(|_| output.status.success()).map(|(sets, seconds)| Cost { sets, seconds }))
}

/// The line of a scope, which is empty if it cannot be widened. `turn` says which bound comes first.
fn widen(program: &str, narrow: &Scope, turn: usize) -> Result<String, String> {
    let [slots, ..] = &BOUNDS;
    let mut wide = narrow.clone();
    let mut first = None;
    if (slots.is_its_own)(narrow) && (slots.raise)(&mut wide).is_some() {
        first = cost(program, narrow, &wide, SECONDS_BEHIND_LIMIT)?;
    }
    if first.is_none() {
        (wide, first) = (narrow.clone(), cost(program, narrow, narrow, SECONDS_MAX)?);
    }
    let Some(mut spent) = first else { return Ok(String::new()) };
    let mut open: Vec<_> = BOUNDS.iter().cycle().skip(turn % BOUNDS.len()).take(BOUNDS.len()).collect();
    open.sort_by_key(|bound| !(bound.is_its_own)(narrow));
    for _ in 0..STEPS_MAX {
        for bound in std::mem::take(&mut open) {
            let mut next = wide.clone();
            if spent.seconds < FULL * SECONDS_MAX
                && (bound.raise)(&mut next).is_some()
                && let Some(cost) =
                    cost(program, narrow, &next, SECONDS_MAX)?.filter(|cost| cost.sets > spent.sets)
            {
                (wide, spent) = (next, cost);
                open.push(bound);
            }
        }
    }
    let bounds: String = changed(narrow, &wide).map(|(bound, value)| format!(" {bound}={value}")).collect();
    Ok(if bounds.is_empty() { bounds } else { format!("{}+{bounds}\n", narrow.name) })
}

fn main() -> ExitCode {
    let Some(program) = std::env::args().nth(1) else {
        eprintln!("usage: widen MODEL, the path of the model command");
        return ExitCode::FAILURE;
    };
    let narrow = scope::table().filter(|scope| !scope.large && SCOPES.contains(scope));
    let (queue, lines) =
        (Mutex::new(narrow.collect::<Vec<_>>().into_iter().enumerate()), Mutex::new(Vec::new()));
    let next = || queue.lock().expect("no panics while held").next();
    std::thread::scope(|threads| {
        for _ in 0..std::thread::available_parallelism().map_or(1, std::num::NonZero::get) {
            threads.spawn(|| {
                while let Some((turn, scope)) = next() {
                    let line = widen(&program, scope, turn);
                    lines.lock().expect("no panics while held").push((turn, line));
                }
            });
        }
    });
    let mut lines = lines.into_inner().expect("no panics while held");
    lines.sort();
    let mut code = ExitCode::SUCCESS;
    for (_, line) in lines {
        match line {
            Ok(line) => print!("{line}"),
            Err(what) => {
                eprintln!("{what}");
                code = ExitCode::FAILURE;
            }
        }
    }
    code
}
