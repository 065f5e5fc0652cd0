//! Builds incremental snapshots of an engine.

use std::sync::Arc;

use super::Engine;
use super::picture::picture;
use super::{inspect, table};
use crate::engine::protocol::{
    ChangeReport, ClusterSpec, NodeTable, Revisions, Snapshot, TransferProgress,
};

impl Engine {
    /// Returns the spec with the last write to each key. O(written keys).
    pub(crate) fn full_spec(&self) -> ClusterSpec {
        ClusterSpec {
            writes: self.contents.writes(),
            ..ClusterSpec::clone(&self.spec)
        }
    }

    pub(crate) fn table(&self) -> NodeTable {
        table::table(self)
    }

    pub(crate) const fn last_change(&self) -> Option<&ChangeReport> {
        self.last_change.report()
    }

    pub(crate) fn transfer(&self) -> Option<TransferProgress> {
        let progress = self.active_change.progress()?;
        Some(progress.report(self.cluster.now(), self.blocking_nodes()))
    }

    /// Returns the current state, omitting sections whose revision matches `seen`. Drains the
    /// pending refusals and transfer batches.
    pub fn snapshot(&mut self, seen: Revisions) -> Snapshot {
        let current = self.revisions;
        let replication = self.spec.settings.replication();
        let newer = |changed: bool| changed.then_some(());
        Snapshot {
            number: 0,
            now: self.cluster.now(),
            events: self.cluster.history().events(),
            history: self.cluster.history().digest(),
            revisions: current,
            situation: newer(current.situation != seen.situation)
                .map(|()| Arc::new(self.full_spec())),
            nodes: newer(current.nodes != seen.nodes).map(|()| self.table()),
            settings: newer(current.settings != seen.settings).map(|()| self.current_settings()),
            ring: newer(current.ring != seen.ring).map(|()| {
                picture(
                    self.rings.current(),
                    self.rings.bins(),
                    self.contents.keyspace(),
                )
            }),
            change: newer(current.change != seen.change).and_then(|()| self.last_change().cloned()),
            trace: newer(current.trace != seen.trace).and_then(|()| self.trace().cloned()),
            inspection: newer(current.inspection != seen.inspection).map(|()| {
                inspect::inspect(
                    &self.inspect,
                    self.rings.current(),
                    replication,
                    &self.contents,
                )
            }),
            transfer: self.transfer(),
            waiting: self.queue.len() as u32,
            is_uneasy: self.is_recovering(),
            flights: self.output.take_flights(),
            refusals: self.output.take_refusals(),
            undo: self.undo.undoable().cloned(),
            redo: self.undo.redoable().cloned(),
        }
    }
}
