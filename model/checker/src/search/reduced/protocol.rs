//! A system of Leasehold's handlers, as a protocol of the search over state sets.

use foldhash::HashMap;
use spec::{Message, ServerId};
use state_sets::hash::fingerprint;
use state_sets::protocol::{PartId, Protocol, Step};
use state_sets::sets::SetId;

use super::dead::DeadMessages;
use super::parts::{Parts, class};
use super::sets::{LocalSet, Servers, Sets, StateSet, example};
use super::ticks::Ticks;
use crate::properties::probes;
use crate::scope::SERVERS_MAX;
use crate::state::{BITMAP_MESSAGES, GhostRef, MessageRef, MessageSet, Messages, NodeRef, Spent, State};
use crate::step::Input;
use crate::system::observer::Judged;
use crate::system::reduction::Verdicts;
use crate::system::{Action, System, reduction};

/// A closure is given up at this size. Handlers that count something without bound would never end it.
const NODES_MAX: usize = 1 << 16;

pub(super) type Expander<'a> = state_sets::expand::Expander<'a, Paxos<'a>>;

/// How many servers stand for election. With `k` views at most `k` servers do, and where servers are interchangeable every run
/// is, but for their names, one in which these are the first `k`. No property depends on a name.
///
/// Servers are not interchangeable in a scope with a membership change, a failing disk or clock, a cut link, pre-votes, an
/// initial leader, or several views per server.
pub fn candidates(system: &System) -> u8 {
    let scope = &system.scope;
    let interchangeable = system.reduces().1 && scope.cut.is_none() && !scope.begun;
    if interchangeable { scope.views.min(scope.servers) } else { scope.servers }
}

/// What the handlers have made of an input.
#[derive(Clone, Copy)]
pub(super) struct Taken {
    pub(super) from: NodeRef,
    pub(super) input: Input,
    pub(super) result: &'static Judged,
}

/// A step that leaves the scope, and the ghost after it.
pub(super) type Beyond = (Taken, GhostRef);

/// What is kept with a step.
pub(super) struct Note {
    taken: Taken,
    /// Whether the observer need not be asked: the step is quiet, and no lease read can be served after it.
    is_unobserved: bool,
    /// Whether a probe that looks at the other servers may witness the step.
    is_probed: bool,
    /// Whether the step leaves the scope: it is then judged, and not followed.
    is_beyond: bool,
}

/// The steps of one server in the present set that are still to be checked.
#[derive(Default)]
pub(super) struct Noticed {
    /// The steps that the observer must judge.
    pub(super) observed: Vec<Taken>,
    /// The steps that a probe may witness, depending on the other servers.
    pub(super) probed: Vec<Taken>,
    pub(super) beyond: Vec<Beyond>,
}

/// One thread's view of a system.
pub(super) struct Paxos<'a> {
    pub(super) system: &'a System,
    pub(super) sets: &'a Sets,
    /// A copy of the system's list, as far as a state can hold it.
    pub(super) messages: Vec<MessageRef>,
    known_messages: Messages,
    /// The messages of each server that the machine's guards look for in the network.
    pub(super) guarded: [Messages; SERVERS_MAX],
    pub(super) ticks: Ticks<'a>,
    pub(super) noticed: [Noticed; SERVERS_MAX],
    dead: DeadMessages<'a>,
    parts: Parts,
    candidates: u8,
    /// The ghost after a step, by the ghost before and the step's address.
    ghosts: HashMap<(usize, usize), GhostRef>,

    /// One of the present set's states, without messages.
    pub(super) example: State,
    spent: [Spent; SERVERS_MAX],
    /// What the present set's servers say of the first `asked` messages.
    verdicts: Verdicts,
    asked: usize,
}

impl<'a> Paxos<'a> {
    pub(super) fn new(system: &'a System, sets: &'a Sets) -> Self {
        // The plain search, which shortens runs, relies on the initial servers being interned first.
        let example = system.initial_state();
        let (messages, known_messages, guarded, noticed, parts, ghosts, verdicts) = Default::default();
        Self {
            system,
            sets,
            messages,
            known_messages,
            guarded,
            ticks: Ticks::new(system, sets),
            noticed,
            dead: DeadMessages::new(system, sets),
            parts,
            candidates: candidates(system),
            ghosts,
            example,
            spent: example.nodes.map(|node| Spent::of(&node)),
            verdicts,
            asked: 0,
        }
    }

