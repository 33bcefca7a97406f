//! Timed runs: samples of scopes that are far too large to exhaust. Messages take time and timers fire when they are due, so a run
//! fills many slots between its faults. Each step is one of the model's, and is judged like those of a search.

pub(super) mod scope;

use std::ops::ControlFlow;

use litemap::LiteMap;
use spec::{ServerId, Timer};

use crate::properties::{self, RECOVERABILITY, bit};
use crate::scope::SERVERS_MAX;
use crate::state::{MessageRef, Spent, State, ones};
use crate::step::Input;
use crate::step::timers::TIMERS;
use crate::support::random::Random;
use crate::system::memory::Memory;
use crate::system::{Action, System};
pub use scope::timed_scope;

/// Time passes in instants, of which so many make a clock unit. A message takes one or two.
const INSTANTS: i64 = 4;

/// States, each with the action taken from it.
type Path = Vec<(State, Option<Action>)>;

/// Ends with the property that is violated.
type Judged = ControlFlow<&'static str>;

/// A run, and the property that its last state violates, if any.
pub fn timed_run(system: &System, mut random: Random) -> (Path, Option<&'static str>) {
    let mut run = Timed {
        system,
        memory: Memory::default(),
        state: system.initial_state(),
        path: Vec::new(),
        now: 0,
        timers: LiteMap::new(),
        flying: LiteMap::new(),
        cut_until: Default::default(),
        loses_one_in: random.pick(&[5, 15, 50, 1000]),
        keeps_cut_messages: random.one_in(3),
        random,
    };
    for server in system.servers() {
        run.timers.insert((server, Timer::Election), run.random.time_up_to(INSTANTS));
    }
    if system.scope.begun {
        run.timers.insert((ServerId(0), Timer::Renew), 0);
        run.timers.insert((ServerId(0), Timer::Retry), 0);
    }
    let violated = run.run().break_value();
    run.path.push((run.state, None));
    (run.path, violated)
}

/// What may happen in an instant, besides deliveries and timeouts.
#[derive(Clone, Copy)]
enum Event {
    /// Up to so many inputs of this kind, at one server.
    Inputs(u8, fn(Input) -> bool),
    Partition,
}

/// Each event, with the odds against it from which a run takes one.
const EVENTS: [(Event, [usize; 3]); 8] = [
    (Event::Inputs(6, |it| matches!(it, Input::Submit(_))), [8, 20, 40]),
    (Event::Inputs(2, |it| matches!(it, Input::Change(_))), [15, 40, 80]),
    (Event::Inputs(4, |it| it == Input::Read), [20, 60, 1000]),
    (Event::Inputs(1, |it| it == Input::Elect), [10, 30, 100]),
    (Event::Inputs(1, |it| it == Input::Compact), [8, 40, 1000]),
    (Event::Inputs(1, |it| matches!(it, Input::Resign | Input::Doubt(_))), [25, 100, 1000]),
    (Event::Inputs(1, |it| matches!(it, Input::Crash(_) | Input::Wipe | Input::Damage(_))), [25, 70, 1000]),
    (Event::Partition, [15, 40, 100]),
];

struct Timed<'a> {
    system: &'a System,
    memory: Memory,
    random: Random,
    state: State,
    path: Path,
    now: i64,
    timers: LiteMap<(ServerId, Timer), i64>,
    /// By their time of arrival.
    flying: LiteMap<i64, Vec<MessageRef>>,
    /// By sender and receiver.
    cut_until: [[i64; SERVERS_MAX]; SERVERS_MAX],
    loses_one_in: usize,
    /// Whether a cut link delivers its messages when it is mended.
    keeps_cut_messages: bool,
}

