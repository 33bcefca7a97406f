// Every public item of `model_distributed` in a release that no later list uses alike. Written by `ci/releases.sh record`; never edit it.

use model_checker::search::{Outcome, Request};
use model_distributed::{Build, Checkpoints, ErrorKind, Finished, Hosts, Process, Report, Setup, Usage};
use std::time::{Duration};

fn paths() {
}

fn items() {
    { fn f(a: Finished) {
        let _: Vec<Outcome> = a.outcomes;
        let _: Vec<Report> = a.reports;
        let _: Option<model_distributed::Error> = a.lost;
    } }
    { fn f(a: Setup) {
        let _: Hosts = a.hosts;
        let _: usize = a.me;
        let _: Build = a.build;
        let _: Duration = a.connect_timeout;
        let _: bool = a.stops_at_first;
        let _: Option<Checkpoints> = a.checkpoints;
        let _: bool = a.concludes;
    } }
}
