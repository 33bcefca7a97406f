//! Datagram round trips: whole, split, reordered, duplicated, truncated, corrupted and forged.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;

use super::reassembly::UNFINISHED_BYTES_MAX;
use super::*;
use crate::secure::Entropy;

type Messages = Vec<(u16, Vec<u8>)>;

const CLUSTER: u64 = 0x1ea5e;

fn from(sender: Sender) -> Origin {
    Origin { cluster: CLUSTER, sender, generation: 3 }
}

fn pack(origin: Origin, datagram_bytes: usize, messages: &Messages) -> Vec<Vec<u8>> {
    pack_with(&mut Packer::new(origin, datagram_bytes), messages)
}

fn pack_with(packer: &mut Packer, messages: &Messages) -> Vec<Vec<u8>> {
    let mut datagrams = Vec::new();
    for (channel, body) in messages {
        packer.push_bytes(*channel, body, |datagram| datagrams.push(datagram.to_vec())).unwrap();
    }
    packer.flush(|datagram| datagrams.push(datagram.to_vec()));
    packer.flush(|_| panic!("there was nothing left"));
    datagrams
}

fn unpack<'a>(unpacker: &mut Unpacker, datagrams: impl IntoIterator<Item = &'a Vec<u8>>) -> Messages {
    let mut messages = Messages::new();
    for datagram in datagrams {
        let received = unpacker.receive(datagram).unwrap();
        messages.extend(received.messages().map(|(channel, body)| (channel, body.to_vec())));
    }
    messages
}

/// Recomputes the checksum of a modified datagram.
fn seal(datagram: &mut [u8]) {
    let checksum = checksum(datagram);
    datagram[4..8].copy_from_slice(&checksum.to_le_bytes());
}

fn sorted(mut messages: Messages) -> Messages {
    messages.sort();
    messages
}

/// Bytes that vary with their offset, so that a misplaced piece is detected.
fn long_body(bytes: usize) -> Vec<u8> {
    (0_u32..).flat_map(u32::to_le_bytes).take(bytes).collect()
}

#[test]
fn messages_share_datagrams_up_to_the_limit_and_keep_their_order() {
    let messages: Messages = (0..100).map(|channel| (channel, vec![7; 95])).collect();
    let datagrams = pack(from(Sender::Server(1)), 1_032, &messages);
    assert_eq!(datagrams.iter().map(Vec::len).collect::<Vec<_>>(), [1_032; 10]);
    let mut unpacker = Unpacker::new(CLUSTER);
    assert_eq!(unpack(&mut unpacker, &datagrams), messages);
    assert_eq!((unpacker.counters().received, unpacker.counters().dropped_total()), (10, 0));
}

#[test]
fn sender_and_generation_arrive() {
    for sender in [Sender::Server(0), Sender::Server(255), Sender::Client(0), Sender::Client(u64::MAX)] {
        let [datagram] = <[_; 1]>::try_from(pack(from(sender), 1_400, &vec![(1, vec![])])).unwrap();
        let mut unpacker = Unpacker::new(CLUSTER);
        let received = unpacker.receive(&datagram).unwrap();
        assert_eq!((received.sender, received.generation), (sender, 3));
        assert_eq!(received.messages().collect::<Vec<_>>(), [(1, &[][..])]);
    }
}

#[test]
fn an_authenticated_peer_cannot_name_another_sender_or_generation() {
    let [datagram] = <[_; 1]>::try_from(pack(from(Sender::Server(1)), 1_400, &vec![(1, vec![])])).unwrap();
    let sent_by =
        |peer| Unpacker::new(CLUSTER).take_apart(&mut Received { peer, ..Received::from(datagram.clone()) });
    let server = |id, generation| Peer::Server { id, generation };
    assert_eq!(sent_by(server(1, 3)), Ok(()));
    for peer in [server(2, 3), server(1, 2), Peer::Client(Role::Operator)] {
        assert_eq!(sent_by(peer), Err(DropReason::Sender), "{peer:?}");
    }
}

