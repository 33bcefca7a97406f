//! Starts processes of `model check`, and reads what they leave.

use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::{Duration, Instant};

use model::exit::Exit;
use serde_json::Value;

pub(super) const MODEL: &str = env!("CARGO_BIN_EXE_model");

/// An empty directory, in which a test's processes run.
pub(super) fn directory(test: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("distributed").join(test);
    _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).unwrap();
    path
}

/// A process that is killed if its test fails.
pub(super) struct Running {
    child: Child,
    /// Its output goes to files of this name, so that it never waits for a reader.
    output: PathBuf,
}

/// A process that has ended.
pub(super) struct Ended {
    pub(super) code: Option<i32>,
    pub(super) printed: String,
    pub(super) told: String,
}

pub(super) fn start(directory: &Path, arguments: &str) -> Running {
    start_program(Path::new(MODEL), directory, arguments)
}

pub(super) fn start_program(program: &Path, directory: &Path, arguments: &str) -> Running {
    let output = directory.join(format!("output-{}", fs::read_dir(directory).unwrap().count()));
    let file = |extension| fs::File::create(output.with_extension(extension)).unwrap();
    let mut command = Command::new(program);
    command.args(arguments.split_whitespace()).current_dir(directory).env("XDG_CACHE_HOME", directory);
    let child = command.stdin(Stdio::null()).stdout(file("out")).stderr(file("err")).spawn().unwrap();
    Running { child, output }
}

pub(super) fn run(directory: &Path, arguments: &str) -> Ended {
    start(directory, arguments).wait()
}

/// Writes the file `hosts` for so many processes, on a loopback address that no other test has. Returns their addresses.
pub(super) fn write_hosts(directory: &Path, count: usize) -> Vec<String> {
    static NEXT: AtomicU8 = AtomicU8::new(1);
    let [low, high, ..] = std::process::id().to_le_bytes();
    let address = Ipv4Addr::new(127, NEXT.fetch_add(1, Ordering::Relaxed), high, low.clamp(1, 254));
    let listeners: Vec<_> = (0..count).map(|_| TcpListener::bind((address, 0)).unwrap()).collect();
    let addresses: Vec<_> = listeners.iter().map(|it| it.local_addr().unwrap().to_string()).collect();
    // A process that another test is just starting holds copies of the listeners for a moment.
    drop(listeners);
    until("the ports are free", || addresses.iter().all(|it| std::net::TcpStream::connect(it).is_err()));
    fs::write(directory.join("hosts"), addresses.join("\n")).unwrap();
    addresses
}

/// Starts so many processes, each by itself as on a machine of its own. `{}` in the arguments is the number of the process.
pub(super) fn start_hosts(directory: &Path, count: usize, arguments: &str) -> Vec<Running> {
    write_hosts(directory, count);
    let of = |process: usize| {
        format!("{arguments} --hosts hosts --process {{}}").replace("{}", &process.to_string())
    };
    (0..count).map(|process| start(directory, &of(process))).collect()
}

/// Waits for a condition. The limit only ends a test that would hang.
pub(super) fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(900);
    while !condition() {
        assert!(Instant::now() < deadline, "it is never true that {what}");
        std::thread::sleep(Duration::from_millis(3));
    }
}

/// The files of checkpoints in a directory, by name.
pub(super) fn checkpoint_files(directory: &Path) -> Vec<PathBuf> {
    let all = fs::read_dir(directory).into_iter().flatten().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> =
        all.filter(|path| path.extension().is_some_and(|it| it == "checkpoint")).collect();
    files.sort();
    files
}

/// The number of the latest checkpoint that has a file in a directory, or zero.
pub(super) fn latest_checkpoint(directory: &Path) -> u64 {
    let number = |path: &PathBuf| path.file_name()?.to_str()?.split('-').nth(1)?.parse().ok();
    checkpoint_files(directory).iter().filter_map(number).max().unwrap_or(0)
}

/// What Linux says of a process; nothing if it is gone.
pub(super) fn status_of(id: &str) -> String {
    fs::read_to_string(format!("/proc/{id}/status")).unwrap_or_default()
}

pub(super) fn make_pipe(path: &Path) {
    assert!(Command::new("mkfifo").arg(path).status().unwrap().success());
}

impl Running {
    pub(super) fn signal(&self, name: &str) {
        let kill = format!("kill -s {name} {}", self.child.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }

    /// What it has written to standard error so far.
    pub(super) fn told(&self) -> String {
        fs::read_to_string(self.output.with_extension("err")).unwrap()
    }

    /// The ids of the processes that it has started.
    pub(super) fn children(&self) -> Vec<String> {
        let listed =
            fs::read_dir("/proc").unwrap().filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        listed.filter(|id| status_of(id).contains(&format!("\nPPid:\t{}\n", self.child.id()))).collect()
    }

    pub(super) fn has_ended(&mut self) -> bool {
        self.child.try_wait().unwrap().is_some()
    }

    /// Waits until it has written the checkpoint of this number, or has ended.
    pub(super) fn wait_for_checkpoint(&mut self, directory: &Path, number: u64) {
        until("there is a checkpoint", || latest_checkpoint(directory) >= number || self.has_ended());
    }

    pub(super) fn wait(mut self) -> Ended {
        until("the process ends", || self.has_ended());
        let [printed, told] =
            ["out", "err"].map(|it| fs::read_to_string(self.output.with_extension(it)).unwrap());
        assert!(!told.contains("panicked"), "{told}");
        Ended { code: self.child.wait().unwrap().code(), printed, told }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

impl Ended {
    /// Asserts the exit code, and that standard error has these words.
    #[track_caller]
    pub(super) fn with(self, exit: Exit, words: &[&str]) -> Self {
        assert_eq!(self.code, Some(exit as i32), "{}{}", self.told, self.printed);
        words
            .iter()
            .for_each(|words| assert!(self.told.contains(words), "'{words}' is not in: {}", self.told));
        self
    }

    pub(super) fn json(&self) -> Value {
        serde_json::from_str(&self.printed).expect("it prints one JSON object")
    }

    /// The JSON report, without what it says of time, memory and processes.
    pub(super) fn result(&self) -> Value {
        without(self.json(), &["seconds", "peak_bytes", "processes", "resumed", "sequential"])
    }
}

/// A JSON report without these keys of its scopes.
pub(super) fn without(mut report: Value, keys: &[&str]) -> Value {
    for scope in report["scopes"].as_array_mut().unwrap() {
        scope.as_object_mut().unwrap().retain(|key, _| !keys.contains(&key.as_str()));
    }
    report
}
