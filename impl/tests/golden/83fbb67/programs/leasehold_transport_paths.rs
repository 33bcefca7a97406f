// Every public item of `leasehold_transport` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use leasehold_transport::{BOOT_CLOCK, ClientKeys, Counters, Credentials, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX,
    DropReason, Entropy, KeyFileError, MESSAGE_BYTES_MAX, Network, NotAKey, Origin, Peer, PrivateKey, PublicKey, Received, Refusal, RekeyPolicy, Role,
    Secret, Sender, Socket, Udp, Waker};
use leasehold_transport::datagram::{DATAGRAM_BYTES_MIN, NumbersKey, Packer, TooLong, Undecodable, Unpacker};
use leasehold_transport::secure::{OVERHEAD, Secure};
use serde::{Deserialize, Deserializer, Serialize};
use serde::de::{DeserializeOwned};
use std::fmt::{Debug, Display};
use std::hash::{Hash};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::str::{FromStr};
use std::time::{Duration};

fn paths() {
    { use leasehold_transport::{BOOT_CLOCK, ClientKeys, Counters, Credentials, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX,
        DropReason, Entropy, KeyFileError, MESSAGE_BYTES_MAX, Network, NotAKey, Origin, Peer, PrivateKey, PublicKey, Received, Refusal, RekeyPolicy,
        Role, Secret, Sender, Socket, Udp, Waker, datagram, decode, one_or_more, secure}; }
    { use leasehold_transport::datagram::{Counters, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX, DATAGRAM_BYTES_MIN, DropReason,
        MESSAGE_BYTES_MAX, NumbersKey, Origin, Packer, Peer, Received, Role, Sender, TooLong, Undecodable, Unpacker, decode}; }
    { use leasehold_transport::secure::{ClientKeys, Credentials, Entropy, KeyFileError, NotAKey, OVERHEAD, PrivateKey, PublicKey, Refusal, RekeyPolicy,
        Secret, Secure, one_or_more}; }
}

