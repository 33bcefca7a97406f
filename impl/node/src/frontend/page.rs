//! A server's HTTP status page, JSON state, health check and Prometheus metrics. Read-only unless `page_store` is set. Runs on
//! its own thread, and takes the node's status only from its [`LatestReport`].
//!
//! hyper implements HTTP. This module adds limits: on connections, on the time that a head, a body or a reader may take, and one
//! request per connection, so that none sits idle.

mod exposition;
pub mod fuzzing;
mod http;
mod json;
mod metrics;
mod precondition;
mod range;
mod store;
mod stream;

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::Incoming;
use hyper::header::{ACCEPT, ALLOW, HeaderName, HeaderValue, VARY};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use leasehold_engine::storage::usage::{BytesOnDisk, bytes_on_disk};
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::telemetry::LatestReport;
use leasehold_engine::wire::names::Address;
use leasehold_engine::wire::status::Health;
use leasehold_store::kv::router::Router;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::Semaphore;

use crate::config::NodeConfig;
use crate::descriptors::Connections;
use crate::frontend::availability::why_not_ready;
use crate::frontend::listener::{Listener, ListenerConfig};
use crate::frontend::redis::Tls;
use crate::frontend::usage::LatestUsage;
use crate::handle::Handle;
use crate::{memory, platform};
use exposition::Format;
use http::Answer;
use precondition::{Preconditions, Target};
use store::Store;

/// Maximum size of a request head.
const HEAD_BYTES_MAX: usize = 8 * 1024;
/// Timeout for reading a request head.
const HEAD_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for a client that stops reading its response.
const READER_TIMEOUT: Duration = Duration::from_secs(5);
/// What may be asked of everything but the store. hyper leaves the body out of the answer to a HEAD.
const METHODS: &str = "GET, HEAD, OPTIONS";
/// How long a scrape waits for the size of the data directory.
const DISK_TIMEOUT: Duration = Duration::from_secs(1);
const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// Why a page cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum PageError {
    /// The address is reachable from other machines, and `page_public` is not set.
    #[error(
        "the page address {0} can be reached from other machines, and the page has no password: anybody there could see \
         the cluster's status. Use a loopback address, such as 127.0.0.1, or set page_public = true"
    )]
    Public(SocketAddr),
    /// The store would be open to others.
    #[error(
        "the page address {0} can be reached from other machines, and the page has no password: with `page_store` \
         everybody there could use the key-value store. Use a loopback address, or `redis` with `redis_tls`"
    )]
    OpenStore(SocketAddr),
    /// The address cannot be bound.
    #[error("cannot bind the page's address {address}: {source}")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The cause.
        source: io::Error,
    },
}

/// State shared by all connections.
#[derive(Debug)]
struct Site {
    latest: Arc<LatestReport>,
    usage: LatestUsage,
    memory_limit: u64,
    /// The Redis listener's certificate.
    tls: Option<Arc<Tls>>,
    hosts: Vec<String>,
    servers: Vec<Address>,
    /// The server's data directory, whose size the page reports.
    data: PathBuf,
    /// Lets one thread at a time wait for that directory.
    disk: Arc<Semaphore>,
    streams: Arc<Semaphore>,
    routes: Router<Handle>,
    /// None if it is not served here.
    store: Option<Store>,
}

/// A running status page. Dropping it stops the listener.
#[derive(Debug)]
pub struct Page(Listener);

impl Page {
    /// The page's configured address, if any.
    ///
    /// # Errors
    /// If the address is open to others without `page_public`, or with `page_store`.
    pub(crate) fn wanted(config: &NodeConfig) -> Result<Option<SocketAddr>, PageError> {
        match config.page {
            Some(address) if !address.ip().is_loopback() && !config.page_public => {
                Err(PageError::Public(address))
            }
            Some(address) if !address.ip().is_loopback() && config.page_store.is_some() => {
                Err(PageError::OpenStore(address))
            }
            wanted => Ok(wanted),
        }
    }

    /// Serves the latest report at the configured address, and this node's store if that is configured, too.
    ///
    /// # Errors
    /// If the address cannot be bound, or as [`Self::wanted`].
    pub(crate) fn start(
        config: &NodeConfig,
        latest: Arc<LatestReport>,
        usage: LatestUsage,
        tls: Option<Arc<Tls>>,
        store: &Router<Handle>,
    ) -> Result<Option<Self>, PageError> {
        let Some(address) = Self::wanted(config)? else { return Ok(None) };
        let memory_limit = memory::Limits::of_this_process().lowest();
        let site = Arc::new(Site { usage, memory_limit, tls, ..Site::new(latest, config, store) });
        let listener_config = ListenerConfig {
            name: "page",
            address,
            permits: Arc::new(Semaphore::new(Connections::of_this_process().page)),
            refusal: "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n\r\n",
        };
        let listener = Listener::start(listener_config, move |connection| {
            Arc::clone(&site).serve(platform::limit_writes(connection, READER_TIMEOUT))
        });
        listener.map(|listener| Some(Self(listener))).map_err(|source| PageError::Bind { address, source })
    }

    /// The address that it listens on.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.0.address()
    }
}

impl Site {
    fn new(latest: Arc<LatestReport>, config: &NodeConfig, store: &Router<Handle>) -> Self {
        let routes = store.clone();
        let store = |role| Store { groups: store.clone(), role };
        Self {
            latest,
            usage: LatestUsage::default(),
            memory_limit: 0,
            tls: None,
            hosts: config.page_hosts.clone(),
            servers: config.servers.clone(),
            data: config.data.clone(),
            disk: Arc::new(Semaphore::new(1)),
            streams: Arc::new(Semaphore::new(streams_max())),
            routes,
            store: config.page_store.map(store),
        }
    }

