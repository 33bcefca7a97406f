//! Sends runs. Proposals are cut to the size of a datagram, so that a loss holds up no others; their receiver joins them again.

use std::net::SocketAddr;

use leasehold_transport::Network;
use leasehold_transport::internal::Priority;
use serde::Serialize;
use spec::internal::{Proposals, Run};
use spec::{Command, Message, ServerId, Slot};

use super::Endpoint;
use crate::payload::Payload;
use crate::peer_message::{PROPOSALS, PeerMessage};
use crate::server::delivery::proposal_key;

/// How much longer the length of a datagram's list can be than that of an empty one.
const LENGTH_BYTES: usize = 2;

impl<N: Network> Endpoint<N> {
    /// Sends protocol messages to another server.
    pub(in crate::server) fn send_run(&mut self, server: ServerId, group: u16, run: &Run<Payload>) {
        let Some(to) = self.address(server) else { return };
        match run {
            Run::One(message) => self.send_to_peer(to, group, &PeerMessage::Protocol(message)),
            // The releases that do not pace know no runs either.
            _ if !self.is_paced(server) => {
                for message in run.clone().into_messages() {
                    self.send_to_peer(to, group, &PeerMessage::Protocol(&message));
                }
            }
            Run::Accept(votes) => self.send_to_peer(to, group, &PeerMessage::Votes(*votes)),
            Run::Propose(proposals) => self.send_proposals(to, group, proposals),
        }
    }

    fn send_proposals(&mut self, to: SocketAddr, group: u16, all: &Proposals<Vec<Command<Payload>>>) {
        self.send_deferred(|it| it.to == to);
        let Proposals { view, mut first, committed, .. } = *all;
        let slots = (first.0..).map(Slot).take(all.commands.len());
        let keys: Vec<_> = slots.map(|slot| proposal_key(group, view, slot)).collect();
        let (mut rest, mut keys) = (all.commands.as_slice(), keys.as_slice());
        while let Some(command) = rest.first() {
            let part =
                |count: usize| (PROPOSALS, Proposals { view, first, committed, commands: &rest[..count] });
            let head = encoded_bytes(&part(0)) + LENGTH_BYTES;
            let fitting = |room: usize| {
                let mut bytes = head;
                let fits = |it: &&Command<Payload>| {
                    bytes += encoded_bytes(it);
                    bytes <= room
                };
                rest.iter().take_while(fits).count()
            };
            let count =
                self.socket.room_in_datagram(to).into_iter().map(fitting).find(|&it| it > 0).unwrap_or(1);
            if count == 1 {
                let single = Message::Propose { view, slot: first, command: command.clone(), committed };
                self.send_to_peer(to, group, &PeerMessage::Protocol(&single));
            } else {
                self.socket.send_for(to, group, Priority::Normal, &keys[..count], &part(count));
            }
            (first, rest, keys) = (Slot(first.0 + count as u64), &rest[count..], &keys[count..]);
        }
    }
}

fn encoded_bytes(value: &impl Serialize) -> usize {
    postcard::serialize_with_flavor(value, postcard::ser_flavors::Size::default())
        .expect("counting cannot fail")
}
