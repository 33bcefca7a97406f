//! Why the listener cannot start.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use leasehold_engine::support::error::{Error, ErrorKind};
use tokio_rustls::rustls;
use tokio_rustls::rustls::pki_types::pem;

/// Why Redis' protocol cannot be served.
#[derive(Debug, thiserror::Error)]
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
    /// The certificate or its key cannot be read, or is of no use.
    #[error("`redis_tls`, {}: {}", .path.display(), cause(.source))]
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

fn cause(error: &pem::Error) -> String {
    match error {
        pem::Error::Io(error) => error.to_string(),
        error => format!("{error}. It should be in PEM format"),
    }
}

impl From<RedisError> for Error {
    fn from(error: RedisError) -> Self {
        let kind = match &error {
            RedisError::Bind { .. } => ErrorKind::Other,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error)
    }
}
