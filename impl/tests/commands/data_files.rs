//! What the commands make of a data directory whose files are missing, or may not be read.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use crate::support::{Cluster, PROGRAM, Run, edit_config, leasehold, put, wait_until};

/// A stopped cluster, and the files of server 0.
fn used() -> (Cluster, Vec<PathBuf>) {
    let mut cluster = Cluster::of(2).settings("snapshot_slots = 16").start();
    let (client, data) = (cluster.client(), cluster.data(0));
    (0..20).for_each(|index| put(&client, index));
    let files = || fs::read_dir(&data).unwrap().map(|entry| entry.unwrap().path());
    wait_until("there is a snapshot", || {
        files().any(|path| path.extension().is_some_and(|it| it == "snapshot"))
    });
    (0..2).for_each(|server| cluster.stop(server));
    (cluster, files().collect())
}

#[test]
fn init_refuses_whichever_file_remains_of_a_server_and_a_start_names_only_recover() {
    let (cluster, files) = used();
    let data = cluster.data(0);
    let mut remains: Vec<_> = files.into_iter().map(|path| (fs::read(&path).unwrap(), path)).collect();
    let others =
        ["trust", "groups", "settings.new", "00000003.spare", "0.unfinished", "00000001.log.1.gz", "lineage"];
    remains.extend(others.map(|name| (Vec::new(), data.join(name))));
    let run = |command| leasehold([command, "--config"]).arg(cluster.config_path(0)).run();
    let leave_only = |path: &PathBuf, bytes: &[u8]| {
        fs::remove_dir_all(&data)
            .and_then(|()| fs::create_dir(&data))
            .and_then(|()| fs::write(path, bytes))
            .unwrap();
    };
    for (bytes, path) in remains {
        leave_only(&path, &bytes);
        run("init").assert_says(1, &["leasehold recover", path.file_name().unwrap().to_str().unwrap()]);
        if path.extension().is_none_or(|it| it != "log") {
            let said = cluster.run_briefly(0).assert_says(22, &["leasehold recover"]).stderr;
            assert!(!said.contains("leasehold init"), "{said}");
            run("recover").assert_says(0, &[]);
        }
    }
    leave_only(&data.join("0.log"), b"the operator's own");
    cluster.run_briefly(0).assert_says(22, &["leasehold init"]);
    run("init").assert_says(0, &[]);
}

#[test]
fn a_missing_permission_for_any_file_is_neither_damage_nor_loss() {
    let (cluster, mut paths) = used();
    paths.push(cluster.data(0));
    // Root may read everything, and another user may not reach the program where it was built.
    let (user, program) =
        (rustix::process::geteuid().is_root().then_some(54_321), cluster.directory().join("program"));
    fs::hard_link(PROGRAM, &program)
        .unwrap_or_else(|_| _ = Command::new("cp").arg(PROGRAM).arg(&program).run());
    for path in paths.iter().chain(&[cluster.directory().into(), cluster.config_path(0)]) {
        chown(path, user, None).unwrap();
    }
    for path in paths.iter().filter(|path| path.extension().is_none_or(|it| it != "unfinished")) {
        fs::set_permissions(path, Permissions::from_mode(0o000)).unwrap();
        for (line, code) in [
            ("doctor 0", 1),
            ("node --until-stdin-closes --config 0.toml", 23),
            ("recover --config 0.toml", 23),
        ] {
            let mut command = Command::new(&program);
            user.map(|user| command.uid(user));
            command
                .args(line.split(' '))
                .current_dir(cluster.directory())
                .run()
                .assert_says(code, &["Permission denied", "chown"]);
        }
        fs::set_permissions(path, Permissions::from_mode(0o700)).unwrap();
    }
}

#[test]
fn init_warns_of_the_default_cluster_id_beyond_loopback() {
    for (id, address, is_warned) in
        [(1, "192.0.2.1:1", true), (7, "192.0.2.1:1", false), (1, "127.0.0.1:1", false)]
    {
        let cluster = Cluster::of(1).keys().configure();
        edit_config(&cluster.config_path(0), |file| {
            file.insert("cluster".into(), id.into());
            file.insert("servers".into(), vec![address].into());
        });
        let said =
            leasehold(["init", "--config"]).arg(cluster.config_path(0)).run().assert_says(0, &[]).stderr;
        assert_eq!(said.contains("`cluster` has its default"), is_warned, "{said}");
    }
}
