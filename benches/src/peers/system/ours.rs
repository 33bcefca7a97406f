//! Leasehold: its own servers, and the load of `leasehold bench`.

use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use leasehold::Error;
use leasehold::client::feed::{Start, Watcher};
use leasehold::client::{Client, Destination, poll_status};
use leasehold::pending::{Pending, wait};
use leasehold::status::ServerRole;
use leasehold::testbed::free_addresses;
use leasehold_engine::wire::members::{Contact, Contacts};
use leasehold_node::exit::Failure;
use leasehold_testbed::load::{Generator, KeyDistribution, Load, Measured, Traced};
use leasehold_testbed::testbed::LocalServers;
use spec::{Change, ServerId, ServerSet};

use super::super::processor;
use super::super::syncs::Counter;
use super::super::work::{Kind, Outcome, PART, QUANTILES, Work, fail};
use super::{Place, SERVERS, System};

/// How long a fresh cluster may take to answer.
const FIRST_ANSWER_TIMEOUT: Duration = Duration::from_secs(20);
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// The default unless all servers are on loopback.
const NETWORK_DATAGRAM_BYTES: usize = 1200;
/// As in `peer-load`.
const FILLED_AT_ONCE: usize = 1000;

/// Measures one workload on three fresh servers.
pub(super) fn measure(work: &Work, system: System, place: &Place) -> Result<Outcome, Failure> {
    let datagram_bytes = matches!(system, System::LeaseholdNetwork | System::BaselineNetwork)
        .then_some(NETWORK_DATAGRAM_BYTES);
    let mut settings = datagram_bytes.map_or_else(String::new, |bytes| format!("datagram_bytes = {bytes}\n"));
    if work.kind == Kind::Mixed {
        settings += "groups = 3\n";
    }
    if system.has_lease_reads() {
        settings += "lease_reads = true\n";
    }
    let mut servers = start(system, &settings, place)?;
    let mut destination = servers.destination()?;
    destination.datagram_bytes = datagram_bytes.unwrap_or(destination.datagram_bytes);
    let run = |work: &Work, on_begin: &mut dyn FnMut()| {
        let stop = AtomicBool::new(false);
        let mut load = Generator::connect(
            &destination,
            &load_of(work),
            KeyDistribution::Uniform,
            FIRST_ANSWER_TIMEOUT,
            &stop,
        )
        .map_err(Failure::runtime)?;
        if work.kind != Kind::Mixed {
            return load.run(&stop, on_begin).map_err(Failure::runtime);
        }
        load.vary_sizes();
        thread::scope(|scope| {
            let watcher = scope.spawn(|| watch(&destination, &stop));
            let measured = load.run(&stop, on_begin).map_err(Failure::runtime);
            stop.store(true, Ordering::Relaxed);
            watcher.join().expect("a watcher does not panic").and(measured)
        })
    };
    work.age(|load| run(load, &mut || {}).map(|measured| measured.operations()))?;
    if work.begins_filled() {
        fill(&destination, work.keys).map_err(Failure::runtime)?;
    }
    let counter = match work.kind {
        Kind::Syncs => Some(Counter::attach(&servers.process_ids(), place.data())?),
        _ => None,
    };
    let (mut failed, mut took) = (Ok(()), None);
    let (processes, mut before) = (servers.process_ids(), None);
    let mut on_begin = || {
        before = processor::time_of(&processes);
        if let Some(after) = work.struck_after {
            thread::sleep(after);
            let begun = Instant::now();
            if work.kind == Kind::Replacement {
                failed = replace(&mut servers);
                took = Some(begun.elapsed());
            } else {
                failed = fail_leader(work.kind, &mut servers, &destination);
            }
        }
    };
    let measured = run(work, &mut on_begin)?;
    failed?;
    Ok(Outcome { replaced_within: took, ..outcome(work, &measured) }
        .with_processor(before, processor::time_of(&processes))
        .with_syncs(counter.map(Counter::stop).transpose()?))
}

fn start(system: System, settings: &str, place: &Place) -> Result<LocalServers, Failure> {
    let addresses = free_addresses(SERVERS.into()).map_err(Failure::runtime)?;
    let mut servers =
        LocalServers::new(place.data(), addresses, system.authenticated(), |_| settings.into())?;
    let Some(program) = place.baseline.as_ref().filter(|_| system.is_baseline()) else {
        return servers.start().map(|()| servers);
    };
    servers.log_to_files();
    for server in 0..SERVERS {
        servers.init(server)?;
        servers.launch_by(server, Command::new(program))?;
    }
    Ok(servers)
}

/// Follows every change until `stop` is set.
fn watch(destination: &Destination, stop: &AtomicBool) -> Result<(), Failure> {
    let client = Client::connect(destination).map_err(Failure::runtime)?;
    let mut watcher = wait(Watcher::begin(&client, b"", Start::Now, None)).map_err(Failure::runtime)?;
    while !stop.load(Ordering::Relaxed) {
        wait(watcher.advance::<Error>(&mut |_| Ok(()))).map_err(Failure::runtime)?;
    }
    Ok(())
}

