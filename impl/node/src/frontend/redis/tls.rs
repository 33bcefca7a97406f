//! The listener's certificate: read from its files at the start, and again on request.

use std::io;
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use leasehold_engine::support::input::read_text;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::pem::{self, PemObject};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use tokio_rustls::rustls::{self, ServerConfig, crypto};
use webpki::{EndEntityCert, KeyUsage};

use super::error::RedisError;
use crate::config::RedisTls;

const MINUTE_S: u64 = 60;
const HOUR_S: u64 = 60 * MINUTE_S;
const DAY_S: u64 = 24 * HOUR_S;
/// A server warns so long before its certificate expires. So does the alarm in `docs/deploy/alerts.yml`.
const NOTICE_S: u64 = 14 * DAY_S;

#[derive(Debug)]
pub(crate) struct Tls {
    files: RedisTls,
    in_use: RwLock<Identity>,
}

#[derive(Debug)]
struct Identity {
    config: Arc<ServerConfig>,
    certificate: CertificateDer<'static>,
    expiry: Option<u64>,
}

impl Tls {
    /// Takes an expired certificate too: that must not keep a server from voting.
    pub(super) fn load(files: &RedisTls) -> Result<Self, RedisError> {
        Ok(Self { files: files.clone(), in_use: RwLock::new(Identity::read(files)?) })
    }

    /// Reads the files again, for the connections that begin from now on. A failure changes nothing.
    pub(super) fn reload(&self) -> Result<(), RedisError> {
        let renewed = Identity::read(&self.files)?;
        renewed.check_dates(&self.files)?;
        *self.in_use.write().unwrap_or_else(PoisonError::into_inner) = renewed;
        Ok(())
    }

    /// Fails if clients refuse the certificate today.
    pub(super) fn check_dates(&self) -> Result<(), RedisError> {
        self.in_use.read().unwrap_or_else(PoisonError::into_inner).check_dates(&self.files)
    }

    /// The last second of the certificate in use, since 1970.
    pub(crate) fn expiry(&self) -> Option<u64> {
        self.in_use.read().unwrap_or_else(PoisonError::into_inner).expiry
    }

    pub(super) fn acceptor(&self) -> TlsAcceptor {
        Arc::clone(&self.in_use.read().unwrap_or_else(PoisonError::into_inner).config).into()
    }
}

impl Identity {
    fn read(files: &RedisTls) -> Result<Self, RedisError> {
        let (chain, key) = (read_chain(&files.certificate)?, read_key(&files.key)?);
        let certificate = chain[0].clone();
        #[allow(
            deprecated,
            reason = "the other provider has post-quantum algorithms, and needs a compiler for C"
        )]
        let provider = crypto::ring::default_provider();
        let config = ServerConfig::builder_with_provider(Arc::new(provider))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, key);
        let config = config.map_err(|error| match error {
            rustls::Error::InconsistentKeys(_) => {
                let certificate = files.certificate.display();
                unusable(&files.key, format!("this is not the key of the first certificate in {certificate}"))
            }
            rustls::Error::General(reason) => unusable(
                &files.key,
                format!("{reason}. Use RSA of 2048 to 4096 bits, P-256, P-384 or Ed25519"),
            ),
            error => error.into(),
        })?;
        Ok(Self { config: Arc::new(config), expiry: expiry_of(&certificate), certificate })
    }

    fn check_dates(&self, files: &RedisTls) -> Result<(), RedisError> {
        let reason = match verify(&self.certificate, UnixTime::now()) {
            Err(webpki::Error::CertExpired { time, not_after }) => {
                format!(
                    "the certificate expired {} ago, so clients refuse it. Renew it",
                    between(not_after, time)
                )
            }
            Err(webpki::Error::CertNotValidYet { time, not_before }) => format!(
                "the certificate becomes valid only in {}, so clients refuse it. Is this machine's clock right?",
                between(time, not_before)
            ),
            Err(webpki::Error::InvalidCertValidity) => {
                "the certificate ends before it begins, so clients refuse it. Issue it again".into()
            }
            _ => return Ok(()),
        };
        Err(unusable(&files.certificate, reason))
    }
}

