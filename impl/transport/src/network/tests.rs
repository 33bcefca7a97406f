use std::net::UdpSocket;

use super::*;

#[test]
fn a_wake_ends_a_wait_that_has_no_end() {
    let mut udp = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
    udp.waker().wake();
    udp.wait(None).unwrap();
    assert_eq!(udp.receive(&mut [0; 16]).unwrap(), None);
}

#[test]
fn wakes_never_block_or_fail_however_many_and_however_late() {
    let mut udp = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
    let waker = udp.waker();
    (0..100_000).for_each(|_| waker.wake()); // more than a pipe holds
    udp.wait(Some(Duration::MAX)).unwrap();
    drop(udp);
    waker.wake();
}

#[test]
fn the_longest_datagram_arrives_and_a_socket_on_all_addresses_knows_where() {
    let mut udp = Udp::bind(([0, 0, 0, 0], 0).into()).unwrap();
    let to = SocketAddr::from(([127, 0, 0, 1], udp.address().unwrap().port()));
    assert!(udp.send(to, &vec![0; crate::DATAGRAM_BYTES_MAX]));
    assert_eq!((next_sender(&mut udp), udp.arrived_at()), (to, Some(to.ip())));
}

#[test]
fn what_the_kernel_does_not_take_counts_as_unsent_and_what_comes_after_it_leaves() {
    let mut udp = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
    let mut other = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
    let to = other.address().unwrap();
    assert!(!udp.send(to, &vec![0; 70_000]), "longer than any datagram");
    assert!(udp.send(to, b"hello"));
    other.wait(None).unwrap();
    assert_eq!(other.receive(&mut [0; 16]).unwrap().map(|(length, ..)| length), Some(5));
}

#[test]
fn a_server_that_is_down_is_no_error() {
    let mut udp = Udp::bind(([127, 0, 0, 1], 0).into()).unwrap();
    let gone = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    for _ in 0..3 {
        udp.send(gone, b"hello");
        udp.wait(Some(Duration::from_millis(1))).unwrap();
        assert_eq!(udp.receive(&mut [0; 16]).unwrap(), None);
    }
}

/// The sender of the next datagram.
fn next_sender(udp: &mut Udp) -> SocketAddr {
    loop {
        udp.wait(None).unwrap();
        if let Some((_, from)) = udp.receive(&mut [0; 16]).unwrap() {
            return from;
        }
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_socket_on_all_addresses_answers_from_the_one_that_was_asked_and_sees_ipv4_senders_as_such() {
    for (all, asked, own) in [
        ("0.0.0.0:0", "127.0.1.1", "127.0.0.1:0"),
        ("[::]:0", "127.0.1.1", "127.0.0.1:0"),
        ("[::]:0", "::1", "[::1]:0"),
    ] {
        if all.starts_with('[') && UdpSocket::bind("[::1]:0").is_err() {
            continue; // a machine without IPv6
        }
        let [mut server, mut client] = [all, own].map(|at| Udp::bind(at.parse().unwrap()).unwrap());
        let asked = SocketAddr::new(asked.parse().unwrap(), server.address().unwrap().port());
        assert!(client.send(asked, b"question"));
        let from = next_sender(&mut server);
        assert_eq!((from, server.arrived_at()), (client.address().unwrap(), Some(asked.ip())), "{all}");
        assert!(server.send_from(server.arrived_at(), from, b"answer"));
        assert_eq!(next_sender(&mut client), asked, "{all}");
        for foreign in ["192.0.2.1", "2001:db8::1"] {
            assert!(server.send_from(foreign.parse().ok(), from, b"answer"), "the route picks the source");
            assert_eq!(next_sender(&mut client).ip(), from.ip(), "{all} {foreign}");
        }
    }
}

#[test]
fn what_waited_for_room_leaves_during_a_wait_and_before_what_is_sent_later() {
    let [mut udp, mut other] = [(); 2].map(|()| Udp::bind(([127, 0, 0, 1], 0).into()).unwrap());
    let to = other.address().unwrap();
    // A loopback device never lacks room. `ci/networks.sh` has a link that does.
    assert!(udp.backlog.push(None, to, b"first") && udp.send(to, b"second"));
    udp.wait(Some(Duration::ZERO)).unwrap();
    for length in [5, 6] {
        other.wait(Some(Duration::from_secs(60))).unwrap();
        assert_eq!(other.receive(&mut [0; 16]).unwrap().map(|(length, _)| length), Some(length));
    }
}

#[cfg(all(target_os = "linux", not(leasehold_portable)))]
#[test]
fn what_does_not_fit_the_buffer_is_counted_for_this_socket_only() {
    let [mut udp, mut sender] = [(); 2].map(|()| Udp::bind(([127, 0, 0, 1], 0).into()).unwrap());
    rustix::net::sockopt::set_socket_recv_buffer_size(&udp.socket, 0).unwrap(); // the minimum size
    let (to, sent) = (udp.address().unwrap(), 64);
    let mut dropped = 0;
    for _ in 0..2 {
        (0..sent).for_each(|_| assert!(sender.send(to, &[0; 1_000])));
        let received = std::iter::from_fn(|| udp.receive(&mut [0; 1_000]).unwrap()).count() as u64;
        assert!(received < sent, "the buffer holds everything");
        dropped += sent - received;
        // The count comes with the next datagram.
        sender.send(to, b"next");
        let from = next_sender(&mut udp);
        udp.send(from, b"back");
        next_sender(&mut sender);
        assert_eq!((udp.overflowed(), sender.overflowed()), (dropped, 0));
    }
}
