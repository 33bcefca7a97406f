//! The limits on how long connections wait.

use std::time::Duration;

/// Timeout for the store's response, beyond `Groups::extra_wait`. Most clients have a longer one, so they get to see the error.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout for the store's response to KEYS and DBSIZE, which read all groups, and perhaps every key.
pub(super) const SURVEY_TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout for authenticating, and for completing a partly sent command.
pub(super) const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);
pub(super) const IDLE_TIMEOUT: Duration = Duration::from_secs(3600);
/// Timeout for a client that neither reads its replies nor sends, and for a host that acknowledges nothing.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(120);
/// How long a connection is silent before TCP asks whether the other host is still there.
pub(super) const KEEP_ALIVE: Duration = Duration::from_secs(60);
