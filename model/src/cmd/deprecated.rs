//! Flags of `check` that the first release had. They are hidden, and keep working.

use std::fmt::Write;

use clap::{Args, value_parser};
use model::exit::{Exit, Failure};
use model::scope::{SHORT_CLOCKS, Scope};
use model::search::Request;
use model::search::engine::profile;
use model::system::System;

use super::print;

/// A scope of one's own, given by flags instead of `--scope FILE`.
#[derive(Args)]
#[group(multiple = true, conflicts_with_all = ["scopes", "scope", "all"])]
pub(super) struct Bounds {
    #[arg(long, hide = true, value_parser = value_parser!(u8).range(1..=5))]
    servers: Option<u8>,
    #[arg(long, hide = true, value_parser = value_parser!(u8).range(0..=8))]
    slots: Option<u8>,
    #[arg(long, hide = true, value_parser = value_parser!(u8).range(1..=5))]
    views: Option<u8>,
    #[arg(long, hide = true, value_parser = value_parser!(u8).range(0..=8))]
    updates: Option<u8>,
    #[arg(long, hide = true, value_parser = value_parser!(u8).range(0..=4))]
    crashes: Option<u8>,
    #[arg(long, hide = true, value_parser = value_parser!(u8).range(0..=4))]
    compactions: Option<u8>,
    /// Leases and drifting clocks, with so many lease requests a view.
    #[arg(long, hide = true, num_args = 0..=1, default_missing_value = "1", value_parser = value_parser!(u8).range(1..=8))]
    lease: Option<u8>,
}

impl Bounds {
    pub(super) fn are_given(&self) -> bool {
        let all =
            [self.servers, self.slots, self.views, self.updates, self.crashes, self.compactions, self.lease];
        all.iter().any(Option::is_some)
    }

    /// The scope, if any bound was given.
    pub(super) fn scope(&self) -> Option<Result<Scope, Failure>> {
        let base = self.are_given().then(Scope::custom)?;
        let scope = Scope {
            servers: self.servers.unwrap_or(base.servers),
            slots: self.slots.unwrap_or(base.slots),
            views: self.views.unwrap_or(base.views),
            updates: self.updates.unwrap_or(base.updates),
            crashes: self.crashes.unwrap_or(base.crashes),
            compactions: self.compactions.unwrap_or(base.compactions),
            rounds: self.lease.unwrap_or(0),
            lease: self.lease.map(|_| SHORT_CLOCKS),
            ..base
        };
        let purpose = scope.bounds().leak();
        Some(
            scope
                .validate()
                .map(|()| Scope { purpose, ..scope })
                .map_err(|what| Failure::new(Exit::Usage, what)),
        )
    }
}

/// `--profile`: times the parts of the plain search for each scope.
pub(super) fn profile(request: &Request) -> Result<Exit, Failure> {
    for scope in &request.scopes {
        let profile::Profile { states, transitions, parts } =
            profile::profile(&System::new(scope, request.variant, request.reductions));
        let mut text = format!("{}: the first {states} states, {transitions} transitions\n", scope.name);
        for part in &parts {
            let each = part.elapsed.as_secs_f64() * 1e9 / transitions.max(1) as f64;
            let _ = writeln!(text, "  {each:>8.1} ns a transition  {}", part.name);
        }
        print(&text)?;
    }
    Ok(Exit::Done)
}
