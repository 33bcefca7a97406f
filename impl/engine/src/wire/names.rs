//! Server addresses: an IP address, or a host name that is resolved repeatedly while its server is silent.

use std::fmt;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs};
use std::str::FromStr;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::{Duration, Instant};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use spec::{LocalTime, ServerId, Span};
use thiserror::Error;

/// Minimum interval between look-ups of the same name.
const LOOK_EVERY: Span = Span(2_000_000_000);

/// A server's address: an IP address or a host name, with a port.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Address {
    /// `10.0.0.1:7000`, say.
    Ip(SocketAddr),
    /// `a.example:7000`, say.
    Name(HostName),
}

/// The name of a host, with a port.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct HostName {
    host: String,
    port: u16,
}

/// Text that is not a valid server address.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error(
    "`{0}` is not an address: expected an IP address or host name and a port, such as 10.0.0.1:7000 or a.example:7000"
)]
pub struct NotAnAddress(String);

impl Address {
    /// The IP address, unless a name must be looked up first.
    #[must_use]
    pub fn ip(&self) -> Option<SocketAddr> {
        match self {
            Self::Ip(address) => Some(*address),
            Self::Name(_) => None,
        }
    }

    /// The port.
    #[must_use]
    pub fn port(&self) -> u16 {
        match self {
            Self::Ip(address) => address.port(),
            Self::Name(name) => name.port,
        }
    }

    /// Whether it is a loopback address. False for a name, which may resolve to anything.
    #[must_use]
    pub fn is_loopback(&self) -> bool {
        self.ip().is_some_and(|address| address.ip().is_loopback())
    }
}

impl From<SocketAddr> for Address {
    fn from(address: SocketAddr) -> Self {
        Self::Ip(unmapped(address))
    }
}

/// `::ffff:a.b.c.d` as `a.b.c.d`, which is how the transport reports that sender.
fn unmapped(mut address: SocketAddr) -> SocketAddr {
    address.set_ip(address.ip().to_canonical());
    address
}

impl Serialize for Address {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The longest name that DNS has.
const NAME_BYTES_MAX: usize = 255;

impl FromStr for Address {
    type Err = NotAnAddress;

    fn from_str(text: &str) -> Result<Self, NotAnAddress> {
        if let Ok(address) = text.parse() {
            return Ok(Self::Ip(unmapped(address)));
        }
        let is_name = |host: &str| {
            let host = host.strip_suffix('.').unwrap_or(host);
            let is_label = |label: &str| {
                !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
            };
            // A name that ends in a number is a mistyped IP address.
            let ends_in_number = host.rsplit('.').next().is_some_and(|last| last.parse::<u64>().is_ok());
            host.split('.').all(is_label) && !ends_in_number && host.len() <= NAME_BYTES_MAX
        };
        let named = |(host, port): (&str, &str)| {
            let port = port.parse().ok().filter(|_| is_name(host))?;
            Some(match host {
                // Always this machine (RFC 6761), and so allowed where only loopback is.
                "localhost" => Self::Ip((Ipv4Addr::LOCALHOST, port).into()),
                host => Self::Name(HostName { host: host.into(), port }),
            })
        };
        text.rsplit_once(':').and_then(named).ok_or_else(|| NotAnAddress(text.into()))
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ip(address) => write!(f, "{address}"),
            Self::Name(name) => write!(f, "{name}"),
        }
    }
}

impl fmt::Display for HostName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.host, self.port)
    }
}

impl<'de> Deserialize<'de> for Address {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

type LookUp = dyn Fn(&str, u16) -> io::Result<Vec<SocketAddr>> + Send + Sync;

/// Resolves host names, through the operating system or a custom function.
#[derive(Clone, Default)]
pub struct Resolver(Option<Arc<LookUp>>);

impl Resolver {
    /// A resolver that calls `look_up` with a host and a port. The function runs on its own thread and may block.
    pub fn new(look_up: impl Fn(&str, u16) -> io::Result<Vec<SocketAddr>> + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(look_up)))
    }

    fn look_up(&self, name: &HostName) -> io::Result<Vec<SocketAddr>> {
        match &self.0 {
            Some(look_up) => look_up(&name.host, name.port),
            None => (name.host.as_str(), name.port).to_socket_addrs().map(Iterator::collect),
        }
    }
}

