//! Presents the results of runs, scopes and proofs as text, diagrams, files and tables.

pub mod act;
mod changes;
pub mod diagram;
pub mod difference;
pub mod explore;
pub mod html;
pub mod itf;
mod lasso;
mod narration;
pub mod notation;
pub mod page;
mod phrases;
pub mod published;
pub mod recorded;
pub mod refusal;
pub mod replay;
pub mod report;
pub mod sampled;
pub mod saved;
pub mod standing;
pub mod tour;
pub mod trials;
pub mod violations;
pub mod why;
pub mod words;
