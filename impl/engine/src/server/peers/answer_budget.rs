//! Limits the values that one step sends to a lagging server.
//!
//! Such a server repeats its requests, and may do so faster than they are answered. If a step answered them all, it would not get to
//! its timers and its sync, and leases would end. So a step drops the requests of a server that it has given a long answer.

use std::collections::BTreeMap;

use spec::{Command, Config, DiskLoss, Message, ServerId};

use crate::handlers::payload::Payload;

/// Whether the answer may be a long list of values, and the sender soon asks again. `Tell` is not among these: its sender backs off.
pub(crate) fn may_ask_for_values(message: &Message<Payload>) -> bool {
    matches!(
        message,
        Message::PreVoteRequest { .. } | Message::Prepare { .. } | Message::DiskLoss(DiskLoss::Lack { .. })
    )
}

/// The bytes of values in this step's answers, by receiver. All groups share them.
#[derive(Debug, Default)]
pub(crate) struct AnswerBudget(BTreeMap<ServerId, usize>);

impl AnswerBudget {
    pub(crate) fn begin_step(&mut self) {
        self.0.clear();
    }

    pub(crate) fn count(&mut self, to: ServerId, message: &Message<Payload>) {
        let bytes: usize = match message {
            Message::Commit { commands, .. } => commands.iter().map(Command::size_bytes).sum(),
            Message::Promise { reports, .. } => {
                reports.iter().map(|report| report.command.size_bytes()).sum()
            }
            _ => return,
        };
        *self.0.entry(to).or_default() += bytes;
    }

    /// Half the limit of a list counts as a long answer, because a list ends with the last value that fits.
    pub(crate) fn is_spent(&self, server: ServerId, config: &Config) -> bool {
        self.0.get(&server).is_some_and(|&bytes| bytes >= config.list_bytes / 2)
    }
}
