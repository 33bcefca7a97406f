//! Zbikowski, Zanella and McElroy, *Paxos Made Experimentally*, Figures 1 to 9: the latency of each of 100 operations on a hash
//! table of five partitions, each a Paxos group of its own on every node, for 3, 7 and 15 nodes and 1, 2 and 4 clients.
//!
//! A sixth group, the directory, is the paper's top level. Each figure is measured twice: with clients that query the
//! directory before every operation, as in the paper, and with clients that cache it, as ours usually do.

use std::sync::Barrier;
use std::thread;
use std::time::{Duration, Instant};

use leasehold::client::{Client, Destination, StoreClient};
use leasehold::spec::shard::{DIRECTORY, Move};
use leasehold::{Error, ErrorKind};
use leasehold_node::exit::Failure;

use super::Figure;
use super::lab::Lab;
use super::table::{Table, row, short};
use crate::plot::{Axis, Colour, Mark, Plot, Series, Size};

const PARTITIONS: u16 = 5;
/// How long an operation may take before it counts as lost.
const PUT_TIMEOUT: Duration = Duration::from_secs(30);

/// Whether clients query the directory before every operation, and the label and colour of each case.
const WAYS: [(bool, &str, Colour); 2] = [(true, "asked", Colour::Orange), (false, "cached", Colour::Blue)];

/// The latencies of one client's operations, in milliseconds, in order; `None` for a lost one.
type Trials = Vec<Option<f64>>;

/// Figures 1 to 9.
pub(super) fn operations(lab: &Lab) -> Result<Vec<Figure>, Failure> {
    let trials: u32 = if lab.is_quick() { 20 } else { 100 };
    let mut data = Table::new(&["nodes", "clients", "directory", "client", "trial", "latency_ms"]);
    let mut beside = Table::new(&[
        "figure",
        "nodes",
        "clients",
        "directory",
        "lost",
        "mean ms",
        "median ms",
        "slowest ms",
    ]);
    let (mut measured, mut means, mut lost) = (Vec::new(), [Vec::new(), Vec::new()], 0);
    for nodes in [3_u8, 7, 15] {
        let cluster = lab.start(nodes, &format!("groups = {}\n", PARTITIONS + 1))?;
        let destination = cluster.destination()?;
        empty_directory(&destination).map_err(Failure::runtime)?;
        for clients in [1_usize, 2, 4] {
            let (figure, mut runs) = (format!("Figure {}", measured.len() + 1), Vec::new());
            for ((asks, way, _), means) in WAYS.into_iter().zip(&mut means) {
                let of_clients = push(&destination, clients, trials, asks)?;
                for (client, latencies) in (1_usize..).zip(&of_clients) {
                    for (trial, latency) in (1_usize..).zip(latencies) {
                        data.push(row![nodes, clients, way, client, trial, latency.unwrap_or(f64::NAN)]);
                    }
                }
                let mut all: Vec<f64> = of_clients.iter().flatten().copied().flatten().collect();
                all.sort_by(f64::total_cmp);
                let missing = of_clients.iter().map(Vec::len).sum::<usize>() - all.len();
                #[expect(clippy::cast_precision_loss, reason = "there are a few hundred")]
                let mean = all.iter().sum::<f64>() / all.len().max(1) as f64;
                let [median, slowest] =
                    [all.get(all.len() / 2), all.last()].map(|ms| *ms.unwrap_or(&f64::NAN));
                beside.push(row![figure.clone(), nodes, clients, way, missing, mean, median, slowest]);
                means.push(mean);
                lost += missing;
                runs.push(of_clients);
            }
            let plural = if clients == 1 { "" } else { "s" };
            measured.push((format!("{figure}: {nodes} nodes, {clients} client{plural}"), runs));
        }
    }
    let exceptions = exceptions(&means[0]);
    let [asked, cached] = means.map(|means| format!("{} ms to {} ms", short(means[0]), short(means[8])));
    let plots = plots(&measured, trials);
    Ok(vec![Figure {
        name: "000",
        title: format!("Figures 1 to 9: {trials} operations on a table of five partitions"),
        shows: format!(
            "From 3 nodes and 1 client to 15 nodes and 4 clients the mean latency of a put through the top level goes from {asked} \
             ({cached} where clients cache it), and {lost} puts were lost; the paper finds that it rises with nodes and clients but for \
             one case, and here it does{exceptions}."
        ),
        how: format!(
            "Each node runs the directory and {PARTITIONS} more Paxos groups, one for each partition, over one log and one socket; every \
             client puts {trials} values of {} bytes one after the other. 'Asked': it first reads from the directory where the keys are; \
             'cached': it remembers that. A dot is a put. The paper \
             gives its latencies in plots only; it ran in an interpreted language on as many workstations as nodes, and lost operations now and then. \
             Here all nodes share 2 CPUs and one disk.",
            benches::VALUE_BYTES
        ),
        plots,
        beside: Some(beside),
        data,
    }])
}

