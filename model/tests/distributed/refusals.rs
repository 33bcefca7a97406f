//! Processes and checkpoints that do not belong together, and other bad input, are refused by name.

use std::fs;
use std::io::Write;
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;

use model::exit::Exit;

use super::processes::{
    MODEL, checkpoint_files, directory, make_pipe, run, start, start_hosts, start_program, until, write_hosts,
};

/// A program whose file differs from that of `model`. A shell writes it: a file that a thread of this process has open for writing
/// may be inherited by another test's child, and can then not be run.
fn other_build(directory: &Path) -> PathBuf {
    let copy = Command::new("sh")
        .args(["-c", "cp \"$0\" other && echo >>other", MODEL])
        .current_dir(directory)
        .status();
    assert!(copy.unwrap().success());
    directory.join("other")
}

#[test]
fn processes_that_mean_different_searches_refuse_each_other() {
    let directory = directory("different");
    let (same, other) = (PathBuf::from(MODEL), other_build(&directory));
    let cases = [
        (&other, "quorum", "another build"),
        (&same, "forwarding", "another scope"),
        (&same, "quorum --variant quorum-half", "another variant"),
        (&same, "quorum --no-reductions", "another choice of reductions"),
        (&same, "quorum --workers 2", "another number of --workers"),
        (&same, "quorum --checkpoint saved", "another use of checkpoints"),
        (&same, "quorum --keep-going", "another way to end"),
    ];
    for (program, arguments, words) in cases {
        let addresses = write_hosts(&directory, 2);
        let first = start(&directory, "check quorum --hosts hosts --process 0");
        let second =
            start_program(program, &directory, &format!("check {arguments} --hosts hosts --process 1"));
        for (process, other) in [(first, 1), (second, 0)] {
            let named = format!("process {other} ({}) has {words}", addresses[other]);
            assert_eq!(process.wait().with(Exit::Runtime, &[&named]).printed, "");
        }
    }
}

#[test]
fn a_host_that_never_answers_is_named() {
    let directory = directory("unanswered");
    let addresses = write_hosts(&directory, 3);
    // One does not run, and one listens and says nothing.
    let _mute = TcpListener::bind(&addresses[0]).unwrap();
    run(&directory, "check quorum --hosts hosts --process 1 --connect-timeout 0.3")
        .with(Exit::Runtime, &["no answer", &addresses[0], &addresses[2], "--connect-timeout"]);
    run(&directory, "check quorum --hosts hosts --process 0")
        .with(Exit::Runtime, &["cannot listen", &addresses[0]]);
}

