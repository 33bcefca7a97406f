//! The progress line of a search, and Ctrl-C, which stops the search with partial results.

use std::io::IsTerminal;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use model::exit::Failure;
use model::search::Progress;
use model::tell::report::grouped;

/// Lets Ctrl-C stop the exploration.
pub(crate) fn stop_on_interrupt(progress: &Arc<Progress>) -> Result<(), Failure> {
    let interrupt = Arc::clone(progress);
    super::signals::on_interrupt(move || interrupt.stop.store(true, Ordering::Relaxed))
}

/// How many columns a line of standard output has, if it is a terminal.
pub(crate) fn columns() -> Option<usize> {
    console::Term::stdout().size_checked().map(|(_, columns)| columns.into())
}

/// Creates the progress line without drawing it. Other output must go through its `suspend`.
pub(crate) fn line() -> ProgressBar {
    let style = ProgressStyle::with_template("{spinner} {elapsed}  {wide_msg}");
    ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr())
        .with_style(style.expect("the template is well-formed"))
}

/// Redraws `message` until `stop` is set. If standard error is no terminal, it gets a line each minute.
pub(crate) fn draw(line: &ProgressBar, stop: &AtomicBool, mut message: impl FnMut() -> String) {
    const POLL: Duration = Duration::from_millis(10);
    let (is_terminal, begun) = (std::io::stderr().is_terminal(), Instant::now());
    let every = if is_terminal { Duration::from_millis(200) } else { Duration::from_secs(60) };
    let mut due = every;
    while !stop.load(Ordering::Relaxed) {
        if begun.elapsed() >= due {
            due = begun.elapsed() + every;
            if is_terminal {
                line.set_message(message());
                line.tick();
            } else {
                eprintln!("after {} s: {}", begun.elapsed().as_secs(), message());
            }
        }
        std::thread::sleep(POLL);
    }
    line.finish_and_clear();
}

/// Draws `message` during `work`, and sets `stop` when that ends, also by a panic.
pub(crate) fn showing<T>(
    line: &ProgressBar,
    stop: &AtomicBool,
    message: impl FnMut() -> String + Send,
    work: impl FnOnce() -> T,
) -> T {
    std::thread::scope(|threads| {
        threads.spawn(|| draw(line, stop, message));
        let result = catch_unwind(AssertUnwindSafe(work));
        stop.store(true, Ordering::Relaxed);
        result.unwrap_or_else(|panic| resume_unwind(panic))
    })
}

/// The names of the running searches.
pub(crate) fn running(names: &[&str], progress: &Progress) -> String {
    let begun = |at: &usize| progress.searches[*at].transitions.load(Ordering::Relaxed) > 0;
    let done = |at: &usize| progress.done[*at].load(Ordering::Relaxed);
    (0..names.len()).filter(|at| begun(at) && !done(at)).map(|at| names[at]).collect::<Vec<_>>().join(", ")
}

/// How many states a search has visited, and how fast. Any edit of the handlers changes their total, so no share is given.
pub(crate) fn rate(visited: usize, what: &str, elapsed: Duration) -> String {
    let each_second =
        (visited as u128 * 1_000).checked_div(elapsed.as_millis()).and_then(|it| it.try_into().ok());
    format!("{} {what}, {} a second", grouped(visited), grouped(each_second.unwrap_or(0)))
}
