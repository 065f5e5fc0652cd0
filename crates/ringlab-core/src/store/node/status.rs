//! Read-only views of a node's state, for drivers, dashboards and tests.

use std::ops::ControlFlow;

use crate::keyspace::Load;
use crate::ring::NodeId;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::anti_entropy::shared_ranges;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::NodeState;
use crate::store::protocol::layout::{Layout, MembershipChange};
use crate::store::protocol::merkle::Tree;
use crate::store::storage::disk::Disk;
use crate::store::storage::{Lsm, Storage};

use super::Node;

impl<D: Disk> Node<D> {
    /// Returns this node's id.
    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// Returns an upper bound on the size of a stored key with its values. Deleting the largest
    /// one lowers it only after a restart.
    #[must_use]
    pub const fn largest_record_bytes(&self) -> u64 {
        self.replica.storage().largest_record_bytes()
    }

    /// Returns this node's lifecycle state.
    #[must_use]
    pub const fn state(&self) -> NodeState {
        self.membership.state()
    }

    /// Returns this node's view of the membership, or `None` until a change adds it to the cluster.
    #[must_use]
    pub const fn layout(&self) -> Option<&Layout> {
        self.membership.layout()
    }

    /// Returns the membership change that is on hold while this node, after a restart, polls its
    /// peers for changes it may have lost.
    #[must_use]
    pub fn deferred_change(&self) -> Option<&MembershipChange> {
        self.membership.deferred_change()
    }

    /// Returns the nodes that the current change waits for, if this node leads it.
    #[must_use]
    pub fn awaited_nodes(&self) -> Vec<NodeId> {
        self.membership.awaited_nodes()
    }

    /// Returns whether this node's disk is full, so that it stores nothing.
    #[must_use]
    pub fn is_disk_full(&self) -> bool {
        self.replica.can_read() && !self.replica.is_storage_healthy()
    }

    /// Returns the disk on which this node keeps its data.
    #[must_use]
    pub const fn disk(&self) -> &D {
        self.storage().engine().disk()
    }

    /// Returns this node's local storage.
    #[must_use]
    #[doc(hidden)]
    pub const fn storage(&self) -> &Storage<Lsm<D>> {
        self.replica.storage()
    }

    /// Reads the local record for `key`, excluding hints. A missing key yields an empty record, and
    /// a storage error yields `None`.
    #[must_use]
    pub fn cell(&self, key: &Key) -> Option<Siblings> {
        self.storage().try_get(key).ok()
    }

    /// Returns the highest epoch among the fencing tokens of this node's records, or `None` if they
    /// cannot all be read. O(records).
    #[must_use]
    pub fn highest_epoch(&self) -> Option<u32> {
        let mut highest = 0;
        let all = TokenRange::whole(Token(0));
        let visited = self.storage().visit(all, &mut |_, record| {
            highest = record.highest_fencing_token().epoch.max(highest);
            ControlFlow::Continue(())
        });
        visited.is_ok().then_some(highest)
    }

    /// Returns the versions of `key` held as hints for unreachable replicas.
    #[must_use]
    pub fn hinted_versions(&self, key: &Key) -> Siblings {
        self.replica.hints().merged_versions(key)
    }

    /// Iterates over the key and the intended replica of every hint, in ring order.
    pub fn hinted_keys(&self) -> impl Iterator<Item = (&Key, NodeId)> {
        self.replica
            .hints()
            .keys()
            .map(|(key, intended)| (key, *intended))
    }

    /// Builds the Merkle tree that anti-entropy would compare with `peer`, by reading every record
    /// that the two share. Returns `None` if this node has no layout or a read fails.
    #[must_use]
    #[doc(hidden)]
    pub fn merkle_tree(&self, peer: NodeId) -> Option<Tree> {
        let (version, placement) = self.layout()?.last_settled();
        let ranges = shared_ranges(placement, self.id, peer);
        Tree::try_build(
            self.storage(),
            version,
            ranges,
            self.settings.anti_entropy.buckets(),
        )
        .ok()
    }

    /// Returns the amount of data stored. O(1).
    #[must_use]
    pub const fn load(&self) -> Load {
        self.replica.storage().load()
    }

    /// Returns the number of hints held for unreachable replicas. O(1).
    #[must_use]
    pub fn hints(&self) -> usize {
        self.replica.hints().len()
    }

    /// Returns `false` if the disk is low on space, is full or has failed, if a file cannot be read, or
    /// if any range is waiting for a resync.
    #[must_use]
    pub fn is_storage_healthy(&self) -> bool {
        self.replica.is_storage_healthy()
            && !self.is_low_on_space()
            && self.replica.read_failure().is_none()
            && !self.replica.damage().needs_resync()
    }

    /// Returns the number of requests that this node is coordinating.
    #[must_use]
    pub fn requests_in_flight(&self) -> usize {
        self.coordinator.len()
    }
}
