//! Warnings about settings that are valid but may not behave as intended.

use super::NodeConfig;

/// A setting that is allowed but unwise.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Warning {
    /// The setting.
    pub key: &'static str,
    /// The likely consequence, and what to do.
    pub reason: String,
}

/// An ordinary quartz is off by up to 100 ppm; two of them by twice that.
const QUARTZ_PPM: u32 = 200;
/// Below this, the occasional pauses of any machine make leases expire.
const LEASE_MS_MIN: u32 = 100;
/// Above this, people notice a fail-over.
const LEASE_MS_MAX: u32 = 5_000;
/// A drift bound above this lengthens each fail-over by more than a fifth of the lease.
const DRIFT_PPM_MAX: u32 = 100_000;
/// The payload that fits an Ethernet frame after the IP and UDP headers.
const UNFRAGMENTED_BYTES: usize = 1_472;

impl NodeConfig {
    /// Warnings about unwise settings.
    #[must_use]
    pub fn warnings(&self) -> Vec<Warning> {
        let mut warnings = Vec::new();
        let mut warn = |holds: bool, key, reason: String| {
            if !holds {
                warnings.push(Warning { key, reason });
            }
        };
        let servers = &self.servers;
        // A server that joins may have the address of the one that it replaces.
        let twin =
            (1..servers.len().min(self.founders().into())).find(|&at| servers[..at].contains(&servers[at]));
        let address = twin.map_or(String::new(), |at| servers[at].to_string());
        warn(
            twin.is_none(),
            "servers",
            format!("{address} is listed twice: one of the two servers gets no messages"),
        );
        let count = usize::from(self.founders()); // Later servers replace some of the founders.
        warn(
            count % 2 == 1,
            "servers",
            format!(
                "{count} servers survive no more failures than {} do, and every update needs one more answer",
                count.saturating_sub(1)
            ),
        );
        warn(count != 1, "servers", "a single server tolerates no failure: use three".into());
        let local = servers.iter().filter(|server| server.is_loopback()).count();
        warn(
            local == 0 || local == servers.len(),
            "servers",
            "some addresses are loopback addresses: other machines cannot reach them".into(),
        );
        let lease = self.lease_ms;
        warn(
            lease == 0 || lease >= LEASE_MS_MIN,
            "lease_ms",
            format!(
                "any machine pause outlasts {lease} ms and causes an election: use {LEASE_MS_MIN} or more"
            ),
        );
        warn(
            lease <= LEASE_MS_MAX,
            "lease_ms",
            format!("a fail-over takes one to two leases, here up to {} s", lease / 500),
        );
        let renew = self.renew_ms.unwrap_or(lease / 3);
        warn(
            lease == 0 || renew <= lease / 2,
            "renew_ms",
            format!(
                "one lost datagram ends the lease of {lease} ms: renew at a third of it, {} ms",
                lease / 3
            ),
        );
        warn(
            lease == 0 || renew >= lease.min(LEASE_MS_MIN) / 3,
            "renew_ms",
            format!(
                "a leader is sure to stay only if each renewal is answered before the next: renew at a third of the lease, {} ms",
                lease / 3
            ),
        );
        let drift = self.drift_ppm;
        warn(
            lease == 0 || drift >= QUARTZ_PPM,
            "drift_ppm",
            format!("ordinary clocks differ by up to {QUARTZ_PPM}, and beyond the bound reads may be stale"),
        );
        warn(
            drift <= DRIFT_PPM_MAX,
            "drift_ppm",
            format!("each fail-over waits longer by {} % of the lease", drift / 5_000),
        );
        let majority = count / 2 + 1;
        let quorum = |given: Option<u8>| given.map_or(majority, usize::from);
        let (elects, chooses) = (quorum(self.phase1_quorum), quorum(self.phase2_quorum));
        warn(
            elects <= majority,
            "phase1_quorum",
            format!("a leader that fails is replaced only while {elects} of the {count} servers are up"),
        );
        warn(
            chooses <= majority,
            "phase2_quorum",
            format!("updates are acknowledged only while {chooses} of the {count} servers are up"),
        );
        warn(
            (self.phase1_quorum, self.phase2_quorum) == (None, None) || elects + chooses <= count + 1,
            "phase1_quorum",
            format!(
                "{elects} and {chooses} are more than is needed: together they need not exceed {}",
                count + 1
            ),
        );
        warn(
            self.datagram_bytes.is_none_or(|bytes| bytes <= UNFRAGMENTED_BYTES),
            "datagram_bytes",
            format!("most networks drop or fragment datagrams over {UNFRAGMENTED_BYTES} bytes"),
        );
        let (listed, all) = (self.redis_servers.len(), servers.len());
        warn(
            listed == 0 || listed == all,
            "redis_servers",
            format!(
                "it lists {listed} addresses for {all} servers: give one for each, in the order of `servers`"
            ),
        );
        warnings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid() -> NodeConfig {
        let servers = ["10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1"];
        NodeConfig::new(0, "d".into(), servers.iter().map(|server| server.parse().unwrap()).collect())
    }

    #[test]
    fn each_unwise_setting_is_named_and_the_defaults_are_not() {
        type Change = fn(&mut NodeConfig);
        let table: [(Change, &[&str]); 20] = [
            (|_| {}, &[]),
            (|it| it.lease_ms = 0, &[]),
            (|it| it.servers[2] = it.servers[0].clone(), &["servers"]),
            (
                |config| {
                    (config.founders, config.servers) =
                        (Some(3), [&config.servers[..], &config.servers[2..]].concat());
                },
                &[],
            ),
            (|it| it.servers.truncate(2), &["servers"]),
            (|it| it.servers.truncate(1), &["servers"]),
            (|it| it.servers[1] = "127.0.0.1:1".parse().unwrap(), &["servers"]),
            (|it| it.lease_ms = 99, &["lease_ms"]),
            (|it| it.lease_ms = 5_001, &["lease_ms"]),
            (|it| (it.lease_ms, it.renew_ms) = (600, Some(301)), &["renew_ms"]),
            (|it| (it.lease_ms, it.renew_ms) = (600, Some(300)), &[]),
            (|it| it.renew_ms = Some(32), &["renew_ms"]),
            (|it| it.renew_ms = Some(33), &[]),
            (|it| it.drift_ppm = 199, &["drift_ppm"]),
            (|it| it.drift_ppm = 100_001, &["drift_ppm"]),
            (|it| (it.phase1_quorum, it.phase2_quorum) = (Some(3), Some(1)), &["phase1_quorum"]),
            (|it| (it.phase1_quorum, it.phase2_quorum) = (Some(1), Some(3)), &["phase2_quorum"]),
            (|it| it.phase2_quorum = Some(3), &["phase2_quorum", "phase1_quorum"]),
            (|it| it.datagram_bytes = Some(1_473), &["datagram_bytes"]),
            (|it| it.redis_servers = vec!["a.example:1".parse().unwrap()], &["redis_servers"]),
        ];
        for (at, (change, keys)) in table.into_iter().enumerate() {
            let mut config = valid();
            change(&mut config);
            let found: Vec<_> = config.warnings().into_iter().map(|warning| warning.key).collect();
            assert_eq!(found, keys, "row {at}");
        }
    }
}
