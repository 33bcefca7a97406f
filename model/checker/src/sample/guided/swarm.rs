//! What one short walk does. Each leaves out about half of the kinds of action, and may hold back the messages of some servers and
//! kinds (swarm testing, Groce et al. 2012).

use std::mem::discriminant;

use spec::ServerId;

use super::Point;
use crate::state::MessageRef;
use crate::step::Input;
use crate::support::random::{Random, digest};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Deliver,
    /// Any message of the run arrives, late or again.
    Repeat,
    Tick,
    Elect,
    Renew,
    Timer,
    Submit,
    Change,
    Read,
    Flush,
    Compact,
    Upset,
    FailDisk,
}

/// Each kind besides deliveries, with the odds against it in a walk.
const KINDS: [(Kind, usize); 12] = [
    (Kind::Repeat, 2),
    (Kind::Tick, 2),
    (Kind::Elect, 2),
    (Kind::Renew, 2),
    (Kind::Timer, 2),
    (Kind::Submit, 2),
    (Kind::Change, 2),
    (Kind::Read, 2),
    (Kind::Flush, 2),
    (Kind::Compact, 2),
    (Kind::Upset, 4),
    (Kind::FailDisk, 4),
];

impl Kind {
    pub(super) fn of(input: Input) -> Self {
        match input {
            Input::Deliver(_) => Self::Deliver,
            Input::Tick(_) => Self::Tick,
            Input::Elect => Self::Elect,
            Input::Renew => Self::Renew,
            Input::Retry | Input::Forward | Input::CatchUp => Self::Timer,
            Input::Submit(_) => Self::Submit,
            Input::Change(_) => Self::Change,
            Input::Read => Self::Read,
            Input::Flush => Self::Flush,
            Input::Compact => Self::Compact,
            Input::Crash(_) | Input::Resign | Input::Doubt(_) => Self::Upset,
            Input::Wipe | Input::Damage(_) => Self::FailDisk,
        }
    }

    /// Who gets such an input: the server of the last step, or mostly one in the role that it is meant for.
    pub(super) fn server(self, point: &Point, random: &mut Random) -> ServerId {
        if random.one_in(3) {
            return point.last;
        }
        let servers = point.state.servers();
        let mut some = std::iter::repeat_with(|| random.pick(servers));
        let suited = some.by_ref().take(7).find(|node| match self {
            Self::Elect => !node.leads(),
            Self::Renew | Self::Submit | Self::Change | Self::Read => node.leads(),
            _ => true,
        });
        suited.or_else(|| some.next()).map_or(point.last, |node| node.replica.config().me)
    }
}

pub(super) struct Swarm {
    /// Each kind as often as its weight says.
    kinds: Vec<Kind>,
    /// As bits: one side of a partition, the kinds of message that wait, and the servers whose disks and own messages take their time.
    apart: u64,
    held: u64,
    slow: u64,
    /// Which message arrives: the oldest, the newest or any.
    order: usize,
    /// Whether most messages in flight are lost before the walk.
    pub(super) loses: bool,
}

impl Swarm {
    pub(super) fn draw(random: &mut Random) -> Self {
        let mut kinds = vec![Kind::Deliver; random.pick(&[8, 24])];
        for (kind, odds) in KINDS {
            let weight = if random.one_in(odds) { random.pick(&[1, 2, 6]) } else { 0 };
            kinds.extend(std::iter::repeat_n(kind, weight));
        }
        // In so many walks of four, each bit is set with these odds.
        let [apart, held, slow] = [(3, 8, 4), (2, 64, 5), (1, 8, 3)].map(|(walks, bits, odds)| {
            let bits = if random.below(4) < walks { bits } else { 0 };
            (0..bits).map(|at| u64::from(random.one_in(odds)) << at).sum()
        });
        Self { kinds, apart, held, slow, order: random.below(3), loses: random.one_in(4) }
    }

    pub(super) fn kind(&self, random: &mut Random) -> Kind {
        random.pick(&self.kinds)
    }

    /// The place of the message that arrives next.
    pub(super) fn message(&self, flying: &[MessageRef], random: &mut Random) -> Option<usize> {
        let (count, any) = (flying.len(), random.below(flying.len()));
        let mut places = (0..count).map(|at| [at, count - 1 - at, (any + at) % count][self.order]);
        places.find(|&at| {
            let it = flying[at];
            has(self.apart, it.from.0) == has(self.apart, it.to.0)
                && !has(self.held, digest(discriminant(&it.message)) % 64)
        })
    }

    /// What follows a server's step at once: a write, or a message to itself.
    pub(super) fn follow_up(&self, point: &mut Point, server: ServerId) -> Option<Input> {
        if has(self.slow, server.0) {
            return None;
        }
        if !point.state.nodes[usize::from(server.0)].unwritten.is_empty() {
            return Some(Input::Flush);
        }
        let own = point.flying.iter().position(|it| (it.from, it.to) == (server, server))?;
        Some(Input::Deliver(point.flying.remove(own)))
    }
}

fn has(bits: u64, at: impl Into<u64>) -> bool {
    bits >> at.into() & 1 == 1
}
