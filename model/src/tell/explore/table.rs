//! A scope as a transition table, for a page without handlers: each input's effect on each server and on the observer.
//!
//! Hundreds of thousands of states contain only a few thousand distinct server states and a few hundred messages. One search of
//! the whole scope finds which occur together; `world.js` rebuilds the states in the same order.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::Hash;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;

use crate::properties::{BATCHES, NO_PANIC, PROPERTIES, RECOVERABILITY, REFINEMENT, demanded};
use crate::state::{BITMAP_WORDS, Broken, Ghost, MessageRef, NodeRef, State, ones};
use serde_json::{Value, json};
use spec::{ServerId, View};

use crate::scope::{Reductions, SERVERS_MAX, Scope};
use crate::search::engine::{self, End, Limits, Progress};
use crate::search::onward::Begun;
use crate::step::Input;
use crate::system::observer::Judged;
use crate::system::{Action, System, reduction};
use crate::tell::act::Act;
use crate::tell::explore::walk::kind;
use crate::tell::{changes, standing, words};
use crate::variants::Variant;

/// The search's memory limit. A scope that needs more is also too large for a browser.
const MEMORY_BYTES_MAX: usize = 1 << 29;

/// The number of the first input that is no delivery. `world.js` has the same constant.
const OTHER: usize = 1024;
const _: () = assert!(BITMAP_WORDS * 64 <= OTHER, "deliveries take the numbers below OTHER");

/// Whether a table can check a property: it must depend on a single state and not need the handlers.
pub(super) fn judges(property: &str) -> bool {
    ![REFINEMENT, RECOVERABILITY, NO_PANIC, BATCHES, "checkpoints"].contains(&property)
}

/// The table of a scope.
///
/// # Errors
/// If the scope cannot be represented as a table.
pub(super) fn table(scope: &Scope, variant: Variant, reductions: Reductions) -> Result<Value, String> {
    // One property is enough: the table itself says which others each state breaks.
    let system = &System::new(scope, variant, reductions).only(PROPERTIES[0].name);
    if scope.out_of_bound.is_some() {
        return Err(format!(
            "in scope {} clocks exceed their bound, which the page cannot model",
            scope.name
        ));
    }
    let seen: Mutex<Seen> = Mutex::default();
    let watch = |state: &State, step: Option<(Action, &State)>| {
        let mut seen = seen.lock().expect("no panics while held");
        match step {
            None => seen.state(system, state),
            Some((action, next)) => seen.step(state, action, next),
        }
    };
    let space = Begun { system, state: system.initial_state(), watch };
    let limits = Limits {
        threads: 1, // The numbers of messages follow the search, and the page's own search follows them.
        memory_bytes: Some(MEMORY_BYTES_MAX),
        deadline: None,
        stop: &AtomicBool::new(false),
        until_broken: 0,
    };
    let found = engine::search(&space, &limits, &Progress::default());
    if found.end != End::Exhausted || system.overflowed() {
        return Err(format!("scope {} has too many states for a page; choose a smaller one", scope.name));
    }
    let seen = seen.into_inner().expect("no panics while held");
    if seen.ambiguous {
        let what = "the observer's state in this scope depends on several servers at once, which the page cannot \
             model";
        return Err(format!("scope {}: {what}; choose another", scope.name));
    }
    Ok(seen.table(system))
}

/// The combinations seen in some state, by server, input and message index.
#[derive(Default)]
struct Seen {
    nodes: BTreeMap<usize, NodeRef>,
    /// The messages seen in flight with each server state.
    together: HashMap<usize, [u64; BITMAP_WORDS]>,
    /// Each server's inputs other than deliveries, in the order offered.
    inputs: BTreeMap<usize, BTreeMap<(u8, u64), Input>>,
    ghosts: Numbered<Ghost>,
    /// Maps a ghost's index in the search to its index in the table.
    known: HashMap<usize, usize>,
    /// The client inputs enabled in each observer state.
    clients: BTreeSet<(usize, u64)>,
    /// The observer state after an input to a server.
    notes: HashMap<(usize, usize, u64), usize>,
    /// Whether the next observer state depends on more than the key of `notes`.
    ambiguous: bool,
    /// The broken properties, keyed by the servers' facts and the ghost.
    verdicts: BTreeMap<([usize; SERVERS_MAX], usize), u64>,
}

