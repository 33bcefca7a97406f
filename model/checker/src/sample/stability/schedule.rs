//! How a run begins, and what clients and faults then do.

use spec::{Command, Input, LocalTime, ServerId};

use crate::sample::cluster::Cluster;
use crate::sample::event::Event;
use crate::support::shorten::Choices;

/// Gives the leader its first lease at time 0, while only the timely servers are connected. The theorem says nothing of elections.
///
/// Another server may have led before, and still have proposals and requests for the lease under way.
pub(super) fn elect(cluster: &mut Cluster<'_>) -> Result<(), String> {
    let (setting, others) = (cluster.setting, others(cluster));
    let former = others.first().copied().filter(|_| cluster.random.one_in(2));
    former.into_iter().try_for_each(|former| settle(cluster, former, Event::Input(Input::Campaign)))?;
    for (server, outwards) in others.iter().flat_map(|&it| [(it, false), (it, true)]) {
        let until = cluster.now + 1 + cluster.random.time_up_to(setting.config.lease_term.0);
        settle(cluster, server, Event::Cut { outwards, until })?;
    }
    former.into_iter().try_for_each(|former| settle(cluster, former, submit(0)))?;
    cluster.pause(-cluster.now);
    settle(cluster, setting.leader(), Event::Input(Input::Campaign))?;
    cluster.is_instant = false;
    match cluster.leader().holds_lease(LocalTime(0)) {
        true => Ok(()),
        false => Err("the first leader gets no lease, although a quorum answers it at once".into()),
    }
}

/// Lets an event happen, and all that follows at once.
fn settle(cluster: &mut Cluster<'_>, server: ServerId, event: Event) -> Result<(), String> {
    cluster.schedule(cluster.now, server, event);
    while cluster.next_time()? == Some(cluster.now) {
        cluster.step();
    }
    Ok(())
}

/// The servers that are not timely.
fn others(cluster: &Cluster<'_>) -> Vec<ServerId> {
    cluster.setting.servers().filter(|&it| !cluster.setting.timely.contains(it)).collect()
}

fn submit(nonce: u64) -> Event {
    Event::Input(Input::Submit(Command::Open { nonce }))
}

#[derive(Clone, Copy)]
enum Kind {
    Submit,
    Read,
    Doubt,
    Campaign,
    Compact,
    Restart,
    Wipe,
    Leap,
    Cut,
}

/// Schedules the requests and faults up to time `end`.
pub(super) fn plan(cluster: &mut Cluster<'_>, end: i64, choices: &mut Choices) {
    let (setting, others) = (cluster.setting, others(cluster));
    let (leader, all) = (vec![setting.leader()], setting.servers().collect::<Vec<_>>());
    let followers = setting.servers().filter(|&it| it != setting.leader()).collect::<Vec<_>>();
    // Each kind of event, where it happens, and the counts from which a run takes one.
    let kinds = [
        (Kind::Submit, &leader, [0, 6, 16]),
        (Kind::Submit, &followers, [0, 0, 4]),
        (Kind::Read, &leader, [0, 8, 30]),
        (Kind::Doubt, &leader, [0, 2, 16]),
        (Kind::Campaign, &followers, [0, 2, 8]),
        (Kind::Compact, &all, [0, 0, 8]),
        (Kind::Campaign, &others, [4, 30, 100]),
        (Kind::Leap, &others, [0, 30, 100]),
        (Kind::Restart, &others, [0, 2, 8]),
        (Kind::Wipe, &others, [0, 0, 1]),
        (Kind::Cut, &others, [0, 1, 4]),
    ];
    let (term, mut number) = (setting.config.lease_term.0, 0);
    for (kind, places, counts) in kinds.into_iter().filter(|(_, places, _)| !places.is_empty()) {
        // Some come in one burst.
        let span = cluster.random.pick(&[end, end, term / 2]);
        let from = cluster.random.time_up_to(end - span);
        for _ in 0..cluster.random.pick(&counts) {
            let random = &mut cluster.random;
            let (at, server) = (from + random.time_up_to(span), random.pick(places));
            number += 1;
            let event = match kind {
                Kind::Submit => submit(number),
                Kind::Read => Event::Input(Input::Read(number)),
                Kind::Doubt => {
                    let has_any = random.one_in(2);
                    Event::Input(Input::Doubt(
                        followers.iter().copied().filter(|_| has_any && random.one_in(2)).collect(),
                    ))
                }
                Kind::Campaign => Event::Input(Input::Campaign),
                Kind::Compact => Event::Compact,
                Kind::Restart => Event::Restart,
                Kind::Wipe => Event::Wipe,
                Kind::Leap => Event::Leap,
                Kind::Cut => {
                    Event::Cut { outwards: random.one_in(2), until: at + random.time_up_to(2 * term) }
                }
            };
            if choices.take(number.cast_signed()) {
                cluster.schedule(at, server, event);
            }
        }
    }
}
