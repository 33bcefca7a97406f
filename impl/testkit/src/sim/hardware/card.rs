//! A simulated client's network card and clock. The clock follows world time.

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use leasehold_transport::Network;

use super::links::Flight;

/// The clock's reading when the world starts, so that keys have a non-zero age from the first moment.
const BEGAN: Duration = Duration::from_secs(86_400);

/// A datagram, with its source or destination.
pub(crate) type Mail = (SocketAddr, Vec<u8>);

#[derive(Clone, Default, Debug)]
pub struct Card(Rc<RefCell<Traffic>>);

#[derive(Default, Debug)]
struct Traffic {
    now: i64,
    arrived: Option<Mail>,
    sent: Vec<Mail>,
}

impl Card {
    pub(crate) fn set_time(&self, now: i64) {
        self.0.borrow_mut().now = now;
    }

    pub(crate) fn deliver(&self, now: i64, mail: Mail) {
        let mut traffic = self.0.borrow_mut();
        (traffic.now, traffic.arrived) = (now, Some(mail));
    }

    /// Takes the datagrams sent since the last call, as coming from `from`.
    pub fn take_sent(&self, from: SocketAddr) -> Vec<Flight> {
        self.0.borrow_mut().sent.drain(..).map(|(to, datagram)| (from, to, datagram)).collect()
    }

    /// Converts a reading of this clock to world time.
    pub(crate) fn world_time(shown: i64) -> i64 {
        shown.saturating_sub(i64::try_from(BEGAN.as_nanos()).unwrap_or(0))
    }
}

impl Network for Card {
    fn now(&self) -> Duration {
        BEGAN + Duration::from_nanos(self.0.borrow().now.unsigned_abs())
    }

    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let Some((from, datagram)) = self.0.borrow_mut().arrived.take() else { return Ok(None) };
        buffer[..datagram.len()].copy_from_slice(&datagram);
        Ok(Some((datagram.len(), from)))
    }

    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        self.0.borrow_mut().sent.push((to, datagram.to_vec()));
        true
    }
}
