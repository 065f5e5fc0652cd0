use std::sync::{Arc, Barrier, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use ringlab_core::internal::api::{Content, Order, Quorum, Scan};
use ringlab_core::store::model::pair::Key;
use tempfile::TempDir;

use super::*;
use crate::Config;
use crate::cluster::{NoGate, NodeHost};
use crate::driver::Job;

async fn three_nodes() -> (Arc<NodeHost>, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let config = Config {
        data: directory.path().join("data"),
        nodes: Some(3),
        ..Config::default()
    };
    let cluster = NodeHost::start(&config, None, &NoGate).await;
    (cluster.unwrap(), directory)
}

fn get(cluster: &NodeHost) -> Option<Siblings> {
    cluster
        .requests
        .read_directly(Request::get(Key::new(b"key").unwrap()))
}

/// Repeats `attempt` until it succeeds, because a node's timers make it busy now and then.
async fn eventually<T>(attempt: impl Fn() -> Option<T>) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while attempt().is_none() {
        assert!(Instant::now() < deadline, "no read took the direct path");
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

#[tokio::test]
async fn a_reader_does_not_turn_another_away() {
    let (cluster, _directory) = three_nodes().await;
    let nodes = Vec::from_iter(
        cluster
            .nodes
            .state()
            .nodes
            .values()
            .map(|it| it.idle().clone()),
    );
    for node in nodes {
        eventually(|| {
            let _sequencer = cluster.requests.write_order().shared_sequencer();
            node.while_read(|| get(&cluster))
        })
        .await;
    }
    cluster.stop().await;
}

#[tokio::test]
async fn a_node_that_waits_for_a_reader_turns_the_others_away() {
    const THREADS: usize = 32;
    let (cluster, _directory) = three_nodes().await;
    let id = *cluster.nodes.state().nodes.keys().next().unwrap();
    let node = cluster.nodes.state().nodes[&id].idle().clone();
    // A thread's shard of the lock depends on how many others are alive, so these try many shards.
    let admits_others = || {
        let all_alive = Barrier::new(THREADS);
        let enter = || {
            let has_entered = node.while_read(|| Some(())).is_some();
            all_alive.wait();
            has_entered
        };
        thread::scope(|scope| {
            let threads = [(); THREADS].map(|()| scope.spawn(enter));
            threads.map(|thread| thread.join().unwrap()).contains(&true)
        })
    };
    eventually(|| {
        node.while_read(|| {
            cluster
                .nodes
                .send(id, Job::Inspect(Box::new(|_| ())))
                .unwrap();
            let deadline = Instant::now() + Duration::from_secs(60);
            while admits_others() {
                assert!(Instant::now() < deadline, "readers kept entering");
            }
            Some(())
        })
    })
    .await;
    cluster.stop().await;
}

#[tokio::test]
async fn gets_are_direct_only_with_a_thread_for_each_node() {
    let (cluster, _directory) = three_nodes().await;
    cluster.set_caller_threads(3);
    eventually(|| get(&cluster)).await;
    cluster.set_caller_threads(2);
    assert!((0..1000).all(|_| get(&cluster).is_none()));
    cluster.stop().await;
}

#[tokio::test]
async fn only_a_listing_of_keys_with_an_overlapping_quorum_passes_a_busy_node() {
    let (cluster, _directory) = three_nodes().await;
    let list = |content, r| {
        let mut scan = Scan::new(Vec::new(), Quorum::default());
        scan.quorum.r = Some(r);
        (scan.order, scan.content) = (Order::Required, content);
        cluster.scans.list_directly(&scan)
    };
    // A node sorts its keys on its own thread, for the first listing.
    let mut scan = Scan::new(Vec::new(), Quorum::default());
    scan.order = Order::Required;
    cluster.scans.page(&scan).await.unwrap();
    eventually(|| list(Content::Entries, 1)).await;

    let id = *cluster.nodes.state().nodes.keys().next().unwrap();
    let (has_begun, began) = mpsc::channel();
    let (end, has_ended) = mpsc::channel::<()>();
    let occupy = move |_: &_| {
        has_begun.send(()).unwrap();
        has_ended.recv().unwrap_err();
    };
    cluster
        .nodes
        .send(id, Job::Inspect(Box::new(occupy)))
        .unwrap();
    began.recv().unwrap();
    eventually(|| list(Content::Keys, 2)).await;
    for (content, r) in [
        (Content::Keys, 1),
        (Content::Keys, 3),
        (Content::Entries, 2),
    ] {
        assert!(list(content, r).is_none(), "{content:?} with R = {r}");
    }
    drop(end);
    cluster.stop().await;
}
