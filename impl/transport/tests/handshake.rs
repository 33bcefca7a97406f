//! Model-checks the handshake, with all of Leasehold's additions to Noise, in every interleaving. An attacker controls the
//! network: any packet ever sent may arrive anywhere, at any time and any number of times, and the attacker forges whatever its
//! keys allow. Each property fails when its mechanism is removed.
//!
//! Cryptography is assumed perfect: sealing or opening a packet requires its keys. Authentication and key secrecy of Noise's
//! KKpsk0 are proved elsewhere (<https://noiseexplorer.com>); here they are rules that can be removed like the others. The
//! attacker knows the cluster's secret, owns a read-only client (Eve), has an unlisted key (Mallory), and may steal all private
//! keys at the end.

use std::collections::{BTreeMap, BTreeSet};

use stateright::{Checker, Model, Property};

/// A defence that can be disabled.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Mechanism {
    /// A handshake as a key's owner requires the private key.
    StaticKeys,
    /// Each handshake mixes in single-use keys.
    EphemeralKeys,
    /// Only listed keys are accepted.
    Lists,
    /// The key determines the role, whatever its owner claims.
    RoleOfKey,
    /// A server uses keys only after receiving data under them.
    Confirmation,
    /// Each sequence number is accepted once.
    Window,
    /// The replay window survives rekeying for as long as the old keys are accepted.
    WindowOfOldKeys,
    /// After a reset, keys stay in use until they are replaced.
    KeysOutliveReset,
    /// A refusal says which server refuses.
    ServerInRefusal,
    /// A cookie is good for one address.
    AddressInCookie,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Owner {
    Ann,
    Eve,
    Mallory,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Role {
    ReadOnly,
    ReadWrite,
}

/// An ephemeral key, identified by its creator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Ephemeral {
    Ann(u8),
    /// A server makes one for each initiation, another one after each restart.
    Server(u8),
    Attacker,
    /// Ephemeral keys are disabled.
    Missing,
}

/// The inputs from which a session's keys are derived.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Keys {
    by: Owner,
    begun: Ephemeral,
    answered: Ephemeral,
}

