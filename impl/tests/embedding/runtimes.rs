//! Nodes and clients in a program that runs on tokio.

use std::assert_matches;
use std::net::TcpListener;
use std::thread;

use leasehold::{ErrorKind, Node, NodeConfig, Store, merged};
use tokio::runtime::Builder;

use crate::support::{Cluster, wait_until};

/// Runs `program` as a task, in each kind of runtime.
fn in_both_runtimes<F: Future<Output = ()> + Send + 'static>(program: fn() -> F) {
    for mut builder in [Builder::new_current_thread(), Builder::new_multi_thread()] {
        let runtime = builder.worker_threads(1).enable_all().build().unwrap();
        let running = thread::spawn(move || runtime.block_on(runtime.spawn(program())).unwrap());
        wait_until("the program ends", || running.is_finished());
        running.join().unwrap();
    }
}

#[test]
fn a_node_with_front_ends_starts_stops_and_is_dropped() {
    in_both_runtimes(|| async {
        let ports = "page = \"127.0.0.1:0\"\nredis = \"127.0.0.1:0\"";
        let mut cluster = Cluster::of(1).groups(2).settings(ports).in_process().prepare();
        for end in [Cluster::stop, Cluster::kill] {
            cluster.launch(0);
            cluster.client().store().put("k", "v").await.unwrap();
            end(&mut cluster, 0);
        }
    });
}

#[test]
fn a_port_in_use_is_an_error() {
    in_both_runtimes(|| async {
        let (cluster, taken) = (Cluster::of(1).prepare(), TcpListener::bind("127.0.0.1:0").unwrap());
        let config = NodeConfig { page: taken.local_addr().ok(), ..cluster.config(0) };
        assert_matches!(Node::start(&config, Store::default()), Err(ref error) if error.kind() == ErrorKind::Other && error.to_string().contains("page"));
    });
}

#[test]
fn a_merged_node_and_its_client_work() {
    in_both_runtimes(|| async {
        let cluster = Cluster::of(1).groups(2).settings("page = \"127.0.0.1:0\"").prepare();
        let node = Node::start_merged(&cluster.config(0), Store::default(), |_| {}).unwrap();
        node.propose("one").await.unwrap();
        merged::Client::over(&cluster.client()).unwrap().propose("two").await.unwrap();
    });
}

#[test]
fn a_task_may_block_on_more_answers_than_tokio_gives_it_in_one_turn() {
    in_both_runtimes(|| async {
        let cluster = Cluster::of(1).in_process().start();
        (0..300).for_each(|_| drop(cluster.node(0).read("").wait().unwrap()));
    });
}