impl Timed<'_> {
    fn run(&mut self) -> Judged {
        let events = EVENTS.map(|(event, odds)| (event, self.random.pick(&odds)));
        let end = INSTANTS * self.random.pick(&[20, 40, 80]);
        while self.now < end && !self.system.overflowed() {
            self.pass_time()?;
            for (event, odds) in events {
                if self.random.one_in(odds) {
                    self.cause(event)?;
                }
            }
        }
        judge(self.system.broken(&self.state, bit(RECOVERABILITY)))
    }

    fn pass_time(&mut self) -> Judged {
        self.now += 1;
        if self.system.scope.lease.is_some_and(|it| self.now % (INSTANTS * i64::from(it.slow.max(1))) == 0) {
            let ticks: Vec<_> = self.system.ticks(&self.state).collect();
            if let Some(&tick) = ticks.get(self.random.below(ticks.len())) {
                self.take(Action::Tick(tick))?;
            }
        }
        let arrived = self.flying.remove(&self.now).unwrap_or_default();
        for server in self.system.servers() {
            let mut own = arrived.iter().filter(|it| it.to == server);
            own.try_for_each(|&message| self.give(server, Input::Deliver(message)))?;
            for (timer, input) in TIMERS {
                if self.timers.get(&(server, timer)).is_some_and(|&due| due <= self.now) {
                    self.timers.remove(&(server, timer));
                    self.offer(server, |it| it == input)?;
                }
            }
            if !self.state.nodes[usize::from(server.0)].unwritten.is_empty() && self.random.one_in(2) {
                self.give(server, Input::Flush)?;
            }
        }
        Judged::Continue(())
    }

    fn cause(&mut self, event: Event) -> Judged {
        let leaders = self.system.servers().filter(|it| self.state.nodes[usize::from(it.0)].leads());
        let favoured: Vec<_> = leaders.flat_map(|it| [it; 4]).chain(self.system.servers()).collect();
        let server = self.random.pick(&favoured);
        match event {
            Event::Inputs(most, is_meant) => {
                (0..=self.random.up_to(most - 1)).try_for_each(|_| self.offer(server, is_meant))?;
            }
            Event::Partition => {
                let side = 1 << server.0 | u64::from(self.random.one_in(2)) << self.random.below(SERVERS_MAX);
                let longest = INSTANTS * self.random.pick(&[4, 12, 40]);
                let until = self.now + self.random.time_up_to(longest);
                let (outwards, inwards) =
                    self.random.pick(&[(until, until), (until, until), (until, 0), (0, until)]);
                for (inside, outside) in
                    ones(side).flat_map(|it| ones(!side % (1 << SERVERS_MAX)).map(move |other| (it, other)))
                {
                    (self.cut_until[inside][outside], self.cut_until[outside][inside]) = (outwards, inwards);
                }
            }
        }
        Judged::Continue(())
    }

    /// Gives a server one such input, if the bounds allow any.
    fn offer(&mut self, server: ServerId, is_meant: impl Fn(Input) -> bool) -> Judged {
        let spent: Vec<_> = self.state.servers().iter().map(|node| Spent::of(node)).collect();
        let (node, mut inputs) = (self.state.nodes[usize::from(server.0)], Vec::new());
        self.system.inputs(&self.state.ghost, &spent, server, node, &mut |input| {
            inputs.extend(is_meant(input).then_some(input));
        });
        inputs
            .get(self.random.below(inputs.len()))
            .map_or(Judged::Continue(()), |&input| self.give(server, input))
    }

    fn give(&mut self, server: ServerId, input: Input) -> Judged {
        let local = self.system.local(&self.state, server, input);
        if self.system.is_within(local) {
            for &(timer, after, spread) in &local.armed {
                let due = self.now + INSTANTS * after.0 + self.random.time_up_to(INSTANTS * spread.0);
                if timer != Timer::CatchUp || !self.timers.contains_key(&(server, timer)) {
                    self.timers.insert((server, timer), due);
                }
            }
            local.sent.iter().for_each(|&message| self.send(message));
        }
        self.take(Action::At(server, input))
    }

    fn send(&mut self, message: MessageRef) {
        let leaves = self.now.max(self.cut_until[usize::from(message.from.0)][usize::from(message.to.0)]);
        let is_lost =
            (leaves > self.now && !self.keeps_cut_messages) || self.random.one_in(self.loses_one_in);
        let first = (!is_lost).then(|| leaves + 1 + i64::from(self.random.one_in(8)));
        let late_copy = self.random.one_in(20).then(|| leaves + 1 + self.random.time_up_to(20 * INSTANTS));
        first.into_iter().chain(late_copy).for_each(|at| {
            let arriving = self.flying.entry(at).or_default();
            if !arriving.contains(&message) {
                arriving.push(message);
            }
        });
    }

    fn take(&mut self, action: Action) -> Judged {
        let Some(next) = self.system.next(&mut self.memory, &self.state, action) else {
            return Judged::Continue(());
        };
        self.path.push((std::mem::replace(&mut self.state, next), Some(action)));
        judge(self.system.broken_by_facts(&next))
    }
}

fn judge(broken: u64) -> Judged {
    ones(broken).next().map_or(Judged::Continue(()), |place| Judged::Break(properties::name(place)))
}