impl Seen {
    /// The ghost's index, ignoring the refinement flag, which only the machine can decide.
    fn ghost(&mut self, state: &State) -> usize {
        *self.known.entry(state.ghost.0.index).or_insert_with(|| {
            let mut ghost = Ghost::clone(&state.ghost);
            ghost.broken &= !(1 << Broken::NotRefined as u16);
            self.ghosts.number(ghost)
        })
    }

    fn state(&mut self, system: &System, state: &State) {
        let ghost = self.ghost(state);
        let mut facts = [0; SERVERS_MAX];
        for server in system.servers() {
            let node = state.nodes[usize::from(server.0)];
            facts[usize::from(server.0)] = node.facts.0.index;
            self.nodes.insert(node.0.index, node);
            let together = self.together.entry(node.0.index).or_default();
            together.iter_mut().zip(state.messages.bitmap()).for_each(|(all, more)| *all |= more);
        }
        self.verdicts.entry((facts, ghost)).or_insert_with(|| {
            let demanded = demanded(&system.scope);
            let judged =
                (0..PROPERTIES.len()).filter(|&at| judges(PROPERTIES[at].name) && demanded & (1 << at) != 0);
            judged.filter(|&at| !system.holds(at, state)).map(|at| 1 << at).sum()
        });
    }

    fn step(&mut self, state: &State, action: Action, next: &State) {
        let Action::At(server, input) = action else { return };
        let (before, after) = (self.ghost(state), self.ghost(next));
        let node = state.nodes[usize::from(server.0)].0.index;
        if !matches!(input, Input::Deliver(_)) {
            self.inputs.entry(node).or_default().insert((place(input), input.code()), input);
        }
        if is_clients(input) {
            self.clients.insert((before, input.code()));
        }
        let known = *self.notes.entry((before, node, input.code())).or_insert(after);
        self.ambiguous |= known != after;
    }

    fn table(mut self, system: &System) -> Value {
        let numbers: HashMap<usize, usize> =
            self.nodes.keys().enumerate().map(|(new, &old)| (old, new)).collect();
        let scope = &system.scope;
        let start = system.initial_state();
        let mut of = Tables::default();
        system.in_flight(&start).into_iter().for_each(|message| of.message(message));
        // Every message is sent by an input visited here, possibly to a server visited earlier.
        let inputs = std::mem::take(&mut self.inputs);
        let other = |of: &mut Tables, node: NodeRef| {
            let offered = inputs.get(&node.0.index).into_iter().flat_map(BTreeMap::values);
            let mut row = Vec::new();
            for &input in offered {
                let outcome = of.outcome(system, node, input, &numbers);
                if !outcome.is_empty() {
                    row.push(of.inputs.number(input));
                    row.extend(outcome);
                }
            }
            row
        };
        let others: Vec<_> = self.nodes.values().map(|&node| other(&mut of, node)).collect();
        let mut delivered: HashMap<usize, BTreeMap<usize, Vec<usize>>> = HashMap::new();
        loop {
            // A delivery may send further messages to deliver.
            let known = of.messages.clone();
            for &node in self.nodes.values() {
                let rows = delivered.entry(node.0.index).or_default();
                let bits = self.together[&node.0.index];
                let together = bits
                    .iter()
                    .enumerate()
                    .flat_map(|(word, &bits)| ones(bits).map(move |bit| word * 64 + bit));
                for index in together {
                    let Some(&message) = known.get(&index) else { continue };
                    if message.to == node.replica.config().me && !rows.contains_key(&index) {
                        rows.insert(index, of.outcome(system, node, Input::Deliver(message), &numbers));
                    }
                }
            }
            if of.messages.len() == known.len() {
                break;
            }
        }
        let deliveries = self.nodes.keys().map(|node| {
            let rows = delivered[node].iter().filter(|(_, outcome)| !outcome.is_empty());
            rows.flat_map(|(&message, outcome)| [message].into_iter().chain(outcome.iter().copied()))
                .collect::<Vec<_>>()
        });
        let deliveries: Vec<_> = deliveries.collect();
        let ticks = scope.lease.map(|clocks| [clocks.slow, clocks.fast]);
        let nodes: Vec<_> = self.nodes.values().map(|&node| of.node(system, node, ticks, &numbers)).collect();
        let (ghosts, verdicts) = self.judged(&mut of);
        let notes = self.notes.iter().filter(|((before, _, _), after)| before != *after);
        let notes =
            notes.map(|(&(before, node, code), &after)| [before, numbers[&node], of.code(code), after]);
        let mut notes: Vec<_> = notes.collect();
        notes.sort_unstable();
        let clients = self.clients.iter().map(|&(ghost, code)| json!([ghost, of.code(code)]));
        let clients: Vec<_> = clients.collect();
        let (drops, ordered) = system.reduces();
        let here = |server: ServerId| numbers[&start.nodes[usize::from(server.0)].0.index];
        json!({
            "servers": scope.servers,
            "start": {
                "nodes": system.servers().map(here).collect::<Vec<_>>(),
                "messages": start.messages.indices().collect::<Vec<_>>(),
                "ghost": self.ghost(&start),
            },
            "limits": limits(scope),
            "ordered": ordered,
            "drops": drops,
            "paces": if scope.still { 0 } else { ticks.map_or(0, |[slow, fast]| if slow == fast { 1 } else { 2 }) },
            "inputs": of.inputs.all.iter().map(|&input| told(&system.scope, input)).collect::<Vec<_>>(),
            "messages": of.told_messages(),
            "nodes": nodes,
            "deliveries": deliveries,
            "others": others,
            "ghosts": ghosts,
            "clients": clients,
            "notes": notes,
            "verdicts": verdicts,
            "texts": of.texts.all,
            "lists": of.lists.all,
            "says": of.says.all,
        })
    }

