//! Tests that the model's tidying of a server changes none of its later steps. A real server is never tidied.
//!
//! The model keeps every clock at zero, lets each time that is over be just over, and forgets how often a question was repeated. So
//! each handler call of a search is also made on a twin that is not tidy. Both must do the same, and be equal once both are tidied.

use spec::internal::{age_expired, clamp_expired};
use spec::{Config, Durable, Effect, Effects, Input as Core, LocalTime, Message, Replica, Span, Timer};

use super::Server;
use crate::scope::Value;
use crate::state::NOW;
use crate::variants::rules;

/// How far the twin's clock is ahead: more than any term or timeout of a scope.
const AHEAD: Span = Span(1000);

/// The time on the twin's clock.
const LATER: LocalTime = LocalTime(NOW.0 + AHEAD.0);

/// More repetitions than any back-off counts.
const REPETITIONS: usize = 7;

/// The same server at a later time, for which all that is over has been over for long.
pub(super) fn aged(server: &Server) -> Server {
    let mut twin = server.clone();
    age_expired(&mut twin, NOW, AHEAD);
    twin.shift_time(AHEAD);
    twin
}

/// Whether an [`aged`] twin takes an input as the server did, which then `is` so and has listed these effects.
pub(super) fn steps_alike(
    mut twin: Server,
    input: Core<Value>,
    is: &Server,
    listed: &[Effect<Value>],
) -> bool {
    rules::unwatched(|| {
        let mut effects = Effects::new();
        twin.step(input, LATER, &mut effects);
        effects.as_slice() == listed && are_alike(twin, is)
    })
}

/// Whether a start at a later time gives the same server and effects.
pub(super) fn starts_alike(
    config: Config,
    disk: Durable<Value>,
    is: &Server,
    listed: &[Effect<Value>],
) -> bool {
    rules::unwatched(|| {
        let mut effects = Effects::new();
        let twin = Replica::start(config, *is.rules(), disk, LATER, &mut effects);
        effects.as_slice() == listed && twin.is_ok_and(|twin| are_alike(twin, is))
    })
}

fn are_alike(mut twin: Server, server: &Server) -> bool {
    let has_same_lease = twin.lease_remaining(LATER) == server.lease_remaining(NOW);
    twin.shift_time(Span(-AHEAD.0));
    clamp_expired(&mut twin, NOW);
    let tidied = || {
        let mut server = server.clone();
        clamp_expired(&mut server, NOW);
        server
    };
    has_same_lease && (twin == *server || twin == tidied())
}

/// Whether the back-off that this timer has left in a server decides only when it asks again, and whom it asks for chosen values.
pub(super) fn backs_off_harmlessly(server: &Server, timer: Timer) -> bool {
    let fire = |server: &mut Server| {
        let mut effects = Effects::new();
        server.step(Core::Timeout(timer), NOW, &mut effects);
        let matters = |effect: &Effect<Value>| {
            !matches!(effect, Effect::Arm { .. } | Effect::Send { message: Message::CatchUp { .. }, .. })
        };
        effects.drain().filter(matters).collect::<Vec<_>>()
    };
    let mut tidy = server.clone();
    tidy.forget_backoff();
    tidy == *server
        || rules::unwatched(|| {
            let (mut twin, expected) = (server.clone(), fire(&mut tidy));
            let repeats = (0..REPETITIONS).all(|_| fire(&mut twin) == expected);
            twin.forget_backoff();
            tidy.forget_backoff();
            repeats && twin == tidy
        })
}
