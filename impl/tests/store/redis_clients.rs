//! Unmodified Redis clients against three servers.

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread::{scope, sleep};
use std::time::Duration;

use leasehold::Node;
use leasehold::config::RedisTls;
use leasehold::kv::Store;
use leasehold::node::Notice;
use leasehold::testbed::free_addresses;

use crate::support::http::request;
use crate::support::{Cluster, Running, stdout_of, wait_for, wait_until};

const REDIS_PY: &str = "redis==8.2.1";
const PIP: &str = "python3 -m pip install --quiet --target $D/python";
const PYTHON: &str = "env PYTHONPATH=$D/python python3";
const NPM: &str = "npm install --no-audit --no-fund --ignore-scripts --prefix $D";
const NODE: &str = "env NODE_PATH=$D/node_modules node";
const CERTIFY: &str = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=localhost \
         -addext subjectAltName=DNS:localhost -keyout $D/tls.key -out $D/tls.crt";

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
    start_with(|server, _| (server == 2, String::new()))
}

/// `settings` says whether a server requires TLS and the password, and gives its other settings.
fn start_with(settings: impl Fn(u8, &[SocketAddr]) -> (bool, String)) -> (Cluster, Vec<u16>) {
    const GUARDED: &str = r#"
        redis_tls = { certificate = "tls.crt", key = "tls.key" }
        redis_clients = [{ name = "ann", role = "read-write",
            password_sha256 = "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b" }]
    "#;
    let doors = free_addresses(3).unwrap();
    let settings = |server: u8| {
        let (is_guarded, more) = settings(server, &doors);
        format!(
            "redis = \"{}\"\n{more}\n{}",
            doors[usize::from(server)],
            if is_guarded { GUARDED } else { "" }
        )
    };
    let cluster = Cluster::of(3).production_lease().settings_by(settings).prepare();
    run(&cluster, CERTIFY);
    let cluster = cluster.launched();
    cluster.client().store().put("colour", "blue").wait().unwrap();
    cluster.await_equal();
    (cluster, doors.iter().map(SocketAddr::port).collect())
}

#[test]
#[ignore = "needs redis-cli: ci/build/test.sh --slow"]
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
    run(
        &cluster,
        &format!("mv $D/tls.crt $D/old.crt && {CERTIFY} && kill -HUP {}", cluster.process_ids()[2]),
    );
    wait_until("the server has the renewed certificate", || cluster.said(2).contains("in the files now"));
    assert_eq!(cli(2, "GET colour"), "red");
    let without_tls = format!("redis-cli -p {} --user ann --pass secret GET colour || true", ports[2]);
    assert_ne!(run(&cluster, &without_tls), "red");
}

#[test]
#[ignore = "installs redis-py: ci/build/test.sh --slow"]
fn a_lock_of_redis_py_expires_and_only_its_holder_releases_it() {
    let (cluster, ports) = start();
    run(&cluster, &format!("{PIP} {REDIS_PY}"));
    run(&cluster, &format!("{PYTHON} examples/lock.py 127.0.0.1:{}", ports[1]));
    run(&cluster, &format!("{PYTHON} tests/store/redis_clients/locks.py {} {}", ports[0], ports[1]));
}