/// A figure's title, and the trials of every client for each of the [`WAYS`].
type Measured = (String, Vec<Vec<Trials>>);

fn plots(measured: &[Measured], trials: u32) -> Vec<Plot> {
    let all = || measured.iter().flat_map(|(_, runs)| runs.iter().flatten().flatten()).copied().flatten();
    let (least, most) = (all().fold(f64::MAX, f64::min), all().fold(0.0, f64::max));
    let plot = |(title, runs): &Measured| {
        let series = WAYS.into_iter().zip(runs).map(|((_, way, colour), of_clients)| {
            let points = of_clients
                .iter()
                .flat_map(|latencies| (1..=trials).zip(latencies))
                .filter_map(|(trial, latency)| latency.map(|ms| (f64::from(trial), ms)));
            Series::new(way, colour, Mark::Cloud, points.collect())
        });
        Plot {
            title: title.clone(),
            size: Size::Third,
            x: Axis::linear("trial"),
            // All nine plots share one range, for comparison.
            y: Axis::log("latency, ms").reaching([least, most]),
            series: series.collect(),
            moments: Vec::new(),
        }
    };
    measured.iter().map(plot).collect()
}

/// Describes how often latency rose with more nodes or clients. `means` has three values per row.
fn exceptions(means: &[f64]) -> String {
    let mut pairs = 0;
    let mut falls = 0;
    for at in 0..means.len() {
        for next in [(at % 3 < 2).then_some(at + 1), Some(at + 3)].into_iter().flatten() {
            if let Some(mean) = means.get(next) {
                pairs += 1;
                falls += usize::from(*mean < means[at]);
            }
        }
    }
    if falls == 0 { " in every case".into() } else { format!(" in {} of {pairs} steps", pairs - falls) }
}

/// Runs all clients concurrently, each putting its values in sequence.
fn push(destination: &Destination, clients: usize, trials: u32, asks: bool) -> Result<Vec<Trials>, Failure> {
    let start = Barrier::new(clients);
    thread::scope(|scope| {
        let run = |number: usize| {
            let start = &start;
            scope.spawn(move || {
                let ready = open_sessions(destination);
                start.wait();
                let store = ready?;
                (0..trials).map(|trial| put(&store, number, trial, asks)).collect()
            })
        };
        let threads: Vec<_> = (0..clients).map(run).collect();
        let ended = threads.into_iter().map(|thread| thread.join().expect("a client does not panic"));
        ended.collect::<Result<_, Error>>().map_err(Failure::runtime)
    })
}

/// Warms up with one unmeasured put per partition, so that each has a leader and knows this client.
fn open_sessions(destination: &Destination) -> Result<StoreClient, Error> {
    let store = Client::connect(destination)?.with_timeout(PUT_TIMEOUT).store();
    store.partitions().wait()?;
    for group in 1..=PARTITIONS {
        let mut keys = (0_u32..).map(|number| format!("warm-up {number}"));
        let key = keys.find(|key| store.is_in(group, key.as_bytes())).unwrap_or_default();
        store.put(key, [b'v'; benches::VALUE_BYTES]).wait()?;
    }
    Ok(store)
}

/// Distributes the directory's own keys among the other groups.
fn empty_directory(destination: &Destination) -> Result<(), Error> {
    let store = Client::connect(destination)?.with_timeout(PUT_TIMEOUT).store();
    let owners = (0..).zip(store.partitions().wait()?);
    let own: Vec<_> = owners.filter(|&(_, owner)| owner == DIRECTORY).map(|(it, _)| it).collect();
    for (to, share) in (1..).zip(own.chunks(own.len().div_ceil(PARTITIONS.into()))) {
        while !store.move_partitions(share.into(), Move { from: DIRECTORY, to }).wait()? {}
    }
    Ok(())
}

/// How long a put took; none if it was lost.
fn put(store: &StoreClient, client: usize, trial: u32, asks: bool) -> Result<Option<f64>, Error> {
    let key = format!("client {client} value {trial}");
    let begun = Instant::now();
    if asks {
        store.partitions().wait()?;
    }
    match store.put(key, [b'v'; benches::VALUE_BYTES]).wait() {
        Ok(()) => Ok(Some(begun.elapsed().as_secs_f64() * 1e3)),
        Err(error) if error.kind() == ErrorKind::OutcomeUnknown => Ok(None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_to_more_nodes_or_clients_that_is_faster_is_an_exception() {
        assert_eq!(exceptions(&[1.0, 2.0, 3.0, 2.0, 3.0, 4.0, 3.0, 4.0, 5.0]), " in every case");
        // The paper's exception: 7 nodes are faster with two clients than with one.
        assert_eq!(exceptions(&[1.0, 2.0, 3.0, 4.0, 3.0, 5.0, 6.0, 7.0, 8.0]), " in 11 of 12 steps");
    }
}
