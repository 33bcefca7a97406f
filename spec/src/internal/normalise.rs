//! The checker's hooks. They make replicas equal that differ only in what no handler can tell, so that a search is finite.

use crate::{LocalTime, Recovering, Replica, Role, Rules, Span, Value};

impl<V: Value, R: Rules> Replica<V, R> {
    /// Forgets a lease that is over at `now`, and how long ago any other time has ended, so that servers which will behave alike
    /// are equal.
    pub fn forget_expired(&mut self, now: LocalTime) {
        self.clamp_expired(now);
        if let Role::Leading(leading) = &mut self.role {
            leading.lease.until.take_if(|until| *until < now);
        }
    }

    /// Replaces each time that is over at `now`, however long ago, by one that has just ended. The model needs that to be finite.
    pub(crate) fn clamp_expired(&mut self, now: LocalTime) {
        let term = self.config.lease_term;
        if let Role::Leading(leading) = &mut self.role {
            let is_held = self.rules.holds_lease(leading.lease.until, now);
            let ended = now - Span(1);
            leading.lease.until =
                leading.lease.until.map(|until| if is_held { until.max(ended) } else { ended });
            // A round sent a term ago can no longer make a lease; it can still confirm the view.
            leading.lease.rounds.iter_mut().for_each(|round| round.sent = round.sent.max(now - term));
        }
        self.bound_until = self.bound_until.map(|until| until.max(now));
        self.quiet_until = self.quiet_until.filter(|&until| now < until);
        if let Some(until) = self.recovering.as_mut().and_then(|recovering| recovering.until.as_mut()) {
            *until = now.max(*until);
        }
        if let Some(grant) = &mut self.grant {
            grant.until = grant.until.max(now);
        }
    }

    /// The opposite: each time that is over at `now` has ended earlier `by` so much. The model tests that no handler can tell.
    pub(crate) fn age_expired(&mut self, now: LocalTime, by: Span) {
        let age = |time: &mut LocalTime, lasts: Span| {
            if *time + lasts <= now {
                *time = *time - by;
            }
        };
        if let Role::Leading(leading) = &mut self.role {
            leading.lease.until.iter_mut().for_each(|until| age(until, Span::ZERO));
            leading.lease.rounds.iter_mut().for_each(|round| age(&mut round.sent, self.config.lease_term));
        }
        self.bound_until.iter_mut().for_each(|until| age(until, Span::ZERO));
        age(self.quiet_until.get_or_insert(now), Span::ZERO);
        self.recovering.iter_mut().flat_map(|it| &mut it.until).for_each(|until| age(until, Span::ZERO));
        self.grant.iter_mut().for_each(|grant| age(&mut grant.until, Span::ZERO));
    }

    /// Forgets how often questions were repeated in vain, so that the model can take servers for equal that differ only in that.
    #[doc(hidden)]
    pub fn forget_backoff(&mut self) {
        self.catching_up = None;
        self.recovering.iter_mut().for_each(Recovering::forget_backoff);
    }
}

impl<V, R> Replica<V, R> {
    /// Moves every time that it stores by `by`: as if its clock had always shown so much more. Only
    /// differences of times matter, so nothing else changes.
    pub fn shift_time(&mut self, by: Span) {
        self.each_time(|time| *time = *time + by);
    }

    fn each_time(&mut self, mut change: impl FnMut(&mut LocalTime)) {
        if let Role::Leading(leading) = &mut self.role {
            leading.lease.until.iter_mut().for_each(&mut change);
            leading.lease.rounds.iter_mut().for_each(|round| change(&mut round.sent));
        }
        self.quiet_until.iter_mut().chain(&mut self.bound_until).for_each(&mut change);
        self.recovering.iter_mut().flat_map(|recovering| &mut recovering.until).for_each(&mut change);
        self.grant.iter_mut().for_each(|grant| change(&mut grant.until));
    }
}
