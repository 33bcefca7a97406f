//! One end of the network: whole messages in, whole messages out.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use serde::Serialize;

use crate::datagram::{Counters, NumbersKey, Origin, Packer, Peer, Received, Unpacker};
use crate::network::{Network, Udp, Waker};
use crate::secure::{Credentials, Entropy, OVERHEAD, PublicKey, Refusal, RekeyPolicy, Secure};

/// Datagrams that are looked at in one call, if all that came make no sense: timers must run meanwhile.
const LOOKS_MAX: usize = 64;

/// Sends messages to addresses, and receives those of others. Messages that leave together share datagrams.
///
/// The type behind it is how datagrams travel: [`Udp`], or a network in memory.
#[derive(Debug)]
pub struct Socket<N = Udp> {
    way: Way<N>,
    outbox: Outbox,
    unpacker: Unpacker,
    /// Of what leaves.
    counters: Counters,
}

/// How datagrams travel.
#[derive(Debug)]
enum Way<N> {
    /// Anybody can use it.
    Open(N),
    /// Only those with a key can.
    Guarded(Box<Secure<N>>),
}

impl Socket {
    /// Binds a socket for whoever `origin` names. Datagrams take at most `datagram_bytes`. Without credentials nothing is
    /// authenticated or encrypted: for loopback addresses only.
    ///
    /// # Errors
    /// If the address cannot be had.
    pub fn bind(
        address: SocketAddr,
        origin: Origin,
        datagram_bytes: usize,
        credentials: Option<Credentials>,
    ) -> io::Result<Self> {
        Ok(Self::over(Udp::bind(address)?, origin, datagram_bytes, credentials, Entropy::system()))
    }

    /// The address that it is bound to.
    ///
    /// # Errors
    /// If the operating system does not say.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.way.network().address()
    }

    /// Another thread's way to end [`Socket::wait`].
    #[must_use]
    pub fn waker(&self) -> Waker {
        self.way.network().waker()
    }
}

impl<N: Network> Socket<N> {
    /// The same over any network, with random bytes from anywhere.
    pub fn over(
        network: N,
        origin: Origin,
        datagram_bytes: usize,
        credentials: Option<Credentials>,
        mut entropy: Entropy,
    ) -> Self {
        let overhead = if credentials.is_some() { OVERHEAD } else { 0 };
        let outbox = Outbox::new(origin, datagram_bytes.saturating_sub(overhead), entropy.numbers_key());
        let way = match credentials {
            Some(keys) => Way::Guarded(Box::new(Secure::new(network, entropy, origin, keys))),
            None => Way::Open(network),
        };
        Self { way, outbox, unpacker: Unpacker::new(origin.cluster), counters: Counters::default() }
    }

    /// The same with other limits to how long keys are used.
    #[must_use]
    pub fn with_policy(mut self, policy: RekeyPolicy) -> Self {
        if let Way::Guarded(secure) = self.way {
            self.way = Way::Guarded(Box::new(secure.with_policy(policy)));
        }
        self
    }

    /// Sends a message once its datagram is full, or at the next [`Socket::flush`]. One that is longer than any receiver takes
    /// is dropped and counted: whoever waits for an answer hears nothing, as if it had been lost.
    pub fn send(&mut self, to: SocketAddr, channel: u16, message: &impl Serialize) {
        self.outbox.push(to, channel, message, &mut self.way, &mut self.counters);
    }

    /// Sends everything that waits for its datagram to be full.
    pub fn flush(&mut self) {
        self.outbox.flush(&mut self.way, &mut self.counters);
    }

    /// The time since some moment, as the network tells it.
    #[must_use]
    pub fn now(&self) -> Duration {
        self.way.network().now()
    }

    /// Waits until a datagram is there, somebody has called [`Waker::wake`], or `wait` is over (`None`: as long as it takes).
    ///
    /// # Errors
    /// If nothing can be received any more.
    pub fn wait(&mut self, wait: Option<Duration>) -> io::Result<()> {
        self.way.network_mut().wait(wait)
    }