impl PartialEq for Resolver {
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (Some(one), Some(other)) => Arc::ptr_eq(one, other),
            (one, other) => one.is_none() && other.is_none(),
        }
    }
}

impl Eq for Resolver {}

impl fmt::Debug for Resolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.0.is_some() { "Resolver(a function)" } else { "Resolver(the system's)" })
    }
}

/// A name that could not be looked up.
#[derive(Debug, Error)]
#[error("cannot look up {name} for server {server}: {source}")]
pub struct LookUpError {
    name: HostName,
    server: ServerId,
    source: io::Error,
}

/// A server that is addressed by host name.
#[derive(Debug)]
struct Named {
    server: ServerId,
    name: HostName,
    address: Option<SocketAddr>,
    /// Earliest time of the next look-up; none while one is in flight.
    look_at: Option<LocalTime>,
    /// Whether the latest look-up failed, so that a failure is reported only once.
    failed: bool,
}

/// The result of a look-up, with the index of its name.
type Found = (usize, io::Result<Vec<SocketAddr>>);

/// The servers addressed by name. Look-ups may be slow, so each has its own thread; at most one per name is in flight.
#[derive(Debug)]
pub struct Names {
    resolver: Resolver,
    named: Vec<Named>,
    /// Whether the socket speaks IPv6; none before there is one.
    is_ipv6: Option<bool>,
    /// Whether it speaks IPv4 as well.
    is_dual_stack: bool,
    found: Receiver<Found>,
    finder: Sender<Found>,
}

impl Names {
    /// Tracks those of `servers` that are addressed by name.
    pub fn of<'a>(
        servers: impl IntoIterator<Item = (ServerId, &'a Address)>,
        resolver: &Resolver,
        is_ipv6: Option<bool>,
    ) -> Self {
        let named = servers.into_iter().filter_map(|(server, address)| match address {
            Address::Ip(_) => None,
            Address::Name(name) => Some(Named {
                server,
                name: name.clone(),
                address: None,
                look_at: Some(LocalTime(i64::MIN)),
                failed: false,
            }),
        });
        let (finder, found) = mpsc::channel();
        Self {
            resolver: resolver.clone(),
            named: named.collect(),
            is_ipv6,
            is_dual_stack: false,
            found,
            finder,
        }
    }

    /// The names that server `me` needs if its socket is bound to `bound`. On all of the machine's addresses it needs its own
    /// too, to send from there; but it does without, so a failure to resolve that is not reported.
    pub fn of_server(me: ServerId, servers: &[Address], resolver: &Resolver, bound: SocketAddr) -> Self {
        let is_wildcard = bound.ip().is_unspecified();
        // A server that had this one's name before is not called.
        let own = servers.get(usize::from(me.0));
        let is_needed = |&(id, address): &(ServerId, &Address)| {
            if id == me { is_wildcard } else { id > me || Some(address) != own }
        };
        let needed = (0..=u8::MAX).map(ServerId).zip(servers).filter(is_needed);
        let mut names = Self::of(needed, resolver, Some(bound.is_ipv6()));
        names.is_dual_stack = is_wildcard && bound.is_ipv6();
        names.named.iter_mut().for_each(|named| named.failed = named.server == me);
        names
    }

    /// Starts tracking a server, if its address is a name.
    pub fn add(&mut self, server: ServerId, address: &Address) {
        let added = Self::of([(server, address)], &self.resolver, None).named;
        let is_new =
            |new: &Named| !self.named.iter().any(|old| (old.server, &old.name) == (server, &new.name));
        let added: Vec<_> = added.into_iter().filter(is_new).collect();
        self.named.extend(added);
    }

