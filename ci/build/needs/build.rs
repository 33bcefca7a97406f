//! Looks for the programs on the PATH, and tells cargo when to look again. The tests are then compiled again too.

use std::env;
use std::path::PathBuf;

/// The programs that a test may name.
const PROGRAMS: [&str; 4] = ["z3", "cvc5", "node", "redis-server"];

fn main() {
    println!("cargo::rerun-if-env-changed=PATH");
    // Cargo would rebuild every time for a directory that does not exist. A relative one means another directory in each package.
    let path = env::var_os("PATH").unwrap_or_default();
    let directories: Vec<_> = env::split_paths(&path).filter(|it| it.is_absolute() && it.is_dir()).collect();
    let mut missing = Vec::new();
    for program in PROGRAMS {
        let name = format!("{program}{}", env::consts::EXE_SUFFIX);
        match directories.iter().map(|directory| directory.join(&name)).find(|file| file.is_file()) {
            Some(file) => watch(&[file]),
            None => missing.push(program),
        }
    }
    // Only while a program is missing, because the installation of any other also changes a directory.
    if !missing.is_empty() {
        watch(&directories);
    }
    println!("cargo::rustc-env=PROGRAMS={}", PROGRAMS.join(" "));
    println!("cargo::rustc-env=MISSING={}", missing.join(" "));
}

fn watch(paths: &[PathBuf]) {
    for path in paths {
        println!("cargo::rerun-if-changed={}", path.display());
    }
}
