//! Gives a running server the socket buffers of a stock kernel. The kernel's limit holds for the whole machine, so the socket itself
//! is changed.

use std::error::Error;
use std::fs;
use std::os::fd::OwnedFd;

use rustix::net::{SocketType, sockopt};
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};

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
        let socket = socket_of(self.process)?;
        sockopt::set_socket_send_buffer_size_force(&socket, self.send)?;
        Ok(sockopt::set_socket_recv_buffer_size_force(&socket, self.receive)?)
    }
}

/// A copy of a server's UDP socket. Keeping it would keep the port taken after the server's end.
fn socket_of(process: Pid) -> Result<OwnedFd, Box<dyn Error>> {
    let handle = pidfd_open(process, PidfdFlags::empty())?;
    for entry in fs::read_dir(format!("/proc/{}/fd", process.as_raw_nonzero()))? {
        let entry = entry?;
        if !fs::read_link(entry.path()).is_ok_and(|target| target.to_string_lossy().starts_with("socket:")) {
            continue;
        }
        let number = entry.file_name().to_string_lossy().parse()?;
        let socket = pidfd_getfd(&handle, number, PidfdGetfdFlags::empty())?;
        if sockopt::socket_type(&socket)? == SocketType::DGRAM {
            return Ok(socket);
        }
    }
    Err("a server has no UDP socket".into())
}
