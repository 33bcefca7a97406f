//! Tests any state machine in simulated clusters.
//!
//! Each seed runs a cluster (`cluster.rs`), whose machines report to a history (`checks/order.rs`). Its log is then replayed in trials
//! (`trial.rs`, `scripts.rs`), which find what needs luck in a cluster, and tell causes apart (`diagnosis.rs`).

mod cluster;
mod diagnosis;
mod failure;
mod scripts;
mod settings;
mod shrink;
mod trial;

use std::marker::PhantomData;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;

use super::checks::order::Blame;
use super::fault::Fault;
use super::findings::Findings;
use super::plan::Plan;
use super::workloads::machine::subject::{Invariant, Subject};
use failure::Explanation;
pub use failure::{Cause, Failure};
use settings::Settings;
use trial::{Step, Transcript};

/// Tests a [`StateMachine`] in whole simulated clusters under faults: on one thread, without sockets, files or sleeping.
///
/// ```
/// # use leasehold_engine::state_machine::StateMachine;
/// # use leasehold_testkit::sim::Simulation;
/// #[derive(Default)]
/// struct Highest(u8);
///
/// impl StateMachine for Highest {
///     fn apply(&mut self, _: spec::Slot, bids: &[u8]) -> Vec<u8> {
///         self.0 = bids.iter().copied().fold(self.0, u8::max);
///         vec![self.0]
///     }
///     fn query(&self, _: &[u8]) -> Vec<u8> {
///         vec![self.0]
///     }
/// }
///
/// Simulation::new(Highest::default)
///     .updates(|rng| [rng.below(100) as u8])
///     .invariant("no bid is invented", |highest| highest.0 < 100)
///     .seeds(0..2)
///     .check();
/// ```
///
/// It checks that
///
/// - all copies give the same results and snapshots, also some seconds later;
/// - a restored snapshot behaves like the machine that took it, in a new machine and over other state;
/// - queries change nothing, and later updates do not change a frozen view;
/// - nothing panics, even if an update or a query is malformed;
/// - every answer that a client got fits one order of the updates;
/// - and the [invariants](Self::invariant) hold.
///
/// With the default plans, every second seed makes `apply` slow, and every third pads some results and answers beyond 1 MiB.
///
/// After each run, *trials* replay its log on two new copies. Copy A only applies it. Copy B is also restarted, restored, given other
/// times or asked more, so that a mistake shows even if no fault happened to expose it. The report infers the likely cause from the trial
/// that failed, and shrinks the case until no step can be removed.
///
/// An update, query, result or answer can have 1,000,000 bytes. A call that never returns hangs the test, and with `panic = "abort"` a
/// panic ends it without a report. The first run adds a panic hook, which keeps quiet about the panics that the simulation catches and
/// passes all others on.
///
/// The machine runs in one group, or [behind several](Self::groups). Groups that it founds are not started. `docs/embed.md` in the
/// repository has a whole example.
#[must_use = "nothing runs before `check` or `run`"]
pub struct Simulation<M> {
    pub(crate) subject: Subject,
    settings: Settings,
    machine: PhantomData<fn() -> M>,
}

