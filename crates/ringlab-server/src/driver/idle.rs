//! Lets other threads look at a node while its own thread waits for a job.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::Stage;
use ringlab_core::store::{Outcome, Request};

use super::Driver;

/// Holds a node's driver between two of its turns. During a turn and after the last, the node's thread owns
/// the driver, so no other thread can delay the release of its directory.
#[derive(Clone, Default)]
pub(crate) struct IdleNode(Arc<Mutex<Option<Box<Driver>>>>);

impl IdleNode {
    /// Leaves `driver` here while `wait` runs.
    pub(super) fn lend<T>(
        &self,
        driver: Box<Driver>,
        wait: impl FnOnce() -> T,
    ) -> (Box<Driver>, T) {
        *self.lock() = Some(driver);
        let result = wait();
        let driver = self.lock().take();
        (driver.expect("only this thread takes the driver"), result)
    }

    /// Calls `Node::read_directly`, unless the node is busy.
    pub(crate) fn read_directly(
        &self,
        request: &Request,
        peer: impl FnMut(NodeId, Stage) -> Option<Siblings>,
    ) -> Option<Outcome> {
        let mut idle = self.0.try_lock().ok()?;
        let driver = idle.as_mut()?;
        // As at the start of a turn, so that a jump of the clock expires values at once.
        driver.read_wall_clock();
        driver.node.read_directly(driver.now(), request, peer)
    }

    /// Calls `Node::record_at_once`, unless the node is busy.
    pub(crate) fn record_at_once(&self, key: &Key, stage: Stage) -> Option<Siblings> {
        let idle = self.0.try_lock().ok()?;
        idle.as_ref()?.node.record_at_once(key, stage)
    }

    fn lock(&self) -> MutexGuard<'_, Option<Box<Driver>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
