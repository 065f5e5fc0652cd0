//! Bindings for placement algorithms. Nodes are indices, which the npm package maps to names.

use std::fmt;
use std::ops::{Deref, DerefMut};

use ringlab_plan::placement::registry::{self, Descriptor};
use ringlab_plan::placement::{
    Placement as CorePlacement, PlacementError, System, TableSize, WeightedNode,
};
use wasm_bindgen::prelude::*;

use crate::errors::placement_error;
use crate::{packed, scratch};

/// The result of a lookup for a key without an owner.
const NO_NODE: i32 = -1;

/// Returns the names of all algorithms.
#[must_use]
#[wasm_bindgen(js_name = placementNames)]
pub fn names() -> Vec<String> {
    let names = registry::all().map(|algorithm| algorithm.name().to_owned());
    names.collect()
}

/// A set of nodes and the algorithm that assigns keys to them.
#[wasm_bindgen]
#[derive(Clone)]
pub struct Placement {
    pub(crate) algorithm: &'static str,
    pub(crate) inner: Inner,
}

#[derive(Clone)]
pub(crate) enum Inner {
    Algorithm(Box<dyn CorePlacement>),
    #[cfg(feature = "import")]
    Imported(Box<ringlab_plan::placement::Topology>),
}

impl Deref for Inner {
    type Target = dyn CorePlacement;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::Algorithm(placement) => &**placement,
            #[cfg(feature = "import")]
            Self::Imported(topology) => &**topology,
        }
    }
}

impl DerefMut for Inner {
    fn deref_mut(&mut self) -> &mut Self::Target {
        match self {
            Self::Algorithm(placement) => &mut **placement,
            #[cfg(feature = "import")]
            Self::Imported(topology) => &mut **topology,
        }
    }
}

impl fmt::Debug for Placement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("Placement");
        debug.field("algorithm", &self.algorithm);
        debug.field("nodes", &self.inner.nodes());
        debug.finish()
    }
}

#[wasm_bindgen]
impl Placement {
    /// Creates a placement from parallel lists of names, weights and IDs, where ID 0 means unset.
    ///
    /// `factor` is the load bound in thousandths of the mean, or 0 for the default. `size` is
    /// Envoy's minimum ring size or table size.
    ///
    /// # Errors
    ///
    /// Fails if the algorithm is unknown, a name is invalid, or [`Descriptor::place`] fails.
    #[wasm_bindgen(constructor)]
    pub fn new(
        algorithm: &str,
        names: Vec<String>,
        weights: &[u32],
        ids: &[u32],
        factor: u32,
        size: Option<u32>,
    ) -> Result<Self, JsValue> {
        let build = || {
            let algorithm = configured(algorithm.parse()?, factor, size)?;
            let columns = names.iter().zip(weights).zip(ids);
            let nodes = columns.map(|((name, &weight), &id)| node(name, weight, id));
            let inner = algorithm.place(nodes.collect::<Result<_, _>>()?)?;
            Ok((algorithm.name(), Inner::Algorithm(inner)))
        };
        let (algorithm, inner) = build().map_err(|error| placement_error(&error))?;
        Ok(Self { algorithm, inner })
    }

    /// Appends a node. An `id` of 0 means unset.
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or [`CorePlacement::add`] fails.
    pub fn add(&mut self, name: &str, weight: u32, id: u32) -> Result<(), JsValue> {
        let added = node(name, weight, id).and_then(|node| self.inner.add(node));
        added.map_err(|error| placement_error(&error))
    }

    /// Removes a node.
    ///
    /// # Errors
    ///
    /// Fails like [`CorePlacement::remove`].
    pub fn remove(&mut self, name: &str) -> Result<(), JsValue> {
        let removed = self.inner.remove(name);
        removed.map_err(|error| placement_error(&error))
    }

    /// Changes a node's weight.
    ///
    /// # Errors
    ///
    /// Fails like [`CorePlacement::reweight`].
    pub fn reweight(&mut self, name: &str, weight: u32) -> Result<(), JsValue> {
        let changed = self.inner.reweight(name, weight);
        changed.map_err(|error| placement_error(&error))
    }

