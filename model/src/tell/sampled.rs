//! Tells a sampled run whose replicas have run by value.

use model_checker::sample::{Event, FOR_GOOD, Run, Setting, Step};
use spec::{Input, ServerId, Timer};

use super::act::Act;
use super::words::{self, the_servers};
use crate::scope::Value;

/// The setting of a run.
pub(super) fn setting(run: &Run) -> String {
    let Setting { servers, config, timely, delay, sync, lateness, .. } = &run.setting;
    let lease = match config.lease_term.0 {
        0 => "There are no leases".into(),
        term => format!("A lease lasts {term}, and is renewed every {}", config.renew_interval.0),
    };
    let rest = match timely.is_empty() {
        true => format!(
            "The first {} found the group. A window has {} slots, and {} sessions are kept.\nA message that no step receives is lost",
            config.servers, config.window, config.sessions_max
        ),
        false => format!(
            "Server {} holds the lease from time 0, and its timely quorum is {}.\n\
             There a message takes up to {delay}, a wait for the disk up to {sync}, and a timer is up to {lateness} late",
            config.me,
            the_servers(timely.iter())
        ),
    };
    format!(
        "There are {servers} servers, with quorums of {} and {}. {lease}.\n{rest}.",
        config.phase1_quorum, config.phase2_quorum
    )
}

/// A line for the event, and one for each effect.
pub fn step(step: &Step) -> Vec<String> {
    let (server, act) = (step.server, |act: Act| words::act(&act));
    let event = match &step.event {
        Event::Input(it) => input(server, it),
        Event::Batch(all) => {
            format!("in one batch: {}", all.iter().map(|it| input(server, it)).collect::<Vec<_>>().join("; "))
        }
        Event::Damage { snapshot: true } => act(Act::Damage { server, snapshot: true }),
        Event::Damage { snapshot: false } => format!("server {server} restarts with its open votes lost"),
        Event::Flush => act(Act::Flush { server }),
        Event::Compact => act(Act::Compact { server }),
        Event::Restart => act(Act::Crash { server, kept: 0 }),
        Event::Wipe => act(Act::Wipe { server }),
        Event::Cut { until: FOR_GOOD, .. } => format!("server {server} goes down for good"),
        Event::Leap => format!("the clock of server {server} jumps ahead by a grant term"),
        Event::Cut { outwards: true, until } => format!("nobody hears server {server} until time {until}"),
        Event::Cut { outwards: false, until } => format!("server {server} hears nobody until time {until}"),
    };
    [event].into_iter().chain(words::effects(&step.effects)).collect()
}

fn input(server: ServerId, input: &Input<Value>) -> String {
    let act = |act: Act| words::act(&act);
    match input {
        Input::Receive { from, message, .. } => {
            format!("server {server} receives {} from {from}", words::message(message))
        }
        Input::Timeout(Timer::Election) => {
            format!("the election timer of server {server} runs out")
        }
        Input::Timeout(Timer::Renew) => {
            format!("the renewal timer of server {server} runs out")
        }
        Input::Timeout(Timer::Retry) => act(Act::Retry { server }),
        Input::Timeout(Timer::Forward) => act(Act::Forward { server }),
        Input::Timeout(Timer::CatchUp) => act(Act::CatchUp { server }),
        Input::Submit(it) => {
            format!("a client submits {} at server {server}", words::command(it))
        }
        Input::Read(_) => act(Act::Read { server }),
        Input::Install(it) => format!("server {server} gets a snapshot up to slot {}", it.slot),
        Input::Campaign => act(Act::Elect { server }),
        Input::Resign => act(Act::Resign { server }),
        Input::Doubt(clocks) => act(Act::Doubt { server, clocks: clocks.iter().collect() }),
    }
}
