//! The list of processes: one address for each.

use std::net::{SocketAddr, TcpListener, ToSocketAddrs};

use crate::error::{Error, ErrorKind};

/// Where each process listens, by its number.
#[derive(Clone, Debug)]
pub struct Hosts(Vec<Host>);

#[derive(Clone, Debug)]
struct Host {
    /// As the user wrote it.
    name: String,
    /// At least one. A name may have several.
    addresses: Vec<SocketAddr>,
}

impl Hosts {
    /// Reads a text with one `HOST:PORT` in each line. Empty lines, and what follows a `#`, are left out.
    ///
    /// # Errors
    /// If a line is not the address of one process, or there is none.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut hosts: Vec<Host> = Vec::new();
        for (number, line) in (1..).zip(text.lines()) {
            let name = line.split('#').next().unwrap_or_default().trim();
            if name.is_empty() {
                continue;
            }
            let host = Host::named(name).map_err(|what| format!("line {number}: '{name}' {what}"))?;
            let shares =
                |known: &Host| known.addresses.iter().any(|address| host.addresses.contains(address));
            if let Some(process) = hosts.iter().position(shares) {
                return Err(format!(
                    "line {number}: '{name}' is the address of process {process} already; give each a port of its own"
                ));
            }
            hosts.push(host);
        }
        if hosts.is_empty() {
            return Err("it lists no process; write one HOST:PORT in each line".into());
        }
        Ok(Self(hosts))
    }

    /// The processes at these addresses.
    pub fn at(addresses: impl IntoIterator<Item = SocketAddr>) -> Self {
        Self(
            addresses
                .into_iter()
                .map(|address| Host { name: address.to_string(), addresses: vec![address] })
                .collect(),
        )
    }

    /// How many processes there are.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// The address of a process, as it was written.
    pub fn name(&self, process: usize) -> &str {
        &self.0[process].name
    }

    /// Listens on the address of a process, and on no other.
    ///
    /// # Errors
    /// If there is no such process, or its address is taken or not one of this machine.
    pub fn listen(&self, process: usize) -> Result<TcpListener, Error> {
        let Some(host) = self.0.get(process) else {
            let last = self.count().saturating_sub(1);
            let message = format!("there is no process {process}: the hosts are numbered from 0 to {last}");
            return Err(Error::new(ErrorKind::Usage, message));
        };
        TcpListener::bind(&host.addresses[..]).map_err(|error| {
            Error::refused(format!(
                "process {process} cannot listen on {}: {error}; its line must have an address of this machine, and a free port",
                host.name
            ))
        })
    }

    pub(crate) fn addresses(&self, process: usize) -> &[SocketAddr] {
        &self.0[process].addresses
    }

    /// What messages call a process.
    pub(crate) fn describe(&self, process: usize) -> String {
        format!("process {process} ({})", self.name(process))
    }
}

impl Host {
    fn named(name: &str) -> Result<Self, String> {
        let has_port =
            name.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok_and(|port| port > 0));
        if !has_port || name.contains(char::is_whitespace) {
            return Err("is not one HOST:PORT, such as 10.0.0.5:7300".into());
        }
        let addresses: Vec<_> =
            name.to_socket_addrs().map_err(|error| format!("cannot be resolved: {error}"))?.collect();
        if addresses.is_empty()
            || addresses.iter().any(|address| address.ip().to_canonical().is_unspecified())
        {
            return Err(
                "would listen on every network; name the address by which the others reach that machine"
                    .into(),
            );
        }
        Ok(Self { name: name.into(), addresses })
    }
}
