//! Tests of syncs that run while the node handles other inputs.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use super::{from, handle, key, key_of, node, replicate};
use crate::ring::NodeId;
use crate::store::model::pair::Value;
use crate::store::protocol::{Message, TimerId};
use crate::store::replica::journal::Journal;
use crate::store::storage::disk::Disk;
use crate::store::{Effect, Input, Node, Request, RequestId, Timer};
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

/// Returns one of five nodes, whose witnesses have answered.
fn member() -> Node {
    let mut node = node(0, 5);
    handle(&mut node, Input::Start);
    handle(&mut node, Input::Sync);
    node
}

/// Describes the syncs that `input` starts, and the acknowledgements and checkpoints that node 1 gets.
fn effects_at(seconds: u64, node: &mut Node, input: Input) -> Vec<String> {
    let (now, mut effects) = (Instant::ZERO + Duration::from_secs(seconds), Vec::new());
    node.step(now, &mut || 0, input, &mut effects);
    let described = effects.into_iter().filter_map(|effect| match effect {
        Effect::SyncStarted => Some("sync".to_owned()),
        Effect::Send {
            to: NodeId(1),
            message,
        } => match message.0 {
            Message::Replicated { .. } => Some("ack".to_owned()),
            Message::Checkpoint { latest, .. } => Some(format!("checkpoint {}", latest?.number)),
            _ => None,
        },
        _ => None,
    });
    described.collect()
}

fn write_and_take_checkpoint(seconds: u64, node: &mut Node) {
    let write = from(1, replicate(key_of(0, 5, true), 1));
    for input in [write, Input::Timer(Timer(TimerId::Checkpoint))] {
        assert!(effects_at(seconds, node, input).is_empty());
    }
}

fn checkpoint_on(disk: &impl Disk) -> Option<u64> {
    let (_, state) = Journal::read(disk).unwrap()?;
    Some(state.checkpoints.own.latest()?.number)
}

#[test]
fn a_checkpoint_is_synced_in_the_background_after_its_records() {
    let node = &mut member();
    write_and_take_checkpoint(0, node);
    assert_eq!(effects_at(0, node, Input::StartSync), ["sync"]);
    assert_eq!(checkpoint_on(node.storage().engine().disk()), None);
    write_and_take_checkpoint(1, node);
    assert_eq!(effects_at(1, node, Input::FinishSync), ["sync", "ack"]);
    assert_eq!(effects_at(1, node, Input::FinishSync), ["checkpoint 1"]);
    assert_eq!(checkpoint_on(node.storage().engine().disk()), Some(1));
    assert_eq!(effects_at(1, node, Input::Sync), ["ack", "checkpoint 2"]);
}

#[test]
fn a_hint_is_acknowledged_only_once_the_journal_is_synced() {
    let node = &mut member();
    let mut hint = replicate(key_of(0, 5, false), 1);
    if let Message::Replicate { intended, .. } = &mut hint {
        *intended = Some(NodeId(2));
    }
    for write in [hint, replicate(key_of(0, 5, true), 1)] {
        handle(node, from(1, write));
    }
    assert_eq!(effects_at(0, node, Input::StartSync), ["sync"]);
    assert_eq!(effects_at(0, node, Input::FinishSync), ["sync"]);
    assert_eq!(effects_at(0, node, Input::FinishSync), ["ack", "ack"]);
}
