//! Checks invariant K4 of `INVARIANTS.md`: a watch reports only changes, never reports an older
//! state after a newer one, and eventually reports the key's final state.

use ringlab_core::store::model::version::Dot;

use super::Checked;
use crate::checker::Check;
use crate::oracle::{KeyHistory, Writes};
use crate::workload::api::Read;

/// What a watch last reported.
#[derive(Default)]
pub(super) struct Watched {
    /// The versions that had a value, or `None` before the first report.
    values: Option<Vec<Dot>>,
    /// The writes that the record contained or superseded.
    seen: Writes,
}

impl Watched {
    pub(super) fn check(
        &mut self,
        read: &Read,
        history: &KeyHistory,
        may_be_stale: bool,
    ) -> Checked {
        if !read.is_change {
            return self.check_is_current(read);
        }
        let previous = self.values.replace(values(read));
        let seen = std::mem::replace(&mut self.seen, history.covered_by(&read.record));
        if previous == self.values {
            return Err((Check::ToldAsWritten, "the watch invented a change".into()));
        }
        if !may_be_stale && !history.unseen(&seen, &read.record).is_empty() {
            let message = format!(
                "the watch went backwards, from {previous:?} to {:?}",
                self.values
            );
            return Err((Check::MonotonicReads, message));
        }
        Ok(())
    }

    pub(super) fn check_is_current(&self, read: &Read) -> Checked {
        let current = Some(values(read));
        if self.values != current {
            let message = format!(
                "the watch missed the change from {:?} to {current:?}",
                self.values
            );
            return Err((Check::RegularReads, message));
        }
        Ok(())
    }
}

fn values(read: &Read) -> Vec<Dot> {
    let versions = read.record.versions().iter();
    versions
        .filter(|version| version.value.is_some())
        .map(|version| version.dot)
        .collect()
}