    async fn serve(self: Arc<Self>, connection: impl AsyncRead + AsyncWrite + Unpin) {
        let service = service_fn(|request| {
            let site = Arc::clone(&self);
            async move { Ok::<_, Infallible>(site.answer(request).await) }
        });
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT);
        http.keep_alive(false).half_close(true).max_buf_size(HEAD_BYTES_MAX);
        // Errors are ignored: the client may have disconnected.
        let _ = http.serve_connection(TokioIo::new(connection), service).await;
    }

    /// On a thread of its own: a disk that is stuck must not hold up the rest of the page.
    async fn bytes_on_disk(&self) -> Option<BytesOnDisk> {
        let (directory, turn) = (self.data.clone(), Arc::clone(&self.disk));
        let measured = async {
            let turn = turn.acquire_owned().await.ok()?;
            let (done, bytes) = tokio::sync::oneshot::channel();
            // Not `spawn_blocking`, which panics if the system refuses a thread.
            let measure = move || _ = done.send((bytes_on_disk(&directory), turn).0);
            std::thread::Builder::new().name("disk usage".into()).spawn(measure).ok()?;
            bytes.await.ok()
        };
        tokio::time::timeout(DISK_TIMEOUT, measured).await.ok()?
    }

    async fn answer(self: &Arc<Self>, request: Request<Incoming>) -> Answer {
        let refused = http::check_host(&request, &self.hosts);
        if let (None, Some(store), Some(key)) =
            (&refused, &self.store, request.uri().path().strip_prefix("/kv/"))
        {
            let key = key.to_owned();
            return store.answer(&key, request).await;
        }
        if !matches!(*request.method(), Method::GET | Method::HEAD | Method::OPTIONS) {
            return http::not_allowed(METHODS);
        }
        if let Some(refused) = refused {
            return refused;
        }
        let content = self.content(&request).await;
        if request.method() == Method::OPTIONS {
            // With the status of a GET, because HAProxy checks health with this method unless it is told another.
            let mut answer =
                http::empty(if request.uri() == "*" { StatusCode::OK } else { content.status() });
            answer.headers_mut().insert(ALLOW, HeaderValue::from_static(METHODS));
            return answer;
        }
        if !content.status().is_success() {
            return content;
        }
        match Preconditions::of(request.headers()) {
            Ok(conditions) => conditions.instead_of_content(Target::Untagged).unwrap_or(content),
            Err(refused) => refused,
        }
    }

    /// The answer to a GET without conditions.
    async fn content(self: &Arc<Self>, request: &Request<Incoming>) -> Answer {
        match request.uri().path() {
            "/" => http::answer("text/html; charset=utf-8", include_str!("page/page.html")),
            "/page.css" => http::answer("text/css; charset=utf-8", include_str!("page/page.css")),
            "/page.js" => http::answer("text/javascript; charset=utf-8", include_str!("page/page.js")),
            "/events" => match Arc::clone(&self.streams).try_acquire_owned() {
                Ok(place) => {
                    let last_event = request.headers().get(LAST_EVENT_ID);
                    stream::begin(self, last_event.and_then(|id| id.to_str().ok()), place)
                }
                Err(_) => say_again("this page has too many viewers"),
            },
            "/status.json" => self.report(|report| {
                http::answer(
                    "application/json",
                    json::report(report, &self.latest, &self.servers).to_string(),
                )
            }),
            "/history.json" => {
                self.report(|report| http::answer("application/json", json::history(report).to_string()))
            }
            "/metrics" => {
                let sizes = metrics::Sizes {
                    disk: self.bytes_on_disk().await.unwrap_or_default(),
                    disk_lacking: self.latest.disk_lacking(),
                    store: self.usage.get(),
                    memory: platform::resident_bytes(std::process::id()).unwrap_or(0),
                    memory_limit: self.memory_limit,
                    certificate_expiry: self.tls.as_deref().and_then(Tls::expiry),
                };
                let format = Format::accepted(request.headers().get(ACCEPT).and_then(|it| it.to_str().ok()));
                let mut answer = self.report(|report| {
                    http::answer(format.media_type(), metrics::text(report, &sizes, format))
                });
                answer.headers_mut().insert(VARY, HeaderValue::from(ACCEPT));
                answer
            }
            "/health" => self.report(|report| {
                let verdict = report.verdict();
                let works = matches!(verdict.health(), Health::Well | Health::Impaired);
                let status = if works { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
                http::say(status, &verdict.to_string())
            }),
            "/ready" => self.report(|report| match why_not_ready(report, &self.routes) {
                None => http::say(StatusCode::OK, "ready"),
                Some(why) => http::say(StatusCode::SERVICE_UNAVAILABLE, &format!("this server {why}")),
            }),
            _ => http::say(StatusCode::NOT_FOUND, "there is nothing here"),
        }
    }

    fn report(&self, show: impl Fn(&leasehold_engine::telemetry::Report) -> Answer) -> Answer {
        match self.latest.report() {
            Some(report) if !self.latest.is_over() => show(&report),
            _ => say_again("this server is starting or has stopped"),
        }
    }
}

/// Maximum live streams among the connections, which leaves room for a scrape.
fn streams_max() -> usize {
    Connections::of_this_process().page * 3 / 4
}

fn say_again(why: &str) -> Answer {
    http::say(StatusCode::SERVICE_UNAVAILABLE, &format!("{why}: come again"))
}

#[cfg(test)]
mod tests;

impl From<PageError> for Error {
    fn from(error: PageError) -> Self {
        let kind = match &error {
            PageError::Public(_) | PageError::OpenStore(_) => ErrorKind::Invalid,
            _ => ErrorKind::Other,
        };
        Self::new(kind, error)
    }
}
