// Every public item of `leasehold_store` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use leasehold_engine::state_machine::{StateMachine};
use leasehold_store::client::{Client, ClientError, Destination, REQUEST_BYTES_MAX, Stale, StoreClient, TIMEOUT, Watch};
use leasehold_store::kv::{Action, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Listing, Prepare, Question, Reply, STEPS_MAX, Store, Tick,
    Unsteady, Usage};
use std::fmt::{Debug, Display};

fn paths() {
}

fn items() {
    { fn f(a: ClientError) -> impl Send + Sync + Debug + std::error::Error + Display + From<std::io::Error> { a } }
    { fn f(a: Store) -> impl Send + Sync + StateMachine + Clone + Default + PartialEq + Eq + Debug { a } }
}
