//! Self-contained actions, for files and descriptions.

use serde::{Deserialize, Serialize};
use spec::{Incarnation, Message, ServerId};

use crate::scope::Value;
use crate::state::{Envelope, Kept, letter, members};
use crate::step::Input;
use crate::system::Action;
use crate::system::tick::{ClockFault, Tick};

/// A self-contained [`Action`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Act {
    /// A message arrives.
    Deliver {
        from: ServerId,
        to: ServerId,
        #[serde(default, skip_serializing_if = "is_first")]
        incarnation: Incarnation,
        message: Message<Value>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        snapshot: Option<Box<Kept>>,
    },
    /// An election timer fires.
    Elect { server: ServerId },
    /// A renewal timer fires.
    Renew { server: ServerId },
    /// A retransmission timer fires.
    Retry { server: ServerId },
    /// The timer for forwarding pending updates fires.
    Forward { server: ServerId },
    /// The timer for requesting chosen values again fires.
    CatchUp { server: ServerId },
    /// A client submits an update: `a`, `b`, `c`, ….
    Submit { server: ServerId, update: char },
    /// An operator submits a membership change, identified by its index in the scope.
    Change { server: ServerId, number: u8 },
    /// A client asks to read.
    Read { server: ServerId },
    /// A leader gives its leadership up.
    Resign { server: ServerId },
    /// A disk has written everything.
    Flush { server: ServerId },
    /// A server crashes, keeps `kept` of its unflushed records, and restarts.
    Crash { server: ServerId, kept: u8 },
    /// One clock advances by `advance`.
    Clock { server: ServerId, advance: u8 },
    /// A server takes a snapshot of its state machine and forgets its log up to there.
    Compact { server: ServerId },
    /// A server loses its disk, and is started to recover with the next incarnation.
    Wipe { server: ServerId },
    /// A server restarts with a damaged disk. With `snapshot`, the snapshot and the votes above it are lost; otherwise everything
    /// except the snapshot. The promise survives in both cases.
    Damage { server: ServerId, snapshot: bool },
    /// From now on a server doubts these clocks, and no others.
    Doubt { server: ServerId, clocks: Vec<ServerId> },
    /// Every clock advances: by the fast step for servers in `fast`, else by the slow step, except for an out-of-bound clock.
    Tick {
        fast: Vec<ServerId>,
        #[serde(default, alias = "stray", skip_serializing_if = "Option::is_none")]
        fault: Option<ClockFault>,
    },
}

impl From<Action> for Act {
    fn from(action: Action) -> Self {
        let (server, input) = match action {
            Action::At(server, input) => (server, input),
            Action::Tick(Tick { fast, fault }) => {
                let servers = (0..8).filter(|server| fast & (1 << server) != 0).map(ServerId);
                return Self::Tick { fast: servers.collect(), fault };
            }
        };
        match input {
            Input::Deliver(sent) => {
                let Envelope { from, incarnation, to, message, snapshot } = Envelope::clone(&sent);
                Self::Deliver { from, to, incarnation, message, snapshot: snapshot.map(Box::new) }
            }
            Input::Elect => Self::Elect { server },
            Input::Renew => Self::Renew { server },
            Input::Retry => Self::Retry { server },
            Input::Forward => Self::Forward { server },
            Input::CatchUp => Self::CatchUp { server },
            Input::Submit(value) => Self::Submit { server, update: letter(value) },
            Input::Change(number) => Self::Change { server, number },
            Input::Read => Self::Read { server },
            Input::Resign => Self::Resign { server },
            Input::Flush => Self::Flush { server },
            Input::Crash(kept) => Self::Crash { server, kept },
            Input::Tick(advance) => Self::Clock { server, advance },
            Input::Compact => Self::Compact { server },
            Input::Wipe => Self::Wipe { server },
            Input::Damage(snapshot) => Self::Damage { server, snapshot },
            Input::Doubt(clocks) => Self::Doubt { server, clocks: members(clocks).collect() },
        }
    }
}

impl Act {
    /// Whether this matches `action`.
    pub fn is(&self, action: Action) -> bool {
        match (self, action) {
            // Avoids copying the message: many are in flight.
            (
                Self::Deliver { from, to, incarnation, message, snapshot },
                Action::At(server, Input::Deliver(sent)),
            ) => {
                (*to, *from, *incarnation) == (server, sent.from, sent.incarnation)
                    && *message == sent.message
                    && snapshot.as_deref() == sent.snapshot.as_ref()
            }
            (Self::Deliver { .. }, _) | (_, Action::At(_, Input::Deliver(_))) => false,
            _ => Self::from(action) == *self,
        }
    }
}

/// Whether a sender still has its original disk, as almost all do.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_first(incarnation: &Incarnation) -> bool {
    *incarnation == 0
}
