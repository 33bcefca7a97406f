//! The models that state sets cannot check.

/// Why a model gets no verdict. stateright's own checker has none of these limits.
#[derive(Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    #[error("state sets cannot check an ordered network, only Network::new_unordered_duplicating")]
    OrderedNetwork,
    #[error("state sets cannot check a non-duplicating network, only Network::new_unordered_duplicating")]
    NonDuplicatingNetwork,
    #[error("state sets cannot check the `eventually` property {0:?}, only `always` and `sometimes`")]
    Eventually(&'static str),
    #[error("state sets cannot check a model that records a history, by record_msg_in or record_msg_out")]
    History,
    #[error("state sets cannot check the property {0:?}: it reads the network, and not only the actors")]
    PropertyReadsNetwork(&'static str),
    #[error("state sets cannot check a within_boundary that reads the network: bound each actor's state")]
    BoundaryReadsNetwork,
    #[error("state sets cannot check a within_boundary that ties actors together: bound each by itself")]
    BoundaryTiesActors,
    #[error("the initial state fails within_boundary, so there is no state to check")]
    StartOutsideBoundary,
    #[error("no run confirms the discovery of {0:?}: the model reads the network, or is not deterministic")]
    NoRun(&'static str),
}

/// The whole sentence, because `unwrap` and a `main` that returns an error print this.
impl std::fmt::Debug for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}
