//! The examples are those of the first release. `cargo test` runs `counter` and `lock` itself (see `Cargo.toml`).

use std::path::Path;
use std::process::Command;

use crate::support::stdout_of;

/// If this fails, undo the change to the example, and make the library work with it as it was.
#[test]
fn the_examples_are_unchanged() {
    let examples: [&[u8]; 3] = [
        include_bytes!("../examples/bank.rs"),
        include_bytes!("../examples/counter.rs"),
        include_bytes!("../examples/lock.rs"),
    ];
    assert_eq!(examples.map(crc32c::crc32c), [0xaf53_1f91, 0x4947_9bf9, 0xf46e_c3d1]);
}

#[test]
fn the_banks_total_never_changes_while_servers_are_killed() {
    let bank = Path::new(env!("CARGO_BIN_EXE_cluster")).with_file_name("examples").join("bank");
    assert!(bank.exists(), "`cargo build -p cluster --example bank` builds {}", bank.display());
    assert_eq!(stdout_of(&mut Command::new(bank)).matches("the total is 8000").count(), 4);
}
