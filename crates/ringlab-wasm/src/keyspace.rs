//! Bindings for key sets and their load.
//!
//! A load crosses to JavaScript as three consecutive numbers: keys, requests and bytes. They are
//! exact up to 2^53.

use std::sync::Arc;

use ringlab_core::internal::keyspace::moved_by_modulo;
use ringlab_core::keyspace::{self, Census, Load};
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, TokenRange};
use wasm_bindgen::prelude::*;

use crate::errors::key_error;
use crate::movement::Movement;
use crate::packed;
use crate::ring::HashRing;

/// An immutable set of keys, sorted by token.
#[wasm_bindgen]
#[derive(Clone, Debug)]
pub struct Keyspace {
    pub(crate) keys: Arc<keyspace::Keyspace>,
}

/// Builds a [`Keyspace`] from batches of keys.
#[wasm_bindgen(js_name = KeyspaceBuilder)]
pub struct Builder(keyspace::KeyspaceBuilder);

#[wasm_bindgen(js_class = KeyspaceBuilder)]
impl Builder {
    /// Creates an empty builder.
    #[must_use]
    #[wasm_bindgen(constructor)]
    #[expect(
        clippy::new_without_default,
        reason = "JavaScript cannot call `Default`"
    )]
    pub fn new() -> Self {
        Self(keyspace::KeyspaceBuilder::new(u64::MAX))
    }

    /// Adds a batch of concatenated keys, where `ends` holds each key's end offset.
    ///
    /// `requests` and `bytes` hold one integer per key. Missing entries default to one request and
    /// to the size of the key and its value.
    ///
    /// # Errors
    ///
    /// Fails like [`keyspace::KeyspaceBuilder::push`]. Keys before the failing one remain added.
    pub fn push(
        &mut self,
        keys: &[u8],
        ends: &[u32],
        requests: &[f64],
        bytes: &[f64],
    ) -> Result<(), JsValue> {
        for (row, key) in packed::keys(keys, ends).enumerate() {
            let requests = requests.get(row).map_or(1, |&amount| amount as u64);
            let bytes = bytes.get(row).map(|&amount| amount as u64);
            self.0.push(key, requests, bytes).map_err(key_error)?;
        }
        Ok(())
    }

    /// Builds the keyspace.
    #[must_use]
    pub fn finish(self) -> Keyspace {
        Keyspace {
            keys: Arc::new(self.0.finish()),
        }
    }
}

#[wasm_bindgen]
impl Keyspace {
    /// Returns the total load.
    #[must_use]
    pub fn total(&self) -> Vec<f64> {
        flatten(self.keys.total())
    }

    /// Returns the load in the token range `(after, to]`.
    #[must_use]
    pub fn load(&self, after: u64, to: u64) -> Vec<f64> {
        flatten(self.keys.load(range(after, to)))
    }

    /// Returns the ID and load of each node that is the primary of any key.
    #[must_use]
    pub fn counts(&self, ring: &HashRing) -> Vec<f64> {
        let mut rows = Vec::new();
        for (NodeId(node), load) in Census::count(&ring.ring, &self.keys).iter() {
            rows.push(node.into());
            push(&mut rows, load);
        }
        rows
    }

    /// Returns the imbalance of keys, or of requests, across nodes: the maximum, the standard
    /// deviation and the 99th percentile, each divided by the mean.
    #[must_use]
    pub fn unevenness(&self, ring: &HashRing, requests: bool) -> Vec<f64> {
        let amount = |load: Load| if requests { load.requests } else { load.keys };
        let imbalance = Census::count(&ring.ring, &self.keys).imbalance(ring.ring.nodes(), amount);
        vec![
            imbalance.max_over_mean,
            imbalance.coefficient_of_variation,
            imbalance.p99_over_mean,
        ]
    }

    /// Returns four loads: keys that change primary, the rerouted and the copied part of those, and
    /// lost keys.
    #[must_use]
    pub fn moved(&self, movement: &Movement) -> Vec<f64> {
        let movement = &movement.0;
        let mut moved = Load::default();
        for row in movement.primaries() {
            moved += self.keys.load(row.range);
        }
        let mut rows = Vec::new();
        push(&mut rows, moved);
        push(&mut rows, self.sum(movement.rerouted()));
        push(&mut rows, self.sum(movement.to_copy()));
        push(&mut rows, self.sum(movement.lost()));
        rows
    }

    /// Returns the source, target and load of each of the movement's copies, in order.
    #[must_use]
    pub fn transfers(&self, movement: &Movement) -> Vec<f64> {
        let mut rows = Vec::new();
        for copy in movement.0.copies() {
            rows.extend_from_slice(&[copy.from.0.into(), copy.to.0.into()]);
            push(&mut rows, self.keys.load(copy.range));
        }
        rows
    }

    /// Returns the load that `hash mod n` would move when the node count changes.
    #[must_use]
    #[wasm_bindgen(js_name = movedByModulo)]
    pub fn moved_by_modulo(&self, before: u32, after: u32) -> Vec<f64> {
        let rows = 0..self.keys.len();
        flatten(moved_by_modulo(&self.keys, rows, before, after))
    }

    /// Returns up to `limit` rows with the most requests, hottest first.
    #[must_use]
    pub fn hottest(&self, limit: usize) -> Vec<u32> {
        let everywhere = TokenRange::whole(Token(u64::MAX));
        self.keys.hottest([everywhere], limit)
    }

    /// Returns the key in `row`.
    #[must_use]
    pub fn key(&self, row: u32) -> Vec<u8> {
        self.keys.key(row).to_vec()
    }

    /// Returns the row of `key`, or -1 if it is absent.
    #[must_use]
    pub fn find(&self, key: &[u8]) -> f64 {
        self.keys.find(key).map_or(-1.0, f64::from)
    }

    /// Returns the load of `row`.
    #[must_use]
    #[wasm_bindgen(js_name = loadOf)]
    pub fn load_of(&self, row: u32) -> Vec<f64> {
        flatten(self.keys.load_of(row))
    }
}

impl Keyspace {
    fn sum(&self, ranges: &[TokenRange]) -> Load {
        let mut sum = Load::default();
        for &range in ranges {
            sum += self.keys.load(range);
        }
        sum
    }
}

fn range(after: u64, to: u64) -> TokenRange {
    TokenRange {
        after: Token(after),
        to: Token(to),
    }
}

fn flatten(load: Load) -> Vec<f64> {
    let mut row = Vec::new();
    push(&mut row, load);
    row
}

fn push(rows: &mut Vec<f64>, load: Load) {
    rows.extend_from_slice(&[load.keys as f64, load.requests as f64, load.bytes as f64]);
}
