//! Three disks on which two leaders, one after the other, get votes for two slots. Then one disk may be replaced or damaged, and every
//! set of them is salvaged. The members do not change.

use std::fmt::{self, Display, Formatter};

use spec::internal::salvage::{Disk, Founding, restored_slot, salvage};
use spec::{Command, Delivery, Durable, Record, ServerId, SessionId, Slot, Update, View};

use super::exhaust::explore;
use super::world::{Decision, Mistake, Place, Probe, Variant, World, listed, require};

pub(super) const DECISION: Decision = Decision {
    name: "salvage",
    handler: "integrity/salvage.rs",
    claim: "a salvage that is called complete has every chosen value",
    mistakes: &[NEW_DISK_COUNTS],
    explore: explore::<State>,
};

const NEW_DISK_COUNTS: Mistake =
    Mistake { name: "new-disk-counts", instead: "a disk that replaces a lost one counts like the lost one" };

const VIEWS: u8 = 2;
/// Each slot has a session of its own, which the slots before these have opened.
const SLOTS: [u64; 2] = [3, 4];
const FOUNDING: Founding = Founding { servers: 3, phase2_quorum: 2, sessions_max: 2 };

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Loss {
    /// By `recover`, which has not yet started.
    Replaced,
    /// By `init`.
    Initialised,
    Damaged,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
struct State {
    view: u8,
    /// By slot: what the leader proposes, each server's vote as its view and value, and the chosen value.
    proposals: [u8; 2],
    votes: [[Option<(u8, u8)>; 3]; 2],
    chosen: [Option<u8>; 2],
    /// Whether server 0 has learnt the first slot.
    has_learnt: bool,
    /// What has become of the disk of server 1.
    loss: Option<Loss>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    /// By the promises of all but this server.
    Elect(usize),
    Vote {
        server: usize,
        at: usize,
    },
    Learn,
    Lose(Loss),
}

fn command(at: usize, value: u8) -> Command<u8> {
    Command::Update(Update { session: SessionId(Slot(at as u64 + 1)), sequence: 1, value })
}

impl State {
    fn disk(&self, server: u8, variant: Variant) -> Disk<u8> {
        let sessions =
            (1..=2).map(|nonce| Record::Learnt { slot: Slot(nonce), command: Command::Open { nonce } });
        let votes = (0..2).filter_map(|at| {
            let (view, value) = self.votes[at][usize::from(server)]?;
            Some(Record::Vote {
                view: View::new(view.into(), ServerId(0)),
                slot: Slot(SLOTS[at]),
                command: command(at, value),
            })
        });
        let learnt = self.chosen[0].filter(|_| server == 0 && self.has_learnt);
        let learnt = learnt.map(|value| Record::Learnt { slot: Slot(SLOTS[0]), command: command(0, value) });
        let durable = sessions.chain(votes).chain(learnt).collect();
        let mut disk = Disk { server: ServerId(server), incarnation: 0, is_whole: true, durable };
        match self.loss.filter(|_| server == 1) {
            Some(Loss::Replaced) => {
                (disk.durable, disk.incarnation) =
                    (Durable::default(), (!variant.is(NEW_DISK_COUNTS)).into());
            }
            Some(Loss::Initialised) => (disk.durable, disk.is_whole) = (Durable::default(), false),
            Some(Loss::Damaged) => {
                disk.durable.apply(Record::Lacks { up_to: Slot(SLOTS[0]), snapshot: false });
            }
            None => {}
        }
        disk
    }

    fn fault_of(&self, disks: &[Disk<u8>]) -> Option<&'static str> {
        let left = salvage(disks, FOUNDING)?;
        let value_of = |wanted: u64| {
            left.deliveries.iter().find_map(|delivery| match *delivery {
                Delivery::Apply { slot, value, .. } if slot.0 == wanted => Some(value),
                _ => None,
            })
        };
        if left.is_complete
            && (0..2).any(|at| self.chosen[at].is_some_and(|it| value_of(SLOTS[at]) != Some(it)))
        {
            Some("some disks would now be called complete, and lack a chosen value")
        } else if !left.is_complete && disks.len() > 1 && self.loss.is_none() {
            Some("a majority of whole disks would now be called incomplete")
        } else {
            (restored_slot(left.last) < Some(Slot(SLOTS[1])))
                .then_some("a restored cluster would use a slot again")
        }
    }
}

