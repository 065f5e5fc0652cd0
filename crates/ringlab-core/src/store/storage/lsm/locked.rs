//! Interior mutability for what an engine's reads change: its caches and its index of keys.
//!
//! A `RefCell` would do for the node's own thread. A lock also lets other threads read from an idle node
//! together, by the direct path.

use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

/// An [`RwLock`] that can be cloned, and that ignores poisoning, because a panic stops the node.
#[derive(Debug, Default)]
pub(super) struct Locked<T>(RwLock<T>);

impl<T> Locked<T> {
    pub(super) fn read(&self) -> RwLockReadGuard<'_, T> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn write(&self) -> RwLockWriteGuard<'_, T> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn get_mut(&mut self) -> &mut T {
        self.0.get_mut().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T: Clone> Clone for Locked<T> {
    fn clone(&self) -> Self {
        Self(RwLock::new(self.read().clone()))
    }
}
