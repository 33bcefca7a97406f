//! Turns a chain of state sets into a run of single states, by going backwards from the violation.

use std::collections::VecDeque;

use spec::ServerId;

use super::closure::Closure;
use super::expand::{Expander, Move};
use super::inspect::Violation;
use super::rows::Rows;
use super::sets::StateSet;
use crate::state::NodeRef;
use crate::step::Input;
use crate::system::Action;
use crate::system::tick::Tick;

/// One closing of a state set, and how the chain goes on from it.
struct Stage {
    closed: StateSet,
    closures: Vec<Closure>,
    next: Next,
}

enum Next {
    /// The free messages are sent.
    Send,
    Move(Move),
    /// This is the last stage.
    End,
}

/// A chain of state sets.
pub(super) struct Chain<'a> {
    pub(super) first: StateSet,
    /// The fingerprint of each further set, before it was saturated.
    pub(super) others: &'a [u64],
    pub(super) fingerprint: fn(&Rows<'_>, &StateSet) -> u64,
}

impl Chain<'_> {
    /// Its last set, which `expander` has then saturated last. `None` if a set lacks the successor that the chain names.
    pub(super) fn last(&self, expander: &mut Expander<'_>) -> Option<StateSet> {
        let mut set = expander.saturate(self.first)?;
        for &wanted in self.others {
            let (_, next) = self.successor(expander, &set, wanted)?;
            set = expander.saturate(next)?;
        }
        Some(set)
    }

    fn successor(
        &self,
        expander: &mut Expander<'_>,
        set: &StateSet,
        wanted: u64,
    ) -> Option<(Move, StateSet)> {
        let mut all = Vec::new();
        expander.successors(set, &mut |how, next| all.push((how, next)));
        all.into_iter().rfind(|(_, next)| (self.fingerprint)(expander.rows(), next) == wanted)
    }
}

/// The actions that lead along a chain to a violation in its last set.
///
/// Some of them may do nothing in a run of single states, which drops dead messages sooner.
pub(super) fn actions(expander: &mut Expander<'_>, chain: &Chain<'_>, violation: &Violation) -> Vec<Action> {
    let mut nodes = violation.nodes;
    let mut backwards: Vec<Action> = violation.action.into_iter().collect();
    for Stage { closed, closures, next } in stages(expander, chain).iter().rev() {
        match *next {
            Next::Move(Move::Step(place, label)) => {
                let Closure { nodes: sources, visible, .. } = &closures[place];
                let leads_there =
                    visible.iter().find(|(step, of)| *of == label && step.result.node == nodes[place]);
                let (step, _) = leads_there.expect("each state of a successor comes from a step");
                nodes[place] = sources[step.from];
                backwards.push(Action::At(server(place), step.input));
            }
            Next::Move(Move::Tick(faulty)) => {
                let mut tick = Tick { fast: 0, fault: None };
                for (place, node) in nodes.iter_mut().enumerate().take(closures.len()) {
                    let advances = expander.advances(closed.servers[place], faulty);
                    let leads_there = advances.iter().find(|advance| advance.result.node == *node);
                    let advance = leads_there.expect("each state of a successor comes from a tick");
                    *node = advance.from;
                    tick.fast |= u8::from(advance.fast) << place;
                    tick.fault = tick.fault.or(advance.fault);
                }
                backwards.push(Action::Tick(tick));
            }
            Next::Send | Next::End => {}
        }
        for (place, closure) in closures.iter().enumerate() {
            let (root, silent) = silent_path(closure, nodes[place]);
            nodes[place] = closure.nodes[root];
            let sending = closure.only_sending(closed.ghost).filter(|(step, _)| step.from == root);
            let sending = sending.filter(|_| matches!(next, Next::Send)).map(|(step, _)| step.input);
            backwards.extend(silent.into_iter().chain(sending).map(|input| Action::At(server(place), input)));
        }
    }
    backwards.reverse();
    backwards
}

/// Repeats the search along one chain, and keeps what it does not.
fn stages(expander: &mut Expander<'_>, chain: &Chain<'_>) -> Vec<Stage> {
    let (mut stages, mut set, mut others) = (Vec::new(), chain.first, chain.others.iter());
    loop {
        let closed = expander.close(&set);
        let (closures, free) = (expander.closures.clone(), expander.free_messages(&closed));
        let next = if !free.is_empty() {
            set = StateSet { messages: closed.messages.or(&free), ..closed };
            Next::Send
        } else if let Some(&wanted) = others.next() {
            let taken = chain.successor(expander, &closed, wanted);
            let (how, next) = taken.expect("a state set always has the same successors");
            set = next;
            Next::Move(how)
        } else {
            stages.push(Stage { closed, closures, next: Next::End });
            return stages;
        };
        stages.push(Stage { closed, closures, next });
    }
}

/// The nearest root of a state, and the silent steps from there, last first.
fn silent_path(closure: &Closure, target: NodeRef) -> (usize, Vec<Input>) {
    let roots = closure.roots();
    let mut entered_by = vec![None; closure.nodes.len()];
    let mut queue: VecDeque<usize> = roots.iter().copied().collect();
    while let Some(at) = queue.pop_front() {
        for &(step, to) in closure.silent_from(at) {
            if entered_by[to].is_none() && !roots.contains(&to) {
                entered_by[to] = Some(step);
                queue.push_back(to);
            }
        }
    }
    let mut at = closure.nodes.iter().position(|&node| node == target).expect("it is in the closure");
    let mut inputs = Vec::new();
    while let Some(step) = entered_by[at] {
        inputs.push(step.input);
        at = step.from;
    }
    (at, inputs)
}

fn server(place: usize) -> ServerId {
    ServerId(u8::try_from(place).expect("there are few servers"))
}
