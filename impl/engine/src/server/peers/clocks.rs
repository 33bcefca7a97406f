//! Compares this server's clock with its peers', to tell the handlers which grants must not count towards a lease.
//!
//! A lease is safe as long as no grantor's clock runs faster than its holder's by more than `ε` (4.3.4). So the holder must act,
//! for each grantor separately: grants from one that is proved faster do not count. A holder whose own clock is slow finds every
//! peer faster, and gets no lease. A slower peer is harmless here, and is only reported: it finds this server faster, and acts
//! itself.
//!
//! A finding stands until the rates are proved to be within the bound for [`AGREE_FOR`], even if the peer restarts.

use spec::Span;

use crate::support::clock::{Pace, RateMeter, Rates, Sample, millis};

/// How long the rates must be proved to be within the bound before a clock is trusted again.
pub const AGREE_FOR: Span = millis(10_000);
const MILLION: i64 = 1_000_000;

/// A peer's clock relative to this server's.
#[derive(Clone, Default, Debug)]
pub(crate) struct PeerClock {
    meter: RateMeter,
    /// The direction in which it is known to be out of step, if any.
    apart: Option<Pace>,
}

/// A change in the assessment of a peer's clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Finding {
    Apart { pace: Pace, ppm: u64 },
    Agrees,
}

impl PeerClock {
    /// The direction in which it is out of step with this server's, if any.
    pub(crate) fn apart(&self) -> Option<Pace> {
        self.apart
    }

    /// Bounds on how much faster it runs.
    pub(crate) fn rates(&self) -> Option<Rates> {
        self.meter.rates()
    }

    /// Discards the samples: after a restart the peer's clock may show anything.
    pub(crate) fn restarted(&mut self) {
        self.meter.clear();
    }

    /// Marks the peer's clock as faster, because the local clock lost time.
    pub(crate) fn doubt(&mut self) {
        self.meter.clear();
        self.apart = Some(Pace::Faster);
    }

    pub(crate) fn note(&mut self, sample: Sample, drift_ppm: u32) -> Option<Finding> {
        let Self { meter, apart } = self;
        meter.note(sample);
        // The lower bound is the rate at which this server is faster than the peer by `ε`.
        let faster = i64::from(drift_ppm);
        let slower = -(faster * MILLION / (MILLION + faster)) - 1;
        let proved = |of: fn(Rates) -> i64| meter.until_now().map(move |(_, rates)| of(rates));
        let least = proved(|rates| rates.least_ppm).max().unwrap_or(i64::MIN);
        let most = proved(|rates| rates.most_ppm).min().unwrap_or(i64::MAX);
        let (pace, ppm) = if least > faster {
            (Pace::Faster, least.unsigned_abs())
        } else if most < slower {
            (Pace::Slower, most.unsigned_abs())
        } else {
            let agrees = meter.until_now().any(|(age, rates)| {
                age >= AGREE_FOR && rates.most_ppm <= faster && rates.least_ppm >= slower
            });
            return (agrees && apart.take().is_some()).then_some(Finding::Agrees);
        };
        meter.restart();
        // A clock that was too fast stays doubted, even if it is too slow now.
        let is_new = match apart {
            None => true,
            Some(before) => *before == Pace::Slower && pace == Pace::Faster,
        };
        if is_new {
            *apart = Some(pace);
        }
        is_new.then_some(Finding::Apart { pace, ppm })
    }
}
