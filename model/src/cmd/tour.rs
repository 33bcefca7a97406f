//! `model tour`: five bugs and a duel, each with a question before its answer.

use std::collections::BTreeSet;
use std::io::{BufRead, IsTerminal};
use std::path::PathBuf;

use clap::Args;
use model::exit::{Exit, Failure};
use model::tell::explore::server::World;
use model::tell::explore::tour::{stops, tour_page, world_of};
use model::tell::notation::set_up_slots;
use model::tell::report::sentence;
use model::tell::tour::Stop;
use model::tell::why::{Steps, why};
use model::tell::words;
use model::variants;

use super::{print, program};

/// The command line of `model tour`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Start at this stop
    #[arg(default_value_t = 1, value_name = "NUMBER", value_parser = clap::value_parser!(u8).range(1..=6))]
    from: u8,
    /// Write the tour as a page that works offline
    #[arg(long, value_name = "FILE", conflicts_with = "from")]
    export: Option<PathBuf>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    if let Some(file) = &arguments.export {
        let page = tour_page().map_err(|what| Failure::new(Exit::Survived, what))?;
        std::fs::write(file, page)
            .map_err(|error| Failure::new(Exit::Runtime, format!("{}: {error}", file.display())))?;
        eprintln!("Wrote {}. Open it in a browser; it needs no network.", file.display());
        return Ok(Exit::Done);
    }
    let (first, count) = (usize::from(arguments.from) - 1, stops().count());
    let mut explained = BTreeSet::new();
    for (place, stop) in stops().enumerate().skip(first) {
        print(&format!("\n{} of {}: {}\n\n{}\n", place + 1, count, stop.title, wrapped(stop.before)))?;
        tell(stop, &mut explained)?;
        if place + 1 < count && !enter("Press Enter for the next stop, or q and Enter to quit") {
            break;
        }
    }
    let program = program();
    let bugs = variants::catalog().filter(|variant| variant.violates.is_some()).count();
    print(&format!("\nAll {bugs} bugs, and this tour in a browser: {program} explore\n"))?;
    Ok(Exit::Done)
}

/// Prints the run up to the question, the question, the rest of the run, and the answer. `explained` has the notes that
/// earlier stops printed.
fn tell(stop: &Stop, explained: &mut BTreeSet<String>) -> Result<(), Failure> {
    let world = world_of(stop).map_err(|what| Failure::new(Exit::Survived, what))?;
    let failure = |error| Failure::new(Exit::Survived, error);
    let (run, turn) = (world.run().map_err(failure)?, world.turn().map_err(failure)?);
    if let Some(note) = set_up_slots(&world.system.scope).filter(|note| explained.insert(note.clone())) {
        print(&format!("\n{}\n", wrapped(&note)))?;
    }
    if turn > 0 {
        print(&format!("\nWhat has happened:\n{}", steps(&world, &run, 0..turn)))?;
    }
    print(&format!("\n{}\n\n", wrapped(stop.question)))?;
    enter("Press Enter to see what would happen");
    print(&steps(&world, &run, turn..run.len() - 1))?;
    let Some(violates) = variants::find(stop.variant).and_then(|variant| variant.violates) else {
        return print(&format!("\n{}\n", wrapped(stop.answer)));
    };
    let because = sentence(&why(&world.system, violates, &run));
    print(&format!("\n{}\n\n{}\n", wrapped(&because), wrapped(stop.answer)))?;
    print(&format!("\nTry it yourself: {} explore --variant {}\n\n", program(), stop.variant))
}

/// The steps, without writes and sends: a message is shown when it is received.
fn steps(world: &World, run: &Steps, which: std::ops::Range<usize>) -> String {
    let step = |at: usize| {
        let mut lines = words::step(&world.system, &run[at].0, run[at].1?, &run[at + 1].0);
        lines.retain(|line| !line.starts_with("writes ") && !line.starts_with("sends "));
        Some(format!("{:>3}. {}\n", at + 1, lines.join("\n       ")))
    };
    which.filter_map(step).collect()
}

/// Waits for Enter on a terminal. Returns whether to continue.
fn enter(what: &str) -> bool {
    if !std::io::stdin().is_terminal() || !std::io::stdout().is_terminal() {
        return true;
    }
    eprint!("  {what} … ");
    let mut line = String::new();
    std::io::stdin().lock().read_line(&mut line).is_ok_and(|read| read > 0) && line.trim().is_empty()
}

/// Wraps text to a readable width.
fn wrapped(text: &str) -> String {
    const WIDTH: usize = 88;
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        let last = lines.last_mut().expect("there is one");
        if !last.is_empty() && last.chars().count() + 1 + word.chars().count() > WIDTH {
            lines.push(word.into());
        } else {
            last.push_str(if last.is_empty() { "" } else { " " });
            last.push_str(word);
        }
    }
    lines.join("\n")
}
