//! Gives a coordinator its replicas, for the [direct path](crate::store::coordinator::direct).

use super::Driver;
use crate::ring::NodeId;
use crate::store::coordinator::direct::LocalReplicas;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::{NewVersion, RequestKind};
use crate::store::storage::disk::NoDisk;
use crate::store::{Node, Outcome, Request};

/// What a test can do to the direct path.
#[cfg(test)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cluster) enum Tampering {
    /// Every request takes the path with messages.
    Off,
    /// A bug: a get takes the coordinator's record for that of every replica.
    TrustsCoordinator,
    /// A bug: this node misses every write.
    SkipsReplica(NodeId),
}

impl Driver<NoDisk> {
    /// Carries out a request without messages, or returns `None` if it needs them.
    pub(in crate::cluster) fn call_directly(
        &mut self,
        coordinator: NodeId,
        request: &mut Request,
    ) -> Option<Outcome> {
        debug_assert!(self.inputs.is_empty(), "no message may be overtaken");
        #[cfg(test)]
        if self.tampering == Some(Tampering::Off) {
            return None;
        }
        let now = self.now;
        let unix_time = self.wall_clock();
        self.nodes
            .get_mut(&coordinator)?
            .set_wall_clock(now, unix_time);
        let node = &self.nodes[&coordinator];
        if request.command().kind() != RequestKind::Get {
            let write = node.write_directly(now, request, |id| self.nodes.get(&id))?;
            return write.store(self);
        }
        let read = node.read_directly(now, unix_time, request)?;
        let answer = read.finish(|id, stage| {
            #[cfg(test)]
            let id = match self.tampering {
                Some(Tampering::TrustsCoordinator) if self.nodes.contains_key(&id) => coordinator,
                _ => id,
            };
            let key = request.command().key();
            self.nodes.get(&id)?.record_at_once(key, stage)
        });
        answer.map(Outcome::Values)
    }

    /// Returns a node that must be running, for changes that cause no effects.
    pub(in crate::cluster) fn node_mut(&mut self, id: NodeId) -> &mut Node<NoDisk> {
        self.nodes.get_mut(&id).expect("the node is running")
    }
}

impl LocalReplicas for Driver<NoDisk> {
    fn add_version(
        &mut self,
        issuer: NodeId,
        record: Siblings,
        write: &NewVersion,
    ) -> Option<Siblings> {
        let now = self.now;
        self.node_mut(issuer).add_version(now, record, write)
    }

    fn store(&mut self, replica: NodeId, key: &Key, before: &Siblings, record: &Siblings) {
        #[cfg(test)]
        if self.tampering == Some(Tampering::SkipsReplica(replica)) {
            return;
        }
        self.node_mut(replica).store_over(key, before, record);
    }
}