/// Warns of a certificate that clients refuse, or soon will.
pub(crate) struct ExpiryWatch {
    tls: Arc<Tls>,
    /// The [`days_left`] at the last look; none before the first.
    looked: Option<Option<i128>>,
}

impl ExpiryWatch {
    pub(crate) fn new(tls: Arc<Tls>) -> Self {
        Self { tls, looked: None }
    }

    /// A warning at most once a day, and when the certificate expires.
    pub(crate) fn look(&mut self) -> Option<String> {
        let (now, expiry) = (UnixTime::now(), self.tls.expiry());
        let days = expiry.and_then(|expiry| days_left(expiry, now.as_secs()));
        if self.looked.replace(days) == Some(days) {
            return None;
        }
        if let Err(refused) = self.tls.check_dates() {
            return Some(refused.to_string());
        }
        Some(format!(
            "{}: the certificate expires in {}, and Redis clients will then refuse it. Renew it, and send SIGHUP",
            self.tls.files.certificate.display(),
            between(now, unix_time(days.and(expiry)?))
        ))
    }
}

/// Whole days, and negative once it has expired. None while it is too early to warn.
fn days_left(expiry: u64, now: u64) -> Option<i128> {
    let seconds = i128::from(expiry) - i128::from(now);
    (seconds < NOTICE_S.into()).then(|| seconds.div_euclid(DAY_S.into()))
}

/// webpki tells a certificate's dates only in its errors.
fn expiry_of(certificate: &CertificateDer<'_>) -> Option<u64> {
    match verify(certificate, unix_time(u64::MAX)) {
        Err(webpki::Error::CertExpired { not_after, .. }) => Some(not_after.as_secs()),
        _ => None,
    }
}

/// Without roots this always fails, but it checks the dates before it looks for an issuer.
fn verify(certificate: &CertificateDer<'_>, time: UnixTime) -> Result<(), webpki::Error> {
    let parsed = EndEntityCert::try_from(certificate)?;
    parsed.verify_for_usage(&[], &[], &[], time, KeyUsage::server_auth(), None, None).map(drop)
}

fn unix_time(seconds: u64) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_secs(seconds))
}

/// At least one certificate, with the server's own first.
fn read_chain(path: &Path) -> Result<Vec<CertificateDer<'static>>, RedisError> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&read(path)?).collect();
    let chain = chain.map_err(|source| RedisError::File { path: path.into(), source })?;
    let reason = match chain.first().map(EndEntityCert::try_from) {
        Some(Ok(_)) => return Ok(chain),
        None => "there is no certificate in it. It should be in PEM format, with a line `-----BEGIN CERTIFICATE-----`".into(),
        Some(Err(webpki::Error::UnsupportedCertVersion)) => {
            "this is a version 1 certificate, and version 3 is needed. Issue it again with an extension, such as \
             `subjectAltName` (`openssl x509 -req` takes those with `-extfile`)"
                .into()
        }
        Some(Err(error)) => format!("the certificate cannot be parsed: {error}"),
    };
    Err(unusable(path, reason))
}

fn read_key(path: &Path) -> Result<PrivateKeyDer<'static>, RedisError> {
    let text = read(path)?;
    // The label of PKCS #8, and the header of the older formats.
    let has = |marker| String::from_utf8_lossy(&text).contains(marker);
    if has("-----BEGIN ENCRYPTED PRIVATE KEY-----") || has("Proc-Type: 4,ENCRYPTED") {
        let reason = "the key is encrypted, and a server cannot ask for its passphrase. `openssl pkey -in THIS -out NEW` \
                      writes it without one";
        return Err(unusable(path, reason.into()));
    }
    PrivateKeyDer::from_pem_slice(&text).map_err(|source| RedisError::File { path: path.into(), source })
}

