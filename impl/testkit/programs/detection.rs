//! The detection score: which of the model's variants the simulation finds, when whole servers are built with them.
//!
//! A variant replaces one rule of Paxos, or makes one mistake outside the handlers (`model variants` describes each). Every
//! server of a simulated cluster runs the variant, seed after seed, until a run fails: a response contradicts an earlier one,
//! two servers diverge or hold a lease at once, no client is answered, or an assertion fails in a server. The runs are those
//! of `sim/tests/random.rs`, all of which pass with the correct rules.
//!
//! If a variant changes behaviour but is not found, [`NOT_FOUND`] says why. A missing reason is an error: improve the
//! simulation or add the reason. `ci/evidence.sh` copies the output into `docs/evidence.md`.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::{self, catch_unwind};
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::Instant;

use clap::Parser;
use leasehold::sim::{Fault, Plan};
use model::exit::Exit;
use model::variants::{self, Description, Variant};

/// The number of seeds in the score.
const SEEDS: u64 = 25;

/// Variants whose mistake is in the handlers' caller, not in a rule. Trace replay exists to catch these, so it counts.
const BY_CALLER: &[Variant] = &[
    Variant::AcceptBeforeDurable,
    Variant::FailedWrite,
    Variant::GrantBeforeItsRecord,
    Variant::NoRetry,
    Variant::OwnVoteBeforeWrite,
    Variant::PrepareBeforeDurable,
    Variant::PromiseBeforeDurable,
    Variant::ReadWithEarlierTime,
];

const RARE: &str = "found too, but after more runs: `ci/test.sh --more` makes up to 200";

/// Variants that are not found, with the reason. Each either changes behaviour in one of the runs, or cannot do so at all.
const NOT_FOUND: &[(&str, &str)] = &[
    ("hole-filled-with-anything", "it opens a session that nobody uses"),
    (
        "thesis-holes-stay-open",
        "shows only if every later leader hears of a vote above the hole, and of none in it",
    ),
    ("lagging-server-elected", "shows only if catching up takes longer than the silence that is allowed"),
    (
        "stale-promise",
        "shows only if a promise arrives during its candidate's next attempt, and lacks a vote cast since",
    ),
    ("promises-below", "in the model, too, only the refinement falls"),
    (
        "vote-promises-nothing",
        "shows only if who votes for a leader whose Prepare it missed then hears an older leader",
    ),
    ("snapshot-forgets-promise", "shows only if an older leader is heard right after a snapshot"),
    (
        "thesis-votes-without-view",
        "shows only if a server leads again, proposes another value than before, and a vote for the first is late",
    ),
    (
        "refuted-leader-stays",
        "shows only if that leader's next commit notice reaches a server that voted for its value",
    ),
    ("thesis-promise-in-one-piece", RARE),
    ("copies-restart-timers", RARE),
    (
        "grant-term-forgotten",
        "shows only if a restarted grantor elects another in the second half of the term",
    ),
    ("grant-shortened", "all servers grant for the same term"),
    ("term-unchecked", "all servers have the same terms"),
    (
        "thesis-forsake-without-view",
        "shows only if a Release arrives when the next leader has its lease, and its grantor then elects a third",
    ),
    ("lease-resumed", "not built: a server keeps no lease on its disk"),
    (
        "grants-of-other-views",
        "shows only if a server leads twice within a term, and grants of the first view are late",
    ),
    ("lease-from-ack", "shows only if another is elected in the time that one message took"),
    ("lease-held-at-its-end", "it is about one nanosecond"),
    ("clock-set-back", "servers compare their clocks, and soon do not rely on one that is wrong"),
    ("thesis-refusal-quits", "each time it costs an election, which takes less than two seconds"),
    (
        "votes-while-damaged",
        "shows only if the lost vote was one that had chosen a value, and nobody else tells of it",
    ),
    (
        "old-incarnation-heard",
        "a server hears nothing of an earlier life of another: its handlers are not asked",
    ),
    (
        "recovers-from-quorum",
        "shows only if the server that is not asked is the only one that knows of a vote",
    ),
    (
        "reported-votes-dropped",
        "shows only if a disk is lost whose vote chose a value of which nobody has learnt yet",
    ),
    (
        "recovers-without-wait",
        "shows only if the server is back before the lease is over that its lost disk granted",
    ),
    ("thesis-grant-forgotten", "shows only if a grantor restarts and elects another within the term"),
    (
        "rounds-outlast-doubt",
        "shows only if another is elected within the term of a grant from the time of the doubt",
    ),
    (
        "grants-of-other-rounds",
        "shows only if several rounds in a row lose grants, and another is elected meanwhile",
    ),
    ("old-votes-kept", "shows only if a vote on the lost disk is what makes a quorum"),
    ("snapshot-without-epoch", RARE),
    ("membership-from-vote", "shows only if a change is voted for, and another value is chosen in its slot"),
    ("change-without-quorum", "shows only if a leader dies before anybody else has voted for its change"),
    ("lease-outlives-epoch", "shows only if a leader that is removed is read from before it has made room"),
    (
        "joins-too-early",
        "shows only if those are gone for good who know what came before, and here all come back",
    ),
    (
        "commits-behind-change",
        "shows only if the old members choose a value behind the change, and the new ones hear of none of the votes",
    ),
    ("everybody-counts", "shows only if a vote that a learner made up for is missed by the next leader"),
    (
        "older-snapshot-truncates",
        "not built: a server has the state of a snapshot only if that is newer than its own",
    ),
    (
        "middle-part-first",
        "shows only if a promise has three parts, the first is overtaken, and it alone reports a chosen value",
    ),
    (
        "reads-share-confirmation",
        "shows only if a leader without a lease is replaced between two reads that wait at once",
    ),
];

