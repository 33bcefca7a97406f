//! A server's configuration, and its validation.

use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::types::history::Slot;
use crate::types::membership::{Epoch, Membership};
use crate::types::time::Span;
use crate::types::view::{SERVERS_MAX, ServerId, ServerSet};

/// One server's configuration. All servers of a group agree on everything but `me` and `lease_reads`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// Whether a leader with a lease answers reads alone. Reads then rest on the clocks' rates. By default a quorum confirms each read.
    // First, because that is where the reader of older traces inserts it.
    #[serde(default)]
    pub lease_reads: bool,
    /// This server (`myServerId`).
    pub me: ServerId,
    /// How many servers founded the group (`N`).
    pub servers: u8,
    /// Whether this server is no founder, and takes part only once a membership change names it.
    pub joins: bool,
    /// How many promises establish a view.
    pub phase1_quorum: u8,
    /// How many votes choose a value, and how many grants make a lease.
    pub phase2_quorum: u8,

    /// The holder's term `L` (4.3.4); zero switches leases off.
    pub lease_term: Span,
    /// The grantor's term `G`, longer than `L` by the drift margin; zero when leases are off.
    pub grant_term: Span,
    /// The bound `ε` on how much faster one clock may run than another, in millionths (4.3.4).
    pub drift_ppm: u32,
    /// How often a leader renews its lease; the thesis renews every third of the term (4.3.3).
    pub renew_interval: Span,

    /// How long a server waits for a sign of a leader before it stands for election.
    pub election_timeout: Span,
    /// The largest random time that is added to `election_timeout`.
    pub election_spread: Span,
    /// How often `election_timeout` and `election_spread` are doubled, at most, while elections keep failing.
    pub backoff_doublings_max: u8,
    /// How long a leader waits for answers before it repeats a message.
    pub retry_interval: Span,
    /// How long a server waits before it forwards a request again.
    pub forward_interval: Span,

    /// How many proposals may be outstanding (the rate window of 6.1).
    pub window: usize,
    /// How many bytes the outstanding proposals may hold together; one proposal always fits. A multiple of this bounds an acceptor's
    /// votes above its committed slot.
    pub window_bytes: usize,
    /// How many bytes of values one message carries to a server that lacks them; one value always fits.
    pub list_bytes: usize,
    /// How far above its committed slot an acceptor votes. Bounds its memory and its promises.
    pub slots_ahead_max: u64,
    /// How many bytes of votes one part of a Promise aims at; one vote always fits. The smaller the parts, the fewer votes a lost
    /// datagram costs.
    pub part_bytes: usize,
    /// How many chosen values a Commit or Promise carries.
    pub catch_up_max: usize,
    /// How many requests wait at one server, and how many reads.
    pub waiting_max: usize,
    /// How many sessions are kept; opening one more evicts the one that has been idle longest.
    pub sessions_max: usize,
}

impl Config {
    /// A group of `servers` with majorities as quorums, limits that suit a cluster, and terms in
    /// proportion to `lease_term` (4.3.3: renewal every third of the term).
    pub fn new(me: ServerId, servers: u8, lease_term: Span) -> Self {
        let majority = servers / 2 + 1;
        let margin = Span(lease_term.0 / 20);
        Self {
            lease_reads: false,
            me,
            servers,
            joins: false,
            phase1_quorum: majority,
            phase2_quorum: majority,
            lease_term,
            grant_term: Span(lease_term.0 + margin.0),
            drift_ppm: 10_000,
            renew_interval: Span(lease_term.0 / 3),
            election_timeout: lease_term,
            // Candidates ask before they stand, so they seldom meet.
            election_spread: Span(lease_term.0 / 8),
            backoff_doublings_max: 4,
            retry_interval: Span(lease_term.0 / 10),
            forward_interval: Span(lease_term.0 / 2),
            window: 256,
            window_bytes: 256 * 1024,
            list_bytes: 256 * 1024,
            slots_ahead_max: 1024,
            part_bytes: 16 * 1024,
            catch_up_max: 64,
            waiting_max: 16 * 1024,
            sessions_max: 16 * 1024,
        }
    }

    /// All servers of the group, this one included, and their quorums.
    pub fn founders(&self) -> Membership {
        let voters = (0..self.servers).map(ServerId).collect();
        let (phase1_quorum, phase2_quorum) = (self.phase1_quorum, self.phase2_quorum);
        Membership { phase1_quorum, phase2_quorum, ..Membership::of(voters) }
    }

    /// The epoch of the founders.
    pub(crate) fn first_epoch(&self) -> Epoch {
        let (name, membership, removed) = (Slot::NONE, self.founders(), ServerSet::EMPTY);
        Epoch { name, membership, contacts: Vec::new(), removed }
    }

