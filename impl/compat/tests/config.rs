//! The old configuration type.

use std::fs;

use cluster::config::NodeConfig;

/// Every setting of the first release, each with another value than its default.
const ALL: &str = "\
cluster = 7
server = 1
data = '/data'
servers = ['127.0.0.1:1', '127.0.0.1:2', '127.0.0.1:3']
listen = '127.0.0.1:4'
lease_ms = 900
renew_ms = 100
drift_ppm = 500
phase1_quorum = 3
phase2_quorum = 1
groups = 2
window = 11
window_bytes = 12000
waiting = 13
sessions = 14
datagram_bytes = 1200
snapshot_slots = 15
snapshot_bytes = 16
page = '127.0.0.1:5'
page_public = true
page_hosts = ['a.example']
key = '/key'
secret = '/secret'
server_keys = []
clients = []
memory_log = true
insecure = false
";

#[test]
fn every_old_setting_reaches_todays_configuration_and_no_newer_one_is_ignored() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("0.toml");
    fs::write(&file, ALL).unwrap();
    let config = NodeConfig::load(&file).unwrap();
    assert!(config.memory_log);
    assert_eq!(leasehold::config::NodeConfig::load(&file).unwrap(), (&config).into());
    assert_eq!(toml::from_str::<NodeConfig>(ALL).unwrap(), config);

    for (text, reason) in [
        (format!("{ALL}founders = 2"), "use the library `leasehold`"),
        (ALL.replace("127.0.0.1:3", "a.example:3"), "use the library `leasehold`"),
        (ALL.replace("server = 1\n", ""), "missing field `server`"),
        (format!("{ALL}lease = 1"), "unknown field `lease`"),
    ] {
        fs::write(&file, &text).unwrap();
        let parsed = toml::from_str::<NodeConfig>(&text).unwrap_err().to_string();
        for error in [NodeConfig::load(&file).unwrap_err().to_string(), parsed] {
            assert!(error.contains(reason), "{error}");
        }
    }
}
