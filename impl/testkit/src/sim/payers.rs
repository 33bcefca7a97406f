//! Clients of a simulated cluster that has a key-value store beside the ledger. They run the real client code, but never block.

use std::future::Future;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Waker};
use std::time::Duration;

use leasehold_engine::clock::to_duration;
use leasehold_engine::members::{Contacts, Foundation};
use leasehold_engine::rng::Rng;
use leasehold_node::node::GROUP;
use leasehold_store::client::{Client, ClientError, Link, Multiplexer, Pending};
use leasehold_store::kv::router::{Groups, Router};
use leasehold_transport::{Origin, Sender};
use spec::shard::GroupId;
use spec::{ServerSet, Slot};

use super::card::Card;
use super::links::Flight;
use super::payments::{self, SharedCounts};
use super::workload::{CLUSTER, Wiring};
use super::{Plan, keys};

/// The number of clients of a sharded store. The first acts as the servers' transaction resolvers, and the last as an operator.
pub(super) const PAYERS: u8 = 6;
/// Maximum number of groups founded at run time that exist at once.
const FOUNDED_MAX: usize = 2;
/// Minimum number of voters in such a group: with fewer, a lost disk may have held the only copy of some data.
const VOTERS_MIN: u8 = 3;
/// Maximum pause between operator actions.
const CONTENT_MAX: u64 = 10_000_000_000;
/// The steward's polling interval.
const TENDS_EVERY: Duration = Duration::from_secs(2);
/// Maximum lifetime of a client before another replaces it, in nanoseconds.
const LIVES_MAX: u64 = 20_000_000_000;

/// The store's groups, numbered after the ledger's.
#[derive(Clone)]
struct Shards(Client);

impl Groups for Shards {
    type Error = ClientError;

    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<(Slot, Vec<u8>)> {
        Groups::propose(&self.0, group + 1, change)
    }

    fn read(&self, group: GroupId, question: Vec<u8>) -> Pending<Vec<u8>> {
        Groups::read(&self.0, group + 1, question)
    }

    fn pause(&self, length: Duration) -> impl Future<Output = ()> + Send {
        self.0.pause(length)
    }

    fn timeout(&self) -> Duration {
        Groups::timeout(&self.0)
    }

    fn late(&self) -> ClientError {
        self.0.late()
    }

    fn unexpected() -> ClientError {
        panic!("the store has said something that is no answer")
    }

    fn is_removed(error: &ClientError) -> bool {
        Client::is_removed(error)
    }
}

pub(super) struct Payer {
    pub(super) address: SocketAddr,
    card: Card,
    multiplexer: Multiplexer<Card>,
    client: Client,
    task: Option<Pin<Box<dyn Future<Output = ()>>>>,
    /// The payer's index, and how often it has been replaced.
    name: (usize, usize),
    dies_at: i64,
    shards: u16,
    /// Whether groups are founded during the run.
    founds: bool,
    thinks: Duration,
    shared: SharedCounts,
    rng: Rng,
}

impl Payer {
    pub(super) fn new(index: u8, wiring: &Wiring<'_>, shared: SharedCounts) -> Self {
        let (plan, credentials) = (wiring.plan, wiring.credentials(wiring.plan.clients + index));
        let mut rng = Rng::seeded(plan.seed.rotate_left(8) ^ u64::from(index));
        let sender = Sender::Client(u64::from(plan.clients + index));
        let origin = Origin { cluster: CLUSTER, sender, generation: 0 };
        let card = Card::default();
        let socket = keys::socket(card.clone(), origin, plan.datagram_bytes, credentials, rng.next_u64());
        let link = Link::over(socket, wiring.servers);
        let (client, multiplexer) = Client::over(link, None, plan.shards, Rng::seeded(rng.next_u64()));
        let mut payer = Self {
            address: ([10, 0, 2, 1], 3000 + u16::from(index)).into(),
            card,
            multiplexer,
            client,
            task: None,
            name: (index.into(), 0),
            dies_at: 0,
            shards: plan.shards,
            founds: founds(plan),
            thinks: to_duration(plan.clients_think),
            shared,
            rng,
        };
        payer.begin(0);
        payer.act(0);
        payer
    }

