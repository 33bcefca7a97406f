// Every public item of `leasehold_transport` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use leasehold_transport::{ClientKeys, Counters, Credentials, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX, DropReason, Entropy,
    KeyFileError, MESSAGE_BYTES_MAX, Network, NotAKey, Origin, Peer, PrivateKey, PublicKey, Received, Refusal, RekeyPolicy, Role, Secret, Sender,
    Socket, Udp, Waker};

fn paths() {
    { use leasehold_transport::{ClientKeys, Counters, Credentials, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_MAX, DropReason,
        Entropy, KeyFileError, MESSAGE_BYTES_MAX, Network, NotAKey, Origin, Peer, PrivateKey, PublicKey, Received, Refusal, RekeyPolicy, Role, Secret,
        Sender, Socket, Udp, Waker, datagram, decode, one_or_more, secure}; }
}

fn items() {
}
