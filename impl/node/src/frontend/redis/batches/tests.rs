use std::assert_matches;
use std::thread;

use leasehold_engine::state_machine::StateMachine;
use leasehold_store::kv::{Action, Lifetime, Prepare, Store};
use leasehold_transport::{Network, Udp};
use spec::Slot;
use tokio::runtime;
use tokio::task::yield_now;

use super::*;
use crate::handle::LocalRequest;

/// Batches for two groups, whose stores get `first` before anything else. Requests that `is_lost` picks are never answered.
fn batches(first: Vec<Change>, mut is_lost: impl FnMut(GroupId) -> bool + Send + 'static) -> Arc<Batches> {
    let mut udp = Udp::bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let (handle, mut requests) = Handle::new(0, udp.waker());
    let taken =
        std::iter::from_fn(move || udp.wait(None).ok().map(|()| Vec::from_iter(requests.take()))).flatten();
    thread::spawn(move || {
        let (mut stores, mut slot, mut lost) =
            ([0, 1].map(|group| Store::shard(group, 2)), Slot(1), Vec::new());
        first.iter().for_each(|change| _ = stores[0].change(slot, change));
        for order in taken {
            slot = slot.next();
            match order {
                LocalRequest::Propose(group, ..) | LocalRequest::Read(group, ..) if is_lost(group) => {
                    lost.push(order);
                }
                LocalRequest::Propose(group, update, done) => {
                    _ = done.send(Ok((slot, stores[usize::from(group)].apply(slot, &update.0))));
                }
                LocalRequest::Read(group, query, done) | LocalRequest::ReadStale(group, query, done) => {
                    _ = done.send(Ok(stores[usize::from(group)].query(&query.0)));
                }
                _ => unreachable!("the listener asks nothing else"),
            }
        }
    });
    Batches::new(Router::new(handle, 2), 5 * BYTES_MAX)
}

/// The keys of a group.
fn keys(group: GroupId) -> impl Iterator<Item = Vec<u8>> {
    let router = Router::new((), 2);
    (0..).map(|number: u32| number.to_string().into_bytes()).filter(move |key| router.group_of(key) == group)
}

fn put(key: Vec<u8>, bytes: usize) -> Step {
    Step::new(key, Action::Put { value: vec![0; bytes], lifetime: Lifetime::Endless })
}

fn set(group: GroupId, bytes: usize) -> Request {
    Request::Update(Change::steps(vec![put(keys(group).next().unwrap(), bytes)]))
}

/// Sends a request in the background.
fn ask(
    batches: &Arc<Batches>,
    request: Request,
    on_conflict: OnConflict,
) -> impl Future<Output = Answer> + use<> {
    let batches = Arc::clone(batches);
    let groups = steps_of(&request).iter().map(|step| batches.store.group_of(&step.key)).collect();
    let asked = tokio::spawn(async move { batches.ask(request, groups, on_conflict).await });
    async { timeout(15 * ANSWER_TIMEOUT, asked).await.expect("an answer").unwrap() }
}

fn run<T>(test: impl Future<Output = T>) -> T {
    runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(test)
}

/// Sends requests at once, and tells which of them succeed.
fn succeed(batches: &Arc<Batches>, requests: Vec<Request>) -> Vec<bool> {
    run(async {
        let mut results = Vec::new();
        for asked in requests.into_iter().map(|it| ask(batches, it, OnConflict::Wait)).collect::<Vec<_>>() {
            results.push(matches!(asked.await, Ok(Reply::Outcomes(_))));
        }
        results
    })
}

#[test]
fn a_request_that_is_too_long_fails_alone() {
    let requests = vec![set(0, 1), set(0, 2 << 20), set(0, 1)];
    assert_eq!(succeed(&batches(Vec::new(), |_| false), requests), [true, false, true]);
}

#[test]
fn requests_that_fill_a_batch_each_are_all_answered() {
    assert_eq!(succeed(&batches(Vec::new(), |_| false), vec![set(0, 70_000); 3]), [true; 3]);
}

