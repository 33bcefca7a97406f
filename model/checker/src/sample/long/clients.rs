//! Clients that open sessions, update and read, each one request at a time, and ask again until they have an answer.

use spec::{Command, Delivery, Effect, Input, Outcome, ReadId, SessionId, Update};

use crate::sample::cluster::Cluster;
use crate::sample::event::{Event, Step};
use crate::sample::setting::TERM;
use crate::scope::Value;
use crate::support::random::Random;

/// Higher than any nonce or read of a run, so that the clients which follow a script repeat none.
const AFTER_SCRIPT: u64 = 1 << 32;

#[derive(Clone, Default)]
struct Client {
    /// With the number of its latest update.
    session: Option<(SessionId, u64)>,
    request: Option<Input<Value>>,
    asks_again_at: i64,
}

pub(super) struct Clients {
    all: Vec<Client>,
    /// The odds against an idle client's next request in a turn.
    idleness: usize,
    nonces: u64,
    reads: ReadId,
}

impl Clients {
    pub(super) fn draw(are_many: bool, random: &mut Random) -> Self {
        let (count, idleness) = random.pick(match are_many {
            true => &[(3, 2), (6, 6), (6, 30), (12, 10), (40, 20)],
            false => &[(2, 1), (4, 2), (4, 6), (6, 3), (1, 60)],
        });
        Self { all: vec![Client::default(); count], idleness, nonces: 0, reads: 0 }
    }

    /// None, until the [last](Self::add_last) come.
    pub(super) fn after_script() -> Self {
        Self { all: Vec::new(), idleness: 1, nonces: AFTER_SCRIPT, reads: AFTER_SCRIPT }
    }

    pub(super) fn new_nonce(&mut self) -> u64 {
        self.nonces += 1;
        self.nonces
    }

    /// Adds a client that opens a session and one that reads, so that even an idle cluster must show that it works.
    pub(super) fn add_last(&mut self) {
        let requests = [Input::Submit(Command::Open { nonce: self.new_nonce() }), Input::Read(0)];
        self.all.extend(requests.map(|it| Client { request: Some(it), ..Client::default() }));
    }

    /// One turn, in which all ask the same server. Idle clients begin something only if `may_begin`.
    pub(super) fn ask(&mut self, cluster: &mut Cluster<'_>, may_begin: bool) {
        let server = cluster.likely_leader();
        for client in &mut self.all {
            let random = &mut cluster.random;
            if client.request.is_none() && may_begin && random.one_in(self.idleness) {
                self.nonces += 1;
                client.asks_again_at = 0;
                client.request = Some(match &mut client.session {
                    _ if random.one_in(4) => Input::Read(0),
                    Some((session, sequence)) if !random.one_in(8) => {
                        *sequence += 1;
                        let (session, sequence, value) = (*session, *sequence, random.up_to(25));
                        Input::Submit(Command::Update(Update { session, sequence, value }))
                    }
                    _ => Input::Submit(Command::Open { nonce: self.nonces }),
                });
            }
            if let Some(request) = client.request.as_mut().filter(|_| client.asks_again_at <= cluster.now) {
                if let Input::Read(read) = request {
                    self.reads += 1;
                    *read = self.reads;
                }
                client.asks_again_at = cluster.now + TERM.0 / 2 + random.time_up_to(TERM.0 / 2);
                cluster.schedule(cluster.now, server, Event::Input(request.clone()));
            }
        }
    }

    /// Takes the answers of a step.
    pub(super) fn hear(&mut self, step: &Step) {
        for effect in &step.effects {
            let Effect::Deliver(delivery @ (Delivery::Answer { .. } | Delivery::Serve(_))) = effect else {
                continue;
            };
            for client in &mut self.all {
                match (&client.request, delivery) {
                    (Some(Input::Read(own)), Delivery::Serve(read)) if own == read => {}
                    (Some(Input::Submit(own)), Delivery::Answer { request, outcome })
                        if own.request() == Some(*request) =>
                    {
                        match *outcome {
                            Outcome::Opened(session) => client.session = Some((session, 0)),
                            Outcome::NoSession => client.session = None,
                            Outcome::Applied => {}
                            _ => continue,
                        }
                    }
                    _ => continue,
                }
                client.request = None;
            }
        }
    }

    /// What some client still waits for.
    pub(super) fn waiting(&self) -> Option<String> {
        Some(match self.all.iter().find_map(|client| client.request.as_ref())? {
            Input::Submit(command) => format!("a client gets no answer to {command}"),
            _ => "a client's read is not served".into(),
        })
    }
}