    fn begin(&mut self, now: i64) {
        let router = Router::new(Shards(self.client.clone()), self.shards);
        let (index, lives) = self.name;
        self.name.1 += 1;
        if index == 0 {
            self.dies_at = i64::MAX;
            self.task = Some(Box::pin(payments::tend(router, TENDS_EVERY)));
            return;
        }
        if index == usize::from(PAYERS) - 1 {
            self.dies_at = i64::MAX;
            if self.founds {
                let (client, shared) = (self.client.clone(), self.shared.clone());
                self.task = Some(Box::pin(operate(client, router, Rng::seeded(self.rng.next_u64()), shared)));
            }
            return;
        }
        self.dies_at = now + i64::try_from(self.rng.below(LIVES_MAX)).unwrap_or(0);
        let (rng, shared) = (Rng::seeded(self.rng.next_u64()), self.shared.clone());
        let client = payments::Client { router, groups: self.shards, rng, thinks: self.thinks, shared };
        self.task = Some(Box::pin(client.work(index + usize::from(PAYERS - 2) * lives)));
    }

    /// The time of its next timer.
    pub(super) fn next(&self) -> Option<i64> {
        self.multiplexer.next_due().map(|at| Card::world_time(at.0))
    }

    /// Does what is due at `now`.
    pub(super) fn act(&mut self, now: i64) {
        self.card.set_time(now);
        self.go_on(now);
    }

    /// Handles an incoming datagram.
    pub(super) fn receive(&mut self, from: SocketAddr, datagram: Vec<u8>, now: i64) {
        self.card.deliver(now, (from, datagram));
        self.go_on(now);
    }

    fn go_on(&mut self, now: i64) {
        self.multiplexer.turn().expect("a simulated card has no errors");
        if self.dies_at <= now && self.task.is_some() {
            self.begin(now);
        }
        if let Some(task) = &mut self.task {
            assert!(task.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        }
        self.multiplexer.take_orders();
    }

    /// Stops the task, unless it is the steward, which finishes abandoned work.
    pub(super) fn end(&mut self) {
        self.task = self.task.take().filter(|_| self.name.0 == 0);
    }

    /// Takes the datagrams sent since the last call.
    pub(super) fn take_sent(&mut self) -> Vec<Flight> {
        self.card.take_sent(self.address)
    }
}

/// Whether the operator founds more groups during a run.
pub(super) fn founds(plan: &Plan) -> bool {
    plan.servers >= 3 && plan.seed % 4 >= 2
}

/// Founds groups on some of the servers, changes their members, and removes them again.
async fn operate(client: Client, router: Router<Shards>, mut rng: Rng, shared: SharedCounts) {
    let initial_groups = router.groups().len();
    loop {
        client.pause(Duration::from_nanos(rng.below(CONTENT_MAX))).await;
        let Ok(all) = client.in_group(GROUP).members().await else { continue };
        let servers: ServerSet = all.epoch.membership.members().collect();
        let groups = router.groups().len();
        if groups < initial_groups + FOUNDED_MAX {
            let foundation = Foundation::like(&all).at(some_of(servers, &mut rng));
            if router.found(foundation.encode()).await.is_ok() {
                shared.with(|counts| counts.founded += 1);
            }
            continue;
        }
        let place = initial_groups + usize::try_from(rng.below(FOUNDED_MAX as u64)).unwrap_or(0);
        let Some(group) = router.groups().into_iter().nth(place) else { continue };
        if rng.percent(40) {
            payments::remove(&router, group, &shared).await;
            continue;
        }
        let client = client.in_group(group + 1);
        let Ok(members) = client.members().await else { continue };
        let voters = some_of(servers.without(members.epoch.removed), &mut rng);
        let change = members.change(voters, ServerSet::EMPTY, Contacts::new(), rng.next_u64());
        if voters.len() >= VOTERS_MIN && client.change_members(change).await.is_ok() {
            shared.with(|counts| counts.changes += 1);
        }
    }
}

/// A random subset of `servers`, possibly all of them.
fn some_of(servers: ServerSet, rng: &mut Rng) -> ServerSet {
    let mut some = servers;
    while some.len() > VOTERS_MIN && rng.percent(70) {
        let leaves = usize::try_from(rng.below(some.len().into())).unwrap_or(0);
        some.iter().nth(leaves).into_iter().for_each(|server| some.remove(server));
    }
    some
}
