//! The timers of one replica: deadlines on its local clock.

use spec::{LocalTime, Span, Timer};

use crate::support::rng::Rng;

const TIMERS: [Timer; 5] = [Timer::Election, Timer::Renew, Timer::Retry, Timer::Forward, Timer::CatchUp];

/// At most one deadline for each [`Timer`].
#[derive(Clone, Default, Debug)]
pub struct Timers {
    due: [Option<LocalTime>; TIMERS.len()],
    /// The deadlines as they were armed, which stay if a timer is put off.
    armed_for: [LocalTime; TIMERS.len()],
}

impl Timers {
    /// Arms `timer` to expire after `after` plus a random part of `spread`, and returns the deadline. Replaces any previous
    /// deadline, except that of [`Timer::CatchUp`].
    pub fn arm(
        &mut self,
        timer: Timer,
        now: LocalTime,
        after: Span,
        spread: Span,
        rng: &mut Rng,
    ) -> LocalTime {
        let runs = self.due[index(timer)].filter(|_| timer == Timer::CatchUp);
        let due = runs.unwrap_or_else(|| now + after + rng.up_to(spread));
        self.due[index(timer)] = Some(due);
        self.armed_for[index(timer)] = due;
        due
    }

    pub(crate) fn put_off(&mut self, timer: Timer, until: LocalTime) {
        self.due[index(timer)] = Some(until);
    }

    pub(crate) fn overdue(&self, timer: Timer, now: LocalTime) -> Span {
        now - self.armed_for[index(timer)]
    }

    /// The armed timers and their deadlines.
    pub fn running(&self) -> impl Iterator<Item = (Timer, LocalTime)> + '_ {
        TIMERS.into_iter().filter_map(|timer| Some((timer, self.due[index(timer)]?)))
    }

    /// Removes and returns one timer that has expired by `now`.
    pub fn take_due(&mut self, now: LocalTime) -> Option<Timer> {
        let timer = TIMERS.into_iter().find(|&timer| self.due[index(timer)].is_some_and(|at| at <= now))?;
        self.due[index(timer)] = None;
        Some(timer)
    }

    /// The earliest deadline.
    pub fn next(&self) -> Option<LocalTime> {
        self.due.iter().flatten().min().copied()
    }
}

fn index(timer: Timer) -> usize {
    match timer {
        Timer::Election => 0,
        Timer::Renew => 1,
        Timer::Retry => 2,
        Timer::Forward => 3,
        Timer::CatchUp => 4,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_runs_out_once_and_arming_it_again_replaces_it() {
        let (mut timers, mut rng) = (Timers::default(), Rng::seeded(1));
        let zero = LocalTime(0);
        timers.arm(Timer::Retry, zero, Span(10), Span::ZERO, &mut rng);
        timers.arm(Timer::Retry, zero, Span(20), Span::ZERO, &mut rng);
        timers.arm(Timer::Election, zero, Span(30), Span(5), &mut rng);
        assert_eq!(timers.next(), Some(LocalTime(20)));
        assert_eq!(timers.take_due(LocalTime(19)), None);
        assert_eq!(timers.take_due(LocalTime(20)), Some(Timer::Retry));
        assert_eq!(timers.take_due(LocalTime(29)), None);
        assert_eq!(timers.take_due(LocalTime(35)), Some(Timer::Election));
        assert_eq!(timers.next(), None);
    }
}
