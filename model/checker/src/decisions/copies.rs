//! Three copies, of which copy 0 miscounts in one slot. Hashes can be lost, a copy can restart, and one that lags
//! restores another's state: a snapshot in a group, or a checkpoint in the merged order. `applying` has what follows a halt.
//!
//! A state counts as disputed once its copy has seen another hash. Before that it can spread, even to all three.

use std::fmt::{self, Display, Formatter};

use spec::internal::copies::{Claim, Copies, Range, Verdict};
use spec::{ServerId, ServerSet};

use super::world::{Decision, Mistake, Probe, Variant, World, explore, require};

pub(super) const DECISION: Decision = Decision {
    name: "copies",
    handler: "copies.rs",
    claim: "with one wrong copy of three, no right one halts, and no disputed state is installed",
    mistakes: &[HEIR_IS_WITNESS, DISPUTED_STATE_SENT],
    explore: explore::<State>,
};

const HEIR_IS_WITNESS: Mistake = Mistake {
    name: "heir-is-witness",
    instead: "a copy that has restored another's snapshot counts as a second witness",
};
const DISPUTED_STATE_SENT: Mistake = Mistake {
    name: "disputed-state-sent",
    instead: "a copy gives out its state although another differs from it",
};

const SLOTS: u64 = 2;
/// How often copies restart or restore, in all.
const CHANGES_MAX: u8 = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Server {
    copies: Copies,
    /// Its snapshot. It can compare each slot from there on, at any time.
    base: u64,
    /// Whether its state has the mistake from that slot on.
    errs: bool,
    /// What its snapshot says.
    inherited: u64,
    /// The first slot for which it has seen another hash since its start.
    differs_at: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct State {
    is_merged: bool,
    wrong_slot: u64,
    /// None once it has halted.
    servers: [Option<Server>; 3],
    changes: u8,
    /// The only copy that compares after the last change, which keeps the model small. Copies 1 and 2 are alike.
    judge: u8,
    fault: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Action {
    /// With one peer, or with both.
    Compare {
        server: u8,
        peer: Option<u8>,
        slot: u64,
    },
    Fetch {
        server: u8,
        source: u8,
        slot: u64,
    },
    Restart(u8),
}

fn others(server: u8) -> impl Iterator<Item = u8> {
    (0..3).filter(move |&it| it != server)
}

impl State {
    fn get(&self, server: u8) -> Option<&Server> {
        self.servers[usize::from(server)].as_ref()
    }

    fn get_mut(&mut self, server: u8) -> Option<&mut Server> {
        self.servers[usize::from(server)].as_mut()
    }

    /// Whether a copy is wrong at a slot; none if it does not have that slot.
    fn is_wrong(&self, server: u8, slot: u64) -> Option<bool> {
        let it = self.get(server).filter(|it| it.base <= slot)?;
        Some(it.errs && slot >= self.wrong_slot)
    }

    /// Lets a copy begin at a snapshot.
    fn begin(&mut self, server: u8, (base, inherited): (u64, u64), errs: bool) {
        let mut copies = Copies::default();
        copies.set_others(others(server).map(ServerId).collect());
        if self.is_merged {
            copies.on_checkpoint(base);
        } else {
            copies.on_snapshot(inherited);
        }
        self.servers[usize::from(server)] = Some(Server { copies, base, errs, inherited, differs_at: None });
    }

    fn compare(&mut self, server: u8, peer: Option<u8>, slot: u64, variant: Variant) -> Option<()> {
        let is_wrong = self.is_wrong(server, slot)?;
        let claim = |peer: u8| {
            let inherited = if variant.is(HEIR_IS_WITNESS) { 0 } else { self.get(peer)?.copies.inherited() };
            Some((ServerId(peer), Claim { hash: self.is_wrong(peer, slot)?.into(), inherited }))
        };
        let claims = others(server)
            .filter(|&it| peer.is_none_or(|peer| peer == it))
            .map(claim)
            .collect::<Option<_>>()?;
        let is_decidable = self.changes == 0 && peer.is_none();
        let has_right = self.servers.iter().flatten().any(|it| !it.errs);
        let own = self.get_mut(server)?;
        let halts = own.copies.compare(Range { from: 0, to: slot }, is_wrong.into(), &claims).is_some();
        if is_wrong && claims.values().any(|it| it.hash == 0) {
            own.differs_at = Some(own.differs_at.map_or(slot, |it| it.min(slot)));
        }
        let is_disputed = !own.copies.disputers().is_empty();
        self.fault = match (is_wrong, halts) {
            (false, true) => Some("a right copy has halted"),
            (true, false) if is_decidable => Some("the wrong copy goes on, though two others differ from it"),
            (true, false) if has_right && own.differs_at.is_some() && !is_disputed => {
                Some("a wrong copy takes the dispute for settled")
            }
            (false, false) if is_decidable && is_disputed && slot == SLOTS => {
                Some("a right copy stays disputed, though another agrees")
            }
            _ => None,
        };
        self.servers[usize::from(server)].take_if(|_| halts);
        Some(())
    }

    fn fetch(&mut self, server: u8, source: u8, slot: u64, variant: Variant) -> Option<()> {
        let (is_wrong, from) = (self.is_wrong(source, slot)?, self.get(source)?);
        require(from.copies.verdict(slot) != Verdict::Disputed || variant.is(DISPUTED_STATE_SENT))?;
        // The merged order has one checkpoint, which only a later one replaces.
        let fits = |it: &Server| {
            it.base < slot || it.base == slot && is_wrong == (it.errs && slot >= self.wrong_slot)
        };
        require(!self.is_merged || self.servers.iter().flatten().all(fits))?;
        if from.differs_at.is_some_and(|it| it <= slot) {
            self.fault = Some("a state is installed that another copy disputes");
        }
        self.changes += 1;
        self.begin(server, (slot, slot), is_wrong);
        Some(())
    }
}

impl World for State {
    type Action = Action;

    const PROBES: &'static [Probe<Self>] = &[
        ("the wrong copy halts", |_, it| it.get(0).is_none()),
        ("a wrong state spreads unnoticed", |_, it| it.get(2).is_some_and(|it| it.errs)),
        ("an heir becomes a witness", |_, it| {
            it.get(2).is_some_and(|it| it.inherited > it.copies.inherited())
        }),
    ];

    fn initial(_: Variant) -> Vec<Self> {
        let of = |(is_merged, judge, wrong_slot)| {
            let mut state =
                Self { is_merged, wrong_slot, servers: [None, None, None], changes: 0, judge, fault: None };
            (0..3).for_each(|server| state.begin(server, (0, 0), server == 0));
            state
        };
        (1..=SLOTS)
            .flat_map(|slot| [(false, 0, slot), (false, 1, slot), (true, 0, slot), (true, 1, slot)])
            .map(of)
            .collect()
    }

    fn actions(&self, actions: &mut Vec<Action>) {
        for server in (0..3).filter(|&it| self.changes < CHANGES_MAX || it == self.judge) {
            actions.extend((self.changes < CHANGES_MAX).then_some(Action::Restart(server)));
            for slot in 1..=SLOTS {
                let peers = || others(server).filter(|&it| self.is_wrong(it, slot).is_some());
                if self.is_wrong(server, slot).is_some() {
                    actions.extend(peers().map(Some).chain([None]).map(|peer| Action::Compare {
                        server,
                        peer,
                        slot,
                    }));
                }
                if self.changes < CHANGES_MAX {
                    actions.extend(peers().map(|source| Action::Fetch { server, source, slot }));
                }
            }
        }
    }

    fn take(&mut self, action: Action, variant: Variant) -> Option<()> {
        match action {
            Action::Compare { server, peer, slot } => self.compare(server, peer, slot, variant)?,
            Action::Fetch { server, source, slot } => self.fetch(server, source, slot, variant)?,
            Action::Restart(server) => {
                self.changes += 1;
                let &Server { base, inherited, errs, .. } = self.get(server)?;
                self.begin(server, (base, inherited), errs);
            }
        }
        if self.changes == CHANGES_MAX {
            for server in others(self.judge) {
                let Some(it) = self.get_mut(server) else { continue };
                it.copies.set_others(ServerSet::EMPTY);
                it.differs_at = None;
            }
        }
        Some(())
    }

    fn fault(&self, _: Variant) -> Option<&'static str> {
        self.fault
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let order = if self.is_merged { "the merged order" } else { "a group" };
        write!(f, "Of three copies in {order}, copy 0 miscounts in slot {}.", self.wrong_slot)
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Compare { server, peer: Some(peer), slot } => {
                write!(f, "copy {server} compares slot {slot} with copy {peer}")
            }
            Self::Compare { server, slot, .. } => {
                write!(f, "copy {server} compares slot {slot} with both others")
            }
            Self::Fetch { server, source, slot } => {
                write!(f, "copy {server} restores the state that copy {source} had at slot {slot}")
            }
            Self::Restart(server) => write!(f, "copy {server} restarts from its snapshot"),
        }
    }
}
