//! Adapts a system to the search: states are packed into a few words, and properties are evaluated once for all states that
//! they cannot distinguish.

use foldhash::HashMap;

use crate::scope::SERVERS_MAX;
use crate::search::engine::Space;
use crate::state::{BITMAP_WORDS, State};
use crate::system::memory::Memory;
use crate::system::{Action, System};

/// Per-thread caches.
#[derive(Default)]
pub struct Worker {
    memory: Memory,
    /// Violated properties, keyed by the facts and ghost that they depend on.
    verdicts: HashMap<[u32; SERVERS_MAX + 1], u64>,
}

impl Worker {
    /// Like [`System::broken_by_facts`], from the cache.
    #[inline]
    pub(super) fn broken_by_facts(&mut self, system: &System, state: &State) -> u64 {
        let mut key = [0; SERVERS_MAX + 1];
        for (place, node) in key.iter_mut().zip(&state.nodes) {
            *place = index(node.facts.0.index);
        }
        key[SERVERS_MAX] = index(state.ghost.0.index);
        *self.verdicts.entry(key).or_insert_with(|| system.broken_by_facts(state))
    }
}

impl Space for System {
    type State = State;
    type Action = Action;
    type Worker = Worker;

    fn worker(&self) -> Worker {
        Worker::default()
    }

    fn caches_bytes(&self) -> usize {
        self.bytes()
    }

    fn initial(&self) -> Vec<State> {
        vec![self.initial_state()]
    }

    fn expand(&self, worker: &mut Worker, state: &State, found: &mut impl FnMut(Action, &State)) {
        self.successors(&mut worker.memory, state, found);
    }

    fn fingerprint(&self, state: &State) -> u64 {
        // The parts are good hashes already; odd factors distinguish their positions, and the last step mixes all bits
        // (the finaliser of MurmurHash3).
        const FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;
        let parts = [state.messages.hash(), state.ghost.0.hash];
        let nodes = state.nodes.iter().take(self.scope.servers.into()).map(|node| node.0.hash);
        let sum = parts
            .into_iter()
            .chain(nodes)
            .fold(0_u64, |sum, part| sum.wrapping_mul(FACTOR).wrapping_add(part));
        let mixed = (sum ^ (sum >> 33)).wrapping_mul(0xff51_afd7_ed55_8ccd);
        let mixed = (mixed ^ (mixed >> 33)).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
        (mixed ^ (mixed >> 33)).max(1)
    }

    fn judge(&self, worker: &mut Worker, state: &State) -> u64 {
        worker.broken_by_facts(self, state) | self.broken_by_more(state)
    }

    fn width(&self, state: &State) -> usize {
        let used = state.messages.bitmap().iter().rposition(|&word| word != 0).map_or(0, |last| last + 1);
        self.index_words() + used
    }

    fn pack(&self, state: &State, words: &mut [u64]) {
        let servers = usize::from(self.scope.servers);
        let nodes = state.nodes[..servers].iter().map(|node| node.0.index);
        for (at, index) in nodes.chain([state.ghost.0.index]).enumerate() {
            words[at / 2] |= u64::from(self::index(index)) << (at % 2 * 32);
        }
        let messages = &mut words[self.index_words()..];
        messages.copy_from_slice(&state.messages.bitmap()[..messages.len()]);
    }

    fn unpack(&self, worker: &mut Worker, words: &[u64]) -> State {
        let servers = usize::from(self.scope.servers);
        let index = |at: usize| half(words[at / 2], at % 2);
        let mut nodes = [0; SERVERS_MAX];
        nodes[..servers].iter_mut().enumerate().for_each(|(at, node)| *node = index(at));
        let messages = &words[self.index_words()..];
        let mut bits = [0; BITMAP_WORDS];
        bits[..messages.len()].copy_from_slice(messages);
        worker.memory.state(self, &nodes[..servers], bits, index(servers))
    }
}

impl System {
    /// The number of words in a packed state that hold the server and ghost indices.
    fn index_words(&self) -> usize {
        (usize::from(self.scope.servers) + 1).div_ceil(2)
    }
}

/// One half of a word.
fn half(word: u64, at: usize) -> usize {
    usize::try_from(word >> (at * 32) & u64::from(u32::MAX)).expect("it was an index")
}

fn index(index: usize) -> u32 {
    u32::try_from(index).expect("there are fewer than 2^32 of anything")
}
