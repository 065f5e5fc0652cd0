//! What undo and redo save and restore.

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::store::model::pair::Key;

use super::Engine;
use super::contents::{Contents, Written};
use super::records::Records;
use super::undo::Direction;
use crate::engine::protocol::{ClusterSpec, CommandError};

/// Maximum number of datasets kept in memory for undo, including the current one.
const DATASETS_MAX: usize = 2;

/// A state to return to.
#[derive(Clone, Debug)]
pub(super) struct Checkpoint {
    /// A valid spec without writes.
    pub(super) spec: Arc<ClusterSpec>,
    pub(super) data: Data,
}

/// How a checkpoint's data differs from that of the adjacent state.
#[derive(Clone, Debug)]
pub(super) enum Data {
    Same,
    /// One key has this entry, or was never written.
    Key(Key, Option<Written>),
    /// The data is unrelated.
    All(Arc<(Contents, Records)>),
}

impl Data {
    /// Describes a cluster that stores exactly `contents`.
    pub(super) fn of(contents: Contents) -> Self {
        let records = contents.to_records();
        Self::All(Arc::new((contents, records)))
    }

    fn keyspace(&self) -> Option<&Arc<Keyspace>> {
        match self {
            Self::All(all) => Some(all.0.keyspace()),
            Self::Same | Self::Key(..) => None,
        }
    }
}

impl Engine {
    /// Returns the checkpoint for an action that leaves the data alone.
    pub(super) fn checkpoint(&self) -> Checkpoint {
        Checkpoint {
            spec: self.spec.clone(),
            data: Data::Same,
        }
    }

    pub(super) fn undo_or_redo(&mut self, direction: Direction) -> Result<(), CommandError> {
        let target = self
            .undo
            .peek(direction)
            .ok_or(CommandError::NothingToUndo)?
            .clone();
        let mut current = self.checkpoint();
        if !self.try_restore_settings(&target) {
            current = self.restore(target)?;
            self.reapply_faults();
            // Starting a queued change would record a new action and clear the redo stack.
            self.queue.clear();
        }
        self.undo.step(direction, current);
        Ok(())
    }

    /// Drops the checkpoints that would keep more than [`DATASETS_MAX`] datasets in memory.
    pub(super) fn evict_old_datasets(&mut self) {
        let mut kept = vec![self.contents.keyspace().clone()];
        self.undo.retain_recent(|state| {
            if let Some(keyspace) = state.data.keyspace()
                && !kept.iter().any(|other| Arc::ptr_eq(other, keyspace))
            {
                kept.push(keyspace.clone());
            }
            kept.len() <= DATASETS_MAX
        });
    }
}
