//! Injects faults into clusters of real processes, measures the outages, and checks that the responses are consistent.
//!
//! `ci/cluster/torture.sh` runs it as root in a private network. It follows the recipes in `recipes.rs`, one per try. With
//! `--minutes`, one cluster must survive a storm of all the faults in `storm/faults.rs`.

mod buffers;
mod net;
mod platform;
mod recipes;
mod report;
mod servers;
mod storm;

use std::error::Error;
use std::path::PathBuf;
use std::process::{ExitCode, exit};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::{Parser, ValueEnum};
use leasehold_node::exit::Exit;
use leasehold_testbed::load::{self, Load};

use recipes::{Clients, Lease, RECIPES, Recipe, Scene};
use report::Row;
use servers::Servers;
use storm::{Kind, Storm};

/// How long a new cluster may take to answer all clients.
const FIRST_ANSWER_TIMEOUT: Duration = Duration::from_secs(20);
/// How long clients are served before anything happens.
const WARM_UP: Duration = Duration::from_secs(1);
/// Effectively unlimited: the load is stopped when everything else has finished.
const LOAD_MAX: Duration = Duration::from_secs(1_000_000);
const KEYS: u64 = 100;

#[derive(Parser, Debug)]
#[command(about = "Inject faults into clusters and measure the outages")]
struct Arguments {
    /// The `leasehold` binary to test
    #[arg(long, value_name = "FILE")]
    program: PathBuf,
    /// Number of tries per case
    #[arg(long, default_value_t = 2, value_name = "N", value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..))]
    tries: usize,
    /// Run a storm of random faults for this many minutes, instead of the recipes
    #[arg(long, value_name = "N", conflicts_with_all = ["tries", "only"], value_parser = minutes)]
    minutes: Option<f64>,
    /// Faults to inject in the storm (default: all)
    #[arg(long, value_name = "NAME,…", value_delimiter = ',', requires = "minutes")]
    faults: Vec<Kind>,
    /// Number of servers (default: both 3 and 5; 5 in a storm)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(3..=15))]
    servers: Option<u8>,
    /// Number of groups in a storm. With several, money transfers and key moves run across them, while the program's own commands
    /// add and remove groups, export and watch
    #[arg(long, default_value_t = 1, value_name = "N", requires = "minutes", value_parser = clap::value_parser!(u16).range(1..=32))]
    groups: u16,
    /// Fill the store with so many keys before a storm, and check at its end that none is lost
    #[arg(long, default_value_t = 0, value_name = "N", requires = "minutes", value_parser = clap::value_parser!(u32).range(..=20_000_000))]
    keys: u32,
    /// Run only this recipe
    #[arg(long, value_name = "NAME", value_parser = RECIPES.iter().map(|recipe| recipe.name).collect::<Vec<_>>())]
    only: Option<String>,
    /// Random seed for the workload and the storm; it does not control which datagrams are lost
    #[arg(long, default_value_t = 1, value_name = "N")]
    seed: u64,
    /// Directory for the logs of failed runs
    #[arg(long, value_name = "DIR")]
    logs: PathBuf,
    /// Print one JSON object instead of a table
    #[arg(long)]
    json: bool,
}

fn minutes(text: &str) -> Result<f64, String> {
    let minutes = text.parse().ok().filter(|minutes| (0.1..=10_000.0).contains(minutes));
    minutes.ok_or("a number from 0.1 to 10000 is needed".into())
}