impl World for State {
    type Action = Action;

    const PROBES: &'static [Probe<Self>] = &[("a disk has a vote against the chosen value", |state| {
        state.chosen[0]
            .is_some_and(|chosen| state.votes[0].iter().flatten().any(|&(_, value)| value != chosen))
    })];

    fn initial(_: Variant) -> Vec<Self> {
        vec![Self { view: 1, proposals: [1; 2], ..Self::default() }]
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        for server in 0..3 {
            actions.extend([
                Action::Elect(server),
                Action::Vote { server, at: 0 },
                Action::Vote { server, at: 1 },
            ]);
        }
        actions.push(Action::Learn);
        actions.extend([Loss::Replaced, Loss::Initialised, Loss::Damaged].map(Action::Lose));
    }

    fn take(&mut self, action: Action, _: Variant) -> Option<()> {
        require(self.loss.is_none())?;
        match action {
            Action::Elect(absent) => {
                require(self.view < VIEWS)?;
                self.view += 1;
                let reported = |votes: [Option<(u8, u8)>; 3]| {
                    (0..3).filter(|&it| it != absent).filter_map(|it| votes[it]).max()
                };
                self.proposals =
                    self.votes.map(|votes| reported(votes).map_or(self.view, |(_, value)| value));
            }
            Action::Vote { server, at } => {
                let vote = Some((self.view, self.proposals[at]));
                self.votes[at][server] = vote;
                if self.votes[at].iter().filter(|&&it| it == vote).count() > 1 {
                    self.chosen[at] = Some(self.proposals[at]);
                }
            }
            Action::Learn => self.has_learnt = self.chosen[0].is_some(),
            Action::Lose(loss) => self.loss = Some(loss),
        }
        Some(())
    }

    fn fault(&self, variant: Variant) -> Option<&'static str> {
        let disks = [0, 1, 2, 0].map(|server| self.disk(server, variant));
        let mut sets = disks[..3].chunks(1).chain(disks.windows(2)).chain([&disks[..3]]);
        sets.find_map(|set| self.fault_of(set))
    }

    fn place(&self, action: &Action) -> Place {
        match *action {
            Action::Elect(_) => Place::Across,
            Action::Vote { server, .. } => u8::try_from(server).map_or(Place::Across, Place::At),
            Action::Learn => Place::At(0),
            Action::Lose(_) => Place::Fault(1),
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        let server = |server: usize| {
            let votes = SLOTS.iter().zip(self.votes).filter_map(|(slot, votes)| {
                votes[server].map(|(view, value)| format!("value {value} in slot {slot} and view {view}"))
            });
            let disk = match self.loss.filter(|_| server == 1) {
                Some(Loss::Damaged) => " Its disk has lost the vote for slot 3.",
                Some(_) => " Its new disk has none of them.",
                None if server == 0 && self.has_learnt => " It knows that slot 3 is chosen.",
                None => "",
            };
            (format!("server {server}"), format!("Votes: {}.{disk}", listed(votes)))
        };
        let chosen = SLOTS
            .iter()
            .zip(self.chosen)
            .filter_map(|(slot, it)| Some(format!("value {} in slot {slot}", it?)));
        let log = format!("The view is {}. Chosen: {}.", self.view, listed(chosen));
        (0..3).map(server).chain([("the log".into(), log)]).collect()
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("A leader of three servers proposes values for the slots 3 and 4.")
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Elect(absent) => write!(f, "a new leader is elected without server {absent}"),
            Self::Vote { server, at } => write!(f, "server {server} votes for slot {}", SLOTS[*at]),
            Self::Learn => f.write_str("server 0 learns slot 3"),
            Self::Lose(Loss::Replaced) => {
                f.write_str("server 1 loses its disk, and `recover` gives it a new one")
            }
            Self::Lose(Loss::Initialised) => {
                f.write_str("server 1 loses its disk, and `init` gives it a new one")
            }
            Self::Lose(Loss::Damaged) => f.write_str("the disk of server 1 loses its vote for slot 3"),
        }
    }
}