    /// Restricts later results to this socket's address family.
    pub fn reach_by(&mut self, socket: SocketAddr) {
        self.is_ipv6 = Some(socket.is_ipv6());
    }

    /// Looks up unresolved names and those of silent servers. Returns new addresses and new failures.
    pub fn tend(
        &mut self,
        now: LocalTime,
        is_silent: impl Fn(ServerId) -> bool,
    ) -> Vec<Result<(ServerId, SocketAddr), LookUpError>> {
        if self.named.is_empty() {
            return Vec::new();
        }
        for at in 0..self.named.len() {
            let Named { server, address, look_at, .. } = &self.named[at];
            if look_at.is_some_and(|at| at <= now) && (address.is_none() || is_silent(*server)) {
                self.look_up(at);
            }
        }
        let found: Vec<_> = self.found.try_iter().collect();
        found.into_iter().filter_map(|found| self.note(found, now)).collect()
    }

    /// Looks up all names and waits for the results, for at most `timeout`, or `for_more` once any name is resolved.
    pub fn find_all(
        &mut self,
        now: LocalTime,
        timeout: Duration,
        for_more: Duration,
    ) -> Vec<Result<(ServerId, SocketAddr), LookUpError>> {
        let begun = Instant::now();
        let mut news = self.tend(now, |_| true);
        while self.named.iter().any(|named| named.look_at.is_none()) {
            let is_any_found = self.named.iter().any(|named| named.address.is_some());
            let timeout = if is_any_found { for_more } else { timeout };
            let Ok(found) = self.found.recv_timeout(timeout.saturating_sub(begun.elapsed())) else { break };
            news.extend(self.note(found, now));
        }
        news
    }

    fn look_up(&mut self, at: usize) {
        let (resolver, finder) = (self.resolver.clone(), self.finder.clone());
        let name = self.named[at].name.clone();
        self.named[at].look_at = None;
        let look_up = move || {
            // The receiver may be gone.
            let _ = finder.send((at, resolver.look_up(&name)));
        };
        if let Err(error) = thread::Builder::new().name("look-up".into()).spawn(look_up) {
            let _ = self.finder.send((at, Err(error)));
        }
    }

    fn note(
        &mut self,
        (at, found): Found,
        now: LocalTime,
    ) -> Option<Result<(ServerId, SocketAddr), LookUpError>> {
        let (is_ipv6, is_dual_stack) = (self.is_ipv6, self.is_dual_stack);
        let named = &mut self.named[at];
        named.look_at = Some(now + LOOK_EVERY);
        match found.and_then(|addresses| choose(&addresses, is_ipv6, is_dual_stack)) {
            Ok(address) => {
                named.failed = false;
                let is_new = named.address.replace(address) != Some(address);
                is_new.then_some(Ok((named.server, address)))
            }
            Err(source) => {
                let (name, server) = (named.name.clone(), named.server);
                let was_told = std::mem::replace(&mut named.failed, true);
                (!was_told).then_some(Err(LookUpError { name, server, source }))
            }
        }
    }
}

