//! Runs the groups of one bench target under criterion.

use std::env;
use std::ffi::{OsStr, OsString};
use std::os::unix::process::CommandExt;
use std::process::{self, Command};
use std::time::Duration;

use criterion::Criterion;

/// criterion's options that take a value: the word after one of them is not a filter.
const OPTIONS_WITH_VALUE: [&str; 20] = [
    "-b",
    "-c",
    "-s",
    "--baseline",
    "--baseline-lenient",
    "--color",
    "--colour",
    "--confidence-level",
    "--format",
    "--load-baseline",
    "--measurement-time",
    "--noise-threshold",
    "--nresamples",
    "--output-format",
    "--plotting-backend",
    "--profile-time",
    "--sample-size",
    "--save-baseline",
    "--significance-level",
    "--warm-up-time",
];

/// Runs `groups` with `samples` samples for each benchmark, unless the command line asks for another number.
pub(crate) fn run(samples: usize, groups: impl FnOnce(&mut Criterion)) {
    rewrite_filters(str::to_owned);
    let mut criterion = configured(samples);
    groups(&mut criterion);
    criterion.final_summary();
}

pub(crate) fn configured(samples: usize) -> Criterion {
    Criterion::default()
        .warm_up_time(Duration::from_millis(500))
        .measurement_time(Duration::from_secs(3))
        .sample_size(samples)
        // With the default of 100,000, analysis and plots take longer than the measurement.
        .nresamples(5_000)
        .configure_from_args()
}

/// The options with their values, and the filters.
pub(crate) fn arguments() -> (Vec<OsString>, Vec<OsString>) {
    let (mut options, mut filters) = (Vec::<OsString>::new(), Vec::new());
    let mut arguments = env::args_os().skip(1);
    while let Some(argument) = arguments.next() {
        if OPTIONS_WITH_VALUE.iter().any(|option| argument == *option) {
            options.push(argument);
            options.extend(arguments.next());
        } else if argument.as_encoded_bytes().starts_with(b"-") {
            options.push(argument);
        } else {
            filters.push(argument);
        }
    }
    (options, filters)
}

/// Rewrites each filter, and turns `floor log` into `floor|log`. criterion takes only one filter, and reads the command line itself, so
/// the program replaces itself with one that has the new arguments.
pub(crate) fn rewrite_filters(rewrite: fn(&str) -> String) {
    let (options, given) = arguments();
    let rewritten =
        |filter: &OsString| filter.to_str().map_or_else(|| filter.clone(), |text| rewrite(text).into());
    let filters: Vec<_> = given.iter().map(rewritten).collect();
    if filters.len() < 2 && filters == given {
        return;
    }
    if filters.len() > 1 && options.iter().any(|option| option == "--exact") {
        eprintln!("error: --exact takes one name. Leave it out to select benchmarks with several filters");
        process::exit(2);
    }
    let error = match env::current_exe() {
        Ok(program) => Command::new(program).arg(filters.join(OsStr::new("|"))).args(options).exec(),
        Err(error) => error,
    };
    eprintln!(
        "error: cannot restart with the filters rewritten: {error}. Give them as one, such as 'floor|log'"
    );
    process::exit(1);
}
