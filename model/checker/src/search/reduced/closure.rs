//! Closures: everything that one server can do by silent steps, and the visible steps that lead on from there.
//!
//! A step is *silent* if it sends nothing new and alive, and changes neither the ghost nor the server's [class](super::rows::class).
//! No other server can tell whether it was taken, so it is not interleaved with theirs: its result joins the server's set.
//!
//! Only the other, *visible* steps create successor sets, and those of one server that look the same from outside share one. In
//! that successor the other servers keep their whole sets, with the states both before and after each silent step. That is why
//! silent steps need not commute with clock ticks. A tick replaces each local state with the results of a slow and a fast clock
//! step. Clocks drift independently, so one successor holds all combinations.

use foldhash::HashMap;
use spec::ServerId;

use super::messages::{Messages, Verdicts};
use super::rows::{Edge, Rows};
use super::sets::StateSet;
use crate::scope::SERVERS_MAX;
use crate::state::{GhostRef, MessageSet, NodeRef, Spent, State};
use crate::step::Input;
use crate::system::observer::Judged;

/// A closure is given up at this size. Handlers that count something without bound would never end it.
const NODES_MAX: usize = 1 << 16;

/// A step from the state at `from` in a [`Closure`].
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) from: usize,
    pub(super) input: Input,
    pub(super) result: &'static Judged,
}

/// What the other servers can tell of a visible step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Label {
    pub(super) class: u64,
    pub(super) ghost: GhostRef,
    /// The messages that are new.
    pub(super) sent: Messages,
}

/// One server's states and steps within a state set.
#[derive(Clone, Default)]
pub(super) struct Closure {
    /// The states of the set that was closed, then those that silent steps add.
    pub(super) nodes: Vec<NodeRef>,
    /// The silent steps, by rising `from`, each with the place that it leads to.
    pub(super) silent: Vec<(Step, usize)>,
    pub(super) labels: Vec<Label>,
    /// The visible steps, each with the place of its label.
    pub(super) visible: Vec<(Step, usize)>,
    /// The steps that the observer must judge.
    pub(super) observed: Vec<Step>,
    /// The steps that a probe may witness, depending on the other servers.
    pub(super) probed: Vec<Step>,
    /// The steps that leave the scope, each with the ghost after it.
    pub(super) beyond: Vec<(Step, GhostRef)>,
}

/// What a closure depends on.
pub(super) struct Context<'a> {
    pub(super) set: &'a StateSet,
    pub(super) spent: &'a [Spent],
    /// What the receivers say of each message.
    pub(super) verdicts: &'a Verdicts,
    /// One of the set's states, for the probes.
    pub(super) example: [NodeRef; SERVERS_MAX],
}

/// Computes closures.
pub(super) struct Closer<'a> {
    pub(super) rows: Rows<'a>,
    /// Only so many servers stand for election.
    candidates: u8,
    /// The ghost after a step, by the ghost before and the step's address.
    ghosts: HashMap<(usize, usize), GhostRef>,
    stamp: u64,
    inputs: Vec<Input>,
}

impl<'a> Closer<'a> {
    pub(super) fn new(rows: Rows<'a>, candidates: u8) -> Self {
        Self { rows, candidates, ghosts: HashMap::default(), stamp: 0, inputs: Vec::new() }
    }

    /// Closes one server's set under its silent steps.
    pub(super) fn close(&mut self, context: &Context<'_>, server: ServerId, closure: &mut Closure) {
        let place = usize::from(server.0);
        closure.clear();
        self.stamp += 1;
        for &node in &self.rows.sets[context.set.servers[place]].nodes {
            self.place_of(node, closure);
        }
        let inbox = context.set.messages.and(&self.rows.inbox[place]);
        let mut from = 0;
        while let Some(&node) = closure.nodes.get(from).filter(|_| !closure.was_given_up()) {
            self.complete_row(context, server, node, &inbox);
            let first = closure.silent.len();
            let (row, ghosts, observer) =
                (self.rows.known_row(node), &mut self.ghosts, self.rows.system.observer());
            let mut add = |edge: &Edge| {
                let mut ghost = context.set.ghost;
                if !edge.unobserved {
                    let key = (ghost.0.index, std::ptr::from_ref(edge.step) as usize);
                    ghost = *ghosts.entry(key).or_insert_with(|| observer.advance(ghost, &node, edge.step));
                }
                closure.add(context, (from, row.class), edge, ghost);
            };
            // Plain loops, because a debug build does not inline a chain of filters.
            for (message, edge) in &row.deliveries {
                if inbox.contains(*message) {
                    add(edge);
                }
            }
            for (input, edge) in &row.others {
                if let Some(edge) = edge
                    && self.inputs.contains(input)
                {
                    add(edge);
                }
            }
            for at in first..closure.silent.len() {
                closure.silent[at].1 = self.place_of(closure.silent[at].0.result.node, closure);
            }
            from += 1;
        }
    }

    /// The place of a state in the closure, where it is added if it is new.
    fn place_of(&mut self, node: NodeRef, closure: &mut Closure) -> usize {
        let row = self.rows.row(node);
        if row.stamp != self.stamp {
            (row.stamp, row.place) = (self.stamp, closure.nodes.len());
            closure.nodes.push(node);
        }
        row.place
    }

