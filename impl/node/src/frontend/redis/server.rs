//! The Redis listener: all connections on one thread, each with a [`Session`].
//!
//! On loopback anybody may connect, unless `redis_clients` is set. Elsewhere a client needs TLS, a name and a password.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use leasehold_store::kv::router::Router;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::backend::Backend;
use super::connection::Connection;
use super::cursors::Cursors;
use super::error::RedisError;
use super::limits::{COMMAND_TIMEOUT, CONNECTIONS_MAX, KEEP_ALIVE, READ_AHEAD_BYTES_MAX, STALL_TIMEOUT};
use super::sentinel::Sentinel;
use super::session::{Session, Surroundings};
use super::stream::{CHUNK_BYTES, Stream};
use super::tls::Tls;
use crate::config::{NodeConfig, RedisAddress, RedisClient};
use crate::frontend::listener::{Listener, ListenerConfig, keep_alive};
use crate::handle::Handle;

/// State shared by all connections.
struct Shared {
    backend: Arc<Backend>,
    accounts: Arc<[RedisClient]>,
    tls: Option<Arc<Tls>>,
    /// This server's entry in `redis_servers`, and the others.
    announced: Option<RedisAddress>,
    others: Arc<[RedisAddress]>,
    cursors: Arc<Cursors>,
    read_ahead: Semaphore,
    connections: AtomicU64,
}

/// A running Redis listener. Dropping it stops the listener.
#[derive(Debug)]
pub(crate) struct Redis {
    listener: Listener,
    tls: Option<Arc<Tls>>,
}

/// The listener's validated configuration.
pub(crate) struct Plan {
    address: SocketAddr,
    tls: Option<Arc<Tls>>,
}

impl Plan {
    /// Returns none if `redis` is not configured.
    ///
    /// # Errors
    /// If others could read and change everything, or the certificate cannot be used.
    pub(crate) fn of(config: &NodeConfig) -> Result<Option<Self>, RedisError> {
        let Some(address) = config.redis else { return Ok(None) };
        let tls = config.redis_tls.as_ref().map(Tls::load).transpose()?.map(Arc::new);
        let missing = match (&tls, &config.redis_clients[..]) {
            _ if address.ip().is_loopback() => None,
            (None, _) => Some("redis_tls"),
            (_, []) => Some("redis_clients"),
            _ => None,
        };
        match missing {
            Some(missing) => Err(RedisError::Open { address, missing }),
            None => Ok(Some(Self { address, tls })),
        }
    }

    /// Fails if the certificate has expired, or is not valid yet.
    pub(crate) fn check_certificate(&self) -> Result<(), RedisError> {
        self.tls.as_deref().map_or(Ok(()), Tls::check_dates)
    }

    /// Starts the listener, for a node whose state machine is the key-value store.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub(crate) fn start(self, config: &NodeConfig, store: Router<Handle>) -> Result<Redis, RedisError> {
        let Self { address, tls } = self;
        let (mut others, own) = (config.redis_servers.clone(), usize::from(config.server));
        let announced = (own < others.len()).then(|| others.remove(own));
        let shared = Arc::new(Shared {
            backend: Arc::new(Backend::new(store)),
            accounts: config.redis_clients.clone().into(),
            tls: tls.clone(),
            announced,
            others: others.into(),
            cursors: Arc::default(),
            read_ahead: Semaphore::new(READ_AHEAD_BYTES_MAX / CHUNK_BYTES),
            connections: AtomicU64::new(1),
        });
        let listener_config = ListenerConfig {
            name: "redis",
            address,
            connections_max: CONNECTIONS_MAX,
            refusal: "-ERR max number of clients reached\r\n",
        };
        let listener = Listener::start(listener_config, move |socket| {
            let shared = Arc::clone(&shared);
            // Errors are ignored: the client is gone either way.
            async move { drop(shared.accept(socket).await) }
        });
        Ok(Redis { listener: listener.map_err(|source| RedisError::Bind { address, source })?, tls })
    }
}

impl Redis {
    pub(crate) fn address(&self) -> SocketAddr {
        self.listener.address()
    }

    /// Like [`Plan::check_certificate`], for the certificate in use.
    pub(crate) fn check_certificate(&self) -> Result<(), RedisError> {
        self.tls.as_deref().map_or(Ok(()), Tls::check_dates)
    }

    /// Returns whether there is a certificate.
    pub(crate) fn reload_certificate(&self) -> Result<bool, RedisError> {
        self.tls.as_deref().map_or(Ok(false), |tls| tls.reload().map(|()| true))
    }
}

impl Shared {
    async fn accept(&self, socket: TcpStream) -> io::Result<()> {
        // If this fails, a dead host keeps its place until the connection has been idle for long.
        let _ = keep_alive(&socket, KEEP_ALIVE, STALL_TIMEOUT);
        let local = socket.local_addr()?;
        let Some(tls) = &self.tls else { return self.serve(socket, local.into()).await };
        let socket = timeout(COMMAND_TIMEOUT, tls.acceptor().accept(socket)).await??;
        // The client will check the certificate against what Sentinel tells it, so it is told the name that it has used.
        let named = socket
            .get_ref()
            .1
            .server_name()
            .map(|host| RedisAddress { host: host.into(), port: local.port() });
        self.serve(socket, named.unwrap_or(local.into())).await
    }

    /// `dialled` is the address to which the client has connected, as far as this server can tell.
    async fn serve(&self, socket: impl AsyncRead + AsyncWrite, dialled: RedisAddress) -> io::Result<()> {
        let own = self.announced.clone().unwrap_or(dialled);
        let surroundings = Surroundings {
            accounts: Arc::clone(&self.accounts),
            placement: self.backend.clone(),
            sentinel: Sentinel { server: self.backend.clone(), own, others: Arc::clone(&self.others) },
        };
        let id = self.connections.fetch_add(1, Ordering::Relaxed);
        let session = Session::in_node(id, Arc::clone(&self.cursors), surroundings);
        Connection::new(Stream::new(socket, &self.read_ahead), session, &self.backend).serve().await
    }
}
