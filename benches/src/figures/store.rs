//! The key-value store of paper 003, chapter 4: its steady state, and configurations of many sizes. The paper is an outline: it
//! says what to plot, and gives no numbers.

use leasehold_node::exit::Failure;
use leasehold_testbed::testbed::LocalServers;

use super::Figure;
use super::lab::{Lab, MANY_CLIENTS, colour_of, per_second};
use super::stats::{Mean, mean_ms, of_means, quantile_ms};
use super::table::{Cell, Table, row, short};
use crate::plot::{Axis, Colour, Mark, Plot, Series, Size};

/// 4.2: latency against throughput.
pub(super) fn steady_state(lab: &Lab) -> Result<Vec<Figure>, Failure> {
    let mut data = Table::new(&["servers", "clients", "updates_per_s", "mean_ms", "p50_ms", "p99_ms"]);
    let mut series = Vec::new();
    let mut ends = Vec::new();
    for servers in [3_u8, 5] {
        let cluster = lab.start(servers, "")?;
        let (mut median, mut slow) = (Vec::new(), Vec::new());
        for clients in lab.some(&[1_usize, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024]) {
            let measured = lab.run(&cluster, &lab.load(clients, 2.5))?;
            let rate = per_second(&measured);
            let (p50, p99) = (quantile_ms(&measured.updates, 0.5), quantile_ms(&measured.updates, 0.99));
            data.push(row![servers, clients, rate, mean_ms(&measured.updates), p50, p99]);
            median.push((rate, p50));
            slow.push((rate, p99));
        }
        ends.push((
            median[0],
            median.iter().fold((0.0, 0.0), |a: (f64, f64), &b| if b.0 > a.0 { b } else { a }),
        ));
        series.push(Series::new(
            format!("{servers} servers, median"),
            colour_of(servers),
            Mark::LineWithDots,
            median,
        ));
        series.push(Series::new(
            format!("{servers} servers, p99"),
            colour_of(servers),
            Mark::DashesWithDots,
            slow,
        ));
    }
    let ((one_rate, one_ms), (most_rate, most_ms)) = ends[0];
    Ok(vec![Figure {
        name: "003-4.2",
        title: "Steady state: latency against throughput".into(),
        shows: format!(
            "3 servers order {} updates/s for one client at a median of {} ms, and at most {} updates/s, at {} ms.",
            short(one_rate),
            short(one_ms),
            short(most_rate),
            short(most_ms)
        ),
        how: "Each dot is a number of clients: 1, 2, 4 and so on up to 1024, each with one update at a time. Where the line \
              turns upwards the cluster is saturated and more clients only wait longer. Of LibPaxos, to which the paper \
              compares, there is nothing here; benches peers compares with others."
            .into(),
        plots: vec![Plot {
            title: "Latency against throughput for 3 and 5 servers".into(),
            size: Size::Wide,
            x: Axis::log("updates a second"),
            y: Axis::log("latency of an update, ms"),
            series,
            moments: Vec::new(),
        }],
        beside: None,
        data,
    }])
}

/// 4.3: latency and throughput by number of servers, with confidence intervals.
pub(super) fn configuration_sizes(lab: &Lab) -> Result<Vec<Figure>, Failure> {
    let sizes = lab.some(&[3_u8, 5, 7, 9, 11]);
    let mut data = Table::new(&["servers", "clients", "run", "updates_per_s", "mean_ms"]);
    let mut beside =
        Table::new(&["servers", "1 client, mean ms", "95 % ±", "64 clients, updates/s", "95 % ± "]);
    let mut means = Vec::new();
    for &servers in &sizes {
        let cluster = lab.start(servers, "")?;
        let (latency, rate) = latency_and_rate(lab, &cluster, 10, &[servers.into()], &mut data)?;
        beside.push(row![servers, latency.mean, latency.margin, rate.mean, rate.margin]);
        means.push((f64::from(servers), latency, rate));
    }
    let (&(fewest, fast, many), &(most, slow, few)) = (&means[0], &means[means.len() - 1]);
    Ok(vec![Figure {
        name: "003-4.3",
        title: "Configuration sizes".into(),
        shows: format!(
            "From {fewest} to {most} servers the mean latency for one client goes from {fast} ms to {slow} ms, and the throughput \
             of {MANY_CLIENTS} clients from {many} to {few} updates/s."
        ),
        how: format!(
            "{} runs of 1 s for each; bars are 95 % confidence intervals of the mean over runs by Student's t. All servers \
             share the CPUs and the disk of one machine, which more of them load more.",
            fast.runs
        ),
        plots: latency_and_rate_by("servers", &means),
        beside: Some(beside),
        data,
    }])
}