#[test]
fn a_message_of_any_length_up_to_the_limit_passes_in_datagrams_of_any_size() {
    for datagram_bytes in [0, DATAGRAM_BYTES_MIN, DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_LOOPBACK, usize::MAX]
    {
        for bytes in [0, 1, 450, 475, 476, 1_347, 1_364, 64 << 10, MESSAGE_BYTES_MAX] {
            let messages = vec![(5, vec![1]), (6, long_body(bytes)), (7, vec![2])];
            let datagrams = pack(from(Sender::Server(1)), datagram_bytes, &messages);
            let limit = datagram_bytes.clamp(DATAGRAM_BYTES_MIN, DATAGRAM_BYTES_MAX);
            assert!(datagrams.iter().all(|datagram| datagram.len() <= limit));
            let unpacked = sorted(unpack(&mut Unpacker::new(CLUSTER), &datagrams));
            assert!(unpacked == messages, "{bytes} bytes in datagrams of {datagram_bytes}");
        }
    }
}

#[test]
fn a_message_beyond_the_limit_is_refused_and_the_next_one_is_not() {
    let mut packer = Packer::new(from(Sender::Server(1)), 1_400);
    let bytes = MESSAGE_BYTES_MAX + 1;
    let refused = packer.push_bytes(4, &vec![0; bytes], |_| panic!("a refused message was sent"));
    assert_eq!(refused, Err(TooLong { channel: 4, bytes }));
    packer.push(4, &"next", |_| panic!("one message does not fill a datagram")).unwrap();
    let mut datagram = Vec::new();
    packer.flush(|bytes| datagram = bytes.to_vec());
    let mut unpacker = Unpacker::new(CLUSTER);
    let received = unpacker.receive(&datagram).unwrap();
    let (channel, body) = received.messages().next().unwrap();
    assert_eq!((channel, decode::<String>(body)), (4, Ok("next".to_owned())));
}

#[test]
fn a_body_of_another_kind_or_with_bytes_left_over_is_refused() {
    assert_eq!(decode::<(u8, u8)>(&[1, 2]), Ok((1, 2)));
    assert_eq!(decode::<(u8, u8)>(&[1]), Err(Undecodable));
    assert_eq!(decode::<(u8, u8)>(&[1, 2, 3]), Err(Undecodable));
}

#[test]
fn packers_of_one_origin_do_not_mix_their_messages_up() {
    let messages = [vec![(1, vec![1; 5_000])], vec![(1, vec![2; 5_000])]];
    let [first, second] = messages.each_ref().map(|messages| pack(from(Sender::Server(1)), 1_400, messages));
    let mixed = first.iter().zip(&second).flat_map(|(first, second)| [first, second]);
    assert_eq!(unpack(&mut Unpacker::new(CLUSTER), mixed), messages.concat());
}

#[test]
fn every_reason_to_drop_is_told_from_the_others() {
    let whole = pack(from(Sender::Server(1)), 1_400, &vec![(1, vec![9; 100])]).remove(0);
    let piece = pack(from(Sender::Server(1)), 1_400, &vec![(1, vec![9; 9_000])]).remove(0);
    let changed = |datagram: &[u8], changes: &[(usize, u8)]| {
        let mut datagram = datagram.to_vec();
        changes.iter().for_each(|&(at, byte)| datagram[at] = byte);
        seal(&mut datagram);
        datagram
    };
    let mut bent = whole.clone();
    bent[50] ^= 1;
    let dropped = [
        (whole[..31].to_vec(), DropReason::TooShort),
        (vec![0; DATAGRAM_BYTES_MAX + 1], DropReason::TooLong),
        (changed(&whole, &[(0, b'X')]), DropReason::Magic),
        (changed(&whole, &[(2, 2)]), DropReason::Version),
        (bent, DropReason::Checksum),
        (whole[..whole.len() - 1].to_vec(), DropReason::Checksum),
        (changed(&whole, &[(8, 0)]), DropReason::Cluster),
        (changed(&whole, &[(3, 2)]), DropReason::Sender),
        (changed(&whole, &[(17, 1)]), DropReason::Sender), // server 257
        (changed(&whole, &[(32, 2)]), DropReason::Frame),  // kind
        (changed(&whole, &[(35, 101)]), DropReason::Frame), // length
        (changed(&whole, &[(35, 96)]), DropReason::Frame), // bytes left over, too few for a frame's header
        (changed(&whole, &[(32, 1)]), DropReason::Piece),
        (changed(&piece, &[(47, 0xFF)]), DropReason::Piece), // message length: too long
        (changed(&piece, &[(49, 0), (50, 0)]), DropReason::Piece), // piece length: 0
        (changed(&piece, &[(51, 200)]), DropReason::Piece),  // index: beyond the end
        (changed(&piece, &[(51, 6)]), DropReason::Piece),    // index: the last piece is shorter
    ];
    let mut unpacker = Unpacker::new(CLUSTER);
    for (index, (datagram, reason)) in dropped.iter().enumerate() {
        let before = unpacker.counters().dropped(*reason);
        assert_eq!(unpacker.receive(datagram).map(|_| ()), Err(*reason), "datagram {index}");
        assert_eq!(unpacker.counters().dropped(*reason), before + 1);
    }
    assert_eq!((unpacker.counters().received, unpacker.counters().dropped_total()), (0, 17));
    unpacker.receive(&whole).unwrap();
}

