//! Closures: everything that one machine can do by silent steps, and the visible steps that lead on from there.
//!
//! The visible steps of one machine that look the same from outside share one successor set. In that successor the other machines
//! keep their whole sets, with the states both before and after each silent step. That is why silent steps need not commute with
//! joint steps.

use crate::layout::Layout;
use crate::messages::Messages;
use crate::protocol::{Protocol, Set, Shared, State, Step};

pub(crate) type Bitmap<P> = Messages<<<P as Protocol>::Layout as Layout>::Words>;

/// A step within a [`Closure`], or out of it.
pub(crate) struct Edge<P: Protocol> {
    /// The place of the state before the step.
    pub(crate) from: usize,
    pub(crate) to: State<P>,
    pub(crate) action: P::Action,
    /// The place of `to` if the step is silent, and otherwise the place of its label.
    pub(crate) place: usize,
}

/// What the other machines can tell of a visible step.
#[derive(PartialEq)]
pub(crate) struct Label<L: Layout> {
    class: Option<u64>,
    pub(crate) shared: L::Shared,
    /// The messages that are new.
    pub(crate) sent: Messages<L::Words>,
}

/// The steps of one state that were computed so far.
struct Row<P: Protocol> {
    /// The messages whose delivery was computed.
    tried: Bitmap<P>,
    /// The deliveries that are not ignored.
    deliveries: Vec<(usize, Step<P>)>,
    others: Vec<(P::Input, Option<Step<P>>)>,
    /// The state's place in the closure that was last computed with it.
    place: usize,
}

/// One machine's states and steps within a state set, and one thread's table of all its steps.
pub struct Closure<P: Protocol> {
    /// The states of the set that was closed, then those that silent steps add.
    pub states: Vec<State<P>>,
    /// By rising `from`.
    pub(crate) silent: Vec<Edge<P>>,
    pub(crate) visible: Vec<Edge<P>>,
    pub(crate) labels: Vec<Label<P::Layout>>,
    machine: usize,
    rows: Vec<Option<Box<Row<P>>>>,
    /// The messages to this machine, as far as they were met.
    pub(crate) inbox: Bitmap<P>,
}

impl<P: Protocol> Closure<P> {
    pub(crate) fn new(machine: usize) -> Self {
        let (states, silent, visible, labels, rows, inbox) = Default::default();
        Self { states, silent, visible, labels, machine, rows, inbox }
    }

    /// Closes the machine's `states` in a set under its silent steps. `None` if the protocol gives up.
    pub(crate) fn close(&mut self, protocol: &mut P, set: &Set<P>, states: &[State<P>]) -> Option<()> {
        self.states.clear();
        self.silent.clear();
        self.visible.clear();
        self.labels.clear();
        states.iter().for_each(|&state| _ = self.place_of(state));
        let (machine, inbox) = (self.machine, set.messages.and(&self.inbox));
        let (mut from, mut inputs) = (0, Vec::new());
        while let Some(&state) = self.states.get(from).filter(|_| !protocol.gives_up(self.states.len())) {
            let (first, index) = (self.silent.len(), P::Layout::index(state));
            let mut row = self.rows[index].take().expect("a state with a place has a row");
            inputs.clear();
            protocol.inputs(machine, state, &mut inputs);
            if !inbox.is_subset(&row.tried) {
                for message in inbox.without(&row.tried).iter() {
                    let step = protocol.step(machine, state, protocol.delivery(message).1);
                    row.deliveries.extend(step.map(|step| (message, step)));
                    row.tried.insert(message);
                }
            }
            for &input in &inputs {
                if row.others.iter().all(|(known, _)| *known != input) {
                    row.others.push((input, protocol.step(machine, state, input)));
                }
            }
            // Plain loops, because a debug build does not inline a chain of filters.
            for (message, step) in &row.deliveries {
                if inbox.contains(*message) {
                    self.add(protocol, set, from, step);
                }
            }
            for (input, step) in &row.others {
                if let Some(step) = step.as_ref().filter(|_| inputs.contains(input)) {
                    self.add(protocol, set, from, step);
                }
            }
            self.rows[index] = Some(row);
            for at in first..self.silent.len() {
                self.silent[at].place = self.place_of(self.silent[at].to);
            }
            from += 1;
        }
        (from == self.states.len()).then_some(())
    }

