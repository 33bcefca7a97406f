//! A front end's own tokio runtime. The caller may be inside another one, where tokio lets nobody run or drop a runtime.

use std::io;
use std::sync::mpsc;
use std::thread::{self, JoinHandle};

use tokio::runtime::Builder;

/// Runs `prepare` on a new thread with a runtime. It yields a value, which this returns, and the future that the thread then runs.
pub(super) fn spawn<T: Send + 'static, F: Future<Output = ()>>(
    name: &str,
    prepare: impl Future<Output = io::Result<(T, F)>> + Send + 'static,
) -> io::Result<(T, JoinHandle<()>)> {
    let (done, prepared) = mpsc::channel();
    let thread = thread::Builder::new().name(name.into()).spawn(move || {
        let runtime = Builder::new_current_thread().enable_all().build();
        match runtime.and_then(|runtime| Ok((runtime.block_on(prepare)?, runtime))) {
            Ok(((value, work), runtime)) => {
                let _ = done.send(Ok(value));
                runtime.block_on(work);
                runtime.shutdown_background(); // Dropping the runtime would wait for blocking tasks.
            }
            Err(error) => _ = done.send(Err(error)),
        }
    })?;
    Ok((prepared.recv().map_err(io::Error::other)??, thread))
}