#[test]
fn pieces_that_contradict_each_other_are_dropped() {
    let messages = vec![(1, vec![9; 9_000])];
    let datagrams = pack(from(Sender::Server(1)), 1_400, &messages);
    let mut unpacker = Unpacker::new(CLUSTER);
    assert_eq!(unpack(&mut unpacker, &datagrams[..1]), vec![]);
    let mut longer = datagrams[1].clone();
    longer[45] ^= 1; // message length
    seal(&mut longer);
    assert_eq!(unpacker.receive(&longer).map(|_| ()), Err(DropReason::Piece));
    assert_eq!(unpack(&mut unpacker, &datagrams[1..]), messages);
}

/// Retransmits a message over a lossy link until it arrives. Returns the number of attempts.
fn sendings_until_it_arrives(body: &[u8], loss_percent: u32, chance: &mut Entropy) -> usize {
    let mut packer = Packer::new(from(Sender::Server(1)), DATAGRAM_BYTES_DEFAULT);
    let mut unpacker = Unpacker::new(CLUSTER);
    let arrives = |_: &usize| {
        let mut datagrams = pack_with(&mut packer, &vec![(1, body.to_vec())]);
        datagrams.retain(|_| !chance.percent(loss_percent));
        !unpack(&mut unpacker, &datagrams).is_empty()
    };
    (1..100).find(arrives).expect("repetitions complete each other")
}

#[test]
fn a_long_message_arrives_after_few_repetitions_although_datagrams_are_lost() {
    let mut chance = Entropy::seeded(1);
    for (bytes, loss_percent, sendings_max) in [(4_000, 5, 4), (60_000, 5, 5), (MESSAGE_BYTES_MAX, 30, 12)] {
        let body = long_body(bytes);
        let most = (0..50).map(|_| sendings_until_it_arrives(&body, loss_percent, &mut chance)).max();
        assert!(most <= Some(sendings_max), "{bytes} bytes, {loss_percent} % lost: sent {most:?} times");
    }
}

/// Packs a maximum-size message. Returns its first datagram and the rest.
fn longest(sender: Sender) -> (Vec<Vec<u8>>, Vec<Vec<u8>>) {
    let mut first = pack(from(sender), DATAGRAM_BYTES_MAX, &vec![(1, long_body(MESSAGE_BYTES_MAX))]);
    let others = first.split_off(1);
    (first, others)
}

#[test]
fn the_unfinished_message_that_waited_longest_for_a_piece_makes_room() {
    let [forgotten, repeated] = [1, 2].map(|id| longest(Sender::Server(id)));
    let mut unpacker = Unpacker::new(CLUSTER);
    unpack(&mut unpacker, forgotten.0.iter().chain(&repeated.0));
    for id in 3..3 + u8::try_from(UNFINISHED_BYTES_MAX / MESSAGE_BYTES_MAX).unwrap() {
        unpack(&mut unpacker, &longest(Sender::Server(id)).0);
        unpack(&mut unpacker, &repeated.0);
    }
    assert_eq!(unpack(&mut unpacker, &repeated.1).len(), 1);
    assert_eq!(unpack(&mut unpacker, &forgotten.1).len(), 0);
    assert_eq!(unpack(&mut unpacker, &forgotten.0).len(), 1);
}