    /// The place of a state in the closure, where it is added if it is new.
    #[inline]
    fn place_of(&mut self, state: State<P>) -> usize {
        let index = P::Layout::index(state);
        if index >= self.rows.len() {
            self.rows.resize_with(index + 1, || None);
        }
        let row = self.rows[index].get_or_insert_with(|| {
            Box::new(Row { tried: Messages::default(), deliveries: Vec::new(), others: Vec::new(), place: 0 })
        });
        if self.states.get(row.place) != Some(&state) {
            row.place = self.states.len();
            self.states.push(state);
        }
        row.place
    }

    /// Files a step from the state at this place as silent or visible. The caller fills in where a silent step leads.
    #[inline]
    fn add(&mut self, protocol: &mut P, set: &Set<P>, from: usize, step: &Step<P>) {
        let Some(shared) = protocol.notice(self.machine, step) else { return };
        let mut new =
            step.sent.iter().filter(|&&sent| !set.messages.contains(sent) && !protocol.is_dead(step, sent));
        let (first, edge) = (new.next(), Edge { from, to: step.to, action: step.action, place: 0 });
        if first.is_none() && step.class.is_none() && shared == set.shared {
            if step.to != self.states[from] {
                self.silent.push(edge);
            }
            return;
        }
        let mut label = Label { class: step.class, shared, sent: Messages::default() };
        first.into_iter().chain(new).for_each(|&sent| label.sent.insert(sent));
        let place = self.labels.iter().position(|known| *known == label).unwrap_or_else(|| {
            self.labels.push(label);
            self.labels.len() - 1
        });
        self.visible.push(Edge { place, ..edge });
    }

    /// The places of some states from which silent steps reach all others. They all belong to the set that was closed.
    pub(crate) fn roots(&self) -> Vec<usize> {
        let mut entered = vec![false; self.states.len()];
        self.silent.iter().for_each(|edge| entered[edge.place] = true);
        let sources = (0..self.states.len()).filter(|&at| !entered[at]);
        // What is left after the sources lies on a cycle, or behind one.
        let (mut roots, mut reached, mut stack) = (Vec::new(), vec![false; self.states.len()], Vec::new());
        for root in sources.chain(0..self.states.len()) {
            if std::mem::replace(&mut reached[root], true) {
                continue;
            }
            roots.push(root);
            stack.push(root);
            while let Some(at) = stack.pop() {
                let next = self.silent_from(at).iter().map(|edge| edge.place);
                stack.extend(next.filter(|&to| !std::mem::replace(&mut reached[to], true)));
            }
        }
        roots
    }

    /// The silent steps from the state at this place.
    pub(crate) fn silent_from(&self, place: usize) -> &[Edge<P>] {
        let start = self.silent.partition_point(|edge| edge.from < place);
        let count = self.silent[start..].iter().take_while(|edge| edge.from == place).count();
        &self.silent[start..start + count]
    }

    /// The visible steps that do nothing but send.
    pub(crate) fn only_sending(&self, shared: Shared<P>) -> impl Iterator<Item = &Edge<P>> + Clone {
        let stays = self.visible.iter().filter(|edge| edge.to == self.states[edge.from]);
        stays.filter(move |edge| self.labels[edge.place].shared == shared)
    }

    /// The messages that can be sent before any state of the closure is reached, by steps that change nothing else.
    pub(crate) fn free_messages(&self, shared: Shared<P>) -> Bitmap<P> {
        let sending = self.only_sending(shared);
        if sending.clone().next().is_none() {
            return Messages::default();
        }
        let at_each_root = self.roots().into_iter().map(|root| {
            let here = sending.clone().filter(|edge| edge.from == root);
            here.fold(Messages::default(), |all, edge| all.or(&self.labels[edge.place].sent))
        });
        at_each_root.reduce(|free, sent| free.and(&sent)).unwrap_or_default()
    }
}