impl Keys {
    fn is_of_attacker(self) -> bool {
        [self.begun, self.answered].contains(&Ephemeral::Attacker)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Packet {
    Initiation { by: Owner, begun: Ephemeral },
    Response(Keys),
    Data { keys: Keys, number: u8, text: Text },
    Refusal { begun: Ephemeral, server: u8 },
    Reset(Keys),
}

/// A payload and its real author.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Text {
    OfAnn(u8),
    OfAttacker,
}

/// A datagram's apparent source.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Address {
    Sender,
    /// An address at which the attacker cannot receive.
    Elsewhere,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct State {
    /// Ann's handshakes so far, and those that wait for an answer.
    begun: u8,
    pending: BTreeSet<Ephemeral>,
    /// Her keys, newest last, and the number of datagrams sent under each.
    sessions: Vec<(Keys, u8)>,
    said: u8,
    is_refused: bool,
    /// The server's keys since its last start: the numbers seen, and whether it uses them for sending.
    server: BTreeMap<Keys, (BTreeSet<u8>, bool)>,
    restarts: u8,
    /// The data that the server accepted: apparent sender, role and payload.
    heard: Vec<(Owner, Role, Text)>,
    /// Everything that was ever sent.
    sent: BTreeSet<Packet>,
    /// The cookies that were sent, by address, and the addresses for which a handshake was computed.
    cookies: BTreeSet<Address>,
    computed: BTreeSet<Address>,
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Action {
    /// Ann begins a handshake: her first, or one for new keys.
    Begin,
    Say,
    Restart,
    /// A packet arrives at the server, optionally with the cookie for an address.
    ToServer(Packet, Address, Option<Address>),
    /// An initiation reaches the wrong server, whose refusal reaches Ann as if from the right one.
    ToOther(Ephemeral),
    ToAnn(Packet),
}

const SERVER: u8 = 0;
const OTHER: u8 = 1;

/// The handshake without one of its mechanisms, or with all.
struct Handshake {
    without: Option<Mechanism>,
    /// Whether the server asks for cookies.
    is_flooded: bool,
}

impl Handshake {
    fn has(&self, mechanism: Mechanism) -> bool {
        self.without != Some(mechanism)
    }

    /// Whether an eavesdropper who now steals all private keys can decrypt this session.
    fn can_be_stolen(&self, keys: Keys) -> bool {
        keys.is_of_attacker() || !self.has(Mechanism::EphemeralKeys)
    }

    /// The packets that the attacker can forge.
    fn forged(&self, state: &State) -> Vec<Packet> {
        let mut owners = vec![Owner::Eve, Owner::Mallory];
        let mut forged = Vec::new();
        if !self.has(Mechanism::StaticKeys) {
            owners.push(Owner::Ann);
            let keys = |&begun| Keys { by: Owner::Ann, begun, answered: Ephemeral::Attacker };
            forged.extend(state.pending.iter().map(keys).map(Packet::Response));
        }
        let begun = Ephemeral::Attacker;
        forged.extend(owners.into_iter().map(|by| Packet::Initiation { by, begun }));
        let known = state.server.keys().filter(|keys| keys.is_of_attacker());
        forged.extend(known.map(|&keys| Packet::Data { keys, number: 0, text: Text::OfAttacker }));
        // A server also sends a reset if it gets Ann's datagrams from another address.
        forged.extend(
            state.sessions.iter().filter(|(_, sent)| *sent > 0).map(|(keys, _)| Packet::Reset(*keys)),
        );
        forged
    }

    /// The role given to a client that claims write access; `None` if it is rejected.
    fn role(&self, by: Owner) -> Option<Role> {
        match by {
            Owner::Mallory if self.has(Mechanism::Lists) => None,
            _ if !self.has(Mechanism::RoleOfKey) => Some(Role::ReadWrite),
            Owner::Ann => Some(Role::ReadWrite),
            Owner::Eve | Owner::Mallory => Some(Role::ReadOnly),
        }
    }

    fn answer(&self, state: &mut State, by: Owner, begun: Ephemeral) {
        if self.role(by).is_none() {
            return; // Only the attacker is refused.
        }
        if state.server.keys().any(|keys| (keys.by, keys.begun) == (by, begun)) {
            return; // The cached response is resent.
        }
        let fresh = Ephemeral::Server(state.restarts);
        let answered = if self.has(Mechanism::EphemeralKeys) { fresh } else { Ephemeral::Missing };
        if !self.has(Mechanism::WindowOfOldKeys) {
            state.server.values_mut().for_each(|(seen, _)| seen.clear());
        }
        let keys = Keys { by, begun, answered };
        state.server.insert(keys, (BTreeSet::new(), !self.has(Mechanism::Confirmation)));
        if by == Owner::Ann {
            state.sent.insert(Packet::Response(keys));
        }
    }

    fn at_server(&self, state: &mut State, packet: Packet, from: Address, cookie: Option<Address>) {
        match packet {
            Packet::Initiation { by, begun } => {
                let is_proved =
                    cookie.is_some_and(|cookie| cookie == from || !self.has(Mechanism::AddressInCookie));
                if self.is_flooded && !is_proved {
                    state.cookies.insert(from);
                    return;
                }
                state.computed.insert(from);
                self.answer(state, by, begun);
            }
            Packet::Data { keys, number, text } => {
                let Some((seen, is_confirmed)) = state.server.get_mut(&keys) else { return };
                if seen.insert(number) || !self.has(Mechanism::Window) {
                    *is_confirmed = true;
                    let role = self.role(keys.by).expect("it was let in");
                    let heard = (keys.by, role, text);
                    if text != Text::OfAttacker || !state.heard.contains(&heard) {
                        state.heard.push(heard);
                        state.heard.sort_unstable();
                    }
                }
            }
            Packet::Response(_) | Packet::Refusal { .. } | Packet::Reset(_) => {}
        }
    }

    fn at_ann(&self, state: &mut State, packet: Packet) {
        match packet {
            Packet::Response(keys) if keys.by == Owner::Ann && state.pending.remove(&keys.begun) => {
                state.sessions.push((keys, 0));
            }
            Packet::Refusal { begun, server } if state.pending.contains(&begun) => {
                state.is_refused |= server == SERVER || !self.has(Mechanism::ServerInRefusal);
            }
            Packet::Reset(keys) => {
                state.sessions.retain(|(own, _)| *own != keys || self.has(Mechanism::KeysOutliveReset));
                begin(state);
            }
            _ => {}
        }
    }
}

const BEGUN_MAX: u8 = 2;
const SAID_MAX: u8 = 2;

fn begin(state: &mut State) {
    if state.begun < BEGUN_MAX {
        state.begun += 1;
        let begun = Ephemeral::Ann(state.begun);
        state.pending.insert(begun);
        state.sent.insert(Packet::Initiation { by: Owner::Ann, begun });
    }
}

impl Model for Handshake {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Begin, Action::Say, Action::Restart]);
        let packets: Vec<_> = state.sent.iter().copied().chain(self.forged(state)).collect();
        for &packet in &packets {
            actions.push(Action::ToAnn(packet));
            actions.push(Action::ToServer(packet, Address::Sender, None));
            if let Packet::Initiation { begun, .. } = packet {
                if begun != Ephemeral::Attacker {
                    actions.push(Action::ToOther(begun));
                }
                if self.is_flooded {
                    let cookie = state.cookies.get(&Address::Sender).copied();
                    actions.push(Action::ToServer(packet, Address::Sender, cookie));
                    actions.push(Action::ToServer(packet, Address::Elsewhere, cookie));
                }
            }
        }
    }

    fn next_state(&self, before: &State, action: Action) -> Option<State> {
        let mut state = before.clone();
        match action {
            Action::Begin => begin(&mut state),
            Action::Say if state.said < SAID_MAX => {
                let (keys, number) = state.sessions.last_mut()?;
                let data = Packet::Data { keys: *keys, number: *number, text: Text::OfAnn(state.said) };
                *number += 1;
                state.said += 1;
                state.sent.insert(data);
            }
            Action::Restart if state.restarts < 1 => {
                state.restarts += 1;
                state.server.clear();
            }
            Action::ToServer(packet, from, cookie) => self.at_server(&mut state, packet, from, cookie),
            Action::ToOther(begun) => self.at_ann(&mut state, Packet::Refusal { begun, server: OTHER }),
            Action::ToAnn(packet) => self.at_ann(&mut state, packet),
            Action::Say | Action::Restart => {}
        }
        (state != *before).then_some(state)
    }

    fn within_boundary(&self, state: &State) -> bool {
        // Enough for a replay of either of Ann's messages, or for one from the attacker.
        state.heard.len() <= 3
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(SECRET, |model: &Self, state: &State| {
                !state.sent.iter().any(|packet| match packet {
                    Packet::Data { keys, .. } => model.can_be_stolen(*keys),
                    _ => false,
                })
            }),
            Property::always(KEY, |_, state: &State| {
                state.heard.iter().all(|(by, ..)| *by != Owner::Mallory)
            }),
            Property::always(HERSELF, |_, state: &State| {
                state.heard.iter().all(|(by, _, text)| *by != Owner::Ann || *text != Text::OfAttacker)
            }),
            Property::always(ROLE, |_, state: &State| {
                state.heard.iter().all(|(by, role, _)| *by != Owner::Eve || *role == Role::ReadOnly)
            }),
            Property::always(ONCE, |_, state: &State| !state.heard.windows(2).any(|pair| pair[0] == pair[1])),
            Property::always(THERE, |_, state: &State| {
                let is_ann_there = |keys: &Keys| state.sessions.iter().any(|(own, _)| own == keys);
                let mut used =
                    state.server.iter().filter(|(keys, (_, is_used))| keys.by == Owner::Ann && *is_used);
                used.all(|(keys, _)| is_ann_there(keys))
            }),
            Property::always(REFUSED, |_, state: &State| !state.is_refused),
            Property::always(PROVED, |model: &Self, state: &State| {
                !model.is_flooded || !state.computed.contains(&Address::Elsewhere)
            }),
            Property::sometimes(HEARD, |_, state: &State| {
                let of_ann = state.heard.iter().filter(|(by, ..)| *by == Owner::Ann).count();
                let is_used = |(keys, (_, is_used)): (&Keys, &(_, bool))| keys.by == Owner::Ann && *is_used;
                state.restarts > 0 && of_ann == usize::from(SAID_MAX) && state.server.iter().any(is_used)
            }),
        ]
    }
}

