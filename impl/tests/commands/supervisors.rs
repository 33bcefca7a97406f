//! The command under a supervisor or in a script: signals, streams that take nothing, and the environment.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use leasehold::testbed::free_addresses;
use rustix::fs::{OFlags, fcntl_setfl};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::support::{PROGRAM, Run, Running, leasehold, stdout_of, wait_for, wait_until};

/// The directory of a cluster of one server.
struct Installation {
    directory: TempDir,
    address: String,
}

impl Installation {
    fn new() -> Self {
        let here = Self {
            directory: tempfile::tempdir().unwrap(),
            address: free_addresses(1).unwrap()[0].to_string(),
        };
        let text = format!("server = 0\ndata = 'data'\nservers = ['{}']\ninsecure = true\n", here.address);
        fs::write(here.path("0.toml"), text).unwrap();
        stdout_of(&mut here.command("init --config 0.toml"));
        here
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn command(&self, line: &str) -> Command {
        let mut command = leasehold(line.split(' '));
        command.current_dir(&self.directory).env_clear();
        command
    }

    fn start(&self, stderr: impl Into<Stdio>) -> Running {
        let mut node = self.command("node --until-stdin-closes --config 0.toml");
        let node = Running(node.stdin(Stdio::piped()).stderr(stderr).spawn().unwrap());
        self.assert_serves();
        node
    }

    fn assert_serves(&self) {
        stdout_of(&mut self.command("kv --config 0.toml --timeout-ms 60000 put k v"));
    }
}

fn signal(process: &Running, signal: Signal) {
    kill_process(Pid::from_child(&process.0), signal).unwrap();
}

fn terminate(mut process: Running) -> Option<i32> {
    signal(&process, Signal::TERM);
    wait_for("it ends", || process.0.try_wait().unwrap()).code()
}

type Stream = fn() -> Stdio;
/// Each with whether it is closed.
const TAKING_NOTHING: &[(Stream, bool)] = &[
    #[cfg(target_os = "linux")]
    (full_disk, false),
    (closed_pipe, true),
];

#[cfg(target_os = "linux")]
fn full_disk() -> Stdio {
    File::options().write(true).open("/dev/full").unwrap().into()
}

fn closed_pipe() -> Stdio {
    io::pipe().unwrap().1.into()
}

#[test]
fn a_server_serves_and_stops_in_order_if_its_log_cannot_be_written() {
    let here = Installation::new();
    for (stream, _) in TAKING_NOTHING {
        assert_eq!(terminate(here.start(stream())), Some(0));
    }
}

fn full_pipe() -> (io::PipeReader, io::PipeWriter) {
    let (reader, mut writer) = io::pipe().unwrap();
    fcntl_setfl(&writer, OFlags::NONBLOCK).unwrap();
    while writer.write(&[b'\n'; 4096]).is_ok() {}
    fcntl_setfl(&writer, OFlags::empty()).unwrap();
    (reader, writer)
}

#[test]
fn a_server_exits_with_its_code_although_standard_error_is_blocked() {
    let (here, (_reader, writer)) = (Installation::new(), full_pipe());
    fs::remove_dir_all(here.path("data")).unwrap();
    let mut node = Running(here.command("node --config 0.toml").stderr(writer).spawn().unwrap());
    assert_eq!(wait_for("it ends", || node.0.try_wait().unwrap()).code(), Some(22));
}

#[test]
fn a_server_does_not_wait_for_the_reader_of_its_log_and_says_what_was_lost() {
    let (reader, writer) = full_pipe();
    let here = Installation::new();
    let node = here.start(writer);
    let mut lines = BufReader::new(reader).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("lost because standard error was full")));
    assert_eq!(terminate(node), Some(0));
}

#[test]
fn sighup_ends_neither_a_server_nor_a_command_under_nohup() {
    let here = Installation::new();
    let node = here.start(File::create(here.path("log")).unwrap());
    let count = |file, text| fs::read_to_string(here.path(file)).unwrap().matches(text).count();
    for times in 1..=2 {
        signal(&node, Signal::HUP);
        wait_until("the server has taken the signal", || count("log", "SIGHUP") == times);
    }
    here.assert_serves();

    let mut watch = Command::new("nohup");
    watch.args([PROGRAM, "status", "--watch", "--config"]).arg(here.path("0.toml"));
    let watch = Running(
        watch.stdin(Stdio::null()).stdout(File::create(here.path("shown")).unwrap()).spawn().unwrap(),
    );
    let shown = || count("shown", &*here.address);
    wait_until("the status is shown", || shown() > 0);
    signal(&watch, Signal::HUP);
    let before = shown();
    wait_until("it is shown twice more", || shown() > before + 1);
    assert_eq!(terminate(node), Some(0));
}

