//! Nothing depends on the wall clock. libfaketime sets it for each server and leaves the monotonic clocks alone.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use leasehold_engine::support::rng::Rng;

use crate::support::{Cluster, assert_there, put, stdout_of};

/// libfaketime intercepts C library calls, so this build reads every clock through libc.
fn program_with_clocks_of_libc() -> PathBuf {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("wall-clock");
    let build =
        "build --locked --features rustix/use-libc --config profile.dev.package.leasehold.opt-level=0";
    stdout_of(Command::new(env!("CARGO")).args(build.split(' ')).arg("--target-dir").arg(&target));
    target.join("debug/leasehold")
}

/// Offsets a server's wall clock by `years`. Returns the file that holds the offset.
fn jump(cluster: &Cluster, server: u8, years: i64) -> PathBuf {
    let [new, file] = ["new", "time"].map(|extension| cluster.config_path(server).with_extension(extension));
    fs::write(&new, format!("{:+}\n", years * 365 * 86_400)).unwrap();
    fs::rename(new, &file).unwrap();
    file
}

#[test]
#[ignore = "needs libfaketime: ci/build/test.sh --slow"]
fn the_leader_stays_while_wall_clocks_jump_by_years() {
    let program = program_with_clocks_of_libc();
    let library = stdout_of(Command::new("faketime").args(["-m", "now", "printenv", "LD_PRELOAD"]));
    let mut cluster = Cluster::of(3).lease_ms(2000).prepare();
    let offsets = [(0, -20), (1, 25), (2, -5)];
    for (server, years) in offsets {
        let mut command = Command::new(&program);
        command
            .env("LD_PRELOAD", library.trim())
            .env("FAKETIME_TIMESTAMP_FILE", jump(&cluster, server, years));
        command.envs(
            ["FAKETIME_NO_CACHE", "FAKETIME_DONT_FAKE_MONOTONIC", "DONT_FAKE_MONOTONIC"]
                .map(|name| (name, "1")),
        );
        cluster.launch_by(server, command).unwrap();
    }
    let view = cluster.await_status(cluster.leader(), |_| true).view;
    let year_of = |date: String| date[..4].parse::<i64>().unwrap();
    let this_year = year_of(stdout_of(Command::new("date").arg("+%Y")));
    for (server, years) in offsets {
        let moved = year_of(cluster.said(server)) - this_year;
        assert!(
            moved.abs_diff(years) <= 1,
            "the clock of server {server} is off by {moved} years, not {years}"
        );
    }

    let (client, mut rng) = (cluster.client(), Rng::seeded(1));
    for (round, server) in (0..40).zip((0..3).cycle()) {
        jump(&cluster, server, rng.below(60).cast_signed() - 30);
        put(&client, round);
        assert_there(&client, round);
        sleep(Duration::from_millis(100)); // Two lease terms in total.
    }
    for server in 0..3 {
        let status = cluster.await_status(server, |_| true);
        assert_eq!((status.view, status.clocks_apart, status.boots), (view, vec![], 1));
    }
}