/// A recipe under some conditions.
#[derive(Clone, Copy)]
struct Case {
    recipe: &'static Recipe,
    servers: u8,
    clients: Clients,
    loss: u32,
    lease: Lease,
}

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let arguments = Arguments::parse();
    // This is the first process of the namespaces that all children run in, so they exit with it.
    ctrlc::set_handler(|| exit(Exit::Interrupted as i32))?;
    if let Some(minutes) = arguments.minutes {
        return storm(arguments, minutes);
    }
    let sizes = arguments.servers.map_or(vec![3, 5], |servers| vec![servers]);
    let cases: Vec<_> = sizes.iter().flat_map(|&servers| cases(&arguments, servers)).collect();
    let servers = cases.iter().map(|case| case.servers).max();
    let servers = servers.ok_or("nothing can be tried: some recipes need more servers")?;
    net::build(servers)?;
    let mut rows = Vec::new();
    for case in cases {
        let mut row = Row::new(case);
        for number in 0..arguments.tries {
            let tried = attempt(&arguments, case, number);
            eprintln!("{row}, try {number}: {}", report::told(&tried));
            row.add(&tried);
        }
        rows.push(row);
    }
    report::print(&rows, arguments.json)?;
    Ok(if rows.iter().all(Row::passes) { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn storm(arguments: Arguments, minutes: f64) -> Result<ExitCode, Box<dyn Error>> {
    let Arguments { program, servers, groups, keys, seed, faults, logs, json, .. } = arguments;
    let kinds = if faults.is_empty() { Kind::value_variants().to_vec() } else { faults };
    let storm = Storm { program, servers: servers.unwrap_or(5), groups, keys, minutes, seed, kinds, logs };
    net::build(storm.servers)?;
    let report = storm.run()?;
    report.print(json)?;
    Ok(if report.passes() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Every selected recipe that suits the cluster size, under each of its conditions.
fn cases(arguments: &Arguments, servers: u8) -> Vec<Case> {
    let is_chosen = |recipe: &&Recipe| {
        servers >= recipe.servers_min && arguments.only.as_deref().is_none_or(|name| name == recipe.name)
    };
    let mut cases = Vec::new();
    for recipe in RECIPES.iter().filter(is_chosen) {
        for &clients in recipe.clients {
            for &loss in recipe.losses {
                let case = |&lease| Case { recipe, servers, clients, loss, lease };
                cases.extend(recipe.leases.iter().map(case));
            }
        }
    }
    cases
}

/// Tortures one cluster. Returns the longest time without a response after the fault.
fn attempt(arguments: &Arguments, case: Case, number: usize) -> Result<Duration, Box<dyn Error>> {
    let settings = if case.lease == Lease::Off { "lease_ms = 0\n" } else { "" };
    let mut scene = Scene {
        servers: Servers::start(&arguments.program, case.servers, |_| settings.into(), None)?,
        program: &arguments.program,
        loss: case.loss,
        number,
    };
    let tried = watch(&mut scene, case, arguments.seed + number as u64);
    if !matches!(&tried, Ok(silence) if *silence <= case.recipe.budget) {
        let directory = format!("{}-{number}", Row::new(case).file_name());
        scene.servers.save_logs(&arguments.logs.join(directory))?;
    }
    tried
}

fn watch(scene: &mut Scene<'_>, case: Case, seed: u64) -> Result<Duration, Box<dyn Error>> {
    let load = Load {
        clients: case.clients.count,
        value_bytes: case.clients.writes.unwrap_or(0),
        read_share: if case.clients.writes.is_some() { 0.0 } else { 1.0 },
        keys: KEYS,
        duration: LOAD_MAX,
        seed,
        trace: true,
        ..Load::default()
    };
    let destination = scene.servers.destination.clone();
    let (over, mut failed_at) = (AtomicBool::new(false), Err("the load has not begun".into()));
    let measured = load::run(&destination, &load, FIRST_ANSWER_TIMEOUT, &over, || {
        failed_at = torture(scene, case.recipe);
        over.store(true, Ordering::Relaxed);
    })?;
    let failed_at = failed_at?;
    if !measured.trace.iter().any(|operation| operation.meant + operation.latency < failed_at) {
        return Err("no client got a response before the fault either".into());
    }
    Ok(measured.longest_pause(failed_at))
}

/// Follows a recipe under load. Returns the time of the fault, relative to this call.
fn torture(scene: &mut Scene<'_>, recipe: &Recipe) -> Result<Duration, Box<dyn Error>> {
    let begun = Instant::now();
    sleep(WARM_UP);
    (recipe.setup)(scene)?;
    let failed_at = begun.elapsed();
    (recipe.fault)(scene)?;
    sleep(recipe.watched);
    scene.servers.mend_network()?;
    Ok(failed_at)
}
