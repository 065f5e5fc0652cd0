//! A wrapper that gives nodes and messages the `Eq`, `Ord` and `Hash` that the model checker needs.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard};

use ringlab_core::ring::hash;

/// A value that is compared by the hash of its `Debug` output.
#[derive(Clone)]
pub(crate) struct Hashed<T> {
    digest: u64,
    /// Behind a mutex because checker threads share states and a node is not `Sync`.
    value: Arc<Mutex<T>>,
}

impl<T: fmt::Debug> Hashed<T> {
    pub(super) fn new(value: T) -> Self {
        let text = format!("{value:?}");
        Self {
            digest: hash::token(text.as_bytes()).0,
            value: Arc::new(Mutex::new(value)),
        }
    }

    pub(super) fn value(&self) -> MutexGuard<'_, T> {
        self.value.lock().unwrap()
    }
}

impl<T> PartialEq for Hashed<T> {
    fn eq(&self, other: &Self) -> bool {
        self.digest == other.digest
    }
}

impl<T> Eq for Hashed<T> {}

impl<T> PartialOrd for Hashed<T> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for Hashed<T> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.digest.cmp(&other.digest)
    }
}

impl<T> Hash for Hashed<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.digest.hash(state);
    }
}

impl<T: fmt::Debug> fmt::Debug for Hashed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value().fmt(f)
    }
}
