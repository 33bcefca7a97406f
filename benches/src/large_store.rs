//! What a store's size costs: the same work on stores of several sizes, one after the other in one run.

mod process;
mod trial;

use std::env;
use std::path::PathBuf;

use clap::Args;
use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use leasehold_node::exit::{Exit, Failure};
use leasehold_testbed::testbed::BenchDirectory;

use trial::{Figures, Trial};

const ABOUT_THE_ROWS: &str = "\
For each size, new servers are filled. Then one client writes 100 times a second, and another overwrites one key with large values,
until the leader has taken three snapshots. One follower is down meanwhile, so that it has to fetch one. Then the store is exported.
Elections, the pause and the protocol's time are of all that. The protocol's time is the most processor time that a server's thread
used between two of the first client's answers, so it includes the ordinary work. Last, the export is imported into new servers,
and 256 clients update random keys there with values of 256 bytes.";

#[derive(Args, Debug)]
#[command(after_help = ABOUT_THE_ROWS)]
pub(crate) struct Arguments {
    /// The sizes of the store, in keys
    #[arg(long, value_name = "N,...", value_delimiter = ',', default_value = "1000,1000000", value_parser = clap::value_parser!(u64).range(1..))]
    keys: Vec<u64>,
    /// The length of each value
    #[arg(long, value_name = "BYTES", default_value_t = 100, value_parser = clap::value_parser!(u32).range(..=500_000))]
    value_bytes: u32,
    /// How many servers there are; with fewer than three, none fetches a snapshot
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    servers: u8,
    /// The `leasehold` executable to measure (default: the one beside this program)
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let beside = || Some(env::current_exe().ok()?.with_file_name("leasehold"));
    let program = arguments.program.clone().or_else(beside).filter(|program| program.is_file());
    let program = program.ok_or_else(|| {
        Failure::usage(
            "there is no `leasehold` to measure: run `cargo build --release`, or name one with --program",
        )
    })?;
    let directory = BenchDirectory::choose(&env::temp_dir())?;
    directory.notice.iter().for_each(|notice| eprintln!("{notice}"));
    let mut columns = Vec::new();
    for &keys in &arguments.keys {
        eprintln!("{keys} keys");
        let (value_bytes, servers) = (arguments.value_bytes as usize, arguments.servers);
        columns
            .push(Trial { keys, value_bytes, servers, program: &program, directory: &directory.path }.run()?);
    }
    println!("{}", table(&columns));
    Ok(Exit::Done)
}

fn table(columns: &[Figures]) -> Table {
    let mut table = Table::new();
    table.load_style(NOTHING);
    let mut row = |name: &str, cell: &dyn Fn(&Figures) -> String| {
        table.add_row([name.to_owned()].into_iter().chain(columns.iter().map(cell)));
    };
    let millis = |time: std::time::Duration| format!("{:.1}", time.as_secs_f64() * 1e3);
    row("keys", &|it| it.keys.to_string());
    row("keys and values, MB", &|it| format!("{:.1}", it.data_bytes / 1e6));
    row("elections", &|it| it.elections.to_string());
    row("longest pause, ms", &|it| millis(it.pause));
    row("protocol's time in one pause, ms", &|it| millis(it.protocol_time));
    row("peak memory, MB", &|it| format!("{:.0}", it.peak_bytes / 1e6));
    row("  over keys and values", &|it| format!("{:.1}", it.peak_bytes / it.data_bytes));
    row("disk bytes for a byte written", &|it| format!("{:.2}", it.disk_traffic));
    row("export, s", &|it| format!("{:.2}", it.export.as_secs_f64()));
    row("import, s", &|it| format!("{:.2}", it.import.as_secs_f64()));
    row("updates/s", &|it| format!("{:.0}", it.updates_per_second));
    row("  over the first size's", &|column| {
        format!("{:.2}", column.updates_per_second / columns[0].updates_per_second)
    });
    row("  p99.9, ms", &|it| millis(it.tail));
    table.column_iter_mut().skip(1).for_each(|column| column.set_cell_alignment(CellAlignment::Right));
    table
}
