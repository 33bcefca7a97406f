// Every public item of `leasehold_transport` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use leasehold_transport::{ClientKeys, Counters, Credentials, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX, DropReason, Entropy,
    KeyFileError, MESSAGE_BYTES_MAX, Network, NotAKey, Origin, Peer, PrivateKey, PublicKey, Received, Refusal, RekeyPolicy, Role, Secret, Sender,
    Socket, Udp, Waker};
use leasehold_transport::datagram::{DATAGRAM_BYTES_MIN, NumbersKey, Packer, TooLong, Undecodable, Unpacker};
use std::net::{SocketAddr};
use std::path::{Path, PathBuf};
use std::time::{Duration};

fn paths() {
}

fn items() {
    { fn f(a: ClientKeys) {
        let _: String = a.name;
        let _: Vec<PublicKey> = a.key;
        let _: Role = a.role;
    } }
    { fn f(a: Credentials) {
        let _: PrivateKey = a.key;
        let _: Vec<Secret> = a.secrets;
        let _: Vec<(Option<SocketAddr>, Vec<PublicKey>)> = a.servers;
        let _: Vec<ClientKeys> = a.clients;
    } }
    { fn f(a: DropReason) {
        match a {
            DropReason::TooShort => {}
            DropReason::TooLong => {}
            DropReason::Magic => {}
            DropReason::Version => {}
            DropReason::Checksum => {}
            DropReason::Cluster => {}
            DropReason::Sender => {}
            DropReason::Frame => {}
            DropReason::Piece => {}
            DropReason::NotAuthentic => {}
            DropReason::NoSession => {}
            DropReason::Repeated => {}
            _ => {}
        }
    } }
    { fn f(a: KeyFileError) {
        match a {
            KeyFileError::Read { what, path, source, .. } => { let _: &'static str = what; let _: PathBuf = path; let _: std::io::Error = source; }
            KeyFileError::Exposed { what, path, mode, .. } => { let _: &'static str = what; let _: PathBuf = path; let _: u32 = mode; }
            KeyFileError::Content { path, source, .. } => { let _: PathBuf = path; let _: NotAKey = source; }
            KeyFileError::Write { path, source, .. } => { let _: PathBuf = path; let _: std::io::Error = source; }
            _ => {}
        }
    } }
    { struct Own<Inner>(Inner);
      impl<Inner: Network> Network for Own<Inner> {
        fn now(self: &Self) -> Duration { loop {} }
        fn wait(self: &mut Self, _: Option<Duration>) -> std::io::Result<()> { loop {} }
        fn receive(self: &mut Self, _: &mut [u8]) -> std::io::Result<Option<(usize, SocketAddr)>> { loop {} }
        fn send(self: &mut Self, _: SocketAddr, _: &[u8]) -> bool { loop {} }
        fn overflowed(self: &Self) -> u64 { loop {} }
    } }
    { fn f(a: Origin) {
        let _: u64 = a.cluster;
        let _: Sender = a.sender;
        let _: u64 = a.generation;
    } }
    { fn f(a: Peer) {
        match a {
            Peer::Anybody => {}
            Peer::Server { id, generation, .. } => { let _: u8 = id; let _: u64 = generation; }
            Peer::Client(v0) => { let _: Role = v0; }
            _ => {}
        }
    } }
    { fn f(a: Refusal) {
        match a {
            Refusal::UnknownKey => {}
            Refusal::NotItsKey => {}
            Refusal::OtherServerKey => {}
            Refusal::Unproved => {}
            _ => {}
        }
    } }
    { fn f(a: RekeyPolicy) {
        let _: u64 = a.datagrams;
        let _: Duration = a.renew_after;
        let _: Duration = a.reject_after;
        let _: Duration = a.grace;
    } }
    { fn f(a: Role) {
        match a {
            Role::ReadOnly => {}
            Role::ReadWrite => {}
            Role::Operator => {}
            _ => {}
        }
    } }
    { fn f(a: Sender) {
        match a {
            Sender::Server(v0) => { let _: u8 = v0; }
            Sender::Client(v0) => { let _: u64 = v0; }
            _ => {}
        }
    } }
    { fn f(a: TooLong) {
        let _: u16 = a.channel;
        let _: usize = a.bytes;
    } }
}
