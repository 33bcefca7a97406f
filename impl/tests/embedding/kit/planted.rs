//! Small machines with one mistake each. With `PLANTED` false they are correct.

use std::any::Any;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io::BufRead;
use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

use leasehold::StateMachine;
use leasehold::sim::Simulation;
use leasehold::spec::{LocalTime, ServerId, Slot};
use leasehold::state_machine::{Frozen, Loader, NotASnapshot};

/// Updates are two bytes, an operation below 4 and a key below 8. Queries are a key.
pub(super) fn simulation<M: StateMachine + Default + 'static>() -> Simulation<M> {
    let byte = |number: u64| u8::try_from(number).unwrap();
    Simulation::new(M::default)
        .updates(move |rng| [byte(rng.below(4)), byte(rng.below(8))])
        .queries(move |rng| [byte(rng.below(8))])
}

fn number(snapshot: &[u8]) -> Result<u64, NotASnapshot> {
    snapshot.try_into().map(u64::from_le_bytes).map_err(|_| NotASnapshot("not eight bytes".into()))
}

/// Hands out any waiting job. It has no snapshots. The mistake: "any" is the first of a hash map.
#[derive(Default)]
pub(super) struct Jobs<const PLANTED: bool>(HashMap<u8, Slot>);

impl<const PLANTED: bool> StateMachine for Jobs<PLANTED> {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        if let [1..=u8::MAX, job] = *update {
            self.0.insert(job, slot);
            return Vec::new();
        }
        let job = if PLANTED { self.0.keys().next() } else { self.0.keys().min() }.copied();
        job.inspect(|job| _ = self.0.remove(job)).into_iter().collect()
    }

    fn query(&self, job: &[u8]) -> Vec<u8> {
        job.iter().map(|job| self.0.contains_key(job).into()).collect()
    }
}

/// Remembers when it was last touched, in ticks of so many nanoseconds. The mistake: by the wall clock, and not by the log.
#[derive(Default)]
pub(super) struct Stamp<const PLANTED: bool, const TICK: u128 = 1>(u64);

impl<const PLANTED: bool, const TICK: u128> StateMachine for Stamp<PLANTED, TICK> {
    fn apply(&mut self, slot: Slot, _: &[u8]) -> Vec<u8> {
        let now = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos() / TICK;
        self.0 = if PLANTED { now().try_into().unwrap() } else { slot.0 };
        b"ok".into()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.to_string().into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.0.to_le_bytes().into())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        number(snapshot).map(|stamp| self.0 = stamp)
    }
}

/// Sells numbered tickets, and keeps the last buyer. The mistake: the next number is not in the snapshot.
#[derive(Default)]
pub(super) struct Tickets<const PLANTED: bool> {
    pub(super) next: u64,
    buyer: Vec<u8>,
}

impl<const PLANTED: bool> StateMachine for Tickets<PLANTED> {
    fn apply(&mut self, _: Slot, buyer: &[u8]) -> Vec<u8> {
        (self.next, self.buyer) = (self.next + 1, buyer.into());
        self.next.to_string().into()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.buyer.clone()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(if PLANTED { self.buyer.clone() } else { [&self.next.to_le_bytes(), &self.buyer[..]].concat() })
    }

    fn restore(&mut self, mut snapshot: &[u8]) -> Result<(), NotASnapshot> {
        if !PLANTED {
            self.next = number(snapshot.split_off(..8).unwrap_or_default())?;
        }
        self.buyer = snapshot.into();
        Ok(())
    }
}

/// A set, with the methods for large states and without `snapshot` and `restore`. The mistakes: `install` merges; the view is live.
#[derive(Default)]
pub(super) struct Members<const PLANTED: bool, const LIVE_VIEW: bool = false>(Arc<Mutex<BTreeSet<u8>>>);

