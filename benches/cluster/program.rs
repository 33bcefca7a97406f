//! The `leasehold` executable that the servers run. Cargo does not build another package's executable for a bench, so the bench
//! asks it to.

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use leasehold::exit::Failure;
use serde_json::Value;

/// Names an executable to measure instead of this checkout's, such as an earlier release.
const VARIABLE: &str = "LEASEHOLD_BENCH_PROGRAM";

/// The executable's path. The first call builds it, unless the user named one.
pub(crate) fn path() -> Result<&'static Path, Failure> {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    if let Some(path) = PATH.get() {
        return Ok(path);
    }
    let path = match env::var_os(VARIABLE).filter(|named| !named.is_empty()).map(PathBuf::from) {
        Some(named) => named.canonicalize().map_err(|error| {
            let named = named.display();
            Failure::usage(format!(
                "{VARIABLE} names {named}: {error}. Give the absolute path of a `leasehold` executable"
            ))
        })?,
        None => build().map_err(|cause| {
            Failure::runtime(format!(
                "cannot build `leasehold`: {cause}. Build it, and put its path in {VARIABLE}"
            ))
        })?,
    };
    Ok(PATH.get_or_init(|| path))
}

/// Builds the executable in this bench's own profile and target directory.
fn build() -> Result<PathBuf, String> {
    // A bench is TARGET/PROFILE/deps/NAME.
    let bench = env::current_exe().map_err(|error| error.to_string())?;
    let built = bench.ancestors().nth(2).and_then(|built| built.parent().zip(built.file_name()));
    let (target, profile) = built.ok_or("this bench is not in cargo's target directory")?;
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args([
        "build",
        "--package=leasehold",
        "--bin=leasehold",
        "--message-format=json-render-diagnostics",
    ]);
    cargo.arg("--profile").arg(if profile == "debug" { "dev".as_ref() } else { profile });
    cargo.arg("--target-dir").arg(target).current_dir(env!("CARGO_MANIFEST_DIR"));
    // Cargo sets these for the bench. The build script of `ring` watches them, and would have everything rebuilt each time.
    for (name, _) in env::vars_os() {
        if name
            .to_str()
            .is_some_and(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_"))
        {
            cargo.env_remove(name);
        }
    }
    eprintln!("\nBuilding `leasehold` for the servers");
    let output = cargo.stderr(Stdio::inherit()).output().map_err(|error| format!("cargo: {error}"))?;
    if !output.status.success() {
        return Err(format!("cargo ended with {}", output.status));
    }
    let mut messages =
        serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>().map_while(Result::ok);
    let executable = messages.find_map(|message| message["executable"].as_str().map(PathBuf::from));
    executable.ok_or_else(|| "cargo named no executable".into())
}
