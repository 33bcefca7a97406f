//! The audit's states and steps in words.

use std::fmt::{self, Display, Formatter};

use super::copy::{Image, Server};
use super::{Action, Item, Keeps, Scope, State, Step};
use crate::integrity::world::listed;

impl State {
    pub(super) fn described(&self) -> Vec<(String, String)> {
        let item = |item: &Item| match item {
            Item::Update => "an update".into(),
            Item::Audit(entry, truth) => {
                let what = match entry.report {
                    None => "a waiver",
                    Some(_) if truth.is_wrong => "a wrong report",
                    Some(_) => "a right report",
                };
                format!("{what} of server {} up to slot {}", truth.server, entry.point)
            }
        };
        let log = ("the log".into(), format!("Has these entries: {}.", listed(self.log.iter().map(item))));
        let servers = self.servers.iter().map(|it| (format!("server {}", it.id), self.server_described(it)));
        [log].into_iter().chain(servers).collect()
    }

    fn server_described(&self, server: &Server) -> String {
        let quality = |mistakes: u8| if mistakes == 0 { "right" } else { "wrong" };
        let image = |what: &str, image: &Option<Image>| {
            let told = |image: &Image| {
                format!(" It has a {} {what} of slot {}.", quality(image.mistakes), self.slot(image.items))
            };
            image.as_ref().map(told).unwrap_or_default()
        };
        let standing = match () {
            () if server.applier.lacks_state() => "waits for a snapshot",
            () if server.applier.is_split() => "is silent in a split",
            () if server.applier.is_trusted() => "answers",
            () => "catches up with its database",
        };
        format!(
            "Runs version {}, has passed {} of the entries, and {standing}. Its state is {}.{}{}",
            server.version,
            server.passed,
            quality(server.mistakes),
            image("frozen state", &server.frozen),
            image("snapshot", &server.snapshot)
        )
    }
}

impl Display for State {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Scope { servers, faulty, keeps, is_merged, .. } = self.scope;
        let order = if is_merged { "the merged order" } else { "a group" };
        let place = match keeps {
            Keeps::Memory => "memory",
            Keeps::DatabaseWithRecall => "a database with `recall`",
            Keeps::Database => "a database without `recall`",
        };
        write!(f, "{servers} copies in {order} keep their state in {place}, and {faulty} of them may err.")
    }
}

impl Display for Action {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (id, step) = match *self {
            Self::Update => return f.write_str("an update is chosen"),
            Self::Calm(up) => {
                return write!(f, "the faults end, and only these servers run: {}", listed(up.iter()));
            }
            Self::At(id, step) => (id, step),
        };
        let what = match step {
            Step::Pass => "passes its next entry",
            Step::Miscount => "gets its next update wrong",
            Step::Report => "proposes its report",
            Step::Waive => "proposes a waiver",
            Step::Choose => "has its proposal chosen",
            Step::Freeze => "freezes its state",
            Step::Fetch(from) => return write!(f, "server {id} gets the snapshot of server {from}"),
            Step::Restart => "restarts",
            Step::Upgrade => "restarts with the next version",
            Step::Replace => "loses its data directory and its state",
            Step::Resolve => "is trusted by `resolve`, and all servers restart",
        };
        write!(f, "server {id} {what}")
    }
}
