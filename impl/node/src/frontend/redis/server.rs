//! The Redis listener: all connections on one thread, each with a [`Session`].
//!
//! On loopback anybody may connect, unless `redis_clients` is set. Elsewhere a client needs TLS, a name and a password.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use leasehold_engine::host::NodeError;
use leasehold_store::kv::Reply;
use leasehold_store::kv::router::Router;
use leasehold_transport::Role;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::pem::{self, PemObject};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{self, ServerConfig, crypto};

use super::batches::{ANSWER_TIMEOUT, Batches};
use super::resp::{error, ok};
use super::{Cursors, Request, Session, credentials, decode};
use crate::config::{NodeConfig, RedisClient, RedisTls};
use crate::frontend::listener::{Listener, ListenerConfig};
use crate::handle::Handle;

/// Maximum concurrent connections.
const CONNECTIONS_MAX: usize = 512;
/// Timeout for authenticating, and for completing a partly sent command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);
const IDLE_TIMEOUT: Duration = Duration::from_secs(3600);
/// Delay after a wrong password, to slow down guessing.
const WRONG_PASSWORD_DELAY: Duration = Duration::from_secs(1);
/// Maximum bytes of an incomplete command from an unauthenticated client.
const UNAUTHENTICATED_BYTES_MAX: usize = 16 * 1024;
/// The size of a read, and the approximate size of a write.
const CHUNK_BYTES: usize = 64 * 1024;

/// Why Redis' protocol cannot be served.
#[derive(Debug, Error)]
pub enum RedisError {
    /// Others could read and change everything.
    #[error(
        "`redis` = {address} can be reached from other machines, and `{missing}` is not given: anybody there could read \
         and change everything. Use a loopback address, such as 127.0.0.1:6379, or give `redis_tls` and `redis_clients`"
    )]
    Open {
        /// The address.
        address: SocketAddr,
        /// The setting that is needed to secure it.
        missing: &'static str,
    },
    /// The certificate or its key cannot be read.
    #[error("`redis_tls`, {}: {source}. It should be in PEM format", .path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: pem::Error,
    },
    /// Certificate and key cannot be used.
    #[error("`redis_tls`: {0}")]
    Tls(#[from] rustls::Error),
    /// The address cannot be bound.
    #[error("cannot bind {address} for `redis`: {source}")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The cause.
        source: io::Error,
    },
}

/// State shared by all connections.
struct Shared {
    batches: Batches,
    clients: Vec<RedisClient>,
    tls: Option<TlsAcceptor>,
    cursors: Arc<Cursors>,
    connections: AtomicU64,
}

/// A running Redis listener. Dropping it stops the listener.
#[derive(Debug)]
pub(crate) struct Redis(Listener);

/// The listener's validated configuration.
pub(crate) struct Plan {
    address: SocketAddr,
    tls: Option<TlsAcceptor>,
}

impl Plan {
    /// Returns none if `redis` is not configured.
    ///
    /// # Errors
    /// If others could read and change everything, or the certificate cannot be used.
    pub(crate) fn of(config: &NodeConfig) -> Result<Option<Self>, RedisError> {
        let Some(address) = config.redis else { return Ok(None) };
        let tls = config.redis_tls.as_ref().map(acceptor).transpose()?;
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

    /// Starts the listener, for a node whose state machine is the key-value store.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub(crate) fn start(self, config: &NodeConfig, store: Router<Handle>) -> Result<Redis, RedisError> {
        let Self { address, tls } = self;
        let shared = Arc::new(Shared {
            batches: Batches::new(store),
            clients: config.redis_clients.clone(),
            tls,
            cursors: Arc::default(),
            connections: AtomicU64::new(0),
        });
        let listener_config = ListenerConfig {
            name: "redis",
            address,
            connections_max: CONNECTIONS_MAX,
            refusal: "-ERR max number of clients reached\r\n",
        };
        let listener =
            Listener::start(listener_config, move |connection| Arc::clone(&shared).serve(connection));
        listener.map(Redis).map_err(|source| RedisError::Bind { address, source })
    }
}

fn acceptor(RedisTls { certificate, key }: &RedisTls) -> Result<TlsAcceptor, RedisError> {
    let failed = |path: &PathBuf| {
        let path = path.clone();
        |source| RedisError::File { path, source }
    };
    let chain = CertificateDer::pem_file_iter(certificate).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let chain = chain.map_err(failed(certificate))?;
    let key = PrivateKeyDer::from_pem_file(key).map_err(failed(key))?;
    #[allow(
        deprecated,
        reason = "the other provider has post-quantum algorithms, and needs a compiler for C"
    )]
    let provider = crypto::ring::default_provider();
    let config = ServerConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(chain, key)?;
    Ok(TlsAcceptor::from(Arc::new(config)))
}

impl Redis {
    pub(crate) fn address(&self) -> SocketAddr {
        self.0.address()
    }
}

