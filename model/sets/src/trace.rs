//! Turns a chain of state sets into a run of single states, by going backwards from its end.

use std::collections::VecDeque;

use crate::closure::Closure;
use crate::expand::Expander;
use crate::protocol::{Protocol, Set, State};
use crate::sets::StateSet;

/// A chain of state sets. Its methods return `None` if a set lacks the successor that the chain names.
pub struct Chain<P: Protocol> {
    pub first: Set<P>,
    /// The fingerprint of each further set, before it was saturated.
    pub others: Vec<u64>,
    pub fingerprint: fn(&P, &Set<P>) -> u64,
}

/// How a chain goes on once a set is closed.
#[derive(Clone, Copy, PartialEq)]
enum Next {
    /// The free messages are sent.
    Send,
    /// By the successor at this place in their list.
    Successor(usize),
    End,
}

impl<P: Protocol> Chain<P> {
    /// Its last set, which `expander` has then saturated last.
    pub fn last(&self, expander: &mut Expander<'_, P>) -> Option<Set<P>> {
        let (set, _) = self.stages(expander)?.pop()?;
        expander.close(&set)
    }

    /// The actions that lead along the chain to these states of its last set.
    ///
    /// Some of the actions may do nothing in a run of single states, which drops dead messages sooner.
    pub fn actions(&self, expander: &mut Expander<'_, P>, states: &[State<P>]) -> Option<Vec<P::Action>> {
        let (mut states, mut backwards) = (states.to_vec(), Vec::new());
        for (set, next) in self.stages(expander)?.into_iter().rev() {
            let closed = expander.close(&set)?;
            if let Next::Successor(place) = next {
                backwards.push(undo_visible_step(expander, &closed, place, &mut states)?);
            }
            for (state, closure) in states.iter_mut().zip(&expander.closures) {
                let root = undo_silent_steps(closure, *state, &mut backwards)?;
                *state = closure.states[root];
                let sending = closure
                    .only_sending(closed.shared)
                    .filter(|edge| edge.from == root && next == Next::Send);
                backwards.extend(sending.map(|edge| edge.action));
            }
        }
        backwards.reverse();
        Some(backwards)
    }

    /// Repeats the search along the chain. Returns each set that is closed on the way.
    fn stages(&self, expander: &mut Expander<'_, P>) -> Option<Vec<(Set<P>, Next)>> {
        let (mut stages, mut successors) = (Vec::new(), Vec::new());
        let (mut upcoming, mut others) = (Some(self.first.clone()), self.others.iter());
        while let Some(set) = upcoming.take() {
            let closed = expander.close(&set)?;
            let free = expander.free_messages(&closed);
            let next = if !free.is_empty() {
                upcoming = Some(StateSet { messages: closed.messages.or(&free), ..closed });
                Next::Send
            } else if let Some(&wanted) = others.next() {
                expander.successors(&closed, &mut successors);
                let place = successors
                    .iter()
                    .rposition(|set| (self.fingerprint)(&expander.protocol, set) == wanted)?;
                upcoming = Some(successors.swap_remove(place));
                Next::Successor(place)
            } else {
                Next::End
            };
            stages.push((set, next));
        }
        Some(stages)
    }
}

/// Turns states of the successor at this place into states of the `closed` set that lead there, and names the step.
fn undo_visible_step<P: Protocol>(
    expander: &mut Expander<'_, P>,
    closed: &Set<P>,
    mut place: usize,
    states: &mut [State<P>],
) -> Option<P::Action> {
    for (state, closure) in states.iter_mut().zip(&expander.closures) {
        if place < closure.labels.len() {
            let edge = closure.visible.iter().find(|edge| edge.place == place && edge.to == *state)?;
            *state = closure.states[edge.from];
            return Some(edge.action);
        }
        place -= closure.labels.len();
    }
    expander.protocol.undo_joint_step(closed, place, states)
}

/// Adds the silent steps that lead to a state from its nearest root, last first. Returns the place of that root.
fn undo_silent_steps<P: Protocol>(
    closure: &Closure<P>,
    target: State<P>,
    backwards: &mut Vec<P::Action>,
) -> Option<usize> {
    let roots = closure.roots();
    let mut entered_by = vec![None; closure.states.len()];
    let mut queue: VecDeque<usize> = roots.iter().copied().collect();
    while let Some(at) = queue.pop_front() {
        for edge in closure.silent_from(at) {
            if entered_by[edge.place].is_none() && !roots.contains(&edge.place) {
                entered_by[edge.place] = Some(edge);
                queue.push_back(edge.place);
            }
        }
    }
    let mut at = closure.states.iter().position(|&state| state == target)?;
    while let Some(edge) = entered_by[at] {
        backwards.push(edge.action);
        at = edge.from;
    }
    Some(at)
}
