//! One state machine behind three groups: the example `accounts`, as processes.

mod executors;

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use leasehold::merged::{Client, Execution};
use leasehold::{ErrorKind, Node, Store};

use crate::embedding::examples::program;
use crate::support::{Cluster, Run, Running, SetOnDrop, edit_config, leasehold, put, wait_for, wait_until};

struct Accounts {
    processes: BTreeMap<u8, Running>,
    cluster: Cluster,
}

impl Accounts {
    fn start(role: &str, spares: u8) -> Self {
        let cluster =
            Cluster::of(3).spares(spares).groups(3).keys().settings("snapshot_slots = 200\n").configure();
        (0..3 + spares).for_each(|server| cluster.init(server));
        let mut accounts = Self { processes: BTreeMap::new(), cluster };
        (0..3).for_each(|server| accounts.launch(server, role));
        accounts
    }

    fn command(&self, server: u8, role: &str) -> Command {
        let mut command = Command::new(program("accounts"));
        command.arg(role).arg(self.cluster.config_path(server));
        command
    }

    fn launch(&mut self, server: u8, role: &str) {
        let log = fs::File::create(self.cluster.log_path(server)).unwrap();
        let started =
            self.command(server, role).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(log).spawn();
        self.processes
            .insert(server, Running(started.expect("`cargo build -p leasehold --examples` builds it")));
    }

    fn ask(&mut self, server: u8, line: &str) -> u64 {
        let (process, mut answer) = (&mut self.processes.get_mut(&server).unwrap().0, String::new());
        writeln!(process.stdin.as_mut().unwrap(), "{line}").unwrap();
        BufReader::new(process.stdout.as_mut().unwrap()).read_line(&mut answer).unwrap();
        answer.trim().parse().unwrap_or_else(|_| panic!("{answer}{}", self.cluster.said(server)))
    }

    fn client(&self) -> Client {
        Client::over(&self.cluster.client()).unwrap()
    }

    fn impatient(&self) -> Client {
        Client::over(&self.cluster.client().with_timeout(Duration::from_millis(300))).unwrap()
    }

    fn leader(&self, group: u16) -> u8 {
        self.cluster.client().in_group(group).members().wait().unwrap().server.0
    }

    fn execution(&self, server: u8) -> Option<Execution> {
        let (client, address) = (self.client(), self.cluster.address(server));
        wait_for("that server answers", || {
            client.execution(address.into()).wait().ok().filter(|it| it.0 == address)
        })
        .1
    }

    fn change_members(&self, line: &str) {
        // It is refused while a server has not been heard lately.
        wait_until(line, || self.cluster.run(line).is_success());
    }
}

fn number(bytes: Vec<u8>) -> u64 {
    String::from_utf8(bytes).unwrap().parse().unwrap()
}

/// Deposits of one coin, and reads. Their history is linearizable if no two deposits return the same balance, no answer is behind one
/// that came before its request, and none counts a deposit that had not begun.
#[derive(Default)]
struct History {
    begun: AtomicU64,
    told: AtomicU64,
    balances: Mutex<BTreeSet<u64>>,
}

impl History {
    fn deposit_and_read(&self, client: &Client) {
        let mut least = self.told.load(SeqCst);
        self.begun.fetch_add(3, SeqCst);
        for deposit in [(); 3].map(|()| client.propose("deposit ann 1")) {
            match deposit.wait() {
                Ok((slot, balance)) => {
                    least = self.answered(number(balance), least + 1);
                    assert!(slot.0 == least && self.balances.lock().unwrap().insert(least));
                }
                Err(error) if error.may_be_applied() => {}
                Err(_) => _ = self.begun.fetch_sub(1, SeqCst),
            }
        }
        let least = self.told.load(SeqCst);
        self.answered(number(client.read("ann").wait().unwrap()), least);
    }

    fn answered(&self, balance: u64, least: u64) -> u64 {
        assert!((least..=self.begun.load(SeqCst)).contains(&balance), "{balance} after {least}");
        self.told.fetch_max(balance, SeqCst);
        balance
    }

    fn await_more(&self) {
        let before = self.told.load(SeqCst);
        wait_until("more deposits", || self.told.load(SeqCst) > before + 300);
    }
}

#[needs::long]
#[test]
fn all_copies_agree_and_the_history_is_linearizable_while_leaders_die_and_an_executor_is_wiped() {
    let (mut accounts, history, is_over) =
        (Accounts::start("execute", 0), &History::default(), &AtomicBool::new(false));
    std::thread::scope(|scope| {
        let _end = SetOnDrop(is_over);
        for client in [(); 4].map(|()| accounts.client()) {
            scope.spawn(move || {
                while !is_over.load(SeqCst) {
                    history.deposit_and_read(&client);
                }
            });
        }
        for group in 0..3 {
            history.await_more();
            let leader = accounts.leader(group);
            accounts.processes.remove(&leader);
            history.await_more();
            accounts.launch(leader, "execute");
        }
        // A deposit takes more than ten bytes, so the new disk cannot do without a shared snapshot.
        wait_until("trimming", || {
            accounts.execution(0).is_some_and(|it| it.retained_bytes < 10 * it.applied.0)
        });
        accounts.processes.remove(&1);
        fs::remove_dir_all(accounts.cluster.data(1)).unwrap();
        history.await_more();
        leasehold(["recover", "--config"]).arg(accounts.cluster.config_path(1)).run().assert_says(0, &[]);
        accounts.launch(1, "execute");
        history.await_more();
    });
    let balance = history.answered(accounts.ask(0, "balance ann"), history.told.load(SeqCst));
    assert_eq!([1, 2].map(|server| accounts.ask(server, "balance ann")), [balance; 2]);
    wait_until("the leaders are spread", || [0, 1, 2].map(|group| accounts.leader(group)) == [0, 1, 2]);

    accounts.processes.clear();
    (0..3).for_each(|server| accounts.launch(server, "execute"));
    assert_eq!(accounts.ask(1, "balance ann"), balance);
    assert_eq!(accounts.ask(1, "pay ann bob 7"), 7);
}

