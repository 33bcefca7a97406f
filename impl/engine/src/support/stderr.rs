//! Standard error, whose reader must neither hold up a server nor keep it from ending.

use std::io::{self, Write};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};

const READER_WAIT_MAX: Duration = Duration::from_secs(1);

/// Standard error without its lock, which a blocked write would keep from all other threads.
struct Unlocked;

impl Write for Unlocked {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(rustix::io::write(io::stderr(), bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Writes a line to standard error, and waits at most a second for a reader to take it.
pub fn write_last_line(text: &str) {
    let (line, (done, is_done)) = (format!("{text}\n"), mpsc::channel());
    match thread::Builder::new().spawn(move || done.send(Unlocked.write_all(line.as_bytes()))) {
        Ok(_) => _ = is_done.recv_timeout(READER_WAIT_MAX),
        Err(_) => _ = write_if_ready(format!("{text}\n").as_bytes()),
    }
}

/// Writes as much to standard error as that takes without waiting. Returns whether that was all.
pub fn write_if_ready(bytes: &[u8]) -> bool {
    let stderr = io::stderr().lock();
    bytes.chunks(libc::PIPE_BUF).all(|part| {
        let is_full = poll(&mut [PollFd::new(&stderr, PollFlags::OUT)], Some(&Timespec::default())) == Ok(0);
        !is_full && Unlocked.write_all(part).is_ok()
    })
}
