//! Tests of get, put and delete in a stable cluster.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::NodeId;
use ringlab_core::store::{Event, Outcome, Request};

use crate::harness::{Setup, TestCluster, for_each_seed, key, value};

fn values(cluster: &TestCluster, number: u64) -> Vec<Vec<u8>> {
    match &cluster.outcomes[&number] {
        Outcome::Values(answer) => {
            let values = answer.siblings.values();
            values.map(|value| value.bytes().to_vec()).collect()
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn reads_overwrites_and_deletes_preloaded_key() {
    let mut cluster = TestCluster::new(Setup::new(1, 5));
    let first = cluster.submit(0, Request::get(key(41)));
    cluster.run_until_idle();
    assert_eq!(
        values(&cluster, first),
        [b"42"],
        "a preloaded value is the row's request count"
    );
    let put = cluster.submit(1, Request::put(key(41), value(7)));
    cluster.run_until_idle();
    assert!(matches!(cluster.outcomes[&put], Outcome::Stored(_)));
    let second = cluster.submit(2, Request::get(key(41)));
    cluster.run_until_idle();
    assert_eq!(
        values(&cluster, second),
        [b"7"],
        "a client without a context reads before it writes"
    );
    cluster.submit(2, Request::delete(key(41)));
    cluster.run_until_idle();
    let third = cluster.submit(1, Request::get(key(41)));
    cluster.run_until_idle();
    assert!(values(&cluster, third).is_empty());
    assert_eq!(cluster.checks.violations, []);
}

#[test]
fn concurrent_writes_create_siblings_until_merged() {
    let mut cluster = TestCluster::new(Setup::new(2, 5));
    for client in 0..2 {
        cluster.submit(client, Request::get(key(1)));
    }
    cluster.run_until_idle();
    for client in 0..2 {
        cluster.submit(client, Request::put(key(1), value(client as u64)));
    }
    cluster.run_until_idle();
    let both = cluster.submit(2, Request::get(key(1)));
    cluster.run_until_idle();
    let mut both = values(&cluster, both);
    both.sort();
    assert_eq!(both, [b"0", b"1"]);
    cluster.submit(2, Request::put(key(1), value(9)));
    cluster.run_until_idle();
    let one = cluster.submit(0, Request::get(key(1)));
    cluster.run_until_idle();
    assert_eq!(values(&cluster, one), [b"9"]);
}

#[test]
fn read_emits_events_in_order() {
    let mut cluster = TestCluster::new(Setup::new(3, 5));
    let number = cluster.submit(0, Request::get(key(5)));
    cluster.run_until_idle();
    let is_request_event = |event: &&Event| !matches!(event, Event::State(_));
    let events: Vec<&Event> = cluster
        .events
        .iter()
        .map(|(_, event)| event)
        .filter(is_request_event)
        .collect();
    assert!(matches!(events[0], Event::RequestBegan { request, .. } if request.number == number));
    let Event::Asked {
        replicas,
        needed: 2,
        ..
    } = events[1]
    else {
        panic!("{:?}", events[1]);
    };
    assert_eq!(replicas.len(), 3);
    let names = [
        "Replied",
        "Replied",
        "QuorumReached",
        "Answered",
        "RepliedLate",
        "Finished",
    ];
    let texts: Vec<String> = events[2..]
        .iter()
        .map(|event| format!("{event:?}"))
        .collect();
    for (text, name) in texts.iter().zip(names) {
        assert!(text.starts_with(name), "{text} instead of {name}");
    }
    assert_eq!(texts.len(), names.len());
}

#[test]
#[ignore = "long campaign"]
fn concurrent_clients_lose_no_writes() {
    for_each_seed(20, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 5));
        cluster.run_requests(300);
        cluster.check_final_state();
        assert_eq!(cluster.outcomes.len(), 300);
        cluster
    });
}

#[test]
fn zero_weight_node_only_coordinates() {
    let mut setup = Setup::new(4, 4);
    setup.weights[0] = 0;
    let mut cluster = TestCluster::new(setup);
    cluster.run_requests(200);
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
    assert_eq!(cluster.node(NodeId(0)).load().keys, 0);
    let coordinated = |(node, event): &(NodeId, Event)| {
        *node == NodeId(0) && matches!(event, Event::RequestBegan { .. })
    };
    assert!(cluster.events.iter().any(coordinated));
}
