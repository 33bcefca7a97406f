//! A search that is interrupted or killed is no pass, and when it is resumed it ends as an undisturbed one does.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

use model::exit::Exit;

use super::processes::{
    MODEL, checkpoint_files, directory, latest_checkpoint, make_pipe, run, start, start_hosts, start_program,
    status_of, until,
};

/// The shortest interval. A search then has a hundred checkpoints however fast the machine is, and spends much of its time on them.
const ALWAYS: &str = "--checkpoint-every 0.000001";

/// Kills one process at a random moment, in each of three runs with other numbers of processes. `SEED` selects other victims
/// and moments.
fn assert_survives_three_kills(test: &str, scope: &str, every: &str) {
    let directory = directory(test);
    let saved = directory.join("saved");
    let undisturbed = run(&directory, &format!("check {scope} --json --processes 1")).with(Exit::Done, &[]);
    let check = format!("check {scope} --json --checkpoint saved");
    let seed: u64 = env::var("SEED").map_or(1, |seed| seed.parse().expect("SEED is a number"));
    println!("SEED={seed}");
    // Unlike a `RandomState`, this hasher has fixed keys.
    let mut hasher = DefaultHasher::new();
    let mut random = |below: u64| {
        seed.hash(&mut hasher);
        hasher.finish() % below
    };
    for (count, resume) in [(3, ""), (2, "--resume"), (4, "--resume")] {
        let (number, victim) =
            (latest_checkpoint(&saved) + 2 + random(6), usize::try_from(random(4)).unwrap() % count);
        let mut hosts = start_hosts(&directory, count, &format!("{check} {every} {resume}"));
        hosts[0].wait_for_checkpoint(&saved, number);
        std::thread::sleep(Duration::from_micros(random(20_000)));
        println!("process {victim} of {count} is killed after checkpoint {}", latest_checkpoint(&saved));
        drop(hosts.remove(victim));
        for host in hosts {
            let report = host
                .wait()
                .with(Exit::Incomplete, &[&format!("process {victim} ("), "is gone", "--resume"])
                .json();
            assert_eq!((&report["complete"], &report["ok"]), (&false.into(), &false.into()));
        }
    }
    let resumed = run(&directory, &format!("{check} --resume --processes 2")).with(Exit::Done, &[]);
    assert!(resumed.json()["scopes"][0]["resumed"].as_u64().unwrap() > 0);
    assert_eq!(resumed.result(), undisturbed.result());
    assert_eq!(fs::read_dir(&saved).unwrap().count(), 2, "only the last checkpoint is kept");
}

#[test]
fn a_search_that_is_killed_three_times_ends_as_an_undisturbed_one() {
    assert_survives_three_kills("killed", "compaction", ALWAYS);
}

#[test]
#[ignore = "it takes long: ci/model/distributed.sh"]
fn so_does_a_deep_scope() {
    assert_survives_three_kills("deep-killed", "five-forgotten", "--checkpoint-every 0.06");
}

#[test]
fn ctrl_c_writes_a_checkpoint_on_one_machine() {
    let directory = directory("interrupted");
    let check = "check deep-lease-crash --json --checkpoint saved --checkpoint-every 1000";
    let mut search = start(&directory, check);
    search.wait_for_checkpoint(&directory.join("saved"), 1);
    search.signal("INT");
    let stopped = search.wait().with(Exit::Incomplete, &["--resume"]).json();
    assert_eq!(latest_checkpoint(&directory.join("saved")), 2);
    let resumed = run(&directory, &format!("{check} --resume --max-memory 0.000001"))
        .with(Exit::Incomplete, &[])
        .json();
    assert_eq!(resumed["scopes"][0]["resumed"], stopped["scopes"][0]["distinct"]);
}

