//! Tests of syncs that run while the node handles other inputs.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{key, node};
use crate::store::model::pair::Value;
use crate::store::{Effect, Input, Node, Request, RequestId};
use crate::time::Instant;

/// Returns the numbers of the requests that the node answers in response to `input`.
fn answered(node: &mut Node, input: Input) -> Vec<u64> {
    let mut effects = Vec::new();
    node.step(Instant::ZERO, &mut || 0, input, &mut effects);
    let replies = effects.into_iter().filter_map(|effect| match effect {
        Effect::Reply { id, .. } => Some(id.number),
        _ => None,
    });
    replies.collect()
}

fn request(number: u64, request: Request) -> Input {
    let id = RequestId { number, leg: 0 };
    Input::Request { id, request }
}

fn put(number: u64) -> Input {
    request(number, Request::put(key(number), Value::new(b"1").unwrap()))
}

/// Returns a cluster's only node, while it syncs put number 1.
fn syncing_node() -> Node {
    let mut node = node(0, 1);
    for input in [Input::Start, Input::Sync, put(1), Input::StartSync] {
        assert!(answered(&mut node, input).is_empty());
    }
    node
}

#[test]
fn acknowledges_only_writes_made_before_the_sync_started() {
    let mut node = syncing_node();
    assert!(answered(&mut node, put(2)).is_empty());
    assert_eq!(answered(&mut node, Input::FinishSync), [1]);
    assert!(answered(&mut node, Input::FinishSync).is_empty());
    assert!(answered(&mut node, Input::StartSync).is_empty());
    assert_eq!(answered(&mut node, Input::FinishSync), [2]);
}

#[test]
fn reads_wait_only_for_keys_that_are_being_synced() {
    let mut node = syncing_node();
    assert!(answered(&mut node, request(2, Request::get(key(1)))).is_empty());
    assert_eq!(answered(&mut node, request(3, Request::get(key(9)))), [3]);
    assert_eq!(answered(&mut node, Input::FinishSync), [1]);
    assert_eq!(answered(&mut node, Input::StartSync), [2]);
}

#[test]
fn blocking_sync_also_completes_the_background_one() {
    let mut node = syncing_node();
    assert!(answered(&mut node, put(2)).is_empty());
    assert_eq!(answered(&mut node, Input::Sync), [1, 2]);
    assert!(answered(&mut node, put(3)).is_empty());
    assert!(answered(&mut node, Input::FinishSync).is_empty());
}
