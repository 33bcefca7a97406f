//! A clock that stays monotonic even if the underlying clock does not.

use std::cell::Cell;

use spec::{LocalTime, Span};

use super::Clock;

/// Follows another clock, and continues from its last reading when that clock steps back.
///
/// Such a step loses time: this clock has then run slow and must not be trusted for leases. Callers therefore check
/// [`Self::went_back`] before each decision.
#[derive(Debug)]
pub(crate) struct Steady<C> {
    clock: C,
    latest: Cell<LocalTime>,
    added: Cell<Span>,
    went_back: Cell<Span>,
}

impl<C: Clock> Steady<C> {
    pub(crate) fn new(clock: C) -> Self {
        let latest = Cell::new(clock.now());
        Self { clock, latest, added: Cell::default(), went_back: Cell::default() }
    }

    /// How far the underlying clock has stepped back since the last call; zero if it has not.
    pub(crate) fn went_back(&self) -> Span {
        self.went_back.take()
    }

    /// Whether [`Self::went_back`] has something to report.
    pub(crate) fn has_gone_back(&self) -> bool {
        self.went_back.get() > Span::ZERO
    }

    /// Converts the underlying clock's time to this clock's.
    pub(crate) fn above(&self, time: LocalTime) -> LocalTime {
        time + self.added.get()
    }

    /// Converts this clock's time to the underlying clock's.
    pub(crate) fn beneath(&self, time: LocalTime) -> LocalTime {
        time - self.added.get()
    }
}

impl<C: Clock> Clock for Steady<C> {
    fn now(&self) -> LocalTime {
        let (shown, latest) = (self.clock.now() + self.added.get(), self.latest.get());
        if shown < latest {
            let back = latest - shown;
            self.added.set(Span(self.added.get().0.saturating_add(back.0)));
            self.went_back.set(Span(self.went_back.get().0.saturating_add(back.0)));
            return latest;
        }
        self.latest.set(shown);
        shown
    }

    fn wall(&self) -> i64 {
        self.clock.wall()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Hand(Cell<i64>);

    impl Clock for &Hand {
        fn now(&self) -> LocalTime {
            LocalTime(self.0.get())
        }
    }

    #[test]
    fn it_goes_on_where_it_was_when_the_clock_beneath_goes_back_and_says_so_once() {
        let hand = Hand(Cell::new(100));
        let steady = Steady::new(&hand);
        let show = |time| {
            hand.0.set(time);
            steady.now().0
        };
        assert_eq!((show(110), steady.went_back()), (110, Span(0)));
        assert_eq!(show(40), 110);
        assert_eq!(show(50), 120);
        assert_eq!(show(30), 120, "and again");
        assert_eq!((steady.went_back(), steady.went_back()), (Span(90), Span(0)));
        assert_eq!((show(31), steady.beneath(LocalTime(130))), (121, LocalTime(40)));
        assert_eq!(show(i64::MIN), 121);
    }
}
