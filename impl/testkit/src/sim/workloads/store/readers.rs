//! Reads, lists, counts and exports. Each must give a state that the reference had while it ran.

use std::rc::Rc;

use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::support::rng::Rng;
use leasehold_store::client::{Client, feed};
use leasehold_store::kv::router::{Groups, Router};
use leasehold_store::kv::{Action, Outcome, Query, Reply, Step};

use super::activity::Activity;
use super::context::{Context, Stage};
use crate::sim::checks::versions::{Key, Sees, show};
use crate::sim::plan::one_of;

/// Most readers cover all keys.
pub(super) fn some_prefix(rng: &mut Rng) -> &'static [u8] {
    if rng.percent(75) { b"" } else { b"a/" }
}

/// Reads until the last reads are due, and then until each kind has succeeded.
pub(super) async fn read_on<G: Groups>(router: Router<G>, context: Rc<Context>) -> bool {
    let mut rng = context.rng();
    while context.stage.get() < Stage::LastReads {
        read_somehow(&router, &context, &mut rng).await;
        router.reach().pause(context.think(&mut rng)).await;
    }
    read(&router, &context, &context.data.keys).await
        && list(&router, &context, b"").await
        && count(&router, &context).await
}

pub(super) async fn read_somehow<G: Groups>(router: &Router<G>, context: &Context, rng: &mut Rng) {
    let some: Vec<_> = (0..=rng.below(3)).map(|_| one_of(rng, &context.data.keys)).collect();
    match rng.below(4) {
        0 => read(router, context, &some).await,
        1 => read(router, context, &context.data.keys).await,
        2 => list(router, context, some_prefix(rng)).await,
        _ => count(router, context).await,
    };
}

/// Reads keys atomically. Returns whether it got an answer.
pub(super) async fn read<G: Groups>(router: &Router<G>, context: &Context, keys: &[Key]) -> bool {
    let since = context.version();
    let steps = keys.iter().map(|key| Step::new(key.clone(), Action::Get)).collect();
    let found = match router.ask(Query::Read(steps)).await {
        Err(_) => return context.ended(Activity::Read, false),
        Ok(Reply::Outcomes(outcomes)) if outcomes.len() == keys.len() => {
            let value = |outcome| if let Outcome::Found(entry) = outcome { Some(entry.value) } else { None };
            Ok(keys.iter().cloned().zip(outcomes.into_iter().map(value)).collect())
        }
        Ok(reply) => Err(format!("{reply:?} is not a valid response")),
    };
    context.check_read("a read", found, since);
    context.ended(Activity::Read, true)
}

async fn list<G: Groups>(router: &Router<G>, context: &Context, prefix: &[u8]) -> bool {
    let (since, mut pairs) = (context.version(), Vec::new());
    let Ok(Ok(mut listing)) = router.list(prefix, true).await else {
        return context.ended(Activity::List, false);
    };
    loop {
        match router.next_page(&mut listing).await {
            Ok(Ok(Some(page))) => pairs.extend(page.into_iter().map(|(key, entry)| (key, entry.value))),
            Ok(Ok(None)) => break,
            _ => return context.ended(Activity::List, false),
        }
    }
    let history = &context.reference.borrow().history;
    context.check_read(format_args!("a list of {}", show(prefix)), history.whole(prefix, pairs), since);
    context.ended(Activity::List, true)
}

async fn count<G: Groups>(router: &Router<G>, context: &Context) -> bool {
    let since = context.version();
    let Ok(Ok(count)) = router.count().await else { return context.ended(Activity::CountKeys, false) };
    if let Err(complaint) = context.reference.borrow().history.had_count(count, since) {
        context.judge.complain_of_stale_read(|| format!("a count: {complaint}"));
    }
    context.ended(Activity::CountKeys, true)
}

pub(super) async fn export(client: Client, context: Rc<Context>) -> bool {
    let (since, revision) = (context.version(), context.reference.borrow().history.highest_revision());
    let (prefix, mut pairs) = (some_prefix(&mut context.rng()), Vec::new());
    let exported = feed::export(&client, prefix, Vec::new()).await.and_then(|export| {
        let bound = export.revision;
        let keep = |(key, value, _)| {
            pairs.push((key, value));
            Ok::<_, Error>(())
        };
        export.for_each(keep).map(|()| bound)
    });
    let history = &context.reference.borrow().history;
    let checked = match &exported {
        Ok(bound) if *bound < revision => {
            Err(format!("it gives {bound} as the highest revision, but contains revision {revision}"))
        }
        Ok(_) => history
            .whole(prefix, pairs)
            .and_then(|found| history.had(&found, since, Sees::FrozenAfter(since))),
        Err(error) => may_happen(error),
    };
    context.check(format_args!("an export of {}", show(prefix)), checked);
    context.ended(Activity::Export, exported.is_ok())
}

/// Checks that an error of the feed is one that faults, load or an operator can cause.
pub(super) fn may_happen(error: &Error) -> Result<(), String> {
    match error.kind() {
        ErrorKind::OutcomeUnknown
        | ErrorKind::NoAnswer
        | ErrorKind::Busy
        | ErrorKind::Removed
        | ErrorKind::MissedChanges => Ok(()),
        _ => Err(error.to_string()),
    }
}
