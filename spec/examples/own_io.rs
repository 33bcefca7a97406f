//! A server with I/O of your own around [`Replica`]: `cargo run -p spec --example own_io`.
//!
//! Three threads each have a clock, timers and a file, and channels are their network. A client writes, the leader is killed, the client
//! writes again, and the old leader restarts from its file and catches up. A real server also needs checksums and snapshots.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use spec::{
    Command, Config, Delivery, Durable, Effect, Effects, Input, LocalTime, Outcome, Paxos, Replica, Role,
    ServerId, Span, Timer, Update,
};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const SERVERS: u8 = 3;
/// The unit of time is yours to choose. Here it is a millisecond.
const LEASE: Span = Span(300);

enum Event {
    Input(Input<u8>),
    Kill,
    Restart,
}

/// A client's answer, with what the example shows of the server that gave it.
struct Answer {
    to: spec::RequestId,
    outcome: Outcome,
    server: usize,
    leads: bool,
    applied: Vec<u8>,
}

/// Opens a log of records. A record that a crash has cut short is dropped: nothing has relied on it.
fn open(path: &Path) -> Result<(File, Durable<u8>)> {
    let (file, mut durable) = (File::options().create(true).append(true).open(path)?, Durable::default());
    let bytes = fs::read(path)?;
    let mut rest = &bytes[..];
    while let Ok((record, later)) = postcard::take_from_bytes(rest) {
        durable.apply(record);
        rest = later;
    }
    file.set_len((bytes.len() - rest.len()) as u64)?;
    Ok((file, durable))
}

/// Runs a server from what its file holds, until it is killed.
fn serve(
    me: ServerId,
    path: &Path,
    inbox: &Receiver<Event>,
    peers: &[Sender<Event>],
    client: &Sender<Answer>,
) -> Result<()> {
    // For lease reads, take a clock that also counts while the machine sleeps.
    let started = Instant::now();
    let now = || LocalTime(started.elapsed().as_millis().try_into().unwrap_or(i64::MAX));
    let ((mut file, durable), mut effects) = (open(path)?, Effects::new());
    let mut replica = Replica::start(Config::new(me, SERVERS, LEASE), Paxos, durable, now(), &mut effects)?;
    let (mut timers, mut applied) = (BTreeMap::new(), Vec::new());
    loop {
        for effect in effects.drain() {
            match effect {
                // Each record is durable before the next effect, so no message has to be held back for the disk.
                Effect::Persist(record) => {
                    file.write_all(&postcard::to_allocvec(&record)?)?;
                    file.sync_data()?;
                }
                Effect::Send { to, message, .. } => {
                    peers[usize::from(to.0)].send(Event::Input(Input::Receive {
                        from: me,
                        incarnation: 0,
                        message,
                    }))?;
                }
                // This timer keeps its time if it is armed again. The others start anew.
                Effect::Arm { timer: Timer::CatchUp, .. } if timers.contains_key(&Timer::CatchUp) => {}
                Effect::Arm { timer, after, spread } => {
                    let jitter = RandomState::new().hash_one(me).cast_signed().rem_euclid(spread.0 + 1);
                    timers.insert(timer, now() + after + Span(jitter));
                }
                Effect::Deliver(Delivery::Apply { value, .. }) => applied.push(value),
                Effect::Deliver(Delivery::Answer { request, outcome }) => {
                    let leads = matches!(replica.role(), Role::Leading(_));
                    _ = client.send(Answer {
                        to: request,
                        outcome,
                        server: me.0.into(),
                        leads,
                        applied: applied.clone(),
                    });
                }
                // Nobody here reads or takes a snapshot.
                Effect::Deliver(_) | Effect::Fetch { .. } => {}
            }
        }
        let next = timers.iter().map(|(&timer, &due)| (due - now(), timer)).min();
        let input = match next {
            Some((wait, timer)) if wait <= Span::ZERO => {
                timers.remove(&timer);
                Input::Timeout(timer)
            }
            _ => match inbox
                .recv_timeout(Duration::from_millis(next.map_or(LEASE, |(wait, _)| wait).0.unsigned_abs()))
            {
                Ok(Event::Input(input)) => input,
                Ok(Event::Kill) => return Ok(()),
                Ok(Event::Restart) | Err(_) => continue,
            },
        };
        replica.step(input, now(), &mut effects);
    }
}

fn main() -> Result<()> {
    let directory = std::env::temp_dir().join(format!("own-io-{:x}", RandomState::new().hash_one(0)));
    fs::create_dir(&directory)?;
    let (servers, inboxes): (Vec<_>, Vec<_>) = (0..SERVERS).map(|_| channel()).unzip();
    let (client, answers) = channel::<Answer>();
    for (id, inbox) in (0..).zip(inboxes) {
        let (path, peers, client) = (directory.join(format!("{id}.log")), servers.clone(), client.clone());
        thread::spawn(move || {
            loop {
                if let Err(error) = serve(ServerId(id), &path, &inbox, &peers, &client) {
                    eprintln!("server {id}, with {}: {error}", path.display());
                    std::process::exit(1);
                }
                // What arrives while it is down is lost.
                inbox.iter().find(|event| matches!(event, Event::Restart));
            }
        });
    }

    // Asks every server, again and again, until a wanted one says that it is done. The session has an update applied only once.
    let submit = |command: Command<u8>, is_wanted: &dyn Fn(&Answer) -> bool| loop {
        servers.iter().for_each(|server| _ = server.send(Event::Input(Input::Submit(command.clone()))));
        while let Ok(answer) = answers.recv_timeout(Duration::from_millis(50)) {
            let is_done = matches!(answer.outcome, Outcome::Opened(_) | Outcome::Applied);
            if is_done && Some(answer.to) == command.request() && is_wanted(&answer) {
                return answer;
            }
        }
    };
    let Outcome::Opened(session) = submit(Command::Open { nonce: 1 }, &|_| true).outcome else {
        return Err("no session was opened".into());
    };
    let update = |sequence, value| Command::Update(Update { session, sequence, value });

    let old = submit(update(1, 10), &|answer| answer.leads);
    println!("Server {} leads, and has applied {:?}. It is killed.", old.server, old.applied);
    servers[old.server].send(Event::Kill)?;

    let new = submit(update(2, 20), &|answer| answer.leads);
    println!("Server {} has taken over, and has applied {:?}.", new.server, new.applied);
    servers[old.server].send(Event::Restart)?;

    let back = submit(update(3, 30), &|answer| answer.server == old.server);
    println!("Server {} has restarted from its file, and has applied {:?}.", back.server, back.applied);
    assert_eq!(back.applied, [10, 20, 30]);
    Ok(fs::remove_dir_all(directory)?)
}
