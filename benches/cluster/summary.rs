//! The table at the end of a run. Its figures are those that criterion has saved.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};
use std::{env, fs};

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use serde_json::Value;

/// Prints the rows that were measured since `begun`, if any. Standard output is criterion's, which a program may be reading.
pub(crate) fn print(begun: SystemTime, has_all_rows: bool) {
    let home = criterion_home();
    let directories = children(&home.join("cluster")).flat_map(|name| children(&name));
    let mut rows: Vec<_> = directories.filter_map(|directory| row(&directory.join("new"), begun)).collect();
    if rows.is_empty() {
        return;
    }
    rows.sort();
    let mut table = Table::new();
    table.load_style(NOTHING).set_header(["row", "mean time", "operations a second"]);
    table.add_rows(rows.into_iter().map(|(_, cells)| cells));
    table.column_iter_mut().skip(1).for_each(|column| column.set_cell_alignment(CellAlignment::Right));
    eprintln!("{}\n", table.trim_fmt());
    let report = home.join("report/index.html");
    if modified_since(&report, begun).is_some() {
        eprintln!("criterion's report: {}", report.display());
    }
    if !has_all_rows {
        eprintln!("These servers encrypt. For all setups and rows: cargo bench -p cluster-bench -- cluster");
    }
}

/// When a row was saved, and its cells.
fn row(directory: &Path, begun: SystemTime) -> Option<(SystemTime, [String; 3])> {
    let saved = modified_since(&directory.join("estimates.json"), begun)?;
    let read = |name: &str| serde_json::from_slice::<Value>(&fs::read(directory.join(name)).ok()?).ok();
    let (benchmark, estimates) = (read("benchmark.json")?, read("estimates.json")?);
    let name = benchmark["full_id"].as_str()?.trim_start_matches("cluster/").to_owned();
    let seconds = estimates["mean"]["point_estimate"].as_f64()? / 1e9;
    let rate = benchmark["throughput"]["Elements"].as_f64().map(|count| format!("{:.0}", count / seconds));
    Some((saved, [name, format!("{:.1?}", Duration::from_secs_f64(seconds)), rate.unwrap_or_default()]))
}

fn modified_since(file: &Path, begun: SystemTime) -> Option<SystemTime> {
    fs::metadata(file).ok()?.modified().ok().filter(|&modified| modified >= begun)
}

fn children(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// criterion does not tell where it writes, so this function looks in the same places.
fn criterion_home() -> PathBuf {
    let ask_cargo = || {
        let cargo = Command::new(env::var_os("CARGO")?)
            .args(["metadata", "--no-deps", "--format-version=1"])
            .output();
        Some(serde_json::from_slice::<Value>(&cargo.ok()?.stdout).ok()?["target_directory"].as_str()?.into())
    };
    let target =
        || PathBuf::from(env::var_os("CARGO_TARGET_DIR").or_else(ask_cargo).unwrap_or("target".into()));
    env::var_os("CRITERION_HOME").map_or_else(|| target().join("criterion"), PathBuf::from)
}
