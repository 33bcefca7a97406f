//! The interface between a session and the commands that need the store, perhaps several times.

use std::fmt::Debug;

use leasehold_store::kv::router::OVER_QUOTA;
use leasehold_store::kv::{Reply, STEPS_MAX};

use super::client::Client;
use super::task::Request;

/// The store's reply, or an error message that begins with a code.
pub(super) type Answer = Result<Reply, String>;

/// Whether a request may wait for keys that a transaction has locked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum OnConflict {
    Wait,
    /// The request joins commands only for speed. It gets [`Reply::TooMuch`], and they are sent again in smaller parts.
    Split,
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
