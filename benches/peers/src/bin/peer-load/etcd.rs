//! Clients of etcd, over the part of its gRPC interface (`etcdserverpb`) that they need. Some of them share a connection,
//! as in etcd's own `benchmark --conns --clients --target-leader`.

use std::cell::{Cell, RefCell};
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use http::uri::PathAndQuery;
use peers::kv::Put;
use prost::Message;
use tokio::runtime::Runtime;
use tokio::task::{JoinSet, LocalSet};
use tokio::time::{sleep, timeout};
use tonic::client::Grpc;
use tonic::transport::{Channel, Endpoint};
use tonic_prost::ProstCodec;

use crate::Work;
use crate::measured::{Measured, Progress};

/// Delay before trying the next server.
const ROTATE_AFTER: Duration = Duration::from_millis(5);
/// Timeout for asking a server whether it leads.
const LEADS_TIMEOUT: Duration = Duration::from_millis(500);
/// Timeout for one attempt to change the members or to fill keys. etcd may leave a change of members unanswered for ever.
const SETUP_TIMEOUT: Duration = Duration::from_secs(5);
/// The default of `--max-txn-ops`.
const TXN_OPS_MAX: usize = 128;

/// A subset of `etcdserverpb.PutRequest`.
#[derive(Clone, PartialEq, Message)]
struct PutRequest {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// A subset of `etcdserverpb.TxnRequest`. Without comparisons it succeeds.
#[derive(Clone, PartialEq, Message)]
struct TxnRequest {
    #[prost(message, repeated, tag = "2")]
    success: Vec<RequestOp>,
}

/// A subset of `etcdserverpb.RequestOp`.
#[derive(Clone, PartialEq, Message)]
struct RequestOp {
    #[prost(message, optional, tag = "2")]
    request_put: Option<PutRequest>,
}

/// A subset of `etcdserverpb.RangeRequest`. Linearizable, unless `serializable` (7) is set.
#[derive(Clone, PartialEq, Message)]
struct RangeRequest {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
struct Header {
    #[prost(uint64, tag = "2")]
    member_id: u64,
}

/// A subset of `etcdserverpb.StatusResponse`.
#[derive(Clone, PartialEq, Message)]
struct StatusResponse {
    #[prost(message, optional, tag = "1")]
    header: Option<Header>,
    #[prost(uint64, tag = "4")]
    leader: u64,
}

/// `etcdserverpb.MemberAddRequest`.
#[derive(Clone, PartialEq, Message)]
struct MemberAddRequest {
    #[prost(string, repeated, tag = "1")]
    peer_urls: Vec<String>,
    #[prost(bool, tag = "2")]
    is_learner: bool,
}

/// A subset of `etcdserverpb.MemberListResponse`.
#[derive(Clone, PartialEq, Message)]
struct Members {
    #[prost(message, repeated, tag = "2")]
    members: Vec<Member>,
}

/// A subset of `etcdserverpb.Member`.
#[derive(Clone, PartialEq, Message)]
struct Member {
    #[prost(uint64, tag = "1")]
    id: u64,
    #[prost(string, repeated, tag = "4")]
    client_urls: Vec<String>,
    #[prost(bool, tag = "5")]
    is_learner: bool,
}

/// `etcdserverpb.MemberPromoteRequest` and `MemberRemoveRequest`.
#[derive(Clone, PartialEq, Message)]
struct Whom {
    #[prost(uint64, tag = "1")]
    id: u64,
}

/// A message whose fields are all ignored.
#[derive(Clone, PartialEq, Message)]
struct Nothing {}

async fn call<Q, A>(channel: &Channel, path: &'static str, request: Q) -> Result<A, tonic::Status>
where
    Q: Message + Send + Sync + 'static,
    A: Message + Default + Send + Sync + 'static,
{
    let mut grpc = Grpc::new(channel.clone());
    grpc.ready().await.map_err(|error| tonic::Status::unavailable(error.to_string()))?;
    let codec = ProstCodec::<Q, A>::new();
    let answer = grpc.unary(tonic::Request::new(request), PathAndQuery::from_static(path), codec).await?;
    Ok(answer.into_inner())
}

fn channel(server: SocketAddr) -> Channel {
    Endpoint::from_shared(format!("http://{server}")).expect("an address makes a URL").connect_lazy()
}

fn runtime() -> io::Result<Runtime> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()
}

/// Runs requests that are not part of the load, for at most [`SETUP_TIMEOUT`].
fn set_up<T>(requests: impl Future<Output = Result<T, tonic::Status>>) -> io::Result<()> {
    let answer = runtime()?.block_on(async { timeout(SETUP_TIMEOUT, requests).await })?;
    answer.map(drop).map_err(io::Error::other)
}

/// The server that claims to lead.
pub(crate) fn leader(servers: &[SocketAddr]) -> Option<usize> {
    let runtime = runtime().ok()?;
    servers.iter().position(|&server| {
        let status: Option<StatusResponse> = runtime.block_on(async {
            let channel = channel(server);
            let asked = call(&channel, "/etcdserverpb.Maintenance/Status", Nothing {});
            timeout(LEADS_TIMEOUT, asked).await.ok()?.ok()
        });
        status.is_some_and(|status| {
            status.leader != 0 && status.header.is_some_and(|header| header.member_id == status.leader)
        })
    })
}

/// Adds a new server as a learner.
pub(crate) fn join(leader: SocketAddr, peer: SocketAddr) -> io::Result<()> {
    let request = MemberAddRequest { peer_urls: vec![format!("http://{peer}")], is_learner: true };
    let asked =
        async { call::<_, Nothing>(&channel(leader), "/etcdserverpb.Cluster/MemberAdd", request).await };
    set_up(asked)
}

/// Promotes the learner to voter, which etcd refuses until it has caught up, then removes `old`.
pub(crate) fn replace(servers: &[SocketAddr], leader: usize, old: u8) -> io::Result<()> {
    let old = format!("http://{}", servers[usize::from(old)]);
    let changed = async {
        let channel = channel(servers[leader]);
        let Members { members } = call(&channel, "/etcdserverpb.Cluster/MemberList", Nothing {}).await?;
        if let Some(Member { id, .. }) = members.iter().find(|member| member.is_learner) {
            call::<_, Nothing>(&channel, "/etcdserverpb.Cluster/MemberPromote", Whom { id: *id }).await?;
        }
        if let Some(Member { id, .. }) = members.iter().find(|member| member.client_urls.contains(&old)) {
            call::<_, Nothing>(&channel, "/etcdserverpb.Cluster/MemberRemove", Whom { id: *id }).await?;
        }
        Ok::<(), tonic::Status>(())
    };
    set_up(changed)
}

/// Runs these updates concurrently.
pub(crate) fn fill(server: SocketAddr, puts: Vec<Put>) -> io::Result<()> {
    set_up(async {
        let channel = channel(server);
        let mut all = JoinSet::new();
        let mut puts = puts.into_iter().map(|Put { key, value }| PutRequest { key, value }).peekable();
        while puts.peek().is_some() {
            let channel = channel.clone();
            let success =
                puts.by_ref().take(TXN_OPS_MAX).map(|put| RequestOp { request_put: Some(put) }).collect();
            all.spawn(async move {
                call::<_, Nothing>(&channel, "/etcdserverpb.KV/Txn", TxnRequest { success }).await
            });
        }
        let answers = all.join_all().await;
        answers.into_iter().try_for_each(|answer| answer.map(drop))
    })
}

/// State shared by the clients of one connection.
struct Shared {
    work: RefCell<Work>,
    channels: Vec<Channel>,
    /// The current target server.
    server: Cell<usize>,
    measured: RefCell<Measured>,
    progress: Arc<Progress>,
}

/// Runs the clients of one connection until the deadline.
pub(crate) fn run(work: &Work, progress: &Arc<Progress>) -> io::Result<Measured> {
    let runtime = runtime()?;
    let clients = LocalSet::new();
    let shared = clients.block_on(&runtime, async {
        let shared = Rc::new(Shared {
            work: RefCell::new(work.clone()),
            channels: work.servers.iter().copied().map(channel).collect(),
            server: Cell::new(work.leader),
            measured: RefCell::new(Measured::new()),
            progress: Arc::clone(progress),
        });
        for _ in 0..work.clients {
            tokio::task::spawn_local(client(Rc::clone(&shared)));
        }
        // Operations in flight at the deadline are abandoned.
        sleep(work.until.saturating_duration_since(Instant::now())).await;
        shared
    });
    Ok(shared.measured.replace(Measured::new()))
}

/// One client: one operation after the other.
async fn client(shared: Rc<Shared>) {
    let (from, until) = (shared.work.borrow().from, shared.work.borrow().until);
    loop {
        let begun = Instant::now();
        let (key, reads) = shared.work.borrow_mut().next();
        while !attempt(&shared, &key, reads).await {
            shared.measured.borrow_mut().retries += 1;
            sleep(ROTATE_AFTER).await;
        }
        let now = Instant::now();
        if now >= from && now < until {
            shared.measured.borrow_mut().record(now - begun);
            shared.progress.ended(begun, now);
        }
    }
}

/// Sends one request. On failure, switches to the next server and returns false.
async fn attempt(shared: &Shared, key: &[u8], reads: bool) -> bool {
    let server = shared.server.get();
    let channel = &shared.channels[server];
    let attempt = shared.work.borrow().attempt;
    let key = key.to_vec();
    let asked = async {
        if reads {
            call::<_, Nothing>(channel, "/etcdserverpb.KV/Range", RangeRequest { key }).await
        } else {
            let value = shared.work.borrow().value.clone();
            call::<_, Nothing>(channel, "/etcdserverpb.KV/Put", PutRequest { key, value }).await
        }
    };
    let answered = matches!(timeout(attempt, asked).await, Ok(Ok(_)));
    if !answered && shared.server.get() == server {
        shared.server.set((server + 1) % shared.channels.len());
    }
    answered
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn no_request_waits_for_ever_for_a_silent_server() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let silent = listener.local_addr().unwrap();
        let put = Put { key: vec![1], value: vec![2] };
        for result in [join(silent, silent), replace(&[silent], 0, 0), fill(silent, vec![put])] {
            assert_eq!(result.unwrap_err().kind(), io::ErrorKind::TimedOut);
        }
    }
}
