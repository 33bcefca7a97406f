//! Tells a sampled run that spares one quorum.

use model_checker::internal::timely::{Event, Setting, Step, TimelyRun};
use spec::{Input, Timer};

use super::act::Act;
use super::words::{self, the_servers};

/// How many steps a story has at most.
const STEPS_TOLD: usize = 20;

/// The setting of a run, and its last steps that concern the leader or attempt a view.
pub fn story(run: &TimelyRun) -> String {
    let Setting { config, timely, delay, sync, lateness } = &run.setting;
    let matters = |it: &&Step| it.attempts() || (it.server == config.me && !matches!(it.event, Event::Flush));
    let mut backwards = run.steps.iter().rev();
    let told: Vec<_> =
        backwards.next().into_iter().chain(backwards.filter(matters)).take(STEPS_TOLD).collect();
    let steps: String =
        told.into_iter().rev().map(|it| format!("{:>5}  {}\n", it.at, step(it).join("\n       "))).collect();
    format!(
        "Of {} servers, server {} holds the lease from time 0. The term is {}, with a renewal every {}.\n\
         The timely quorum is {}. There a message takes up to {delay}, a wait for the disk up to {sync},\n\
         and a timer is up to {lateness} late. These are the last steps of the leader and of candidates, with their times:\n\n{steps}",
        config.servers,
        config.me,
        config.lease_term.0,
        config.renew_interval.0,
        the_servers(timely.iter()),
    )
}

/// A line for the event, and one for each effect.
pub fn step(step: &Step) -> Vec<String> {
    let (server, act) = (step.server, |act: Act| words::act(&act));
    let event = match &step.event {
        Event::Input(Input::Receive { from, message, .. }) => {
            format!("server {server} receives {} from {from}", words::message(message))
        }
        Event::Input(Input::Timeout(Timer::Election)) => {
            format!("the election timer of server {server} runs out")
        }
        Event::Input(Input::Timeout(Timer::Renew)) => {
            format!("the renewal timer of server {server} runs out")
        }
        Event::Input(Input::Timeout(Timer::Retry)) => act(Act::Retry { server }),
        Event::Input(Input::Timeout(Timer::Forward)) => act(Act::Forward { server }),
        Event::Input(Input::Timeout(Timer::CatchUp)) => act(Act::CatchUp { server }),
        Event::Input(Input::Submit(it)) => {
            format!("a client submits {} at server {server}", words::command(it))
        }
        Event::Input(Input::Read(_)) => act(Act::Read { server }),
        Event::Input(Input::Install(it)) => format!("server {server} gets a snapshot up to slot {}", it.slot),
        Event::Input(Input::Campaign) => act(Act::Elect { server }),
        Event::Input(Input::Resign) => act(Act::Resign { server }),
        Event::Input(Input::Doubt(clocks)) => act(Act::Doubt { server, clocks: clocks.iter().collect() }),
        Event::Flush => act(Act::Flush { server }),
        Event::Compact => act(Act::Compact { server }),
        Event::Restart => act(Act::Crash { server, kept: 0 }),
        Event::Wipe => act(Act::Wipe { server }),
        Event::Leap => format!("the clock of server {server} jumps ahead by a grant term"),
        Event::Cut { outwards: true, until } => format!("nobody hears server {server} until time {until}"),
        Event::Cut { outwards: false, until } => format!("server {server} hears nobody until time {until}"),
    };
    [event].into_iter().chain(words::effects(&step.effects)).collect()
}
