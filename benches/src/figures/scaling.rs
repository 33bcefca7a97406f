//! Michael, *Scaling Leader-Based Agreement Protocols*, chapter 6: several groups on simulated machines
//! ([`machines`](super::machines)), with message costs measured on real servers here. Figures 6.1 and 6.3 also get points from
//! [real processes](crate::merged).

use std::time::Duration;

use leasehold_node::exit::Failure;
use leasehold_testbed::testbed::processor_time;

use super::Figure;
use super::lab::{Lab, per_second};
use super::machines::{Answers, Costs, Nanos, Plan, World};
use super::stats::{mean_ms, quantile_ms};
use super::table::{Table, row, short};
use crate::merged::{MEGABITS, Point, UPDATE_BYTES};
use crate::plot::{Axis, Colour, Mark, Plot, Series, Size};

/// Enough clients per group to saturate its leader.
const MANY: u32 = 256;
const MILLI: Nanos = 1_000_000;
/// All clients have started by this time.
const BEGIN: Nanos = 40 * MILLI;

const ORDERS: [(Answers, &str, Colour); 3] = [
    (Answers::Apart, "each group answers", Colour::Blue),
    (Answers::Turns, "one order, by turns", Colour::Orange),
    (Answers::Cuts, "one order, by cuts", Colour::Green),
];

/// All figures of the chapter, and the effect of a leaderless group on the others.
pub(super) fn groups(lab: &Lab) -> Result<Vec<Figure>, Failure> {
    let costs = measure_costs(lab)?;
    let plan = Plan {
        costs,
        machines: 3,
        groups: 3,
        clients: MANY,
        thinks: 0,
        answers: Answers::Apart,
        measured: BEGIN..BEGIN + 100 * MILLI,
        dies: None,
    };
    let how = format!(
        "Simulated: the real handlers, a network that takes 50 µs, no disks, and processors that need {} µs for each message between servers, {} µs \
         for each of a client's, and {} µs to write an update down and to apply it. That is what servers on this machine used when this figure was made.",
        short(micros(costs.message)),
        short(micros(costs.request)),
        short(micros(costs.own))
    );
    let (mut collocation, mut waits) = (collocation(lab, &plan, &how), waits(lab, &plan, &how));
    let real = add_processes(lab, &mut collocation, &mut waits);
    for figure in [&mut collocation, &mut waits] {
        match &real {
            Ok(how) => figure.how += how,
            Err(failure) => figure.shows += &format!(" There are no real points: {}.", failure.message),
        }
    }
    Ok(vec![collocation, machines(lab, &plan, &how), waits, death(&plan, &how)])
}

/// Adds a plot of real processes to each of the figures 6.1 and 6.3. Returns how they were measured.
fn add_processes(lab: &Lab, collocation: &mut Figure, waits: &mut Figure) -> Result<String, Failure> {
    let measure =
        |clients| Ok((f64::from(clients), [lab.run_merged(1, clients)?, lab.run_merged(3, clients)?]));
    let all =
        lab.some(&[1, 3, 6, 12, 24, 48]).into_iter().map(measure).collect::<Result<Vec<_>, Failure>>()?;
    for &(clients, [one, three]) in &all {
        collocation.data.push(row![1.0, clients, one.per_second, one.mean_ms, "real"]);
        collocation.data.push(row![3.0, clients, three.per_second, three.mean_ms, "real"]);
        waits.data.push(row![
            "real processes, by turns",
            clients,
            three.per_second,
            three.wait_ms,
            "",
            three.mean_ms
        ]);
    }
    let line = |name, colour, of: usize, y: fn(&Point) -> f64| {
        Series::new(
            name,
            colour,
            Mark::LineWithDots,
            all.iter().map(|(_, it)| (it[of].per_second, y(&it[of]))).collect(),
        )
    };
    let title = format!("Real processes that may each send {MEGABITS} Mbit/s");
    let plot = |y, series| wide(&title, Axis::linear("updates a second"), y, series);
    let latencies = vec![
        line("one group", Colour::Grey, 0, |it| it.mean_ms),
        line("three groups", Colour::Blue, 1, |it| it.mean_ms),
    ];
    collocation.plots.push(plot(Axis::log("mean latency of an update, ms"), latencies));
    let wait = line("one order, by turns", Colour::Orange, 1, |it| it.wait_ms);
    waits.plots.push(plot(Axis::linear("mean wait until it is executed, ms"), vec![wait]));

    let [one, three] = [0, 1].map(|of| all.iter().map(|(_, it)| it[of].per_second).fold(0.0, f64::max));
    collocation.shows += &format!(
        " Real processes with limited bandwidth make {} in one merged order, and {} with one group: ×{}.",
        short(three),
        short(one),
        short(three / one)
    );
    let [first, last] = [0, all.len() - 1].map(|at| short(all[at].1[1].wait_ms));
    waits.shows += &format!(
        " On real processes it waits {first} ms with one client, and {last} ms when the links are full."
    );
    Ok(format!(
        " Real: three servers with disks on this machine, and 1 to 48 clients, each with one update of {UPDATE_BYTES} bytes at a time. \
         The one group is an ordinary cluster. Of the three, an idle one gives up its turns when an executor asks."
    ))
}

