//! The network that a simulated server uses.

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use leasehold_engine::support::clock::since_ever;
use leasehold_transport::Network;

use super::computer::Hardware;

/// How long it takes to receive a datagram. So a time that was read before shows in the replay of the server's trace.
const RECEIVE_NANOS: i64 = 200;

/// A computer's network card.
#[derive(Debug)]
pub struct SimNetwork(pub(crate) Rc<RefCell<Hardware>>);

impl Network for SimNetwork {
    fn now(&self) -> Duration {
        since_ever(self.0.borrow().local_time())
    }

    /// The world lets a server step only when there is something to do.
    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let mut hardware = self.0.borrow_mut();
        let Some((from, datagram, sender)) = hardware.arrived.pop_front() else { return Ok(None) };
        hardware.received.extend(sender);
        hardware.ahead.0 += RECEIVE_NANOS;
        buffer[..datagram.len()].copy_from_slice(&datagram);
        Ok(Some((datagram.len(), from)))
    }

    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        let mut hardware = self.0.borrow_mut();
        if hardware.spend_power() {
            let at = hardware.world + hardware.ahead.0;
            if hardware.refuses_to_send(at) {
                return false;
            }
            hardware.sent.push((at, to, datagram.to_vec()));
            hardware.after_effect();
        }
        true
    }
}
