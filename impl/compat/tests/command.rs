//! The old command, and what `leasehold` keeps of it: both are `leasehold::cli::run`.

use std::fs;

use cluster::client::Client;
use cluster::config::NodeConfig;
use cluster::data;
use cluster::kv::Store;
use cluster::network::free_addresses;
use cluster::node::Node;
use serde_json::Value;

use crate::support::{PATIENCE, Servers, cluster, destination, end_of, put, stdout_of};

const KV: &str = "kv --timeout-ms 60000";

#[test]
fn the_command_has_its_old_name() {
    assert!(stdout_of(&mut cluster("--version")).starts_with("cluster "));
    assert!(stdout_of(&mut cluster("completions fish")).contains("complete -c cluster "));
    assert!(stdout_of(&mut cluster("man")).contains(".TH cluster 1"));
    let table = stdout_of(&mut cluster("options-table"));
    assert!(table.contains("\n| `kv` | `--cluster <ID>` | "), "{table}");
}

#[test]
fn fail_overs_are_measured() {
    let report: Value = serde_json::from_str(&stdout_of(&mut cluster("demo --fail-overs 1 --json"))).unwrap();
    assert_eq!((&report["schema"], &report["command"]), (&1.into(), &"demo".into()));
    for (at, cause) in ["kill", "transfer"].into_iter().enumerate() {
        let row = &report["fail_overs"][at];
        assert_eq!((&row["cause"], &row["count"]), (&cause.into(), &1.into()));
        assert!(
            ["median_ms", "min_ms", "max_ms", "in_one_round"].iter().all(|key| row[key].is_u64()),
            "{row}"
        );
    }
    assert_eq!(end_of(&mut cluster("demo --fail-overs 0")).0, 2);
}

#[test]
fn the_old_variable_names_the_servers_unless_anything_else_does() {
    let servers = Servers::start(1, 1);
    let address = servers.destination.servers[0].to_string();
    stdout_of(cluster(&format!("{KV} put k v")).env("CLUSTER_SERVERS", &address));
    let foreign =
        ["CLUSTER_SERVERS", "CLUSTER_CONFIG", "CLUSTER_KEY"].map(|name| (name, "of another program"));
    let by_variable =
        stdout_of(cluster(&format!("{KV} get k")).envs(foreign).env("LEASEHOLD_SERVERS", &address));
    let by_option = stdout_of(cluster(&format!("{KV} --servers={address} get k")).envs(foreign));
    assert_eq!([by_variable.trim(), by_option.trim()], ["v", "v"]);
    let (code, said) = end_of(cluster("bench").env("CLUSTER_SERVERS", "no address"));
    assert!(code == 2 && said.contains("'no address'"), "{said}");
}

#[test]
fn the_old_variables_name_a_configuration_and_a_key() {
    let directory = tempfile::tempdir().unwrap();
    let run = |arguments: &str| stdout_of(cluster(arguments).current_dir(directory.path())).trim().to_owned();
    let (server, client) = (run("keygen 0.key"), run("keygen client.key"));
    run("keygen --secret cluster.secret");
    let address = free_addresses(1).unwrap()[0];
    let (file, key) = (directory.path().join("0.toml"), directory.path().join("client.key"));
    let text = format!(
        "server = 0\ndata = '0'\nservers = ['{address}']\nkey = '0.key'\nsecret = 'cluster.secret'\nserver_keys = ['{server}']\n\
         [[clients]]\nname = 'ann'\nkey = '{client}'\nrole = 'read-write'\n"
    );
    fs::write(&file, text).unwrap();
    let config = NodeConfig::load(&file).unwrap();
    data::init(&config).unwrap();
    let _node = Node::start(&config, Store::default()).unwrap();

    stdout_of(cluster(&format!("{KV} put k v")).env("CLUSTER_CONFIG", &file).env("CLUSTER_KEY", &key));
    let get = || cluster(&format!("{KV} get k"));
    assert_eq!(
        stdout_of(cluster(KV).arg("--config").arg(&file).args(["get", "k"]).env("CLUSTER_KEY", &key)).trim(),
        "v"
    );
    let new_wins =
        stdout_of(get().env("CLUSTER_CONFIG", &file).env("CLUSTER_KEY", "none").env("LEASEHOLD_KEY", &key));
    assert_eq!(new_wins.trim(), "v");
    let (code, said) = end_of(get().env("CLUSTER_CONFIG", &file));
    assert!(code == 2 && said.contains("no private key"), "{said}");

    let destination = destination(&config, Some(&key));
    let mut client = Client::new(&destination, PATIENCE).unwrap();
    client.propose(&put("k", "by the library")).unwrap();
}

#[cfg(target_os = "linux")]
#[test]
fn a_server_with_its_log_in_memory_needs_no_init_and_starts_only_once() {
    let directory = tempfile::tempdir().unwrap();
    let address = free_addresses(1).unwrap()[0];
    let run = |arguments: &str, memory_log: bool| {
        let text = format!(
            "server = 0\ndata = '0'\nmemory_log = {memory_log}\nservers = ['{address}']\ninsecure = true\n"
        );
        fs::write(directory.path().join("0.toml"), text).unwrap();
        end_of(cluster(arguments).current_dir(directory.path()))
    };
    let node = "node --until-stdin-closes --config 0.toml";
    let (code, said) = run("config check 0.toml", true);
    assert!(code == 0 && said.contains("0.toml:3, `memory_log`"), "{said}");
    assert_eq!(run(node, false).0, 22, "a durable log needs `init`");
    let _ = fs::remove_dir_all(directory.path().join("0"));

    let (code, said) = run(node, true);
    assert!(code == 0 && said.contains("NOTHING IS DURABLE") && said.contains("serving on"), "{said}");
    assert_eq!(fs::read_dir(directory.path().join("0")).unwrap().count(), 0);
    let (code, said) = run(node, true);
    assert!(code == 22 && said.contains("a server that never ran"), "{said}");
    assert_eq!(run(node, false).0, 22, "nor can it come back as a durable one");
}
