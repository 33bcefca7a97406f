//! What can happen to a server, and the one way in.

use serde::{Deserialize, Serialize};

use crate::command::{Command, Value};
use crate::disk_loss::Incarnation;
use crate::effect::{Effects, ReadId, Timer};
use crate::message::Message;
use crate::replica::Replica;
use crate::rules::Rules;
use crate::snapshot::Snapshot;
use crate::time::LocalTime;
use crate::view::{ServerId, ServerSet};

/// Something that happens to a server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Input<V> {
    /// A message arrived. Messages that no server of this group could have meant are ignored.
    Receive {
        /// The sender.
        from: ServerId,
        /// Which of its disks the sender has: what an older incarnation said is void.
        incarnation: Incarnation,
        /// The message.
        message: Message<V>,
    },
    /// A timer ran out.
    Timeout(Timer),
    /// A client of this server asks for a command. Asking again for the same one is harmless.
    /// [`Delivery::Answer`](crate::Delivery::Answer) follows, now or later.
    Submit(Command<V>),
    /// A client of this server wants to read. [`Delivery::Serve`](crate::Delivery::Serve) or
    /// [`Delivery::Refuse`](crate::Delivery::Refuse) follows, now or later (4.3.2).
    Read(ReadId),
    /// The caller holds a snapshot durably, and the log up to it may be forgotten. If this server has applied less,
    /// [`Delivery::Restore`](crate::Delivery::Restore) puts the snapshot in the state machine's place.
    ///
    /// It is one of this server's own, from [`Replica::snapshot`], now or some slots ago; or another server's,
    /// fetched because [`Effect::Fetch`](crate::Effect::Fetch) asked for it, however long ago. It may come late or again: one
    /// that covers no more than an earlier one changes nothing. The caller keeps the former snapshot until the
    /// record of this one is durable, for a crash before that starts from the former one.
    Install(Snapshot),
    /// The leader gives way to this server, which stands for leader, or goes on standing. Safe at any time; who asks nobody
    /// before ends the view of a leader that the others may be content with.
    Campaign,
    /// The server is to give its leadership up, so that another one can take it at once (4.3.2: 'unless the leaseholder
    /// forsake its lease').
    Resign,
    /// From now on no lease rests on grants of these servers: their clocks are not known to keep `ε`. Theirs still
    /// confirm the view, so where too few others are left, reads go through a quorum.
    Doubt(ServerSet),
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// Does what there is to do about an input, and lists what is left to the caller. `now` was read after the input arrived.
    pub fn step(&mut self, input: Input<V>, now: LocalTime, effects: &mut Effects<V>) {
        match input {
            Input::Receive { from, incarnation, message } => {
                self.receive_from((from, incarnation), message, now, effects);
            }
            Input::Timeout(timer) => self.timeout(timer, now, effects),
            Input::Submit(command) => self.submit(command, effects),
            Input::Read(read) => self.read(read, now, effects),
            Input::Install(snapshot) => self.install(snapshot, now, effects),
            Input::Campaign => self.campaign(now, effects),
            Input::Resign => self.resign(effects),
            Input::Doubt(servers) => self.doubt(servers, now, effects),
        }
    }
}
