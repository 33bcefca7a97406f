//! A node's threads, and how they end: the server's, its [standby](super::standby), and the one that calls `notify`.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};

use leasehold_engine::server::Stopped;
use tokio::sync::broadcast::{self, error::RecvError};

use super::notice::Notice;
use super::server_thread::{End, Notify, ServerThread};
use super::standby::Standby;
use crate::handle::Handle;

/// So many notices wait for a slow `notify`. Beyond that the oldest go, so the latest role is always told.
const NOTICES_MAX: usize = 1024;
/// One round applies a step's updates, and the next answers the reads that have waited for them.
const ROUNDS_PER_STEP: usize = 2;

#[derive(Debug)]
pub(super) struct Threads {
    server: JoinHandle<Result<(), Stopped>>,
    notifier: JoinHandle<()>,
}

impl Threads {
    pub(super) fn start(id: u8, mut server: ServerThread, handle: &Handle) -> io::Result<Self> {
        let named = |name: &str| thread::Builder::new().name(format!("{name} {id}"));
        let (sender, notices) = broadcast::channel(NOTICES_MAX);
        let queue =
            move |notice: &Notice| assert!(sender.send(notice.clone()).is_ok(), "`notify` has panicked");
        let notify = std::mem::replace(&mut server.notify, Box::new(queue));
        let notifier = named("notify").spawn(move || tell(notices, notify))?;

        let standby = Standby::new(server.election_timeout(), handle.waker());
        let shared = Arc::new(Shared { server: Mutex::new(Ok(server)), standby });
        let (watched, run) = (Arc::clone(&shared), Arc::clone(&shared));
        let standby = named("standby").spawn(move || watched.stand_by())?;
        let machine_thread = handle.machine_thread();
        let server = named("server").spawn(move || {
            machine_thread.get_or_init(|| thread::current().id());
            run.serve(standby)
        });
        Ok(Self { server: server.inspect_err(|_| shared.standby.dismiss())?, notifier })
    }

    pub(super) fn is_finished(&self) -> bool {
        self.server.is_finished()
    }

    /// Waits until the server has ended and the program has been told. A callback that stops its own node does not wait for itself.
    pub(super) fn join(self) -> thread::Result<Result<(), Stopped>> {
        let me = thread::current().id();
        if me == self.server.thread().id() {
            return Ok(Ok(()));
        }
        let ended = self.server.join();
        if me != self.notifier.thread().id() {
            self.notifier.join()?;
        }
        ended
    }
}

fn tell(mut notices: broadcast::Receiver<Notice>, mut notify: Notify) {
    loop {
        match notices.blocking_recv() {
            Ok(notice) => notify(&notice),
            Err(RecvError::Lagged(count)) => {
                notify(&Notice::Alarm(format!("`notify` is too slow, and has missed {count} notices")));
            }
            Err(RecvError::Closed) => return,
        }
    }
}

struct Shared {
    /// The server is dropped as soon as it ends, so that no request waits for a machine that hangs.
    server: Mutex<Result<ServerThread, End>>,
    standby: Standby,
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Result<ServerThread, End>> {
        self.server.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn with<T>(&self, act: impl FnOnce(&mut ServerThread) -> Result<T, End>) -> Result<T, End> {
        self.lock().as_mut().map_or(Err(End::Asked), act)
    }

    fn serve(&self, standby: JoinHandle<()>) -> Result<(), Stopped> {
        let ended = caught(|| {
            loop {
                self.with(|server| server.begin_step(true))?;
                for _ in 0..ROUNDS_PER_STEP {
                    let Some(mut loan) = self.with(|server| Ok(server.lend()))? else { break };
                    self.standby.run(&mut loan);
                    self.with(|server| server.take_back(loan))?;
                }
                self.with(ServerThread::end_step)?;
            }
        });
        self.standby.dismiss();
        close(&mut self.lock(), ended.err().unwrap_or(End::Asked));
        standby.join().unwrap_or_else(|panic| resume_unwind(panic));
        match std::mem::replace(&mut *self.lock(), Err(End::Asked)) {
            Err(End::Failed(error)) => Err(error),
            Err(End::Panicked(panic)) => resume_unwind(panic),
            _ => Ok(()),
        }
    }

    fn stand_by(&self) {
        self.standby.watch(|lasts| {
            let mut guard = self.lock();
            let Ok(server) = &mut *guard else { return };
            let ended = caught(|| {
                while lasts() {
                    server.end_step()?;
                    server.begin_step(false)?;
                }
                Ok(())
            });
            // Before the lock is free: a server that has failed must take no further step.
            if let Err(end) = ended {
                self.standby.dismiss();
                close(&mut guard, end);
            }
        });
    }
}

fn caught(steps: impl FnOnce() -> Result<(), End>) -> Result<(), End> {
    catch_unwind(AssertUnwindSafe(steps)).unwrap_or_else(|panic| Err(End::Panicked(panic)))
}

/// Only the first end counts.
fn close(state: &mut Result<ServerThread, End>, end: End) {
    if let Ok(server) = state {
        // If this panics too, the first cause is the one to report.
        let _ = catch_unwind(AssertUnwindSafe(|| server.close(&end)));
        *state = Err(end);
    }
}
