//! Runs some servers without further faults. Right copies must then answer, and have a snapshot of all updates. If they cannot, the
//! log must stop growing, and `resolve` must end the standstill.

use spec::{ServerId, ServerSet};

use super::copy::Server;
use super::{SPLIT_TAKES_UPDATES, State, Step};
use crate::integrity::world::{Variant, require};

pub(super) const STUCK: &str = "a right majority does not go on, the log grows without a snapshot, or `resolve` does not end a standstill";
/// More than any scope needs.
const STEPS_MAX: usize = 200;

impl State {
    /// Behind several leaders the groups go on with a single executor too.
    pub(super) fn smallest_majorities(&self) -> impl Iterator<Item = ServerSet> + use<> {
        let (servers, is_merged) = (self.scope.servers, self.scope.is_merged);
        let set = move |bits: u8| {
            (0..servers).filter(|it| bits >> it & 1 == 1).map(ServerId).collect::<ServerSet>()
        };
        (1..1 << servers).map(set).filter(move |up| up.len() == servers / 2 + 1 || is_merged && up.len() == 1)
    }

    /// None if these servers do what they should.
    pub(super) fn stalls(&mut self, up: ServerSet, variant: Variant) -> Option<()> {
        require(!self.goes_on(up, variant))?;
        let copies = || self.copies(up);
        let is_right = |copy: &Server| copy.mistakes == 0 && !copy.applier.lacks_state();
        // To end a split, they must be a majority of one version, and have their results.
        let can_decide = 2 * up.len() > self.scope.servers
            && copies().all(|copy| copy.lost == 0 && copies().all(|other| other.version == copy.version));
        let should_go_on = copies().all(is_right) && (self.end.split().is_none() || can_decide);
        // A voter without a state soon stops voting, because its backlog fills.
        let takes_updates = |copy: &Server| !copy.applier.is_split() || variant.is(SPLIT_TAKES_UPDATES);
        let grows = copies().all(|it| !it.applier.lacks_state()) && copies().any(takes_updates);
        let stored = |copy: &Server| copy.snapshot.as_ref().map(|snapshot| snapshot.items);
        let mut trusted =
            copies().filter(|copy| is_right(copy) && copies().all(|other| stored(other) <= stored(copy)));
        let is_resolved = |trusted: &Server| {
            let mut resolved = self.clone();
            resolved.resolve(trusted.id.0, up, variant);
            resolved.goes_on(up, variant)
        };
        require(should_go_on || grows || !trusted.all(is_resolved))?;
        drop(trusted);
        self.fault = Some(STUCK);
        Some(())
    }

    fn copies(&self, up: ServerSet) -> impl Iterator<Item = &Server> {
        self.servers.iter().filter(move |it| up.contains(it.id))
    }

    fn goes_on(&mut self, up: ServerSet, variant: Variant) -> bool {
        // A server can count only on slots that no peer has trimmed.
        let is_trimmed = |state: &Self, id: u8| {
            let passed = state.servers[usize::from(id)].passed;
            state
                .copies(up)
                .any(|copy| copy.snapshot.as_ref().is_some_and(|snapshot| snapshot.items > passed))
        };
        let fetches = up.iter().map(|it| Step::Fetch(it.0));
        let steps: Vec<_> = [Step::Pass, Step::Choose]
            .into_iter()
            .chain(fetches)
            .chain([Step::Report, Step::Freeze, Step::Waive])
            .collect();
        for _ in 0..STEPS_MAX {
            let mut possible = steps.iter().flat_map(|&step| up.iter().map(move |it| (it.0, step)));
            if !possible.any(|(id, step)| {
                self.may_take(id, step)
                    && !(step == Step::Pass && is_trimmed(self, id))
                    && self.step(id, step, variant).is_some()
            }) {
                break;
            }
        }
        let updates = self.updates(self.log.len());
        let is_done = |copy: &Server| {
            copy.answers(variant)
                && self.updates(copy.snapshot.as_ref().map_or(0, |snapshot| snapshot.items)) == updates
        };
        // The search meets a fault of safety by itself.
        self.fault.is_some() || self.is_uncompared || self.copies(up).all(is_done)
    }
}
