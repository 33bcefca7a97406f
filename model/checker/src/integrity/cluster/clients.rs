//! Clients that send updates to any server, and take their reads from server to server until one answers.

use spec::{Command, Input, Update};

use super::server::Server;
use super::surroundings::Surroundings;
use super::{SLOW_READ, TERM};

#[derive(Default)]
pub(super) struct Clients {
    pub(super) are_idle: bool,
    /// How many reads have begun, and those that are still asked for.
    begun: u64,
    pub(super) reads: Vec<u64>,
}

impl Clients {
    pub(super) fn begin_read(&mut self, is_slow: bool, around: &mut Surroundings) -> u64 {
        self.begun += 1;
        let read = if is_slow { SLOW_READ } else { SLOW_READ + self.begun };
        around.oracle.on_read_begun(read);
        self.reads.push(read);
        read
    }

    pub(super) fn tick(&mut self, servers: &mut [Server], around: &mut Surroundings) {
        self.reads.retain(|&read| !around.oracle.is_answered(read));
        if around.now % (TERM / 2) == 0 {
            if self.reads.len() < 2 {
                self.begin_read(false, around);
            }
            for server in servers.iter_mut() {
                self.reads.iter().for_each(|&read| server.give(Input::Read(read), around));
            }
        }
        if !self.are_idle && around.random.one_in(6) && around.choices.take(-around.now) {
            servers[around.random.below(servers.len())].propose(around);
        }
    }
}

impl Server {
    /// Submits an update in this server's session, or opens that first.
    pub(super) fn propose(&mut self, around: &mut Surroundings) {
        let Some(process) = &self.process else { return };
        let command = match process.session {
            Some(session) => {
                let sequence = process.replica.sessions().last(session).unwrap_or(0) + 1;
                Command::Update(Update { session, sequence, value: 0 })
            }
            None if around.now < around.sessions_from => return,
            None => Command::Open { nonce: process.nonce },
        };
        self.give(Input::Submit(command), around);
    }
}
