//! The old ways into the handlers of `spec` do what `Replica::step` does.
#![allow(deprecated)]

use spec::{
    Command, Config, DiskLoss, Durable, Effect, Effects, Input, LocalTime, Message, Paxos, Recovery, Replica,
    ServerId, ServerSet, Slot, Span, Timer,
};

const NOW: LocalTime = LocalTime(0);

fn by_its_old_name(replica: &mut Replica<u8>, input: Input<u8>, effects: &mut Effects<u8>) {
    match input {
        Input::Receive { from, incarnation: 0, message } => replica.receive(from, message, NOW, effects),
        Input::Receive { from, incarnation, message } => {
            replica.receive_from((from, incarnation), message, NOW, effects);
        }
        Input::Timeout(timer) => replica.timeout(timer, NOW, effects),
        Input::Submit(command) => replica.submit(command, effects),
        Input::Read(read) => replica.read(read, NOW, effects),
        Input::Install(snapshot) => replica.install(snapshot, NOW, effects),
        Input::Resign => replica.resign(effects),
        Input::Doubt(servers) => replica.doubt(servers, NOW, effects),
        Input::Campaign => unreachable!("the first release had no such input"),
    }
}

#[test]
fn a_server_that_is_driven_by_the_old_names_does_what_step_does() {
    let config = Config::new(ServerId(0), 1, Span(1_000));
    let (mut old_effects, mut new_effects) = (Effects::new(), Effects::new());
    let mut old = Replica::recover(config.clone(), Paxos, Durable::default(), NOW, &mut old_effects).unwrap();
    let mut new = Replica::start(config, Paxos, Durable::default(), NOW, &mut new_effects).unwrap();
    let mut inputs = vec![
        Input::Resign,
        Input::Doubt(ServerSet::EMPTY),
        Input::Read(1),
        Input::Submit(Command::Open { nonce: 7 }),
        Input::Timeout(Timer::Election),
    ];
    while let Some(input) = inputs.pop() {
        by_its_old_name(&mut old, input.clone(), &mut old_effects);
        new.step(input, NOW, &mut new_effects);
        assert!(old == new);
        assert_eq!(old_effects.drain().collect::<Vec<_>>(), new_effects.as_slice());
        for effect in new_effects.drain() {
            if let Effect::Send { to, message, .. } = effect {
                inputs.push(Input::Receive { from: to, incarnation: 0, message });
            }
        }
    }
    assert_eq!(old.applied(), Slot(1));
}

#[test]
fn renamed_items_mean_the_same() {
    let config = Config::new(ServerId(0), 3, Span(1_000));
    assert!(config.members().eq(config.founders().voters.iter()));
    assert!(config.is_member(ServerId(2)) && !config.is_member(ServerId(3)));
    let _: fn(Recovery<u8>) -> Message<u8> = Message::Recovery;
    let _: fn(Recovery<u8>) -> DiskLoss<u8> = |same| same;
}
