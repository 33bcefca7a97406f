//! `leasehold config check`: whether a node would start with a file, and whether it should.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use leasehold_engine::support::clock::to_millis;
use leasehold_engine::support::error::{Error, UnsafeConfig};
use leasehold_engine::support::input::read_text;
use leasehold_node::config::{NodeConfig, SecurityError};
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_node::frontend::page::PageError;
use leasehold_node::node::Node;
use serde_json::json;
use spec::ConfigError;
use spec::internal::timely_limit;

use super::JSON_SCHEMA;

const EXAMPLES: &str = "\
Examples:
  leasehold config check 0.toml
  leasehold config check 0.toml --json | jq .warnings

Run it on the node's machine, as the node's user: it also reads the key files, and looks at socket buffers and file systems.
It does not open the data directory, and sends nothing.

Exit codes: 0 a node can start with it (there may be warnings) · 2 it cannot";

#[derive(Subcommand, Debug)]
pub(crate) enum Action {
    /// Check every setting, and report problems with their line numbers
    Check(Arguments),
}

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The configuration file
    #[arg(required_unless_present = "config")]
    file: Option<PathBuf>,
    /// The configuration file, named as the other commands name it
    #[arg(long, value_name = "FILE", conflicts_with = "file")]
    config: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(action: &Action) -> Result<Exit, Failure> {
    let Action::Check(Arguments { file, config, json: as_json }) = action;
    let file = file.as_ref().or(config.as_ref()).expect("clap requires one of them");
    let config = NodeConfig::load(file)?;
    let text = read_text(file).map_err(Failure::usage)?;
    if let Err(error) = Node::check(&config) {
        let at =
            key_of(&config, &error).map_or_else(|| file.display().to_string(), |key| place(file, &text, key));
        return Err(Failure::new(Exit::of(error.kind()), format!("{at}: {error}")));
    }
    if let Some((key, reason)) = obstacle(&config) {
        return Err(Failure::usage(format!("{}: {reason}", place(file, &text, key))));
    }
    let warnings: Vec<_> = config
        .warnings()
        .into_iter()
        .chain(config.machine_warnings())
        .map(|warning| format!("{}: {}", place(file, &text, warning.key), warning.reason))
        .collect();
    let timely_ms = config.protocol().ok().as_ref().and_then(timely_limit).map(|it| to_millis(it).floor());
    if *as_json {
        let object = json!({"schema": JSON_SCHEMA, "command": "config check", "warnings": warnings, "timely_ms": timely_ms});
        print(&object)?;
    } else {
        warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
        if let Some(limit) = timely_ms {
            eprintln!(
                "note: a leader stays while a quorum's round trip, two syncs and 10 ms take less than {limit} ms in all"
            );
        }
        eprintln!("{}: a node can start with it", file.display());
    }
    Ok(Exit::Done)
}

/// A setting that would fail only when the node binds its ports or opens its data, and why.
fn obstacle(config: &NodeConfig) -> Option<(&'static str, &'static str)> {
    let collide = |(page, redis): (SocketAddr, SocketAddr)| {
        let overlap = page.ip() == redis.ip() || page.ip().is_unspecified() || redis.ip().is_unspecified();
        page.port() == redis.port() && page.port() != 0 && page.is_ipv4() == redis.is_ipv4() && overlap
    };
    if config.page.zip(config.redis).is_some_and(collide) {
        return Some(("redis", "`page` has this port too. Give each its own"));
    }
    let is_file = fs::metadata(&config.data).is_ok_and(|found| !found.is_dir());
    is_file.then_some((
        "data",
        "this is a file. Name a directory, or a path where `leasehold init` may make one",
    ))
}

/// The setting that a start error refers to; none if the error already names the file or setting.
fn key_of(config: &NodeConfig, error: &Error) -> Option<&'static str> {
    if let Some(UnsafeConfig(error)) = error.downcast_ref() {
        return match error {
            ConfigError::NotAMember => Some("server"),
            ConfigError::Servers | ConfigError::Quorums | ConfigError::QuorumOfOne => Some("servers"),
            ConfigError::Terms => Some("lease_ms"),
            ConfigError::RenewInterval => Some("renew_ms"),
            ConfigError::Limits if config.waiting == 0 => Some("waiting"),
            ConfigError::Limits if config.sessions == 0 => Some("sessions"),
            ConfigError::Limits => Some("window"),
        };
    }
    match error.downcast_ref() {
        Some(SecurityError::ServerKeys { .. }) => Some("server_keys"),
        Some(SecurityError::NotMine { .. }) => Some("key"),
        Some(SecurityError::Contradiction(key)) => Some(key),
        _ => matches!(error.downcast_ref(), Some(PageError::Public(_))).then_some("page"),
    }
}

/// A setting's location as `file:line`; just the file if it is not set there.
fn place(file: &Path, text: &str, key: &str) -> String {
    let sets = |line: &str| line.split('=').next().is_some_and(|name| name.trim() == key);
    match text.lines().position(sets) {
        Some(line) => format!("{}:{}, `{key}`", file.display(), line + 1),
        None => format!("{}, `{key}` (not given)", file.display()),
    }
}
