//! The network that a simulated server uses.

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use leasehold_engine::clock::since_ever;
use leasehold_transport::Network;

use super::computer::Hardware;

/// A computer's network card.
#[derive(Debug)]
pub(crate) struct SimNetwork(pub(crate) Rc<RefCell<Hardware>>);

impl Network for SimNetwork {
    fn now(&self) -> Duration {
        since_ever(self.0.borrow().local_time())
    }

    /// The world lets a server step only when there is something to do.
    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let Some((from, datagram)) = self.0.borrow_mut().arrived.pop_front() else { return Ok(None) };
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
        }
        true
    }
}
