//! A connection's bytes in both directions.
//!
//! Many clients send a whole pipeline before they read its first reply. So whenever a write has to wait, the commands that follow
//! are read ahead; otherwise both sides would wait for each other.

use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{sleep, timeout};

use super::limits::STALL_TIMEOUT;

/// The size of a read and of a write, and the unit of the budget for reading ahead.
pub(super) const CHUNK_BYTES: usize = 64 * 1024;
/// After a read of this size, what else has arrived is read too, up to about the second size.
const LONG_READ_BYTES: usize = 2048;
const RECEIVED_BYTES_MAX: usize = 4 * CHUNK_BYTES;
/// How long a client may leave its replies unread once the budget is used up.
const OVERFLOW_TIMEOUT: Duration = Duration::from_secs(2);
/// How long input is discarded before closing. Closing with unread input resets the connection, and can destroy the last reply.
const LINGER: Duration = Duration::from_secs(1);

/// How the input goes on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Input {
    Open,
    Closed,
    /// The rest did not fit the budget, and was discarded.
    Overflowed,
}

pub(super) struct Stream<'a, S> {
    writer: WriteHalf<S>,
    reader: Reader<'a, S>,
}

struct Reader<'a, S> {
    half: ReadHalf<S>,
    /// A permit for each chunk that any connection may read ahead.
    budget: &'a Semaphore,
    ahead: VecDeque<(Vec<u8>, SemaphorePermit<'a>)>,
    /// What follows `ahead`.
    rest: Input,
}

impl<'a, S: AsyncRead + AsyncWrite> Stream<'a, S> {
    pub(super) fn new(socket: S, budget: &'a Semaphore) -> Self {
        let (half, writer) = tokio::io::split(socket);
        Self { writer, reader: Reader { half, budget, ahead: VecDeque::new(), rest: Input::Open } }
    }

    /// Appends more input to `received`, unless there is none any more.
    pub(super) async fn receive(&mut self, received: &mut Vec<u8>) -> io::Result<Input> {
        if let Some((chunk, _)) = self.reader.ahead.pop_front() {
            received.extend(chunk);
            return Ok(Input::Open);
        }
        if self.reader.rest != Input::Open {
            return Ok(self.reader.rest);
        }
        received.reserve(CHUNK_BYTES);
        let mut bytes = self.reader.half.read_buf(received).await?;
        if bytes == 0 {
            return Ok(Input::Closed);
        }
        // The more of a long pipeline is there, the fewer round trips it takes.
        while (LONG_READ_BYTES..RECEIVED_BYTES_MAX).contains(&bytes) {
            received.reserve(CHUNK_BYTES);
            tokio::select! {
                biased;
                Ok(more @ 1..) = self.reader.half.read_buf(received) => bytes += more,
                () = std::future::ready(()) => break,
            }
        }
        Ok(Input::Open)
    }

    pub(super) async fn send(&mut self, bytes: &[u8], may_read_ahead: bool) -> io::Result<()> {
        let Self { writer, reader } = self;
        for chunk in bytes.chunks(CHUNK_BYTES) {
            let write = async {
                writer.write_all(chunk).await?;
                writer.flush().await
            };
            tokio::select! {
                biased;
                written = write => written?,
                error = reader.read_ahead(), if may_read_ahead => return Err(error),
            }
        }
        Ok(())
    }

    pub(super) async fn close(mut self) -> io::Result<()> {
        self.reader.ahead.clear();
        let close = async {
            self.writer.shutdown().await?;
            tokio::io::copy(&mut self.reader.half, &mut tokio::io::sink()).await.map(drop)
        };
        timeout(LINGER, close).await?
    }
}

impl<S: AsyncRead> Reader<'_, S> {
    /// Reads until the connection fails or stalls. Loses nothing when it is cancelled.
    async fn read_ahead(&mut self) -> io::Error {
        while self.rest != Input::Closed {
            match timeout(STALL_TIMEOUT, self.read_some()).await {
                Ok(Ok(0)) if self.rest == Input::Overflowed => break,
                Ok(Ok(0)) => self.rest = Input::Closed,
                Ok(Ok(_)) => {}
                Ok(Err(error)) => return error,
                Err(elapsed) => return elapsed.into(),
            }
        }
        sleep(STALL_TIMEOUT).await;
        io::ErrorKind::TimedOut.into()
    }

    async fn read_some(&mut self) -> io::Result<usize> {
        if self.rest == Input::Open
            && self.ahead.back().is_none_or(|(chunk, _)| chunk.len() == chunk.capacity())
        {
            match timeout(OVERFLOW_TIMEOUT, self.budget.acquire()).await {
                Ok(Ok(permit)) => self.ahead.push_back((Vec::with_capacity(CHUNK_BYTES), permit)),
                // Discarding lets the client finish sending, and so get to read why.
                _ => self.rest = Input::Overflowed,
            }
        }
        match self.ahead.back_mut() {
            Some((chunk, _)) if self.rest == Input::Open => self.half.read_buf(chunk).await,
            _ => self.half.read_buf(&mut Vec::with_capacity(CHUNK_BYTES)).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::runtime;

    use super::*;

    /// Echoes what a client sends before it reads anything. Returns how much came back, and how the input ended.
    fn echo(bytes: usize, budget_chunks: usize) -> (usize, Input) {
        let (mut client, server) = tokio::io::duplex(1024);
        let sent: Vec<u8> = (0..=250).cycle().take(bytes).collect();
        let client = async {
            client.write_all(&sent).await.unwrap();
            client.shutdown().await.unwrap();
            let mut echoed = Vec::new();
            client.read_to_end(&mut echoed).await.unwrap();
            assert!(sent.starts_with(&echoed));
            echoed.len()
        };
        let budget = Semaphore::new(budget_chunks);
        let server = async {
            let mut stream = Stream::new(server, &budget);
            loop {
                let mut received = Vec::new();
                match stream.receive(&mut received).await.unwrap() {
                    Input::Open => stream.send(&received, true).await.unwrap(),
                    end => return end,
                }
            }
        };
        let runtime = runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let both = async { timeout(STALL_TIMEOUT / 2, async { tokio::join!(client, server) }).await };
        let ended = runtime.block_on(both).expect("no deadlock");
        assert_eq!(budget.available_permits(), budget_chunks);
        ended
    }

    #[test]
    fn a_client_may_send_everything_before_it_reads() {
        assert_eq!(echo(10 * CHUNK_BYTES, 11), (10 * CHUNK_BYTES, Input::Closed));
    }

    #[test]
    fn beyond_the_budget_the_rest_is_discarded_and_the_start_is_answered() {
        let (echoed, end) = echo(10 * CHUNK_BYTES, 3);
        assert_eq!((echoed / CHUNK_BYTES, end), (3, Input::Overflowed));
    }
}
