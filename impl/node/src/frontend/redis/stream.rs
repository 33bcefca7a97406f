//! A connection's bytes in both directions.
//!
//! Many clients send a whole pipeline before they read its first reply. So whenever a write has to wait, the commands that follow
//! are read ahead; otherwise both sides would wait for each other.

use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use tokio::io::{
    AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, ReadHalf, WriteHalf,
};
use tokio::time::{sleep, timeout};

use super::budget::Share;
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
    /// Its buffer of one byte shows whether there is more input. Longer reads bypass it.
    half: BufReader<ReadHalf<S>>,
    share: &'a Share<'a>,
    ahead: VecDeque<Vec<u8>>,
    /// Whether this client has been given time to read, since the write that waits now began.
    has_waited: bool,
    /// What follows `ahead`.
    rest: Input,
}

impl<'a, S: AsyncRead + AsyncWrite> Stream<'a, S> {
    pub(super) fn new(socket: S, share: &'a Share<'a>) -> Self {
        let (half, writer) = tokio::io::split(socket);
        let half = BufReader::with_capacity(1, half);
        Self {
            writer,
            reader: Reader { half, share, ahead: VecDeque::new(), has_waited: false, rest: Input::Open },
        }
    }

    /// Appends more input to `received`, unless there is none any more.
    pub(super) async fn receive(&mut self, received: &mut Vec<u8>) -> io::Result<Input> {
        if let Some(chunk) = self.reader.ahead.pop_front() {
            self.reader.hold(0);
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

    /// `held` is the memory that the caller cannot free before these bytes are sent.
    pub(super) async fn send(&mut self, bytes: &[u8], held: usize, may_read_ahead: bool) -> io::Result<()> {
        let (Self { writer, reader }, mut is_held) = (self, false);
        for chunk in bytes.chunks(CHUNK_BYTES) {
            let write = async {
                writer.write_all(chunk).await?;
                writer.flush().await
            };
            let wait = async {
                is_held = true;
                reader.hold(held);
                if may_read_ahead { reader.read_ahead().await } else { std::future::pending().await }
            };
            tokio::select! {
                biased;
                written = write => written?,
                error = wait => return Err(error),
            }
        }
        if is_held {
            reader.hold(0);
        }
        Ok(())
    }

    pub(super) async fn close(mut self) -> io::Result<()> {
        self.reader.ahead.clear();
        self.reader.hold(0);
        let close = async {
            self.writer.shutdown().await?;
            tokio::io::copy(&mut self.reader.half, &mut tokio::io::sink()).await.map(drop)
        };
        timeout(LINGER, close).await?
    }
}

impl<S: AsyncRead> Reader<'_, S> {
    /// Tells the budget of what was read ahead, and so many bytes beside it.
    fn hold(&mut self, beside: usize) {
        self.has_waited = false;
        self.share.hold(self.ahead.len() * CHUNK_BYTES + beside);
    }

    /// Takes room for a chunk. Nobody is closed for it before this client has had time to read, after which it may need none.
    async fn find_room(&mut self) -> bool {
        if self.share.try_read_ahead(CHUNK_BYTES) {
            return true;
        }
        if !self.has_waited {
            sleep(OVERFLOW_TIMEOUT).await;
            self.has_waited = true;
        }
        self.share.force_read_ahead(CHUNK_BYTES)
    }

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
        if self.rest == Input::Overflowed {
            // Discarding lets the client finish sending, and so get to read why.
            return self.half.read_buf(&mut Vec::with_capacity(CHUNK_BYTES)).await;
        }
        if let Some(chunk) = self.ahead.back_mut().filter(|chunk| chunk.len() < chunk.capacity()) {
            return self.half.read_buf(chunk).await;
        }
        // Only a client that sends more needs room, or can overflow.
        if self.half.fill_buf().await?.is_empty() {
            return Ok(0);
        }
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        if !self.find_room().await {
            self.rest = Input::Overflowed;
        }
        let bytes = self.half.read_buf(&mut chunk).await?;
        self.ahead.extend((self.rest == Input::Open).then_some(chunk));
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use tokio::runtime;

    use super::super::budget::Budget;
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
        // Three quarters of it are for reading ahead, and the reply takes a part of one chunk.
        let room = budget_chunks * CHUNK_BYTES + CHUNK_BYTES / 2;
        let budget = Budget::new(room.div_ceil(3) * 4);
        let share = budget.share();
        let server = async {
            let mut stream = Stream::new(server, &share);
            loop {
                let mut received = Vec::new();
                match stream.receive(&mut received).await.unwrap() {
                    Input::Open => stream.send(&received, 1, true).await.unwrap(),
                    end => return end,
                }
            }
        };
        let runtime = runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let both = async { timeout(STALL_TIMEOUT / 2, async { tokio::join!(client, server) }).await };
        let ended = runtime.block_on(both).expect("no deadlock");
        let other = budget.share();
        other.hold(1);
        assert!(other.try_read_ahead(room - 1), "all is given back");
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