    /// Checks what safety and progress rest on.
    ///
    /// # Errors
    /// Names the first requirement that does not hold.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if !(1..=SERVERS_MAX).contains(&self.servers) {
            return Err(ConfigError::Servers);
        }
        let checks = [
            (
                if self.joins { self.me.0 < SERVERS_MAX } else { self.me.0 < self.servers },
                ConfigError::NotAMember,
            ),
            (self.founders().has_quorums(), ConfigError::Quorums),
            (self.lease_term >= Span::ZERO && self.grant_fits(self.lease_term), ConfigError::Terms),
            (
                self.lease_term == Span::ZERO || self.renew_interval < self.lease_term,
                ConfigError::RenewInterval,
            ),
            (
                self.window > 0 && self.catch_up_max > 0 && self.waiting_max > 0 && self.sessions_max > 0,
                ConfigError::Limits,
            ),
            (self.slots_ahead_max >= self.window as u64, ConfigError::Limits),
        ];
        checks.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, error)| Err(error))
    }

    /// A closure that takes the size of each value in turn, and says whether that value still fits into `list_bytes`.
    pub(crate) fn has_room(&self) -> impl FnMut(usize) -> bool + use<> {
        let (most, mut taken) = (self.list_bytes, 0);
        move |bytes| {
            let fits = taken == 0 || taken + bytes <= most;
            taken += bytes;
            fits
        }
    }

    /// Whether a holder's term `L` fits this grantor's `G`: `L·(1+ε) ≤ G` (4.3.4).
    pub fn grant_fits(&self, term: Span) -> bool {
        const MILLION: i128 = 1_000_000;
        i128::from(term.0) * (MILLION + i128::from(self.drift_ppm)) <= i128::from(self.grant_term.0) * MILLION
    }
}

/// A configuration that no server may start with.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConfigError {
    /// The number of servers is out of range.
    Servers,
    /// `me` is not one of the servers.
    NotAMember,
    /// Two quorums could miss each other.
    Quorums,
    /// The grantor's term does not cover the holder's.
    Terms,
    /// The lease would lapse before it is renewed.
    RenewInterval,
    /// A limit is zero, or votes are cut off within the window.
    Limits,
    /// A server cannot recover if a single server is a quorum: what it alone knew is lost with its disk.
    QuorumOfOne,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Servers => "a group has 1 to 64 servers",
            Self::NotAMember => "this server's id is not below the number of servers",
            Self::Quorums => {
                "each quorum is 1 to N servers, and phase 1 and phase 2 together must be more than N, \
                 or two leaders could choose different values"
            }
            Self::Terms => {
                "the grant term must be at least the lease term times (1 + drift), or two servers could \
                 hold the lease at once"
            }
            Self::RenewInterval => "the lease must be renewed before its term is over",
            Self::Limits => "limits must be positive, and slots_ahead_max at least the window",
            Self::QuorumOfOne => {
                "a server can recover from the others only if no single server is a quorum: what it alone knew is lost"
            }
        })
    }
}

impl core::error::Error for ConfigError {}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid() -> Config {
        Config::new(ServerId(0), 5, Span(1_000))
    }

    #[test]
    fn each_unsafe_setting_is_refused_by_name() {
        type Change = fn(&mut Config);
        let table: [(Change, ConfigError); 15] = [
            (|it| it.servers = 0, ConfigError::Servers),
            (|it| it.servers = SERVERS_MAX + 1, ConfigError::Servers),
            (|it| it.me = ServerId(5), ConfigError::NotAMember),
            (|it| (it.joins, it.me) = (true, ServerId(SERVERS_MAX)), ConfigError::NotAMember),
            (|it| it.phase1_quorum = 2, ConfigError::Quorums),
            (|it| (it.phase1_quorum, it.phase2_quorum) = (0, 5), ConfigError::Quorums),
            (|it| it.phase2_quorum = 6, ConfigError::Quorums),
            (|it| it.grant_term = Span(1_009), ConfigError::Terms),
            (|it| it.lease_term = Span(-1), ConfigError::Terms),
            (|it| it.renew_interval = it.lease_term, ConfigError::RenewInterval),
            (|it| it.window = 0, ConfigError::Limits),
            (|it| it.catch_up_max = 0, ConfigError::Limits),
            (|it| it.waiting_max = 0, ConfigError::Limits),
            (|it| it.sessions_max = 0, ConfigError::Limits),
            (|it| it.slots_ahead_max = it.window as u64 - 1, ConfigError::Limits),
        ];
        for (at, (change, error)) in table.into_iter().enumerate() {
            let mut config = valid();
            change(&mut config);
            assert_eq!(config.validate(), Err(error), "row {at}");
        }
    }

    #[test]
    fn what_is_just_safe_is_accepted() {
        let table: [fn(&mut Config); 4] = [
            |_| {},
            |it| (it.phase1_quorum, it.phase2_quorum) = (4, 2),
            |it| it.grant_term = Span(1_010), // L·(1+ε) exactly, at 10,000 ppm
            |it| (it.lease_term, it.grant_term) = (Span::ZERO, Span::ZERO),
        ];
        for (at, change) in table.into_iter().enumerate() {
            let mut config = valid();
            change(&mut config);
            assert_eq!(config.validate(), Ok(()), "row {at}");
        }
    }

    #[test]
    fn the_longest_terms_do_not_overflow_the_check_of_the_grant() {
        let config = Config { grant_term: Span(i64::MAX), ..valid() };
        assert!(!config.grant_fits(Span(i64::MAX)));
    }

    #[test]
    fn each_error_says_in_its_own_words_what_is_required() {
        use ConfigError::{Limits, NotAMember, Quorums, RenewInterval, Servers, Terms};
        let words = [
            (Servers, "1 to 64"),
            (NotAMember, "below the number of servers"),
            (Quorums, "together must be more than N"),
            (Terms, "lease term times (1 + drift)"),
            (RenewInterval, "before its term is over"),
            (Limits, "must be positive"),
        ];
        for (error, required) in words {
            assert!(alloc::format!("{error}").contains(required), "{error:?}: {error}");
        }
    }
}
