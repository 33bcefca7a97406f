//! A TCP listener that serves a bounded number of connections on its own thread.

use std::convert::Infallible;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use rustix::net::sockopt::{set_socket_keepalive, set_tcp_keepidle, set_tcp_keepintvl};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, oneshot};

use super::runtime;
use crate::platform;

/// Delay after a failed accept, to avoid spinning when file descriptors run out.
const PAUSE: Duration = Duration::from_millis(100);
/// The interval between keep-alive probes that get no answer.
const PROBE_INTERVAL: Duration = Duration::from_secs(10);

/// A listener's configuration.
pub(crate) struct ListenerConfig {
    /// The name of its thread.
    pub(crate) name: &'static str,
    pub(crate) address: SocketAddr,
    /// One for each further connection that is allowed. Listeners may share them.
    pub(crate) permits: Arc<Semaphore>,
    /// The message sent to connections over the limit.
    pub(crate) refusal: &'static str,
}

/// A running listener. Dropping it closes every connection.
#[derive(Debug)]
pub(crate) struct Listener {
    address: SocketAddr,
    /// Ends the thread when it is dropped.
    end: Option<oneshot::Sender<Infallible>>,
    thread: Option<JoinHandle<()>>,
}

impl Listener {
    /// Starts listening, and serves each connection in its own task.
    ///
    /// # Errors
    /// If the address cannot be bound.
    pub(crate) fn start<F>(
        config: ListenerConfig,
        serve: impl Fn(TcpStream) -> F + Send + 'static,
    ) -> io::Result<Self>
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let (end, ended) = oneshot::channel();
        let (address, thread) = runtime::spawn(config.name, async move {
            let listener = TcpListener::bind(config.address).await?;
            Ok((listener.local_addr()?, async move {
                tokio::select! {
                    _ = ended => {}
                    () = accept_all(&listener, &config, serve) => {}
                }
            }))
        })?;
        Ok(Self { address, end: Some(end), thread: Some(thread) })
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        drop(self.end.take());
        if let Some(thread) = self.thread.take() {
            // The thread should not panic, and the listener is closed even if it does.
            let _ = thread.join();
        }
    }
}

/// For a connection that lasts: probes its host after `idle`, and ends it when that has acknowledged nothing for `timeout`.
pub(crate) fn keep_alive(connection: &TcpStream, idle: Duration, timeout: Duration) -> io::Result<()> {
    platform::limit_unacknowledged(connection, timeout)?;
    set_tcp_keepidle(connection, idle)?;
    set_tcp_keepintvl(connection, PROBE_INTERVAL)?;
    Ok(set_socket_keepalive(connection, true)?)
}

async fn accept_all<F>(listener: &TcpListener, config: &ListenerConfig, serve: impl Fn(TcpStream) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    loop {
        let Ok((connection, _)) = listener.accept().await else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        let Ok(permit) = Arc::clone(&config.permits).try_acquire_owned() else {
            // It fits the buffer of a new connection. tokio's own write would not try: it has not seen the socket ready yet.
            let _ =
                connection.into_std().and_then(|mut connection| connection.write(config.refusal.as_bytes()));
            continue;
        };
        // If this fails, responses are slower.
        let _ = connection.set_nodelay(true);
        let served = serve(connection);
        tokio::spawn(async move {
            served.await;
            drop(permit);
        });
    }
}
