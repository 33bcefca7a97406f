//! Unmodified Redis clients against three servers.

use std::net::SocketAddr;
use std::process::Command;
use std::thread::{scope, sleep};
use std::time::Duration;

use leasehold::testbed::free_addresses;

use crate::support::{Cluster, stdout_of};

/// A shell command in which `$D` is the cluster's directory.
fn shell(cluster: &Cluster, line: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", line]).env("D", cluster.directory());
    command
}

fn run(cluster: &Cluster, line: &str) -> String {
    stdout_of(&mut shell(cluster, line)).trim_end().into()
}

/// Three servers and their ports. The last requires TLS and the password `secret`.
fn start() -> (Cluster, Vec<u16>) {
    const GUARDED: &str = r#"
        redis_tls = { certificate = "tls.crt", key = "tls.key" }
        redis_clients = [{ name = "ann", role = "read-write",
            password_sha256 = "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b" }]
    "#;
    let doors = free_addresses(3).unwrap();
    let settings = |server: u8| {
        format!("redis = \"{}\"\n{}", doors[usize::from(server)], if server == 2 { GUARDED } else { "" })
    };
    let cluster = Cluster::new(free_addresses(3).unwrap(), false, settings);
    run(
        &cluster,
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=localhost \
         -addext subjectAltName=IP:127.0.0.1 -keyout $D/tls.key -out $D/tls.crt",
    );
    let cluster = cluster.launched();
    cluster.client().store().put("colour", "blue").wait().unwrap();
    cluster.await_equal();
    (cluster, doors.iter().map(SocketAddr::port).collect())
}

#[test]
#[ignore = "needs redis-cli: ci/test.sh --slow"]
fn redis_cli_works_at_every_server_also_with_tls_and_a_password() {
    let (cluster, ports) = start();
    let options = ["", "", "--tls --cacert $D/tls.crt --user ann --pass secret"];
    let cli = |server: usize, lines: &str| {
        run(&cluster, &format!("echo '{lines}' | redis-cli -p {} {}", ports[server], options[server]))
    };
    for server in 0..3 {
        assert_eq!(cli(server, "GET colour\nINCR counter"), format!("blue\n{}", server + 1));
    }
    assert_eq!(cli(2, "MULTI\nSET colour red\nINCR counter\nEXEC"), "OK\nQUEUED\nQUEUED\nOK\n4");
    assert_eq!(cli(1, "GET colour"), "red");
    let without_tls = format!("redis-cli -p {} --user ann --pass secret GET colour || true", ports[2]);
    assert_ne!(run(&cluster, &without_tls), "red");
}

#[test]
#[ignore = "installs redis-py: ci/test.sh --slow"]
fn a_lock_of_redis_py_expires_and_only_its_holder_releases_it() {
    let (cluster, ports) = start();
    run(&cluster, "python3 -m pip install --target $D/python redis");
    let python = "PYTHONPATH=$D/python python3";
    run(&cluster, &format!("{python} examples/lock.py 127.0.0.1:{}", ports[1]));
    run(&cluster, &format!("{python} tests/redis_clients/locks.py {} {}", ports[0], ports[1]));
}

#[test]
#[ignore = "installs ioredis: ci/test.sh --slow"]
fn redis_benchmark_and_ioredis_see_no_error_while_the_leader_is_killed() {
    let (mut cluster, ports) = start();
    run(&cluster, "npm install --no-audit --no-fund --prefix $D ioredis");
    let leader = cluster.leader();
    let port = ports[usize::from(leader == 0)];
    let clients = [
        format!("redis-benchmark -p {port} -t set,get -c 64 -q -n 25000 2>&1"),
        format!("redis-benchmark -p {port} -t set,get -c 64 -q -n 400000 -P 16 2>&1"),
        format!("NODE_PATH=$D/node_modules node tests/redis_clients/count.js {port}"),
    ];
    scope(|scope| {
        for mut client in clients.map(|line| shell(&cluster, &line)) {
            scope.spawn(move || {
                let said = stdout_of(&mut client);
                assert!(!said.to_lowercase().contains("error"), "{said}");
            });
        }
        sleep(Duration::from_secs(1));
        cluster.kill(leader);
    });
    assert_eq!(run(&cluster, &format!("redis-cli -p {port} GET colour")), "blue");
}
