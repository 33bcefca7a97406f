//! Runs the search of an actor model, and watches its memory and its time.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::{sync::OnceLock, time::Instant};

use stateright::{Model, actor::ActorModel};

use super::states::{Action, Actors, Interner, LocalOf};
use super::{Checkable, History, Limit, Options, Progress, Refusal, Run};
use super::{judge::Inspector, plain, steps::Steps};
use crate::{expand::Expander, messages::Messages, search::Search};

/// How often the limits are looked at, and how often the progress is reported.
const WATCH_MILLIS: u64 = 10;
const REPORT_MILLIS: u64 = 2000;

/// Is set once a property has a discovery: to the expansion and the actors' states, unless the plain search has found it.
type Sighting = OnceLock<Option<(u32, Vec<u32>)>>;

/// What the threads share.
pub(super) struct Check<'a, A: Checkable, C, H: History> {
    pub(super) model: &'a ActorModel<A, C, H>,
    pub(super) search: &'a Search<'a, Actors>,
    pub(super) states: Interner<LocalOf<A>>,
    /// A message has the number of its delivery.
    pub(super) actions: Interner<Action<A>>,
    pub(super) sightings: Vec<Sighting>,
    watch: Watch,
    options: Options,
    begun: Instant,
}

#[derive(Default)]
struct Watch {
    /// When the limits were last looked at, in milliseconds since the start.
    watched: AtomicU64,
    peak_bytes: AtomicUsize,
    is_tracing: AtomicBool,
    early_end: OnceLock<Result<Limit, Refusal>>,
}

/// Whether the search has a reason to go on. Without any property it visits all states.
pub(super) fn lacks_run<T>(runs: &[Option<T>]) -> bool {
    runs.is_empty() || runs.iter().any(Option::is_none)
}

impl<'a, A: Checkable, C, H: History> Check<'a, A, C, H> {
    pub(super) fn new(
        model: &'a ActorModel<A, C, H>,
        options: Options,
        search: &'a Search<'_, Actors>,
    ) -> Self {
        let (states, actions, (sightings, watch)) = (Interner::new(), Interner::new(), Default::default());
        Self { model, search, states, actions, sightings, watch, options, begun: Instant::now() }
    }

    /// Looks for a run for each property.
    pub(super) fn run(mut self, runs: &mut [Option<Run<A, H>>]) -> Result<(Progress, Option<Limit>), Refusal>
    where
        C: Sync,
    {
        let Self { model, search, options, .. } = self;
        plain::search(model, options.plain_steps, runs)?;
        self.sightings = runs.iter().map(|run| run.as_ref().map_or_default(|_| None.into())).collect();
        let (whole, mut messages) = (&model.init_states()[0], Messages::default());
        let states: Vec<_> = (0..model.actors.len()).map(|actor| self.state_of(whole, actor)).collect();
        self.messages_of(&whole.network).into_iter().for_each(|message| messages.insert(message));
        let first = search.sets.singleton(&states, (), messages);
        if lacks_run(runs) {
            search.run(&first, options.threads, || (Steps::new(&self), Inspector::new(&self)));
        }
        let end = (self.progress(), self.watch.early_end.get().copied().transpose()?);
        self.watch.is_tracing.store(true, Relaxed);
        let mut expander = Expander::new(Steps::new(&self), search.sets);
        for ((run, property), sighting) in runs.iter_mut().zip(&model.properties).zip(&self.sightings) {
            let Some(Some((expansion, states))) = sighting.get() else { continue };
            let actions = search.chain(&first, *expansion).actions(&mut expander, states);
            let short = actions.and_then(|actions| plain::short_run(model, property, &actions));
            *run = Some(short.ok_or(Refusal::NoRun(property.name))?);
        }
        Ok(end)
    }

    fn progress(&self) -> Progress {
        let bytes = memory_stats::memory_stats().map_or(0, |memory| memory.physical_mem);
        let bytes = self.watch.peak_bytes.fetch_max(bytes, Relaxed).max(bytes);
        let (sets, actor_states) = (self.search.expanded(), self.states.all.count());
        Progress { sets, actor_states, bytes, elapsed: self.begun.elapsed() }
    }

    /// Reports the progress if that is due, and stops the search at a limit.
    pub(super) fn watch_limits(&self) {
        let now = u64::try_from(self.begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        if now < self.watch.watched.load(Relaxed) + WATCH_MILLIS {
            return;
        }
        let progress = self.progress();
        if now / REPORT_MILLIS > self.watch.watched.fetch_max(now, Relaxed) / REPORT_MILLIS {
            (self.options.on_progress)(progress);
        }
        if progress.bytes > self.options.max_bytes {
            self.stop(Ok(Limit::Memory(self.options.max_bytes)));
        } else if progress.elapsed > self.options.timeout {
            self.stop(Ok(Limit::Time(self.options.timeout)));
        }
    }

    pub(super) fn stop(&self, why: Result<Limit, Refusal>) {
        _ = self.watch.early_end.set(why);
        self.search.stop();
    }

    /// Whether to break off work. The way back to a discovery is never broken off.
    pub(super) fn is_interrupted(&self) -> bool {
        self.search.is_stopped() && !self.watch.is_tracing.load(Relaxed)
    }
}
