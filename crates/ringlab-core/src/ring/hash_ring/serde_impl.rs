//! Serde support for [`HashRing`], which is stored as its node specs and the next id to assign.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::HashRing;
use crate::ring::{NodeId, NodeSpec, Ring, RingError};

/// Highest accepted value of `next`. Leaves half of the id space for nodes added later.
const IDS_MAX: u32 = 1 << 31;

#[derive(Serialize, Deserialize)]
// Some formats write the struct name, so the released name has to stay.
#[serde(rename = "Told")]
pub(super) struct SerializedRing {
    virtual_nodes: u32,
    nodes: Vec<NodeSpec>,
    next: u32,
}

impl From<HashRing> for SerializedRing {
    fn from(ring: HashRing) -> Self {
        Self {
            virtual_nodes: ring.ring.virtual_nodes(),
            nodes: ring.ring.nodes().cloned().collect(),
            next: ring.next,
        }
    }
}

impl TryFrom<SerializedRing> for HashRing {
    type Error = RingError;

    fn try_from(serialized: SerializedRing) -> Result<Self, RingError> {
        if serialized.next > IDS_MAX {
            return Err(RingError::Full {
                what: "node ids".to_owned(),
                limit: IDS_MAX.into(),
            });
        }
        let next_id = NodeId(serialized.next);
        if let Some(node) = serialized.nodes.iter().find(|node| node.id >= next_id) {
            return Err(RingError::IdTaken(node.id));
        }
        Ok(Self {
            ring: Arc::new(Ring::with_nodes(
                serialized.virtual_nodes,
                serialized.nodes,
            )?),
            next: serialized.next,
        })
    }
}
