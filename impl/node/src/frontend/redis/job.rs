//! The interface between a session and the commands that need the store, perhaps several times.

use std::fmt::Debug;

use leasehold_store::kv::router::OVER_QUOTA;
use leasehold_store::kv::{Reply, STEPS_MAX};

use super::client::Client;
use super::task::Request;

/// The store's reply, or an error message that begins with a code.
pub(super) type Answer = Result<Reply, String>;

/// What becomes of a request whose keys are locked, or have moved. One that joins commands only for speed may get
/// [`Reply::TooMuch`], and they are then sent again in smaller parts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum OnConflict {
    /// It must be atomic: it waits for locks, and follows its keys.
    Wait,
    /// It joins commands for one group: it waits for locks, and is split if a key has moved or is overdue.
    Stay,
    /// It joins commands for several groups, and is split either way.
    Split,
}

impl OnConflict {
    /// For a request that joins so many commands for one group.
    pub(super) fn in_one_group(commands: usize) -> Self {
        if commands > 1 { Self::Stay } else { Self::Wait }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Progress {
    /// Every command has its reply.
    Finished,
    Unfinished,
}

/// Commands under way. The two methods are called in turns.
pub(super) trait Job: Debug + Send + Sync {
    fn request(&mut self) -> (Request, OnConflict);

    /// Takes the answer to the last request, and appends the replies that it completes.
    fn answer(&mut self, answer: Answer, client: &mut Client, out: &mut Vec<u8>) -> Progress;
}

/// The error message for an answer that is not the expected reply.
pub(super) fn refusal(answer: Answer) -> String {
    match answer {
        Err(message) => message,
        Ok(OVER_QUOTA) => {
            "OOM the store's quota is exceeded. Nothing was changed. Delete keys, or raise the quota with \
                           `leasehold quota --set SIZE`"
                .into()
        }
        Ok(Reply::TooMuch) => {
            format!(
                "ERR the answer would be longer than 1 MiB, or there are more than {STEPS_MAX} keys. Nothing was changed"
            )
        }
        Ok(_) => "ERR the servers run a release that does not support this. Nothing was changed".into(),
    }
}
