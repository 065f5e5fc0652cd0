//! Reports the history of layouts, and sends each entry only once.

use std::sync::Arc;

use ringlab_core::ring::hash::token;

use super::{ownership, sample};
use crate::engine::protocol::{HistoryEntry, HistoryUpdate};
use crate::lab::protocol::PastChange;
use crate::lab::run::Run;

/// The entries that the caller already has.
#[derive(Debug, Default)]
pub(super) struct SentHistory {
    entries: Vec<Arc<HistoryEntry>>,
    watched: Option<Arc<HistoryEntry>>,
}

impl SentHistory {
    pub(super) fn update(&mut self, run: &Run) -> Option<HistoryUpdate> {
        let update = HistoryUpdate::between(&self.entries, run.history.entries())?;
        self.entries = run.history.entries().to_vec();
        Some(update)
    }

    pub(super) fn past_change(&mut self, run: &Run, id: Option<u32>) -> Option<PastChange> {
        let sent = self.watched.take();
        let entries = run.history.entries();
        let index = entries.iter().position(|entry| Some(entry.id) == id)?;
        let entry = self.watched.insert(entries[index].clone());
        if sent.is_some_and(|sent| Arc::ptr_eq(&sent, entry)) {
            return None;
        }
        let [(before, old), (after, new)] = run.history.layouts(index);
        let rings = (Some(&before), &after);
        let mut sample = sample::primaries(&run.engine, rings);
        sample.total_keys = entry.total();
        sample.dead.clone_from(&entry.held.dead);
        sample.lost_names.clone_from(&entry.held.lost_names);
        sample.lost = sample.lost_names.iter().map(|key| token(key)).collect();
        // A lost key may have been put again since.
        sample.keys.retain(|key| !sample.lost.contains(&key.token));
        // The change did nothing to the keys that were put after it.
        let (counted, preloaded) = (run.history.keys_at(index), run.engine.keyspace());
        (sample.keys).retain(|key| counted.contains(&key.key, key.token, preloaded));
        for key in &mut sample.keys {
            key.replicas = after.preference_list(key.token, new).to_vec();
            key.set_former(&before.preference_list(key.token, old));
        }
        Some(PastChange {
            id: entry.id,
            ownership: ownership(rings),
            sample,
        })
    }
}
