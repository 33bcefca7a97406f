// Every public item of `model_distributed` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.

use model_checker::search::{Outcome, Request};
use model_checker::system::liveness::{RecoveryTimes};
use model_distributed::{Build, Checkpoints, ErrorKind, Finished, Hosts, Process, Report, Setup, Usage};
use serde::{Deserialize, Serialize};
use std::fmt::{Debug, Display};
use std::net::{SocketAddr, TcpListener};
use std::path::{PathBuf};
use std::sync::atomic::{AtomicBool};
use std::time::{Duration};

fn paths() {
    { use model_distributed::{Build, Checkpoints, Error, ErrorKind, Finished, Hosts, Process, Report, Setup, Usage}; }
}

fn items() {
    { fn f() { let _: Result<Build, model_distributed::Error> = <Build>::of_this_program(); } }
    { fn f(a: Build) -> impl Send + Sync + Clone + Copy + Debug { a } }
    { fn f(a: Checkpoints) {
        let _: PathBuf = a.directory;
        let _: Duration = a.interval;
        let _: bool = a.resume;
    } }
    { fn f(a: PathBuf, b: Duration) { let _: Checkpoints = <Checkpoints>::new(a, b); } }
    { fn f(a: Checkpoints) -> impl Send + Sync + Clone + Debug { a } }
    { fn f(a: &model_distributed::Error) { let _: ErrorKind = <model_distributed::Error>::kind(a); } }
    { fn f(a: model_distributed::Error) -> impl Send + Sync + Clone + Debug + Serialize + Display + std::error::Error { a } }
    { fn f<'de>(a: model_distributed::Error) -> impl Deserialize<'de> { a } }
    { fn f(a: ErrorKind) {
        match a {
            ErrorKind::Usage => {}
            ErrorKind::Refused => {}
            ErrorKind::Damaged => {}
            ErrorKind::Lost => {}
            ErrorKind::Interrupted => {}
            _ => {}
        }
    } }
    { fn f(a: ErrorKind) -> impl Send + Sync + Clone + Copy + PartialEq + Eq + Debug + Serialize { a } }
    { fn f<'de>(a: ErrorKind) -> impl Deserialize<'de> { a } }
    { fn f(a: Finished) {
        let _: Vec<Outcome> = a.outcomes;
        let _: Vec<RecoveryTimes> = a.recovery_times;
        let _: Vec<Report> = a.reports;
        let _: Option<model_distributed::Error> = a.lost;
    } }
    { fn f(a: Finished) -> impl Send + Sync + Default { a } }
    { fn f(a: &str) { let _: Result<Hosts, String> = <Hosts>::parse(a); } }
    { fn f(a: impl IntoIterator<Item = SocketAddr>) { let _: Hosts = <Hosts>::at(a); } }
    { fn f(a: &Hosts) { let _: usize = <Hosts>::count(a); } }
    { fn f(a: &Hosts, b: usize) { let _: &str = <Hosts>::name(a, b); } }
    { fn f(a: &Hosts, b: usize) { let _: Result<TcpListener, model_distributed::Error> = <Hosts>::listen(a, b); } }
    { fn f(a: Hosts) -> impl Send + Sync + Clone + Debug { a } }
    { fn f<'a>(a: &'a Setup, b: &'a Request, c: &'a AtomicBool) { let _: Process<'a> = <Process<'a>>::new(a, b, c); } }
    { fn f<'a>(a: &Process<'a>, b: TcpListener, c: &'_ (dyn Fn(usize, &Report) + Sync), d: &'_ (dyn Fn(&Outcome) + Sync)) { let _: Result<Finished, model_distributed::Error> = <Process<'a>>::run(a, b, c, d); } }
    { fn f<'a>(a: Process<'a>) -> impl Send + Sync { a } }
    { fn f(a: Report) {
        let _: Vec<Usage> = a.processes;
        let _: usize = a.resumed_sets;
        let _: usize = a.sequential_sets;
        let _: Option<usize> = a.saved_sets;
        let _: bool = a.is_cut_short;
    } }
    { fn f(a: Report) -> impl Send + Sync + Clone + Default + Debug { a } }
    { fn f(a: Setup) {
        let _: Hosts = a.hosts;
        let _: usize = a.me;
        let _: Build = a.build;
        let _: Duration = a.connect_timeout;
        let _: bool = a.stops_at_first;
        let _: Option<Checkpoints> = a.checkpoints;
        let _: bool = a.concludes;
        let _: fn(&str) = a.on_long_wait;
    } }
    { fn f(a: Hosts, b: usize, c: Build, d: Duration) { let _: Setup = <Setup>::new(a, b, c, d); } }
    { fn f(a: Setup) -> impl Send + Sync + Debug { a } }
    { fn f(a: Usage) {
        let _: usize = a.state_sets;
        let _: usize = a.bytes;
        let _: usize = a.peak_bytes;
        let _: usize = a.local_bytes;
        let _: u64 = a.sent_bytes;
        let _: u64 = a.received_bytes;
    } }
    { fn f(a: Usage) -> impl Send + Sync + Clone + Copy + Default + Debug + Serialize { a } }
    { fn f<'de>(a: Usage) -> impl Deserialize<'de> { a } }
}
