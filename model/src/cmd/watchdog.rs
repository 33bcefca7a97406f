//! Ends a check whose time is up while a handler does not return. A search looks at its limits only between steps, and a thread cannot be
//! stopped from outside, so the whole process ends.

use std::time::{Duration, Instant};

use model::exit::Exit;
use model::step::calls::{Call, running_calls};
use model::system::Action;
use model::tell::words;

/// A call takes microseconds. Looks are counted, and not time, so that a process which was paused is not blamed.
const LOOKS: usize = 20;
const BETWEEN_LOOKS: Duration = Duration::from_millis(100);

/// Without a deadline it only warns, and waits longer before it does.
pub(super) fn start(deadline: Option<Instant>) {
    std::thread::spawn(move || {
        let Some(deadline) = deadline else {
            return eprintln!(
                "model: {}. Ctrl-C, pressed twice, ends the check",
                told(endless_call(5 * LOOKS))
            );
        };
        std::thread::sleep(deadline - Instant::now());
        eprintln!("model: the time is up, and {}", told(endless_call(LOOKS)));
        std::process::exit(Exit::Incomplete as i32);
    });
}

/// Waits for a call that lasts for so many looks.
fn endless_call(looks: usize) -> Call {
    loop {
        let before = running_calls();
        (0..looks).for_each(|_| std::thread::sleep(BETWEEN_LOOKS));
        if let Some((_, call)) = running_calls().into_iter().find(|call| before.contains(call)) {
            return call;
        }
    }
}

fn told(call: Call) -> String {
    let (scope, server, role, input) = match call {
        Call::Step { scope, server, role, input } => (scope, server, role, input),
        Call::In(part) => return format!("a handler has not returned in {part}"),
    };
    let step =
        input.map_or_else(|| format!("server {server} starts"), |it| words::action(Action::At(server, it)));
    format!("a handler has not returned from this step of a {role} in scope {scope}: {step}")
}
