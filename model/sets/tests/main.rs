//! The adapter for stateright's actors, with stateright's checker as the oracle. `model/tests` try the search on Leasehold.

mod examples;
mod limits;
mod oracle;
mod random;
mod refusals;