    pub(super) fn expander(system: &'a System, sets: &'a Sets) -> Expander<'a> {
        Expander::new(Self::new(system, sets), sets)
    }

    /// Fetches the messages that were interned since the last call, by any thread.
    pub(super) fn learn(&mut self) {
        let known = self.messages.len();
        self.system.update_messages(&mut self.messages);
        self.messages.truncate(BITMAP_MESSAGES);
        for message in &self.messages[known..] {
            self.known_messages.insert(message.0.index);
            if matches!(message.message, Message::Propose { .. } | Message::Renew { .. }) {
                self.guarded[usize::from(message.from.0)].insert(message.0.index);
            }
        }
    }

    /// A fingerprint that is the same in every process, whatever its indices. The set's messages must be [known](Self::learn).
    pub(super) fn content_fingerprint(&self, set: &StateSet) -> u64 {
        let messages = set.messages.iter().fold(0_u64, |sum, at| sum.wrapping_add(self.messages[at].0.hash));
        fingerprint(&(set.machines.map(|id| self.sets[id].hash), set.shared, messages))
    }

    /// The servers of the scope, each with its place in a state.
    pub(super) fn servers(&self) -> impl Iterator<Item = (usize, ServerId)> + Clone + use<> {
        (0..self.system.scope.servers).map(|id| (id.into(), ServerId(id)))
    }

    pub(super) fn locals(&self, set: &StateSet) -> impl Iterator<Item = &LocalSet> + Clone {
        set.machines[..self.machines()].iter().map(|&id| &self.sets[id])
    }

    fn verdicts_of(&mut self, servers: &[SetId]) -> Verdicts {
        self.dead.verdicts(servers, &self.messages)
    }

    fn after_tick(&mut self, set: &StateSet, is_faulty: bool) -> Option<StateSet> {
        let (mut next, servers) = (*set, self.machines());
        self.ticks.advance(&mut next.machines[..servers], is_faulty)?;
        next.messages = set.messages.without(&self.verdicts_of(&next.machines[..servers]).dead());
        (next != *set).then_some(next)
    }

    /// The present set's example, with this state at one place.
    pub(super) fn example_with(&self, place: usize, node: NodeRef) -> State {
        let mut state = self.example;
        state.nodes[place] = node;
        state
    }
}

#[inline]
fn server(place: usize) -> ServerId {
    ServerId(u8::try_from(place).expect("there are few servers"))
}