/// A file's text, in UTF-8.
fn read(path: &Path) -> Result<Vec<u8>, RedisError> {
    let bytes = read_text(path)
        .map(String::into_bytes)
        .map_err(|error| RedisError::File { path: path.into(), source: pem::Error::Io(error) })?;
    // The parser would quote all of such a line.
    if bytes
        .split(|&byte| matches!(byte, b'\n' | b'\r'))
        .any(|line| line.len() > 100 && line.starts_with(b"-----BEGIN"))
    {
        return Err(unusable(
            path,
            "its `BEGIN` line is too long for PEM. Were its line breaks lost?".into(),
        ));
    }
    Ok(bytes)
}

fn unusable(path: &Path, reason: String) -> RedisError {
    RedisError::File {
        path: path.into(),
        source: pem::Error::Io(io::Error::new(io::ErrorKind::InvalidData, reason)),
    }
}

fn between(earlier: UnixTime, later: UnixTime) -> String {
    let seconds = later.as_secs().saturating_sub(earlier.as_secs());
    let units = [(DAY_S, "days"), (HOUR_S, "hours"), (MINUTE_S, "minutes")];
    let (length, unit) = units.into_iter().find(|(length, _)| seconds >= 2 * length).unwrap_or((1, "s"));
    format!("{} {unit}", seconds / length)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// What OpenSSL 3.0 makes with `x509 -req` and no extensions.
    const VERSION_1: &str = "-----BEGIN CERTIFICATE-----
MIIBJDCBywIUAvtrwjuEH787SSqVy6hPbO7fVbUwCgYIKoZIzj0EAwIwFDESMBAG
A1UEAwwJbG9jYWxob3N0MCAXDTI2MTIyNjA5NTc1MloYDzIxMjYxMjAyMDk1NzUy
WjAUMRIwEAYDVQQDDAlsb2NhbGhvc3QwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
AATCbWxkhSmtcgAFYzpEiuXfdlVP7uYShJWfORx4pFcIJs0HGuzK9BhtItjmsuwk
YZpYU9Tbe1Nec/SZBrE+UmneMAoGCCqGSM49BAMCA0gAMEUCIQCSC0YKbtNGpxaS
VLTC8qVIlXR2Q/WeJeJdQGN7zzZxKgIgNHzAEKuVN55zqRw/oMsqMP217NpYQwY3
H3MXRxGSK5A=
-----END CERTIFICATE-----
";

    fn refusal<T: std::fmt::Debug>(text: &str, read: fn(&Path) -> Result<T, RedisError>) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, text).unwrap();
        let message = read(file.path()).unwrap_err().to_string();
        assert!(message.contains(file.path().to_str().unwrap()), "{message}");
        message
    }

    #[test]
    fn useless_files_are_refused_with_their_cause() {
        for text in [VERSION_1.into(), format!("\u{FEFF}{}", VERSION_1.replace('\n', "\r\n"))] {
            assert!(refusal(&text, read_chain).contains("a version 1 certificate"));
        }
        assert!(refusal("", read_chain).contains("there is no certificate"));
        assert!(refusal(VERSION_1, read_key).ends_with("It should be in PEM format"));
        for start in
            ["-----BEGIN ENCRYPTED PRIVATE KEY-----\n", "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n"]
        {
            assert!(refusal(start, read_key).contains("the key is encrypted"));
        }
    }

    #[test]
    fn warnings_begin_two_weeks_ahead_and_one_comes_with_the_expiry() {
        let expiry = 100 * DAY_S;
        let times = [86 * DAY_S, 86 * DAY_S + 1, 87 * DAY_S, expiry, expiry + 1];
        assert_eq!(times.map(|now| days_left(expiry, now)), [None, Some(13), Some(13), Some(0), Some(-1)]);
    }
}
