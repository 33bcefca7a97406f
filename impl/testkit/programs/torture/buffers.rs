//! Gives a running server the socket buffers of a stock kernel. The kernel's limit holds for the whole machine, so the socket itself
//! is changed.

use std::error::Error;

use rustix::net::sockopt;
use rustix::process::Pid;

use crate::platform::{force_buffers, socket_of};

/// `net.core.wmem_max` and `rmem_max` before Linux 6.18.
const STOCK_BYTES: usize = 212_992;

/// The sizes that a socket's buffers had.
#[derive(Debug)]
pub(crate) struct Buffers {
    process: Pid,
    send: usize,
    receive: usize,
}

impl Buffers {
    pub(crate) fn shrink(process: Pid) -> Result<Self, Box<dyn Error>> {
        let socket = socket_of(process)?;
        // The kernel reports twice what it was asked for.
        let send = sockopt::socket_send_buffer_size(&socket)? / 2;
        let receive = sockopt::socket_recv_buffer_size(&socket)? / 2;
        Self { process, send: STOCK_BYTES, receive: STOCK_BYTES }.apply()?;
        Ok(Self { process, send, receive })
    }

    /// Gives the socket these sizes.
    pub(crate) fn apply(&self) -> Result<(), Box<dyn Error>> {
        force_buffers(&socket_of(self.process)?, self.send, self.receive)
    }
}
