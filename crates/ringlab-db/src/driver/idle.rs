//! Lets other threads look at a node while its own thread waits for a job.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, PoisonError};

use crossbeam_utils::sync::{ShardedLock, ShardedLockWriteGuard};
use ringlab_core::internal::api::{IndexAnswer, IndexRequest};
use ringlab_core::internal::node::DirectRead;
use ringlab_core::internal::protocol::Stage;
use ringlab_core::internal::storage::Wait;
use ringlab_core::store::Request;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

use super::Driver;
use crate::clock;

/// Holds a node's driver between two of its turns, where any number of readers can share it.
///
/// Before each turn, the node's thread waits for the readers that are present, and new ones are turned away.
/// Each holds the lock for one lookup or one slice of a listing, and reads only memory and the operating
/// system's cache. A reader never owns the
/// driver, so the node's directory is released by the node's own thread.
///
/// The lock is sharded by thread, so that readers do not write to the same cache line.
#[derive(Clone, Default)]
pub(crate) struct IdleNode(Arc<Shared>);

#[derive(Default)]
struct Shared {
    /// Whether readers may try the lock. A writer takes its shards one at a time, so without this, readers
    /// would keep entering the later ones, and keep the cores from the reader that it waits for.
    is_open: AtomicBool,
    driver: ShardedLock<Option<Box<Driver>>>,
}

impl IdleNode {
    /// Leaves `driver` here while `wait` runs.
    pub(super) fn lend<T>(
        &self,
        driver: Box<Driver>,
        wait: impl FnOnce() -> T,
    ) -> (Box<Driver>, T) {
        *self.write() = Some(driver);
        self.0.is_open.store(true, Relaxed);
        let result = wait();
        self.0.is_open.store(false, Relaxed);
        let driver = self.write().take();
        (driver.expect("only this thread takes the driver"), result)
    }

    /// Calls `Node::read_directly`, unless the node is busy.
    pub(crate) fn read_directly<'a>(&self, request: &'a Request) -> Option<DirectRead<'a>> {
        // The node may have been idle for a second. A new reading lets a jump of the clock expire values at once.
        self.look(|it| {
            it.node
                .read_directly(it.now(), clock::local_time(), request)
        })
    }

    /// Calls `Node::record_at_once`, unless the node is busy.
    pub(crate) fn record_at_once(&self, key: &Key, stage: Stage) -> Option<Siblings> {
        self.look(|driver| driver.node.record_at_once(key, stage))
    }

    /// Answers a listing's request, unless the node is busy, or the request fails or would have to wait.
    pub(crate) fn read_index(&self, request: &IndexRequest) -> Option<IndexAnswer> {
        self.look(|driver| request.read(&driver.node, Wait::Never).ok()?)
    }

    /// Runs `action` while a reader is present.
    #[cfg(test)]
    pub(crate) fn while_read<T>(&self, action: impl FnOnce() -> Option<T>) -> Option<T> {
        self.look(|_| action())
    }

    fn look<T>(&self, look: impl FnOnce(&Driver) -> Option<T>) -> Option<T> {
        if !self.0.is_open.load(Relaxed) {
            return None;
        }
        look(self.0.driver.try_read().ok()?.as_deref()?)
    }

    fn write(&self) -> ShardedLockWriteGuard<'_, Option<Box<Driver>>> {
        self.0
            .driver
            .write()
            .unwrap_or_else(PoisonError::into_inner)
    }
}
