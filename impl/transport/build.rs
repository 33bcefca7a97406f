//! Stops a build for another system than Linux with one sentence, before the compiler lists every system call that is missing there.
//! Every package of the cluster depends on this one.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let system = std::env::var("CARGO_CFG_TARGET_OS").expect("cargo names the target's system");
    if system != "linux" {
        println!(
            "cargo::error=the cluster builds only for Linux, not for {system}, because its leases need Linux's CLOCK_BOOTTIME and its \
             sockets eventfd; `cargo run -p model -- check` and `cargo test -p spec -p model` do not need it"
        );
    }
}