#[test]
fn full_batches_fill_the_window_and_others_wait() {
    for (requests, bytes, expected) in [(90, 10_000, 6), (20, 10_000, 4), (600, 1, 4), (90, 1, UNDER_WAY_MAX)]
    {
        let waker = Udp::bind("127.0.0.1:0".parse().unwrap()).unwrap().waker();
        let (handle, mut taken) = Handle::new(0, waker);
        let batches = Batches::new(Router::new(handle, 2), 5 * BYTES_MAX);
        run(async {
            for _ in 0..requests {
                drop(ask(&batches, set(0, bytes), OnConflict::Wait));
                yield_now().await;
            }
        });
        assert_eq!(taken.take().len(), expected, "{requests} of {bytes} bytes");
    }
}

#[test]
fn queries_without_an_answer_make_room_for_others() {
    let query = Request::Query(Query::Read(vec![Step::new(vec![b'k'; BYTES_MAX], Action::Get)]));
    let mut asked = 0..;
    let batches = batches(Vec::new(), move |_| asked.next() < Some(UNDER_WAY_MAX));
    assert_eq!(succeed(&batches, vec![query; UNDER_WAY_MAX + 1]).last(), Some(&true));
}

#[test]
fn a_group_that_never_answers_holds_up_no_other() {
    let batches = batches(Vec::new(), |group| group == 1);
    run(async {
        let across = Request::Update(Change::steps([0, 1].map(|it| put(keys(it).nth(1).unwrap(), 1)).into()));
        for request in [set(1, 1), across].iter().cycle().take(10) {
            drop(ask(&batches, request.clone(), OnConflict::Wait));
            yield_now().await;
            assert_matches!(ask(&batches, set(0, 1), OnConflict::Wait).await, Ok(Reply::Outcomes(_)));
        }
    });
}

#[test]
fn a_key_that_stays_locked_holds_up_no_other_request_of_its_batch() {
    let [locked, free] = [1, 2].map(|nth| keys(0).nth(nth).unwrap());
    // Its coordinator never answers, so nobody can end the transaction.
    let id = Some(spec::shard::TransactionId { coordinator: 1, slot: Slot(1) });
    let prepare = Change::Prepare(Prepare { id, steps: vec![put(locked.clone(), 1)], ..Prepare::default() });
    let batches = batches(vec![prepare], |group| group == 1);
    let write = |key: &Vec<u8>| Request::Update(Change::steps(vec![put(key.clone(), 1)]));
    run(async {
        for _ in 0..=UNDER_WAY_MAX {
            drop(ask(&batches, write(&locked), OnConflict::Wait));
            let split = ask(&batches, write(&locked), OnConflict::Split);
            assert_matches!(ask(&batches, write(&free), OnConflict::Wait).await, Ok(Reply::Outcomes(_)));
            assert_eq!(split.await, Ok(Reply::TooMuch));
        }
    });
}

#[test]
fn a_batch_whose_keys_have_moved_to_a_silent_group_leaves_its_lane() {
    let moved = keys(0).nth(1).unwrap();
    let moves = vec![(leasehold_store::kv::partition_of(&moved, 2), spec::shard::Move { from: 0, to: 1 })];
    let id = spec::shard::TransactionId { coordinator: 0, slot: Slot(1) };
    let end = Change::End { id, commit: true, since: id.slot };
    let batches =
        batches(vec![Change::Prepare(Prepare { moves, ..Prepare::default() }), end], |group| group == 1);
    let write = Request::Update(Change::steps(vec![put(moved, 1)]));
    run(async {
        drop(ask(&batches, write.clone(), OnConflict::Wait));
        let (joined, healthy) =
            (ask(&batches, write, OnConflict::Stay), ask(&batches, set(0, 1), OnConflict::Wait));
        assert_matches!(healthy.await, Ok(Reply::Outcomes(_)), "it has waited for another group");
        assert_eq!(joined.await, Ok(Reply::TooMuch));
    });
}
