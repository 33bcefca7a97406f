//! Knows which copy has erred, and in which update. It has one excuse: a wrong result is *uncompared* if its copy has lost that result
//! or runs another version than a reporter, or if its round was waived. Each of those needs a further fault or an upgrade.
//!
//! The price of comparing those as far as possible is that a right copy may halt, and be rebuilt. That is if it has lost its data directory
//! after a wrong report, and then its results too, or if it has taken part in a split that another version decides.

use spec::{ServerId, Slot};

use super::copy::{Image, Server};
use super::{Item, Keeps, State, Truth};

impl State {
    /// The updates up to a slot, as bits.
    pub(super) fn updates_up_to(&self, slot: Slot) -> u8 {
        let number = usize::try_from(slot.0).unwrap_or(usize::MAX);
        (1 << if self.scope.is_merged { number } else { self.updates(number) }) - 1
    }

    /// The entries among the first items that are about any of these updates, each with its version. A waiver has none.
    fn entries(&self, items: usize, updates: u8) -> impl Iterator<Item = (Truth, Option<u32>)> {
        self.log[..items].iter().filter_map(move |item| match *item {
            Item::Audit(entry, truth) if truth.round & updates != 0 => {
                Some((truth, entry.report.map(|it| it.digest.version)))
            }
            _ => None,
        })
    }

    pub(super) fn has_reported(&self, server: ServerId, round: u8) -> bool {
        self.entries(self.log.len(), round)
            .any(|(truth, version)| truth.server == server && version.is_some())
    }

    /// Whether a copy has passed a right report beside its own wrong one, or right reports of a majority that it can compare.
    pub(super) fn knows_better(&self, server: &Server) -> bool {
        let updates = (0..u8::BITS).map(|it| 1 << it).filter(|it| server.mistakes & it != 0);
        updates.into_iter().any(|update| {
            let mut latest = [None; 5];
            self.entries(server.passed, update).any(|(truth, version)| {
                let Some(version) = version else { return false };
                latest[usize::from(truth.server.0)] = Some((version, truth.is_wrong));
                let right = |version| latest.iter().filter(|it| **it == Some((version, false))).count();
                let is_kept = |reported| reported == server.version || self.scope.keeps != Keeps::Memory;
                matches!(latest[usize::from(server.id.0)], Some((own, true)) if right(own) > 0 && is_kept(own))
                    || server.lost & update == 0 && 2 * right(server.version) > self.servers.len()
            })
        })
    }

    pub(super) fn judge_snapshot(&mut self, id: u8, image: &Image) {
        let server = &self.servers[usize::from(id)];
        let may_be_waived = self.scope.is_merged
            || self.scope.keeps == Keeps::Database
            || self.servers.iter().any(|it| it.version > 0);
        let is_uncompared = server.lost & image.mistakes != 0
            || self.entries(server.passed, image.mistakes).any(|(_, version)| match version {
                Some(version) => version != server.version,
                None => may_be_waived,
            });
        match image.mistakes {
            0 => {}
            _ if is_uncompared && !self.knows_better(server) => self.is_uncompared = true,
            _ => self.fault = Some("a wrong state becomes a snapshot"),
        }
    }

    /// The copy has just passed a verdict, and halts.
    pub(super) fn judge_halt(&mut self, id: u8) {
        let server = &self.servers[usize::from(id)];
        let Item::Audit(entry, Truth { round, .. }) = self.log[server.passed - 1] else { return };
        let entries = || self.entries(server.passed, round);
        let has_lost_wrong = server.is_replaced
            && server.lost & round != 0
            && entries().any(|(it, _)| it.server == server.id && it.is_wrong);
        let deciding = entry.report.map(|it| it.digest.version);
        let is_overtaken = entries().any(|(it, _)| it.is_wrong)
            && entries().any(|(it, version)| it.server == server.id && version != deciding)
            && server.snapshot.as_ref().is_none_or(|it| self.updates_up_to(self.slot(it.items)) < round);
        if server.mistakes & round == 0 && !has_lost_wrong && !is_overtaken {
            self.fault = Some("a right copy halts");
        }
    }
}
