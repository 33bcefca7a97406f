//! One cluster under random overlapping faults, while clients record every call. Afterwards it checks each key's history, and
//! the longest time without a response while a majority was connected. With several groups, the program's own commands run too,
//! and are judged by what the clients were told.

mod clients;
mod exports;
mod faults;
mod filling;
mod history;
mod inject;
mod money;
mod operator;
mod probe;
mod program;
mod replacement;
mod report;
mod silence;
mod watches;

use std::error::Error;
use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::thread::{ScopedJoinHandle, scope, sleep};
use std::time::{Duration, Instant};

use leasehold::client::{Client, poll_group};
use leasehold::spec::{ServerId, ServerSet};
use leasehold::status::Status;
use leasehold_engine::support::rng::Rng;
use leasehold_testbed::load::{self, Load};

use crate::servers::{Servers, trace};
use crate::{FIRST_ANSWER_TIMEOUT, LOAD_MAX, net};
use clients::{Clients, Histories};
use exports::Exports;
pub(crate) use faults::Kind;
use history::{Call, is_linearizable};
use inject::harms;
use money::{Money, Part};
use operator::Operator;
use program::Program;
pub(crate) use report::Report;
use report::{Commands, Told};
use silence::{Silences, length};

/// The longest allowed time without a response while a majority is connected.
const BUDGET: Duration = Duration::from_secs(2);
/// The number of clients whose calls are recorded.
const CLIENTS: usize = 12;
/// Snapshots are taken several times a minute.
const SETTINGS: &str = "snapshot_slots = 20000\nsnapshot_bytes = 16777216\n";
/// A disk holds a few segments of the log and two snapshots, and so many times the keys that the store is filled with.
const DISK_BYTES: u64 = 512 << 20;
const DISK_COPIES: u64 = 6;
/// The operator's least pause, and how many of them a long storm has: a group is added after every other.
const OPERATOR_PAUSE: Duration = Duration::from_secs(3);
const OPERATOR_PAUSES_MAX: f64 = 90.0;
/// The file with the commands that were run, and what they said.
const COMMANDS_LOG: &str = "commands.log";
/// Polling interval for starting and ending faults.
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// How long the effects of a fault are watched after it is over.
const AFTERMATH: Duration = Duration::from_secs(2);
/// Timeout for the servers to converge after the storm.
const REST: Duration = Duration::from_secs(60);

/// A storm's parameters.
pub(crate) struct Storm {
    pub(crate) program: PathBuf,
    pub(crate) servers: u8,
    /// How many groups share the keys.
    pub(crate) groups: u16,
    /// How many keys fill the store beforehand.
    pub(crate) keys: u32,
    pub(crate) minutes: f64,
    pub(crate) seed: u64,
    pub(crate) kinds: Vec<Kind>,
    /// The directory for a failed storm's diagnostics.
    pub(crate) logs: PathBuf,
}

impl Storm {
    pub(crate) fn run(&self) -> Result<Report, Box<dyn Error>> {
        let (groups, founders) = (self.groups, self.servers);
        // On the wildcard address, as a server that is listed by name: only then does a host's second address matter.
        let settings = move |id| {
            let (trace, port) = (trace(id), net::port(id, founders));
            // Servers may differ in this, so a storm has both kinds of read.
            let lease_reads = id % 2 == 1;
            format!(
                "{SETTINGS}lease_reads = {lease_reads}\ngroups = {groups}\ntrace = \"{trace}\"\nlisten = \"0.0.0.0:{port}\"\n"
            )
        };
        let disk_bytes = DISK_BYTES + DISK_COPIES * filling::PAIR_BYTES * u64::from(self.keys);
        let mut servers = Servers::start(&self.program, self.servers, settings, Some(disk_bytes))?;
        let config = servers.client_config();
        let program = Program { path: &self.program, log: config.with_file_name(COMMANDS_LOG), config };
        let told = self.rage(&mut servers, &program);
        let is_fine = told.as_ref().is_ok_and(Report::passes);
        if !is_fine {
            servers.save_logs(&self.logs)?;
            if program.log.exists() {
                fs::copy(&program.log, self.logs.join(COMMANDS_LOG))?;
            }
            eprintln!("What is known of it is in {}. Once more: {}", self.logs.display(), self.command());
        }
        told
    }

    fn command(&self) -> String {
        let kinds: Vec<_> = self.kinds.iter().map(|kind| kind.name()).collect();
        let Self { minutes, seed, servers, groups, keys, .. } = self;
        format!(
            "ci/cluster/torture.sh --minutes {minutes} --seed {seed} --servers {servers} --groups {groups} --keys {keys} --faults {}",
            kinds.join(",")
        )
    }