#[test]
fn machines_need_not_share_the_directory() {
    let directory = directory("apart");
    let undisturbed = run(&directory, "check unrest --json --processes 1").with(Exit::Done, &[]);
    let check = "check unrest --json --checkpoint saved-{}";
    for host in start_hosts(&directory, 2, &format!("{check} --max-memory 0.001")) {
        assert!(
            host.wait().with(Exit::Incomplete, &[]).json()["scopes"][0]["distinct"].as_u64().unwrap() > 1
        );
    }
    let missing = checkpoint_files(&directory.join("saved-1")).pop().unwrap();
    let missing = missing.file_name().unwrap().to_str().unwrap();
    run(&directory, "check unrest --checkpoint saved-0 --resume")
        .with(Exit::DamagedData, &["is incomplete", missing]);
    // A third machine joins, and the second time there is nothing left to do.
    for _ in 0..2 {
        for host in start_hosts(&directory, 3, &format!("{check} --resume")) {
            assert_eq!(host.wait().with(Exit::Done, &[]).result(), undisturbed.result());
        }
    }
}

#[test]
fn a_violation_is_traced_back_through_a_checkpoint() {
    let directory = directory("violated");
    let check = "check --variant thesis-grant-forgotten --json --checkpoint saved";
    let stopped =
        run(&directory, &format!("{check} --processes 3 --max-memory 0.0003")).with(Exit::Incomplete, &[]);
    assert!(stopped.json()["scopes"][0]["distinct"].as_u64().unwrap() > 1);
    run(&directory, &format!("{check} --resume --processes 2 --save run.json")).with(Exit::Violated, &[]);
    run(&directory, "replay run.json").with(Exit::Violated, &[]);
}

#[test]
#[ignore = "it waits for the time-out: ci/model/distributed.sh"]
fn a_process_that_falls_silent_stops_the_others() {
    let directory = directory("silent");
    let mut hosts = start_hosts(&directory, 3, "check deep-lease-crash --checkpoint saved");
    hosts[0].wait_for_checkpoint(&directory.join("saved"), 1);
    let stopped = hosts.remove(1);
    stopped.signal("STOP");
    for host in hosts {
        host.wait().with(Exit::Incomplete, &["process 1 (", "silent"]);
    }
}

#[test]
fn under_nohup_a_hangup_stops_no_process() {
    let directory = directory("nohup");
    let saved = directory.join("saved");
    std::os::unix::fs::symlink(MODEL, directory.join("model")).unwrap();
    let check = format!("./model check deep-lease-crash --processes 2 --checkpoint saved {ALWAYS}");
    let mut search = start_program("nohup".as_ref(), &directory, &check);
    search.wait_for_checkpoint(&saved, 1);
    search.signal("HUP");
    assert!(
        Command::new("sh").args(["-c", "kill -s HUP $0", &search.children()[0]]).status().unwrap().success()
    );
    search.wait_for_checkpoint(&saved, latest_checkpoint(&saved) + 10);
    assert!(!search.has_ended(), "SIGHUP has ended the search: {}", search.told());
}

#[test]
fn a_process_whose_disk_hangs_is_named_and_a_second_interrupt_ends_all() {
    let directory = directory("hung");
    let saved = directory.join("saved");
    let mut search =
        start(&directory, "check deep-lease-crash --processes 2 --checkpoint saved --checkpoint-every 1000");
    until("both have written a checkpoint", || checkpoint_files(&saved).len() == 2);
    // Opening a pipe waits for a reader.
    let next = checkpoint_files(&saved)[1].to_str().unwrap().replace("-000001-", "-000002-") + ".unfinished";
    make_pipe(next.as_ref());
    let child = search.children().remove(0);
    search.signal("INT");
    until("the wait is reported", || search.told().contains(" s for process 1 (") || search.has_ended());
    until("a further signal ends it", || {
        search.signal("INT");
        search.has_ended()
    });
    search.wait().with(Exit::Interrupted, &["process 0 has waited", "second Ctrl-C"]);
    until("the child has ended", || status_of(&child).is_empty() || status_of(&child).contains("zombie"));
}