#[test]
#[ignore = "installs ioredis: ci/build/test.sh --slow"]
fn redis_benchmark_and_ioredis_see_no_error_while_the_leader_is_killed() {
    let (mut cluster, ports) = start();
    run(&cluster, &format!("{NPM} ioredis@6.2.0"));
    let leader = cluster.leader();
    let port = ports[usize::from(leader == 0)];
    let clients = [
        format!("redis-benchmark -p {port} -t set,get -c 64 -q -n 25000 2>&1"),
        format!("redis-benchmark -p {port} -t set,get -c 64 -q -n 400000 -P 16 2>&1"),
        format!("{NODE} tests/store/redis_clients/count.js {port}"),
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

#[test]
#[ignore = "installs libraries: ci/build/test.sh --slow"]
fn caches_sessions_and_locks_of_python_work_unchanged() {
    let (cluster, ports) = start_with(|_, _| (false, "groups = 3".into()));
    let libraries = "redlock-py==1.0.8 django==5.2.20 flask==3.1.3 flask-session==0.8.0 flask-caching==2.5.1 \
                     dogpile.cache==1.5.0 aiocache==0.12.3 django-redis==7.0.0 pottery==3.0.1";
    run(&cluster, &format!("{PIP} {REDIS_PY} {libraries}"));
    println!("{}", run(&cluster, &format!("{PYTHON} tests/store/redis_clients/libraries.py {}", ports[1])));
}

/// Each client keeps writing through the first server, which is killed, and ends when it has read the key `killed`.
fn outlive_their_server(installed: &Path, is_guarded: bool, has_addresses: bool, libraries: &[&str]) {
    println!("TLS and passwords: {is_guarded}; `redis_servers`: {has_addresses}");
    let (mut cluster, ports) = start_with(|_, addresses| {
        let named: Vec<_> = addresses.iter().map(|address| format!("localhost:{}", address.port())).collect();
        (is_guarded, if has_addresses { format!("redis_servers = {named:?}") } else { String::new() })
    });
    let ca = if is_guarded { cluster.directory().join("tls.crt") } else { "-".into() };
    let arguments = format!("{} {} {} {}", ca.display(), ports[0], ports[1], ports[2]);
    let start = |library: &&str| {
        let line = match *library {
            "redis-py" => format!("exec {PYTHON} tests/store/redis_clients/failover.py {arguments}"),
            _ => format!("exec {NODE} tests/store/redis_clients/failover.js {library} {arguments}"),
        };
        let mut client =
            Running(shell(&cluster, &line).env("D", installed).stdout(Stdio::piped()).spawn().unwrap());
        let mut said = BufReader::new(client.0.stdout.take().unwrap()).lines().map(Result::unwrap);
        assert_eq!(said.next(), Some(ports[0].to_string()), "the server that {library} uses");
        (client, said)
    };
    let clients: Vec<_> = libraries.iter().map(start).collect();
    cluster.kill(0);
    cluster.client().store().put("killed", "yes").wait().unwrap();
    for (mut client, said) in clients {
        assert!(wait_for("the client finds another server", || client.0.try_wait().unwrap()).success());
        said.for_each(|line| println!("{line}"));
    }
}

#[test]
#[ignore = "installs three clients: ci/build/test.sh --slow"]
fn clients_of_sentinel_outlive_their_server_also_with_tls_and_passwords() {
    let installed = tempfile::tempdir().unwrap();
    let install = format!("{PIP} {REDIS_PY} && {NPM} ioredis@6.2.0 redis@6.4.0 redis5@npm:redis@5.12.5");
    stdout_of(Command::new("sh").args(["-c", &install]).env("D", installed.path()));
    outlive_their_server(installed.path(), false, false, &["redis-py", "ioredis", "redis"]);
    outlive_their_server(installed.path(), true, true, &["redis-py", "ioredis", "redis", "redis5"]);
    // The certificate has no IP address, and only Python says in its handshake which name it expects.
    outlive_their_server(installed.path(), true, false, &["redis-py"]);
}

/// Like [`outlive_their_server`], for a client that gets three Sentinels' ports and may choose any server.
fn outlives_its_server(program: &str, has_sentinel_ports: bool) {
    let own: Vec<_> = free_addresses(3).unwrap().iter().map(SocketAddr::port).collect();
    let (mut cluster, ports) =
        start_with(|server, _| (false, format!("redis_sentinel_port = {}", own[usize::from(server)])));
    let sentinels = if has_sentinel_ports { &own } else { &ports };
    let line = format!("exec {program} {} {} {}", sentinels[0], sentinels[1], sentinels[2]);
    let mut client = Running(shell(&cluster, &line).stdout(Stdio::piped()).spawn().unwrap());
    let mut said = BufReader::new(client.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    let used: u16 = said.next().expect("the port that it uses").parse().unwrap();
    cluster.kill(ports.iter().position(|&port| port == used).unwrap().try_into().unwrap());
    cluster.client().store().put("killed", "yes").wait().unwrap();
    assert!(wait_for("the client finds another server", || client.0.try_wait().unwrap()).success());
}

#[test]
#[ignore = "needs Java, and JEDIS_CLASSPATH: ci/build/test.sh --jedis"]
fn jedis_outlives_its_server() {
    let classpath = std::env::var("JEDIS_CLASSPATH").expect("ci/build/test.sh --jedis sets JEDIS_CLASSPATH");
    for class in ["JedisSentinelPool", "JedisSentineled"] {
        for has_sentinel_ports in [false, true] {
            outlives_its_server(
                &format!("java -cp '{classpath}' tests/store/redis_clients/Failover.java {class}"),
                has_sentinel_ports,
            );
        }
    }
}

#[test]
#[ignore = "builds redis-rs: ci/build/test.sh --slow"]
fn redis_rs_outlives_its_server() {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("redis-rs");
    let manifest = "--manifest-path tests/store/redis_clients/redis_rs/Cargo.toml";
    let lint = format!(
        "cargo clippy --quiet --locked {manifest} --target-dir '{}' -- -D warnings",
        target.display()
    );
    stdout_of(Command::new("sh").args(["-c", &lint]));
    outlives_its_server(
        &format!("cargo run --quiet --locked {manifest} --target-dir '{}' --", target.display()),
        true,
    );
}

#[test]
#[ignore = "needs openssl and redis-cli: ci/build/test.sh --slow"]
fn a_renewed_certificate_is_served_after_a_reload_and_a_useless_one_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    let run = |line: &str| stdout_of(Command::new("sh").args(["-c", line]).current_dir(&directory));
    // Only `openssl ca` takes dates in every version.
    let authority = "[ca]\ndefault_ca = it\n[it]\ndatabase = index\nserial = serial\nnew_certs_dir = .\npolicy = any\n\
                     unique_subject = no\ndefault_md = sha256\nx509_extensions = names\n[any]\ncommonName = supplied\n\
                     [names]\nsubjectAltName = DNS:localhost\n";
    std::fs::write(path("ca.cnf"), authority).unwrap();
    run("touch index; echo 01 > serial");
    let issue = |dates: &str| {
        run(&format!(
            "openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=localhost -keyout key -out csr && \
             openssl ca -batch -notext -config ca.cnf -selfsign -keyfile key -in csr -out crt {dates}"
        ))
    };
    let cluster = Cluster::of(1).lease_ms(150).prepare();
    let mut config = cluster.config(0);
    config.redis = Some("127.0.0.1:0".parse().unwrap());
    config.page = config.redis;
    config.redis_tls = Some(RedisTls { certificate: path("crt"), key: path("key") });

    let expired = "-startdate 20200101000000Z -enddate 20200102000000Z";
    issue(expired);
    assert!(Node::check(&config).unwrap_err().to_string().contains("the certificate expired"));
    let (tell, notices) = std::sync::mpsc::channel();
    let node =
        Node::start_with(&config, Store::default(), move |notice| drop(tell.send(notice.clone()))).unwrap();
    assert!(notices.try_iter().any(|it| matches!(it, Notice::Alarm(alarm) if alarm.contains("expired"))));

    let expiry = || {
        let (_, metrics) = request(node.page().unwrap(), "GET /metrics", "");
        metrics.lines().find_map(|line| {
            line.strip_prefix("leasehold_certificate_expiry_timestamp_seconds ")?.parse::<u64>().ok()
        })
    };
    let second_of_january_2020 = 1_577_923_200;
    assert_eq!(wait_for("the expiry is a metric", expiry), second_of_january_2020);

    let port = node.redis().unwrap().port();
    let is_served =
        || run(&format!("redis-cli -p {port} --tls --cacert trusted PING || true")).trim() == "PONG";
    issue("-days 1");
    run("cp crt trusted");
    Node::check(&config).unwrap();
    assert!(!is_served());
    assert!(node.reload_certificate().unwrap() && is_served());
    assert!(expiry().unwrap() > second_of_january_2020);
    wait_until("the running server warns", || {
        notices
            .try_iter()
            .any(|it| matches!(it, Notice::Alarm(alarm) if alarm.contains("the certificate expires in")))
    });

    let refusal = || node.reload_certificate().unwrap_err().to_string();
    run("openssl pkey -in key -aes128 -passout pass:secret -out locked && mv locked key");
    assert!(refusal().contains("the key is encrypted"), "{}", refusal());
    issue(expired);
    assert!(refusal().contains("the certificate expired"), "{}", refusal());
    issue("-startdate 20990101000000Z -enddate 20990102000000Z");
    assert!(refusal().contains("becomes valid only in"), "{}", refusal());
    run("cp trusted crt");
    assert!(refusal().contains("not the key of"), "{}", refusal());
    assert!(is_served());
}
