//! A network namespace per server, joined by a bridge. Network faults are `nftables` rules on incoming traffic.

use std::error::Error;
use std::ffi::OsStr;
use std::io::Write;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::Value;

const PORT: u16 = 7000;
const SUBNET: &str = "10.0.0.0/24";

/// Where datagrams arrive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Place {
    /// At a server.
    Server(u8),
    /// At the clients, which share the network namespace of this program.
    Clients,
}

/// The address of a server.
pub(crate) fn address(server: u8) -> SocketAddr {
    ([10, 0, 0, server + 1], PORT).into()
}

/// The port of the server with this id, in a cluster of so many founders. A replacement shares its host with the server that it replaces.
pub(crate) fn port(id: u8, founders: u8) -> u16 {
    if id < founders { PORT } else { PORT + u16::from(id) }
}

/// Gives every server a namespace that a bridge joins to this program's own.
///
/// # Errors
/// If `ip` fails, for instance because the namespaces are there already.
pub(crate) fn build(servers: u8) -> Result<(), Box<dyn Error>> {
    let mut lines = "link set lo up\nlink add bridge type bridge\naddr add 10.0.0.254/24 dev bridge\n\
        link set bridge up\n"
        .to_owned();
    for server in 0..servers {
        let (name, ip) = (namespace(server), address(server).ip());
        run("ip", &["netns", "add", &name], "")?;
        lines += &format!("link add {name} type veth peer name eth0 netns {name}\n");
        lines += &format!("link set {name} master bridge up\n");
        let inside = format!("addr add {ip}/24 dev eth0\nlink set lo up\nlink set eth0 up\n");
        run("ip", &["-batch", "-"], &std::mem::take(&mut lines))?;
        ip_at(server, &inside)?;
    }
    Ok(())
}

/// A command that runs in a server's namespace.
pub(crate) fn command_at(server: u8, program: &Path) -> Command {
    let mut command = Command::new("ip");
    command.args(["netns", "exec", &namespace(server)]).arg(program);
    command
}

/// A network fault that lasts until it is removed. Concurrent rules at one place are cumulative.
#[derive(Debug)]
pub(crate) enum Rule {
    /// An `nftables` table.
    Table(Place, String),
    /// A queue on a server's network interface.
    Queue(u8),
    /// A queue on the bridge's port to a server, where no sender sees it.
    Router(u8),
    /// A second address of a server's host.
    Address(u8),
}

impl Rule {
    /// Drops matching packets that arrive at a place. `matches` is an `nftables` rule without its verdict.
    pub(crate) fn drop_at(place: Place, matches: &str) -> Result<Self, Box<dyn Error>> {
        Self::table(place, "input", &format!("iifname != \"lo\" {matches} counter drop"))
    }

    /// Duplicates a server's outgoing packets.
    pub(crate) fn double_from(server: u8) -> Result<Self, Box<dyn Error>> {
        Self::table(Place::Server(server), "postrouting", "oifname eth0 counter dup to ip daddr device eth0")
    }

    /// Delays a server's outgoing packets by up to a second, like a slow link. Packets that overflow the queue are lost.
    pub(crate) fn delay_from(server: u8) -> Result<Self, Box<dyn Error>> {
        let queue = "rate 200kbit burst 16kb latency 1s";
        run("tc", &tc(server, &format!("qdisc add dev eth0 root tbf {queue}")), "")?;
        Ok(Self::Queue(server))
    }

    /// Silently drops packets of more than 1,280 bytes that arrive at a place, like a tunnel without ICMP. It also counts those that
    /// come close, since a sender that copes loses none.
    pub(crate) fn small_mtu_at(place: Place) -> Result<Self, Box<dyn Error>> {
        let rules =
            "iifname != \"lo\" meta length > 1000 counter\n  iifname != \"lo\" meta length > 1280 drop";
        Self::table(place, "input", rules)
    }

    /// Limits a server's outgoing traffic. The queue is long, so it is the sender's socket buffer that fills.
    pub(crate) fn slow_from(server: u8, megabits: u32) -> Result<Self, Box<dyn Error>> {
        let queue = format!("rate {megabits}mbit burst 32kb limit 20mb");
        run("tc", &tc(server, &format!("qdisc add dev eth0 root tbf {queue}")), "")?;
        Ok(Self::Queue(server))
    }

