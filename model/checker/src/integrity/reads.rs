//! Reads at a follower that lags and restarts. Its clients and its own program each have a table of reads, and the leader's answers
//! can be lost, repeated or late.

use std::fmt::{self, Display, Formatter};

use spec::Slot;
use spec::internal::read_index::Reads;

use super::exhaust::explore;
use super::world::{Decision, Mistake, Place, Probe, Variant, World, require};

pub(super) const DECISION: Decision = Decision {
    name: "reads",
    handler: "integrity/read_index.rs",
    claim: "a read at a follower sees all that was acknowledged before it",
    mistakes: &[NUMBERS_SHARED, NUMBERS_RESTART],
    explore: explore::<State>,
};

const NUMBERS_SHARED: Mistake = Mistake {
    name: "numbers-shared",
    instead: "the reads of clients and of the program have the same numbers",
};
const NUMBERS_RESTART: Mistake =
    Mistake { name: "numbers-restart", instead: "each start numbers its reads alike" };

const SLOTS: u64 = 2;
const READS: usize = 2;

/// A read, with the number of its question and the last slot that was acknowledged when it began.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Read {
    number: u64,
    floor: u64,
    index: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct State {
    chosen: u64,
    applied: u64,
    reads: Vec<Read>,
    /// Each holds places in `reads`.
    tables: [Reads<usize>; 2],
    has_restarted: bool,
    fault: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    Choose,
    Apply,
    Begin(usize),
    Answer(usize),
    Deliver(usize),
    Fail(usize),
    Restart,
}

fn tables(start: u64, variant: Variant) -> [Reads<usize>; 2] {
    let start = if variant.is(NUMBERS_RESTART) { 0 } else { start };
    [0, u64::from(!variant.is(NUMBERS_SHARED))].map(|table| Reads::new(1_000 * start + 100 * table))
}

impl World for State {
    type Action = Action;

    const LANES: &'static [&'static str] = &["leader", "follower"];
    const PROBES: &'static [Probe<Self>] =
        &[("a read waits for its index", |it| it.tables[0].clone().take_ready(Slot(SLOTS)).is_some())];

    fn initial(variant: Variant) -> Vec<Self> {
        vec![Self {
            chosen: 0,
            applied: 0,
            reads: Vec::new(),
            tables: tables(0, variant),
            has_restarted: false,
            fault: None,
        }]
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        actions.extend([Action::Choose, Action::Apply, Action::Begin(0), Action::Begin(1), Action::Restart]);
        actions.extend(
            (0..self.reads.len())
                .flat_map(|read| [Action::Answer(read), Action::Deliver(read), Action::Fail(read)]),
        );
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Choose => self.chosen = SLOTS.min(self.chosen + 1),
            Action::Apply => self.applied = self.chosen.min(self.applied + 1),
            Action::Begin(table) => {
                require(self.reads.len() < READS)?;
                let number = self.tables[table].push(self.reads.len());
                self.reads.push(Read { number, floor: self.chosen, index: None });
            }
            Action::Answer(read) => _ = self.reads[read].index.get_or_insert(self.chosen),
            Action::Deliver(read) => {
                let (number, index) = (self.reads[read].number, self.reads[read].index?);
                self.tables.iter_mut().for_each(|table| table.on_index(number, Slot(index)));
            }
            Action::Fail(read) => {
                let number = self.reads[read].number;
                if self.tables.iter_mut().filter_map(|table| table.remove(number)).any(|it| it != read) {
                    self.fault = Some("a read has got another read's failure");
                }
            }
            Action::Restart => {
                require(!self.has_restarted)?;
                (self.tables, self.has_restarted) = (tables(1, variant), true);
            }
        }
        while let Some(read) = self.tables.iter_mut().find_map(|table| table.take_ready(Slot(self.applied))) {
            if self.applied < self.reads[read].floor {
                self.fault = Some("a read has missed an acknowledged update");
            }
        }
        Some(())
    }

    fn fault(&self, _: Variant) -> Option<&'static str> {
        self.fault
    }

    fn place(&self, action: &Action) -> Place {
        match action {
            Action::Choose | Action::Answer(_) => Place::At(0),
            Action::Apply | Action::Begin(_) => Place::At(1),
            Action::Deliver(_) | Action::Fail(_) => Place::Arrow { from: 0, to: 1 },
            Action::Restart => Place::Fault(1),
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        let read = |(at, Read { number, floor, index }): (usize, &Read)| {
            let answer = index.map_or("has not answered".into(), |it| format!("has answered with slot {it}"));
            (
                format!("read {at}"),
                format!("Has the number {number}, and must see slot {floor}. The leader {answer}."),
            )
        };
        let servers = [
            ("leader".into(), format!("Has acknowledged the log up to slot {}.", self.chosen)),
            ("follower".into(), format!("Has applied the log up to slot {}.", self.applied)),
        ];
        servers.into_iter().chain(self.reads.iter().enumerate().map(read)).collect()
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("A follower asks the leader for each read. The reads are counted from 0.")
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Choose => f.write_str("the leader acknowledges an update"),
            Self::Apply => f.write_str("the follower applies an update"),
            Self::Begin(0) => f.write_str("a client begins a read"),
            Self::Begin(_) => f.write_str("the follower's program begins a read"),
            Self::Answer(read) => write!(f, "the leader sends the index for read {read}"),
            Self::Deliver(read) => write!(f, "the index for read {read} arrives"),
            Self::Fail(read) => write!(f, "the leader says that read {read} has failed"),
            Self::Restart => f.write_str("the follower restarts"),
        }
    }
}