impl<M: StateMachine + 'static> Simulation<M> {
    /// Tests the machines that `make` returns: an empty one for each start of a server.
    pub fn new(make: impl Fn() -> M + 'static) -> Self {
        Self { subject: Subject::new(make), settings: Settings::default(), machine: PhantomData }
    }

    /// How to draw an update, of at most 1,000,000 bytes. This is required. Draw from few keys, so that updates meet.
    pub fn updates<B: Into<Vec<u8>>>(mut self, draw: impl Fn(&mut Rng) -> B + 'static) -> Self {
        self.subject.updates = Some(Box::new(move |rng| draw(rng).into()));
        self
    }

    /// How to draw a query. By default all queries are empty.
    pub fn queries<B: Into<Vec<u8>>>(mut self, draw: impl Fn(&mut Rng) -> B + 'static) -> Self {
        self.subject.queries = Box::new(move |rng| draw(rng).into());
        self
    }

    /// Adds a condition that must hold for the empty machine, and after every update and restore. It may also panic to fail.
    pub fn invariant(mut self, name: &str, holds: impl Fn(&M) -> bool + 'static) -> Self {
        let holds = Box::new(move |machine: &dyn std::any::Any| machine.downcast_ref().is_none_or(&holds));
        self.subject.invariants.push(Invariant { name: name.into(), holds });
        self
    }

    /// Tests an upgrade, one server at a time: from one of its restarts on, each runs the empty machines that `make` returns.
    /// Results and snapshots are compared within each [version](StateMachine::version). Test the new version alone too: only the
    /// first gets the trials that explain a failure, and the invariants if the types differ.
    pub fn upgrade_to<N: StateMachine + 'static>(mut self, make: impl Fn() -> N + 'static) -> Self {
        self.subject.upgrade = Some(Box::new(move || Box::new(make())));
        self
    }

    /// For a machine [on its own disk](StateMachine::applied). `reopen` gets it as its server crashed, between two calls, and returns
    /// the machine that would start from what is durable. Now and then that disk is lost, and an empty machine starts.
    pub fn reopen(mut self, reopen: impl Fn(M) -> M + 'static) -> Self {
        self.subject.reopen =
            Some(Box::new(move |crashed| Some(Box::new(reopen(*crashed.downcast().ok()?)))));
        self
    }

    /// The seeds, one for each run: `0..60` by default. The environment variable `LEASEHOLD_SEED` selects one in their place.
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        self.settings.seeds = seeds;
        self
    }

    /// The number of servers, from 1 to 7: three by default.
    pub fn servers(mut self, servers: u8) -> Self {
        self.settings.servers = servers;
        self
    }

    /// Lets some seeds begin with a restored backup, and one machine hang in others.
    pub fn harsh(mut self) -> Self {
        self.subject.is_harsh = true;
        self
    }

    /// The number of groups, from 1 to 8: one by default. With more, the machine runs behind all of them in a
    /// [merged order](leasehold_node::merged), and each client's updates must also keep their order. Some runs make one
    /// executor slow. As with one group, the members change if [`Self::faults`] includes [`Fault::OtherMembers`].
    pub fn groups(mut self, groups: u16) -> Self {
        self.settings.groups = groups;
        self
    }

    /// For how much simulated time faults strike in each run, from a second to an hour: 20 seconds by default. Clients then go on
    /// for up to six seconds without faults.
    pub fn length(mut self, length: Duration) -> Self {
        self.settings.length = length;
        self
    }

    /// Adds a second phase of this length, up to an hour, after the faults: a majority is healthy, and each other server stays
    /// deaf, mute, slow or full, restarts again and again, or recovers without room, whatever [`Self::faults`] allows. Under a
    /// steady load the majority must answer, and its disks and memory must stay bounded. By default there is no such phase.
    pub fn lasting_faults(mut self, length: Duration) -> Self {
        self.settings.lasting = length;
        self
    }

    /// The kinds of fault. By default all strike but clocks beyond the bound, [`Fault::BusyDeath`] and [`Fault::OtherMembers`],
    /// which needs three servers.
    pub fn faults(mut self, kinds: impl IntoIterator<Item = Fault>) -> Self {
        self.settings.faults = Some(kinds.into_iter().collect());
        self
    }

    /// Whether damaged copies of the drawn updates and queries are tried too. They are by default, since any client can send them.
    pub fn malformed(mut self, are_tried: bool) -> Self {
        self.subject.tries_malformed = are_tried;
        self
    }

    /// Each seed's whole plan, in place of [`Self::servers`] and [`Self::length`]. All kinds of fault are then allowed by default.
    /// Leasehold tests itself with [`Plan::of_seed`], which is far harsher and slower than the default.
    pub fn plans(mut self, plan: impl Fn(u64) -> Plan + 'static) -> Self {
        self.settings.plans = Some(Box::new(plan));
        self
    }

    /// Whether a failure that only the cluster shows is shrunk, which takes up to 150 more runs. It is by default.
    pub fn shrink_runs(mut self, shrinks: bool) -> Self {
        self.settings.shrinks = shrinks;
        self
    }

    /// Runs every seed, and returns the sum of their findings.
    ///
    /// # Errors
    /// The first failure.
    pub fn run(mut self) -> Result<Findings, Failure> {
        // Other plans and lasting faults leave no room for it in the fault budget, or in the bounds on disks.
        self.subject.is_burdened = self.settings.plans.is_none() && self.settings.lasting.is_zero();
        run(&Rc::new(self.subject), &self.settings)
    }

    /// Like [`Self::run`], but panics on a failure, as a test needs.
    ///
    /// # Panics
    /// With the report of the first failure.
    #[track_caller]
    pub fn check(self) -> Findings {
        match self.run() {
            Ok(findings) => findings,
            Err(failure) => panic!("{failure}\n"),
        }
    }
}

