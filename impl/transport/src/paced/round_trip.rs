//! Estimates a path's round trip, and the timeouts that follow from it (after RFC 9002, sections 5 and 6).

use std::time::Duration;

/// How long an acknowledgement waits for a datagram to share. Fixed, because both ends must know it.
pub(super) const ACK_DELAY: Duration = Duration::from_millis(10);
/// The precision of the system's timers.
pub(super) const GRANULARITY: Duration = Duration::from_millis(1);
/// Assumed before the first sample. It is a tenth of the RFC's, since a probe that comes too early is an empty datagram.
const INITIAL: Duration = Duration::from_millis(33);
/// The least that a sample counts as, so that rates stay finite.
const SAMPLE_MIN: Duration = Duration::from_micros(10);
/// The most: a longer one was measured while a process stood still.
const SAMPLE_MAX: Duration = Duration::from_secs(1);
/// How many samples make a minimum.
const RECENT: usize = 4;

#[derive(Debug)]
pub(super) struct RoundTrip {
    smoothed: Duration,
    variation: Duration,
    /// The latest samples, newest first.
    recent: Option<[Duration; RECENT]>,
    /// The latest samples of datagrams that met no queue of this sender's making, newest first.
    unloaded: [Duration; RECENT],
    /// When a sample was last far above the recent ones.
    jumped_at: Duration,
    /// How late datagrams have been that arrived after all (RFC 8985, section 6.2).
    reordering: Duration,
}

impl Default for RoundTrip {
    fn default() -> Self {
        Self {
            smoothed: INITIAL,
            variation: INITIAL / 2,
            recent: None,
            unloaded: [Duration::MAX; RECENT],
            jumped_at: Duration::ZERO,
            reordering: Duration::ZERO,
        }
    }
}

impl RoundTrip {
    /// Takes the sample of a datagram that was acknowledged `now`, after the peer had held the acknowledgement for `delay`.
    pub(super) fn note(&mut self, (sent_at, now): (Duration, Duration), delay: Duration, was_loaded: bool) {
        let sample = now.saturating_sub(sent_at + delay);
        if self.recent().is_some_and(|recent| sample > 2 * recent + ACK_DELAY) {
            // One pause of a process delays all datagrams that are in flight, so together they count as one sample.
            if sent_at < self.jumped_at {
                return;
            }
            self.jumped_at = now;
        }
        let sample = sample.clamp(SAMPLE_MIN, SAMPLE_MAX);
        if let Some(recent) = &mut self.recent {
            self.variation = (3 * self.variation + self.smoothed.abs_diff(sample)) / 4;
            self.smoothed = (7 * self.smoothed + sample) / 8;
            shift_in(recent, sample);
        } else {
            (self.smoothed, self.variation, self.recent) = (sample, sample / 2, Some([sample; RECENT]));
        }
        if !was_loaded || sample < self.unloaded() {
            shift_in(&mut self.unloaded, sample);
        }
    }

    /// The least of the latest samples. Unlike their mean, it is not raised by one pause of either process.
    pub(super) fn recent(&self) -> Option<Duration> {
        self.recent?.into_iter().min()
    }

    pub(super) fn unloaded(&self) -> Duration {
        self.unloaded.into_iter().fold(Duration::MAX, Duration::min)
    }

    /// The mean, without what is left in it of such a pause.
    pub(super) fn smoothed(&self) -> Duration {
        self.smoothed.min(2 * self.recent().unwrap_or(INITIAL))
    }

    /// The age at which a datagram is lost, if a later one has arrived.
    pub(super) fn loss_delay(&self) -> Duration {
        let longer = self.smoothed().max(self.recent.map_or(INITIAL, |recent| recent[0]));
        longer + (longer / 8).max(GRANULARITY) + self.reordering
    }

    /// Notes that a datagram which counted as lost was acknowledged at this age.
    pub(super) fn note_late(&mut self, age: Duration) {
        let usual = self.recent().unwrap_or(INITIAL);
        self.reordering = self.reordering.max(age.saturating_sub(usual)).min(usual.max(ACK_DELAY));
    }

    /// Waiting for late datagrams delays the repair of real losses, so each of those shortens it.
    pub(super) fn note_loss(&mut self) {
        self.reordering -= self.reordering / 16;
    }

    /// The time after which an acknowledgement is overdue.
    pub(super) fn probe_timeout(&self) -> Duration {
        let smoothed = self.smoothed();
        smoothed + (4 * self.variation).min(2 * smoothed).max(GRANULARITY) + ACK_DELAY
    }

    /// For how long callers wait on the strength of so many probe timeouts. The limit holds even if every sample was of a pause.
    pub(super) fn callers_wait(&self, timeouts: u32) -> Duration {
        (timeouts * self.probe_timeout()).min(SAMPLE_MAX)
    }
}

fn shift_in(samples: &mut [Duration; RECENT], sample: Duration) {
    samples.copy_within(..RECENT - 1, 1);
    samples[0] = sample;
}
