//! `leasehold quota`: shows how full the store is, and sets its quota.

use std::collections::BTreeMap;
use std::time::Duration;

use bytesize::{ByteSize, ParseOptions};
use clap::Args;
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_store::client::Client;
use leasehold_store::kv::Usage;
use serde_json::json;
use spec::shard::GroupId;

use super::{JSON_SCHEMA, Servers, unreported};

const EXAMPLES: &str = "\
Examples:
  leasehold quota --config 0.toml               show the size and the quota of each group
  leasehold quota --config 0.toml --set 2GiB    limit the whole store to 2 GiB

Beyond the quota, writes that grow the store are refused; reads and deletions go on. It counts keys and values, and 64 bytes for
each key. A server should have four times as much memory as the quota lets it hold, and 256 MiB more.

Exit codes: 0 done · 1 the quota cannot be set yet · 2 usage · 24 outcome unknown";

const NO_QUOTA: &str = "the store gets its first quota with its first write, or once an upgrade has reached every member; see `leasehold status`";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    servers: Servers,
    /// Set the quota of the whole store: a whole number of bytes, or of kB, MB, GB, TB, KiB, MiB, GiB or TiB
    #[arg(long, value_name = "SIZE", value_parser = size)]
    set: Option<u64>,
    /// How long to wait for each answer, in milliseconds
    #[arg(long, default_value_t = 5000, value_name = "MS")]
    timeout_ms: u64,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: Arguments) -> Result<Exit, Failure> {
    let timeout = Duration::from_millis(arguments.timeout_ms);
    let found = arguments.servers.find(timeout)?;
    let store = Client::connect(&found.destination)?.with_timeout(timeout).store();
    // Setting takes several requests, so one without an answer does not show that nothing was changed.
    let failed = |error: Error| match error.kind() {
        ErrorKind::NoAnswer if arguments.set.is_some() => Failure::new(
            Exit::OutcomeUnknown,
            "outcome unknown: a group did not answer in time, and the quota may be set. Repeating the command is safe",
        ),
        _ => error.into(),
    };
    if let Some(bytes) = arguments.set
        && !store.set_quota(bytes).wait().map_err(failed)?
    {
        return Err(Failure::runtime(format!("nothing was changed: {NO_QUOTA}")));
    }
    let usage = store.usage().wait().map_err(failed)?;
    report(usage, arguments.json).map_err(|failure| match arguments.set {
        Some(_) => unreported(failure),
        None => failure,
    })
}

fn report(usage: BTreeMap<GroupId, Usage>, json: bool) -> Result<Exit, Failure> {
    let quota = usage.values().next().and_then(|usage| usage.quota);
    if json {
        let groups = usage.iter().map(|(group, Usage { keys, bytes, share, .. })| {
            json!({"group": group, "keys": keys, "bytes": bytes, "quota_bytes": share})
        });
        let groups: Vec<_> = groups.collect();
        print(&json!({"schema": JSON_SCHEMA, "command": "quota", "quota_bytes": quota, "groups": groups}))?;
        return Ok(Exit::Done);
    }
    let mut lines =
        vec![quota.map_or_else(|| format!("no quota: {NO_QUOTA}"), |bytes| format!("quota: {bytes} bytes"))];
    for (group, Usage { keys, bytes, share, .. }) in usage {
        let of_share =
            share.filter(|&share| share > 0).map(|share| format!(" of {share} ({}%)", bytes * 100 / share));
        lines.push(format!("group {group}: {keys} keys, {bytes} bytes{}", of_share.unwrap_or_default()));
    }
    print(&lines.join("\n"))?;
    Ok(Exit::Done)
}

fn size(text: &str) -> Result<u64, String> {
    match ParseOptions::default().reject_short_units().parse(text) {
        Ok(ByteSize(0)) => {
            Err("a quota of 0 would refuse every new key; for no limit, give a large size".into())
        }
        Ok(ByteSize(bytes)) => Ok(bytes),
        Err(_) => Err("expected a number and a unit, like 500MB or 2GiB".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_is_a_number_with_or_without_a_unit() {
        assert_eq!(["17", "2kB", "3 mib", "1.5GiB"].map(size), [17, 2000, 3 << 20, 3 << 29].map(Ok));
        assert_eq!(size("99999999TiB"), Ok(u64::MAX));
        assert!(["", "0", "GB", "2G", "-1"].map(size).iter().all(Result::is_err));
    }
}
