//! What `members` and `groups` share: they run an [`admin::Command`], and print its plan, its steps or its failure.

use leasehold_engine::support::error::Error;
use leasehold_node::config::NodeConfig;
use leasehold_node::exit::{Exit, Failure};
use leasehold_store::admin::{self, Cause, Command, Event, Options, Outcome, Plan, Step, Unfinished};
use leasehold_store::client::Client;
use leasehold_store::pending::wait;
use serde_json::Value;

use super::{Servers, supply};

/// The default options, with the quorum that the client's file names. If that file is wrong, finding the servers says so.
pub(super) fn options(servers: &Servers) -> Options {
    let config = servers.config.as_ref().and_then(|path| NodeConfig::load_for_client(path).ok());
    let mut options = Options::default();
    options.configured_phase2_quorum = config.and_then(|config| config.phase2_quorum);
    options
}

pub(super) fn check(client: &Client, command: &Command, options: &Options) -> Result<Plan, Failure> {
    wait(admin::plan(client, command, options)).map_err(|error| failure(&error))
}

pub(super) fn carry_out(
    client: &Client,
    command: &Command,
    options: &Options,
    report: impl FnMut(Event),
) -> Result<Outcome, Failure> {
    wait(admin::run(client, command, options, report)).map_err(|error| failure(&error))
}

fn failure(error: &Error) -> Failure {
    match error.downcast_ref() {
        Some(Unfinished { cause: Cause::TooManyGroups, .. }) => {
            Failure::runtime(format!("{error}. {}", supply::WAY_OUT))
        }
        _ => error.clone().into(),
    }
}

/// The failure of a read, which changes nothing.
pub(super) fn unread(group: u16, error: Error) -> Failure {
    let cause = Cause::of(group, error);
    Failure::new(exit(&cause), cause)
}

fn exit(cause: &Cause) -> Exit {
    match cause {
        _ if cause.is_invalid() => Exit::Usage,
        _ if cause.is_timeout() => Exit::OutcomeUnknown,
        _ => Exit::Runtime,
    }
}

pub(super) fn print_steps(steps: &[Step]) {
    for (number, step) in (1..).zip(steps) {
        eprintln!("{number}. {step}");
    }
}

/// The steps for `--json`.
pub(super) fn steps_json(steps: &[Step]) -> Value {
    steps.iter().map(Step::to_string).collect()
}