    fn rage(&self, servers: &mut Servers, program: &Program<'_>) -> Result<Report, Box<dyn Error>> {
        servers.leader()?.ok_or("nobody led a new cluster")?;
        let destination = servers.destination.clone();
        filling::fill(&destination, self.keys)?;
        let clients = Clients::new(&destination, self.seed);
        let background = Load { seed: self.seed, ..background() };
        let (money, parts) = (Money::default(), if self.groups > 1 { &Part::ALL[..] } else { &[] });
        let (past, until, mut histories, commanded) = scope(|scope| {
            let run = |client| {
                let clients = &clients;
                scope.spawn(move || clients.run(client))
            };
            let threads: Vec<_> = (0..CLIENTS).map(run).collect();
            let players = (self.seed..).zip(parts).map(|(seed, &part)| {
                let (money, clients) = (&money, &clients);
                scope.spawn(move || money.play(part, clients, seed))
            });
            let players: Vec<_> = players.collect();
            let commands =
                (self.groups > 1).then(|| scope.spawn(|| self.run_commands(program, &clients, &money)));
            let load = scope.spawn(|| {
                load::run(&destination, &background, FIRST_ANSWER_TIMEOUT, &clients.is_over, || ())
            });
            let past = self.inject(servers, clients.begun);
            let until = clients.begun.elapsed();
            clients.is_over.store(true, Ordering::Relaxed);
            load.join().map_err(|_| "the load panicked")??;
            let mut histories = Histories::new();
            for thread in threads {
                merge(&mut histories, thread.join().map_err(|_| "a client panicked")??);
            }
            for player in players {
                player.join().map_err(|_| "somebody with money panicked")??;
            }
            let commanded = commands.map(|thread| thread.join().map_err(|_| "the commands' thread panicked"));
            Ok::<_, Box<dyn Error>>((past?, until, histories, commanded.transpose()?))
        })?;
        let (commands, exported, mut failures) = commanded.unwrap_or_default();
        if let lost @ 1.. = clients.lost.load(Ordering::Relaxed) {
            failures
                .push(format!("{lost} of {CLIENTS} clients got no response after the last fault had ended"));
        }
        failures.extend(at_rest(servers).err().map(|error| error.to_string()));
        failures.extend(filling::check(&servers.destination, self.keys).err().map(|error| error.to_string()));
        let told = [&money.payments, &money.audits, &money.moves].map(|count| count.load(Ordering::Relaxed));
        if !parts.is_empty() {
            failures.extend(money.end(&servers.destination).err().map(|error| error.to_string()));
            if told.contains(&0) {
                failures.push("nothing was paid, audited or moved".into());
            }
        }
        let calls = || histories.values().flatten();
        let answers: Vec<_> = calls().filter_map(|call| Some(call.answer?.0)).collect();
        let (answered, unknown) = (answers.len(), calls().count() - answers.len());
        let over = AFTERMATH.min(until)..until;
        let silences = Silences::new(self.servers, over.clone(), answers, &harms(&past));
        let silence = silences.longest(&over);
        if let Some(silence) = silence.as_ref().filter(|silence| length(silence) > BUDGET) {
            let (from, ms) = (silence.start.as_secs_f32(), length(silence).as_millis());
            failures.push(format!(
                "no client got a response for {ms} ms from {from:.1} s on, though a majority was connected"
            ));
        }
        // Only now: an export is no answer that ends a silence.
        merge(&mut histories, exported);
        clients.read_all(&servers.destination, CLIENTS, &mut histories)?;
        for (key, calls) in histories.iter().filter(|(_, calls)| !is_linearizable(calls)) {
            failures.push(format!("what clients were told of key {key} cannot be: key-{key}.txt"));
            self.save(&format!("key-{key}.txt"), &written(calls))?;
        }
        let verifying = Instant::now();
        if let Some(violation) = servers.verify(&self.program, &self.logs)? {
            failures.push(format!("the servers' traces, which are there: {violation}"));
        }
        let report = Report {
            seed: self.seed,
            servers: self.servers,
            groups: self.groups,
            money: told,
            commands,
            filled: self.keys,
            elapsed: until,
            verified_in: verifying.elapsed(),
            answered,
            unknown,
            void: clients.void.into_inner(),
            keys: histories.len(),
            silence,
            kinds: self.kinds.iter().map(|&kind| Told::new(kind, &past, &silences)).collect(),
            failures,
        };
        if !report.passes() {
            self.save("faults.txt", &past.iter().map(|past| format!("{past}\n")).collect::<String>())?;
        }
        Ok(report)
    }

