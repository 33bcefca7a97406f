//! Runs this process's part of a search on several processes, or with checkpoints.

use std::net::TcpListener;
use std::sync::{Arc, Once};
use std::time::Duration;

use model::exit::{Exit, Failure};
use model::search::{Method, Outcome, Progress, Request};
use model::tell::report::{Table, grouped};
use model_distributed::{Build, Checkpoints, Error, ErrorKind, Finished, Hosts, Process, Setup};

use super::children::{self, Children};
use super::display::{self, Display, note};
use super::{Distribution, Searched};
use crate::cmd::print;
use crate::cmd::progress::{columns, stop_on_interrupt};
use crate::cmd::text::read_text;

/// The processes of one machine all listen before the first connects, so one that takes longer has died.
const LOCAL_CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Explores the scopes, one after the other. Unless the output is `json`, each gets its line of the table when it has ended.
pub(crate) fn search(
    options: &Distribution,
    method: Method,
    request: &Request,
    json: bool,
) -> Result<Searched, Failure> {
    let progress = Arc::new(Progress::default());
    stop_on_interrupt(&progress)?;
    let (build, mut children) = (Build::of_this_program().map_err(failure)?, Children::default());
    let (setup, listener) = options.first_or_listed(build, method, &mut children)?;

    let (table, head) = (Table::new(&request.scopes, columns()).of(method.engine), Once::new());
    let display = Display::new(&setup.hosts);
    let tell = |outcome: &Outcome| {
        if !json && (outcome.begun() || !outcome.holds()) {
            // A write error will recur later and is reported then.
            display.suspend(|| {
                head.call_once(|| _ = print(&table.head()));
                _ = print(&table.row(outcome));
            });
        }
    };
    let show = |scope: usize, report: &_| display.show(request.scopes[scope].name, report);
    let finished = Process::new(&setup, request, &progress.stop).run(listener, &show, &tell);
    drop(display);
    let finished = finished.map_err(failure)?;
    note(&epilogue(&setup, &finished, json));
    let details = finished.reports.iter().map(|report| display::json(&setup.hosts, report)).collect();
    Ok(Searched { outcomes: finished.outcomes, details })
}

/// Takes part as a child of `--processes`. The parent learns all that this process does, and reports it.
pub(crate) fn serve(options: &Distribution, method: Method, request: &Request) -> Result<Exit, Failure> {
    let progress = Arc::new(Progress::default());
    stop_on_interrupt(&progress)?;
    let (build, me) = (Build::of_this_program().map_err(failure)?, options.child.unwrap_or_default());
    let Some((hosts, listener)) = children::join(me).map_err(|error| cannot_start(&error))? else {
        return Ok(Exit::Incomplete);
    };
    let mut setup = options.setup(Setup::new(hosts, me, build, LOCAL_CONNECT_TIMEOUT), method);
    setup.concludes = false;
    Ok(match Process::new(&setup, request, &progress.stop).run(listener, &|_, _| {}, &|_| {}) {
        Ok(finished) if finished.lost.is_some() => Exit::Incomplete,
        Ok(_) => Exit::Done,
        Err(error) => failure(error).exit,
    })
}

impl Distribution {
    /// This process as one of `--hosts`, or as the first of those on this machine.
    fn first_or_listed(
        &self,
        build: Build,
        method: Method,
        children: &mut Children,
    ) -> Result<(Setup, TcpListener), Failure> {
        let (setup, listener) = if let (Some(file), Some(me)) = (&self.hosts, self.process) {
            let hosts = Hosts::parse(&read_text(file)?)
                .map_err(|what| Failure::new(Exit::Usage, format!("{}: {what}", file.display())))?;
            let listener = hosts.listen(me).map_err(failure)?;
            (Setup::new(hosts, me, build, self.connect_timeout), listener)
        } else {
            let (hosts, listener) = children
                .start(self.processes.map_or(1, usize::from))
                .map_err(|error| cannot_start(&error))?;
            (Setup::new(hosts, 0, build, LOCAL_CONNECT_TIMEOUT), listener)
        };
        Ok((self.setup(setup, method), listener))
    }

    fn setup(&self, mut setup: Setup, method: Method) -> Setup {
        setup.stops_at_first = method.stops_at_first;
        setup.on_long_wait = |wait| {
            note(&format!("model: {wait}. A second Ctrl-C ends the search without a new checkpoint.\n"));
        };
        setup.checkpoints = self.checkpoint.clone().map(|directory| {
            let mut checkpoints = Checkpoints::new(directory, self.checkpoint_every);
            checkpoints.resume = self.resume;
            checkpoints
        });
        setup
    }
}

/// What each process has done, which one was lost, and how to go on.
fn epilogue(setup: &Setup, finished: &Finished, json: bool) -> String {
    let mut text = String::new();
    let [report] = &finished.reports[..] else {
        return finished
            .lost
            .as_ref()
            .map_or(text, |lost| format!("model: {lost}, so the search has stopped.\n"));
    };
    if !json && report.processes.len() > 1 {
        text += &format!("\n{}", display::table(&setup.hosts, report, true));
    }
    if report.resumed_sets > 0 && !json {
        text += &format!("The search was resumed after {} state sets.\n", grouped(report.resumed_sets));
    }
    if let Some(lost) = &finished.lost {
        text += &format!("model: {lost}, so the search has stopped.\n");
    }
    if report.is_cut_short {
        text += &match (&setup.checkpoints, report.saved_sets) {
            (Some(checkpoints), Some(sets)) => format!(
                "The checkpoint in {} has {} state sets. To continue from it, run the same command with \
                 --resume.\n",
                checkpoints.directory.display(),
                grouped(sets)
            ),
            (Some(_), None) => String::new(),
            (None, _) => "With --checkpoint DIR, a search that stops can be resumed.\n".into(),
        };
    }
    text
}

fn failure(error: Error) -> Failure {
    let exit = match error.kind() {
        ErrorKind::Usage => Exit::Usage,
        ErrorKind::Damaged => Exit::DamagedData,
        ErrorKind::Lost => Exit::Incomplete,
        ErrorKind::Interrupted => Exit::Interrupted,
        _ => Exit::Runtime,
    };
    Failure::new(exit, error)
}

fn cannot_start(error: &std::io::Error) -> Failure {
    Failure::new(Exit::Runtime, format!("cannot start the search's processes on this machine: {error}"))
}
