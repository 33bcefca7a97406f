//! Notices that a path drops long datagrams, and finds a size that it carries (RFC 8899).

use std::time::Duration;

use crate::datagram::{DATAGRAM_BYTES_DEFAULT, DATAGRAM_BYTES_MIN};

/// In so many round trips long datagrams are lost and only shorter ones arrive, before the size is lowered.
const LOSSES_MAX: u8 = 3;
/// So many probes of the former size are then lost, before chance is ruled out.
const PROBES_MAX: u8 = 8;
/// The pause between later probes. It is fixed, because it waits for somebody to mend the network.
const RAISE_AFTER: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(super) struct Mtu {
    /// The sizes to choose from, longest first, without what encryption adds.
    sizes: Vec<usize>,
    chosen: usize,
    suspicion: Option<Suspicion>,
    probes_lost: u8,
    /// When the next longer size is tried; none while a probe is in flight.
    probe_at: Option<Duration>,
}

/// No datagram of this size has arrived during so many losses.
#[derive(Debug)]
struct Suspicion {
    bytes: usize,
    losses: u8,
    /// The first datagram that was sent after the latest of them.
    next: u64,
}

impl Mtu {
    pub(super) fn new(configured: usize, overhead: usize) -> Self {
        let shorter =
            [DATAGRAM_BYTES_DEFAULT - overhead, DATAGRAM_BYTES_MIN].into_iter().filter(|&it| it < configured);
        Self {
            sizes: [configured].into_iter().chain(shorter).collect(),
            chosen: 0,
            suspicion: None,
            probes_lost: 0,
            probe_at: None,
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.sizes[self.chosen]
    }

    /// The size that the path is known to drop, if any.
    pub(super) fn dropped(&self) -> Option<usize> {
        self.longer().filter(|_| self.probes_lost >= PROBES_MAX)
    }

    fn longer(&self) -> Option<usize> {
        Some(self.sizes[self.chosen.checked_sub(1)?])
    }

    /// The size of a probe, if one is due.
    pub(super) fn take_probe(&mut self, now: Duration) -> Option<usize> {
        self.probe_at.take_if(|at| *at <= now).and(self.longer())
    }

    /// Notes that nothing is in flight any more.
    pub(super) fn forget_probe(&mut self) {
        self.probe_at.get_or_insert_default();
    }

    pub(super) fn on_arrived(&mut self, bytes: usize) {
        self.suspicion.take_if(|it| it.bytes <= bytes);
        if self.longer() == Some(bytes) {
            self.choose(self.chosen - 1);
        }
    }

    pub(super) fn on_probe_lost(&mut self, now: Duration) {
        self.probes_lost = self.probes_lost.saturating_add(1);
        self.probe_at = Some(if self.probes_lost < PROBES_MAX { now } else { now + RAISE_AFTER });
    }

    /// Notes the loss of datagram `number`. `next` is the first that is not sent yet.
    pub(super) fn on_lost(&mut self, bytes: usize, number: u64, next: u64) {
        if bytes > self.bytes() || bytes <= DATAGRAM_BYTES_MIN {
            return;
        }
        let suspicion = self.suspicion.get_or_insert(Suspicion { bytes, losses: 0, next: number });
        if number >= suspicion.next {
            *suspicion = Suspicion { bytes: bytes.min(suspicion.bytes), losses: suspicion.losses + 1, next };
        }
        if suspicion.losses == LOSSES_MAX {
            let shorter = self.sizes.partition_point(|&size| size >= suspicion.bytes);
            self.choose(shorter);
        }
    }

    fn choose(&mut self, size: usize) {
        (self.chosen, self.suspicion, self.probes_lost, self.probe_at) =
            (size, None, 0, Some(Duration::ZERO));
    }
}
