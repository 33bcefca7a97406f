// Every public item of `spec` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use spec::{Change, Command, Config, ConfigError, Delivery, DiskLoss, Durable, Effect, Effects, Entry, Epoch, Grant, History, Incarnation, Input,
    Leading, Lease, LocalTime, Membership, Message, Outcome, ParkedRead, Paxos, Phase, PreVotes, Preparing, Proposal, ReadId, Record, Recovering,
    Recovery, RecoveryRound, Refusal, Repairing, Replica, Report, Reported, RequestId, Role, Round, Rules, SERVERS_MAX, ServerId, ServerSet,
    SessionId, Sessions, Slot, Slots, Snapshot, Span, Timer, Update, Value, View, When};
use spec::rules::{Admission, Choice, Departure, Promised, Promises};

fn paths() {
}

fn items() {
    { struct Own<Inner>(Inner);
      impl<Inner: Rules> Rules for Own<Inner> {
        fn is_quorum(self: &Self, _: &Membership, _: Phase, _: ServerSet) -> bool { loop {} }
        fn may_join(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn is_named(self: &Self, _: Incarnation, _: Incarnation) -> bool { loop {} }
        fn has_recovered(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn in_epoch(self: &Self, _: Slot, _: View) -> bool { loop {} }
        fn ends_epoch(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn epoch_by_snapshot(self: &Self, _: &Epoch, _: Epoch) -> Epoch { loop {} }
        fn may_promise(self: &Self, _: View, _: Option<Grant>, _: View, _: LocalTime) -> bool { loop {} }
        fn counts_promise(self: &Self, _: View, _: View) -> bool { loop {} }
        fn counts_promise_lacking(self: &Self, _: &[Slots]) -> bool { loop {} }
        fn may_accept(self: &Self, _: View, _: View) -> bool { loop {} }
        fn promised_by_vote(self: &Self, _: View, _: View) -> View { loop {} }
        fn promised_by_snapshot(self: &Self, _: View) -> View { loop {} }
        fn value_to_propose<V: Value>(self: &Self, _: Slot, _: &Promises<V>) -> Choice<V> { loop {} }
        fn first_free_slot(self: &Self, _: Slot, _: Slot) -> Slot { loop {} }
        fn next_view(self: &Self, _: ServerId, _: Slot, _: View, _: View) -> View { loop {} }
        fn counts_vote(self: &Self, _: View, _: View) -> bool { loop {} }
        fn may_learn(self: &Self, _: View, _: View) -> bool { loop {} }
        fn refutes<V: Value>(self: &Self, _: Option<&Command<V>>, _: Option<&Command<V>>) -> bool { loop {} }
        fn may_pass_on(self: &Self, _: bool) -> bool { loop {} }
        fn may_apply(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn may_grant(self: &Self, _: &Config, _: View, _: View, _: Span) -> bool { loop {} }
        fn grant_end(self: &Self, _: Option<Grant>, _: (View, u64), _: LocalTime, _: Span) -> LocalTime { loop {} }
        fn grant_after_restart(self: &Self, _: View, _: Span, _: LocalTime) -> Option<Grant> { loop {} }
        fn may_end_grant(self: &Self, _: View, _: View) -> bool { loop {} }
        fn next_round(self: &Self, _: u64) -> u64 { loop {} }
        fn counts_grant(self: &Self, _: (View, u64), _: (View, u64)) -> bool { loop {} }
        fn grants_to_rely_on(self: &Self, _: ServerSet, _: ServerSet) -> ServerSet { loop {} }
        fn doubt_ends_lease(self: &Self) -> bool { loop {} }
        fn doubt_ends_rounds(self: &Self) -> bool { loop {} }
        fn makes_lease(self: &Self, _: &Membership, _: ServerSet) -> bool { loop {} }
        fn lease_end(self: &Self, _: LocalTime, _: LocalTime, _: Span) -> LocalTime { loop {} }
        fn holds_lease(self: &Self, _: Option<LocalTime>, _: LocalTime) -> bool { loop {} }
        fn may_serve_read(self: &Self, _: bool, _: bool, _: Slot, _: Slot) -> bool { loop {} }
        fn admit(self: &Self, _: Option<u64>, _: u64) -> Admission { loop {} }
        fn departure(self: &Self, _: bool, _: bool) -> Departure { loop {} }
        fn may_pre_vote(self: &Self, _: bool) -> bool { loop {} }
        fn takes_part(self: &Self, _: bool) -> bool { loop {} }
        fn has_repaired(self: &Self, _: Slot, _: Slot) -> bool { loop {} }
        fn counts_incarnation(self: &Self, _: Incarnation, _: Incarnation) -> bool { loop {} }
        fn forgets_old_incarnation(self: &Self) -> bool { loop {} }
        fn recovery_round_ends(self: &Self, _: ServerSet, _: RecoveryRound, _: ServerSet) -> bool { loop {} }
        fn keeps_reported_vote(self: &Self, _: View, _: View) -> bool { loop {} }
        fn recovery_wait_ends(self: &Self, _: LocalTime, _: Span) -> LocalTime { loop {} }
    } }
}
