//! Shows the members and what they store, without sending a request.

use std::ops::ControlFlow;

use super::Cluster;
use crate::kv::{Bytes, Code, Result, unix_millis};
use crate::ring::NodeId;
use crate::ring::hash::token;
use crate::ring::hash_ring::HashRing;
use crate::store::api::ApiResult;
use crate::store::model::pair::Key;
use crate::store::node::MemoryNode;
use crate::store::storage::RangeSet;

/// # Placement
impl Cluster {
    /// Returns the members' ring, with their [names](HashRing::names) and
    /// [shares](HashRing::share). A crashed node stays on it until it is removed.
    #[must_use]
    pub const fn ring(&self) -> &HashRing {
        &self.ring
    }

    /// Returns the N nodes that replicate a key, primary first, whether or not they are running.
    #[must_use]
    pub fn replicas(&self, key: impl AsRef<[u8]>) -> Vec<&str> {
        let replicas = self.placement.replicas(token(key.as_ref()));
        replicas.iter().map(|&id| self.name(id)).collect()
    }

    /// Returns whether `name` is a member that has not crashed.
    #[must_use]
    pub fn is_running(&self, name: &str) -> bool {
        let id = self.ring.id(name);
        id.is_ok_and(|id| !self.crashed.contains_key(&id))
    }

    /// Returns the keys that have a value in one node's storage, in byte order. A crashed node has
    /// what it had when it crashed. O(keys log keys).
    ///
    /// # Errors
    ///
    /// Fails if no node has this name.
    pub fn keys_on(&self, name: &str) -> Result<Vec<Bytes>> {
        let everything = RangeSet::default().complement();
        let mut keys = Vec::new();
        self.visit_keys(self.id(name)?, &everything, |key| {
            keys.push(Bytes::copy_from_slice(key.bytes()));
        })?;
        keys.sort_unstable();
        Ok(keys)
    }

    /// Calls `visitor` on each key in `tokens` that has a current value on node `id`.
    pub(super) fn visit_keys(
        &self,
        id: NodeId,
        tokens: &RangeSet,
        mut visitor: impl FnMut(&Key),
    ) -> ApiResult<()> {
        let Some(node) = self.node(id) else {
            return Ok(());
        };
        let now = unix_millis(self.now());
        for range in tokens.ranges() {
            let visited = node.storage().visit(range, &mut |key, record| {
                let mut deadlines = record.values().map(|value| value.expires_at());
                if deadlines.any(|deadline| deadline.is_none_or(|deadline| deadline > now)) {
                    visitor(key);
                }
                ControlFlow::Continue(())
            });
            visited.map_err(|error| Code::Internal.error(error))?;
        }
        Ok(())
    }

    pub(super) fn id(&self, name: &str) -> ApiResult<NodeId> {
        self.ring.id(name).map_err(|error| {
            let names = Vec::from_iter(self.ring.names());
            Code::NotFound.error(format!("{error}; use one of {names:?}"))
        })
    }

    pub(super) fn name(&self, id: NodeId) -> &str {
        self.ring.name(id).unwrap_or_default()
    }

    pub(super) fn unix_millis(&self) -> u64 {
        self.unix_time().as_millis() as u64
    }

    /// Says that these nodes have crashed, and what to do.
    pub(super) fn restart_advice(&self, crashed: &[NodeId]) -> String {
        let names = Vec::from_iter(crashed.iter().map(|&id| format!("{:?}", self.name(id))));
        match &names[..] {
            [one] => format!("node {one} has crashed; restart it"),
            _ => format!("nodes {} have crashed; restart them", names.join(", ")),
        }
    }

    /// Returns the running nodes, and then those that have crashed.
    pub(super) fn all_nodes(&self) -> impl Iterator<Item = &MemoryNode> {
        self.driver.nodes().values().chain(self.crashed.values())
    }

    fn node(&self, id: NodeId) -> Option<&MemoryNode> {
        self.driver.nodes().get(&id).or(self.crashed.get(&id))
    }
}
