//! A scope's bounds in one line.

use std::fmt::Display;

use super::{Clocks, OutOfBound, Scope};

#[derive(Default)]
struct Line(Vec<String>);

impl Line {
    fn bound(&mut self, key: &str, value: Option<impl Display>) {
        self.0.extend(value.map(|value| format!("{key}={value}")));
    }

    fn count(&mut self, key: &str, count: u8) {
        self.bound(key, Some(count).filter(|&count| count > 0));
    }

    /// A limit for each server or view, and one for all together. The first is left out if the second is as tight.
    fn each_and_all(&mut self, key: &str, unit: &str, each: u8, all: Option<u8>) {
        self.bound(key, all.filter(|_| each > 0));
        self.count(&format!("{key}-per-{unit}"), if all.is_some_and(|all| all <= each) { 0 } else { each });
    }

    fn switch(&mut self, name: &str, is_on: bool) {
        self.0.extend(is_on.then(|| name.into()));
    }
}

impl Scope {
    /// A one-line summary of the bounds. `model/REFERENCE.md` explains its terms.
    pub fn bounds(&self) -> String {
        let (mut line, limits) = (Line::default(), &self.limits);
        for (key, count) in [
            ("servers", self.servers),
            ("slots", self.slots),
            ("views", self.views),
            ("updates", self.updates),
        ] {
            line.bound(key, Some(count));
        }
        let from_to =
            |(first, last)| if first == last { format!("{first}") } else { format!("{first}-{last}") };
        line.bound("founders", self.founders);
        [self.change, self.other_change]
            .into_iter()
            .for_each(|it| line.bound("new-members", it.map(from_to)));
        line.switch("learners", self.learners);
        line.bound("views-per-server", Some(self.views_each).filter(|&views| views > 1));
        line.bound("first-leader", self.begun.then_some(0));
        line.bound(
            "cut-links",
            self.cut.map(|pairs| {
                // Fewer than three are written by repeating the last.
                let mut pairs = pairs.map(|(one, other)| format!("{one}-{other}")).to_vec();
                pairs.dedup();
                pairs.join(",")
            }),
        );
        line.bound("candidates", self.candidates);
        line.each_and_all("crashes", "server", self.crashes, self.crashes_together);
        let rounds = if self.lease.is_some() { "lease-requests" } else { "heartbeats" };
        line.each_and_all(rounds, "view", self.rounds, self.rounds_together);
        line.count("resignations", self.resigns);
        line.count("retries", self.retries);
        line.count("reads", self.reads);
        line.bound("quorums", self.quorums.map(|(phase1, phase2)| format!("{phase1}+{phase2}")));
        line.bound("lease", self.lease.map(|it| it.lease_term));
        line.bound("grant", self.lease.map(|it| it.grant_term));
        let drift =
            |Clocks { slow, fast, .. }| if slow == 0 { "any".into() } else { format!("{fast}/{slow}") };
        line.bound("drift", self.lease.map(drift));
        line.switch("no-lease-reads", !self.lease_reads);
        line.bound("faulty-clock", self.out_of_bound.map(|OutOfBound { server, .. }| server));
        line.bound("clock-doubts", self.out_of_bound.map(|it| it.doubts));
        line.switch("frozen-time", self.still);
        line.bound("lease-after-restart", self.restart_lease.map(|it| it.lease_term));
        line.bound("grant-after-restart", self.restart_lease.map(|it| it.grant_term));
        for (key, limit) in [
            ("sessions", self.sessions_max),
            ("values-per-catch-up", self.catch_up_max),
            ("votes-per-promise", self.part_votes),
            ("values-per-message", self.message_max),
            ("window", limits.window),
            ("window-values", limits.window_values),
            ("values-per-answer", limits.list_values),
            ("slots-ahead", limits.slots_ahead_max),
            ("waiting-requests", limits.waiting_max),
            ("slow-rounds", limits.slow_rounds),
        ] {
            line.bound(key, limit);
        }
        line.count("snapshots-per-server", self.compactions);
        line.count("lost-disks", self.wipes);
        line.count("damaged-disks", self.damages);
        for (name, is_on) in [
            ("opens-session", limits.opens),
            ("bundles", limits.bundles),
            ("ordered-changes", limits.changes_in_order),
            ("no-server-symmetry", limits.distinct_servers),
            ("no-update-symmetry", limits.distinct_updates),
            ("back-off", limits.backoff),
            ("all-timers", limits.timers),
            ("retransmissions", limits.timers && limits.repeats),
            ("pre-votes", self.pre_votes),
            ("delayed-writes", self.flush),
            ("own-messages-late", self.own_late),
            ("forwarding", self.forward),
            ("progress", self.recovery),
            ("lasting-faults", self.recovery && self.one_fault && self.survives_a_fault()),
            ("load", self.recovery && limits.load),
            ("long-timeout", self.recovery && self.patient),
        ] {
            line.switch(name, is_on);
        }
        line.0.join(" ")
    }
}