    /// Lists the enabled inputs, and runs those and the deliveries that the row lacks.
    fn complete_row(&mut self, context: &Context<'_>, server: ServerId, node: NodeRef, inbox: &Messages) {
        let system = self.rows.system;
        let (inputs, may_stand) = (&mut self.inputs, server.0 < self.candidates);
        inputs.clear();
        system.inputs(&context.set.ghost, context.spent, server, node, &mut |input| {
            if may_stand || input != Input::Elect {
                inputs.push(input);
            }
        });
        let untried = inbox.without(&self.rows.known_row(node).tried);
        if !untried.is_empty() {
            for index in untried.indices() {
                let edge = self.first_visit(context, server, node, Input::Deliver(self.rows.messages[index]));
                let row = self.rows.row(node);
                row.tried.insert(index);
                row.deliveries.extend(edge.map(|edge| (index, edge)));
            }
        }
        for at in 0..self.inputs.len() {
            let input = self.inputs[at];
            if self.rows.known_row(node).others.iter().all(|(known, _)| *known != input) {
                let edge = self.first_visit(context, server, node, input);
                self.rows.row(node).others.push((input, edge));
            }
        }
    }

    /// Runs an input for the first time, and shows it to the probes.
    fn first_visit(
        &mut self,
        context: &Context<'_>,
        server: ServerId,
        node: NodeRef,
        input: Input,
    ) -> Option<Edge> {
        let (step, edge) = self.rows.edge(node, input);
        if !step.outside {
            let mut before =
                State { nodes: context.example, messages: MessageSet::default(), ghost: context.set.ghost };
            before.nodes[usize::from(server.0)] = node;
            self.rows.system.probe_step(&before, server, input, step);
        }
        edge
    }
}

impl Closure {
    pub(super) fn was_given_up(&self) -> bool {
        self.nodes.len() > NODES_MAX
    }

    fn clear(&mut self) {
        self.nodes.clear();
        self.silent.clear();
        self.labels.clear();
        self.visible.clear();
        self.observed.clear();
        self.probed.clear();
        self.beyond.clear();
    }

    /// Files an edge from a state of this place and class as silent or visible. The caller fills in where a silent one leads.
    fn add(&mut self, context: &Context<'_>, (from, class): (usize, u64), edge: &Edge, ghost: GhostRef) {
        let step = Step { from, input: edge.input, result: edge.step };
        if !edge.step.quiet {
            self.observed.push(step);
        }
        if edge.is_beyond {
            return self.beyond.push((step, ghost));
        }
        if edge.probed {
            self.probed.push(step);
        }
        let (known, receiver) = (&context.set.messages, &context.verdicts.receiver);
        let mut new = edge.sent.iter().filter(|sent| {
            let is_dead = |reason: usize| sent.dead[reason] && receiver[reason].contains(sent.index);
            !known.contains(sent.index) && !is_dead(0) && !is_dead(1)
        });
        let first = new.next();
        if first.is_none() && edge.class == class && ghost == context.set.ghost {
            if edge.to != self.nodes[from] {
                self.silent.push((step, 0));
            }
            return;
        }
        let mut label = Label { class: edge.class, ghost, sent: Messages::default() };
        first.into_iter().chain(new).for_each(|sent| label.sent.insert(sent.index));
        let place = self.labels.iter().position(|known| *known == label).unwrap_or_else(|| {
            self.labels.push(label);
            self.labels.len() - 1
        });
        self.visible.push((step, place));
    }

    /// The places of some states from which silent steps reach all others. They all belong to the set that was closed.
    pub(super) fn roots(&self) -> Vec<usize> {
        let mut entered = vec![false; self.nodes.len()];
        self.silent.iter().for_each(|&(_, to)| entered[to] = true);
        let sources = (0..self.nodes.len()).filter(|&at| !entered[at]);
        // What is left after the sources lies on a cycle, or behind one.
        let (mut roots, mut reached, mut stack) = (Vec::new(), vec![false; self.nodes.len()], Vec::new());
        for root in sources.chain(0..self.nodes.len()) {
            if std::mem::replace(&mut reached[root], true) {
                continue;
            }
            roots.push(root);
            stack.push(root);
            while let Some(at) = stack.pop() {
                let next = self.silent_from(at).iter().map(|&(_, to)| to);
                stack.extend(next.filter(|&to| !std::mem::replace(&mut reached[to], true)));
            }
        }
        roots
    }

    /// The silent steps from the state at this place.
    pub(super) fn silent_from(&self, place: usize) -> &[(Step, usize)] {
        let start = self.silent.partition_point(|(step, _)| step.from < place);
        let count = self.silent[start..].iter().take_while(|(step, _)| step.from == place).count();
        &self.silent[start..start + count]
    }

    /// The visible steps that do nothing but send, each with what is new of that.
    pub(super) fn only_sending(&self, ghost: GhostRef) -> impl Iterator<Item = (&Step, &Messages)> + Clone {
        let stays = move |(step, label): &&(Step, usize)| {
            step.result.node == self.nodes[step.from] && self.labels[*label].ghost == ghost
        };
        self.visible.iter().filter(stays).map(|(step, label)| (step, &self.labels[*label].sent))
    }

    /// The messages that can be sent before any state of the closure is reached, by steps that change nothing else.
    pub(super) fn free_messages(&self, ghost: GhostRef) -> Messages {
        let sending = self.only_sending(ghost);
        if sending.clone().next().is_none() {
            return Messages::default();
        }
        self.roots().into_iter().fold(Messages::ALL, |free, root| {
            let here = sending.clone().filter(|(step, _)| step.from == root);
            free.and(&here.fold(Messages::default(), |all, (_, sent)| all.or(sent)))
        })
    }
}
