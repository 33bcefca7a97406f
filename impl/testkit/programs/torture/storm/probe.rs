//! Shows that a server works on an awkward network. The clients' short calls would not: they also pass while it is left behind, or
//! while nothing long gets through.

use std::net::SocketAddr;
use std::thread::{self, JoinHandle, sleep};
use std::time::{Duration, Instant};

use leasehold::client::{Client, StoreClient};
use leasehold::kv::{Query, Reply};

use super::LOOK_EVERY;
use crate::servers::Servers;

/// Longer than a stock socket buffer.
const VALUE_BYTES: usize = 500_000;
/// Other faults may stand in the way for a while.
pub(super) const PROBE_MAX: Duration = Duration::from_secs(90);
const KEY: &str = "probe";

/// Writes a long value, and reads it from the server's own state. The thread says whether that worked within [`PROBE_MAX`].
pub(super) fn begin(servers: &Servers, server: u8, mark: u64) -> std::io::Result<JoinHandle<bool>> {
    let store = Client::connect(&servers.destination).map_err(std::io::Error::other)?.store();
    let address = servers.destination.servers[usize::from(servers.id(server))].ip();
    let (key, value) = (format!("{KEY}-{server}"), format!("{mark:020}").repeat(VALUE_BYTES / 20));
    Ok(thread::spawn(move || {
        let (begun, mut is_written) = (Instant::now(), false);
        while begun.elapsed() < PROBE_MAX {
            is_written = is_written || store.put(&key, &value).wait().is_ok();
            if is_written && address.is_some_and(|address| has(&store, address, &key, &value)) {
                return true;
            }
            sleep(4 * LOOK_EVERY);
        }
        false
    }))
}

fn has(store: &StoreClient, server: SocketAddr, key: &str, value: &str) -> bool {
    let _ = store.partitions().wait(); // The key may have moved.
    let get = Query::Get { key: key.into() }.encode();
    store.of_key(key.as_bytes()).read_stale(get, Some(server.into())).wait().is_ok_and(|answer| {
        answer.server == server && Reply::decode(&answer.value) == Ok(Reply::Found(value.into()))
    })
}
