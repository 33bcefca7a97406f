//! The number of servers and their settings. They come from the environment, because criterion reads the command line.

use std::collections::BTreeMap;
use std::env::{self, VarError};

use leasehold_node::exit::Failure;
use leasehold_testbed::testbed::{LocalServers, free_addresses};
use spec::SERVERS_MAX;

use crate::servers::Setup;
use crate::{disk, harness};

const SERVERS: &str = "LEASEHOLD_BENCH_SERVERS";
const SETTINGS: &str = "LEASEHOLD_BENCH_SETTINGS";
/// The settings that say what a row measures, or how its client finds the servers.
const RESERVED: [&str; 6] = ["cluster", "founders", "groups", "insecure", "lease_reads", "server"];

pub(crate) struct Options {
    /// Without a filter, only the rows of one setup are measured.
    pub(crate) has_all_rows: bool,
    /// None for the default sizes.
    pub(crate) servers: Option<u8>,
    /// Each value is a whole number or a boolean.
    settings: BTreeMap<String, String>,
}

impl Options {
    /// Refuses what a server would refuse, before any server starts.
    pub(crate) fn from_environment() -> Result<Self, Failure> {
        let servers = variable(SERVERS)?.as_deref().map(parse_servers).transpose()?;
        let settings = variable(SETTINGS)?.as_deref().map(parse_settings).transpose()?.unwrap_or_default();
        let (flags, filters) = harness::arguments();
        let has_all_rows =
            !filters.is_empty() || flags.iter().any(|flag| flag == "--list" || flag == "--test");
        let options = Self { has_all_rows, servers, settings };
        if !options.settings.is_empty() {
            options.sizes().into_iter().try_for_each(|servers| options.check(servers))?;
            // The rows keep their names, so that `--baseline` can compare two sets of settings.
            eprintln!("{SETTINGS}: the servers run with {}\n", options.toml(&[]).trim().replace('\n', ", "));
        }
        Ok(options)
    }

    fn check(&self, servers: u8) -> Result<(), Failure> {
        let addresses = free_addresses(servers.into()).map_err(Failure::runtime)?;
        let trial = LocalServers::new(disk::directory(), addresses, false, |_| self.toml(&[]))?;
        trial.init(0).map_err(|failure| {
            let hint =
                if self.servers.is_none() { format!(" ({SERVERS} sets another number)") } else { "".into() };
            Failure::new(failure.exit, format!("{SETTINGS}, with {servers} servers{hint}: {failure}"))
        })
    }

    fn sizes(&self) -> Vec<u8> {
        self.servers
            .map_or_else(|| if self.has_all_rows { vec![3, 5] } else { vec![3] }, |servers| vec![servers])
    }

    pub(crate) fn setups(&self) -> impl Iterator<Item = Setup> {
        let all = self
            .sizes()
            .into_iter()
            .flat_map(|servers| [false, true].map(|has_keys| Setup { servers, has_keys }));
        all.filter(|setup| self.has_all_rows || setup.has_keys)
    }

    /// The servers' settings. A row's own win over those of the environment.
    pub(crate) fn toml(&self, of_row: &[(&str, &str)]) -> String {
        let given = self.settings.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let all: BTreeMap<_, _> = given.chain(of_row.iter().copied()).collect();
        all.iter().map(|(name, value)| format!("{name} = {value}\n")).collect()
    }

    fn number(&self, name: &str) -> Option<u64> {
        self.settings.get(name)?.parse().ok()
    }

    pub(crate) fn has_leases(&self) -> bool {
        self.number("lease_ms") != Some(0)
    }

    /// Whether both quorums are left when one of so many servers is killed.
    pub(crate) fn survives_a_kill(&self, servers: u8) -> bool {
        let quorum = |name| self.number(name).unwrap_or(u64::from(servers / 2 + 1));
        quorum("phase1_quorum").max(quorum("phase2_quorum")) < servers.into()
    }

    /// Whether the engine's rows include three servers with the default settings, as the reference server's do.
    pub(crate) fn match_the_reference(&self) -> bool {
        self.sizes().contains(&3) && self.settings.is_empty()
    }
}

/// An empty variable counts as unset.
fn variable(name: &str) -> Result<Option<String>, Failure> {
    match env::var(name) {
        Ok(value) => Ok(Some(value).filter(|value| !value.trim().is_empty())),
        Err(VarError::NotPresent) => Ok(None),
        Err(VarError::NotUnicode(_)) => Err(Failure::usage(format!("{name} is not UTF-8"))),
    }
}

fn parse_servers(text: &str) -> Result<u8, Failure> {
    let servers = text.trim().parse().ok().filter(|servers| (1..=SERVERS_MAX).contains(servers));
    servers.ok_or_else(|| {
        Failure::usage(format!("{SERVERS} is '{text}'. Give one number from 1 to {SERVERS_MAX}"))
    })
}

fn parse_settings(text: &str) -> Result<BTreeMap<String, String>, Failure> {
    let mut settings = BTreeMap::new();
    for setting in text.split(',') {
        let refuse = |why: &str| Err(Failure::usage(format!("{SETTINGS} has '{}': {why}", setting.trim())));
        let (name, value) = setting.split_once('=').unwrap_or_default();
        let (name, value) = (name.trim(), value.trim());
        let is_name =
            !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        if !is_name || (value.parse::<u64>().is_err() && value.parse::<bool>().is_err()) {
            return refuse("write NAME=VALUE,NAME=VALUE, where a value is a whole number, true or false");
        }
        if RESERVED.contains(&name) {
            return refuse("the bench chooses this setting itself");
        }
        if settings.insert(name.to_owned(), value.to_owned()).is_some() {
            return refuse("this setting is given twice");
        }
    }
    Ok(settings)
}