#[test]
fn a_crowd_of_clients_does_not_push_out_a_servers_message() {
    let server = longest(Sender::Server(1));
    let mut unpacker = Unpacker::new(CLUSTER);
    unpack(&mut unpacker, &server.0);
    for client in 0..100 {
        unpack(&mut unpacker, &longest(Sender::Client(client)).0);
    }
    assert_eq!(unpack(&mut unpacker, &server.1).len(), 1);
}

/// Short messages, and long ones that travel in pieces.
fn some_messages() -> impl Strategy<Value = Messages> {
    let short = (any::<u16>(), vec(any::<u8>(), 0..SHORT_BYTES_MAX));
    let long = (any::<u16>(), (500_usize..5_000).prop_map(long_body));
    (vec(short, 0..20), vec(long, 0..=16)).prop_map(|(short, long)| [short, long].concat()).prop_shuffle()
}

/// Below this a message fits into the shortest datagrams whole.
const SHORT_BYTES_MAX: usize = 400;

/// Messages, and their datagrams in some order, each `times` times.
fn some_datagrams(times: usize) -> impl Strategy<Value = (Messages, Vec<Vec<u8>>)> {
    some_messages().prop_flat_map(move |messages| {
        let datagrams = pack(from(Sender::Client(8)), DATAGRAM_BYTES_MIN, &messages);
        (Just(messages), Just(vec![datagrams; times].concat()).prop_shuffle())
    })
}

proptest! {
    #[test]
    fn whatever_the_order_the_same_messages_arrive((messages, datagrams) in some_datagrams(1)) {
        let unpacked = unpack(&mut Unpacker::new(CLUSTER), &datagrams);
        prop_assert_eq!(sorted(unpacked), sorted(messages));
    }

    #[test]
    fn datagrams_that_come_again_repeat_messages_and_nothing_else(
        (messages, datagrams) in some_datagrams(3),
    ) {
        let unpacked = unpack(&mut Unpacker::new(CLUSTER), &datagrams);
        let is_short = |(_, body): &(u16, Vec<u8>)| body.len() < SHORT_BYTES_MAX;
        let (short, mut long): (Messages, Messages) = sorted(unpacked).into_iter().partition(is_short);
        let (sent_short, sent_long): (Messages, Messages) = messages.into_iter().partition(is_short);
        prop_assert_eq!(short, sorted(vec![sent_short; 3].concat()));
        // A long message is delivered at least once, and again whenever all its pieces have arrived again.
        prop_assert!(long.len() <= 3 * sent_long.len());
        long.dedup();
        prop_assert_eq!(long, sorted(sent_long));
    }

    /// Compares with a set of the pieces received. Despite loss, duplication, reordering and near-identical messages, each
    /// message is delivered unmixed with its last piece, and its reassembly then restarts.
    #[test]
    fn a_message_is_there_once_each_of_its_pieces_came_in_whichever_repetition(
        bytes in 500_usize..3_000,
        different_at in any::<prop::sample::Index>(),
        arrivals in vec((0..3_u8, any::<prop::sample::Index>()), 0..200),
    ) {
        let mut packer = Packer::new(from(Sender::Server(1)), DATAGRAM_BYTES_MIN);
        let mut unpacker = Unpacker::new(CLUSTER);
        let mut came = [const { BTreeSet::new() }; 3];
        for (which, piece) in arrivals {
            let mut body = long_body(bytes);
            body[different_at.index(bytes)] = which;
            let message = vec![(1, body)];
            let datagrams = pack_with(&mut packer, &message);
            let came = &mut came[usize::from(which)];
            came.insert(piece.index(datagrams.len()));
            let is_there = came.len() == datagrams.len();
            let unpacked = unpack(&mut unpacker, [piece.get(&datagrams)]);
            prop_assert_eq!(unpacked, if is_there { message } else { vec![] });
            if is_there {
                came.clear();
            }
        }
    }

    #[test]
    fn no_bytes_make_the_unpacker_panic(
        bytes in vec(any::<u8>(), 0..600),
        is_sealed in any::<bool>(),
        header in prop::sample::select(vec![0, 4, 16, 32, 37]),
    ) {
        // Random bytes, either from the start or after a valid header prefix.
        let valid = pack(from(Sender::Server(1)), 1_400, &vec![(1, long_body(2_000))]).remove(0);
        let mut datagram = [&valid[..header], &bytes].concat();
        if is_sealed && datagram.len() >= HEADER_BYTES {
            seal(&mut datagram);
        }
        let mut unpacker = Unpacker::new(CLUSTER);
        let frames = unpacker.receive(&datagram).map_or(0, |received| received.messages().count());
        prop_assert!(frames <= datagram.len() / FRAME_HEADER_BYTES);
    }

    #[test]
    fn a_datagram_cut_or_bent_anywhere_is_dropped(
        (_, datagrams) in some_datagrams(1),
        which in any::<prop::sample::Index>(),
        at in any::<prop::sample::Index>(),
        flip in 1..=u8::MAX,
    ) {
        prop_assume!(!datagrams.is_empty());
        let datagram = which.get(&datagrams);
        let at = at.index(datagram.len());
        let mut unpacker = Unpacker::new(CLUSTER);
        prop_assert!(unpacker.receive(&datagram[..at]).is_err());
        let mut bent = datagram.clone();
        bent[at] ^= flip;
        prop_assert!(unpacker.receive(&bent).is_err());
        prop_assert_eq!(unpacker.counters().dropped_total(), 2);
    }
}

