//! `model variants`: tries every variant, and says which rules the check can do without.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::SystemTime;

use clap::Args;
use model::exit::{Exit, Failure};
use model::search::Progress;
use model::tell::page;
use model::tell::trials::{self, Trial};
use model::variants;

use super::progress::{columns, line, running, showing, stop_on_interrupt};
use super::save::{prepare_report, write_report};
use super::{print, program, variant_described};

const EXAMPLES: &str = "\
A variant is the protocol with one deliberate mistake, which the check must find. A control is a harmless change, for which it
must find nothing.

Examples:
  model variants                                   try all variants, in parallel
  model variants thesis-refusal-quits wiped-disk   try two variants
  model variants --report DIR                      write every counterexample to one HTML file
  model check --variant wiped-disk                 show one counterexample step by step

Exit codes: 0 all as expected; 13 a mistake was not found, or a control violated a property; 14 incomplete";

/// The command line of `model variants`.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Variants to try (default: all)
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// How many to try at the same time
    #[arg(long, value_name = "N")]
    threads: Option<usize>,
    /// Write a self-contained HTML report to this directory
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
    /// Print each variant's rule, scope and violated properties
    #[arg(long)]
    verbose: bool,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let variants: Vec<_> = if arguments.names.is_empty() {
        variants::catalog().collect()
    } else {
        arguments.names.iter().map(|name| variant_described(name)).collect::<Result<_, _>>()?
    };
    let threads = arguments
        .threads
        .unwrap_or_else(|| std::thread::available_parallelism().map_or(1, std::num::NonZero::get));
    prepare_report(arguments.report.as_deref())?;
    let progress = Arc::new(Progress::new(variants.len()));
    stop_on_interrupt(&progress)?;
    let (line, columns) = (line(), columns());
    if !arguments.json {
        print(&trials::head(columns))?;
    }
    let tell = |trial: &Trial| {
        if !arguments.json && trial.outcome.begun() {
            // A write error will recur later and is reported then.
            let _ = line.suspend(|| print(&trials::row(trial, columns)));
        }
    };
    let names: Vec<_> = variants.iter().map(|variant| variant.name).collect();
    let done = || progress.done.iter().filter(|done| done.load(Ordering::Relaxed)).count();
    let far = || format!("{} of {} tried: {}", done(), names.len(), running(&names, &progress));
    let trials = showing(&line, &progress.stop, far, || trials::run(&variants, threads, &progress, &tell));
    if let Some(directory) = &arguments.report {
        write_report(directory, "variants.html", &page::variants(&trials, SystemTime::now()))?;
    }
    if arguments.json {
        print(&format!("{}\n", trials::json(&trials)))?;
    } else {
        let details = if arguments.verbose { trials::details(&trials) } else { String::new() };
        print(&format!("\n{details}{}", trials::conclusion(&trials, &program())))?;
    }
    Ok(trials::exit(&trials))
}
