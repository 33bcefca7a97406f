//! Connects each process with each other, and makes sure that they mean the same search.
//!
//! timely's own way retries for ever, prints to standard output, and believes whoever connects. Here a process calls those with lower
//! numbers and is called by those with higher ones, until a deadline. Both ends of a connection first say who they are.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::connection::{Connection, Connections};
use crate::error::Error;
use crate::hosts::Hosts;
use crate::identity::Identity;

const MAGIC: &[u8] = b"leasehold model search 1\n";
const HELLO_BYTES_MAX: u32 = 1 << 20;

/// The time for one attempt to connect, and for the other end's hello.
const ATTEMPT_MAX: Duration = Duration::from_secs(5);
const RETRY: Duration = Duration::from_millis(100);
const POLL: Duration = Duration::from_millis(2);

/// After a refusal the process stays for so long, so that those which are just starting learn of it too.
const LINGER: Duration = Duration::from_secs(2);

#[derive(Serialize, Deserialize)]
struct Hello {
    process: usize,
    identity: Identity,
}

enum Event {
    /// Somebody said hello: the process that was called, or a caller.
    Met { called: Option<usize>, hello: Hello, stream: TcpStream },
    /// An attempt to call this process failed.
    Unanswered(usize, io::Error),
}

/// One process's part in connecting all.
pub(crate) struct Mesh<'a> {
    pub(crate) hosts: &'a Hosts,
    pub(crate) me: usize,
    pub(crate) identity: Identity,
    pub(crate) timeout: Duration,
    pub(crate) stop: &'a AtomicBool,
}

impl Mesh<'_> {
    /// A connection to each process but this one, by their numbers.
    pub(crate) fn connect(
        &self,
        listener: &TcpListener,
        connections: &Arc<Connections>,
    ) -> Result<Vec<Option<Connection>>, Error> {
        let failed = |error| {
            Error::refused(format!("{} cannot make connections: {error}", self.hosts.describe(self.me)))
        };
        let (hello, (events, heard)) = (self.hello(), mpsc::channel());
        listener.set_nonblocking(true).map_err(failed)?;
        for process in 0..self.me {
            let (addresses, hello, events) =
                (self.hosts.addresses(process).to_vec(), Arc::clone(&hello), events.clone());
            thread::Builder::new()
                .spawn(move || call(process, &addresses, &hello, &events))
                .map_err(failed)?;
        }
        let mut met: Vec<_> = (0..self.hosts.count()).map(|_| None).collect();
        let mut missing: Vec<_> = (0..met.len()).filter(|&it| it != self.me).map(|it| (it, None)).collect();
        let (mut refusal, mut deadline) = (None, Instant::now() + self.timeout);
        while !missing.is_empty() && Instant::now() < deadline {
            if self.stop.load(Ordering::Relaxed) {
                return Err(Error::interrupted("while waiting for the other processes"));
            }
            while let Ok((stream, _)) = listener.accept() {
                let (hello, events) = (Arc::clone(&hello), events.clone());
                // Whoever does not say hello is not one of us, and must not keep those waiting who are.
                _ = thread::Builder::new()
                    .spawn(move || greet(stream, None, &hello).map(|met| events.send(met).is_ok()));
            }
            match heard.recv_timeout(POLL) {
                Ok(Event::Met { called, hello, stream }) => {
                    let process = called.unwrap_or(hello.process);
                    let is_awaited = missing.iter().any(|&(it, _)| it == process);
                    missing.retain(|&(it, _)| it != process);
                    match self.objection(called, &hello, is_awaited) {
                        None => {
                            met[process] =
                                Some(connections.add(self.hosts.describe(process), stream).map_err(failed)?);
                        }
                        Some(objection) => {
                            refusal.get_or_insert(objection);
                            deadline = deadline.min(Instant::now() + LINGER);
                        }
                    }
                }
                Ok(Event::Unanswered(process, error)) => {
                    if let Some((_, why)) = missing.iter_mut().find(|(it, _)| *it == process) {
                        *why = Some(error);
                    }
                }
                Err(_) => {}
            }
        }
        match refusal {
            Some(refusal) => Err(Error::refused(refusal)),
            None if missing.is_empty() => Ok(met),
            None => Err(self.unanswered(&missing, listener.local_addr().map_err(failed)?)),
        }
    }

    fn hello(&self) -> Arc<[u8]> {
        let hello = Hello { process: self.me, identity: self.identity.clone() };
        let hello = postcard::to_vec(&hello).expect("it is numbers and strings");
        let length = u32::try_from(hello.len()).expect("it is short");
        [MAGIC, &length.to_le_bytes(), &hello].concat().into()
    }

    /// Why the sender of a hello cannot take part.
    fn objection(&self, called: Option<usize>, hello: &Hello, is_awaited: bool) -> Option<String> {
        let process = called.unwrap_or(hello.process);
        let who = if process < self.hosts.count() {
            self.hosts.describe(process)
        } else {
            format!("process {process}")
        };
        if let Some(difference) = self.identity.difference(&hello.identity) {
            return Some(format!(
                "{who} has {difference}. Start the same program with the same options on every machine"
            ));
        }
        let what = match called {
            Some(called) if called != hello.process => {
                format!("{who} says that it is process {}", hello.process)
            }
            _ if !is_awaited => format!("two processes have the number {process}"),
            _ => return None,
        };
        Some(format!("{what}. Give every machine the same list of hosts, and each its own --process"))
    }

    fn unanswered(&self, missing: &[(usize, Option<io::Error>)], bound: SocketAddr) -> Error {
        let name = self.hosts.name(self.me);
        // Debian gives a machine's own name the address 127.0.1.1.
        let hint = if bound.ip().is_loopback() && name.parse::<SocketAddr>().is_err() {
            format!(
                ", which no other machine can reach: that is what {name} means here (see /etc/hosts), so list it by its address"
            )
        } else {
            String::new()
        };
        let each = missing.iter().map(|(process, why)| {
            self.hosts.describe(*process) + &why.as_ref().map_or_else(String::new, |why| format!(" [{why}]"))
        });
        Error::refused(format!(
            "no answer within {} s from {}. Start every process within that time, or raise --connect-timeout; \
             each must be able to reach the others' ports. This process listens on {bound}{hint}",
            self.timeout.as_secs_f64(),
            each.collect::<Vec<_>>().join(", ")
        ))
    }
}

