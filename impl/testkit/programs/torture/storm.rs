//! One cluster under random overlapping faults, while clients record every call. Afterwards it checks each key's history, and
//! the longest time without a response while a majority was connected.

mod clients;
mod faults;
mod history;
mod inject;
mod money;
mod report;
mod silence;

use std::error::Error;
use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use leasehold::client::poll_status;
use leasehold::load::{self, Load};
use leasehold::status::Status;

use crate::servers::{Servers, trace};
use crate::{FIRST_ANSWER_TIMEOUT, LOAD_MAX};
use clients::{Clients, Histories};
pub(crate) use faults::Kind;
use history::{Call, is_linearizable};
use inject::harms;
use money::{Money, Part};
pub(crate) use report::Report;
use report::Told;
use silence::{Silences, length};

/// The longest allowed time without a response while a majority is connected.
const BUDGET: Duration = Duration::from_secs(2);
/// The number of clients whose calls are recorded.
const CLIENTS: usize = 12;
/// Snapshots are taken several times a minute.
const SETTINGS: &str = "snapshot_slots = 20000\nsnapshot_bytes = 16777216\n";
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
    pub(crate) minutes: f64,
    pub(crate) seed: u64,
    pub(crate) kinds: Vec<Kind>,
    /// The directory for a failed storm's diagnostics.
    pub(crate) logs: PathBuf,
}

impl Storm {
    pub(crate) fn run(&self) -> Result<Report, Box<dyn Error>> {
        let groups = self.groups;
        let settings = move |id| format!("{SETTINGS}groups = {groups}\ntrace = \"{}\"\n", trace(id));
        let mut servers = Servers::start(&self.program, self.servers, settings, true)?;
        let told = self.rage(&mut servers);
        let is_fine = told.as_ref().is_ok_and(Report::passes);
        if !is_fine {
            servers.save_logs(&self.logs)?;
            eprintln!("What is known of it is in {}. Once more: {}", self.logs.display(), self.command());
        }
        told
    }

    fn command(&self) -> String {
        let kinds: Vec<_> = self.kinds.iter().map(|kind| kind.name()).collect();
        let Self { minutes, seed, servers, groups, .. } = self;
        format!(
            "ci/torture.sh --minutes {minutes} --seed {seed} --servers {servers} --groups {groups} --faults {}",
            kinds.join(",")
        )
    }

    fn rage(&self, servers: &mut Servers) -> Result<Report, Box<dyn Error>> {
        servers.leader()?.ok_or("nobody led a new cluster")?;
        let destination = servers.destination.clone();
        let clients = Clients::new(&destination, self.seed);
        let background = Load { seed: self.seed, ..background() };
        let (money, parts) = (Money::default(), if self.groups > 1 { &Part::ALL[..] } else { &[] });
        let (past, until, mut histories) = scope(|scope| {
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
            let load = scope.spawn(|| {
                load::run(&destination, &background, FIRST_ANSWER_TIMEOUT, &clients.is_over, || ())
            });
            let past = self.inject(servers, clients.begun);
            let until = clients.begun.elapsed();
            clients.is_over.store(true, Ordering::Relaxed);
            load.join().map_err(|_| "the load panicked")??;
            let mut histories = Histories::new();
            for thread in threads {
                for (key, calls) in thread.join().map_err(|_| "a client panicked")?? {
                    histories.entry(key).or_default().extend(calls);
                }
            }
            for player in players {
                player.join().map_err(|_| "somebody with money panicked")??;
            }
            Ok::<_, Box<dyn Error>>((past?, until, histories))
        })?;
        let mut failures: Vec<_> = at_rest(servers).err().into_iter().collect();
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
                "nobody was answered for {ms} ms from {from:.1} s on, though a majority could talk"
            ));
        }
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

/// Waits until every server takes part, and has applied all that any of them knows to be chosen.
fn at_rest(servers: &Servers) -> Result<(), String> {
    let begun = Instant::now();
    loop {
        let told =
            poll_status(&servers.destination, Duration::from_secs(1)).map_err(|error| error.to_string())?;
        let mut told: Vec<_> = told.into_iter().map(|(_, status)| status).collect();
        let told: Vec<_> =
            (0..servers.size()).map(|server| told[usize::from(servers.id(server))].take()).collect();
        let committed = told.iter().flatten().map(|status| status.committed).max();
        let rests = |status: &Status| status.votes() && Some(status.applied) == committed;
        if told.iter().all(|status| status.as_ref().is_some_and(rests)) {
            return Ok(());
        }
        if begun.elapsed() > REST {
            let words = |status: &Option<Status>| match status {
                Some(status) => format!("{}, applied {}", status.role, status.applied),
                None => "silent".into(),
            };
            let told: Vec<_> = told.iter().map(words).collect();
            return Err(format!("the servers did not come to rest: {}", told.join("; ")));
        }
        sleep(LOOK_EVERY);
    }
}