    /// Limits all traffic to a server, and drops what would wait for longer than `queue_ms`.
    pub(crate) fn bottleneck_before(
        server: u8,
        megabits: u64,
        queue_ms: u64,
    ) -> Result<Self, Box<dyn Error>> {
        let queue = format!("rate {megabits}mbit burst 16kb latency {queue_ms}ms");
        run("tc", &["-batch", "-"], &format!("qdisc add dev {} root tbf {queue}\n", namespace(server)))?;
        Ok(Self::Router(server))
    }

    /// Gives a server's host a second address, which its route prefers as the source.
    pub(crate) fn second_address(server: u8) -> Result<Self, Box<dyn Error>> {
        let second = second_ip(server);
        ip_at(
            server,
            &format!("addr add {second}/24 dev eth0\nroute replace {SUBNET} dev eth0 src {second}\n"),
        )?;
        Ok(Self::Address(server))
    }

    fn table(place: Place, hook: &str, rule: &str) -> Result<Self, Box<dyn Error>> {
        static TABLES: AtomicU32 = AtomicU32::new(0);
        let table = format!("torture{}", TABLES.fetch_add(1, Ordering::Relaxed));
        let chain = format!("type filter hook {hook} priority 0\n  {rule}");
        nft(place, &["-f", "-"], &format!("table ip {table} {{\n chain strikes {{\n  {chain}\n }}\n}}\n"))?;
        Ok(Self::Table(place, table))
    }

    /// Removes the rule. Returns the number of datagrams that it affected.
    pub(crate) fn remove(self) -> Result<u64, Box<dyn Error>> {
        match self {
            Self::Table(place, table) => {
                let listed: Value =
                    serde_json::from_str(&nft(place, &["-j", "list", "table", "ip", &table], "")?)?;
                nft(place, &["delete", "table", "ip", &table], "")?;
                let objects = listed["nftables"].as_array().into_iter().flatten();
                let expressions = objects.filter_map(|object| object["rule"]["expr"].as_array()).flatten();
                Ok(expressions.filter_map(|expression| expression["counter"]["packets"].as_u64()).sum())
            }
            Self::Queue(server) => {
                let listed: Value =
                    serde_json::from_str(&run("tc", &tc(server, "-s -j qdisc show dev eth0"), "")?)?;
                run("tc", &tc(server, "qdisc del dev eth0 root"), "")?;
                Ok(listed[0]["overlimits"].as_u64().unwrap_or(0))
            }
            Self::Router(server) => {
                let port = namespace(server);
                let listed: Value =
                    serde_json::from_str(&run("tc", &["-s", "-j", "qdisc", "show", "dev", &port], "")?)?;
                run("tc", &["qdisc", "del", "dev", &port, "root"], "")?;
                Ok(listed[0]["packets"].as_u64().unwrap_or(0))
            }
            Self::Address(server) => {
                let (first, second) = (address(server).ip(), second_ip(server));
                ip_at(
                    server,
                    &format!("route replace {SUBNET} dev eth0 src {first}\naddr del {second}/24 dev eth0\n"),
                )?;
                Ok(0)
            }
        }
    }
}

fn second_ip(server: u8) -> String {
    format!("10.0.0.{}", server + 101)
}

fn ip_at(server: u8, lines: &str) -> Result<(), Box<dyn Error>> {
    run("ip", &["-netns", &namespace(server), "-batch", "-"], lines).map(drop)
}

/// The arguments of `tc` for the network of a server.
fn tc(server: u8, words: &str) -> Vec<String> {
    ["-n".into(), namespace(server)].into_iter().chain(words.split(' ').map(Into::into)).collect()
}

fn nft(place: Place, arguments: &[&str], input: &str) -> Result<String, Box<dyn Error>> {
    match place {
        Place::Clients => run("nft", arguments, input),
        Place::Server(server) => {
            run("ip", &[&["netns", "exec", &namespace(server), "nft"], arguments].concat(), input)
        }
    }
}

fn namespace(server: u8) -> String {
    format!("server{server}")
}

/// Runs a program that must succeed, and returns its output.
pub(crate) fn run(
    program: &str,
    arguments: &[impl AsRef<OsStr>],
    input: &str,
) -> Result<String, Box<dyn Error>> {
    let mut child = Command::new(program)
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .map_err(|error| format!("{program}: {error}"))?;
    child.stdin.take().ok_or("it has an input")?.write_all(input.as_bytes())?;
    let output = child.wait_with_output()?;
    if !output.status.success() {
        let arguments: Vec<_> =
            arguments.iter().map(|argument| argument.as_ref().to_string_lossy()).collect();
        return Err(format!("{program} {}: {}", arguments.join(" "), output.status).into());
    }
    Ok(String::from_utf8(output.stdout)?)
}
