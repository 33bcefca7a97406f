//! Sealed datagrams on a network in memory, for the instruction counts.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use leasehold_transport::secure::{OVERHEAD, Secure};
use leasehold_transport::{
    ClientKeys, Credentials, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_MAX, Entropy, Network, Origin,
    PrivateKey, Role, Secret, Sender,
};

type Post = Rc<RefCell<VecDeque<(SocketAddr, Vec<u8>)>>>;

/// One end of a wire.
struct End {
    address: SocketAddr,
    arriving: Post,
    leaving: Post,
}

impl Network for End {
    fn now(&self) -> Duration {
        Duration::from_secs(1)
    }

    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let Some((from, datagram)) = self.arriving.borrow_mut().pop_front() else { return Ok(None) };
        buffer[..datagram.len()].copy_from_slice(&datagram);
        Ok(Some((datagram.len(), from)))
    }

    fn send(&mut self, _: SocketAddr, datagram: &[u8]) -> bool {
        self.leaving.borrow_mut().push_back((self.address, datagram.to_vec()));
        true
    }
}

/// A client, a server, and the datagrams in flight to the server.
struct Pair {
    client: Secure<End>,
    server: Secure<End>,
    to_server: Post,
    server_address: SocketAddr,
    server_key_id: u64,
    buffer: Vec<u8>,
}

impl Pair {
    fn new() -> Self {
        let [client_key, server_key] = [1, 2].map(|seed| PrivateKey::generate(&mut Entropy::seeded(seed)));
        let [client_address, server_address] = [1, 2].map(|host| SocketAddr::from(([10, 0, 0, host], 1)));
        let [to_client, to_server] = [Post::default(), Post::default()];
        let credentials = |key: &PrivateKey| Credentials {
            key: key.clone(),
            secrets: vec![Secret::generate(&mut Entropy::seeded(3))],
            servers: vec![(Some(server_address), vec![server_key.public()])],
            clients: vec![ClientKeys {
                name: "client".into(),
                key: vec![client_key.public()],
                role: Role::ReadWrite,
            }],
        };
        let end = |address, arriving: &Post, leaving: &Post| End {
            address,
            arriving: Rc::clone(arriving),
            leaving: Rc::clone(leaving),
        };
        let client = end(client_address, &to_client, &to_server);
        let server = end(server_address, &to_server, &to_client);
        let origin = |sender| Origin { cluster: 1, sender, generation: 1 };
        let (client_origin, server_origin) = (origin(Sender::Client(7)), origin(Sender::Server(0)));
        Self {
            client: Secure::new(client, Entropy::seeded(4), client_origin, credentials(&client_key)),
            server: Secure::new(server, Entropy::seeded(5), server_origin, credentials(&server_key)),
            to_server,
            server_address,
            server_key_id: server_key.public().id(),
            buffer: vec![0; DATAGRAM_BYTES_MAX],
        }
    }

    /// Receives at the server. Returns false if no datagram was delivered.
    fn server_hears(&mut self) -> bool {
        self.server.receive(&mut self.buffer).expect("the wire has no errors").is_some()
    }
}

/// Seals and opens the given number of full datagrams.
pub fn converse(datagrams: usize) {
    let mut pair = Pair::new();
    let datagram = vec![7; DATAGRAM_BYTES_DEFAULT - OVERHEAD];
    pair.client.send(pair.server_address, &datagram);
    pair.server_hears();
    pair.client.receive(&mut pair.buffer).expect("the wire has no errors");
    while pair.server_hears() {}
    for _ in 0..datagrams {
        pair.client.send(pair.server_address, &datagram);
        assert!(pair.server_hears(), "the keys are there");
    }
}

/// Makes a server reject the given number of handshakes from a peer without the secret.
pub fn turn_away(datagrams: usize) {
    let mut pair = Pair::new();
    let mut initiation = vec![1, 1, 0, 0];
    initiation.resize(114, 7);
    initiation[16..24].copy_from_slice(&pair.server_key_id.to_le_bytes());
    let stranger = SocketAddr::from(([10, 0, 0, 9], 1));
    for _ in 0..datagrams {
        pair.to_server.borrow_mut().push_back((stranger, initiation.clone()));
        assert!(!pair.server_hears(), "a stranger is not heard");
    }
}