    /// Assigns a key and returns its node, or -1 if no node can take it.
    pub fn assign(&mut self, key: &[u8]) -> i32 {
        self.inner.assign(key).map_or(NO_NODE, |index| index as i32)
    }

    /// Releases one assignment from the named node.
    pub fn release(&mut self, name: &str) {
        self.inner.release(name);
    }

    /// Returns the owner of the `len`-byte key in the scratch buffer, or -1 if there is none.
    #[must_use]
    #[wasm_bindgen(js_name = primaryAt)]
    pub fn primary_at(&self, len: usize) -> i32 {
        scratch::with_bytes(len, |key| self.primary_of(key))
    }

    /// Returns the owner of `key`, or -1 if there is none.
    #[must_use]
    #[wasm_bindgen(js_name = primaryOf)]
    pub fn primary_of(&self, key: &[u8]) -> i32 {
        // Node indices fit in 16 bits, so the cast is lossless.
        let primary = self.inner.primary(key);
        primary.map_or(NO_NODE, |index| index as i32)
    }

    /// Returns the owners of concatenated keys, where `ends` holds each key's end offset.
    #[must_use]
    #[wasm_bindgen(js_name = primaryMany)]
    pub fn primary_many(&self, keys: &[u8], ends: &[u32]) -> Vec<i32> {
        let keys = packed::keys(keys, ends);
        keys.map(|key| self.primary_of(key)).collect()
    }

    /// Returns an independent copy of the placement.
    #[must_use]
    pub fn copy(&self) -> Self {
        self.clone()
    }

    /// Returns the first `n` nodes for the `len`-byte key in the scratch buffer.
    #[must_use]
    #[wasm_bindgen(js_name = firstAt)]
    pub fn first_at(&self, len: usize, n: usize) -> Vec<u32> {
        scratch::with_bytes(len, |key| self.first_of(key, n))
    }

    /// Returns the first `n` nodes for `key`.
    #[must_use]
    #[wasm_bindgen(js_name = firstOf)]
    pub fn first_of(&self, key: &[u8], n: usize) -> Vec<u32> {
        let mut owners = vec![0; n.min(self.inner.nodes().len())];
        let found = self.inner.first(key, &mut owners);
        owners[..found].iter().map(|&index| index as u32).collect()
    }

    /// Returns the algorithm's name.
    #[must_use]
    pub fn algorithm(&self) -> String {
        self.algorithm.to_owned()
    }

    /// Returns the node names, in order.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        let nodes = self.inner.nodes().iter();
        nodes.map(|node| node.name.as_str().to_owned()).collect()
    }

    /// Returns the node weights, in order.
    #[must_use]
    pub fn weights(&self) -> Vec<u32> {
        let nodes = self.inner.nodes().iter();
        nodes.map(|node| node.weight).collect()
    }

    /// Returns the node IDs in order, with 0 for an unset ID.
    #[must_use]
    pub fn ids(&self) -> Vec<u32> {
        let nodes = self.inner.nodes().iter();
        nodes.map(|node| node.id.unwrap_or_default()).collect()
    }
}

/// Applies the parameters that some algorithms have.
fn configured(
    placement: Descriptor,
    factor: u32,
    size: Option<u32>,
) -> Result<Descriptor, PlacementError> {
    let system = match (placement.system(), factor, size) {
        (_, 1.., _) if placement.name() == "bounded-loads" => {
            return Ok(Descriptor::bounded_loads(factor));
        }
        (_, 1.., _) => {
            return Err(PlacementError::Unable {
                algorithm: placement.name(),
                what: "bound loads",
            });
        }
        (Some(System::EnvoyRingHash { .. }), _, Some(minimum)) => System::EnvoyRingHash { minimum },
        (Some(System::EnvoyMaglev { .. }), _, Some(size)) => System::EnvoyMaglev {
            size: TableSize::new(size)?,
        },
        _ => return Ok(placement),
    };
    Ok(system.into())
}

fn node(name: &str, weight: u32, id: u32) -> Result<WeightedNode, PlacementError> {
    let mut node = WeightedNode::with_weight(name, weight)?;
    node.id = (id > 0).then_some(id);
    Ok(node)
}