/// Derives the costs from the CPU time per update of leaders and followers under load, with three and five servers. Each
/// extra follower costs the leader one send and one receive. A follower's work beyond those two is common to all servers. The
/// rest of the leader's work is for the client.
fn measure_costs(lab: &Lab) -> Result<Costs, Failure> {
    let [small, large] = [used_by_update(lab, 3)?, used_by_update(lab, 5)?];
    let message = (large[0] - small[0]) / 4.0;
    let own = small[1] - 2.0 * message;
    let request = (small[0] - own - 4.0 * message) / 2.0;
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "some thousand nanoseconds")]
    let [message, own, request] = [message, own, request].map(|of| of.max(1.0) as Nanos);
    Ok(Costs { message, own, request })
}

/// CPU nanoseconds per update, for the leader and for a follower.
fn used_by_update(lab: &Lab, servers: u8) -> Result<[f64; 2], Failure> {
    let mut cluster = lab.start(servers, "")?;
    let load = lab.load(MANY as usize, 6.0);
    let (measured, (used, seconds)) = lab.run_with(&mut cluster, &load, |stage| {
        let leader = usize::from(stage.leader()?);
        let processes = stage.servers.process_ids();
        let times = || {
            processes.iter().map(|id| processor_time(&id.to_string()).unwrap_or_default()).collect::<Vec<_>>()
        };
        let (before, begun) = (times(), stage.now());
        stage.wait_until(load.duration.mul_f64(0.9));
        let used = times().into_iter().zip(before).map(|(after, before)| after.saturating_sub(before));
        let mut used: Vec<Duration> = used.collect();
        let leaders = used.remove(leader);
        Ok::<_, Failure>((
            [leaders, used.iter().sum::<Duration>() / u32::from(servers - 1)],
            stage.now() - begun,
        ))
    })?;
    let updates = per_second(&measured) * seconds;
    Ok(used.map(|used| used.as_secs_f64() * 1e9 / updates))
}

#[expect(clippy::cast_precision_loss, reason = "it is shown with a few digits")]
fn micros(nanos: Nanos) -> f64 {
    nanos as f64 / 1e3
}

fn wide(title: &str, x: Axis, y: Axis, series: Vec<Series>) -> Plot {
    Plot { title: title.into(), size: Size::Wide, x, y, series, moments: Vec::new() }
}

/// Figure 6.1.
fn collocation(lab: &Lab, plan: &Plan, how: &str) -> Figure {
    let mut data = Table::new(&["groups", "clients", "updates_per_s", "mean_ms", "servers"]);
    let (mut series, mut best) = (Vec::new(), Vec::new());
    for (groups, colour) in [(1, Colour::Grey), (3, Colour::Blue)] {
        let mut points = Vec::new();
        for clients in lab.some(&[1, 2, 4, 8, 16, 32, 64, 128, 256, 512]) {
            // Keep the total number of clients equal.
            let measured =
                World::run(Plan { groups, clients: clients * 3 / u32::from(groups), ..plan.clone() });
            let (rate, latency) = (measured.per_second(), mean_ms(&measured.latencies));
            data.push(row![f64::from(groups), f64::from(3 * clients), rate, latency, "simulated"]);
            points.push((rate, latency));
        }
        best.push(points.iter().map(|point| point.0).fold(0.0, f64::max));
        let name = if groups == 1 { "one group" } else { "three groups" };
        series.push(Series::new(name, colour, Mark::LineWithDots, points));
    }
    Figure {
        name: "004-6.1",
        title: "One group and three groups on the same three machines".into(),
        shows: format!(
            "Three groups, each led by another machine, make up to {} updates/s, and one group {}: ×{} (in the paper more than ×2).",
            short(best[1]),
            short(best[0]),
            short(best[1] / best[0])
        ),
        how: format!("{how} Each dot is a number of clients, from 3 to 1,536."),
        plots: vec![wide(
            "Latency by updates a second",
            Axis::linear("updates a second"),
            Axis::log("mean latency of an update, ms"),
            series,
        )],
        beside: None,
        data,
    }
}