impl Protocol for Paxos<'_> {
    type Layout = Servers;
    type Input = Input;
    type Action = Action;
    type Note = Note;

    #[inline]
    fn machines(&self) -> usize {
        self.system.scope.servers.into()
    }

    #[inline]
    fn delivery(&self, message: usize) -> (usize, Input) {
        (self.messages[message].to.0.into(), Input::Deliver(self.messages[message]))
    }

    #[inline]
    fn inputs(&mut self, place: usize, node: NodeRef, inputs: &mut Vec<Input>) {
        let (spent, may_stand) = (&self.spent[..self.machines()], place < self.candidates.into());
        self.system.inputs(&self.example.ghost, spent, server(place), node, &mut |input| {
            if may_stand || input != Input::Elect {
                inputs.push(input);
            }
        });
    }

    /// Runs an input through the handlers, and shows it to the probes. A step that leaves the scope unseen by the properties is none.
    fn step(&mut self, place: usize, from: NodeRef, input: Input) -> Option<Step<Self>> {
        let (system, result) = (self.system, self.system.step(from, input));
        if result.sent.iter().any(|message| message.0.index >= self.messages.len()) {
            self.learn();
        }
        if !result.outside {
            system.probe_step(&self.example_with(place, from), server(place), input, result);
        }
        let (to, is_beyond) = (result.node, !system.is_within(result));
        if (to == from && result.sent.is_empty() && result.quiet) || (is_beyond && result.is_unseen(&from)) {
            return None;
        }
        let is_dead_at_sender = |message: &MessageRef| {
            message.to == message.from
                && system.reduces().0
                && self.dead.sender_agrees(to, *message, reduction::receiver_says(&to, message))
        };
        let sent = result.sent.iter().filter(|message| !is_dead_at_sender(message));
        Some(Step {
            to,
            sent: sent.map(|message| message.0.index).collect(),
            class: Some(class(to)).filter(|&after| after != class(from)),
            action: Action::At(server(place), input),
            note: Note {
                taken: Taken { from, input, result },
                is_unobserved: result.quiet && to.readable.is_none(),
                is_probed: probes::may_look_at_others(&from, input, result),
                is_beyond,
            },
        })
    }

    #[inline]
    fn notice(&mut self, place: usize, step: &Step<Self>) -> Option<GhostRef> {
        let (note, noticed, mut ghost) = (&step.note, &mut self.noticed[place], self.example.ghost);
        let Taken { from, result, .. } = note.taken;
        if !note.is_unobserved {
            let key = (ghost.0.index, std::ptr::from_ref(result) as usize);
            let advance = || self.system.observer().advance(ghost, &from, result);
            ghost = *self.ghosts.entry(key).or_insert_with(advance);
            if !result.quiet {
                noticed.observed.push(note.taken);
            }
        }
        if note.is_beyond {
            noticed.beyond.push((note.taken, ghost));
            return None;
        }
        if note.is_probed {
            noticed.probed.push(note.taken);
        }
        Some(ghost)
    }

    #[inline]
    fn part(&mut self, set: &StateSet) -> PartId {
        self.parts.of(self.sets, set, self.machines())
    }

    #[inline]
    fn gives_up(&self, nodes: usize) -> bool {
        nodes > NODES_MAX
    }

    fn begin(&mut self, set: &StateSet) {
        if !set.messages.is_subset(&self.known_messages) {
            self.learn();
        }
        self.example =
            State { nodes: example(self.sets, set), messages: MessageSet::default(), ghost: set.shared };
        self.spent = self.example.nodes.map(|node| Spent::of(&node));
        self.verdicts = self.verdicts_of(&set.machines[..self.machines()]);
        self.asked = self.messages.len();
        for Noticed { observed, probed, beyond } in &mut self.noticed {
            observed.clear();
            probed.clear();
            beyond.clear();
        }
    }

    #[inline]
    fn is_dead(&self, step: &Step<Self>, index: usize) -> bool {
        let (receiver, message) = (&self.verdicts.receiver, self.messages[index]);
        let says = [receiver[0].contains(index), receiver[1].contains(index)];
        message.to != message.from && self.dead.sender_agrees(step.to, message, says)
    }

    /// Nobody was asked whether a message that is sent for the first time is dead.
    #[inline]
    fn has_news(&self) -> bool {
        self.messages.len() != self.asked
    }

    fn drop_dead(&mut self, place: usize, successors: &mut [StateSet]) {
        let servers = &successors[0].machines[..self.machines()];
        let others = self.verdicts_of(&servers[..place]).or(&self.verdicts_of(&servers[place + 1..]));
        for next in successors {
            let dead = others.or(&self.verdicts_of(&next.machines[place..=place])).dead();
            next.messages = next.messages.without(&dead);
        }
    }

    fn joint_steps(&mut self, set: &StateSet, successors: &mut Vec<StateSet>) {
        successors.extend(self.ticks.kinds().filter_map(|is_faulty| self.after_tick(set, is_faulty)));
    }

    fn undo_joint_step(&mut self, set: &StateSet, nth: usize, nodes: &mut [NodeRef]) -> Option<Action> {
        let is_faulty =
            self.ticks.kinds().filter(|&is_faulty| self.after_tick(set, is_faulty).is_some()).nth(nth)?;
        self.ticks.undo(&set.machines[..self.machines()], is_faulty, nodes).map(Action::Tick)
    }
}
