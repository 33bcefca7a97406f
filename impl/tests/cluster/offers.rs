//! A peer offers a snapshot and then falls silent: the server is unaffected.

use crate::support::{Cluster, wait_for};
use leasehold::Node;
use leasehold::kv::Store;
use leasehold::spec::{Message, Slot};
use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::wire::peer_message::PeerMessage;
use leasehold_transport::{DATAGRAM_BYTES_DEFAULT, Origin, Sender, Socket};

const GROUP: u16 = 0;

#[test]
fn a_snapshot_that_is_offered_and_never_comes_changes_nothing() {
    let cluster = Cluster::of(3).lease_ms(150).prepare();
    let origin = Origin { cluster: 1, sender: Sender::Server(1), generation: 1 };
    let config = cluster.config(0);
    let [own, other] = [0, 1].map(|server| config.addresses()[server].unwrap());
    let mut peer = Socket::bind(other, origin, DATAGRAM_BYTES_DEFAULT, None).unwrap();
    let node = Node::start(&config, Store::default()).unwrap();

    let settings = config.settings();
    let introduction: PeerMessage<Message<Payload>> = PeerMessage::Settings { settings, asks: false };
    peer.send(own, GROUP, &introduction);
    let offer: PeerMessage<Message<Payload>> =
        PeerMessage::Protocol(Message::SnapshotOffer { slot: Slot(9) });
    peer.send(own, GROUP, &offer);
    peer.flush();
    let status = wait_for("the offer", || node.status().filter(|status| status.counters.datagrams_in > 0));
    assert_eq!(status.counters.frames_dropped, 0, "the offer was understood");
    assert_eq!(status.committed, Slot::NONE);
}
