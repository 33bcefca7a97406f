//! A server's *twin* is the same server after it was serialised and read again. The twin has lost every cache that `Eq` and `Hash`
//! leave out, so a wrong cache shows when the two take the same input.

use spec::internal::with_rules;
use spec::{Paxos, Replica};

use crate::scope::Value;
use crate::variants::rules::Recording;

/// The twin of a server.
pub(crate) fn of(server: &Replica<Value, Recording>) -> Replica<Value, Recording> {
    let bytes = postcard::to_allocvec(&with_rules(server.clone(), Paxos)).expect("a server is plain data");
    let read: Replica<Value> =
        postcard::from_bytes(&bytes).expect("a server that was serialised can be read again");
    with_rules(read, *server.rules())
}

/// Ends the step with a panic, which is told as a run, unless a server and its twin agree.
pub(crate) fn demand(agree: bool) {
    assert!(
        agree,
        "a copy of the server that was serialised and read again acts otherwise, so a cache or an encoding is wrong"
    );
}
