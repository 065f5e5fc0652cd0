//! Tests of client message sizes and timeouts.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::sync::Arc;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::{NodeSpec, Ring, Weight, Zone};
use ringlab_core::store::Answer;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::{Siblings, VersionVector};
use ringlab_core::time::Instant;

use super::*;
use crate::world::cluster::InitialState;
use crate::world::settings::SMALL_SETTINGS;

#[test]
fn wire_size_includes_value() {
    let key = Key::new(b"key").unwrap();
    let value = Value::new(&[7; 100_000]).unwrap();
    let context = VersionVector::default();
    let get = Command::Get { key: key.clone() };
    let delete = Command::Delete {
        key: key.clone(),
        context: context.clone(),
    };
    let put = Command::Put {
        key,
        context,
        value: value.clone(),
    };
    assert_eq!(
        [get, delete, put].map(|command| request_bytes(&command)),
        [3, 3, 100_003]
    );
    let answer = Answer {
        siblings: Siblings::preloaded(value),
        replicas: Vec::new(),
        fallbacks: Vec::new(),
    };
    for outcome in [Outcome::Values(answer.clone()), Outcome::Stored(answer)] {
        assert_eq!(reply_bytes(&outcome), 100_000);
    }
    assert_eq!(
        reply_bytes(&Outcome::Refused(ringlab_core::store::Refusal::Overloaded)),
        0
    );
}

#[test]
fn request_times_out_when_coordinator_crashes() {
    let specs = (0..3).map(|id| NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    });
    let origin = InitialState {
        ring: Ring::with_nodes(8, specs).unwrap(),
        settings: SMALL_SETTINGS,
        keyspace: Arc::new(KeyspaceBuilder::new(0).finish()),
        records: Vec::new(),
        coordinators: vec![NodeId(0)],
    };
    let mut cluster = Cluster::running(origin, Instant::ZERO, 1);
    let key = Key::new(b"key").unwrap();
    cluster.submit(0, 1, Request::get(key.clone()));
    cluster.crash(NodeId(0));
    cluster.run(DEFAULT_TIMEOUT - Duration::from_millis(1));
    assert_eq!(cluster.take_replies(), []);
    cluster.run(Duration::from_millis(2));
    let replies = cluster.take_replies();
    assert!(matches!(
        &replies[..],
        [CompletedRequest {
            number: 1,
            outcome: None,
            ..
        }]
    ));
    cluster.recover(NodeId(0)).unwrap();
    cluster.submit(0, 2, Request::get(key));
    cluster.run(DEFAULT_TIMEOUT * 2);
    let replies = cluster.take_replies();
    assert!(matches!(
        &replies[..],
        [CompletedRequest {
            number: 2,
            outcome: Some(Outcome::Values(_)),
            ..
        }]
    ));
}