#[test]
fn a_long_message_gets_through_a_path_that_takes_only_the_head_of_each_burst() {
    let origin = from(Sender::Server(1));
    let (mut packer, mut unpacker) =
        (Packer::new(origin, DATAGRAM_BYTES_DEFAULT), Unpacker::new(origin.cluster));
    let body: Vec<u8> = (0..=250).cycle().take(MESSAGE_BYTES_MAX).collect();
    // A fifth of the message: what a stock kernel's receive buffer holds.
    let room = 184;
    let arrived = (0..8).find_map(|_| {
        let mut burst = Vec::new();
        packer.push_bytes(7, &body, |datagram| burst.push(datagram.to_vec())).unwrap();
        packer.flush(|datagram| burst.push(datagram.to_vec()));
        burst[..room].iter().find_map(|it| Some(unpacker.receive(it).unwrap().messages().next()?.1.to_vec()))
    });
    assert!(arrived == Some(body));
}

#[test]
fn a_long_message_is_not_retransmitted_while_it_waits_for_the_link() {
    let mut packer = Packer::new(from(Sender::Server(1)), DATAGRAM_BYTES_DEFAULT);
    let mut send = |waiting, byte| {
        let mut datagrams = 0;
        packer.note_waiting(waiting);
        packer.push_bytes(7, &vec![byte; 100_000], |_| datagrams += 1).unwrap();
        packer.flush(|_| datagrams += 1);
        datagrams
    };
    let whole = send(0, 1);
    assert_eq!(send(10, 1), 0);
    assert_eq!(send(10, 2), whole, "another message");
    assert_eq!(send(whole + 10, 1), 0);
    assert_eq!(send(whole, 1), whole, "only the other message waits");
    assert_eq!(send(0, 1), whole);
}

#[test]
fn the_default_datagram_fits_the_least_mtu_of_ipv6() {
    let mut packer = Packer::new(from(Sender::Server(1)), DATAGRAM_BYTES_DEFAULT);
    let mut longest = 0;
    packer.push_bytes(7, &[0; 10_000], |datagram| longest = longest.max(datagram.len())).unwrap();
    let headers = 40 + 8;
    assert!(longest > 0 && longest + headers <= 1_280, "{longest}");
}
