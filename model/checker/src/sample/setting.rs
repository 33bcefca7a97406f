//! The parameters of one run: its servers, its settings, and how slow its links and disks may be.

use serde::{Deserialize, Serialize};
use spec::internal::timely_limit;
use spec::{Config, Phase, ServerId, ServerSet, Span};

use super::Kind;
use crate::scope::Limits;
use crate::state::quorums::is_quorum;
use crate::support::random::Random;

/// The lease term and the election timeout, in the unit of all times of a run.
pub(super) const TERM: Span = Span(300);

/// The parameters of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Setting {
    /// The founders, and any servers that may join.
    pub servers: u8,
    /// That of the server whose clock tells the run's time. With a timely quorum, this is the leader.
    pub config: Config,
    /// The leader, and just enough other servers for a quorum of both phases. None in a long run.
    pub timely: ServerSet,
    /// The longest that a message takes between the leader and a timely server.
    pub delay: i64,
    /// The longest that a message waits for a timely server's disk.
    pub sync: i64,
    /// The longest that a timer is late.
    pub lateness: i64,
    /// The longest that any other link or disk takes.
    pub(super) lag: i64,
    /// Whether that also holds for a server's messages to itself.
    pub(super) own_late: bool,
    /// Whether reads that arrive together are taken as one batch, and updates as one bundle.
    pub(super) batches: bool,
    /// Whether each server has a twin, and each batch is compared with its single inputs. That takes most of a run's time.
    pub(super) compares: bool,
    /// Whether disks fail. No server is then a quorum alone, and no quorum needs all.
    pub(super) disks_fail: bool,
}

impl Setting {
    /// No server is timely, timers are punctual, and inputs come one by one.
    pub(crate) fn plain(servers: u8, config: Config) -> Self {
        let (timely, delay, sync, lateness, lag, own_late, batches, compares, disks_fail) =
            Default::default();
        Self { servers, config, timely, delay, sync, lateness, lag, own_late, batches, compares, disks_fail }
    }

    pub(super) fn draw(kind: Kind, random: &mut Random) -> Self {
        let servers = random.pick(&[3, 3, 4, 5, 5, 7]);
        let founders = if kind == Kind::Long { random.pick(&[3, servers.min(5)]) } else { servers };
        let mut config = Config::new(ServerId(random.up_to(founders - 1)), founders, TERM);
        config.lease_reads = true;
        if random.one_in(3) {
            config.renew_interval = Span(TERM.0 * random.pick(&[1, 2, 5, 7]) / 10);
        }
        if random.one_in(4) {
            (config.phase1_quorum, config.phase2_quorum) =
                random.pick(&[(2, founders - 1), (founders - 1, 2)]);
        }
        let it = Self {
            own_late: random.one_in(3),
            compares: true,
            disks_fail: true,
            ..Self::plain(servers, config)
        };
        match kind {
            Kind::TimelyQuorum => it.with_timely_quorum(random),
            Kind::Long => it.with_small_limits(random),
        }
    }

    /// Most such settings use up all the time that the manual allows a timely quorum.
    fn with_timely_quorum(self, random: &mut Random) -> Self {
        let (members, mut timely) = (self.config.founders(), ServerSet::from_iter([self.config.me]));
        while timely != members.voters
            && ![Phase::One, Phase::Two].iter().all(|&it| is_quorum(&members, it, timely))
        {
            timely.insert(ServerId(random.up_to(self.servers - 1)));
        }
        let allowed = (timely_limit(&self.config).expect("leases are on").0 - 1) / random.pick(&[1, 1, 1, 4]);
        let delay = up_to(allowed / 2, random);
        let sync = up_to(allowed - 2 * delay, random);
        let lag = random.pick(&[1, delay / 2, delay, TERM.0]);
        Self { timely, delay, sync, lateness: allowed - 2 * delay - sync, lag, ..self }
    }

    fn with_small_limits(mut self, random: &mut Random) -> Self {
        let config = &mut self.config;
        if random.one_in(2) {
            (config.lease_term, config.grant_term) = (Span::ZERO, Span::ZERO);
        }
        let disks_fail = random.one_in(2);
        if !disks_fail && random.one_in(3) {
            (config.phase1_quorum, config.phase2_quorum) = any_quorums(config.servers, random);
        }
        let mut small = || random.one_in(3).then(|| 1 + random.up_to(7));
        let [window, window_values, list_values, ahead, waiting] = [(); 5].map(|()| small());
        let (slots_ahead_max, waiting_max) =
            (ahead.map(|it| it + window.unwrap_or(0)), waiting.map(|it| 2 * it));
        Limits { window, window_values, list_values, slots_ahead_max, waiting_max, ..Limits::NONE }
            .apply(config);
        config.catch_up_max = random.pick(&[1, 3, config.catch_up_max]);
        config.part_bytes = random.pick(&[1, 80, config.part_bytes]);
        config.sessions_max = random.pick(&[3, 8, 24, config.sessions_max]);
        Self {
            lateness: random.pick(&[0, 10]),
            lag: random.pick(&[4, 12, 40]),
            batches: !random.one_in(3),
            compares: random.one_in(8),
            disks_fail,
            ..self
        }
    }

    /// Whether a setting from a file is one that a long run could have.
    pub(super) fn is_possible(&self) -> bool {
        let Config {
            lease_term,
            grant_term,
            renew_interval,
            retry_interval,
            election_timeout,
            election_spread,
            ..
        } = self.config;
        let spans =
            [lease_term, grant_term, renew_interval, retry_interval, election_timeout, election_spread]
                .map(|it| it.0);
        self.config.validate().is_ok()
            && (self.config.servers..=7).contains(&self.servers)
            && self.timely.is_empty()
            && spans.iter().chain(&[self.lag, self.lateness]).all(|it| (0..100 * TERM.0).contains(it))
    }

    /// The server that must stay the leader, if there is a timely quorum.
    pub fn leader(&self) -> ServerId {
        self.config.me
    }

    pub(super) fn servers(&self) -> impl Iterator<Item = ServerId> + use<> {
        (0..self.servers).map(ServerId)
    }
}

/// Sizes for the quorums of both phases, which just overlap.
pub(super) fn any_quorums(voters: u8, random: &mut Random) -> (u8, u8) {
    let phase1 = 1 + random.up_to(voters - 1);
    (phase1, voters + 1 - phase1)
}

/// A time from zero to `most`, and often one of these two.
pub(super) fn up_to(most: i64, random: &mut Random) -> i64 {
    let between = random.time_up_to(most);
    random.pick(&[0, between, most, most])
}
