//! How a client finds an executor that answers soon.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;
use std::time::Duration;

use leasehold_engine::support::error::Error;
use leasehold_engine::wire::failure::AnswerTooLong;
use leasehold_store::client::{Client, Stale};
use leasehold_store::pending::Pending;

use super::entry::{Query, Reply, decode, encode};

/// A server that holds no queries is asked at intervals of half the time waited, within these limits.
const PAUSE_MIN: Duration = Duration::from_micros(200);
const PAUSE_MAX: Duration = Duration::from_millis(50);
/// So long after the first answer it asks the servers in turn, since the first may be the one that lags.
const PATIENCE: Duration = Duration::from_millis(50);
/// A result is given up after so many answers that it is forgotten.
const FORGOTTEN_MAX: u8 = 3;
/// For one batch in so many, two servers are asked. That finds a slow executor without any measure of what is slow.
const RACE_EVERY: u64 = 8;

#[derive(Clone, Copy, PartialEq, Debug, Default)]
enum Target {
    /// It knows soonest what its group has chosen.
    #[default]
    Leader,
    Server(SocketAddr),
    Next,
}

#[derive(Clone, Debug)]
pub(super) struct Executors {
    client: Client,
    /// For each group: who has answered last, and how many batches it has ordered.
    choices: Arc<Mutex<BTreeMap<u16, (Target, u64)>>>,
}

impl Executors {
    pub(super) fn new(client: Client) -> Self {
        Self { client, choices: Arc::default() }
    }

    /// Asks until an executor has got far enough.
    ///
    /// # Errors
    /// After the timeout: the group that an executor waits for.
    pub(super) async fn ask(&self, group: u16, query: Query) -> Result<Reply, Option<u16>> {
        let mut client = self.client.in_group(group);
        let (mut target, mut rival) = self.choose(group, &query);
        let (mut begun, mut waited, mut awaited, mut forgotten) = (None, Duration::ZERO, None, 0);
        loop {
            let (asked, server, reply) = match race(&client, &encode(&query), target, rival.take()).await {
                Ok(answer) => answer,
                Err(error) => {
                    let Some(&AnswerTooLong(bytes)) = error.downcast_ref() else {
                        // The server that answered last may be gone, and the timeout too short to try another.
                        self.choices().entry(group).or_default().0 = Target::Next;
                        return Err(awaited);
                    };
                    return Ok(Reply::TooLong(bytes));
                }
            };
            let same = if asked == Target::Leader { asked } else { Target::Server(server) };
            target = Target::Next;
            match reply {
                Some(Reply::Awaits(group)) => (awaited, target) = (Some(group), same),
                Some(Reply::Forgotten) if forgotten < FORGOTTEN_MAX => forgotten += 1,
                Some(Reply::NoExecutor) | None => {}
                Some(reply) => {
                    self.choices().entry(group).or_default().0 = same;
                    return Ok(reply);
                }
            }
            let now = client.now().await;
            let earliest = waited + (waited / 2).clamp(PAUSE_MIN, PAUSE_MAX);
            waited = Duration::from_nanos((now - *begun.get_or_insert(now)).0.unsigned_abs());
            if let Some(pause) = earliest.checked_sub(waited) {
                client.time_after(pause).await;
                waited = earliest;
            }
            target = if waited < PATIENCE { target } else { Target::Next };
            client = client.with_timeout(self.client.timeout().checked_sub(waited).ok_or(awaited)?);
        }
    }

    /// Whom to ask first, and whom beside it.
    fn choose(&self, group: u16, query: &Query) -> (Target, Option<Target>) {
        let mut choices = self.choices();
        let (target, batches) = choices.entry(group).or_default();
        if !matches!(query, Query::Results { skip: 0, .. }) {
            return (*target, None);
        }
        *batches += 1;
        let rival = match *batches % RACE_EVERY {
            0 => Some(Target::Next),
            1 if *target != Target::Leader => Some(Target::Leader),
            _ => None,
        };
        (*target, rival)
    }

    fn choices(&self) -> MutexGuard<'_, BTreeMap<u16, (Target, u64)>> {
        self.choices.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The reply of `whom`, unless the rival has the results first.
async fn race(
    client: &Client,
    query: &[u8],
    target: Target,
    rival: Option<Target>,
) -> Result<(Target, SocketAddr, Option<Reply>), Error> {
    let send = |target| match target {
        Target::Leader => (target, client.read_stale(query, None)),
        Target::Server(server) => (target, client.read_stale_aside(query, Some(server))),
        Target::Next => (target, client.read_stale_aside(query, None)),
    };
    let (mut first, mut second) = (send(target), rival.map(send));
    poll_fn(|context| {
        let mut poll = |(target, asked): &mut (Target, Pending<Stale>)| {
            Pin::new(asked).poll(context).map_ok(|answer| (*target, answer.server, decode(&answer.value)))
        };
        if let ended @ Poll::Ready(_) = poll(&mut first) {
            return ended;
        }
        match second.as_mut().map(poll) {
            Some(won @ Poll::Ready(Ok((.., Some(Reply::Results(..)))))) => return won,
            Some(Poll::Ready(_)) => second = None,
            Some(Poll::Pending) | None => {}
        }
        Poll::Pending
    })
    .await
}
