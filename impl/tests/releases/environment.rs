//! The environment variables of the releases. Each is given a value that cannot be used, so that the error shows that it was read.
//! `RUST_LOG` has no such value; `supervisors.rs` shows that it is read, and `kit.rs` the same of `LEASEHOLD_SEED`.

use super::installation::Installation;
use super::recorded;

const CLIENTS: [&str; 6] = ["kv get k", "status", "transfer", "members list", "groups list", "quota"];

fn assert_read(installation: &Installation, line: &str, variables: &[(&str, &str)]) {
    let output = installation.command(line).envs(variables.iter().copied()).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && said.contains("unusable"), "{variables:?} {line}: {said}");
}

#[test]
fn every_released_environment_variable_is_read() {
    let here = Installation::of(&recorded::directory("06474b6").join("one-group"));
    let servers = "servers = [\"127.0.0.1:1\", \"127.0.0.1:2\", \"127.0.0.1:3\", \"127.0.0.1:4\"]\n";
    here.write("client.toml", &(servers.to_owned() + &recorded::read(&here.path("shared.toml"))));
    let [servers, config, key] = ["LEASEHOLD_SERVERS", "LEASEHOLD_CONFIG", "LEASEHOLD_KEY"];
    for line in CLIENTS {
        assert_read(&here, line, &[(servers, "unusable")]);
        assert_read(&here, line, &[(config, "unusable")]);
        assert_read(&here, line, &[(config, "client.toml"), (key, "unusable")]);
    }
    assert_read(&here, "bench", &[(servers, "unusable")]);
    here.write("unusable", "a file, and no directory");
    let output = here.command("bench --servers 1").env("LEASEHOLD_BENCH_DATA", "unusable").output().unwrap();
    assert!(
        !output.status.success() && String::from_utf8_lossy(&output.stderr).contains("unusable"),
        "{output:?}"
    );
}
