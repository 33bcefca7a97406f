//! The rules under which a server calls its handlers. With the feature `variants`, they can be those of any variant.

#[cfg(feature = "variants")]
pub use model_checker::internal::RuleSet;
#[cfg(not(feature = "variants"))]
pub use spec::Paxos as RuleSet;

/// The same rules, in the type that can name every variant.
#[must_use]
pub fn rule_set(rules: impl Into<RuleSet>) -> RuleSet {
    rules.into()
}

/// The rules that the servers of this process follow.
///
/// # Panics
/// If the program is built with variants and the environment names an unknown one.
#[must_use]
pub fn rules_of_process() -> RuleSet {
    #[cfg(feature = "variants")]
    if let Ok(name) = std::env::var("LEASEHOLD_VARIANT") {
        let unknown =
            || panic!("LEASEHOLD_VARIANT={name}: no such variant. `model variants --list` names them");
        return model_checker::variants::find(&name).map_or_else(unknown, RuleSet::from);
    }
    Default::default()
}
