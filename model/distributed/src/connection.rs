//! The connections that timely writes to and reads from.
//!
//! By itself timely panics when a connection ends, and waits for ever for a machine that has lost power. So its bytes travel in frames,
//! between heartbeats, and it never sees an error: the first one is kept in [`Connections`], where the workers find it.

use std::io::{self, BufReader, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, mpsc};
use std::thread;
use std::time::Duration;

use timely::communication::allocator::zero_copy::stream::Stream;

use crate::error::{Error, ErrorKind};

/// Heartbeats have a thread of their own, so a process that computes or writes a checkpoint is not silent.
const HEARTBEAT: Duration = Duration::from_secs(1);
const SILENCE_MAX: Duration = Duration::from_secs(8);

/// A process that stops tries for so long to tell another why.
const FAREWELL_MAX: Duration = Duration::from_secs(1);

const FRAME_BYTES_MAX: usize = 1 << 20;

/// The first byte of a frame. The length of its payload follows, in four bytes.
mod frame {
    /// Bytes of timely.
    pub(super) const DATA: u8 = 0;
    pub(super) const HEARTBEAT: u8 = 1;
    /// The sender has finished its last round.
    pub(super) const DONE: u8 = 2;
    /// The sender stops, for the error in the payload.
    pub(super) const FAILED: u8 = 3;
}

/// The connections of this process to all others.
#[derive(Default)]
pub(crate) struct Connections {
    all: Mutex<Vec<Arc<Socket>>>,
    failure: OnceLock<Error>,
    sent: AtomicU64,
    received: AtomicU64,
}

struct Socket {
    /// What messages call the other end.
    process: String,
    stream: TcpStream,
    /// Held while a frame is written.
    writing: Mutex<()>,
    done: AtomicBool,
}

impl Connections {
    /// Takes a stream whose handshake is over, and begins to send heartbeats.
    pub(crate) fn add(self: &Arc<Self>, process: String, stream: TcpStream) -> io::Result<Connection> {
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(SILENCE_MAX))?;
        stream.set_write_timeout(None)?;
        let socket =
            Arc::new(Socket { process, stream, writing: Mutex::default(), done: AtomicBool::new(false) });
        self.all.lock().expect("no panics while held").push(Arc::clone(&socket));
        let beating = Arc::clone(&socket);
        thread::Builder::new().name("heartbeat".into()).spawn(move || {
            while beating.send(frame::HEARTBEAT, &[]).is_ok() {
                thread::sleep(HEARTBEAT);
            }
        })?;
        Ok(Connection { connections: Arc::clone(self), socket, reader: None, unread: 0 })
    }

    /// Notes why the search cannot go on, unless a reason is known.
    pub(crate) fn fail(&self, error: Error) {
        _ = self.failure.set(error);
    }

    /// The first failure of any process.
    pub(crate) fn check(&self) -> Result<(), Error> {
        self.failure.get().map_or(Ok(()), |error| Err(error.clone()))
    }

    /// The bytes that were sent and received.
    pub(crate) fn traffic(&self) -> (u64, u64) {
        (self.sent.load(Ordering::Relaxed), self.received.load(Ordering::Relaxed))
    }

    /// Tells the others that this process needs nothing more from them.
    pub(crate) fn announce_done(&self) {
        // The reader notices a connection that is broken.
        self.sockets().iter().for_each(|socket| _ = socket.send(frame::DONE, &[]));
    }

    /// Whether no other process needs anything more from this one.
    pub(crate) fn are_done(&self) -> bool {
        self.failure.get().is_some()
            || self.sockets().iter().all(|socket| socket.done.load(Ordering::Relaxed))
    }

    /// Ends all connections. After a failure the others are told its cause, or they would blame this process.
    pub(crate) fn close(&self) {
        let sockets = self.sockets();
        if let Some(farewell) = self.failure.get().and_then(|error| postcard::to_vec(error).ok()) {
            // A write to a machine that is gone may block, so each has a thread. The channel closes when the last has ended.
            let (writing, written) = mpsc::channel::<()>();
            for socket in &sockets {
                let (socket, farewell, writing) = (Arc::clone(socket), farewell.clone(), writing.clone());
                _ = thread::Builder::new()
                    .spawn(move || drop((socket.send(frame::FAILED, &farewell), writing)));
            }
            drop(writing);
            _ = written.recv_timeout(FAREWELL_MAX);
        }
        sockets.iter().for_each(|socket| _ = socket.stream.shutdown(Shutdown::Both));
    }

    fn sockets(&self) -> Vec<Arc<Socket>> {
        self.all.lock().expect("no panics while held").clone()
    }
}

