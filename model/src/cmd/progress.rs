//! The progress line of a search (terminals only), and Ctrl-C, which stops the search with partial results.

use std::io::IsTerminal;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use model::exit::Failure;
use model::search::Progress;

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

/// Redraws `message` until `stop` is set.
pub(crate) fn draw(line: &ProgressBar, stop: &AtomicBool, mut message: impl FnMut() -> String) {
    const REDRAW: Duration = Duration::from_millis(200);
    if !std::io::stderr().is_terminal() {
        return;
    }
    while !stop.load(Ordering::Relaxed) {
        line.set_message(message());
        line.tick();
        std::thread::sleep(REDRAW);
    }
    line.finish_and_clear();
}

/// Shows the progress text from `far` and the names of the running searches.
pub(crate) fn show(line: &ProgressBar, names: &[&str], progress: &Progress, far: impl Fn() -> String) {
    draw(line, &progress.stop, || {
        let begun = |at: &usize| progress.searches[*at].transitions.load(Ordering::Relaxed) > 0;
        let done = |at: &usize| progress.done[*at].load(Ordering::Relaxed);
        let running: Vec<_> =
            (0..names.len()).filter(|at| begun(at) && !done(at)).map(|at| names[at]).collect();
        format!("{}: {}", far(), running.join(", "))
    });
}