#[test]
fn a_process_listens_only_on_its_address_and_outlasts_callers_that_are_not_of_the_search() {
    let directory = directory("strangers");
    let addresses = write_hosts(&directory, 2);
    // The same port on another address, which a listener on all addresses could not share.
    let port = addresses[0].rsplit_once(':').unwrap().1;
    let _beside = TcpListener::bind(format!("127.255.0.1:{port}")).unwrap();
    // As an editor on Windows saves it.
    let hosts = format!("\u{feff}# two hosts\r\n\r\n  {} # the first\r\n{}\r\n", addresses[0], addresses[1]);
    fs::write(directory.join("hosts"), hosts).unwrap();
    let mut first = start(&directory, "check quorum --hosts hosts --process 0");
    until("it listens", || TcpStream::connect(&addresses[0]).is_ok() || first.has_ended());
    let [_mute, mut browser] = [(); 2].map(|()| TcpStream::connect(&addresses[0]).unwrap());
    browser.write_all(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
    run(&directory, "check quorum --hosts hosts --process 1").with(Exit::Done, &[]);
    first.wait().with(Exit::Done, &["peak memory", &addresses[1]]);
}

#[test]
fn a_wrong_list_of_hosts_or_command_line_is_refused() {
    let directory = directory("usage");
    let files: [(&[u8], &str); 9] = [
        (b"# nobody\n", "lists no process"),
        (b"127.0.0.1\n", "line 1: '127.0.0.1' is not one HOST:PORT"),
        (b"127.0.0.1:0\n", "is not one HOST:PORT"),
        (b"127.0.0.1:7300 127.0.0.1:7301\n", "is not one HOST:PORT"),
        (b"127.0.0.1:7300\n\n127.0.0.1:7300\n", "line 3: '127.0.0.1:7300' is the address of process 0"),
        (b"0.0.0.0:7300\n", "every network"),
        (b"\xff\xfe1\x002\x007\x00", "line 1: '127' is not one HOST:PORT"),
        (b"127.0.0.1:7300\xff\n", "UTF-8"),
        (b"127.0.0.1:7300\n", "there is no process 5"),
    ];
    for (file, words) in files {
        fs::write(directory.join("hosts"), file).unwrap();
        run(&directory, "check quorum --hosts hosts --process 5").with(Exit::Usage, &[words]);
    }
    for (options, exit, words) in [
        ("--hosts nowhere --process 0", Exit::Runtime, "cannot read nowhere"),
        ("--hosts hosts", Exit::Usage, "--process"),
        ("--processes 0", Exit::Usage, "--processes"),
        ("--processes 2 --process 1", Exit::Usage, "--process"),
        ("--processes 2 --threads 2", Exit::Usage, "--threads"),
        ("--processes 2 --engine plain", Exit::Usage, "only the reduced search"),
        ("--resume", Exit::Usage, "--checkpoint"),
        ("forwarding --checkpoint saved", Exit::Usage, "only one scope"),
        ("--checkpoint saved --resume", Exit::Runtime, "there is no checkpoint in saved"),
        ("--checkpoint hosts --processes 2", Exit::Runtime, "cannot keep checkpoints in hosts"),
    ] {
        run(&directory, &format!("check quorum {options}")).with(exit, &[words]);
    }
}

#[test]
fn a_checkpoint_of_another_search_is_refused_and_kept() {
    let directory = directory("foreign");
    let (saved, other) = (directory.join("saved"), other_build(&directory));
    run(&directory, "check unrest --checkpoint saved --max-memory 0.001").with(Exit::Incomplete, &[]);
    let files = checkpoint_files(&saved);
    let resume = "--checkpoint saved --resume";
    start_program(&other, &directory, &format!("check unrest {resume}"))
        .wait()
        .with(Exit::Runtime, &["another build", "handlers"]);
    run(&directory, &format!("check quorum {resume}")).with(Exit::Runtime, &["another scope: unrest"]);
    run(&directory, &format!("check unrest --variant quorum-half {resume}"))
        .with(Exit::Runtime, &["another variant"]);
    run(&directory, "check unrest --checkpoint saved")
        .with(Exit::Runtime, &["holds a checkpoint already", "--resume"]);
    assert_eq!(checkpoint_files(&saved), files);

    run(&directory, "check unrest --checkpoint more --max-memory 0.001").with(Exit::Incomplete, &[]);
    let foreign = checkpoint_files(&directory.join("more")).remove(0);
    fs::copy(&foreign, saved.join(foreign.file_name().unwrap())).unwrap();
    run(&directory, &format!("check unrest {resume}")).with(Exit::Runtime, &["two searches"]);
}

#[test]
fn a_damaged_checkpoint_is_refused_by_every_process_and_kept() {
    let directory = directory("damaged");
    run(&directory, "check unrest --checkpoint saved --processes 2 --max-memory 0.001")
        .with(Exit::Incomplete, &[]);
    let files = checkpoint_files(&directory.join("saved"));
    let (name, whole) = (files[1].file_name().unwrap().to_str().unwrap(), fs::read(&files[1]).unwrap());
    let flipped = |at: usize| [&whole[..at], &[whole[at] ^ 0x40], &whole[at + 1..]].concat();
    let end = whole.len();
    let mut damaged: Vec<_> = [0, 32, 40, end / 2, end - 9, end - 1].map(flipped).into();
    damaged.extend([0, end / 2, end - 8].map(|length| whole[..length].to_vec()));
    damaged.extend([[&whole[..], b"\n"].concat(), fs::read(&files[0]).unwrap()]);
    for bytes in damaged {
        fs::write(&files[1], &bytes).unwrap();
        run(&directory, "check unrest --checkpoint saved --resume")
            .with(Exit::DamagedData, &[name, "is damaged"]);
        assert!(fs::read(&files[1]).unwrap() == bytes && checkpoint_files(&directory.join("saved")) == files);
    }
    for host in start_hosts(&directory, 3, "check unrest --checkpoint saved --resume") {
        host.wait().with(Exit::DamagedData, &[name, "is damaged"]);
    }
    fs::write(&files[1], whole).unwrap();
    run(&directory, "check unrest --checkpoint saved --resume").with(Exit::Done, &[]);
}

#[test]
fn a_process_whose_name_means_loopback_says_so() {
    let directory = directory("loopback");
    let other = write_hosts(&directory, 1).remove(0);
    let mut told = String::new();
    // Unlike the other tests' addresses, this one is shared, so the port may be taken meanwhile.
    until("a port is free", || {
        let port = TcpListener::bind("localhost:0").unwrap().local_addr().unwrap().port();
        fs::write(directory.join("hosts"), format!("localhost:{port}\n{other}")).unwrap();
        told = run(&directory, "check quorum --hosts hosts --process 0 --connect-timeout 0.1").told;
        !told.contains("cannot listen")
    });
    assert!(
        told.contains("This process listens on") && told.contains("no other machine can reach"),
        "{told}"
    );
}

#[test]
fn a_scope_that_several_processes_read_cannot_be_a_pipe() {
    let directory = directory("piped");
    make_pipe(&directory.join("pipe.toml"));
    for arguments in [
        "check --processes 2 --scope /dev/stdin",
        "check --processes 2 pipe.toml",
        "simulate --scope pipe.toml",
    ] {
        run(&directory, arguments).with(Exit::Usage, &["must be in a regular file"]);
    }
}
