//! Explains problems in a data directory: where they are, what they mean, and what to do.

use leasehold_engine::storage::wal::{
    DamagedRange, Examination, LogError, SegmentState, SnapshotSummary, TornTail,
};
use serde_json::{Value, json};

use super::Arguments;

/// Something that an operator should know.
pub(super) struct Advice {
    pub(super) title: &'static str,
    /// File and offset, or the directory.
    pub(super) location: String,
    /// The finding.
    pub(super) what: String,
    /// Why it matters.
    pub(super) means: String,
    pub(super) action: String,
}

impl Advice {
    pub(super) fn object(&self) -> Value {
        json!({
            "title": self.title,
            "where": self.location,
            "what": self.what,
            "means": self.means,
            "do": self.action,
        })
    }
}

/// All advice for the operator, most important first.
pub(super) fn about(arguments: &Arguments, found: &Examination) -> Vec<Advice> {
    let problem = found.problem.as_ref().map(|problem| of_problem(problem, found));
    let torn = found.torn.as_ref().map(|torn| of_torn(torn, found.holder.is_some()));
    let identity = found.identity.is_none().then(|| Advice {
        title: "no identity",
        location: arguments.dir.display().to_string(),
        what: "no segment says whose log it is".into(),
        means: "the ids could not be compared".into(),
        action: "compare the directory with `data` in the server's configuration".into(),
    });
    let damaged = found.damaged.iter().map(of_gap);
    let snapshots = found.snapshots.iter().filter_map(of_snapshot);
    let wrong = wrong_ids(arguments, found).into_iter();
    wrong.chain(problem).chain(damaged).chain(snapshots).chain(torn).chain(identity).collect()
}

/// Advice for a directory that belongs to another cluster or server.
fn wrong_ids(arguments: &Arguments, found: &Examination) -> Option<Advice> {
    let identity = found.identity?;
    let cluster = arguments.cluster.unwrap_or(identity.cluster);
    let server = arguments.server.unwrap_or(identity.server);
    (cluster != identity.cluster || server != identity.server).then(|| Advice {
        title: "not what is expected",
        location: arguments.dir.display().to_string(),
        what: format!(
            "written by server {} of cluster {}; expected server {server} of cluster {cluster}",
            identity.server, identity.cluster
        ),
        means: "using another server's votes would break agreement; a node refuses to start here".into(),
        action: "correct the directory or the ids in the configuration".into(),
    })
}

fn of_torn(TornTail { path, offset, bytes }: &TornTail, is_open: bool) -> Advice {
    let location = format!("{}, offset {offset}", path.display());
    if is_open {
        return Advice {
            title: "a write under way",
            location,
            what: format!("{bytes} bytes of an unfinished write"),
            means: "the server that has the directory open is in the middle of writing".into(),
            action: "nothing".into(),
        };
    }
    Advice {
        title: "torn write",
        location,
        what: format!("{bytes} bytes of a write that a crash cut short"),
        means: "it was never synced, so nothing in it was acknowledged: nothing is lost, unless the disk has damaged its \
                last write in a way that looks the same".into(),
        action: "nothing: it is removed, and reported, when the server starts".into(),
    }
}

fn of_problem(problem: &LogError, found: &Examination) -> Advice {
    let LogError::Damaged { path, offset, record, damage } = problem else {
        return Advice {
            title: "cannot be read",
            location: problem.path().display().to_string(),
            what: problem.to_string(),
            means: "a node refuses to start here".into(),
            action: "follow the message, then check again".into(),
        };
    };
    let unread = found.segments.iter().filter(|segment| segment.state == SegmentState::Unread).count();
    let unread = match unread {
        0 => String::new(),
        count => format!(" ({count} later segments were not read)"),
    };
    Advice {
        title: "damage",
        location: format!("{}, offset {offset}", path.display()),
        what: format!("record {record} {damage}"),
        means: format!(
            "no intact record after it shows what this server promised or voted for{unread}, and it could break a \
             forgotten promise, so a node refuses to start here"
        ),
        action: format!(
            "keep the directory as it is, and leave this server out until `leasehold recover` has asked all the others, \
             which keep working while they are a majority. Never start the server under its id on an empty directory or \
             an older backup. If this is an incomplete copy (a file missing, or copied while the server ran), copy it \
             again from the stopped server. {LOOK}"
        ),
    }
}

/// Advice for when a disk has lost or corrupted data.
const LOOK: &str = "Check the disk (`dmesg`, `smartctl -a`) and, if it is healthy, the memory";

fn of_gap(gap: &DamagedRange) -> Advice {
    let end =
        if gap.end_path == gap.path { String::new() } else { format!(" of {}", gap.end_path.display()) };
    let location = format!("{}, offset {} to {}{end}", gap.path.display(), gap.offset, gap.end_offset);
    if gap.is_harmless() {
        return Advice {
            title: "damage without loss",
            location,
            what: format!("record {} {}", gap.record, gap.damage),
            means: "the rest of the log implies its contents".into(),
            action: format!("start the server as usual. {LOOK}"),
        };
    }
    let lacks = gap.lacks.iter().map(|(group, slot)| format!("group {group} up to slot {slot}"));
    Advice {
        title: "damage",
        location,
        what: format!("record {} {}", gap.record, gap.damage),
        means: format!(
            "{} lost. Later records show this server's promises but not its votes, so it does not vote until it has \
             relearnt the affected slots ({})",
            if gap.records == 1 { "1 record is".into() } else { format!("{} records are", gap.records) },
            lacks.collect::<Vec<_>>().join(", ")
        ),
        action: format!(
            "start the server as usual: it fetches what it lacks from the others, and the damaged file is deleted once \
             two snapshots cover it. {LOOK}"
        ),
    }
}

fn of_snapshot(snapshot: &SnapshotSummary) -> Option<Advice> {
    let damage = snapshot.damage.as_ref()?;
    Some(Advice {
        title: "damaged snapshot",
        location: snapshot.path.display().to_string(),
        what: damage.clone(),
        means: "the older snapshot and the log, or another server's snapshot, replace it".into(),
        action: format!("start the server as usual. {LOOK}"),
    })
}
