use std::sync::Arc;
use std::time::{Duration, Instant};

use ringlab_core::store::model::pair::Key;
use tempfile::TempDir;

use super::*;
use crate::Config;
use crate::cluster::NoGate;

async fn three_nodes() -> (Arc<Cluster>, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let config = Config {
        data: directory.path().join("data"),
        nodes: Some(3),
        ..Config::default()
    };
    let cluster = Cluster::start(&config, None, &NoGate).await;
    (cluster.unwrap(), directory)
}

fn get(cluster: &Cluster) -> Option<Siblings> {
    cluster.read_directly(Request::get(Key::new(b"key").unwrap()))
}

/// Repeats `attempt` until it succeeds, because a node's timers make it busy now and then.
async fn eventually(attempt: impl Fn() -> Option<Siblings>) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while attempt().is_none() {
        assert!(Instant::now() < deadline, "no get took the direct path");
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

#[tokio::test]
async fn a_reader_does_not_turn_another_away() {
    let (cluster, _directory) = three_nodes().await;
    let nodes = Vec::from_iter(cluster.state().nodes.values().map(|it| it.idle().clone()));
    for node in nodes {
        eventually(|| {
            let _sequencer = cluster.write_order.shared_sequencer();
            node.while_read(|| get(&cluster))
        })
        .await;
    }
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
