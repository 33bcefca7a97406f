// Every public item of `cluster` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use cluster::state_machine::{StateMachine};

fn paths() {
    { use cluster::state_machine::{AppliedLog, Frozen, Loader, NotASnapshot, StateMachine}; }
}

fn items() {
}
