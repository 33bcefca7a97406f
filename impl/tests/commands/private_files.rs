//! No other user of a computer can read a store's data.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use crate::support::{Cluster, put, wait_until};

fn mode(path: &Path) -> u32 {
    path.metadata().unwrap().mode() & 0o7777
}

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

fn files(directory: &Path) -> Vec<PathBuf> {
    directory.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect()
}

fn assert_private(directory: &Path) {
    assert_eq!(mode(directory), 0o700, "{}", directory.display());
    files(directory).iter().for_each(|file| assert_eq!(mode(file), 0o600, "{}", file.display()));
}

#[test]
fn a_servers_files_are_private_and_a_start_restricts_those_of_an_earlier_release() {
    let mut cluster = Cluster::of(1).settings("snapshot_slots = 5\ntrace = \"trace\"\n").start();
    let (client, data, trace) = (cluster.client(), cluster.data(0), cluster.directory().join("trace"));
    (0..20).for_each(|index| put(&client, index));
    wait_until("there is a snapshot", || {
        files(&data).iter().any(|it| it.extension() == Some("snapshot".as_ref()))
    });
    cluster.stop(0);
    assert_private(&data);
    assert_private(&trace);

    let lost = data.with_extension("lost-2");
    fs::create_dir(&lost).unwrap();
    fs::copy(cluster.segment(0), lost.join("00000001.log")).unwrap();
    for directory in [&data, &trace, &lost] {
        set_mode(directory, 0o755);
        files(directory).iter().for_each(|file| set_mode(file, 0o644));
    }
    set_mode(cluster.directory(), 0o755);
    cluster.launch(0);
    put(&client, 20);
    cluster.stop(0);
    [&data, &trace, &lost].into_iter().for_each(|directory| assert_private(directory));
    assert_eq!(mode(cluster.directory()), 0o755, "a parent is not the server's");
}

#[test]
fn an_export_is_private_unless_its_file_was_opened_to_just_a_group() {
    let cluster = Cluster::of(1).start();
    put(&cluster.client(), 0);
    let path = cluster.directory().join("export");
    for (before, after) in [(0o644, 0o600), (0o640, 0o640)] {
        for is_redirected in [true, false] {
            let (file, mut command) = (File::create(&path).unwrap(), cluster.leasehold("kv export"));
            set_mode(&path, before);
            let command = if is_redirected { command.stdout(file) } else { command.arg("--to").arg(&path) };
            assert!(command.status().unwrap().success());
            assert_eq!(mode(&path), after, "{command:?}");
        }
    }
}
