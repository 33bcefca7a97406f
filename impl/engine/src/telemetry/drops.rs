//! Counts of dropped incoming datagrams.

use std::fmt;

use leasehold_transport::{Counters, DropReason};

/// Datagrams dropped, by reason.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Drops {
    by_reason: [u64; DropReason::ALL.len()],
    /// Not from the sending server's address, or from an old incarnation.
    pub not_its_server: u64,
    /// Dropped by the operating system because the socket's buffer was full.
    pub buffer_full: u64,
}

/// Why a datagram was dropped, at any layer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reason {
    /// The transport rejected it.
    Datagram(DropReason),
    /// [`Drops::not_its_server`].
    NotItsServer,
    /// [`Drops::buffer_full`].
    BufferFull,
}

impl Drops {
    /// Combines the drop counts of the socket, the server and the operating system.
    pub(crate) fn of(counters: &Counters, not_its_server: u64, buffer_full: u64) -> Self {
        let by_reason = DropReason::ALL.map(|reason| counters.dropped(reason));
        Self { by_reason, not_its_server, buffer_full }
    }

    /// Number of unauthentic or replayed datagrams.
    #[must_use]
    pub fn unauthentic(&self) -> u64 {
        let reasons = [DropReason::NotAuthentic, DropReason::NoSession, DropReason::Repeated];
        reasons.into_iter().map(|reason| self.by_reason[reason as usize]).sum()
    }

    /// Number of datagrams that passed authentication, if enabled, but were malformed.
    #[must_use]
    pub fn malformed(&self) -> u64 {
        self.by_reason.iter().sum::<u64>() - self.unauthentic()
    }

    /// Each reason with its count.
    pub fn iter(&self) -> impl Iterator<Item = (Reason, u64)> + '_ {
        let reasons = DropReason::ALL.into_iter().map(Reason::Datagram).zip(self.by_reason);
        reasons.chain([(Reason::NotItsServer, self.not_its_server), (Reason::BufferFull, self.buffer_full)])
    }
}

impl Reason {
    /// Whether it occurs in normal operation.
    #[must_use]
    pub fn is_harmless(self) -> bool {
        matches!(self, Self::Datagram(reason) if reason.is_harmless())
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Datagram(reason) => write!(f, "{reason}"),
            Self::NotItsServer => f.write_str("not from the server's current process"),
            Self::BufferFull => f.write_str("while the socket's buffer was full"),
        }
    }
}

/// A machine-readable name for a reason.
pub fn reason_name(reason: Reason) -> String {
    let mut name = String::new();
    let word = match reason {
        Reason::Datagram(reason) => format!("{reason:?}"),
        other => format!("{other:?}"),
    };
    for letter in word.chars() {
        if letter.is_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.extend(letter.to_lowercase());
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_is_one_word_of_its_own() {
        assert_eq!(reason_name(Reason::Datagram(DropReason::TooShort)), "too_short");
        let mut names: Vec<_> = Drops::default().iter().map(|(reason, _)| reason_name(reason)).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), DropReason::ALL.len() + 2);
    }
}
