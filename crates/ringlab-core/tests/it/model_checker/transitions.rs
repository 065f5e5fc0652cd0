//! Applies an input to one node, and caches the result.
//!
//! The same node state and input occur in many cluster states. Nodes are deterministic, so each
//! such pair needs to be computed only once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use ringlab_core::ring::NodeId;
use ringlab_core::store::node::Node;
use ringlab_core::store::{Effect, Input};
use ringlab_core::time::Instant;

use super::hashed::Hashed;

/// A node's id, and the message, timer or client request to deliver to that node.
pub(super) type Delivery = Hashed<(NodeId, Input)>;
type CacheKey = (Hashed<Node>, Delivery);

/// A node's next state, and the effects that it requested.
#[derive(Debug)]
pub(super) struct Transition {
    pub(super) node: Hashed<Node>,
    pub(super) effects: Vec<Effect>,
}

#[derive(Debug, Default)]
pub(super) struct TransitionCache(Mutex<BTreeMap<CacheKey, Arc<Transition>>>);

impl TransitionCache {
    pub(super) fn get(&self, node: &Hashed<Node>, delivery: &Delivery) -> Arc<Transition> {
        let mut cache = self.0.lock().unwrap();
        let entry = cache.entry((node.clone(), delivery.clone()));
        entry
            .or_insert_with(|| Arc::new(step(node, delivery)))
            .clone()
    }
}

fn step(node: &Hashed<Node>, delivery: &Delivery) -> Transition {
    let mut node = node.value().clone();
    let mut inputs = vec![delivery.value().1.clone()];
    let mut effects = Vec::new();
    while let Some(input) = inputs.pop() {
        let mut requested = Vec::new();
        node.step(Instant::ZERO, &mut || 0, input, &mut requested);
        for effect in requested {
            match effect {
                // Syncs complete immediately, because the model has no crashes.
                Effect::Sync => inputs.push(Input::Sync),
                other => effects.push(other),
            }
        }
    }
    Transition {
        node: Hashed::new(node),
        effects,
    }
}
