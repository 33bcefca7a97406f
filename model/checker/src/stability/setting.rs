//! The parameters of one run: its servers, its settings, and how slow its timely quorum may be.

use spec::internal::timely_limit;
use spec::{Config, Phase, ServerId, ServerSet, Span};

use crate::random::Random;
use crate::system::quorums::is_quorum;

/// The lease term, in the unit of all times of a run.
const TERM: Span = Span(300);

/// The parameters of one run.
pub struct Setting {
    /// The leader's. The others differ only in `me`.
    pub config: Config,
    /// The leader, and just enough other servers for a quorum of both phases.
    pub timely: ServerSet,
    /// The longest that a message takes between the leader and a timely server.
    pub delay: i64,
    /// The longest that a message waits for a timely server's disk.
    pub sync: i64,
    /// The longest that a timer is late.
    pub lateness: i64,
}

impl Setting {
    /// Most settings use up all the time that the manual allows a timely quorum.
    pub(super) fn draw(random: &mut Random) -> Self {
        let servers = random.pick(&[3, 3, 4, 5, 5, 7]);
        let mut config = Config::new(ServerId(random.up_to(servers - 1)), servers, TERM);
        if random.one_in(3) {
            config.renew_interval = Span(TERM.0 * random.pick(&[1, 2, 5, 7]) / 10);
        }
        if random.one_in(4) {
            (config.phase1_quorum, config.phase2_quorum) = random.pick(&[(2, servers - 1), (servers - 1, 2)]);
        }
        let (members, mut timely) = (config.founders(), ServerSet::from_iter([config.me]));
        while timely != members.voters
            && ![Phase::One, Phase::Two].iter().all(|&it| is_quorum(&members, it, timely))
        {
            timely.insert(ServerId(random.up_to(servers - 1)));
        }
        let allowed = (timely_limit(&config).expect("leases are on").0 - 1) / random.pick(&[1, 1, 1, 4]);
        let delay = up_to(allowed / 2, random);
        let sync = up_to(allowed - 2 * delay, random);
        Self { config, timely, delay, sync, lateness: allowed - 2 * delay - sync }
    }

    /// The server that must stay the leader.
    pub fn leader(&self) -> ServerId {
        self.config.me
    }

    pub(super) fn servers(&self) -> impl Iterator<Item = ServerId> + use<> {
        (0..self.config.servers).map(ServerId)
    }
}

/// A time from zero to `most`, and often one of these two.
pub(super) fn up_to(most: i64, random: &mut Random) -> i64 {
    let between = random.time_up_to(most);
    random.pick(&[0, between, most, most])
}
