//! The command's built-in documentation and configuration checks.

use std::fs;

use crate::support::{Run, leasehold, stdout_of};

fn said(arguments: &[&str]) -> String {
    stdout_of(&mut leasehold(arguments))
}

#[test]
fn shells_and_man_are_told_of_the_subcommands() {
    for shell in ["bash", "zsh", "fish"] {
        assert!(said(&["completions", shell]).contains("import"), "{shell}");
    }
    assert!(said(&["man"]).contains("transfer"));
    assert!(said(&["man", "kv", "import"]).contains("skip"));
}

#[test]
fn a_configuration_is_checked_with_line_and_reason() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("0.toml");
    let check = |text: &str| {
        fs::write(&path, text).unwrap();
        let output = leasehold(["config", "check"]).arg(&path).run();
        (output.code, output.stderr)
    };
    let servers =
        "data = \"0\"\ninsecure = true\nservers = [\"127.0.0.1:1\", \"127.0.0.1:2\", \"127.0.0.1:3\"]\n";
    let (code, said) = check(&format!("server = 0\n{servers}"));
    assert!(code == 0 && !said.contains("warning"), "{said}");
    let (code, said) = check(&format!("server = 0\n{servers}lease_ms = 50\n"));
    assert!(code == 0 && said.contains("0.toml:5, `lease_ms`"), "{said}");
    let (code, said) = check(&format!("server = 0\n{servers}\nlease_ms = 600\nrenew_ms = 600\n"));
    assert!(code == 2 && said.contains("0.toml:7, `renew_ms`"), "{said}");
    let (code, said) = check(&format!("server = 3\n{servers}"));
    assert!(code == 2 && said.contains("0.toml:1, `server`"), "{said}");
    let (code, said) = check(&format!("server = 0\n{servers}lease = 5\n"));
    assert!(code == 2 && said.contains("line 5"), "{said}");
}

#[test]
fn a_file_passes_the_check_exactly_if_a_node_gets_as_far_as_its_log_with_it() {
    let directory = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| leasehold(arguments).current_dir(directory.path()).run();
    let keygen = |arguments: &[&str]| {
        let made = run(&[&["keygen"], arguments].concat());
        assert!(made.is_success(), "{made:?}");
        made.stdout.trim().to_owned()
    };
    keygen(&["--secret", "cluster.secret"]);
    let keys = ["0.key", "1.key", "2.key"].map(|key| keygen(&[key]));
    let whole = format!(
        "server = 0\ndata = \"0\"\nservers = [\"127.0.0.1:1\", \"127.0.0.1:2\", \"127.0.0.1:3\"]\nkey = \"0.key\"\n\
         secret = \"cluster.secret\"\nserver_keys = {keys:?}\n"
    );
    let public = "page = \"0.0.0.0:0\"\n";
    for (text, reason) in [
        (whole.clone(), None),
        (format!("{whole}{public}page_public = true\n"), None),
        (whole.replace("secret = \"cluster.secret\"\n", ""), Some("`secret` is not given")),
        (whole.replace("cluster.secret", "none.secret"), Some("none.secret")),
        (whole.replace(&format!("{:?}, ", keys[1]), ""), Some("2 entries for 3 servers")),
        (whole.replace("0.key", "1.key"), Some("is not server 0's")),
        (format!("{whole}insecure = true\n"), Some("contradict each other")),
        (format!("{whole}{public}"), Some("page_public = true")),
        (whole.replace("server = 0\n", ""), Some("`server` is not given")),
        (whole.replace("data = \"0\"\n", ""), Some("`data` is not given")),
    ] {
        fs::write(directory.path().join("0.toml"), &text).unwrap();
        let (check, node) = (run(&["config", "check", "0.toml"]), run(&["node", "--config", "0.toml"]));
        // 22: there is no log, which is the first thing that a node looks for.
        let expected = if reason.is_some() { (2, 2) } else { (0, 22) };
        assert_eq!((check.code, node.code), expected, "{text}{check:?}{node:?}");
        for said in [check, node] {
            let said = said.stderr;
            assert!(reason.is_none_or(|reason| said.contains(reason)), "{reason:?}: {said}");
        }
    }
}
