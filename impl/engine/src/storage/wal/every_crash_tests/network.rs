//! One clock for all servers, and a network that loses only the datagrams of a server that is cut off.

use std::cell::{Cell, RefCell};
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use leasehold_transport::Network;
use spec::{LocalTime, Span};

use crate::support::clock::{Clock, millis};

/// Long enough that timers fire during a few updates.
const LATENCY: Span = millis(10);

pub(super) fn address(server: u8) -> SocketAddr {
    ([127, 0, 0, 1], u16::from(server) + 1).into()
}

struct Datagram {
    from: SocketAddr,
    to: SocketAddr,
    bytes: Vec<u8>,
}

#[derive(Default)]
pub(super) struct World {
    now: Cell<i64>,
    cut_off: Cell<Option<SocketAddr>>,
    in_flight: RefCell<Vec<Datagram>>,
}

impl World {
    pub(super) fn port(self: &Rc<Self>, server: u8) -> Port {
        Port { world: Rc::clone(self), address: address(server) }
    }

    pub(super) fn cut_off(&self, server: Option<u8>) {
        self.cut_off.set(server.map(address));
    }

    /// Lets the time pass until the datagrams arrive, or else until `deadline`.
    pub(super) fn idle_until(&self, deadline: LocalTime) {
        let now = self.now.get();
        self.now.set(if self.in_flight.borrow().is_empty() { now.max(deadline.0) } else { now + LATENCY.0 });
    }
}

/// One server's clock and socket.
pub(super) struct Port {
    world: Rc<World>,
    address: SocketAddr,
}

impl Clock for Port {
    fn now(&self) -> LocalTime {
        LocalTime(self.world.now.get())
    }
}

impl Network for Port {
    fn now(&self) -> Duration {
        Duration::from_nanos(self.world.now.get().unsigned_abs())
    }

    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let mut in_flight = self.world.in_flight.borrow_mut();
        let Some(at) = in_flight.iter().position(|datagram| datagram.to == self.address) else {
            return Ok(None);
        };
        let Datagram { from, bytes, .. } = in_flight.remove(at);
        buffer[..bytes.len()].copy_from_slice(&bytes);
        Ok(Some((bytes.len(), from)))
    }

    fn send(&mut self, to: SocketAddr, bytes: &[u8]) -> bool {
        if self.world.cut_off.get().is_none_or(|cut_off| cut_off != to && cut_off != self.address) {
            self.world.in_flight.borrow_mut().push(Datagram {
                from: self.address,
                to,
                bytes: bytes.to_vec(),
            });
        }
        true
    }
}
