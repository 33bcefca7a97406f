//! Stops a build for another system than Linux and macOS with one sentence. Elsewhere the code may compile, and yet a clock or a sync
//! may mean something else. Every package of the cluster depends on this one.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let system = std::env::var("CARGO_CFG_TARGET_OS").expect("cargo names the target's system");
    if system != "linux" && system != "macos" {
        println!(
            "cargo::error=the cluster builds only for Linux and macOS, not for {system}, because it must know which clock counts sleep \
             and which sync reaches the drive; `cargo run -p model -- check` and `cargo test -p spec -p model` do not need it"
        );
    }
}
