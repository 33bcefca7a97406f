//! What only Leasehold's other crates need. No release promises any of it.

use leasehold_engine::internal::RuleSet;

use crate::sim::{Findings, Plan};

/// Like [`Plan::run`], with rules that a plan may be unable to name.
///
/// # Errors
/// Says what went wrong, and when.
pub fn run_under(rules: RuleSet, plan: &Plan) -> Result<Findings, String> {
    plan.run_under(rules)
}