/// Figure 6.2.
fn machines(lab: &Lab, plan: &Plan, how: &str) -> Figure {
    let mut data = Table::new(&["answers", "groups", "updates_per_s"]);
    let mut rates: Vec<Vec<(f64, f64)>> = Vec::new();
    for (answers, name, _) in ORDERS {
        let mut points = Vec::new();
        for groups in lab.some(&[1_u16, 2, 4, 7, 16, 32, 64]) {
            // Overload of a single machine takes a while to show.
            let measured =
                if answers == Answers::Apart { BEGIN..BEGIN + 20 * MILLI } else { 300 * MILLI..400 * MILLI };
            let plan = Plan { groups, machines: groups, answers, measured, ..plan.clone() };
            let rate = World::run(plan).per_second();
            data.push(row![name, f64::from(groups), rate]);
            points.push((f64::from(groups), rate));
        }
        rates.push(points);
    }
    let (first, last) = (rates[0][0], rates[0][rates[0].len() - 1]);
    let most = |of: &[(f64, f64)]| of.iter().map(|point| point.1).fold(0.0, f64::max);
    let shows = format!(
        "{} groups on as many machines make {} times the updates/s of one. Where one machine executes all of them in one order, that machine is the \
         limit: {} updates/s by turns and {} by cuts.",
        last.0,
        short(last.1 / first.1),
        short(most(&rates[1])),
        short(most(&rates[2]))
    );
    let linear = rates[0].iter().map(|&(groups, _)| (groups, groups * first.1)).collect();
    let mut series = vec![Series::new("linear", Colour::Grey, Mark::Dashes, linear)];
    let lines = ORDERS.into_iter().zip(rates);
    series.extend(
        lines.map(|((_, name, colour), points)| Series::new(name, colour, Mark::LineWithDots, points)),
    );
    Figure {
        name: "004-6.2",
        title: "As many groups as machines".into(),
        shows,
        how: format!(
            "{how} {MANY} clients of each group. The paper has up to seven machines, and a line that is linear."
        ),
        plots: vec![wide(
            "Updates a second by groups",
            Axis::log("groups, and machines").with_ticks([1.0, 2.0, 4.0, 7.0, 16.0, 32.0, 64.0]),
            Axis::log("updates a second"),
            series,
        )],
        beside: None,
        data,
    }
}

/// The waiting times of 6.3.
fn waits(lab: &Lab, plan: &Plan, how: &str) -> Figure {
    let mut data = Table::new(&[
        "answers",
        "clients",
        "updates_per_s",
        "mean_wait_ms",
        "p99_wait_ms",
        "mean_latency_ms",
    ]);
    let (mut series, mut least) = (Vec::new(), Vec::new());
    for (answers, name, colour) in &ORDERS[1..] {
        let mut points = Vec::new();
        for clients in lab.some(&[2_u32, 8, 32, 128]) {
            let plan = Plan { clients, thinks: MILLI, answers: *answers, ..plan.clone() };
            let measured = World::run(plan);
            let (rate, wait) = (measured.per_second(), mean_ms(&measured.waits));
            let (slow, latency) = (quantile_ms(&measured.waits, 0.99), mean_ms(&measured.latencies));
            data.push(row![*name, f64::from(3 * clients), rate, wait, slow, latency]);
            points.push((rate, wait));
        }
        least.push((points[0].1, points[points.len() - 1].1));
        series.push(Series::new(*name, *colour, Mark::LineWithDots, points));
    }
    Figure {
        name: "004-6.3",
        title: "How long commands wait for those of other groups".into(),
        shows: format!(
            "What is chosen waits {} ms for its turn where there is little to do and {} ms where there is much; for a cut it waits {} ms and {} ms. (In the paper \
             0.1 to 0.3 ms, and less under load.)",
            short(least[0].0),
            short(least[0].1),
            short(least[1].0),
            short(least[1].1)
        ),
        how: format!(
            "{how} Three groups; each says once a millisecond how far it is. Clients think for a millisecond."
        ),
        plots: vec![wide(
            "Mean wait by updates a second",
            Axis::log("updates a second"),
            Axis::linear("mean wait until it is executed, ms"),
            series,
        )],
        beside: None,
        data,
    }
}

