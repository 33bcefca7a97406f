//! This package's own texts, for `model`, which shows them to its users and proves the machines. A package cannot read another's
//! files once it is installed.

pub const RULES: &str = include_str!("rules.rs");
pub const MISTAKES: &str = include_str!("rules/mistake.rs");
pub const ERRATA: &str = include_str!("../ERRATA.md");

/// The path in the repository and the text of each machine of the proof.
pub const MACHINES: &[(&str, &str)] = &[
    ("spec/proof/leasehold.machine", include_str!("../proof/leasehold.machine")),
    ("spec/proof/recover.machine", include_str!("../proof/recover.machine")),
    ("spec/proof/clocks.machine", include_str!("../proof/clocks.machine")),
    ("spec/proof/stability.machine", include_str!("../proof/stability.machine")),
];
