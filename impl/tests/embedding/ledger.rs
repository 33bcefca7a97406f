//! The example `ledger`, whose state is in a database, as processes that are killed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use leasehold::merged;
use leasehold_engine::support::rng::Rng;
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};

use crate::embedding::examples::program;
use crate::support::{Cluster, Run, Running, SetOnDrop, wait_until};

const CLIENTS: usize = 4;

struct Ledgers {
    /// First, so that they end before their directory is removed.
    processes: BTreeMap<u8, Running>,
    cluster: Cluster,
}

impl Ledgers {
    fn start(cluster: Cluster) -> Self {
        let mut ledgers = Self { processes: BTreeMap::new(), cluster };
        ledgers.cluster.configs().iter().for_each(|config| ledgers.launch(config.server));
        ledgers
    }

    fn launch(&mut self, server: u8) {
        let log = File::options().create(true).append(true).open(self.cluster.log_path(server)).unwrap();
        let mut command = Command::new(program("ledger"));
        command.arg("serve").arg(self.cluster.config_path(server));
        let started = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(log).spawn();
        self.processes
            .insert(server, Running(started.expect("`cargo build -p leasehold --examples` builds it")));
    }

    /// Sends SIGKILL to all of these at once. Each must answer before, so that a restart hides no halt.
    fn kill(&mut self, servers: &[u8]) {
        for &server in servers {
            wait_until("the server answers", || self.cluster.status(server).is_some());
        }
        servers.iter().for_each(|server| self.processes.get_mut(server).unwrap().0.kill().unwrap());
        self.processes.retain(|server, _| !servers.contains(server));
    }

    fn ask(&mut self, server: u8, line: &str) -> String {
        let (process, mut answer) = (&mut self.processes.get_mut(&server).unwrap().0, String::new());
        writeln!(process.stdin.as_mut().unwrap(), "{line}").unwrap();
        BufReader::new(process.stdout.as_mut().unwrap()).read_line(&mut answer).unwrap();
        answer.trim_end().into()
    }

    /// What the database of a stopped server holds.
    fn entries(&self, server: u8) -> Vec<String> {
        let database = Database::open(self.cluster.data(server).join("ledger.redb")).unwrap();
        let table = database.begin_read().unwrap().open_table(TableDefinition::<u64, &[u8]>::new("entries"));
        table
            .unwrap()
            .iter()
            .unwrap()
            .map(|row| String::from_utf8_lossy(row.unwrap().1.value()).into())
            .collect()
    }

    /// The slot of a server's database before and after each restore.
    fn restores(&self, server: u8) -> Vec<(u64, u64)> {
        let said = self.cluster.said(server);
        let slots =
            said.lines().filter_map(|line| line.split_once("restored from slot ")?.1.split_once(" to "));
        slots.map(|(before, after)| (before.parse().unwrap(), after.parse().unwrap())).collect()
    }
}

impl Drop for Ledgers {
    fn drop(&mut self) {
        for config in self.cluster.configs().iter().filter(|_| thread::panicking()) {
            eprintln!(
                "server {}: {:?}",
                config.server,
                fs::read_to_string(self.cluster.log_path(config.server))
            );
        }
    }
}

