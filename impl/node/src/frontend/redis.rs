//! Redis' commands on the key-value store: translates commands into updates and queries, and their results into replies.
//! No public item here reads or writes a socket.
//!
//! A listener has a [`Session`] for each connection, and runs this loop. `propose` and `read` stand for the node.
//!
//! ```
//! # use leasehold_node::frontend::redis::{Request, Session, decode};
//! # use leasehold_store::kv::{Change, Query, Reply, Store};
//! # use leasehold_engine::state_machine::StateMachine;
//! # use spec::Slot;
//! # let mut store = Store::default();
//! # let mut propose = |change: Change| Ok::<_, String>(store.change(Slot(1), &change));
//! # let read = |query: Query| Ok::<_, String>(Reply::decode(&Store::default().query(&query.encode())).unwrap());
//! let mut session = Session::new(1, Default::default());
//! let (mut received, mut out) = (b"*1\r\n$4\r\nPING\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n".to_vec(), Vec::new());
//!
//! // Every command that is there. What is behind the last of them is not whole yet. An error ends the connection.
//! while let Some((words, bytes)) = decode(&received)? {
//!     received.drain(..bytes);
//!     session.push(words); // Or `say`, for what the listener answers itself, such as AUTH.
//! }
//! // Commands that were sent together reach the store together. Where there is nothing more to ask, all is answered.
//! while let Some(request) = session.next(&mut out) {
//!     let answer = match request {
//!         Request::Update(change) => propose(change),
//!         Request::Query(query) => read(query),
//!     };
//!     session.answer(answer, &mut out);
//! }
//! assert_eq!(out, b"+PONG\r\n+OK\r\n"); // To be sent; then, if `session.is_over()`, the connection is closed.
//! # Ok::<_, String>(())
//! ```

mod backend;
mod batches;
mod budget;
mod client;
mod command;
mod connection;
mod cursors;
mod error;
mod expiry;
mod info;
mod inline;
mod job;
mod keyspace;
mod limits;
mod pattern;
mod pipeline;
mod resp;
mod scatter;
mod script;
mod sentinel;
mod server;
mod session;
mod stream;
mod strings;
mod subscriptions;
mod table;
mod task;
#[cfg(test)]
mod tests;
mod tls;
mod transaction;

pub use client::credentials;
pub use cursors::Cursors;
pub use error::RedisError;
pub use resp::{Arguments, Frame, decode};
pub(crate) use server::{Plan, Redis};
pub use session::Session;
pub use task::Request;
pub(crate) use tls::{ExpiryWatch, Tls};