/// Calls a process until it answers, or nobody waits for that any more.
fn call(process: usize, addresses: &[SocketAddr], hello: &[u8], events: &Sender<Event>) {
    for address in addresses.iter().cycle() {
        let met = TcpStream::connect_timeout(address, ATTEMPT_MAX).and_then(|stream| {
            // A call to a free port of this machine can be given that very port, and then answers itself.
            if stream.local_addr()? == *address {
                return Err(io::ErrorKind::ConnectionRefused.into());
            }
            greet(stream, Some(process), hello)
        });
        let is_over = met.is_ok();
        if events.send(met.unwrap_or_else(|error| Event::Unanswered(process, error))).is_err() || is_over {
            return;
        }
        thread::sleep(RETRY);
    }
}

/// Exchanges hellos. The caller speaks first, so that a stranger is told nothing.
fn greet(mut stream: TcpStream, called: Option<usize>, ours: &[u8]) -> io::Result<Event> {
    stream.set_nonblocking(false)?;
    stream.set_read_timeout(Some(ATTEMPT_MAX))?;
    stream.set_write_timeout(Some(ATTEMPT_MAX))?;
    if called.is_some() {
        stream.write_all(ours)?;
    }
    let hello = read_hello(&mut stream)
        .ok_or_else(|| io::Error::other("the program at that address does not answer like `model check`"))?;
    if called.is_none() {
        stream.write_all(ours)?;
    }
    Ok(Event::Met { called, hello, stream })
}

fn read_hello(stream: &mut TcpStream) -> Option<Hello> {
    let (mut magic, mut length) = ([0; MAGIC.len()], [0; 4]);
    stream.read_exact(&mut magic).ok().filter(|()| magic == MAGIC)?;
    stream.read_exact(&mut length).ok()?;
    let length = Some(u32::from_le_bytes(length)).filter(|&length| length <= HELLO_BYTES_MAX)?;
    let mut hello = vec![0; length as usize];
    stream.read_exact(&mut hello).ok()?;
    postcard::from_bytes(&hello).ok()
}