impl<const PLANTED: bool, const LIVE_VIEW: bool> StateMachine for Members<PLANTED, LIVE_VIEW> {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let mut members = self.0.lock().unwrap();
        match *update {
            [0 | 1, member] => vec![members.insert(member).into()],
            [_, member] => vec![members.remove(&member).into()],
            _ => b"malformed".into(),
        }
    }

    fn query(&self, members: &[u8]) -> Vec<u8> {
        members.iter().map(|member| self.0.lock().unwrap().contains(member).into()).collect()
    }

    fn freeze(&self) -> Option<Frozen> {
        let view = if LIVE_VIEW { self.0.clone() } else { Arc::new(self.0.lock().unwrap().clone().into()) };
        Some(Box::new(move |out| {
            view.lock().unwrap().iter().try_for_each(|&member| out.write_all(&[member]))
        }))
    }

    fn loader(&self) -> Option<Loader> {
        Some(Box::new(|snapshot: &mut dyn BufRead| {
            let mut members = Vec::new();
            snapshot.read_to_end(&mut members).map_err(|error| NotASnapshot(error.to_string()))?;
            Ok(Box::new(BTreeSet::from_iter(members)))
        }))
    }

    fn install(&mut self, loaded: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> {
        let loaded = loaded.downcast_mut().ok_or_else(|| NotASnapshot("not a set".into()))?;
        let mut members = self.0.lock().unwrap();
        if PLANTED {
            members.append(loaded);
        } else {
            std::mem::swap(&mut *members, loaded);
        }
        Ok(())
    }
}

/// A map whose keys are never removed. The mistake: `restore` merges, which shows only over a later state.
#[derive(Default)]
pub(super) struct Registry<const PLANTED: bool>(BTreeMap<u8, u8>);

impl<const PLANTED: bool> StateMachine for Registry<PLANTED> {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let [value, key] = *update else { return b"malformed".into() };
        self.0.insert(key, value).into_iter().collect()
    }

    fn query(&self, keys: &[u8]) -> Vec<u8> {
        keys.iter().filter_map(|key| self.0.get(key).copied()).collect()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.0.iter().flat_map(|(&key, &value)| [key, value]).collect())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        if !PLANTED {
            self.0.clear();
        }
        self.0.extend(snapshot.as_chunks().0.iter().map(|&[key, value]| (key, value)));
        Ok(())
    }
}

/// Counts its uses. The mistake: queries count too. The correct one also writes through a `Cell`, but only a cache.
#[derive(Default)]
pub(super) struct Uses<const PLANTED: bool> {
    uses: Cell<u64>,
    square: Cell<Option<u64>>,
}

impl<const PLANTED: bool> StateMachine for Uses<PLANTED> {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.square.set(None);
        *self.uses.get_mut() += 1;
        self.uses.get().to_string().into()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.uses.set(self.uses.get() + u64::from(PLANTED));
        let square = self.square.get().unwrap_or_else(|| self.uses.get().pow(2));
        self.square.set(Some(square));
        square.to_string().into()
    }
}

/// Divides by a key. The mistakes: it panics if that is 0; or if the update is malformed, which no generator here draws.
#[derive(Default)]
pub(super) struct Shares<const PLANTED: bool, const TRUSTS: bool = false>(u8);

impl<const PLANTED: bool, const TRUSTS: bool> StateMachine for Shares<PLANTED, TRUSTS> {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let people = if TRUSTS { update[1] } else { update.get(1).copied().unwrap_or(1) };
        self.0 = if PLANTED { 240 / people } else { 240_u8.checked_div(people).unwrap_or(0) };
        vec![self.0]
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        vec![self.0]
    }
}

/// Counts ticks that the leader proposes, and answers with its local time, as a machine may. The mistake: results have it too.
#[derive(Default)]
pub(super) struct Timer<const PLANTED: bool> {
    ticks: u64,
    now: i64,
}

impl<const PLANTED: bool> StateMachine for Timer<PLANTED> {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        self.ticks += u64::from(update == b"tick");
        if PLANTED { self.query(b"") } else { self.ticks.to_string().into() }
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        format!("{} at {}", self.ticks, self.now).into()
    }

    fn pass_time(&mut self, _: ServerId, _: LocalTime) -> Option<Vec<u8>> {
        Some(b"tick".into())
    }

    fn note_time(&mut self, now: LocalTime) -> bool {
        self.now = now.0;
        true
    }
}

/// The mistake, which no trial looks for: taking a snapshot changes the state.
#[derive(Default)]
pub(super) struct Generations(Cell<u64>);

impl StateMachine for Generations {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.0.get().to_string().into()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        Vec::new()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.0.set(self.0.get() + 1);
        Some(self.0.get().to_le_bytes().into())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        number(snapshot).map(|generation| self.0.set(generation))
    }
}
