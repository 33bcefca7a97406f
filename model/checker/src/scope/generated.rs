use super::Scope;
use super::combination::Combination;
pub(super) fn named(name: &str) -> Option<&'static Scope> {
    Some(Box::leak(Box::new(Combination::parse(name)?.scope())))
}
