//! A server's store, which shows the reference each update that it is the first to apply.

use std::any::Any;
use std::rc::Rc;

use leasehold_engine::state_machine::{Extension, Frozen, Loader, NotASnapshot, StateMachine};
use leasehold_store::kv::{Change, Reply, Store};
use spec::shard::{DIRECTORY, GroupId};
use spec::{LocalTime, ServerId, Slot};

use super::context::Context;
use crate::sim::checks::reference::Update;

pub(super) struct Observed {
    store: Store,
    group: GroupId,
    context: Rc<Context>,
}

impl Observed {
    pub(super) fn new(group: GroupId, context: Rc<Context>) -> Self {
        Self { store: Store::shard(group, context.data.groups), group, context }
    }

    fn show(&self, slot: Slot, update: &[u8], result: &[u8]) {
        let Self { store, group, context } = self;
        if context.is_applied(*group, slot) {
            return;
        }
        context.applied.borrow_mut().insert(*group, slot);
        let (Some(change), Ok(reply)) = (Change::decode(update), Reply::decode(result)) else { return };
        let regroups = matches!(change, Change::Found { .. } | Change::Close(_) | Change::Remove { .. });
        let update = Update { group: *group, slot, change, reply, store, now: context.now.get() };
        match context.reference.borrow_mut().follow(&update) {
            Ok(mover) if *group == DIRECTORY && (regroups || mover.is_some()) => {
                context.topology.borrow_mut().follow_directory(store, mover);
            }
            followed => context.check(format_args!("slot {slot} of group {group}"), followed.map(drop)),
        }
    }
}

impl StateMachine for Observed {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        let result = self.store.apply(slot, update);
        self.show(slot, update, &result);
        result
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.store.query(query)
    }

    fn extension(&self) -> Option<&dyn Extension> {
        self.store.extension()
    }

    fn note_time(&mut self, now: LocalTime) -> bool {
        self.store.note_time(now)
    }

    fn pass_time(&mut self, server: ServerId, now: LocalTime) -> Option<Vec<u8>> {
        self.store.pass_time(server, now)
    }

    fn snapshot_bytes_max(&self) -> Option<u64> {
        self.store.snapshot_bytes_max()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.store.snapshot()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.store.restore(snapshot)
    }

    fn freeze(&self) -> Option<Frozen> {
        self.store.freeze()
    }

    fn loader(&self) -> Option<Loader> {
        self.store.loader()
    }

    fn install(&mut self, loaded: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> {
        self.store.install(loaded)
    }
}