const SECRET: &str = "session keys are secret, also from who steals all private keys afterwards";
const KEY: &str = "nobody is heard without a key";
const HERSELF: &str = "nobody is heard as somebody else";
const ROLE: &str = "no role is raised";
const ONCE: &str = "nothing is heard twice";
const THERE: &str = "keys are used only with who is there";
const REFUSED: &str = "nobody is refused but by whom it asked";
const PROVED: &str = "nothing is computed for an address that is not proved";
const HEARD: &str = "a client is heard after a restart, too";

/// The properties that fail without a mechanism. With all mechanisms, also asserts that a client gets through.
fn fallen(without: Option<Mechanism>, is_flooded: bool) -> BTreeSet<&'static str> {
    let checker = Handshake { without, is_flooded }.checker().spawn_bfs().join();
    println!("{without:?}, flooded {is_flooded}: {} states", checker.unique_state_count());
    let mut found: BTreeSet<_> = checker.discoveries().into_keys().collect();
    assert!(found.remove(HEARD) || without.is_some(), "no client is heard");
    found
}

#[test]
fn no_attacker_gets_in_reads_repeats_or_rises() {
    assert_eq!(fallen(None, false), BTreeSet::new());
    assert_eq!(fallen(None, true), BTreeSet::new());
}

#[test]
fn each_property_falls_without_its_mechanism() {
    for (without, is_flooded, falls) in [
        (Mechanism::StaticKeys, false, &[SECRET, HERSELF][..]),
        (Mechanism::EphemeralKeys, false, &[SECRET, ONCE]),
        (Mechanism::Lists, false, &[KEY]),
        (Mechanism::RoleOfKey, false, &[ROLE]),
        (Mechanism::Confirmation, false, &[THERE]),
        (Mechanism::Window, false, &[ONCE]),
        (Mechanism::WindowOfOldKeys, false, &[ONCE]),
        (Mechanism::KeysOutliveReset, false, &[THERE]),
        (Mechanism::ServerInRefusal, false, &[REFUSED]),
        (Mechanism::AddressInCookie, true, &[PROVED]),
    ] {
        let fallen = fallen(Some(without), is_flooded);
        assert!(falls.iter().all(|property| fallen.contains(property)), "{without:?}: {fallen:?}");
    }
}
