//! Serves the page over an in-memory connection, for its fuzz target.

use std::path::PathBuf;
use std::sync::Arc;

use leasehold_engine::telemetry::LatestReport;
use leasehold_engine::wire::client_message::GROUP;
use leasehold_store::kv::router::Router;
use leasehold_transport::{Role, Udp};
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
use tokio::runtime;

use super::Site;
use crate::config::NodeConfig;
use crate::handle::Handle;

/// Larger than any response of a page that has no report.
const ROOM_BYTES: usize = 1 << 20;

/// The store of a node that has stopped.
pub(super) fn stopped_store() -> Router<Handle> {
    let waker = Udp::bind(([127, 0, 0, 1], 0).into()).expect("there is a free port").waker();
    Router::new(Handle::new(GROUP, waker).0, 1)
}

/// The response of a stopped server's page, with the store enabled, to a connection that sends exactly these bytes.
#[must_use]
pub fn answers_of_page(request: &[u8], names: &[String]) -> Vec<u8> {
    let latest = LatestReport::default();
    latest.close();
    let mut config = NodeConfig::new(0, PathBuf::new(), Vec::new());
    (config.page_hosts, config.page_store) = (names.to_vec(), Some(Role::ReadWrite));
    let site = Arc::new(Site::new(latest.into(), &config, &stopped_store()));
    let runtime =
        runtime::Builder::new_current_thread().enable_time().build().expect("nothing is asked of the system");
    runtime.block_on(async {
        let (mut client, server) = duplex(ROOM_BYTES);
        client.write_all(request).await.expect("there is room in memory");
        client.shutdown().await.expect("nothing is left to be written");
        site.serve(server).await;
        let mut answers = Vec::new();
        client.read_to_end(&mut answers).await.expect("the other end is closed");
        answers
    })
}
