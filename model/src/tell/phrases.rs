//! What the words of steps, states and changes share: lists of servers, and what is left of a lease or a grant.

use spec::{Role, ServerId, Span};

use crate::state::{NOW, Node};

/// Servers in a list: `servers 0 and 1`, `server 2`.
pub fn the_servers(of: impl IntoIterator<Item = ServerId>) -> String {
    let of: Vec<_> = of.into_iter().collect();
    match &of[..] {
        [] => "no server".into(),
        [one] => format!("server {one}"),
        _ => format!("servers {}", servers(of)),
    }
}

/// Servers' numbers in a list: `0 and 1`, `2`, or `nobody`.
pub fn servers(of: impl IntoIterator<Item = ServerId>) -> String {
    let numbers: Vec<_> = of.into_iter().map(|server| server.to_string()).collect();
    match &numbers[..] {
        [] => "nobody".into(),
        [one] => one.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// How long a server goes on believing in its lease.
pub fn remaining(rest: Span) -> String {
    let units = if rest == Span(1) { "unit" } else { "units" };
    format!("for {rest:?} more {units} by its own clock")
}

/// What is left of a server's lease. The replica's own method does not know every variant.
pub(super) fn lease_remaining(node: &Node) -> Option<Span> {
    let Role::Leading(leading) = node.replica.role() else { return None };
    leading.lease.until.filter(|_| node.holder).map(|until| until - NOW)
}

/// The recipient of a server's unexpired grant. A grant to itself is ignored: it excludes nobody that matters.
pub fn granted(node: &Node) -> Option<ServerId> {
    let grant = node.replica.grant().filter(|grant| grant.until > NOW)?;
    (grant.view.leader != node.replica.config().me).then_some(grant.view.leader)
}
