//! The live stream of events and status reports, as Server-Sent Events.

use std::sync::Arc;
use std::time::Duration;

use http_body_util::channel::{Channel, SendError, Sender};
use hyper::body::Bytes;
use tokio::sync::OwnedSemaphorePermit;

use super::http::{self, Answer};
use super::{Site, json};

/// Polling interval for the latest report. Reports are published no more often than this.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Streams events and reports until the client disconnects or the node stops. `last_event` is the last id that it has seen.
pub(super) fn begin(site: &Arc<Site>, last_event: Option<&str>, place: OwnedSemaphorePermit) -> Answer {
    let (sender, body) = Channel::new(1);
    let (site, seen) = (Arc::clone(site), last_event.and_then(number_in));
    tokio::spawn(async move {
        let _ = run(&site, seen, sender).await; // An error means that the client has disconnected.
        drop(place);
    });
    http::stream("text/event-stream", body)
}

async fn run(site: &Site, seen: Option<(u64, u64)>, mut to: Sender<Bytes>) -> Result<(), SendError> {
    to.send_data("retry: 1000\n\n".into()).await?;
    let (mut edition, mut last) = (0, None);
    while !site.latest.is_over() {
        // Event numbers from an earlier run of the server do not apply to this one.
        let after = last.unwrap_or(0);
        let (new, report, events) = site.latest.next(edition, after, Duration::ZERO);
        let Some(report) = report.filter(|_| new != edition) else {
            tokio::time::sleep(LOOK_EVERY).await;
            continue;
        };
        edition = new;
        let boots = report.status.boots;
        if last.is_none() {
            last = Some(seen.filter(|seen| seen.0 == boots).map_or(0, |seen| seen.1));
        }
        let mut text = String::new();
        for event in events.iter().filter(|event| Some(event.number) > last) {
            let data = json::event(event);
            text += &format!("id: {boots}-{}\nevent: happened\ndata: {data}\n\n", event.number);
        }
        last = last.max(events.last().map(|event| event.number));
        text += &format!("event: report\ndata: {}\n\n", json::report(&report, &site.latest, &site.servers));
        to.send_data(text.into()).await?;
    }
    Ok(())
}

/// Parses an event id into the server's boot count and the event's number.
fn number_in(id: &str) -> Option<(u64, u64)> {
    let (boots, number) = id.split_once('-')?;
    Some((boots.parse().ok()?, number.parse().ok()?))
}