#[test]
fn no_command_panics_on_a_stream_that_takes_nothing() {
    let here = Installation::new();
    let _node = here.start(Stdio::null());
    // Each with its exit code if it has a result for standard output, and else with the one that it has anyway.
    for (line, code) in [
        ("kv --config 0.toml --timeout-ms 60000 get k", 1),
        ("kv --config 0.toml --timeout-ms 60000 list", 1),
        ("kv --config 0.toml --timeout-ms 60000 export", 1),
        ("kv --config 0.toml --timeout-ms 60000 get missing", 1),
        ("kv --config 0.toml --timeout-ms 60000 add n", 24),
        ("kv --config 0.toml --timeout-ms 60000 put --if-absent k w", 1),
        ("quota --config 0.toml --timeout-ms 60000 --set 1GB", 24),
        ("status --config 0.toml", 1),
        ("members --config 0.toml --timeout-ms 60000 list", 1),
        ("groups --config 0.toml --timeout-ms 60000 list", 1),
        ("config check 0.toml", 0),
        ("config check 0.toml --json", 1),
        ("config check missing.toml", 2),
        ("keygen --secret new.secret", 0),
        ("completions bash", 1),
        ("man", 1),
        ("--no-such-option", 2),
    ] {
        for &(stream, is_closed) in TAKING_NOTHING {
            let _ = fs::remove_file(here.path("new.secret"));
            let status = here.command(line).stdout(stream()).stderr(stream()).status().unwrap();
            // A reader that has seen enough, such as `head`, need not count as a failure.
            assert!(
                status.code() == Some(code) || (is_closed && code == 1 && status.success()),
                "{line}: {status}"
            );
        }
    }
}

#[test]
fn a_short_result_is_written_at_once_so_that_head_cannot_break_the_pipe() {
    let here = Installation::new();
    let _node = here.start(Stdio::null());
    assert!(here.command("kv --config 0.toml --timeout-ms 60000 put k").arg("two\nlines").run().is_success());
    for line in ["status", "members list", "groups list", "quota", "kv get k", "kv list"] {
        // Unlike a pipe, it keeps the writes apart.
        let (reader, writer) = UnixDatagram::pair().unwrap();
        let mut command = here.command(&format!("{line} --config 0.toml --timeout-ms 60000"));
        command.stdout(OwnedFd::from(writer)).output().unwrap();
        reader.set_nonblocking(true).unwrap();
        assert_eq!(std::iter::from_fn(|| reader.recv(&mut [0; 4096]).ok()).count(), 1, "{line}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_export_does_not_replace_the_file_that_its_output_is_appended_to() {
    let here = Installation::new();
    fs::write(here.path("log"), "earlier").unwrap();
    let log = File::options().append(true).open(here.path("log")).unwrap();
    let refused = here.command("kv --config 0.toml export --to /dev/stdout").stdout(log).run();
    assert_eq!((refused.code, &*fs::read_to_string(here.path("log")).unwrap()), (2, "earlier"));
}

#[test]
fn config_check_finds_what_would_fail_at_the_ports_or_the_data() {
    let here = Installation::new();
    let good = fs::read_to_string(here.path("0.toml")).unwrap();
    for (text, cause) in [
        (format!("{good}page = '127.0.0.1:7'\nredis = '127.0.0.1:7'\n"), "`page` has this port too"),
        (good.replace("'data'", "'0.toml'"), "this is a file"),
    ] {
        fs::write(here.path("bad.toml"), text).unwrap();
        let checked = here.command("config check bad.toml").run();
        let said = &checked.stderr;
        assert!(checked.code == 2 && said.contains(cause), "{said}");
    }
}

#[test]
fn rust_log_may_be_a_list_and_yields_to_the_option() {
    let here = Installation::new();
    for (variable, option, informs, warns) in [
        ("info,hyper=warn", "", true, true),
        ("hyper=debug,warn", "", false, true),
        ("off", "", false, false),
        ("", "", true, true),
        ("another_program", "", true, true),
        ("off", " --log-level warn", false, true),
    ] {
        let mut node = here.command(&format!("node --until-stdin-closes --config 0.toml{option}"));
        let output = node.env("RUST_LOG", variable).run();
        let said = output.stderr;
        let found = (output.code, said.contains("serving on"), said.contains("insecure = true"));
        assert_eq!(found, (0, informs, warns), "{variable}{option}: {said}");
    }
}

#[test]
fn options_may_follow_a_subcommand_and_win_over_the_environment() {
    let here = Installation::new();
    let _node = here.start(Stdio::null());
    let unusable = ["LEASEHOLD_SERVERS", "LEASEHOLD_CONFIG"].map(|name| (name, "unusable"));
    for command in ["kv put a b", "kv get a", "members list", "groups list", "quota", "status"] {
        for options in ["--config 0.toml".into(), format!("--servers {} --cluster 1", here.address)] {
            let mut run = here.command(&format!("{command} {options} --timeout-ms 60000"));
            let key = if options.starts_with("--servers") { "unusable" } else { "" };
            stdout_of(run.envs(unusable).env("LEASEHOLD_KEY", key));
        }
    }
    stdout_of(&mut here.command("config check --config 0.toml"));
    let variables = [("LEASEHOLD_CONFIG", "0.toml"), ("LEASEHOLD_SERVERS", "")];
    assert_eq!(stdout_of(here.command("kv get a --timeout-ms 60000").envs(variables)).trim(), "b");
    for (line, cause) in [
        (format!("kv --config 0.toml get a --servers {}", here.address), "named twice"),
        ("kv --config 0.toml get a --key k".into(), "`insecure` and `key` contradict"),
        ("kv --cluster 2 get a --config 0.toml".into(), "--cluster goes with --servers"),
        (format!("kv --key k get a --servers {}", here.address), "--key needs --config"),
    ] {
        let output = here.command(&line).run();
        let said = output.stderr;
        assert!(output.code == 2 && said.contains(cause), "{line}: {said}");
    }
}
