//! The store under an operator's commands: scripted, and from [seeds](super::seeds).

use leasehold::sim::Plan;
use leasehold::sim::operations::{Activity, Count, Counts, Report, Scenario};
use leasehold_engine::support::clock::millis;
use leasehold_store::admin::Command;
use leasehold_testkit::sim::workloads::store::{self, Data};
use spec::{ServerId, ServerSet};

use super::seeds;

/// What never happens proves nothing.
fn assert_tries_everything(counts: &Counts) {
    for activity in Activity::COMMANDS {
        let count @ Count { done, killed, resumed, .. } = counts.of(activity);
        assert!(
            done > 0 && killed > 0 && (resumed > 0 || activity == Activity::Export),
            "{activity:?}: {count:?}"
        );
    }
    for activity in Activity::OTHERS {
        assert!(counts.of(activity).done > 0, "{activity:?}");
    }
    assert!(counts.of(Activity::Export).paused > 0);
}

fn run_each_command(seed: u64) -> Result<Report, String> {
    let set = |servers: [u8; 3]| servers.into_iter().map(ServerId).collect::<ServerSet>();
    let mut data = Data::new(1, 6, false);
    data.script = vec![
        Command::AddVoter(ServerId(3)),
        Command::Remove(ServerId(0)),
        Command::Replace { old: ServerId(1), new: ServerId(4) },
        Command::Set(set([3, 4, 5])),
        Command::AddGroup(None),
        Command::AddGroup(Some(set([3, 4, 5]))),
        Command::Spread([].into()),
        Command::RemoveGroup(1),
        Command::RemoveGroup(0), // Refused.
    ];
    let plan = Plan {
        servers: 3,
        strikes: Vec::new(),
        loss_percent: 0,
        late_within: millis(100),
        snapshot_slots: 100_000,
        datagram_bytes: 60_000,
        faults_for: millis(40_000),
        keys: false,
        ..Scenario::of_seed(seed).plan
    };
    let mut world = store::world(&plan, data);
    let mut report = Report::default();
    report.findings = world.run()?;
    report.counts = world.workload_as::<store::Cluster>().counts();
    Ok(report)
}

#[needs::long]
#[test]
fn each_command_is_killed_and_run_again_to_its_end() {
    let mut sum = Report::default();
    seeds::run(seeds::chosen(1), run_each_command).iter().for_each(|report| sum.add(report));
    if seeds::are_representative() {
        assert_tries_everything(&sum.counts);
    }
}

#[needs::long]
#[test]
fn every_message_is_true_and_every_reader_right_whichever_command_is_interrupted() {
    let reports = seeds::run(seeds::chosen(5), |seed| Scenario::of_seed(seed).with_upkeep().run());
    let (runs, mut sum) = (reports.len(), Report::default());
    reports.iter().for_each(|report| sum.add(report));
    let Report { findings, counts, .. } = sum;
    // The table in docs/measurements.md.
    println!(
        "\n| in {runs} seeds, {} simulated minutes | done | failed | killed | paused | resumed |",
        findings.simulated_ms / 60_000
    );
    println!("| --- | ---: | ---: | ---: | ---: | ---: |");
    for activity in Activity::COMMANDS.into_iter().chain(Activity::OTHERS) {
        let Count { done, failed, killed, paused, resumed, .. } = counts.of(activity);
        println!("| {} | {done} | {failed} | {killed} | {paused} | {resumed} |", label(activity));
    }
    if runs >= seeds::MANY {
        assert_tries_everything(&counts);
        assert!(Activity::COMMANDS.iter().all(|&it| counts.of(it).paused > 0));
        assert!(
            counts.of(Activity::Refound).failed > 0 && findings.faults.kinds().count() >= 28,
            "{findings:?}"
        );
        assert!(findings.disks_recovered > 0 && findings.snapshots_fetched > 0, "{findings:?}");
    }
}

/// With this seed, a key is written, moves and is written again while a new watch waits for one group's answer.
#[needs::long]
#[test]
fn a_watch_that_begins_while_a_key_moves_skips_none_of_its_changes() {
    Scenario::of_seed(158).run().unwrap_or_else(|failure| panic!("{failure}"));
}

/// With this seed, a leader stores that a transaction is committed, and crashes before any server has applied that transaction.
#[needs::long]
#[test]
fn a_salvage_may_have_a_committed_write_that_no_server_has_applied() {
    Scenario::of_seed(191_739_667).with_upkeep().run().unwrap_or_else(|failure| panic!("{failure}"));
}

/// With this seed, a group is removed after an export has frozen the directory, and before that export freezes the other groups.
#[needs::long]
#[test]
fn an_export_has_no_stale_keys_of_a_group_that_is_removed_during_its_freeze() {
    run_each_command(921_899_499).unwrap_or_else(|failure| panic!("{failure}"));
}

/// With this seed, a key whose time is up moves to a group. That group then gets its first quota, and a write of the key.
#[needs::long]
#[test]
fn a_watch_reports_the_expiry_of_a_key_that_a_first_quota_has_hidden() {
    Scenario::of_seed(728_351_165).with_upkeep().run().unwrap_or_else(|failure| panic!("{failure}"));
}

/// With this seed, a key expires in a frozen group, and then another key in a group that the export has yet to freeze.
#[needs::long]
#[test]
fn an_export_may_have_a_key_that_expired_during_its_freeze() {
    Scenario::of_seed(520_599_848).with_upkeep().run().unwrap_or_else(|failure| panic!("{failure}"));
}

#[test]
fn a_run_follows_from_its_seed() {
    let mut scenario = Scenario::of_seed(1);
    scenario.plan.faults_for = millis(3_000);
    assert_eq!(scenario.run().unwrap(), scenario.run().unwrap(), "event by event, as the trace's hash says");
}

/// An activity's name in the manual's table.
fn label(activity: Activity) -> &'static str {
    match activity {
        Activity::MembersAdd => "`members add`",
        Activity::MembersRemove => "`members remove`",
        Activity::MembersSet => "`members set`",
        Activity::MembersReplace => "`members replace`",
        Activity::GroupsAdd => "`groups add`",
        Activity::GroupsAddAt => "`groups add --at`",
        Activity::GroupsSpread => "`groups spread`",
        Activity::GroupsRemove => "`groups remove`",
        Activity::Export => "`kv export`",
        Activity::Watch => "`kv watch`",
        Activity::WatchMoments => "`kv watch --moments`",
        Activity::Refound => "`refound`",
        Activity::Write => "write",
        Activity::Read => "read",
        Activity::List => "list of keys",
        Activity::CountKeys => "count of keys",
        Activity::Move => "move of a partition",
        Activity::Expiry => "expiry of a key",
        Activity::Effect => "change that a watch reports",
        Activity::Moment => "cut that a watch reports",
        Activity::SwitchedOff => "message `may be switched off`",
        Activity::NothingChanged => "message `nothing was changed`",
        Activity::AllWell => "message `all well`",
        _ => panic!("{activity:?} needs a label"),
    }
}
