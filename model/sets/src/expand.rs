//! The successors of a state set.

use foldhash::HashMap;

use crate::closure::{Bitmap, Closure};
use crate::hash::Wide;
use crate::layout::Layout;
use crate::messages::Messages;
use crate::protocol::{Protocol, Set, State};
use crate::sets::{SetId, Sets, StateSet, deduplicate};

/// The cache of local sets is emptied at this size. It fills again with what the search is working on.
const CACHED_SETS_MAX: usize = 1 << 16;

/// One thread's means to expand state sets.
pub struct Expander<'a, P: Protocol> {
    pub protocol: P,
    pub sets: &'a Sets<P::Layout>,
    /// Each machine's closure in the set that was closed last.
    pub closures: Vec<Closure<P>>,
    /// The messages that are in the closures' inboxes.
    sorted: Bitmap<P>,
    /// The local sets that this thread has met, by their hashes.
    known: HashMap<Wide, SetId>,
    targets: Vec<State<P>>,
}

impl<'a, P: Protocol> Expander<'a, P> {
    pub fn new(protocol: P, sets: &'a Sets<P::Layout>) -> Self {
        let (sorted, known, targets) = Default::default();
        let closures = (0..protocol.machines()).map(Closure::new).collect();
        Self { protocol, sets, closures, sorted, known, targets }
    }

    /// Takes all silent steps, and all that only add messages, until neither adds anything. `None` if the protocol gives up.
    pub fn saturate(&mut self, set: &Set<P>) -> Option<Set<P>> {
        let mut set = self.close(set)?;
        loop {
            let free = self.free_messages(&set);
            if free.is_empty() {
                return Some(set);
            }
            set = self.close(&StateSet { messages: set.messages.or(&free), ..set })?;
        }
    }

    /// The messages that the machines of a closed set can send without changing.
    pub(crate) fn free_messages(&self, set: &Set<P>) -> Bitmap<P> {
        let each = self.closures.iter().map(|closure| closure.free_messages(set.shared));
        each.fold(Messages::default(), |all, free| all.or(&free))
    }

    /// Closes each machine's set under its silent steps.
    pub(crate) fn close(&mut self, set: &Set<P>) -> Option<Set<P>> {
        let Self { protocol, sets, closures, sorted, known, .. } = self;
        loop {
            protocol.begin(set);
            for message in set.messages.without(sorted).iter() {
                closures[protocol.delivery(message).0].inbox.insert(message);
                sorted.insert(message);
            }
            for (closure, &id) in closures.iter_mut().zip(set.machines.as_ref()) {
                closure.close(protocol, set, &sets[id].states)?;
            }
            // The result must not depend on what this thread has met before, or a run could not be traced back.
            if !protocol.has_news() {
                break;
            }
        }
        let mut closed = set.clone();
        for (id, closure) in closed.machines.as_mut().iter_mut().zip(closures) {
            if closure.states.len() > sets[*id].states.len() {
                *id = intern(sets, known, &closure.states);
            }
        }
        Some(closed)
    }

    /// Lists the successors of the set that was saturated last: one for each label of each machine, then those of joint steps.
    pub fn successors(&mut self, set: &Set<P>, successors: &mut Vec<Set<P>>) {
        let Self { protocol, sets, closures, known, targets, .. } = self;
        successors.clear();
        for (machine, Closure { labels, visible, .. }) in closures.iter().enumerate() {
            let first = successors.len();
            for (place, label) in labels.iter().enumerate() {
                targets.clear();
                targets.extend(visible.iter().filter(|edge| edge.place == place).map(|edge| edge.to));
                deduplicate::<P::Layout>(targets);
                let (mut machines, messages) = (set.machines.clone(), set.messages.or(&label.sent));
                machines.as_mut()[machine] = intern(sets, known, targets);
                successors.push(StateSet { machines, shared: label.shared, messages });
            }
            if !labels.is_empty() {
                protocol.drop_dead(machine, &mut successors[first..]);
            }
        }
        protocol.joint_steps(set, successors);
    }
}

/// [`Sets::intern`], which takes a lock, behind a thread's cache.
#[inline]
fn intern<L: Layout>(sets: &Sets<L>, known: &mut HashMap<Wide, SetId>, states: &[L::State]) -> SetId {
    if known.len() > CACHED_SETS_MAX {
        known.clear();
    }
    *known.entry(Sets::<L>::hash(states)).or_insert_with(|| sets.intern(states))
}
