//! The workload of one [`Application`] in the first group: clients on the network, and a program that embeds each server.

pub mod application;
mod client;
pub(crate) mod program;

use std::net::SocketAddr;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::rng::Rng;
use leasehold_node::node::GROUP;

use crate::sim::findings::Findings;
use crate::sim::hardware::links::Flight;
use crate::sim::hardware::machine::{self, Machine, SimServer};
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::plan::Plan;
use crate::sim::world::workload::SharedCopies;
use crate::sim::world::workload::{Layout, Pace, Scene, Wiring, Workload};
use application::Application;
use client::Client;
use program::Program;

pub struct Requests<A: Application> {
    pub application: A,
    clients: Vec<Client<A::Ticket>>,
    /// One for each server.
    programs: Vec<Program<A::Ticket>>,
}

impl<A: Application> Requests<A> {
    pub fn layout(plan: &Plan) -> Layout {
        Layout { groups: 1, founds: false, clients: plan.clients, is_operated: false }
    }

    pub fn new(wiring: &mut Wiring<'_>, application: A) -> Self {
        let Wiring { plan, judge, .. } = *wiring;
        let mut seeds = Rng::seeded(plan.seed.rotate_left(32)); // Separate, so the faults are unchanged.
        let program = |index| Program::new(index, judge.clone(), Rng::seeded(seeds.next_u64()));
        Self {
            application,
            clients: (0..plan.clients).map(|index| Client::new(index, wiring)).collect(),
            programs: (0..plan.servers + plan.spares).map(program).collect(),
        }
    }

    /// No client uses a plain socket.
    pub fn pace_all_clients(&mut self) {
        self.clients.iter_mut().for_each(|client| client.is_plain = false);
    }

    /// Makes a server's program begin an operation whenever it may.
    pub fn keep_program_busy(&mut self, server: usize) {
        self.programs[server].begins_percent = 100;
    }
}

impl<A: Application> Workload for Requests<A> {
    fn machine(&mut self, server: usize, _: u16, cost: &StateCost) -> Box<dyn StateMachine> {
        self.application.machine(server, cost)
    }

    fn before_step(&mut self, server: usize, process: &mut SimServer, begins: bool) {
        if begins && machine::has_vote(process) {
            self.programs[server].act(process, &mut self.application);
        }
    }

    fn after_step(&mut self, server: usize, findings: &mut Findings) {
        self.programs[server].take_answers(&mut self.application, findings);
    }

    fn shared_copies(&self) -> Option<&dyn SharedCopies> {
        self.application.shared_copies()
    }

    fn on_down(&mut self, server: usize) {
        self.programs[server].end(&mut self.application);
    }

    fn next(&self, begins: bool) -> Option<i64> {
        self.clients.iter().flat_map(|client| [client.next(begins), client.flush_at]).flatten().min()
    }

    fn act(&mut self, scene: &mut Scene<'_>, begins: bool, faults: bool) {
        for client in &mut self.clients {
            if client.next(begins).is_some_and(|at| at <= scene.now) {
                client.act(scene, &mut self.application, faults);
            } else if client.flush_at.is_some_and(|at| at <= scene.now) {
                client.flush(scene);
            }
        }
    }

    fn receive(&mut self, scene: &mut Scene<'_>, (from, to, datagram): Flight) {
        if let Some(client) = self.clients.iter_mut().find(|client| client.address == to) {
            client.receive(scene, (from, datagram), &mut self.application);
        }
    }

    fn clients(&self) -> Vec<SocketAddr> {
        self.clients.iter().map(|client| client.address).collect()
    }

    fn set_pace(&mut self, pace: Pace, now: i64) {
        self.clients.iter_mut().for_each(|client| client.go_at(pace, now));
    }

    fn set_servers(&mut self, servers: &[SocketAddr], now: i64) {
        self.clients.iter_mut().for_each(|client| client.set_servers(servers.to_vec(), now));
    }

    fn waits_since(&self) -> Option<i64> {
        self.clients.iter().filter_map(Client::waits_since).min()
    }

    fn is_at_rest(&self, servers: &[Machine]) -> bool {
        // A program waits for as long as its server has no vote.
        let waits = |(program, server): (&Program<_>, &Machine)| {
            program.waits() && server.process.as_ref().is_none_or(machine::has_vote)
        };
        machine::have_applied_alike(servers, GROUP)
            && self.waits_since().is_none()
            && !self.programs.iter().zip(servers).any(waits)
    }

    fn finish(&mut self, servers: &[Machine], _: &mut Findings) {
        self.application.finish(servers);
    }

    fn describe(&self, now: i64) -> Vec<String> {
        let line = |(index, client): (usize, &Client<_>)| format!("client {index}: {}", client.doing(now));
        self.clients.iter().enumerate().map(line).collect()
    }
}
