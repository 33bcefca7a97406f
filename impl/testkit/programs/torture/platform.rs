//! The calls that only Linux has. The torture runs only there, but its checkers' tests run on macOS too.

pub(crate) use path::{force_buffers, socket_of};

#[cfg(target_os = "linux")]
mod path {
    use std::error::Error;
    use std::fs;
    use std::os::fd::OwnedFd;

    use rustix::net::{SocketType, sockopt};
    use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};

    pub(crate) fn force_buffers(socket: &OwnedFd, send: usize, receive: usize) -> Result<(), Box<dyn Error>> {
        sockopt::set_socket_send_buffer_size_force(socket, send)?;
        Ok(sockopt::set_socket_recv_buffer_size_force(socket, receive)?)
    }

    /// A copy of a server's UDP socket. Keeping it would keep the port taken after the server's end.
    pub(crate) fn socket_of(process: Pid) -> Result<OwnedFd, Box<dyn Error>> {
        let handle = pidfd_open(process, PidfdFlags::empty())?;
        for entry in fs::read_dir(format!("/proc/{}/fd", process.as_raw_nonzero()))? {
            let entry = entry?;
            if !fs::read_link(entry.path())
                .is_ok_and(|target| target.to_string_lossy().starts_with("socket:"))
            {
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
}

#[cfg(not(target_os = "linux"))]
mod path {
    use std::error::Error;
    use std::os::fd::OwnedFd;

    use rustix::process::Pid;

    const NEEDS_LINUX: &str = "to change another process' socket needs Linux";

    pub(crate) fn force_buffers(_: &OwnedFd, _: usize, _: usize) -> Result<(), Box<dyn Error>> {
        Err(NEEDS_LINUX.into())
    }

    pub(crate) fn socket_of(_: Pid) -> Result<OwnedFd, Box<dyn Error>> {
        Err(NEEDS_LINUX.into())
    }
}
