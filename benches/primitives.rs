//! A sync and a round trip without any Leasehold code, for the group `floor` and for the rows that are compared with it.

use std::fs::File;
use std::io::Write;
use std::net::{SocketAddr, UdpSocket};
use std::os::unix::fs::FileExt;

use crate::{disk, platform};

pub(crate) const BLOCK_BYTES: usize = 4096;
/// The length of the file that is overwritten, in blocks.
const FILE_BLOCKS: u64 = 4096;
pub(crate) const DATAGRAM_BYTES: usize = 64;

/// A temporary file of `blocks` zero-filled blocks, on the disk that the log and the cluster are measured on.
pub(crate) fn file(blocks: u64) -> File {
    let mut file = tempfile::tempfile_in(disk::directory()).expect("the directory can be written");
    (0..blocks).try_for_each(|_| file.write_all(&[0; BLOCK_BYTES])).expect("the disk has room");
    file.sync_all().expect("the disk can be synced");
    file
}

/// Each call overwrites the next block of a file, and syncs it.
pub(crate) fn overwrites() -> impl FnMut() {
    let file = file(FILE_BLOCKS);
    let mut offsets = (0..FILE_BLOCKS).map(|block| block * BLOCK_BYTES as u64).cycle();
    move || {
        let offset = offsets.next().expect("a cycle has no end");
        file.write_all_at(&[1; BLOCK_BYTES], offset).expect("the disk can be written");
        file.sync_data().expect("the disk can be synced");
    }
}

/// Calls `measure` for each placement of two threads, with its name and a function that makes one round trip between them.
pub(crate) fn for_each_round_trip(mut measure: impl FnMut(&str, &mut dyn FnMut())) {
    platform::for_each_placement(|placement, spawn| {
        let (near, far) = (socket(), socket());
        connect(&near, &far);
        connect(&far, &near);
        spawn(Box::new(move || echo(&far)));
        let mut buffer = [7; DATAGRAM_BYTES];
        measure(placement, &mut || exchange(&near, &near, &mut buffer));
        near.send(&[]).expect("loopback takes a datagram"); // stops the echo thread
    });
}

/// Sends a datagram from one socket, and waits for one at the other.
pub(crate) fn exchange(from: &UdpSocket, to: &UdpSocket, buffer: &mut [u8]) {
    from.send(buffer).expect("loopback takes a datagram");
    to.recv(buffer).expect("loopback brings a datagram");
}

/// Echoes datagrams until an empty one arrives.
fn echo(socket: &UdpSocket) {
    let mut buffer = [0; DATAGRAM_BYTES];
    while let Ok(length @ 1..) = socket.recv(&mut buffer) {
        if socket.send(&buffer[..length]).is_err() {
            return;
        }
    }
}

pub(crate) fn socket() -> UdpSocket {
    UdpSocket::bind(SocketAddr::from(([127, 0, 0, 1], 0))).expect("loopback has a free port")
}

pub(crate) fn connect(one: &UdpSocket, other: &UdpSocket) {
    let address = other.local_addr().expect("a bound socket has an address");
    one.connect(address).expect("loopback can be connected");
}