/// The first address of the socket's family. Prefers IPv4 if there is no socket yet, and IPv6 if it speaks both.
fn choose(addresses: &[SocketAddr], is_ipv6: Option<bool>, is_dual_stack: bool) -> io::Result<SocketAddr> {
    let wanted = addresses.iter().find(|address| address.is_ipv6() == is_ipv6.unwrap_or(false));
    let any = addresses.first().filter(|_| is_ipv6.is_none() || is_dual_stack);
    wanted.or(any).copied().map(unmapped).ok_or_else(|| {
        let family = if is_ipv6 == Some(true) { "IPv6" } else { "IPv4" };
        io::Error::new(
            io::ErrorKind::NotFound,
            format!("it has no {family} address, which this socket requires"),
        )
    })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::sync::Mutex;

    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(60);

    #[test]
    fn an_address_is_an_ip_address_or_a_name_with_a_port_and_is_shown_as_it_was_given() {
        for text in ["10.0.0.1:7000", "[::1]:7000", "a.example:7000", "db-1:1", "a.b_c.example.:65535"] {
            assert_eq!(text.parse::<Address>().unwrap().to_string(), text);
        }
        assert_eq!("localhost:7000".parse(), Ok(Address::Ip(([127, 0, 0, 1], 7000).into())));
        assert_eq!("[::ffff:10.0.0.1]:7000".parse(), Ok(Address::Ip(([10, 0, 0, 1], 7000).into())));
        let wrong = [
            "",
            "a.example",
            ":7000",
            "a.example:",
            "a.example:70000",
            "10.0.0.300:7000",
            "a b:1",
            "é:1",
            "..:1",
            "::1:x",
        ];
        for text in wrong {
            let said = text.parse::<Address>().unwrap_err().to_string();
            assert!(said.contains(&format!("`{text}`")) && said.contains("a.example:7000"), "{said}");
        }
    }

    /// Two servers, one of them with a name that resolves to `known`.
    fn names(known: &Arc<Mutex<Vec<SocketAddr>>>) -> Names {
        let known = Arc::clone(known);
        let resolver = Resolver::new(move |host, port| {
            assert_eq!((host, port), ("b.example", 7000));
            let known = known.lock().unwrap().clone();
            if known.is_empty() { Err(io::Error::other("no such host")) } else { Ok(known) }
        });
        let servers = ["10.0.0.1:7000", "b.example:7000"].map(|text| text.parse().unwrap());
        Names::of((0..).map(ServerId).zip(&servers), &resolver, Some(false))
    }

    #[test]
    fn a_name_is_looked_up_until_it_is_found_and_again_while_its_server_is_silent() {
        let known = Arc::new(Mutex::new(Vec::new()));
        let mut names = names(&known);
        let at = |seconds: i64| LocalTime(seconds * 1_000_000_000);
        let said = |news: Vec<Result<_, LookUpError>>| -> Vec<_> {
            news.into_iter().map(|new| new.map_err(|error| error.to_string())).collect()
        };
        let failed = said(names.find_all(at(0), TIMEOUT, TIMEOUT));
        assert_matches!(&failed[..], [Err(said)] if said.contains("b.example:7000") && said.contains("server 1"));
        assert_eq!(said(names.find_all(at(2), TIMEOUT, TIMEOUT)), [], "it is told once");

        let [old, new] = [1, 2].map(|host| SocketAddr::from(([10, 0, 0, host], 7000)));
        *known.lock().unwrap() = vec![([0; 16], 7000).into(), old];
        assert_eq!(
            said(names.find_all(at(4), TIMEOUT, TIMEOUT)),
            [Ok((ServerId(1), old))],
            "the socket speaks IPv4"
        );
        *known.lock().unwrap() = vec![new];
        assert_eq!(said(names.tend(at(9), |_| false)), []);
        assert!(names.named[0].look_at.is_some(), "a server that is heard is where it was");
        assert_eq!(said(names.find_all(at(9), TIMEOUT, TIMEOUT)), [Ok((ServerId(1), new))]);
        *known.lock().unwrap() = vec![([0; 16], 7000).into()];
        let failed = said(names.find_all(at(11), TIMEOUT, TIMEOUT));
        assert_matches!(&failed[..], [Err(said)] if said.contains("no IPv4 address"), "{failed:?}");
    }

    #[test]
    fn a_look_up_that_hangs_holds_nobody_up() {
        let resolver = Resolver::new(|host, _| {
            if host == "hangs.example" {
                thread::sleep(TIMEOUT * 10);
            }
            Ok(vec![([10, 0, 0, 1], 1).into()])
        });
        let servers = ["hangs.example:1", "a.example:1"].map(|text| text.parse().unwrap());
        let mut names = Names::of((0..).map(ServerId).zip(&servers), &resolver, None);
        let mut found = names.find_all(LocalTime(0), TIMEOUT * 20, Duration::from_millis(100));
        while found.is_empty() {
            found = names.tend(LocalTime(0), |_| true);
        }
        assert_matches!(found[..], [Ok((ServerId(1), _))]);
    }
}
