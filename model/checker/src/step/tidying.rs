//! Tests that the model's tidying of a server changes none of its later steps. A real server is never tidied.
//!
//! The model keeps every clock at zero, lets each time that is over be just over, and forgets how often a question was repeated. So
//! each handler call of a search is also made on a twin that is not tidy. Both must do the same, and be equal once both are tidied.

use serde_json::Value as Json;
use spec::internal::{age_expired, clamp_expired, start_unchecked, with_rules};
use spec::{Config, Durable, Effect, Effects, Input as Core, LocalTime, Message, Paxos, Span, Timer};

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

/// A copy of a server at a later time, in which every expired time has expired long ago.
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
        are_alike(twin, is) && effects.as_slice() == listed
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
        let twin = start_unchecked(config, *is.rules(), disk, LATER, &mut effects);
        are_alike(twin, is) && effects.as_slice() == listed
    })
}

/// A time that the model would never advance ends the step with a panic, which is reported with its trace.
fn are_alike(mut twin: Server, server: &Server) -> bool {
    let has_same_lease = twin.lease_remaining(LATER) == server.lease_remaining(NOW);
    twin.shift_time(Span(-AHEAD.0));
    clamp_expired(&mut twin, NOW);
    let tidied = || {
        let mut server = server.clone();
        clamp_expired(&mut server, NOW);
        server
    };
    let is_equal = twin == *server || twin == tidied();
    if !is_equal && let Some(field) = unshifted(&as_json(server), &as_json(&twin)) {
        panic!(
            "the time in `replica{field}` is not listed in `each_time`, in spec/src/internal/normalise.rs"
        );
    }
    has_same_lease && is_equal
}

fn as_json(server: &Server) -> Json {
    serde_json::to_value(with_rules(server.clone(), Paxos)).unwrap_or_default()
}

/// The path to a field that has stayed [`AHEAD`] in a twin whose times were shifted back.
fn unshifted(own: &Json, twin: &Json) -> Option<String> {
    match own {
        Json::Number(time) => (time.as_i64()?.checked_add(AHEAD.0) == twin.as_i64()).then(String::new),
        Json::Array(items) => {
            (0..).zip(items).find_map(|(at, own)| Some(format!("[{at}]{}", unshifted(own, &twin[at])?)))
        }
        Json::Object(fields) => {
            fields.iter().find_map(|(name, own)| Some(format!(".{name}{}", unshifted(own, &twin[name])?)))
        }
        _ => None,
    }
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
