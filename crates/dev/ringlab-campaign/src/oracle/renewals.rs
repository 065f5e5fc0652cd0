//! The model of renewals, which are the writes of touches.
//!
//! A renewal's *origins* are the writes that first stored its value. It ends once other writes have
//! replaced those, even if their writers never saw the renewal.

use ringlab_core::store::RequestId;
use ringlab_core::store::model::version::{Dot, Siblings};

use super::{KeyHistory, Oracle, Writes};

impl Oracle {
    /// Records that the request `id`, which is already known, renews the values in `read`.
    pub(crate) fn record_renewal(&mut self, id: RequestId, read: &Siblings) {
        let history = self.keys.entry(self.requests[&id].key.clone()).or_default();
        let values = read.versions().iter().filter(|v| v.value.is_some());
        let mut origins = Writes::default();
        for &index in values.filter_map(|version| history.dots.get(&version.dot)) {
            match history.origins(index) {
                Some(earlier) => origins.extend(earlier),
                None => origins.insert(index),
            }
        }
        history.renewals.insert(id.number, origins);
    }
}

impl KeyHistory {
    /// Returns whether `dot` is that of a renewal which the other versions of `record` have ended.
    pub(crate) fn is_ended_renewal(&self, dot: Dot, record: &Siblings) -> bool {
        let Some(&index) = self.dots.get(&dot) else {
            return false;
        };
        let covered = self.covered_by(record);
        let unread = covered.without(&self.writes[index].replaced).collect();
        let is_overwritten = |origin| self.may_be_overwritten(origin, &unread);
        self.is_ended_by(index, &covered)
            || self
                .origins(index)
                .is_some_and(|origins| origins.iter().all(is_overwritten))
    }

    /// Returns whether the write with `dot` ends any renewal.
    pub(crate) fn ends_renewal(&self, dot: Dot) -> bool {
        let write: Writes = self.dots.get(&dot).copied().into_iter().collect();
        let read = self.covered_by_dots([dot].into_iter());
        (0..self.writes.len()).any(|index| !read.contains(index) && self.is_ended_by(index, &write))
    }

    /// Adds to `known` each renewal (the write that a touch makes) whose value a write in `known` has
    /// replaced or deleted. Also adds the writes that such a renewal superseded.
    pub(super) fn add_ended_renewals(&self, known: &mut Writes) {
        if self.renewals.is_empty() {
            return;
        }
        for (index, write) in self.writes.iter().enumerate() {
            if !known.contains(index) && self.is_ended_by(index, known) {
                known.insert(index);
                known.extend(&write.replaced);
            }
        }
    }

    fn is_ended_by(&self, renewal: usize, writes: &Writes) -> bool {
        let is_replaced = |origin| {
            writes.iter().any(|index| {
                self.writes[index].replaced.contains(origin)
                    && self.origins(index).is_none_or(|own| !own.contains(origin))
            })
        };
        self.origins(renewal)
            .is_some_and(|origins| origins.iter().all(is_replaced))
    }

    /// Returns `None` unless the write with this index is a renewal.
    fn origins(&self, index: usize) -> Option<&Writes> {
        self.renewals.get(&self.writes[index].request?.number)
    }
}