    /// Each ghost's chosen values and broken properties, and further violations that depend on the servers' facts.
    fn judged(&self, of: &mut Tables) -> (Vec<Value>, Vec<Value>) {
        let mut common = vec![u64::MAX; self.ghosts.all.len()];
        self.verdicts.iter().for_each(|((_, ghost), broken)| common[*ghost] &= broken);
        let ghosts = self.ghosts.all.iter().zip(&common).map(|(ghost, broken)| {
            let chosen = ghost
                .chosen
                .iter()
                .map(|(slot, choice)| of.texts.number(format!("{choice:?} is chosen in slot {slot}")));
            let chosen: Vec<_> = chosen.collect();
            json!([of.lists.number(chosen), broken])
        });
        let ghosts = ghosts.collect();
        let more = self.verdicts.iter().filter(|((_, ghost), broken)| **broken != common[*ghost]);
        (ghosts, more.map(|((facts, ghost), broken)| json!([facts, ghost, broken])).collect())
    }
}

/// Assigns an index to each distinct value.
struct Numbered<T> {
    all: Vec<T>,
    numbers: HashMap<T, usize>,
}

impl<T> Default for Numbered<T> {
    fn default() -> Self {
        Self { all: Vec::new(), numbers: HashMap::new() }
    }
}

impl<T: Clone + Eq + Hash> Numbered<T> {
    fn number(&mut self, value: T) -> usize {
        if let Some(&known) = self.numbers.get(&value) {
            return known;
        }
        self.all.push(value.clone());
        self.numbers.insert(value, self.all.len() - 1);
        self.all.len() - 1
    }
}

/// The values that table rows refer to by index.
#[derive(Default)]
struct Tables {
    texts: Numbered<String>,
    lists: Numbered<Vec<usize>>,
    /// Each server's dead-message bitmaps, in 32-bit words: two reasons each as sender and as receiver.
    says: Numbered<[Vec<u32>; 4]>,
    inputs: Numbered<Input>,
    messages: BTreeMap<usize, MessageRef>,
}

impl Tables {
    fn message(&mut self, message: MessageRef) {
        self.messages.insert(message.0.index, message);
    }

    /// The exported index of an input in [`Seen::notes`]; messages come first.
    fn code(&self, code: u64) -> usize {
        let other = self.inputs.all.iter().position(|input| input.code() == code);
        // A delivery's code is the message's index.
        other.map_or_else(|| usize::try_from(code).unwrap_or(usize::MAX), |other| OTHER + other)
    }

    fn lines(&mut self, lines: Vec<String>) -> usize {
        let lines = lines.into_iter().map(|line| self.texts.number(line)).collect();
        self.lists.number(lines)
    }

    /// The next server state, the messages sent and a description of the effects; empty if the input changes nothing.
    fn outcome(
        &mut self,
        system: &System,
        node: NodeRef,
        input: Input,
        numbers: &HashMap<usize, usize>,
    ) -> Vec<usize> {
        let local = at(system, node, input);
        let changes = local.node != node || !local.sent.is_empty() || !local.events.is_empty();
        let after = numbers.get(&local.node.0.index).filter(|_| changes && !local.outside);
        let Some(&after) = after else { return Vec::new() };
        local.sent.iter().for_each(|&message| self.message(message));
        let sent = self.lists.number(local.sent.iter().map(|message| message.0.index).collect());
        vec![after, sent, self.lines(words::results(&node, input, local))]
    }