/// The first seed's plain trial. Copies in one run act within the same second of real time, so it is repeated after every run.
struct Baseline {
    seed: u64,
    steps: Vec<Step>,
    transcript: Transcript,
}

fn run(subject: &Rc<Subject>, settings: &Settings) -> Result<Findings, Failure> {
    let (mut sum, mut baseline) = (Findings::default(), None);
    for seed in settings.seeds().map_err(|problem| Failure::of_setup(&problem))? {
        sum.add(&run_seed(subject, settings, seed, &mut baseline)?);
        if let Some(Baseline { seed, steps, transcript }) = &baseline {
            let explained = |case| Failure::new(*seed, diagnosis::explain(subject, &case));
            trial::repeat(subject, steps, transcript).map_err(explained)?;
        }
    }
    Ok(sum)
}

fn run_seed(
    subject: &Rc<Subject>,
    settings: &Settings,
    seed: u64,
    baseline: &mut Option<Baseline>,
) -> Result<Findings, Failure> {
    let scenario = settings.scenario(seed).map_err(|problem| Failure::of_setup(&problem))?;
    let run = scenario.run(subject);
    let seen = run.outcome.clone().err();
    match (&seen, run.history.blame) {
        (Some(problem), Blame::Setup) => return Err(Failure::of_setup(problem)),
        // The log may be wrong, and the machine has done nothing wrong so far.
        (Some(_), Blame::Leasehold) => {}
        _ => {
            for steps in scripts::scripts(subject, &run.history, seed).map_err(|it| Failure::of_setup(&it))? {
                let transcript = diagnosis::try_script(subject, &steps).map_err(|case| {
                    let explanation = diagnosis::explain(subject, &case);
                    Failure::new(
                        seed,
                        Explanation { seen: seen.clone().unwrap_or(explanation.seen), ..explanation },
                    )
                })?;
                baseline.get_or_insert(Baseline { seed, steps, transcript });
            }
        }
    }
    let seen = match &run.outcome {
        Ok(findings) => return Ok(*findings),
        Err(seen) => seen.clone(),
    };
    let explanation = scenario.explain(subject, run, settings.shrinks).unwrap_or_else(|| {
        // A slow clock may have ticked during the run. Its next tick shows in the baseline.
        let later =
            baseline.as_ref().and_then(|it| diagnosis::across_a_tick(subject, &it.steps, &it.transcript));
        let case = "It cannot be shrunk: the same run did not fail in the same way again.".into();
        let unshrunk =
            Explanation { cause: Cause::Clock, seen: String::new(), case, updates: 0, needs_time: true };
        Explanation { seen, ..later.map_or(unshrunk, |case| diagnosis::explain(subject, &case)) }
    });
    Err(Failure::new(seed, explanation))
}