    /// Takes the messages of the next datagram, without waiting. Whether there was one.
    ///
    /// # Errors
    /// If nothing can be received any more.
    pub fn receive(&mut self, received: &mut Received) -> io::Result<bool> {
        for _ in 0..LOOKS_MAX {
            let Some((length, from, peer)) = self.way.receive(received.room())? else { return Ok(false) };
            (received.from, received.peer, received.length) = (from, peer, length);
            if self.unpacker.take_apart(received).is_ok() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// A server has these public keys from now on, also one that the credentials did not know.
    pub fn set_keys(&mut self, server: u8, keys: Vec<PublicKey>) {
        if let Way::Guarded(secure) = &mut self.way {
            secure.set_keys(server, keys);
        }
    }

    /// A server is at another address than the credentials say, or have said until now.
    pub fn set_address(&mut self, server: u8, address: SocketAddr) {
        if let Way::Guarded(secure) = &mut self.way {
            secure.set_address(server, address);
        }
    }

    /// What came and left, and what was dropped.
    #[must_use]
    pub fn counters(&self) -> Counters {
        let mut counters = self.counters;
        counters.add_received(self.unpacker.counters());
        if let Way::Guarded(secure) = &self.way {
            counters.add_received(secure.drops());
        }
        counters
    }

    /// How many datagrams the operating system dropped since the socket was bound, because its buffer was full.
    #[must_use]
    pub fn overflowed(&self) -> u64 {
        self.way.network().overflowed()
    }

    /// Why a server does not let this one in, if none ever has.
    #[must_use]
    pub fn refusal(&self) -> Option<Refusal> {
        match &self.way {
            Way::Open(_) => None,
            Way::Guarded(secure) => secure.refusal(),
        }
    }

    /// What is to be said about somebody who was not let in.
    pub fn take_warning(&mut self) -> Option<String> {
        match &mut self.way {
            Way::Open(_) => None,
            Way::Guarded(secure) => secure.take_warning(),
        }
    }
}

impl<N: Network> Way<N> {
    fn network(&self) -> &N {
        match self {
            Self::Open(network) => network,
            Self::Guarded(secure) => secure.network(),
        }
    }

    fn network_mut(&mut self) -> &mut N {
        match self {
            Self::Open(network) => network,
            Self::Guarded(secure) => secure.network_mut(),
        }
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr, Peer)>> {
        match self {
            Self::Open(network) => {
                Ok(network.receive(buffer)?.map(|(length, from)| (length, from, Peer::Anybody)))
            }
            Self::Guarded(secure) => secure.receive(buffer),
        }
    }

    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        match self {
            Self::Open(network) => network.send(to, datagram),
            Self::Guarded(secure) => secure.send(to, datagram),
        }
    }
}

/// Destinations that are remembered. Beyond it they are forgotten and begin anew.
const DESTINATIONS_MAX: usize = 16 * 1024;

/// Destinations that are looked up at a glance: what is sent in a row goes to a few.
const RECENT: usize = 4;

/// Messages on their way out, with one packer for each destination.
#[derive(Debug)]
struct Outbox {
    origin: Origin,
    datagram_bytes: usize,
    destinations: Vec<Destination>,
    /// Where each address stands in `destinations`.
    places: HashMap<SocketAddr, usize>,
    /// The places used last, oldest first from `eldest` on, round.
    recent: [usize; RECENT],
    eldest: usize,
    key: NumbersKey,
    /// The destinations for which something waits, in the order in which it came.
    unsent: Vec<usize>,
}

#[derive(Debug)]
struct Destination {
    address: SocketAddr,
    packer: Packer,
    waits: bool,
}

impl Outbox {
    fn new(origin: Origin, datagram_bytes: usize, key: NumbersKey) -> Self {
        Self {
            origin,
            datagram_bytes,
            destinations: Vec::new(),
            places: HashMap::new(),
            recent: [0; RECENT],
            eldest: 0,
            key,
            unsent: Vec::new(),
        }
    }

    /// Adds a message; sends what fills a datagram. One that is too long for any receiver is dropped: whoever
    /// asked for it hears nothing, as if it had been lost.
    fn push<N: Network>(
        &mut self,
        to: SocketAddr,
        channel: u16,
        body: &impl Serialize,
        way: &mut Way<N>,
        counters: &mut Counters,
    ) {
        let place = self.place(to);
        let destination = &mut self.destinations[place];
        if !destination.waits {
            destination.waits = true;
            self.unsent.push(place);
        }
        let pushed = destination.packer.push(channel, body, |datagram| send(way, to, datagram, counters));
        match pushed {
            Ok(()) => counters.messages_sent += 1,
            Err(_) => counters.messages_too_long += 1,
        }
    }

    /// Sends everything.
    fn flush<N: Network>(&mut self, way: &mut Way<N>, counters: &mut Counters) {
        for place in self.unsent.drain(..) {
            let Destination { address, packer, waits } = &mut self.destinations[place];
            *waits = false;
            packer.flush(|datagram| send(way, *address, datagram, counters));
        }
        if self.destinations.len() > DESTINATIONS_MAX {
            self.destinations.clear();
            self.places.clear();
        }
    }

    /// Where a destination stands, made if need be.
    fn place(&mut self, to: SocketAddr) -> usize {
        let is_it = |&&place: &&usize| self.destinations.get(place).is_some_and(|it| it.address == to);
        if let Some(&place) = self.recent.iter().find(is_it) {
            return place;
        }
        let place = *self.places.entry(to).or_insert_with(|| {
            let packer = Packer::new(self.origin, self.datagram_bytes).with_key(self.key);
            self.destinations.push(Destination { address: to, packer, waits: false });
            self.destinations.len() - 1
        });
        self.recent[self.eldest] = place;
        self.eldest = (self.eldest + 1) % RECENT;
        place
    }
}

fn send<N: Network>(way: &mut Way<N>, to: SocketAddr, datagram: &[u8], counters: &mut Counters) {
    if way.send(to, datagram) {
        counters.sent += 1;
        counters.bytes_sent += datagram.len() as u64;
    } else {
        counters.unsent += 1;
    }
}