/// The ledger books whatever it is given, so a replayed update would be there twice.
fn assert_once_through_kills(groups: u16, kills: u64) {
    let mut ledgers = Ledgers::start(Cluster::of(3).groups(groups).settings("snapshot_slots = 40").prepare());
    // Each entry that was sent, with its number if the client was told.
    let (sent, is_over) = (&Mutex::new(BTreeMap::<String, Option<usize>>::new()), &AtomicBool::new(false));
    let await_more = |more: u64| {
        let acknowledged = || sent.lock().unwrap().values().flatten().count() as u64;
        let goal = acknowledged() + more;
        wait_until("more updates are acknowledged", || acknowledged() >= goal);
    };
    thread::scope(|scope| {
        let _end = SetOnDrop(is_over);
        for name in 0..CLIENTS {
            let client = ledgers.cluster.client();
            let merged = (groups > 1).then(|| merged::Client::over(&client).unwrap());
            scope.spawn(move || {
                for entry in
                    (0..).take_while(|_| !is_over.load(Ordering::Relaxed)).map(|it| format!("{name}.{it}"))
                {
                    let applied = match &merged {
                        Some(merged) => merged.propose(&*entry).wait().ok(),
                        None => Some(client.propose(&entry).wait().unwrap()),
                    };
                    let number =
                        applied.map(|(_, it)| String::from_utf8(it).unwrap().parse::<usize>().unwrap());
                    sent.lock().unwrap().insert(entry, number);
                }
            });
        }
        let mut rng = Rng::seeded(kills);
        for kill in 0..kills {
            await_more(20 + rng.below(40));
            let leader = ledgers.cluster.leader();
            let victims = match kill % 4 {
                1 => vec![(leader + 1) % 3],
                2 => vec![0, 1, 2],
                _ => vec![leader],
            };
            ledgers.kill(&victims);
            if victims.len() == 1 {
                await_more(rng.below(120));
            }
            victims.iter().for_each(|&server| ledgers.launch(server));
        }
        await_more(150); // The servers compare their results once more.
    });

    // A server answers its own update once it has applied all before.
    let counts = [0, 1, 2].map(|server| ledgers.ask(server, "last").parse::<usize>().unwrap() - 1);
    ledgers.kill(&[0, 1, 2]);
    let (sent, entries) = (sent.lock().unwrap(), &ledgers.entries(0)[..counts[0]]);
    assert_eq!(entries.iter().collect::<BTreeSet<_>>().len(), entries.len(), "an update was applied twice");
    assert!(entries.iter().all(|entry| sent.contains_key(entry)));
    assert!(sent.iter().all(|(entry, number)| number.is_none_or(|number| entries[number - 1] == *entry)));
    for server in 0..3 {
        assert!(ledgers.entries(server).starts_with(entries), "server {server} differs");
        let restores = ledgers.restores(server);
        assert!(restores.iter().all(|(before, after)| before < after), "a needless restore: {restores:?}");
        println!("server {server}: {} restores", restores.len());
    }
    let answered = sent.values().flatten().count();
    println!("{kills} kills: {} updates sent, {answered} answered, {} applied", sent.len(), entries.len());
}

#[needs::long]
#[test]
fn every_update_is_applied_once_through_kills() {
    assert_once_through_kills(1, 3);
}

#[needs::long]
#[test]
fn every_update_is_applied_once_through_kills_with_several_leaders() {
    assert_once_through_kills(3, 3);
}

#[test]
#[ignore = "takes minutes"]
fn every_update_is_applied_once_through_a_hundred_kills() {
    assert_once_through_kills(1, 100);
}

#[test]
#[ignore = "takes minutes"]
fn every_update_is_applied_once_through_a_hundred_kills_with_several_leaders() {
    assert_once_through_kills(3, 100);
}

#[test]
fn a_database_comes_back_from_a_backup_and_from_a_surviving_disk() {
    for groups in [1, 2] {
        let mut old = Ledgers::start(Cluster::of(1).groups(groups).prepare());
        let [taken, salvaged] = ["taken", "salvaged"].map(|name| old.cluster.directory().join(name));
        assert_eq!(old.ask(0, "before"), "1");
        assert_eq!(old.ask(0, &format!("back up {}", taken.display())), "done");
        assert_eq!(old.ask(0, "after"), "2");
        old.kill(&[0]);
        Command::new(program("ledger"))
            .arg("salvage")
            .args([&salvaged, &old.cluster.data(0)])
            .run()
            .assert_says(0, &[]);

        for (backup, kept) in [(taken, &["before"][..]), (salvaged, &["before", "after"])] {
            let cluster = Cluster::of(1).groups(groups).settings("cluster = 2").configure();
            Command::new(program("ledger"))
                .arg("restore")
                .args([cluster.config_path(0), backup])
                .run()
                .assert_says(0, &[]);
            // A database that is left over from the old cluster is replaced, although it may be ahead of the backup.
            fs::copy(old.cluster.data(0).join("ledger.redb"), cluster.data(0).join("ledger.redb")).unwrap();
            let mut new = Ledgers::start(cluster);
            new.ask(0, "new");
            new.kill(&[0]);
            new.launch(0);
            new.ask(0, "newer");
            new.kill(&[0]);
            assert_eq!(new.entries(0), [kept, &["new", "newer"]].concat());
            assert_eq!(new.restores(0).len(), 1);
        }
    }
}