impl Shared {
    async fn serve(self: Arc<Self>, connection: TcpStream) {
        // Errors are ignored: the client is gone either way.
        let _ = match &self.tls {
            None => self.talk(connection).await,
            Some(tls) => match timeout(COMMAND_TIMEOUT, tls.accept(connection)).await {
                Ok(Ok(connection)) => self.talk(connection).await,
                _ => Ok(()),
            },
        };
    }

    /// Serves a client until either side closes the connection.
    async fn talk(&self, mut connection: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        let id = self.connections.fetch_add(1, Ordering::Relaxed);
        let mut session = Session::new(id, Arc::clone(&self.cursors));
        if self.batches.are_for_several_groups() {
            session.join_nothing();
        }
        let (begun, mut is_known) = (Instant::now(), self.clients.is_empty());
        let (mut received, mut out) = (Vec::new(), Vec::new());
        loop {
            let wait = match is_known {
                true if received.is_empty() => IDLE_TIMEOUT,
                true => COMMAND_TIMEOUT,
                false => COMMAND_TIMEOUT.saturating_sub(begun.elapsed()),
            };
            received.reserve(CHUNK_BYTES);
            if !matches!(timeout(wait, connection.read_buf(&mut received)).await, Ok(Ok(1..))) {
                return Ok(());
            }
            let (mut taken, mut refused) = (0, None);
            while refused.is_none() && !session.is_over() {
                if !is_known && begun.elapsed() >= COMMAND_TIMEOUT {
                    return Ok(()); // Even if commands are buffered: connections are scarce.
                }
                match decode(&received[taken..]) {
                    Ok(Some((words, bytes))) => {
                        taken += bytes;
                        match credentials(&words) {
                            Some((name, password)) if !self.clients.is_empty() => {
                                is_known |= self.admit(name, password, &words, &mut session).await;
                            }
                            _ if is_known => session.push(words),
                            _ => session.say(error("NOAUTH Authentication required.")),
                        }
                    }
                    Ok(None) if !is_known && received.len() - taken > UNAUTHENTICATED_BYTES_MAX => {
                        refused = Some("ERR Protocol error: unauthenticated bulk length".into());
                    }
                    Ok(None) => break,
                    Err(reason) => refused = Some(reason),
                }
            }
            received.drain(..taken);
            while let Some(request) = session.next(&mut out) {
                let answer = self.ask(request).await;
                session.answer(answer, &mut out);
                if out.len() >= CHUNK_BYTES {
                    connection.write_all(&out).await?;
                    out.clear();
                }
            }
            if let Some(reason) = &refused {
                out.extend(format!("-{reason}\r\n").into_bytes());
            }
            connection.write_all(&out).await?;
            connection.flush().await?;
            out.clear();
            if refused.is_some() || session.is_over() {
                return connection.shutdown().await;
            }
        }
    }

    /// Authenticates a client and queues the reply. Returns whether it succeeded.
    async fn admit(&self, name: &[u8], password: &[u8], words: &[Vec<u8>], session: &mut Session) -> bool {
        let is_meant =
            |client: &&RedisClient| client.name.as_bytes() == name && client.has_password(password);
        let Some(client) = self.clients.iter().find(is_meant) else {
            tokio::time::sleep(WRONG_PASSWORD_DELAY).await;
            session.say(error("WRONGPASS invalid username-password pair"));
            return false;
        };
        session.allow_writes(client.role != Role::ReadOnly);
        if words[0].eq_ignore_ascii_case(b"AUTH") {
            session.say(ok());
        } else {
            session.push(words.to_vec()); // HELLO has its own reply.
        }
        true
    }

    /// Sends a request to the cluster. An error's first word is its code. Some clients retry automatically on CLUSTERDOWN or
    /// TRYAGAIN, so those codes must never be used when the outcome is unknown.
    async fn ask(&self, request: Request) -> Result<Reply, String> {
        let is_update = matches!(request, Request::Update(_));
        let late = |_| {
            let so = if is_update {
                "UNKNOWN outcome unknown: the change may have been made, or may be later. Retry only if it is \
                 conditional (NX, IFEQ, WATCH) or idempotent"
            } else {
                "CLUSTERDOWN nothing was changed"
            };
            format!("{so}. No answer within {} s: is a majority of the servers up?", ANSWER_TIMEOUT.as_secs())
        };
        let answer = timeout(ANSWER_TIMEOUT, self.batches.ask(request)).await.map_err(late)?;
        answer.map_err(|error| {
            let code = match error {
                NodeError::OutcomeUnknown => "UNKNOWN",
                NodeError::Stopped => "CLUSTERDOWN",
                NodeError::Busy | NodeError::Removed => "TRYAGAIN",
                NodeError::TooLong { .. } => "ERR",
            };
            format!("{code} {error}")
        })
    }
}
