//! Scopes and variants by the names that people type.

use model::exit::{Exit, Failure};
use model::scope::{self, Scope};
use model::variants::{self, Description, Variant};

/// The command that lists all scopes and variants.
pub(super) const LIST: &str = "model check --list";

/// The scope of that name.
pub(crate) fn table_scope(name: &str) -> Result<Scope, Failure> {
    let names = || scope::all().chain(scope::generated::planned()).map(|scope| scope.name);
    scope::named(name).cloned().ok_or_else(|| unknown("scope", name, names(), LIST))
}

/// The rules that a command line asks for: a variant's, or the correct ones.
#[derive(Clone, Copy)]
pub(crate) struct Rules(pub(crate) Option<&'static Description>);

impl Rules {
    /// The variant of that name; this build's rules if none is named.
    pub(crate) fn named(name: Option<&str>) -> Result<Self, Failure> {
        name.map(variant_described).transpose().map(Self)
    }

    /// What a search is given beside the scope from [`Self::scope`].
    pub(crate) fn variant(self) -> Variant {
        self.0.map_or(Variant::Correct, |description| description.variant)
    }

    /// A scope for these rules. Without reductions every timer fires, all that it sends is delivered, and servers keep their back-off.
    /// The scopes that exist for the comparison with TLC stay as its module is, which has none of that.
    pub(crate) fn scope(self, scope: &Scope, no_reductions: bool) -> Scope {
        let mut scope = variants::apply(self.0, scope);
        if no_reductions && model::scope::TLC_SCOPES.iter().all(|shared| shared.name != scope.name) {
            (scope.limits.timers, scope.limits.repeats, scope.limits.backoff) = (true, true, true);
        }
        scope
    }
}

/// The description of the variant of that name.
pub(crate) fn variant_described(name: &str) -> Result<&'static Description, Failure> {
    let names = variants::catalog().flat_map(|variant| variant.alias.into_iter().chain([variant.name]));
    variants::find(name).ok_or_else(|| unknown("variant", name, names, LIST))
}

/// The error for an unknown name. Suggests the nearest name, and the `list` command.
pub(crate) fn unknown<'a>(
    what: &str,
    name: &str,
    names: impl Iterator<Item = &'a str>,
    list: &str,
) -> Failure {
    let meant = nearest(name, names).map_or_else(String::new, |name| format!("did you mean '{name}'? "));
    let message = format!("no {what} is called '{name}'; {meant}{list} shows all");
    Failure::new(Exit::Usage, message)
}

/// The name closest to `typed`, if any is close enough.
fn nearest<'a>(typed: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let different = |name: &str| {
        // A substring match counts as one typo.
        if typed.len() >= 4 && name.contains(typed) { 1 } else { strsim::levenshtein(typed, name) }
    };
    let (differences, name) = names.map(|name| (different(name), name)).min()?;
    (differences <= typed.len() / 3 + 1).then_some(name)
}