/// 4.5: sizes of the two quorums.
pub(super) fn quorum_sizes(lab: &Lab) -> Result<Vec<Figure>, Failure> {
    const SERVERS: u8 = 5;
    let sizes = lab.some(&[1_u8, 2, 3, 4, 5]);
    let mut data =
        Table::new(&["phase1_quorum", "phase2_quorum", "clients", "run", "updates_per_s", "mean_ms"]);
    let mut beside = Table::new(&[
        "q1",
        "q2",
        "1 client, mean ms",
        "95 % ±",
        "64 clients, updates/s",
        "95 % ± ",
        "survives",
    ]);
    let mut means = Vec::new();
    for &chooses in &sizes {
        let elects = SERVERS + 1 - chooses;
        let cluster =
            lab.start(SERVERS, &format!("phase1_quorum = {elects}\nphase2_quorum = {chooses}\n"))?;
        let (latency, rate) =
            latency_and_rate(lab, &cluster, 7, &[elects.into(), chooses.into()], &mut data)?;
        let survives = SERVERS - elects.max(chooses);
        beside.push(row![elects, chooses, latency.mean, latency.margin, rate.mean, rate.margin, survives]);
        means.push((f64::from(chooses), latency, rate));
    }
    let middle = means.len() / 2;
    let (least, majority, all) = (means[0].1, means[middle].1, means[means.len() - 1].1);
    Ok(vec![Figure {
        name: "003-4.5",
        title: "Quorum sizes".into(),
        shows: format!(
            "Of 5 servers, an update that {} must have on disk takes one client {least} ms, one that {} must have {majority} ms, and \
             one that {} must have {all} ms.",
            sizes[0],
            sizes[middle],
            sizes[sizes.len() - 1]
        ),
        how: format!(
            "5 servers, phase1_quorum (q1) + phase2_quorum (q2) = 6, the least that is safe; {} runs of 1 s for each, 95 % confidence \
             intervals by Student's t. A small q2 is for fast updates, but a server that fails may hold what only it has: 'survives' is \
             how many may fail without updates or elections stopping.",
            least.runs
        ),
        plots: latency_and_rate_by("q2, votes that choose (q1 + q2 = 6)", &means),
        beside: Some(beside),
        data,
    }])
}

/// Measures one client's latency in milliseconds, and many clients' updates per second. Each run adds a row to `data`,
/// prefixed with `labels`.
fn latency_and_rate(
    lab: &Lab,
    cluster: &LocalServers,
    runs: usize,
    labels: &[Cell],
    data: &mut Table,
) -> Result<(Mean, Mean), Failure> {
    let mut measured = [Vec::new(), Vec::new()];
    for run in 0..lab.runs(runs) {
        // Interleaved, so that a slow spell on the machine affects both.
        for (clients, values) in [1, MANY_CLIENTS].into_iter().zip(&mut measured) {
            let one = lab.run(cluster, &lab.load(clients, 1.0))?;
            let (rate, mean) = (per_second(&one), mean_ms(&one.updates));
            let mut cells = labels.to_vec();
            cells.extend(row![clients, run + 1, rate, mean]);
            data.push(cells);
            values.push(if clients == 1 { mean } else { rate });
        }
    }
    let [latency, rate] = measured.map(|values| Mean::of(&values));
    Ok((latency, rate))
}

/// Plots mean latency and mean rate against the varied parameter.
fn latency_and_rate_by(varied: &str, means: &[(f64, Mean, Mean)]) -> Vec<Plot> {
    let plot = |title: &str, y: &str, series: Series| Plot {
        title: format!("{title} by {varied}"),
        size: Size::Half,
        x: Axis::linear(varied).with_ticks(means.iter().map(|row| row.0)),
        y: Axis::linear(y),
        series: vec![series],
        moments: Vec::new(),
    };
    let latencies = means.iter().map(|row| (row.0, row.1));
    let rates = means.iter().map(|row| (row.0, row.2));
    vec![
        plot("Latency", "mean latency of an update, ms", of_means("1 client", Colour::Sky, latencies)),
        plot("Throughput", "updates a second", of_means("64 clients", Colour::Blue, rates)),
    ]
}