/// Quantifies the claim in 5.3 about a group that cannot agree.
fn death(plan: &Plan, how: &str) -> Figure {
    const GROUPS: u16 = 4;
    const DIES: Nanos = 200 * MILLI;
    const LASTS: Nanos = 1_200 * MILLI;
    const BIN: Nanos = 10 * MILLI;
    let mut data = Table::new(&["answers", "leader_of", "until_ms", "updates_per_s_of_others"]);
    let mut beside = Table::new(&[
        "",
        "a group loses its leader: others without an answer, ms",
        "the group that cuts does, ms",
    ]);
    let mut series = Vec::new();
    for (answers, name, colour) in ORDERS {
        let mut silences = Vec::new();
        for dies in [2, 0] {
            let (clients, thinks) = (16, MILLI);
            let (groups, machines, dies_at) = (GROUPS, GROUPS, Some((dies, DIES)));
            let plan = Plan {
                groups,
                machines,
                clients,
                thinks,
                answers,
                measured: BEGIN..LASTS,
                dies: dies_at,
                ..*plan
            };
            let mut answered = World::run(plan).answered;
            answered.remove(dies.into());
            let silence = answered.iter().map(|of_group| longest_silence(of_group, LASTS)).max().unwrap_or(0);
            silences.push(micros(silence) / 1e3);
            let all: Vec<Nanos> = answered.into_iter().flatten().collect();
            let bins = (BEGIN / BIN..LASTS / BIN).map(|bin| {
                let within = all.iter().filter(|&&at| at / BIN == bin).count();
                (
                    micros((bin + 1) * BIN) / 1e3,
                    f64::from(u32::try_from(within).unwrap_or(u32::MAX)) * 1e9 / micros(BIN) / 1e3,
                )
            });
            let points: Vec<_> = bins.collect();
            points.iter().for_each(|&(until, rate)| data.push(row![name, f64::from(dies), until, rate]));
            if dies != 0 {
                series.push(Series::new(name, colour, Mark::Line, points));
            }
        }
        beside.push(row![name, silences[0], silences[1]]);
    }
    let silence = |row: usize, column: usize| match &beside.rows[row][column] {
        super::table::Cell::Number(ms) => short(*ms),
        super::table::Cell::Text(word) => word.clone(),
    };
    Figure {
        name: "004-5.3",
        title: "What a group without a leader does to the others".into(),
        shows: format!(
            "By turns nobody is answered for {} ms when one of {GROUPS} groups loses its leader; by cuts the others wait {} ms at most, and {} ms if it is the \
             group that cuts.",
            silence(1, 1),
            silence(2, 1),
            silence(2, 2)
        ),
        how: format!(
            "{how} {GROUPS} groups on as many machines, of which one dies at 200 ms. That is why `kv watch --moments` follows cuts."
        ),
        plots: vec![Plot {
            moments: vec![(200.0, "the leader of group 2 dies".into())],
            ..wide(
                "Updates a second of the other groups",
                Axis::linear("time, ms"),
                Axis::linear("updates a second"),
                series,
            )
        }],
        beside: Some(beside),
        data,
    }
}

/// The longest time without an answer.
fn longest_silence(answered: &[Nanos], until: Nanos) -> Nanos {
    let mut last = BEGIN;
    let gaps = answered.iter().chain([&until]).map(|&at| at - std::mem::replace(&mut last, at));
    gaps.max().unwrap_or(0)
}
