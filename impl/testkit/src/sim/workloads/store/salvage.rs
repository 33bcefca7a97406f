//! `refound`, from copies of some disks as they are at any moment, as if all servers had stopped just then and the rest were lost.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::handlers::bundle;
use leasehold_engine::support::rng::Rng;
use leasehold_node::refound::{Disk, RefoundError, Salvage, Survivors};
use leasehold_store::kv::Change;
use spec::internal::Numbering;
use spec::{Record, Slot};

use super::activity::Activity;
use super::context::Context;
use crate::sim::checks::topology::id;
use crate::sim::checks::versions::{Key, Sees};
use crate::sim::hardware::machine::{Machine, there};

pub(super) fn from_some(servers: &[Machine], context: &Context, rng: &mut Rng) {
    let survivors: Vec<_> = there(servers).filter(|_| rng.percent(70)).collect();
    salvage(servers, &survivors, context, false);
}

/// After the faults, all disks together must give one state.
pub(super) fn from_all(servers: &[Machine], context: &Context) {
    salvage(servers, &there(servers).collect::<Vec<_>>(), context, true);
}

fn salvage(servers: &[Machine], survivors: &[(usize, &Machine)], context: &Context, is_enough: bool) {
    let Some(settings) = survivors.iter().find_map(|(_, server)| server.hardware.borrow().settings) else {
        return;
    };
    let copy = |&(index, server): &(usize, &Machine)| {
        let hardware = server.hardware.borrow();
        Disk::new(id(index), hardware.durable.clone(), hardware.snapshots.intact())
            .of_incarnation(hardware.incarnation)
    };
    let salvaged = Survivors::of(settings, survivors.iter().map(copy).collect()).store();
    let checked = match &salvaged {
        Ok(salvage) if is_enough && !salvage.is_one_state => Err(salvage.warnings.join("; ")),
        Ok(salvage) => check(salvage, &unapplied_keys(servers, survivors, context), context),
        Err(RefoundError::NoStart(_)) if !is_enough => Ok(()),
        Err(error) => Err(error.to_string()),
    };
    let servers: Vec<_> = survivors.iter().map(|(index, _)| index).collect();
    context.check(format_args!("refound from the disks of {servers:?}"), checked);
    context.ended(Activity::Refound, salvaged.is_ok_and(|salvage| salvage.is_one_state));
}

fn check(salvage: &Salvage, unapplied: &BTreeSet<Key>, context: &Context) -> Result<(), String> {
    let history = &context.reference.borrow().history;
    let pairs = salvage.store.entries().map(|(key, value, _)| (key.to_vec(), value.to_vec())).collect();
    let mut found = history.whole(b"", pairs)?;
    // Ending a transaction lets a key expire that was kept for it.
    let may_have_expired = |key: &Key| context.reference.borrow().expiring().any(|it| it == key);
    found.retain(|key, value| !unapplied.contains(key) && (value.is_some() || !may_have_expired(key)));
    if salvage.is_one_state {
        let is_latest = salvage.groups.values().all(|group| group.has_quorum);
        return history.had(&found, if is_latest { history.version() } else { 0 }, Sees::Lingering);
    }
    Ok(())
}

/// The keys that are written in slots which no server has applied, whether or not they are chosen. The reference has not seen those writes.
fn unapplied_keys(servers: &[Machine], survivors: &[(usize, &Machine)], context: &Context) -> BTreeSet<Key> {
    let (mut keys, reference) = (BTreeSet::new(), context.reference.borrow());
    let first_unapplied = first_unapplied(servers, context);
    for (_, server) in survivors {
        for (group, record) in &server.hardware.borrow().durable {
            let (Record::Vote { slot, command, .. } | Record::Learnt { slot, command }) = record else {
                continue;
            };
            let values = command.updates().iter().filter(|_| Some(slot) >= first_unapplied.get(group));
            for change in values.flat_map(|it| bundle::updates(&it.value.0)).filter_map(Change::decode) {
                match change {
                    Change::End { id, .. } => keys.extend(reference.keys_of(id).cloned()),
                    change => keys.extend(change.keys().map(Key::from)),
                }
            }
        }
    }
    keys
}

/// For each group that a running server has, a slot before which the reference has seen all updates.
fn first_unapplied(servers: &[Machine], context: &Context) -> BTreeMap<u16, Slot> {
    let mut first = BTreeMap::<_, Slot>::new();
    for (group, replica) in servers.iter().flat_map(Machine::replicas) {
        let mut numbering = Numbering::default();
        numbering.follow(replica);
        let seen = context.applied.borrow().get(&group).copied().unwrap_or_default();
        let first = first.entry(group).or_default();
        *first = numbering.slot(seen.next()).min(replica.applied().next()).max(*first);
    }
    first
}
