//! The store with only the clients that a test starts.

use std::net::SocketAddr;
use std::task::{Context, Waker};

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;
use leasehold_node::node::{QuotaKeeper, resolve_abandoned};
use leasehold_store::client::Client;
use leasehold_store::kv::Store;
use leasehold_store::kv::router::Router;
use spec::Role;

use super::local::Local;
use super::process::{Process, Settings, Task};
use crate::sim::checks::topology::id;
use crate::sim::findings::Findings;
use crate::sim::hardware::links::Flight;
use crate::sim::hardware::machine::{Machine, SimServer};
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::plan::Plan;
use crate::sim::world::workload::{Layout, Pace, Scene, Workload};
use crate::sim::world::{Faults, World};

pub struct Scripted {
    now: i64,
    rng: Rng,
    settings: Settings,
    clients: Vec<Process>,
    clients_started: u16,
    frontends: Vec<Option<Frontend>>,
}

/// What runs beside a server.
struct Frontend {
    router: Router<Local>,
    keeper: QuotaKeeper,
    tasks: Vec<Task>,
}

fn task(future: impl Future + 'static) -> Task {
    Box::pin(async {
        future.await;
        true
    })
}

impl Scripted {
    pub fn world(plan: &Plan) -> World {
        let layout = Layout { groups: 1, founds: true, clients: 2, is_operated: true };
        World::new(plan.clone(), layout, Faults::default(), |wiring| Self {
            now: 0,
            rng: Rng::seeded(plan.seed),
            settings: Settings {
                servers: wiring.servers.to_vec(),
                groups: 1,
                datagram_bytes: plan.datagram_bytes,
                credentials: wiring.credentials(0),
            },
            clients: Vec::new(),
            clients_started: 0,
            frontends: wiring.servers.iter().map(|_| None).collect(),
        })
    }

    pub fn start_client(&mut self, run: impl AsyncFnOnce(Client) + 'static) {
        self.clients_started += 1;
        let start = (self.now, Rng::seeded(self.rng.next_u64()));
        self.clients.push(Process::new(self.clients_started, &self.settings, None, start, |client| {
            task(run(client))
        }));
    }

    pub fn kill_clients(&mut self) {
        self.clients.clear();
    }

    /// Starts a task at a running server's front end.
    pub fn start_at(&mut self, server: usize, run: impl AsyncFnOnce(Router<Local>) + 'static) {
        let frontend = self.frontends[server].as_mut().expect("the server runs");
        frontend.tasks.push(task(run(frontend.router.clone())));
    }
}

impl Workload for Scripted {
    fn machine(&mut self, _: usize, group: u16, _: &StateCost) -> Box<dyn StateMachine> {
        Box::new(Store::shard(group, 1))
    }

    fn set_time(&mut self, now: i64) {
        self.now = now;
    }

    fn before_step(&mut self, server: usize, process: &mut SimServer, _: bool) {
        let Frontend { router, keeper, .. } = self.frontends[server].get_or_insert_with(|| {
            let local = Local::default();
            let router = Router::new(local.clone(), 1);
            let tasks = vec![task(resolve_abandoned(router.clone(), move || Some(local.leads())))];
            Frontend {
                router,
                tasks,
                keeper: QuotaKeeper::affording(id(server), 1 << 30, Rng::seeded(self.rng.next_u64())),
            }
        });
        keeper.tend(process);
        let leads =
            |&group: &u16| process.replica(group).is_some_and(|it| matches!(it.role(), Role::Leading(_)));
        router.reach().set_leads((0..).take(process.groups()).filter(leads).collect());
        router.reach().set_time(self.now);
        router.reach().hand_over(process);
    }

    fn after_step(&mut self, server: usize, _: &mut Findings) {
        if let Some(Frontend { tasks, .. }) = &mut self.frontends[server] {
            tasks.retain_mut(|task| task.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        }
    }

    fn wakes(&self, server: usize) -> Option<i64> {
        self.frontends[server].as_ref()?.router.reach().next()
    }

    fn on_down(&mut self, server: usize) {
        self.frontends[server] = None;
    }

    fn next(&self, _: bool) -> Option<i64> {
        self.clients.iter().map(Process::next).min()
    }

    fn act(&mut self, scene: &mut Scene<'_>, _: bool, _: bool) {
        self.clients.retain_mut(|it| it.next() > scene.now || it.run(scene.now, &mut scene.sent).is_none());
    }

    fn receive(&mut self, _: &mut Scene<'_>, (from, to, datagram): Flight) {
        if let Some(client) = self.clients.iter_mut().find(|client| client.address == to) {
            client.deliver((from, datagram));
        }
    }

    fn clients(&self) -> Vec<SocketAddr> {
        self.clients.iter().map(|client| client.address).collect()
    }

    fn set_pace(&mut self, _: Pace, _: i64) {}

    fn set_servers(&mut self, _: &[SocketAddr], _: i64) {}

    fn waits_since(&self) -> Option<i64> {
        None
    }

    /// Whether all that the test has started has ended. A resolver never does.
    fn is_at_rest(&self, _: &[Machine]) -> bool {
        self.clients.is_empty() && self.frontends.iter().flatten().all(|frontend| frontend.tasks.len() == 1)
    }

    fn finish(&mut self, _: &[Machine], _: &mut Findings) {}

    fn describe(&self, _: i64) -> Vec<String> {
        Vec::new()
    }
}
