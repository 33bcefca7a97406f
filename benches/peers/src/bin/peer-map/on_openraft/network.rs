//! openraft's network: bincode frames over TCP. Replication to a follower is one long call, whose appends do not wait for the answers
//! to earlier ones. Heartbeats, which also confirm reads, keep one connection open, and every other call has a connection of its own.
//! Frames that are ready together leave in one write.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt, Stream, StreamExt, TryStreamExt, future, stream};
use openraft::BasicNode;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotMetaOf, VoteOf};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::codec::{Framed, FramedRead, FramedWrite, LengthDelimitedCodec};

use super::state::Snapshot;
use super::{Raft, Types};

/// Retry delay for an unreachable peer.
const BACKOFF: Duration = Duration::from_millis(50);
const BUFFER_BYTES: usize = 1 << 18;

#[derive(Serialize, Deserialize)]
enum Call {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
    Install(VoteOf<Types>, SnapshotMetaOf<Types>, Bytes),
}

/// The servers' addresses, by id.
pub(super) struct Peers(pub(super) Vec<SocketAddr>);

pub(super) struct Peer {
    address: SocketAddr,
    /// The connection of the last heartbeat, if that succeeded.
    kept: Option<Framed<TcpStream, LengthDelimitedCodec>>,
}

impl RaftNetworkFactory<Types> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, _: &BasicNode) -> Peer {
        Peer { address: self.0[usize::try_from(target).expect("ids are indices")], kept: None }
    }
}

fn codec() -> LengthDelimitedCodec {
    LengthDelimitedCodec::builder().max_frame_length(u32::MAX as usize).new_codec()
}

/// Sends all messages, and then closes this direction.
async fn send_all(to: OwnedWriteHalf, messages: impl Stream<Item = impl Serialize>) -> io::Result<()> {
    to.as_ref().set_nodelay(true)?;
    let mut frames = FramedWrite::new(to, codec());
    frames.set_backpressure_boundary(BUFFER_BYTES);
    let encode = |message| bincode::serialize(&message).map(Bytes::from).map_err(io::Error::other);
    messages.map(encode).forward(frames).await
}

fn receive_all<T: DeserializeOwned>(from: OwnedReadHalf) -> impl Stream<Item = io::Result<T>> + Send + Unpin {
    FramedRead::with_capacity(from, codec(), BUFFER_BYTES)
        .map(|frame| bincode::deserialize(&frame?).map_err(io::Error::other))
}

impl Peer {
    async fn call<R: DeserializeOwned>(&self, call: Call) -> Result<R, Unreachable<Types>> {
        let answer = async {
            let (from, to) = TcpStream::connect(self.address).await?.into_split();
            send_all(to, stream::iter([call])).await?;
            receive_all(from).next().await.unwrap_or(Err(io::ErrorKind::UnexpectedEof.into()))
        };
        answer.await.map_err(|error| Unreachable::new(&error))
    }

    async fn heartbeat(
        &mut self,
        request: AppendEntriesRequest<Types>,
    ) -> io::Result<StreamAppendResult<Types>> {
        let mut frames = match self.kept.take() {
            Some(frames) => frames,
            None => {
                let stream = TcpStream::connect(self.address).await?;
                stream.set_nodelay(true)?;
                Framed::new(stream, codec())
            }
        };
        let call = bincode::serialize(&Call::Append(request)).map_err(io::Error::other)?;
        frames.send(Bytes::from(call)).await?;
        let frame = frames.next().await.ok_or(io::ErrorKind::UnexpectedEof)??;
        let answer: StreamAppendResult<Types> = bincode::deserialize(&frame).map_err(io::Error::other)?;
        // A refusal ends the follower's stream.
        self.kept = answer.is_ok().then_some(frames);
        Ok(answer)
    }
}

/// No call has a timeout: on loopback, a peer that does not answer is paused for the rest of the measurement.
impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = Bytes;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        Ok(self.call::<StreamAppendResult<Types>>(Call::Append(request)).await?.map_err(Into::into))
    }

    fn stream_append<'s, S>(
        &'s mut self,
        mut requests: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<Types>, RPCError<Types>>>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        let unreachable = |error: io::Error| RPCError::from(Unreachable::new(&error));
        Box::pin(async move {
            // openraft sends a heartbeat as a stream of one append.
            if requests.size_hint() == (1, Some(1))
                && let Some(request) = requests.next().await
            {
                let answer = self.heartbeat(request).await.map_err(unreachable)?;
                return Ok(stream::iter([Ok(answer.map_err(Into::into))]).boxed());
            }
            let (from, to) = TcpStream::connect(self.address).await.map_err(unreachable)?.into_split();
            let sending = stream::once(send_all(to, requests.map(Call::Append)));
            let failure = sending.filter_map(|sent| future::ready(sent.err().map(Err)));
            let answers = stream::select(failure, receive_all::<StreamAppendResult<Types>>(from));
            Ok(answers.map_ok(|answer| answer.map_err(Into::into)).map_err(unreachable).boxed())
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call(Call::Vote(request)).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        Snapshot { meta, snapshot }: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        tokio::select! {
            answer = self.call(Call::Install(vote, meta, snapshot)) => Ok(answer?),
            closed = cancel => Err(closed.into()),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(BACKOFF)))
    }
}

/// Answers peers.
pub(super) async fn serve(listener: TcpListener, raft: Raft) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(answer(stream, raft.clone()));
    }
}

/// If openraft has stopped, the connection closes without an answer.
async fn answer(stream: TcpStream, raft: Raft) -> io::Result<()> {
    let (from, to) = stream.into_split();
    let mut calls = receive_all::<Call>(from);
    match calls.try_next().await? {
        None => Ok(()),
        Some(Call::Vote(request)) => send_all(to, stream::iter(raft.vote(request).await)).await,
        Some(Call::Install(vote, meta, snapshot)) => {
            send_all(to, stream::iter(raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await))
                .await
        }
        Some(Call::Append(first)) => {
            let rest = stream::unfold(calls, async |mut calls| match calls.next().await? {
                Ok(Call::Append(request)) => Some((request, calls)),
                _ => None,
            });
            let answers = raft.stream_append(stream::iter([first]).chain(rest)).flat_map(stream::iter);
            send_all(to, answers.map(|answer| -> StreamAppendResult<Types> { answer.map_err(Into::into) }))
                .await
        }
    }
}
