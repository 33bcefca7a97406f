//! Warns when this server's paths or disk are too slow for the settings, by the rule under which a leader is proved to stay.

use spec::internal::timely_limit;
use spec::{Config, ServerId, Span};

use crate::server::protocol::delays::SCHEDULING;
use crate::support::clock::{NANOS_PER_MILLI, to_millis};

/// An answer may wait for the sync that is running, and then for its own.
const SYNCS: i64 = 2;
/// The rule asks for more than three rounds to a term. The advice leaves some room.
const ROUNDS_ADVISED: i64 = 4;
/// A round must be too slow at so many heartbeats in a row.
const SLOW_HEARTBEATS: usize = 12;

/// What a request and its answer have to wait for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Round {
    /// The farthest voter.
    pub(crate) peer: ServerId,
    pub(crate) round_trip: Span,
    pub(crate) sync: Span,
}

impl Round {
    fn takes(&self) -> Span {
        Span(self.round_trip.0 + self.sync.times(SYNCS).0 + SCHEDULING.0)
    }
}

#[derive(Debug, Default)]
pub(crate) struct Timeliness {
    /// The rounds since the last that was in time.
    slow: Vec<Round>,
    /// The term that was last advised.
    advised: Span,
}

impl Timeliness {
    /// An alarm, if rounds keep taking too long. Called at each heartbeat.
    pub(crate) fn check(&mut self, config: &Config, round: Option<Round>) -> Option<String> {
        let limit = timely_limit(config).unwrap_or(config.renew_interval);
        match round.filter(|it| it.takes() >= limit && it.takes().times(3) >= self.advised) {
            Some(round) => self.slow.push(round),
            None => self.slow.clear(),
        }
        if self.slow.len() < SLOW_HEARTBEATS {
            return None;
        }
        let round = self.slow.drain(..).min_by_key(Round::takes)?;
        self.advised = round.takes().times(ROUNDS_ADVISED).max(config.lease_term);
        let [term, third] = [1, 3]
            .map(|parts| (self.advised.0 / parts / NANOS_PER_MILLI).unsigned_abs().next_multiple_of(50));
        let remedy = match config.lease_term {
            Span::ZERO => format!("`renew_ms = {third}`"),
            _ => format!("`lease_ms = {term}`, and no `renew_ms`,"),
        };
        Some(format!(
            "a round trip to server {} ({:.0} ms), two syncs ({:.0} ms each) and {:.0} ms for a late timer take {:.0} ms, and the \
             settings allow less than {:.0} ms. A leader that needs such answers may lose its place. Set {remedy} on all servers",
            round.peer,
            to_millis(round.round_trip),
            to_millis(round.sync),
            to_millis(SCHEDULING),
            to_millis(round.takes()),
            to_millis(limit),
        ))
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::support::clock::millis;

    fn lease(ms: i64) -> Config {
        Config::new(ServerId(0), 3, millis(ms))
    }

    /// The alarms while these round trips and syncs come in turn.
    fn alarms(config: &Config, times: &[(i64, i64)]) -> Vec<String> {
        let round = |&(trip, sync)| Round { peer: ServerId(1), round_trip: millis(trip), sync: millis(sync) };
        let mut timeliness = Timeliness::default();
        times.iter().cycle().take(100).filter_map(|it| timeliness.check(config, Some(round(it)))).collect()
    }

    #[test]
    fn a_short_lease_is_told_once_with_a_value_that_is_then_accepted() {
        assert_matches!(&alarms(&lease(250), &[(200, 0)])[..], [it] if it.contains("`lease_ms = 850`"));
        assert!(alarms(&lease(850), &[(200, 0)]).is_empty());
        let without = Config { lease_term: Span::ZERO, ..lease(250) };
        assert_matches!(&alarms(&without, &[(200, 0)])[..], [it] if it.contains("`renew_ms = 300`"));
    }

    #[test]
    fn the_alarm_begins_where_round_trip_and_syncs_fill_a_third_of_the_lease() {
        let counts = [(89, 0), (90, 0), (1, 44), (0, 45), (49, 20), (50, 20)]
            .map(|it| alarms(&lease(300), &[it]).len());
        assert_eq!(counts, [0, 1, 0, 1, 0, 1]);
    }

    #[test]
    fn a_renewal_interval_above_or_below_a_third_lowers_the_limit() {
        for renew in [50, 200] {
            let config = Config { renew_interval: millis(renew), ..lease(300) };
            assert!(alarms(&config, &[(39, 0)]).is_empty());
            assert_matches!(&alarms(&config, &[(40, 0)])[..], [it] if it.contains("`lease_ms = 300`, and no `renew_ms`"));
        }
    }

    #[test]
    fn single_slow_syncs_raise_no_alarm() {
        assert!(alarms(&lease(250), &[(1, 900), (1, 900), (1, 1)]).is_empty());
    }
}
