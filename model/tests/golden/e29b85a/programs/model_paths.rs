// Every public item of `model` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use model::check::{Engine, Method};
use model::machine::ast::{Machine, Sort, Statement, Term, Variable};
use model::replay::{Replay, Run};
use model::report::{Table};
use model::scope::{Reductions};
use model::variant::{Description};

fn paths() {
    { use model::check::{Counterexample, Engine, Method, Outcome, Progress, Request, Verdict, engine, explore, explore_by, onward, outcome, reduced, run,
        run_and_tell, run_by}; }
    { use model::recovery::{Amiss, Happened, Liveness, Network, Recovery, Stuck}; }
    { use model::refinement::{Guard, Machine, Meaning, Outside, Refused, Verdict, Whole, abstraction, act, actions, exercise, file, global, guards,
        history, interpret}; }
    { use model::refinement::history::{History, Run}; }
    { use model::report::{Table, about, again, conclusion, conclusion_of, counterexample, exercised, exit, fitted, grouped, json, larger, missed,
        sentence, text, text_of, too_large_for}; }
    { use model::scope::{CLOCKS, Clocks, DEEP_SCOPES, FEATURES, Limits, ONE_PACE, OutOfBound, RESTART_CLOCKS, Reductions, SCOPES, SERVERS_MAX,
        SHORT_CLOCKS, Scope, TLC_SCOPES, UPDATES_MAX, VARIANT_SCOPES, Value, all, named}; }
    { use model::search::{Counterexample, Engine, Method, Outcome, Progress, Request, Verdict, engine, explore, explore_by, onward, outcome, reduced, run,
        run_and_tell, run_by}; }
    { use model::system::liveness::{Amiss, Happened, Liveness, Network, Stuck}; }
    { use model::system::refinement::{Guard, Machine, Meaning, Outside, Refused, Verdict, Whole, abstraction, act, actions, exercise, file, global,
        guards, history, interpret}; }
    { use model::system::refinement::history::{History, Run}; }
    { use model::tell::report::{Table, about, again, conclusion, conclusion_of, counterexample, exercised, exit, fitted, grouped, json, larger, missed,
        sentence, text, text_of, too_large_for}; }
    { use model::variant::{Description, Variant, all, boundary, named, rules, scopes, table}; }
    { use model::variants::{Description, Variant, all, boundary, named, rules, table}; }
}

fn items() {
}
