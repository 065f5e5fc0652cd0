//! Warms up the browser's optimizing compiler by running a membership change on a small throwaway
//! cluster.
//!
//! Browsers recompile hot WebAssembly code on all available cores, which starves the main thread.
//! That is less disruptive at startup than during the first change the user watches.

use std::sync::Arc;
use std::time::Duration;

use ringlab::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab::ring::Weight;
use ringlab_sim::engine::Engine;
use ringlab_sim::engine::protocol::{ClusterSpec, Command, NewNode, PollRequest};

use super::scope;
use crate::wire::{FromWorker, encode};

/// The numbers of joining nodes and of keys: enough to make the code hot, yet finished within half
/// a second.
const JOINING: usize = 60;
const KEYS: u32 = 1_000;
/// The length of a time slice, which bounds how long a poll waits.
const SLICE_MS: f64 = 12.0;
/// The maximum number of slices, in case the change never finishes.
const SLICES_MAX: u32 = 200;
/// The simulated time to advance per slice.
const STEP: Duration = Duration::from_millis(50);

/// Runs the change and discards the result.
pub(super) async fn run() {
    let Ok(mut engine) = Engine::new(ClusterSpec::fresh(0), Arc::new(keys())) else {
        return;
    };
    let mut commands = vec![Command::Add(vec![new_node(); JOINING])];
    for _ in 0..SLICES_MAX {
        scope::yield_now().await;
        let until_ms = scope::now_ms() + SLICE_MS;
        let request = PollRequest {
            commands: std::mem::take(&mut commands),
            advance: STEP,
            ..PollRequest::default()
        };
        let snapshot = engine.poll(request, || scope::now_ms() < until_ms);
        // Encoding is on the path of every poll, so warm it up too.
        drop(encode(&FromWorker::Snapshot(Box::new(snapshot))));
        if engine.is_settled() {
            return;
        }
    }
}

fn keys() -> Keyspace {
    let mut builder = KeyspaceBuilder::new(u64::from(KEYS));
    for number in 0..KEYS {
        // Cannot fail: short keys with one request each are within every limit.
        let _ = builder.push(&number.to_le_bytes(), 1, None);
    }
    builder.finish()
}

fn new_node() -> NewNode {
    NewNode {
        name: None,
        weight: Weight::ONE,
        zone: None,
    }
}
