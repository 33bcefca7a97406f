//! What the model's searches assume of a server's times. The twins of its sampled runs check that neither call changes an effect.

use spec::{Durable, Effects, LocalTime, Paxos, Replica, Span};

#[test]
fn forgetting_and_shifting_to_time_zero_makes_servers_that_behave_alike_equal() {
    let start = |now: i64| {
        let config = spec::Config::new(spec::ServerId(0), 1, Span(1_000));
        let mut effects = Effects::new();
        let durable = Durable { grant_term: Span(1_100), ..Durable::default() };
        Replica::<u8>::start(config, Paxos, durable, LocalTime(now), &mut effects).unwrap()
    };
    let at_zero = |mut replica: Replica<u8>, now: i64| {
        replica.forget_expired(LocalTime(now));
        replica.shift_time(Span(-now));
        replica
    };
    assert_eq!(at_zero(start(50), 2_000), at_zero(start(-7), 9_999));
}