const AFTER_HELP: &str = "\
Examples:
  detection                                    try all variants
  detection wiped-disk thesis-quorum-half      try two variants
  detection --seeds 5 --must-fall wiped-disk   fail unless the simulation finds this variant

Exit codes: 0 all as expected; 13 a variant was missed without a listed reason or found despite one, or a control failed";

#[derive(Parser)]
#[command(about = "Show which model variants the simulation finds", after_help = AFTER_HELP)]
struct Arguments {
    /// Variants to try (default: all)
    #[arg(value_name = "NAME", value_parser = variants::all().map(|variant| variant.name).collect::<Vec<_>>(), hide_possible_values = true)]
    names: Vec<String>,
    /// Maximum number of simulation runs per variant
    #[arg(long, value_name = "N", default_value_t = SEEDS)]
    seeds: u64,
    /// Fail unless every named variant is found, even those listed as known misses
    #[arg(long, requires = "names")]
    must_fall: bool,
}

/// How a variant was found.
struct Found {
    seed: u64,
    /// The simulation's failure message.
    complaint: String,
}

struct Row {
    variant: &'static Description,
    found: Option<Found>,
    /// The first seed that fails only in trace replay, which shows that the variant changed behaviour.
    differs: Option<u64>,
}

impl Row {
    fn reason(&self) -> Option<&'static str> {
        let written = || NOT_FOUND.iter().find(|(name, _)| *name == self.variant.name).map(|&(_, why)| why);
        self.variant.harmless.or_else(written)
    }

    /// The mismatch between this result and the expected one, if any.
    fn mistake(&self) -> Option<&'static str> {
        match (&self.found, self.reason()) {
            (Some(_), _) if self.variant.harmless.is_some() => Some("is a control, and was found"),
            (Some(_), Some(_)) => Some("was found, and has a reason why not"),
            (None, None) if self.differs.is_some() => Some("was not found, and has no reason"),
            _ => None,
        }
    }
}

