//! Tells the nodes when all replicas agree, so that they can stop comparing their data.
//!
//! The direct path then reads one replica instead of all, and writes have no Merkle trees to update. Without
//! this check, one crash would slow every request down for good.

use std::ops::ControlFlow;

use super::Cluster;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::node::MemoryNode;
use crate::store::storage::StorageEngine;

impl Cluster {
    pub(super) fn set_replicas_agree(&mut self, agree: bool) {
        self.replicas_agree = agree;
        (self.driver.nodes_mut()).for_each(|node| node.set_replicas_agree(agree));
    }

    /// Checks whether the replicas agree again, after a restart or a change. While every node runs, each
    /// write reaches all of its replicas, so they then keep agreeing.
    pub(super) fn check_agreement(&mut self) {
        if !self.crashed.is_empty() {
            return self.set_replicas_agree(false);
        }
        if !self.replicas_agree {
            if !self.compare_replicas() {
                return self.set_replicas_agree(false);
            }
            // Every hint's replica has its write by now. If the hint were delivered later, it could
            // bring back to that one replica a tombstone that has been purged meanwhile, or a
            // version that a truncated context no longer covers.
            let now = self.driver.now();
            for node in self.driver.nodes_mut() {
                node.discard_hints(now);
            }
        }
        self.set_replicas_agree(true);
    }

    /// Returns whether the replicas of each key have the same record, which no hint would change. O(records).
    pub(super) fn compare_replicas(&self) -> bool {
        let nodes = self.driver.nodes();
        let now = self.unix_millis();
        let has = |id, key: &Key, record: &Siblings| {
            let stored = nodes.get(&id).and_then(|node| node.cell(key));
            stored.is_some_and(|it| it == *record || it.as_of(now) == record.as_of(now))
        };
        let mut equal = 0;
        let everything = TokenRange::whole(Token(0));
        for (&id, node) in nodes {
            let visited = node.storage().visit(everything, &mut |key, record| {
                if self.placement.ring.primary(key.token()) == Some(id) {
                    let others = self.placement.replicas(key.token());
                    if !others[1..].iter().all(|&other| has(other, key, record)) {
                        return ControlFlow::Break(());
                    }
                    equal += others.len() as u64;
                }
                ControlFlow::Continue(())
            });
            visited.expect("a disk in memory cannot fail");
        }
        let is_delivered = |holder: &MemoryNode| {
            holder.hinted_keys().all(|(key, intended)| {
                let stored = nodes.get(&intended).and_then(|node| node.cell(key));
                let mut record = stored.unwrap_or_default();
                record.join(&holder.hinted_versions(key));
                has(intended, key, &record)
            })
        };
        // A key that its primary lacks has not been counted.
        let stored = nodes
            .values()
            .map(|it| it.storage().engine().stats().records);
        equal == stored.sum::<u64>() && nodes.values().all(is_delivered)
    }
}
