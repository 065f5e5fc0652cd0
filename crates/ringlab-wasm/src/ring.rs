//! Bindings for the hash ring. Nodes are numeric IDs, which the npm package maps to names.

use std::borrow::Cow;

use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, NodeSpec, Replication, Ring, RingError, Spread, TokenRange};
use wasm_bindgen::prelude::*;

use crate::errors::ring_error;
use crate::movement::Movement;
use crate::{packed, scratch};

/// The result of a lookup on a ring without storage nodes.
const NO_NODE: i32 = -1;

/// A hash ring whose nodes are numbered from 0 in insertion order.
#[wasm_bindgen]
#[derive(Clone, Debug)]
pub struct HashRing {
    pub(crate) ring: Ring,
    next_id: u32,
}

#[wasm_bindgen]
impl HashRing {
    /// Creates a ring from parallel lists of names, weights and zones.
    ///
    /// # Errors
    ///
    /// Fails if a name, weight or zone is invalid, or if [`Ring::with_nodes`] fails.
    #[wasm_bindgen(constructor)]
    pub fn new(
        virtual_nodes: u32,
        names: Vec<String>,
        weights: Vec<String>,
        zones: Vec<String>,
    ) -> Result<Self, JsValue> {
        let columns = names.iter().zip(&weights).zip(&zones);
        let specs: Result<Vec<_>, _> = (0..)
            .zip(columns)
            .map(|(id, ((name, weight), zone))| spec(id, name, weight, zone))
            .collect();
        let ring = specs.and_then(|specs| Ring::with_nodes(virtual_nodes, specs));
        Ok(Self {
            ring: ring.map_err(|error| ring_error(&error))?,
            next_id: names.len() as u32,
        })
    }

    /// Adds a node and returns its ID.
    ///
    /// # Errors
    ///
    /// Fails if the name, weight or zone is invalid, or if [`Ring::add`] fails.
    pub fn add(&mut self, name: &str, weight: &str, zone: &str) -> Result<u32, JsValue> {
        let id = self.next_id;
        let added = spec(id, name, weight, zone).and_then(|spec| self.ring.add(spec));
        added.map_err(|error| ring_error(&error))?;
        self.next_id += 1;
        Ok(id)
    }

    /// Removes a node.
    ///
    /// # Errors
    ///
    /// Fails like [`Ring::remove`].
    pub fn remove(&mut self, node: u32) -> Result<(), JsValue> {
        let removed = self.ring.remove(NodeId(node));
        removed.map(drop).map_err(|error| ring_error(&error))
    }

    /// Changes a node's weight.
    ///
    /// # Errors
    ///
    /// Fails if the weight is invalid or [`Ring::reweight`] fails.
    pub fn reweight(&mut self, node: u32, weight: &str) -> Result<(), JsValue> {
        let weight = weight.parse();
        let changed = weight.and_then(|weight| self.ring.reweight(NodeId(node), weight));
        changed.map_err(|error| ring_error(&error))
    }

    /// Moves a node to another zone.
    ///
    /// # Errors
    ///
    /// Fails if the zone is invalid or [`Ring::rezone`] fails.
    pub fn rezone(&mut self, node: u32, zone: &str) -> Result<(), JsValue> {
        let zone = zone.parse();
        let changed = zone.and_then(|zone| self.ring.rezone(NodeId(node), zone));
        changed.map_err(|error| ring_error(&error))
    }

    /// Returns an independent copy of the ring.
    #[must_use]
    pub fn copy(&self) -> Self {
        self.clone()
    }

    /// Returns the primary of the `len`-byte key in the scratch buffer, or -1 if there is none.
    #[must_use]
    #[wasm_bindgen(js_name = primaryAt)]
    pub fn primary_at(&self, len: usize) -> i32 {
        self.primary(scratch::token(len))
    }

    /// Returns the primary of `token`, or -1 if there is none.
    #[must_use]
    #[wasm_bindgen(js_name = primaryOf)]
    pub fn primary_of(&self, token: u64) -> i32 {
        self.primary(Token(token))
    }

    /// Returns the primaries of concatenated keys, where `ends` holds each key's end offset.
    #[must_use]
    #[wasm_bindgen(js_name = primaryMany)]
    pub fn primary_many(&self, keys: &[u8], ends: &[u32]) -> Vec<i32> {
        let keys = packed::keys(keys, ends);
        let tokens: Vec<Token> = keys.map(ringlab_core::ring::hash::token).collect();
        let mut owners = vec![NodeId::default(); tokens.len()];
        let found = self.ring.primaries(&tokens, &mut owners);
        let number = |&NodeId(id): &NodeId| id.cast_signed();
        let mut primaries: Vec<i32> = owners[..found].iter().map(number).collect();
        primaries.resize(tokens.len(), NO_NODE);
        primaries
    }

