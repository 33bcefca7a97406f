//! The settings of a configuration file keep their names, forms and meanings.

use std::net::SocketAddr;
use std::path::Path;

use leasehold::config::{NodeConfig, RedisOrder};
use leasehold_transport::Role;

use super::recorded;

#[test]
fn every_setting_of_06474b6_takes_effect() {
    assert_settings_of_06474b6(&recorded::directory("06474b6"));
}

#[test]
fn every_setting_of_e29b85a_takes_effect() {
    assert_settings_of_e29b85a(&recorded::directory("e29b85a"));
}

/// f578dc5 has the same settings.
#[test]
fn every_setting_of_56a154b_takes_effect() {
    assert_settings_of_56a154b(&recorded::directory("56a154b"));
}

#[test]
fn every_setting_of_27fee3b_takes_effect() {
    let directory = recorded::directory("27fee3b");
    assert_settings_of_56a154b(&directory);
    assert!(!NodeConfig::load(&directory.join("settings.toml")).unwrap().udp_offload);
}

fn assert_settings_of_56a154b(directory: &Path) {
    assert_settings_of_e29b85a(directory);
    let config = NodeConfig::load(&directory.join("settings.toml")).unwrap();
    assert_eq!(config.redis_order, RedisOrder::Key);
    assert_eq!(config.redis_sentinel_port.map(u16::from), Some(26379));
}

fn assert_settings_of_e29b85a(directory: &Path) {
    assert_settings_of_06474b6(directory);
    let config = NodeConfig::load(&directory.join("settings.toml")).unwrap();
    let addresses = ["127.0.0.1:6379", "b.example:6379", "[::1]:6381", "127.0.0.1:6382"];
    assert_eq!(config.redis_servers, addresses.map(|address| address.parse().unwrap()));
}

fn assert_settings_of_06474b6(directory: &Path) {
    let config = NodeConfig::load(&directory.join("settings.toml")).unwrap();
    let port = |port| Some(SocketAddr::from(([127, 0, 0, 1], port)));
    let file = |name| directory.join(name);

    assert_eq!((config.cluster, config.server, config.founders, config.groups), (7, 1, Some(3), 2));
    let servers: Vec<_> = config.servers.iter().map(ToString::to_string).collect();
    assert_eq!(servers, ["127.0.0.1:7000", "b.example:7000", "[::1]:7002", "127.0.0.1:7003"]);
    assert_eq!((config.listen, config.page, config.redis), (port(7001), port(8000), port(6379)));
    assert_eq!((config.lease_ms, config.renew_ms, config.drift_ppm), (400, Some(100), 20_000));
    assert_eq!((config.phase1_quorum, config.phase2_quorum), (Some(3), Some(1)));
    assert_eq!((config.window, config.window_bytes, config.datagram_bytes), (512, 200_000, Some(1300)));
    assert_eq!((config.waiting, config.sessions), (1000, 2000));
    assert_eq!((config.snapshot_slots, config.snapshot_bytes), (5000, 1_000_000));
    assert_eq!((config.data, config.trace), (file("data"), Some(file("trace"))));
    assert_eq!((config.page_public, config.page_store), (true, Some(Role::ReadOnly)));
    assert_eq!(config.page_hosts, ["b.example"]);

    let tls = config.redis_tls.unwrap();
    assert_eq!((tls.certificate, tls.key), (file("server.crt"), file("server.pem")));
    let (ann, bob) = (&config.redis_clients[0], &config.clients[0]);
    assert_eq!((&*ann.name, ann.role, ann.has_password(b"secret")), ("ann", Role::ReadWrite, true));
    assert_eq!((&*bob.name, bob.role, bob.key.len()), ("bob", Role::Operator, 2));
    assert_eq!((config.key, config.server_keys.len(), config.insecure), (Some(file("1.key")), 2, true));
    assert_eq!(config.secret, [file("new.secret"), file("old.secret")]);
}