    /// Runs the program's commands until the storm ends. Returns their counts, what the exports read, and the failures.
    fn run_commands(
        &self,
        program: &Program<'_>,
        clients: &Clients<'_>,
        money: &Money,
    ) -> (Commands, Histories, Vec<String>) {
        let operator = Operator {
            program,
            clients,
            is_moving: &money.is_mover_paused,
            pause: OPERATOR_PAUSE.max(Duration::from_secs_f64(self.minutes * 60.0 / OPERATOR_PAUSES_MAX)),
            rng: Rng::seeded(!self.seed),
            counts: Commands::default(),
            is_unsure: false,
        };
        let exports = Exports { program, clients, money, filled: self.keys, client: CLIENTS + 1 };
        let mut failures = Vec::new();
        let (commands, (exports, exported), moments) = scope(|scope| {
            let text = |error: Box<dyn Error>| error.to_string();
            let operator = scope.spawn(move || operator.run().map_err(text));
            let exports = scope.spawn(move || exports.run().map_err(text));
            let watches = scope.spawn(move || watches::run(program, clients, money).map_err(text));
            (ended(operator, &mut failures), ended(exports, &mut failures), ended(watches, &mut failures))
        });
        if failures.is_empty() && [commands.spread, commands.emptied, exports, moments].contains(&0) {
            failures.push(
                "no group was filled, or removed with keys, or nothing exported or watched: a longer storm is needed"
                    .into(),
            );
        }
        (Commands { exports, moments, ..commands }, exported, failures)
    }

    fn save(&self, name: &str, text: &str) -> Result<(), Box<dyn Error>> {
        fs::create_dir_all(&self.logs)?;
        Ok(fs::write(self.logs.join(name), text)?)
    }
}

/// Background writes, heavy enough to run a disk out of space.
fn background() -> Load {
    Load {
        clients: 16,
        rate: Some(250.0),
        value_bytes: 8_000,
        keys: 200,
        duration: LOAD_MAX,
        ..Load::default()
    }
}

/// Formats a key's calls in order of start time.
fn written(calls: &[Call]) -> String {
    let mut calls: Vec<_> = calls.iter().collect();
    calls.sort_by_key(|call| call.begun);
    let mut text = String::new();
    for Call { client, act, begun, answer } in calls {
        let told = answer
            .map_or("unknown".into(), |(ended, told)| format!("{:.6} s, told {told:?}", ended.as_secs_f64()));
        let _ = writeln!(text, "{:.6} s, client {client}: {act:?}; {told}", begun.as_secs_f64());
    }
    text
}

/// A thread's result; or the default, and one more failure.
fn ended<T: Default>(thread: ScopedJoinHandle<'_, Result<T, String>>, failures: &mut Vec<String>) -> T {
    let ended = thread.join().unwrap_or_else(|_| Err("a thread that runs commands panicked".into()));
    ended.map_err(|failure| failures.push(failure)).unwrap_or_default()
}

fn merge(histories: &mut Histories, more: Histories) {
    for (key, calls) in more {
        histories.entry(key).or_default().extend(calls);
    }
}

/// Waits until every server takes part in every group, and has applied all that any of them knows to be chosen. No group may count on
/// a server that was destroyed.
fn at_rest(servers: &Servers) -> Result<(), Box<dyn Error>> {
    let (begun, store) = (Instant::now(), Client::connect(&servers.destination)?.with_timeout(REST).store());
    let ids: Vec<_> = (0..servers.size()).map(|server| servers.id(server)).collect();
    let everybody: ServerSet = ids.iter().copied().map(ServerId).collect();
    store.partitions().wait()?;
    for (group, _) in store.shards() {
        loop {
            let mut told = poll_group(&servers.destination, group, Duration::from_secs(1))?;
            let told: Vec<_> = ids.iter().map(|&id| told[usize::from(id)].1.take()).collect();
            let committed = told.iter().flatten().map(|status| status.committed).max();
            let rests = |status: &Status| {
                status.votes() && Some(status.applied) == committed && status.membership.voters == everybody
            };
            if told.iter().all(|status| status.as_ref().is_some_and(rests)) {
                break;
            }
            if begun.elapsed() > REST {
                let words = |status: &Option<Status>| match status {
                    Some(it) => {
                        format!("{}, applied {}, voters {:?}", it.role, it.applied, it.membership.voters)
                    }
                    None => "silent".into(),
                };
                let told: Vec<_> = told.iter().map(words).collect();
                return Err(format!("group {group} did not converge: {}", told.join("; ")).into());
            }
            sleep(LOOK_EVERY);
        }
    }
    Ok(())
}