#[needs::long]
#[test]
fn servers_may_only_order_or_only_execute_and_a_new_executor_needs_no_other() {
    let mut accounts = Accounts::start("order", 2);
    let (client, impatient) = (accounts.client(), accounts.impatient());
    wait_until(
        "a read fails",
        || matches!(impatient.read("ann").wait(), Err(ref error) if error.kind() == ErrorKind::NoAnswer && error.to_string().contains("no executor")),
    );
    assert_eq!(accounts.execution(0), None);

    accounts.launch(3, "execute");
    accounts.change_members("members add 3 --learner");
    assert_eq!(accounts.ask(3, "balance ann"), 0);
    let deposits: Vec<_> = (0..1_000).map(|_| client.propose("deposit ann 1")).collect();
    assert!(deposits.into_iter().map(|it| number(it.wait().unwrap().1)).eq(1..=1_000));
    wait_until("trimming", || accounts.execution(3).is_some_and(|it| it.retained_bytes < 10_000));

    accounts.processes.remove(&3);
    accounts.launch(4, "execute");
    accounts.change_members("members add 4 --learner");
    assert_eq!(accounts.ask(4, "balance ann"), 1_000);
    assert_eq!(number(client.propose("pay ann bob 5").wait().unwrap().1), 5);
}

#[needs::long]
#[test]
fn a_client_with_a_short_timeout_leaves_an_executor_that_is_gone() {
    let mut accounts = Accounts::start("order", 2);
    let client = Client::over(&accounts.cluster.client().with_timeout(Duration::from_millis(140))).unwrap();
    for executor in [3, 4] {
        accounts.launch(executor, "execute");
        accounts.change_members(&format!("members add {executor} --learner"));
        wait_until("a read is answered", || client.read("ann").wait().is_ok());
        accounts.processes.remove(&executor);
    }
}

#[needs::long]
#[test]
fn while_a_group_has_no_majority_all_wait_and_say_for_which() {
    let mut accounts = Accounts::start("execute", 1);
    accounts.launch(3, "order");
    accounts.change_members("members add 3 --learner");
    accounts.change_members("members add 3 --group 1");
    assert_eq!(accounts.ask(0, "deposit ann 1"), 1);
    accounts.processes.retain(|&server, _| server < 2);

    let client = accounts.impatient();
    wait_until(
        "an update waits",
        || matches!(client.propose("").wait(), Err(ref error) if error.kind() == ErrorKind::ResultLost && error.to_string().contains("waits for group 1")),
    );
    wait_until("a read waits", || {
        let _ = client.propose("").wait();
        matches!(client.read("ann").wait(), Err(ref error) if error.kind() == ErrorKind::NoAnswer && error.to_string().contains("waits for group 1"))
    });
    wait_until("the verdict", || {
        accounts
            .cluster
            .run("status --timeout-ms 500")
            .said()
            .lines()
            .any(|line| line.contains("group 1") && line.contains("quorum"))
    });
    wait_until("an alarm", || accounts.cluster.said(0).contains("lacks the next entry of group 1"));

    accounts.launch(3, "order");
    assert_eq!(accounts.ask(0, "deposit ann 1"), 2);
    let is_refused = |server| accounts.cluster.said(server).contains("`merged::Client`");
    assert!(!(0..3).any(is_refused), "the commands are not taken for plain clients");
}

#[test]
fn a_plain_client_and_another_number_of_groups_are_refused_by_name() {
    let mut accounts = Accounts::start("execute", 0);
    let plain = accounts.cluster.client();
    assert_eq!(plain.propose("deposit ann 5").wait().unwrap_err().kind(), ErrorKind::Incompatible);
    for query in ["", "ann"] {
        assert_eq!(plain.read(query).wait().unwrap_err().kind(), ErrorKind::Incompatible);
    }
    assert_eq!(accounts.ask(0, "deposit ann 1"), 1);
    let leader = accounts.leader(0);
    accounts.processes.get_mut(&leader).unwrap().0.wait().unwrap();
    edit_config(&accounts.cluster.config_path(leader), |table| drop(table.insert("groups".into(), 2.into())));
    accounts.command(leader, "execute").run().assert_says(1, &["made with groups = 3", "has groups = 2"]);
}

#[test]
fn an_ordinary_cluster_and_its_data_are_not_taken_for_merged_ones() {
    let mut cluster = Cluster::of(1).in_process().start();
    put(&cluster.client(), 1);
    let client = Client::over(&cluster.client()).unwrap();
    assert_matches!(client.propose("u").wait(), Err(ref error) if error.kind() == ErrorKind::Incompatible);
    assert_matches!(client.propose(vec![0; 2 << 20]).wait(), Err(ref error) if error.kind() == ErrorKind::TooLong);
    cluster.stop(0);
    let mut config = cluster.config(0);
    for (groups, reason) in [(1, "does not merge its groups"), (0, "configure 1 to 64")] {
        config.groups = groups;
        let refused = Node::start_merged(&config, Store::default(), |_| {}).unwrap_err();
        assert!(refused.kind() == ErrorKind::Invalid && refused.to_string().contains(reason), "{refused}");
    }
}
