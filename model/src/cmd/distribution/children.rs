//! `--processes`: starts the other processes on this machine, with the command line of this one.
//!
//! Each listens on a loopback port that the system chooses, and prints its address. It is then given all addresses on its standard input,
//! which stays open while the parent wants it.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use model::exit::Exit;
use model_distributed::Hosts;

/// Children end by themselves when the search does. One that has not after this time is killed.
const EXIT_MAX: Duration = Duration::from_secs(2);
const POLL: Duration = Duration::from_millis(2);

/// The processes that this one has started. None outlives it.
#[derive(Default)]
pub(super) struct Children(Vec<Child>);

impl Children {
    /// Starts all but the first of so many processes. Returns them all, and the listener of the first, which is this one.
    pub(super) fn start(&mut self, processes: usize) -> io::Result<(Hosts, TcpListener)> {
        let (listener, program) = (listen()?, std::env::current_exe()?);
        for number in 1..processes {
            // The option goes right after the subcommand: at the end it could follow a `--`.
            let mut arguments = std::env::args_os().skip(1);
            let mut command = Command::new(&program);
            command.args(arguments.next()).arg(format!("--child={number}")).args(arguments);
            self.0.push(command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?);
        }
        let mut addresses = vec![listener.local_addr()?];
        for (number, child) in (1..).zip(&mut self.0) {
            let address = read_addresses(BufReader::new(child.stdout.take().expect("it is piped")))?.pop();
            addresses.push(address.ok_or_else(|| {
                io::Error::other(format!("process {number} exited right after it started"))
            })?);
        }
        let line = addresses.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(" ");
        for child in &mut self.0 {
            writeln!(child.stdin.as_mut().expect("it is piped"), "{line}")?;
        }
        Ok((Hosts::at(addresses), listener))
    }
}

impl Drop for Children {
    fn drop(&mut self) {
        self.0.iter_mut().for_each(|child| drop(child.stdin.take()));
        let deadline = Instant::now() + EXIT_MAX;
        for child in &mut self.0 {
            while matches!(child.try_wait(), Ok(None)) && Instant::now() < deadline {
                std::thread::sleep(POLL);
            }
            _ = child.kill().and_then(|()| child.wait());
        }
    }
}

/// The child's side of [`Children::start`]. `None` if the parent has given up.
pub(super) fn join(number: usize) -> io::Result<Option<(Hosts, TcpListener)>> {
    let listener = listen()?;
    writeln!(io::stdout(), "{}", listener.local_addr()?)?;
    let addresses = read_addresses(io::stdin().lock())?;
    // A parent that was killed cannot end a child that waits for its disk.
    std::thread::Builder::new().spawn(|| {
        _ = io::copy(&mut io::stdin(), &mut io::sink());
        std::thread::sleep(EXIT_MAX);
        std::process::exit(Exit::Incomplete as i32)
    })?;
    Ok((number < addresses.len()).then(|| (Hosts::at(addresses), listener)))
}

fn listen() -> io::Result<TcpListener> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
}

fn read_addresses(mut from: impl BufRead) -> io::Result<Vec<SocketAddr>> {
    let mut line = String::new();
    from.read_line(&mut line)?;
    line.split_whitespace().map(|address| address.parse().map_err(io::Error::other)).collect()
}