fn items() {
    let _: _ = BOOT_CLOCK;
    { fn f(a: ClientKeys) {
        let ClientKeys { name: _, key: _, role: _ } = a;
        let _: String = a.name;
        let _: Vec<PublicKey> = a.key;
        let _: Role = a.role;
    } }
    { fn f(a: ClientKeys) -> impl Send + Sync + Clone + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: ClientKeys) -> impl Deserialize<'de> { a } }
    { fn f(a: Counters) {
        let _: u64 = a.received;
        let _: u64 = a.sent;
        let _: u64 = a.unsent;
        let _: u64 = a.bytes_sent;
        let _: u64 = a.messages_sent;
        let _: u64 = a.messages_too_long;
    } }
    { fn f(a: &Counters, b: DropReason) { let _: u64 = <Counters>::dropped(a, b); } }
    { fn f(a: &Counters) { let _: u64 = <Counters>::dropped_total(a); } }
    { fn f(a: &mut Counters, b: DropReason) { let _: () = <Counters>::count_drop(a, b); } }
    { fn f(a: Counters) -> impl Send + Sync + Clone + Copy + Default + PartialEq + Eq + Debug { a } }
    { fn f(a: Credentials) {
        let Credentials { key: _, secrets: _, servers: _, clients: _ } = a;
        let _: PrivateKey = a.key;
        let _: Vec<Secret> = a.secrets;
        let _: Vec<(Option<SocketAddr>, Vec<PublicKey>)> = a.servers;
        let _: Vec<ClientKeys> = a.clients;
    } }
    { fn f(a: Credentials) -> impl Send + Sync + Clone + Debug { a } }
    let _: usize = DATAGRAM_BYTES_DEFAULT;
    let _: usize = DATAGRAM_BYTES_LOOPBACK;
    let _: usize = DATAGRAM_BYTES_MAX;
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
        }
    } }
    { fn f() { let _: [DropReason; 12] = <DropReason>::ALL; } }
    { fn f(a: DropReason) { let _: bool = <DropReason>::is_harmless(a); } }
    { fn f(a: DropReason) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug + Display { a } }
    { fn f() { let _: Entropy = <Entropy>::system(); } }
    { fn f(a: u64) { let _: Entropy = <Entropy>::seeded(a); } }
    { fn f(a: Entropy) -> impl Send + Sync + Debug { a } }
    { fn f(a: KeyFileError) {
        match a {
            KeyFileError::Read { what, path, source } => { let _: &'static str = what; let _: PathBuf = path; let _: std::io::Error = source; }
            KeyFileError::Exposed { what, path, mode } => { let _: &'static str = what; let _: PathBuf = path; let _: u32 = mode; }
            KeyFileError::Content { path, source } => { let _: PathBuf = path; let _: NotAKey = source; }
            KeyFileError::Write { path, source } => { let _: PathBuf = path; let _: std::io::Error = source; }
        }
    } }
    { fn f(a: KeyFileError) -> impl Send + Sync + Debug + std::error::Error + Display { a } }
    let _: usize = MESSAGE_BYTES_MAX;
    { struct Own<Inner>(Inner);
      impl<Inner: Network> Network for Own<Inner> {
        fn now(self: &Self) -> Duration { loop {} }
        fn wait(self: &mut Self, _: Option<Duration>) -> std::io::Result<()> { loop {} }
        fn receive(self: &mut Self, _: &mut [u8]) -> std::io::Result<Option<(usize, SocketAddr)>> { loop {} }
        fn send(self: &mut Self, _: SocketAddr, _: &[u8]) -> bool { loop {} }
        fn arrived_at(self: &Self) -> Option<IpAddr> { loop {} }
        fn send_from(self: &mut Self, _: Option<IpAddr>, _: SocketAddr, _: &[u8]) -> bool { loop {} }
        fn allow_offload(self: &mut Self, _: bool) -> bool { loop {} }
        fn allow_fragments(self: &mut Self, _: bool) { loop {} }
        fn take_send_error(self: &mut Self) -> Option<(SocketAddr, std::io::Error)> { loop {} }
        fn waiting(self: &Self, _: SocketAddr) -> usize { loop {} }
        fn dropped_after_waiting(self: &Self) -> u64 { loop {} }
        fn overflowed(self: &Self) -> u64 { loop {} }
    } }
    { fn f(a: NotAKey) -> impl Send + Sync + Clone + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Origin) {
        let Origin { cluster: _, sender: _, generation: _ } = a;
        let _: u64 = a.cluster;
        let _: Sender = a.sender;
        let _: u64 = a.generation;
    } }
    { fn f(a: Origin) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: Peer) {
        match a {
            Peer::Anybody => {}
            Peer::Server { id, generation } => { let _: u8 = id; let _: u64 = generation; }
            Peer::Client(v0) => { let _: Role = v0; }
        }
    } }
    { fn f(a: Peer, b: Sender, c: u64) { let _: bool = <Peer>::may_be(a, b, c); } }
    { fn f(a: Peer) { let _: bool = <Peer>::may_write(a); } }
    { fn f(a: Peer) { let _: bool = <Peer>::may_operate(a); } }
    { fn f(a: Peer) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f(a: &mut Entropy) { let _: PrivateKey = <PrivateKey>::generate(a); } }
    { fn f(a: &PrivateKey) { let _: PublicKey = <PrivateKey>::public(a); } }
    { fn f(a: &Path) { let _: Result<PrivateKey, KeyFileError> = <PrivateKey>::load(a); } }
    { fn f(a: &PrivateKey, b: &Path) { let _: Result<(), KeyFileError> = <PrivateKey>::save(a, b); } }
    { fn f(a: PrivateKey) -> impl Send + Sync + Clone + PartialEq + Eq + FromStr + Debug { a } }
    { fn f(a: &PublicKey) { let _: u64 = <PublicKey>::id(a); } }
    { fn f(a: PublicKey) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + Hash + FromStr + Display + Debug + Serialize { a } }
    { fn f<'de>(a: PublicKey) -> impl Deserialize<'de> { a } }
    { fn f(a: Received) {
        let _: SocketAddr = a.from;
        let _: Peer = a.peer;
        let _: Sender = a.sender;
        let _: u64 = a.generation;
    } }
    { fn f(a: &Received) { let _: _ = <Received>::messages(a); } }
    { fn f(a: Received) -> impl Send + Sync + Debug + Default + From<Vec<u8>> { a } }
    { fn f(a: Refusal) {
        match a {
            Refusal::UnknownKey => {}
            Refusal::NotItsKey => {}
            Refusal::OtherServerKey => {}
            Refusal::Unproved => {}
        }
    } }
    { fn f(a: Refusal) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: RekeyPolicy) {
        let RekeyPolicy { datagrams: _, renew_after: _, reject_after: _, grace: _ } = a;
        let _: u64 = a.datagrams;
        let _: Duration = a.renew_after;
        let _: Duration = a.reject_after;
        let _: Duration = a.grace;
    } }
    { fn f(a: RekeyPolicy) -> impl Send + Sync + Clone + Copy + Debug + Default { a } }
    { fn f(a: Role) {
        match a {
            Role::ReadOnly => {}
            Role::ReadWrite => {}
            Role::Operator => {}
        }
    } }
    { fn f(a: Role) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug { a } }
    { fn f<'de>(a: Role) -> impl Deserialize<'de> { a } }
    { fn f(a: &mut Entropy) { let _: Secret = <Secret>::generate(a); } }
    { fn f(a: &Path) { let _: Result<Secret, KeyFileError> = <Secret>::load(a); } }
    { fn f(a: &Secret, b: &Path) { let _: Result<(), KeyFileError> = <Secret>::save(a, b); } }
    { fn f(a: Secret) -> impl Send + Sync + Clone + PartialEq + Eq + FromStr + Debug { a } }
    { fn f(a: Sender) {
        match a {
            Sender::Server(v0) => { let _: u8 = v0; }
            Sender::Client(v0) => { let _: u64 = v0; }
        }
    } }
    { fn f(a: Sender) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Hash + Debug { a } }
    { fn f(a: SocketAddr, b: Origin, c: usize, d: Option<Credentials>) { let _: std::io::Result<Socket> = <Socket>::bind(a, b, c, d); } }
    { fn f(a: &Socket) { let _: std::io::Result<SocketAddr> = <Socket>::address(a); } }
    { fn f(a: &Socket) { let _: Waker = <Socket>::waker(a); } }
    { fn f<N: Network>(a: N, b: Origin, c: usize, d: Option<Credentials>, e: Entropy) { let _: Socket<N> = <Socket<N>>::over(a, b, c, d, e); } }
    { fn f<N: Network>(a: Socket<N>, b: RekeyPolicy) { let _: Socket<N> = <Socket<N>>::with_policy(a, b); } }
    { fn f<N: Network>(a: &mut Socket<N>, b: SocketAddr, c: u16, d: &impl Serialize) { let _: () = <Socket<N>>::send(a, b, c, d); } }
    { fn f<N: Network>(a: &mut Socket<N>) { let _: () = <Socket<N>>::flush(a); } }
    { fn f<N: Network>(a: &Socket<N>, b: SocketAddr) { let _: usize = <Socket<N>>::waiting(a, b); } }
    { fn f<N: Network>(a: &Socket<N>) { let _: Duration = <Socket<N>>::now(a); } }
    { fn f<N: Network>(a: &mut Socket<N>, b: Option<Duration>) { let _: std::io::Result<()> = <Socket<N>>::wait(a, b); } }
    { fn f<N: Network>(a: &mut Socket<N>, b: &mut Received) { let _: std::io::Result<bool> = <Socket<N>>::receive(a, b); } }
    { fn f<N: Network>(a: &mut Socket<N>, b: u8, c: Vec<PublicKey>) { let _: () = <Socket<N>>::set_keys(a, b, c); } }
    { fn f<N: Network>(a: &mut Socket<N>, b: u8, c: SocketAddr) { let _: () = <Socket<N>>::set_address(a, b, c); } }
    { fn f<N: Network>(a: &Socket<N>) { let _: Counters = <Socket<N>>::counters(a); } }
    { fn f<N: Network>(a: &Socket<N>) { let _: u64 = <Socket<N>>::overflowed(a); } }
    { fn f<N: Network>(a: &Socket<N>) { let _: Option<Refusal> = <Socket<N>>::refusal(a); } }
    { fn f<N: Network>(a: &mut Socket<N>) { let _: Option<String> = <Socket<N>>::take_warning(a); } }
    { fn f<N>(a: Socket<N>) -> impl Send where N: Send { a } }
    { fn f<N>(a: Socket<N>) -> impl Sync where N: Sync { a } }
    { fn f<N: Debug>(a: Socket<N>) -> impl Debug { a } }
    { fn f(a: SocketAddr) { let _: std::io::Result<Udp> = <Udp>::bind(a); } }
    { fn f(a: Udp) { let _: Udp = <Udp>::without_offload(a); } }
    { fn f() { let _: std::io::Result<usize> = <Udp>::receive_buffer_bytes(); } }
    { fn f(a: &Udp) { let _: std::io::Result<SocketAddr> = <Udp>::address(a); } }
    { fn f(a: &Udp) { let _: Waker = <Udp>::waker(a); } }
    { fn f(a: Udp) -> impl Send + Sync + Debug + Network { a } }
    { fn f(a: &Waker) { let _: () = <Waker>::wake(a); } }
    { fn f(a: Waker) -> impl Send + Sync + Clone + Debug { a } }
    let _: usize = DATAGRAM_BYTES_MIN;
    { fn f() { let _: NumbersKey = <NumbersKey>::random(); } }
    { fn f(a: [u64; 2]) { let _: NumbersKey = <NumbersKey>::fixed(a); } }
    { fn f(a: NumbersKey) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f(a: Origin, b: usize) { let _: Packer = <Packer>::new(a, b); } }
    { fn f(a: Packer, b: NumbersKey) { let _: Packer = <Packer>::with_key(a, b); } }
    { fn f<T: Serialize>(a: &mut Packer, b: u16, c: &T, d: impl FnMut(&[u8])) { let _: Result<(), TooLong> = <Packer>::push::<T>(a, b, c, d); } }
    { fn f(a: &mut Packer, b: u16, c: &[u8], d: impl FnMut(&[u8])) { let _: Result<(), TooLong> = <Packer>::push_bytes(a, b, c, d); } }
    { fn f(a: &mut Packer, b: impl FnMut(&[u8])) { let _: () = <Packer>::flush(a, b); } }
    { fn f(a: Packer) -> impl Send + Sync + Debug { a } }
    { fn f(a: TooLong) {
        let TooLong { channel: _, bytes: _ } = a;
        let _: u16 = a.channel;
        let _: usize = a.bytes;
    } }
    { fn f(a: TooLong) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: Undecodable) {
        let _: Undecodable = Undecodable;
    } }
    { fn f(a: Undecodable) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + std::error::Error + Display { a } }
    { fn f(a: u64) { let _: Unpacker = <Unpacker>::new(a); } }
    { fn f(a: &mut Unpacker, b: &[u8]) { let _: Result<&Received, DropReason> = <Unpacker>::receive(a, b); } }
    { fn f(a: &mut Unpacker, b: &mut Received) { let _: Result<(), DropReason> = <Unpacker>::take_apart(a, b); } }
    { fn f(a: &Unpacker) { let _: &Counters = <Unpacker>::counters(a); } }
    { fn f(a: Unpacker) -> impl Send + Sync + Debug { a } }
    { fn f<T: DeserializeOwned>(a: &[u8]) { let _: Result<T, Undecodable> = leasehold_transport::decode::<T>(a); } }
    { fn f<'de, D, T>(a: D) where D: Deserializer<'de>, T: DeserializeOwned { let _: Result<Vec<T>, D::Error> = leasehold_transport::one_or_more::<D, T>(a); } }
    let _: usize = OVERHEAD;
    { fn f<N: Network>(a: N, b: Entropy, c: Origin, d: Credentials) { let _: Secure<N> = <Secure<N>>::new(a, b, c, d); } }
    { fn f<N: Network>(a: Secure<N>, b: RekeyPolicy) { let _: Secure<N> = <Secure<N>>::with_policy(a, b); } }
    { fn f<N: Network>(a: &Secure<N>) { let _: Option<Refusal> = <Secure<N>>::refusal(a); } }
    { fn f<N: Network>(a: &mut Secure<N>, b: &mut [u8]) { let _: std::io::Result<Option<(usize, SocketAddr, Peer)>> = <Secure<N>>::receive(a, b); } }
    { fn f<N: Network>(a: &mut Secure<N>, b: SocketAddr, c: &[u8]) { let _: bool = <Secure<N>>::send(a, b, c); } }
    { fn f<N: Network>(a: &mut Secure<N>, b: u8, c: Vec<PublicKey>) { let _: () = <Secure<N>>::set_keys(a, b, c); } }
    { fn f<N: Network>(a: &mut Secure<N>, b: u8, c: SocketAddr) { let _: () = <Secure<N>>::set_address(a, b, c); } }
    { fn f<N: Network>(a: &Secure<N>) { let _: &N = <Secure<N>>::network(a); } }
    { fn f<N: Network>(a: &mut Secure<N>) { let _: &mut N = <Secure<N>>::network_mut(a); } }
    { fn f<N: Network>(a: &Secure<N>) { let _: &Counters = <Secure<N>>::drops(a); } }
    { fn f<N: Network>(a: &mut Secure<N>) { let _: Option<String> = <Secure<N>>::take_warning(a); } }
    { fn f<N>(a: Secure<N>) -> impl Send where N: Send { a } }
    { fn f<N>(a: Secure<N>) -> impl Sync where N: Sync { a } }
    { fn f<N: Debug>(a: Secure<N>) -> impl Debug { a } }
}
