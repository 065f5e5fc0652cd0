//! The writes that have not been flushed: the active memtable, and at most one frozen one.

use std::sync::Arc;

use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::memtable::Memtable;

#[derive(Clone, Default)]
pub(super) struct Memtables {
    active: Memtable,
    /// A full memtable that is waiting for its flush to finish.
    frozen: Option<Arc<Memtable>>,
}

impl Memtables {
    pub(super) const fn new(active: Memtable) -> Self {
        Self {
            active,
            frozen: None,
        }
    }

    /// Returns the memtable that takes the writes.
    pub(super) const fn active(&self) -> &Memtable {
        &self.active
    }

    pub(super) const fn active_mut(&mut self) -> &mut Memtable {
        &mut self.active
    }

    pub(super) const fn frozen(&self) -> Option<&Arc<Memtable>> {
        self.frozen.as_ref()
    }

    pub(super) fn newest_first(&self) -> impl Iterator<Item = &Memtable> {
        [&self.active].into_iter().chain(self.frozen.as_deref())
    }

    /// Returns the newest entry of `key`, which may be a deletion marker.
    pub(super) fn get(&self, key: &Key) -> Option<&Siblings> {
        let record = self.active.get(key);
        record.or_else(|| self.frozen.as_ref()?.get(key))
    }

    /// Freezes the active memtable, and starts an empty one.
    pub(super) fn freeze(&mut self) {
        debug_assert!(self.frozen.is_none(), "the frozen memtable would be lost");
        self.frozen = Some(Arc::new(std::mem::take(&mut self.active)));
    }

    /// Merges the frozen memtable into the active one, whose entries are newer and so win.
    pub(super) fn thaw(&mut self) {
        let frozen = self.take_frozen();
        let newer = std::mem::replace(&mut self.active, frozen);
        for (key, entry) in newer.after(None) {
            self.active.insert(key, entry.clone());
        }
    }

    /// Removes the frozen memtable. Returns an empty one if there is none.
    pub(super) fn take_frozen(&mut self) -> Memtable {
        Arc::unwrap_or_clone(self.frozen.take().unwrap_or_default())
    }
}