impl Socket {
    fn send(&self, kind: u8, payload: &[u8]) -> io::Result<()> {
        let length = u32::try_from(payload.len()).map_err(io::Error::other)?;
        let frame = [&[kind][..], &length.to_le_bytes(), payload].concat();
        let _turn = self.writing.lock().expect("no panics while held");
        (&self.stream).write_all(&frame)
    }

    fn lost(&self, error: &io::Error) -> Error {
        let how = match error.kind() {
            io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => {
                format!("has been silent for {} seconds", SILENCE_MAX.as_secs())
            }
            io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset => "is gone".into(),
            _ => format!("cannot be heard: {error}"),
        };
        Error::new(ErrorKind::Lost, format!("{} {how}", self.process))
    }
}

/// One connection, as timely sees it: a stream that never fails. Of its clones, one may read.
pub(crate) struct Connection {
    connections: Arc<Connections>,
    socket: Arc<Socket>,
    reader: Option<BufReader<TcpStream>>,
    /// What is left of the frame of data that is being read.
    unread: usize,
}

impl Connection {
    fn read_data(&mut self, buffer: &mut [u8]) -> Result<usize, Error> {
        let lost = |error| self.socket.lost(&error);
        let reader = match &mut self.reader {
            Some(reader) => reader,
            none => none.insert(BufReader::new(self.socket.stream.try_clone().map_err(lost)?)),
        };
        let invalid = || lost(io::ErrorKind::InvalidData.into());
        while self.unread == 0 {
            let mut head = [0; 5];
            reader.read_exact(&mut head).map_err(lost)?;
            let [kind, length @ ..] = head;
            match (kind, u32::from_le_bytes(length) as usize) {
                (frame::DATA, length) => self.unread = length,
                (frame::HEARTBEAT, 0) => {}
                (frame::DONE, 0) => self.socket.done.store(true, Ordering::Relaxed),
                (frame::FAILED, length @ ..=FRAME_BYTES_MAX) => {
                    let mut payload = vec![0; length];
                    reader.read_exact(&mut payload).map_err(lost)?;
                    let error: Error = postcard::from_bytes(&payload).map_err(|_| invalid())?;
                    return Err(error.told_by(&self.socket.process));
                }
                _ => return Err(invalid()),
            }
        }
        let length = self.unread.min(buffer.len());
        reader.read_exact(&mut buffer[..length]).map_err(lost)?;
        self.unread -= length;
        self.connections.received.fetch_add(length as u64, Ordering::Relaxed);
        Ok(length)
    }
}

/// Keeps one of timely's network threads from seeing an error, at which it would panic.
fn park_for_ever() -> ! {
    loop {
        thread::park();
    }
}

impl Read for Connection {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.read_data(buffer).map_err(|error| {
            self.connections.fail(error);
            park_for_ever()
        })
    }
}

impl Write for Connection {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let payload = &bytes[..bytes.len().min(FRAME_BYTES_MAX)];
        if self.socket.send(frame::DATA, payload).is_err() {
            // The reader reports it: the other end may have said why it stopped.
            park_for_ever();
        }
        self.connections.sent.fetch_add(payload.len() as u64, Ordering::Relaxed);
        Ok(payload.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Stream for Connection {
    fn try_clone(&self) -> io::Result<Self> {
        Ok(Self {
            connections: Arc::clone(&self.connections),
            socket: Arc::clone(&self.socket),
            reader: None,
            unread: 0,
        })
    }

    fn set_nonblocking(&self, nonblocking: bool) -> io::Result<()> {
        self.socket.stream.set_nonblocking(nonblocking)
    }

    fn shutdown(&self, how: Shutdown) -> io::Result<()> {
        self.socket.stream.shutdown(how)
    }
}
