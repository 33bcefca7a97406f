//! A model checker that visits sets of states, where stateright visits one state at a time. It covers every reachable state.
//!
//! ```
//! # use std::borrow::Cow;
//! # use stateright::{Expectation, actor::{Actor, ActorModel, Id, Out}};
//! # struct Gossip(u8);
//! # impl Actor for Gossip {
//! #     type Msg = u8; type State = u8; type Timer = (); type Random = (); type Storage = ();
//! #     fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 { out.broadcast(&[0, 1, 2].map(Id::from), &self.0); self.0 }
//! #     fn on_msg(&self, _: Id, state: &mut Cow<u8>, _: Id, heard: u8, _: &mut Out<Self>) { *state = Cow::Owned(heard.max(**state)); }
//! # }
//! let model = ActorModel::new((), ())
//!     .actors([1, 2, 3].map(Gossip))
//!     .property(Expectation::Always, "the highest stays", |_, state| *state.actor_states[2] == 3);
//! // In place of `model.checker().spawn_bfs().join()`:
//! state_sets::check(model, Default::default())?.assert_properties();
//! # Ok::<(), state_sets::actor::Refusal>(())
//! ```
//!
//! [`actor`] checks an `ActorModel`. Any other model implements [`protocol::Protocol`], and runs a [`search::Search`].
//!
//! # Why no state is missed
//!
//! A [state set](sets::StateSet) has a set of states for each machine, and the messages that were sent. It stands for every
//! combination of those states. The argument needs three conditions:
//!
//! 1. **A message may arrive at any later time, any number of times, or never.** So more messages allow more runs, and never fewer.
//! 2. **A step changes one machine,** and depends only on that machine's state, on its message, and on what the protocol declares:
//!    a shared value, and the other machines' *classes*.
//! 3. **A property asks whether some combination of states is reachable.** It reads neither the network nor the order of steps.
//!
//! A step is *silent* if it sends nothing new, and changes neither the shared value nor its machine's class. No other machine can
//! tell whether a silent step was taken, so its result joins the machine's set: the set is [closed](closure). Every other step leads
//! to a successor set, in which the machine has the step's result and the other machines keep their whole sets.
//!
//! **Every reachable state is in an expanded set,** possibly with more messages. The initial state is. If a state is, then so is its
//! successor: by 1 and 2 the step is enabled in the set too, and its result is in the closure or in a successor set. A set is skipped
//! only if an expanded set [covers](antichain) it, with all its states and at least its messages.
//!
//! **Every combination in a set is reachable.** The machines' silent steps do not depend on each other, so each machine can take its
//! own between the other steps. [`trace`] builds that run. By 3 the properties therefore get the verdicts of a plain search.

pub mod actor;
mod agenda;
pub mod antichain;
pub mod closure;
pub mod expand;
pub mod hash;
pub mod layout;
pub mod messages;
pub mod protocol;
pub mod search;
pub mod sets;
pub mod shorten;
pub mod trace;

pub use actor::{Options, check};
