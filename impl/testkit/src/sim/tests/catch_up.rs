//! What a lagging server costs the server that it asks.

use std::rc::Rc;

use leasehold_engine::payload::Payload;
use leasehold_engine::wire::PeerMessage;
use leasehold_node::node::GROUP;
use leasehold_transport::{Entropy, Origin, Sender, Socket};
use spec::{Message, ServerId, Slot};

use super::scripted::{World, calm, calmed, run_until};
use crate::sim::Plan;
use crate::sim::hardware::card::Card;
use crate::sim::workloads::ledger::Ledger;
use crate::sim::workloads::machine::subject::Subject;
use crate::sim::workloads::machine::traffic::Traffic;
use crate::sim::world::Faults;
use crate::sim::world::workload::CLUSTER;

const VALUE_BYTES: usize = 4_000;

/// The bytes that server 0 sends in one step, in which each of these servers asks for these ranges of slots.
fn answer_bytes(world: &mut World, askers: &[u8], ranges: &[(Slot, Slot)]) -> usize {
    for &asker in askers {
        let (card, generation) = (Card::default(), world.servers[usize::from(asker)].generation());
        let origin =
            Origin { cluster: CLUSTER, sender: Sender::Server(asker), generation: generation.number() };
        let mut socket =
            Socket::over(card.clone(), origin, world.plan.datagram_bytes, None, Entropy::seeded(1));
        for &(first, last) in ranges {
            let request = PeerMessage::Protocol(Message::<Payload>::CatchUp { first, last });
            socket.send(world.addresses[0], GROUP, &request);
        }
        socket.flush();
        for (from, _, datagram) in card.take_sent(world.addresses[usize::from(asker)]) {
            let sender = Some((ServerId(asker), generation));
            world.servers[0].hardware.borrow_mut().deliver(world.now, from, datagram, sender);
        }
    }
    let server = &mut world.servers[0];
    server.process.as_mut().unwrap().step().unwrap();
    server.hardware.borrow_mut().sent.drain(..).map(|(_, _, datagram)| datagram.len()).sum()
}

#[test]
fn a_step_gives_each_server_one_long_answer_however_often_it_asks_and_every_short_one() {
    let plan =
        Plan { clients: 4, keys: false, datagram_bytes: 60_000, snapshot_slots: 100_000, ..calm(0).plan };
    let subject = Subject {
        updates: Some(Box::new(|_| vec![0xA5; VALUE_BYTES])),
        ..Subject::new(|| Ledger::new(false))
    };
    let mut world = calmed(Traffic::world(&plan, Faults::default(), &Rc::new(subject), None));
    world.heal();
    run_until(&mut world, 20_000);
    let long = world.servers[0].process.as_ref().unwrap().replica(GROUP).unwrap().config().list_bytes;

    for askers in [&[1][..], &[1], &[1, 2]] {
        let bytes = answer_bytes(&mut world, askers, &[(Slot(1), Slot::LAST); 50]);
        assert_eq!((bytes + long / 2) / long, askers.len(), "{bytes} bytes");
    }
    let gaps: Vec<_> = (100..132).map(|slot| (Slot(slot), Slot(slot))).collect();
    assert_eq!(answer_bytes(&mut world, &[1], &gaps) / VALUE_BYTES, gaps.len());
}