/// Gives every key a value.
fn fill(destination: &Destination, keys: u64) -> Result<(), Error> {
    let store = Client::connect(destination)?.with_timeout(FIRST_ANSWER_TIMEOUT).store();
    let put = |key| store.put(format!("key {key}"), [b'v'; benches::VALUE_BYTES]);
    (0..keys).step_by(FILLED_AT_ONCE).try_for_each(|first| {
        let puts: Vec<_> = (first..keys).take(FILLED_AT_ONCE).map(put).collect();
        puts.into_iter().try_for_each(Pending::wait)
    })
}

fn load_of(work: &Work) -> Load {
    Load {
        clients: work.clients,
        value_bytes: work.value_bytes,
        read_share: match work.kind {
            Kind::Reads => 1.0,
            Kind::MostlyReads => 0.9,
            Kind::Mixed => 0.25,
            _ => 0.0,
        },
        keys: work.keys,
        warm_up: work.warm_up,
        duration: work.duration,
        trace: work.struck_after.is_some(),
        ..Load::default()
    }
}

fn fail_leader(kind: Kind, servers: &mut LocalServers, destination: &Destination) -> Result<(), Failure> {
    let heard = poll_status(destination, STATUS_TIMEOUT).map_err(Failure::runtime)?;
    let leads = |status: &Option<_>| {
        status.as_ref().is_some_and(|status: &leasehold::status::Status| status.role == ServerRole::Leading)
    };
    let leader = heard.iter().position(|(_, status)| leads(status));
    let leader = leader.and_then(|index| u8::try_from(index).ok());
    let process = leader.and_then(|leader| servers.process(leader));
    let process = process.ok_or_else(|| Failure::runtime("no server says that it leads"))?;
    fail(process, kind).map_err(|error| Failure::runtime(format!("the leader cannot fail: {error}")))
}

/// Replaces a follower with a new server, as `leasehold members replace` does.
fn replace(servers: &mut LocalServers) -> Result<(), Failure> {
    const LOOK_EVERY: Duration = Duration::from_millis(50);
    let address = free_addresses(1).map_err(Failure::runtime)?[0];
    let new = servers.add(address, |_| String::new())?;
    servers.init(new)?;
    servers.launch(new)?;
    let destination = servers.destination()?;
    let keys =
        destination.credentials.as_ref().map_or_else(Vec::new, |it| it.servers[usize::from(new)].1.clone());
    let new = ServerId(new);
    let contacts = Contacts::from([(new, Contact { address: address.into(), keys })]);
    let client = Client::connect(&destination).map_err(Failure::runtime)?;
    let members = || client.members().wait().map_err(Failure::runtime);
    let change = |to: Change| client.change_members(to).wait().map_err(Failure::runtime);
    let now = members()?;
    let (voters, joining) = (now.epoch.membership.voters, ServerSet::from_iter([new]));
    change(now.change(voters, joining, contacts, 1))?;
    let mut now = members()?;
    while !now.ready.contains(new) {
        thread::sleep(LOOK_EVERY);
        now = members()?;
    }
    let old = voters.iter().find(|&voter| Some(voter) != now.leader);
    let rest = voters.without(old.into_iter().collect());
    change(now.change(rest.union(joining), ServerSet::EMPTY, Contacts::new(), 2))
}

/// How many operations ended in each [`PART`].
fn parts(trace: &[Traced], elapsed: Duration) -> Vec<u64> {
    let part = |at: Duration| usize::try_from(at.as_nanos() / PART.as_nanos()).unwrap_or(usize::MAX);
    let mut parts = vec![0; part(elapsed)];
    for Traced { meant, latency, .. } in trace {
        if let Some(part) = parts.get_mut(part(*meant + *latency)) {
            *part += 1;
        }
    }
    parts
}

fn outcome(work: &Work, measured: &Measured) -> Outcome {
    let all = measured.all();
    let seconds = measured.elapsed.as_secs_f64();
    #[expect(clippy::cast_precision_loss, reason = "three digits are kept")]
    let micros = |part| all.value_at_quantile(part) as f64 / 1000.0;
    #[expect(clippy::cast_precision_loss, reason = "it is shown with a few digits")]
    let per_second = Histogram::len(&all) as f64 / seconds;
    Outcome {
        operations: all.len(),
        per_second,
        latency_us: QUANTILES.map(|(_, part)| micros(part)),
        longest_pause_ms: work
            .struck_after
            .map(|_| 1000.0 * crate::pause::longest(&measured.trace, measured.elapsed).as_secs_f64()),
        parts: parts(&measured.trace, measured.elapsed),
        replaced_within: None,
        syncs_per_update: None,
        processor_us: None,
        retries: None,
    }
}
