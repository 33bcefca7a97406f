//! Sampled runs that no [`State`](crate::state::State) could hold, because they have thousands of messages and fine-grained time. The
//! replicas run by value, so such a run is told in words, and is repeated by its seed.
//!
//! `setting` draws a run's parameters, and `cluster` runs the replicas. `stability` and `long` each have a schedule and judges.

mod cluster;
mod event;
mod long;
mod setting;
mod stability;

use crate::random::Random;
use crate::step::calls::guarded_in;
use crate::system::properties::NO_PANIC;
use crate::variants::rule_set::RuleSet;
use cluster::Cluster;
pub use event::{Event, Step};
pub use setting::Setting;

/// A property that is violated, and why.
type Fault = (&'static str, String);

/// What a run is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// A leader and one quorum are spared, and the leader must stay.
    TimelyQuorum,
    /// Many clients work through any faults, and long after them.
    Long,
}

/// One run, up to the step that violates a property, if any does.
pub struct Run {
    pub setting: Setting,
    /// Those since time 0.
    pub steps: Vec<Step>,
    /// The property that is violated, and why.
    pub fault: Option<(&'static str, String)>,
}

impl Run {
    /// Takes one run, and judges it by the properties that are not `skipped`. A panic ends it all the same.
    pub fn take(kind: Kind, rules: RuleSet, mut random: Random, skipped: &[&str]) -> Self {
        let (setting, mut steps) = (Setting::draw(kind, &mut random), Vec::new());
        let judged = guarded_in("a sampled run", || {
            let cluster = Cluster::new(&setting, rules, random);
            match kind {
                Kind::TimelyQuorum => stability::judge(cluster, skipped, &mut steps),
                Kind::Long => long::judge(cluster, skipped, &mut steps),
            }
        });
        let fault =
            judged.unwrap_or_else(|panic| Err((NO_PANIC, format!("the next step has {panic}")))).err();
        Self { setting, steps, fault }
    }
}
