// Every public item of `model_checker` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use model_checker::scope::{CLOCKS, Clocks, DEEP_SCOPES, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX, SHORT_CLOCKS, Scope,
    TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES};
use model_checker::search::{Counterexample, Engine, Method, Outcome, Request};
use model_checker::search::engine::{End, Found, Path, Space};
use model_checker::state::{Broken, Choice, Envelope, Facts, FactsRef, Ghost, GhostRef, Held, Kept, MESSAGES_MAX, MessageRef, MessageSet, NOW, NodeRef,
    State, WORDS};
use model_checker::system::liveness::{Amiss, Happened, Liveness, Network, Stuck};
use model_checker::system::refinement::{Guard, Meaning, Outside, Refused, Whole};
use model_checker::system::refinement::history::{Run};
use model_checker::variants::{Description, Variant};

fn paths() {
    { use model_checker::scope::{CLOCKS, Clocks, DEEP_SCOPES, FEATURES, Limits, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX,
        SHORT_CLOCKS, Scope, TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES, Value, all, named}; }
    { use model_checker::search::{Counterexample, Engine, Method, Outcome, Progress, Request, Verdict, engine, explore, explore_by, onward, outcome,
        reduced, run, run_and_tell, run_by}; }
    { use model_checker::system::liveness::{Amiss, Happened, Liveness, Network, Stuck}; }
    { use model_checker::system::refinement::{Guard, Machine, Meaning, Outside, Refused, Verdict, Whole, abstraction, act, actions, exercise, file,
        global, guards, history, interpret}; }
    { use model_checker::system::refinement::history::{History, Run}; }
    { use model_checker::variants::{Description, Variant, all, boundary, named, rules, table}; }
}

fn items() {
    { fn f(a: model_checker::scope::Limits) {
        let _: Option<u8> = a.window;
        let _: Option<u8> = a.window_values;
        let _: Option<u8> = a.list_values;
        let _: Option<u8> = a.slots_ahead_max;
        let _: Option<u8> = a.waiting_max;
        let _: bool = a.backoff;
    } }
    { struct Own<Inner>(Inner);
      impl<Inner: Space> Space for Own<Inner> where Self: Sync {
        type State = Inner::State;
        type Action = Inner::Action;
        type Worker = Inner::Worker;
        fn worker(self: &Self) -> Self::Worker { loop {} }
        fn initial(self: &Self) -> Vec<Self::State> { loop {} }
        fn expand(self: &Self, _: &mut Self::Worker, _: &Self::State, _: &mut impl FnMut(Self::Action, &Self::State)) { loop {} }
        fn fingerprint(self: &Self, _: &Self::State) -> u64 { loop {} }
        fn judge(self: &Self, _: &mut Self::Worker, _: &Self::State) -> u64 { loop {} }
        fn width(self: &Self, _: &Self::State) -> usize { loop {} }
        fn pack(self: &Self, _: &Self::State, _: &mut [u64]) { loop {} }
        fn unpack(self: &Self, _: &mut Self::Worker, _: &[u64]) -> Self::State { loop {} }
    } }
}