    fn node(
        &mut self,
        system: &System,
        node: NodeRef,
        ticks: Option<[u8; 2]>,
        numbers: &HashMap<usize, usize>,
    ) -> Value {
        let is = self.lines(standing::card(&system.scope, &node));
        let view = |view: View| view.number * 64 + u64::from(view.leader.0);
        // A tick that never occurs in the scope has no successor.
        let tick = |step: u8| numbers.get(&at(system, node, Input::Tick(step)).node.0.index);
        let says = self.says(system, node);
        let passed =
            |step: u8| self.lines(changes::told(&node, None, &at(system, node, Input::Tick(step)).node));
        let passed = ticks.map(|ticks| ticks.map(passed));
        json!([
            is,
            standing::granted(&node),
            u8::from(node.holder),
            node.facts.0.index,
            [node.elections, node.requests, node.crashes, node.wipes, node.damages, node.doubts],
            view(node.replica.durable().attempted),
            view(node.replica.next_view()),
            u8::from(node.timed),
            ticks.map(|ticks| ticks.map(tick)),
            says,
            passed,
        ])
    }

    fn says(&mut self, system: &System, node: NodeRef) -> usize {
        let mut says = [const { Vec::new() }; 4];
        let words = self.messages.keys().next_back().map_or(0, |last| last / 32 + 1);
        says.iter_mut().for_each(|bits| bits.resize(words, 0));
        let me = node.replica.config().me;
        for (&index, message) in &self.messages {
            let sender = (message.from == me)
                .then(|| reduction::sender_says(&node, message, system.scope.compactions > 0));
            let receiver = (message.to == me).then(|| reduction::receiver_says(&node, message));
            let all = sender.unwrap_or_default().into_iter().chain(receiver.unwrap_or_default());
            says.iter_mut()
                .zip(all)
                .for_each(|(bits, says)| bits[index / 32] |= u32::from(says) << (index % 32));
        }
        self.says.number(says)
    }

    fn told_messages(&mut self) -> Vec<Value> {
        let last = self.messages.keys().next_back().map_or(0, |last| last + 1);
        let messages = std::mem::take(&mut self.messages);
        let told = |index| {
            let message: &MessageRef = messages.get(&index)?;
            Some(json!([message.from, message.to, self.texts.number(words::message(&message.message))]))
        };
        (0..last).map(told).map(Option::unwrap_or_default).collect()
    }
}

/// The result of an input at a server, independent of the global state.
fn at(system: &System, node: NodeRef, input: Input) -> &'static Judged {
    let me = node.replica.config().me;
    let mut state = system.initial_state();
    state.nodes[usize::from(me.0)] = node;
    system.local(&state, me, input)
}

/// Limits across all servers: elections, lease requests, crashes, disks lost, disks damaged, doubts.
fn limits(scope: &Scope) -> [Option<u8>; 6] {
    [
        Some(scope.views),
        scope.rounds_together,
        scope.crashes_together,
        Some(scope.wipes),
        Some(scope.damages),
        None,
    ]
}

/// An input's rank in the order in which [`System::actions`] offers them at a server.
fn place(input: Input) -> u8 {
    match input {
        Input::Deliver(_) | Input::Elect => 0,
        Input::Renew => 1,
        Input::Resign => 2,
        Input::Read => 3,
        Input::Submit(_) => 4,
        Input::Change(_) => 5,
        Input::Flush => 6,
        Input::Compact => 7,
        Input::Wipe => 8,
        Input::Damage(_) => 9,
        Input::Doubt(_) => 10,
        Input::Retry | Input::Forward | Input::CatchUp => 11,
        Input::Crash(_) | Input::Tick(_) => 12,
    }
}

/// Whether the observer's state decides if this input is enabled.
fn is_clients(input: Input) -> bool {
    matches!(input, Input::Submit(_) | Input::Change(_) | Input::Read | Input::Resign)
}

/// An input for the page: its kind, its description, and the limit that it counts towards.
fn told(scope: &Scope, input: Input) -> Value {
    let limit = match input {
        Input::Elect => Some(0),
        Input::Renew => Some(1),
        Input::Crash(_) => Some(2),
        Input::Wipe => Some(3),
        Input::Damage(_) => Some(4),
        _ => None,
    };
    let act = Act::from(Action::At(ServerId(0), input));
    json!([kind(input), words::at_server_in(scope, &act), limit, is_clients(input)])
}
