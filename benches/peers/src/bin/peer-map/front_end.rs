//! Serves the clients' connections, and turns their requests into calls of the library.

use std::sync::Arc;

use peers::kv::Put;
use peers::wire::{Answer, Frames, Operation, Request, Response};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::OwnedWriteHalf;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use crate::library::{Calls, ENTRIES_IN_FLIGHT, Library};
use crate::map::push_update;

const READ_BYTES: usize = 1 << 16;
/// An entry takes no further update beyond this size. Leasehold's limit is 1 MiB.
const ENTRY_BYTES_FULL: usize = 900_000;

struct FrontEnd<L> {
    library: Arc<L>,
    calls: Calls,
    /// The queues of the group commit.
    puts: UnboundedSender<(Put, Responder)>,
    reads: UnboundedSender<(Vec<u8>, Responder)>,
}

/// Where the answer to one request goes.
struct Responder {
    number: u64,
    connection: UnboundedSender<Response>,
}

impl Responder {
    /// Without a value, the client asks another server.
    fn send(self, value: Option<Vec<u8>>) {
        let answer = value.map_or(Answer::NotHere, Answer::Done);
        let _ = self.connection.send(Response { number: self.number, answer }); // The client may have gone.
    }
}

pub(crate) async fn serve(listener: TcpListener, library: impl Library, calls: Calls) {
    let library = Arc::new(library);
    let ((puts, waiting_puts), (reads, waiting_reads)) = (unbounded_channel(), unbounded_channel());
    tokio::spawn(write_in_groups(Arc::clone(&library), waiting_puts));
    tokio::spawn(read_in_groups(Arc::clone(&library), waiting_reads));
    let front_end = Arc::new(FrontEnd { library, calls, puts, reads });
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(Arc::clone(&front_end).read_requests(stream));
    }
}

impl<L: Library> FrontEnd<L> {
    async fn read_requests(self: Arc<Self>, stream: TcpStream) {
        let _ = stream.set_nodelay(true);
        let (mut from, to) = stream.into_split();
        let (connection, outgoing) = unbounded_channel();
        tokio::spawn(write_responses(to, outgoing));
        let mut frames = Frames::default();
        let mut buffer = vec![0; READ_BYTES];
        while let Ok(length @ 1..) = from.read(&mut buffer).await {
            frames.extend(&buffer[..length]);
            while let Ok(Some(frame)) = frames.take() {
                let Some(Request { number, operation }) = Request::decode(frame) else { return };
                self.dispatch(operation, Responder { number, connection: connection.clone() });
            }
        }
    }

    fn dispatch(&self, operation: Operation, responder: Responder) {
        let library = Arc::clone(&self.library);
        match (operation, self.calls) {
            (Operation::Put(put), Calls::Grouped) => _ = self.puts.send((put, responder)),
            (Operation::Get(key), Calls::Grouped) => _ = self.reads.send((key, responder)),
            (Operation::Put(Put { key, value }), Calls::Single) => {
                let mut entry = Vec::new();
                push_update(&mut entry, &key, &value);
                tokio::spawn(async move { responder.send(library.write(entry).await.then(Vec::new)) });
            }
            (Operation::Get(key), Calls::Single) => {
                tokio::spawn(async move {
                    responder.send(library.read(|map| map.get(&key)).await);
                });
            }
            (Operation::Leads, _) => responder.send(library.leads().then(Vec::new)),
            (Operation::Replace { old, new }, _) => {
                tokio::spawn(async move { responder.send(library.replace(old, new).await.then(Vec::new)) });
            }
        }
    }
}

/// All queued responses leave in one call.
async fn write_responses(mut to: OwnedWriteHalf, mut outgoing: UnboundedReceiver<Response>) {
    let (mut responses, mut out) = (Vec::new(), Vec::new());
    while outgoing.recv_many(&mut responses, usize::MAX).await > 0 {
        responses.drain(..).for_each(|response| response.encode(&mut out));
        if to.write_all(&out).await.is_err() {
            return;
        }
        out.clear();
    }
}

/// Writes all queued updates as one entry.
async fn write_in_groups(library: Arc<impl Library>, mut puts: UnboundedReceiver<(Put, Responder)>) {
    let room = Arc::new(Semaphore::new(ENTRIES_IN_FLIGHT));
    while let Ok(permit) = Arc::clone(&room).acquire_owned().await
        && let mut next @ Some(_) = puts.recv().await
    {
        let (mut entry, mut responders) = (Vec::new(), Vec::new());
        while let Some((Put { key, value }, responder)) = next {
            push_update(&mut entry, &key, &value);
            responders.push(responder);
            next = if entry.len() < ENTRY_BYTES_FULL { puts.try_recv().ok() } else { None };
        }
        let library = Arc::clone(&library);
        tokio::spawn(async move {
            let is_written = library.write(entry).await;
            drop(permit);
            responders.into_iter().for_each(|responder| responder.send(is_written.then(Vec::new)));
        });
    }
}

/// Serves all queued reads with one call.
async fn read_in_groups(library: Arc<impl Library>, mut reads: UnboundedReceiver<(Vec<u8>, Responder)>) {
    let mut waiting = Vec::new();
    while reads.recv_many(&mut waiting, usize::MAX).await > 0 {
        let values =
            library.read(|map| waiting.iter().map(|(key, _)| map.get(key)).collect::<Vec<_>>()).await;
        let mut values = values.into_iter().flatten();
        waiting.drain(..).for_each(|(_, responder)| responder.send(values.next()));
    }
}
