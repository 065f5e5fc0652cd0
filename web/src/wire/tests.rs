//! Tests of message encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_sim::engine::protocol::Command;

use std::rc::Rc;

use super::*;

#[test]
fn poll_round_trips() {
    let request = PollRequest {
        number: 7,
        commands: vec![Command::Settle, Command::Undo],
        ..PollRequest::default()
    };
    let Some(ToWorker::Poll(decoded)) = decode(&encode(&ToWorker::Poll(request.clone()))) else {
        panic!("failed to decode the poll");
    };
    assert_eq!(decoded, request);
}

#[test]
fn rejects_truncated_message() {
    let report = LoadOutcome::Failed {
        label: "keys.csv".into(),
        reason: "it is empty".into(),
    };
    let bytes = encode(&FromWorker::Loaded(report));
    assert!(decode::<FromWorker>(&bytes).is_some());
    assert!(decode::<FromWorker>(&bytes[..bytes.len() - 1]).is_none());
}

#[test]
fn comparison_round_trips() {
    let moved = Moved {
        keys: 3,
        needless: 1,
    };
    let comparison_status = ComparisonStatus::Finished(Rc::new(Comparison {
        cluster: 1,
        nodes: vec![NodeCounts {
            name: "amber".parse().expect("a short name"),
            weight: 2,
            in_system: 3,
            on_ring: 4,
        }],
        keys: 3,
        unassigned: 1,
        removal: Some(Removal {
            leaving: 0,
            in_system: Some(moved),
            on_ring: moved,
        }),
    }));
    let bytes = encode(&FromWorker::ComparisonStatus(comparison_status.clone()));
    let Some(FromWorker::ComparisonStatus(decoded)) = decode(&bytes) else {
        panic!("failed to decode the comparison");
    };
    assert_eq!(decoded, comparison_status);
}