    /// Overwrites the key in the scratch buffer with its preference list. Returns the list's
    /// length.
    #[must_use]
    #[wasm_bindgen(js_name = preferenceListAt)]
    pub fn preference_list_at(&self, len: usize, n: u32, zones: bool) -> usize {
        self.preference_list(scratch::token(len), n, zones)
    }

    /// Writes the preference list of `token` to the scratch buffer. Returns the list's length.
    #[must_use]
    #[wasm_bindgen(js_name = preferenceListOf)]
    pub fn preference_list_of(&self, token: u64, n: u32, zones: bool) -> usize {
        self.preference_list(Token(token), n, zones)
    }

    /// Returns the first `count` storage nodes clockwise from `token`, or all if there are fewer.
    #[must_use]
    pub fn walk(&self, token: u64, count: usize) -> Vec<u32> {
        self.ring
            .walk(Token(token))
            .take(count)
            .map(|NodeId(id)| id)
            .collect()
    }

    /// Returns a node's weight in thousandths.
    #[must_use]
    pub fn weight(&self, node: u32) -> u32 {
        let spec = self.ring.node(NodeId(node));
        spec.map_or(0, |spec| spec.weight.thousandths())
    }

    /// Returns a node's zone.
    #[must_use]
    pub fn zone(&self, node: u32) -> String {
        let spec = self.ring.node(NodeId(node));
        spec.map_or_else(String::new, |spec| spec.zone.as_str().to_owned())
    }

    /// Returns a node's virtual node count.
    #[must_use]
    #[wasm_bindgen(js_name = virtualNodesOf)]
    pub fn virtual_nodes_of(&self, node: u32) -> u32 {
        self.ring.virtual_nodes_of(NodeId(node))
    }

    /// Returns the fraction of the ring that a node owns.
    #[must_use]
    pub fn share(&self, node: u32) -> f64 {
        TokenRange::share_of(self.ring.width_of(NodeId(node)))
    }

    /// Returns all ranges clockwise, as flattened `[after, to, owner]` rows.
    #[must_use]
    pub fn ranges(&self) -> Vec<u64> {
        let mut rows = Vec::new();
        for (range, NodeId(node)) in self.ring.ranges() {
            rows.extend_from_slice(&[range.after.0, range.to.0, node.into()]);
        }
        rows
    }

    /// Computes the data movement from this ring to `after`, with `n` replicas per key.
    ///
    /// `ids` maps the nodes of `after`, in order, to this ring's IDs. Leave it empty if both rings
    /// use the same IDs.
    ///
    /// # Errors
    ///
    /// Fails if `ids` contains a duplicate.
    #[wasm_bindgen(js_name = movementTo)]
    pub fn movement_to(
        &self,
        after: &Self,
        ids: &[u32],
        n: u32,
        zones: bool,
        dead: &[u32],
    ) -> Result<Movement, JsValue> {
        let after = after.with_ids(ids)?;
        Ok(Movement::between(
            &self.ring,
            &after,
            replication(n, zones),
            dead,
        ))
    }
}

impl HashRing {
    #[inline]
    fn primary(&self, token: Token) -> i32 {
        let primary = self.ring.primary(token);
        primary.map_or(NO_NODE, |NodeId(id)| id.cast_signed())
    }

    fn preference_list(&self, token: Token, n: u32, zones: bool) -> usize {
        scratch::put(&self.ring.preference_list(token, replication(n, zones)))
    }

    /// Returns the ring with `ids` assigned to its nodes in order, or unchanged if `ids` is empty.
    fn with_ids(&self, ids: &[u32]) -> Result<Cow<'_, Ring>, JsValue> {
        if ids.is_empty() {
            return Ok(Cow::Borrowed(&self.ring));
        }
        let mut specs = Vec::new();
        for (spec, &number) in self.ring.nodes().zip(ids) {
            let id = NodeId(number);
            specs.push(NodeSpec { id, ..spec.clone() });
        }
        let ring = Ring::with_nodes(self.ring.virtual_nodes(), specs);
        ring.map(Cow::Owned).map_err(|error| ring_error(&error))
    }
}

fn spec(id: u32, name: &str, weight: &str, zone: &str) -> Result<NodeSpec, RingError> {
    Ok(NodeSpec {
        id: NodeId(id),
        name: name.parse()?,
        weight: weight.parse()?,
        zone: zone.parse()?,
    })
}

fn replication(n: u32, zones: bool) -> Replication {
    let spread = if zones { Spread::Zones } else { Spread::Any };
    Replication { n, spread }
}
