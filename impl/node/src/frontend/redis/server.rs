//! The Redis listener: all connections on one thread, each with a [`Session`].
//!
//! On loopback anybody may connect, unless `redis_clients` is set. Elsewhere a client needs TLS, a name and a password.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use leasehold_store::kv::router::Router;
use rustix::net::sockopt::set_socket_linger;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::backend::Backend;
use super::budget::{Budget, Share};
use super::connection::Connection;
use super::cursors::Cursors;
use super::error::RedisError;
use super::limits::{COMMAND_TIMEOUT, KEEP_ALIVE, STALL_TIMEOUT};
use super::sentinel::{Candidate, Sentinel};
use super::session::{Session, Surroundings};
use super::stream::Stream;
use super::tls::Tls;
use crate::config::{NodeConfig, RedisAddress, RedisClient, RedisOrder};
use crate::descriptors::Connections;
use crate::frontend::listener::{Listener, ListenerConfig, keep_alive};
use crate::handle::Handle;
use crate::memory;

/// State shared by all connections.
struct Shared {
    backend: Arc<Backend>,
    accounts: Arc<[RedisClient]>,
    tls: Option<Arc<Tls>>,
    /// This server's entry in `redis_servers`.
    announced: Option<RedisAddress>,
    order: RedisOrder,
    cursors: Arc<Cursors>,
    budget: Budget,
    connections: AtomicU64,
}

/// Where a connection has arrived.
#[derive(Clone, Copy)]
enum Port {
    Store,
    Sentinel { store_port: u16 },
}

/// A running Redis listener. Dropping it stops the listener.
#[derive(Debug)]
pub(crate) struct Redis {
    listener: Listener,
    /// The port that is only a Sentinel.
    _sentinel: Option<Listener>,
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

    pub(crate) fn tls(&self) -> Option<Arc<Tls>> {
        self.tls.clone()
    }

    /// Starts the listener, for a node whose state machine is the key-value store.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub(crate) fn start(self, config: &NodeConfig, store: Router<Handle>) -> Result<Redis, RedisError> {
        let Self { address, tls } = self;
        let shared = Arc::new(Shared {
            backend: Arc::new(Backend::new(store, config.redis_servers.clone(), config.window_bytes)),
            accounts: config.redis_clients.clone().into(),
            tls: tls.clone(),
            announced: config.redis_servers.get(usize::from(config.server)).cloned(),
            order: config.redis_order,
            cursors: Arc::default(),
            budget: Budget::new(memory::Limits::of_this_process().client_budget()),
            connections: AtomicU64::new(1),
        });
        let permits = Arc::new(Semaphore::new(Connections::of_this_process().redis));
        let listen = |name, address, port| {
            let (shared, permits) = (Arc::clone(&shared), Arc::clone(&permits));
            let config =
                ListenerConfig { name, address, permits, refusal: "-ERR max number of clients reached\r\n" };
            let serve = move |socket| {
                let shared = Arc::clone(&shared);
                // Errors are ignored: the client is gone either way.
                async move { drop(shared.serve_within_budget(socket, port).await) }
            };
            Listener::start(config, serve).map_err(|source| RedisError::Bind { address, source })
        };
        let listener = listen("redis", address, Port::Store)?;
        let store_port = listener.address().port();
        let sentinel = config.redis_sentinel_port.map(|port| {
            listen("sentinel", SocketAddr::new(address.ip(), port.get()), Port::Sentinel { store_port })
        });
        Ok(Redis { listener, _sentinel: sentinel.transpose()?, tls })
    }
}

impl Redis {
    pub(crate) fn address(&self) -> SocketAddr {
        self.listener.address()
    }

    /// Returns whether there is a certificate.
    pub(crate) fn reload_certificate(&self) -> Result<bool, RedisError> {
        self.tls.as_deref().map_or(Ok(false), |tls| tls.reload().map(|()| true))
    }
}

impl Shared {
    async fn serve_within_budget(&self, mut socket: TcpStream, port: Port) -> io::Result<()> {
        let share = self.budget.share();
        tokio::select! {
            biased;
            // With a reset, or the kernel would keep its part of the replies.
            () = share.evicted() => Ok(set_socket_linger(&socket, Some(Duration::ZERO))?),
            served = self.accept(&mut socket, &share, port) => served,
        }
    }

    async fn accept(&self, socket: &mut TcpStream, share: &Share<'_>, port: Port) -> io::Result<()> {
        // If this fails, a dead host keeps its place until the connection has been idle for long.
        let _ = keep_alive(socket, KEEP_ALIVE, STALL_TIMEOUT);
        let mut local = socket.local_addr()?;
        match port {
            Port::Sentinel { .. } if self.backend.declines().is_some() => return Ok(()),
            Port::Sentinel { store_port } => local.set_port(store_port),
            Port::Store => {}
        }
        let Some(tls) = &self.tls else { return self.serve(socket, share, local.into(), port).await };
        let socket = timeout(COMMAND_TIMEOUT, tls.acceptor().accept(socket)).await??;
        // The client will check the certificate against what Sentinel tells it, so it is told the name that it has used.
        let named = socket
            .get_ref()
            .1
            .server_name()
            .map(|host| RedisAddress { host: host.into(), port: local.port() });
        self.serve(socket, share, named.unwrap_or(local.into()), port).await
    }

    /// `dialled` is the address at which the client reaches the store, as far as this server can tell.
    async fn serve(
        &self,
        socket: impl AsyncRead + AsyncWrite,
        share: &Share<'_>,
        dialled: RedisAddress,
        port: Port,
    ) -> io::Result<()> {
        let own = self.announced.clone().unwrap_or(dialled);
        let surroundings = Surroundings {
            accounts: Arc::clone(&self.accounts),
            placement: self.backend.clone(),
            order: self.order,
            sentinel: Sentinel::new(self.backend.clone(), own, matches!(port, Port::Sentinel { .. })),
        };
        let id = self.connections.fetch_add(1, Ordering::Relaxed);
        let session = Session::in_node(id, Arc::clone(&self.cursors), surroundings);
        Connection::new(Stream::new(socket, share), session, &self.backend).serve().await
    }
}
