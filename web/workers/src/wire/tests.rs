//! Tests of message encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_sim::internal::engine::protocol::Command;

use super::*;

#[test]
fn poll_round_trips() {
    let request = Box::new(Poll::new(
        vec![Command::Undo.into()],
        std::time::Duration::ZERO,
    ));
    let Some(ToWorker::Poll(7, decoded)) = decode(&encode(&ToWorker::Poll(7, request.clone())))
    else {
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
fn a_reply_starts_with_its_tag() {
    assert_eq!(
        encode(&FromWorker::Reply(Envelope::new("plan", &())))[0],
        REPLY_TAG
    );
}