thread_local! {
    /// This thread's first panic message since the last check.
    static PANICKED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// The run of a seed in which all servers have the variant.
fn plan(variant: Variant, seed: u64) -> Plan {
    const BAD_CLOCKS: [Fault; 3] = [Fault::RateBeyond, Fault::StandStill, Fault::Jump];
    let mut plan = Plan { rules: variant, ..Plan::of_seed(seed) };
    // These variants are simulated clock faults, whose consequences are normally excused until the fault is detectable.
    let clocks = match variant {
        Variant::ClockStops => Fault::StandStill,
        Variant::ClockSetBack => Fault::Jump,
        _ => return plan,
    };
    plan.strikes.retain(|fault| !BAD_CLOCKS.contains(fault));
    plan.strikes.push(clocks);
    plan.excuses_clocks = false;
    plan
}

/// The failure message's prefix when nothing was visibly wrong, but a server deviated from its handlers.
const REPLAY: &str = "the replay of what the servers wrote down";

/// Runs a seed. Returns the failure message, if any.
fn try_seed(variant: Variant, seed: u64) -> Option<String> {
    let ended = catch_unwind(|| plan(variant, seed).run());
    let panicked = PANICKED.take();
    match ended {
        Ok(Ok(_)) => None,
        Ok(Err(report)) => {
            // The report starts with the place and time; the event history follows.
            let first = report.lines().next().unwrap_or_default();
            let complaint = first.split_once(" ms: ").map_or(first, |(_, complaint)| complaint);
            Some(if complaint.starts_with(REPLAY) { REPLAY } else { complaint }.into())
        }
        Err(_) => Some(format!("an assertion: {}", panicked.unwrap_or_default())),
    }
}

fn try_variant(variant: &'static Description, seeds: u64) -> Row {
    let begun = Instant::now();
    let (mut found, mut differs) = (None, None);
    for seed in 0..seeds {
        let Some(complaint) = try_seed(variant.variant, seed) else { continue };
        if complaint != REPLAY || BY_CALLER.contains(&variant.variant) {
            found = Some(Found { seed, complaint });
            break;
        }
        differs.get_or_insert(seed);
    }
    let outcome = match (&found, differs) {
        (Some(found), _) => format!("found by seed {}: {}", found.seed, found.complaint),
        (None, Some(seed)) => format!("not found; it makes a difference with seed {seed}"),
        (None, None) => "not found; it makes no difference".into(),
    };
    eprintln!("{}: {outcome}, {:.1} s", variant.name, begun.elapsed().as_secs_f64());
    Row { variant, found, differs }
}

/// Tries variants on all cores.
fn try_all(chosen: &[&'static Description], seeds: u64) -> Vec<Row> {
    let next = AtomicUsize::new(0);
    let (done, rows) = mpsc::channel();
    let work = || {
        let done = done.clone();
        while let Some(variant) = chosen.get(next.fetch_add(1, Ordering::Relaxed)) {
            let _ = done.send(try_variant(variant, seeds));
        }
    };
    let threads = thread::available_parallelism().map_or(1, std::num::NonZero::get);
    thread::scope(|scope| (0..threads).for_each(|_| _ = scope.spawn(work)));
    drop(done);
    let mut rows: Vec<_> = rows.into_iter().collect();
    rows.sort_by_key(|row| chosen.iter().position(|variant| variant.name == row.variant.name));
    rows
}

/// Strips the numbers from a failure message, so that similar ones can be grouped.
fn kind_of(complaint: &str) -> String {
    let has_number = |word: &&str| word.contains(|character: char| character.is_ascii_digit());
    let what = complaint.split(" (").next().unwrap_or_default();
    let words = what.split(' ').map(|word| if has_number(&word) { "…" } else { word });
    let mut words: Vec<_> = words.collect();
    words.dedup();
    words.join(" ")
}

fn print(rows: &[Row]) {
    let mut kinds: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (row, found) in rows.iter().filter_map(|row| Some((row, row.found.as_ref()?))) {
        let runs = found.seed + 1;
        kinds.entry(kind_of(&found.complaint)).or_default().push(format!("`{}` {runs}", row.variant.name));
    }
    let controls = rows.iter().filter(|row| row.variant.harmless.is_some()).count();
    let found = rows.iter().filter(|row| row.found.is_some()).count();
    println!("{found} of {} broken rules are found:\n", rows.len() - controls);
    println!("| what the simulation says | of which variant, after how many runs |\n| --- | --- |");
    kinds.iter().for_each(|(kind, names)| println!("| {kind} | {} |", names.join(", ")));
    println!(
        "\nThe others are not:\n\n| variant | what is wrong | first run with a difference | why nothing shows |"
    );
    println!("| --- | --- | ---: | --- |");
    for row in rows.iter().filter(|row| row.found.is_none() && row.variant.harmless.is_none()) {
        let differs = row.differs.map_or("none".into(), |seed| (seed + 1).to_string());
        let why = row.reason().unwrap_or("in no run did a server do anything else for it");
        println!("| `{}` | {} | {differs} | {why} |", row.variant.name, row.variant.deviation);
    }
}

fn main() -> ExitCode {
    let Arguments { names, seeds, must_fall } = Arguments::parse();
    panic::set_hook(Box::new(|panicked| {
        let payload = panicked.payload();
        let text = payload.downcast_ref::<&str>().copied();
        let text =
            text.or_else(|| payload.downcast_ref::<String>().map(String::as_str)).unwrap_or("no words");
        let at = panicked.location().map_or(String::new(), |at| format!(" ({}:{})", at.file(), at.line()));
        PANICKED.with_borrow_mut(|first| _ = first.get_or_insert_with(|| format!("{text}{at}")));
    }));
    let is_chosen =
        |variant: &&Description| names.is_empty() || names.iter().any(|name| variant.name == name);
    let chosen: Vec<_> = variants::all().filter(is_chosen).collect();
    let rows = try_all(&chosen, seeds);
    print(&rows);

    // The reasons do not apply to fewer runs.
    let mistake = |row: &Row| match must_fall {
        true => row.found.is_none().then_some("was not found"),
        false => row.mistake().filter(|_| seeds == SEEDS),
    };
    let mistakes: Vec<_> = rows.iter().filter_map(|row| Some((row.variant.name, mistake(row)?))).collect();
    mistakes.iter().for_each(|(name, mistake)| eprintln!("error: {name} {mistake}"));
    if mistakes.is_empty() { Exit::Done.into() } else { Exit::Survived.into() }
}
