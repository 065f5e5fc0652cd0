//! The cluster's logical contents, independent of which nodes store them.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::Arc;

use ringlab_core::internal::sorted::collect_tree;
use ringlab_core::keyspace::{Keyspace, Load};
use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::{Token, token};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::{Dot, Siblings, VersionVector};
use ringlab_core::store::storage::RangeSet;

use super::discrepancies::Discrepancy;
use super::loss::Losses;
use super::records::Records;
use crate::spec::Write;

const WHOLE_RING: TokenRange = TokenRange::whole(Token(0));

/// A preloaded dataset, less the rows that were lost, with an overlay of acknowledged client writes.
///
/// Its loads also allow for the `discrepancies`, unless a method says that they are the acknowledged ones.
#[derive(Clone, Debug)]
pub(super) struct Contents {
    keyspace: Arc<Keyspace>,
    /// The written keys at each token. There is almost always one.
    written: BTreeMap<Token, Box<[Written]>>,
    writes: usize,
    deletes: usize,
    total: Load,
    /// The ranges whose preloaded keys have no copy left.
    lost: RangeSet,
    pub(super) losses: Losses,
    pub(super) discrepancies: Vec<(Key, Discrepancy)>,
}

/// What clients have been told about a written key.
#[derive(Clone, Debug)]
pub(super) struct Written {
    key: Key,
    /// The latest value, which stands for the key in a spec.
    value: Option<Value>,
    /// The acknowledged siblings and tombstones.
    pub(super) record: Siblings,
    pub(super) added: Load,
    /// The load of the preloaded row with the same key.
    shadowed: Load,
}

impl Contents {
    /// Overlays the writes of a valid spec. Each supersedes the preloaded row and has its actor.
    pub(super) fn new(keyspace: Arc<Keyspace>, writes: &[Write]) -> Self {
        let mut contents = Self {
            total: keyspace.total(),
            keyspace,
            written: BTreeMap::new(),
            writes: 0,
            deletes: 0,
            lost: RangeSet::default(),
            losses: Losses::default(),
            discrepancies: Vec::new(),
        };
        let mut context = VersionVector::default();
        context.include(Dot::PRELOADED);
        let dot = Dot {
            counter: Dot::PRELOADED.counter + 1,
            ..Dot::PRELOADED
        };
        for (key, value) in writes {
            let (Ok(key), Ok(value)) =
                (Key::new(key), value.as_deref().map(Value::new).transpose())
            else {
                unreachable!("the spec was validated")
            };
            let mut record = Siblings::default();
            record.write(dot, context.clone(), value.clone());
            let entry = contents.entry_after(&key, value, record);
            contents.replace(&key, Some(entry));
        }
        contents
    }

    pub(super) fn keyspace(&self) -> &Arc<Keyspace> {
        &self.keyspace
    }

    /// Returns the entry of `key` after a write that was acknowledged with `record`. `value` is
    /// `None` for a delete.
    pub(super) fn entry_after(
        &self,
        key: &Key,
        value: Option<Value>,
        mut record: Siblings,
    ) -> Written {
        // The replica that answered may have missed earlier writes. Tombstones that hide nothing
        // are left out, because the cluster may have purged them.
        if let Some(Written { record: old, .. }) = self.entry(key.bytes())
            && (old.values().next().is_some()
                || record
                    .versions()
                    .iter()
                    .any(|version| old.knows(version.dot)))
        {
            record.join(old);
        }
        self.entry_of(key, value, record)
    }

    /// Returns the entry of a key whose acknowledged versions are exactly `record`.
    pub(super) fn entry_of(&self, key: &Key, value: Option<Value>, record: Siblings) -> Written {
        // A delete leaves concurrently written values in place.
        let value = value.or_else(|| record.values().next().cloned());
        let added = value.as_ref().map(|value| self.load_with(key, value));
        Written {
            key: key.clone(),
            value,
            record,
            added: added.unwrap_or_default(),
            shadowed: self.row_load(key),
        }
    }

    /// Returns the load that `key` has with this `value`.
    pub(super) fn load_with(&self, key: &Key, value: &Value) -> Load {
        let row = self.keyspace.find(key.bytes());
        Load {
            keys: 1,
            requests: row.map_or(0, |row| self.keyspace.load_of(row).requests),
            bytes: (key.bytes().len() + value.bytes().len()) as u64,
        }
    }

    /// Returns the load of `key` according to what clients were told. It is zero if there is no such key.
    pub(super) fn acknowledged_load(&self, key: &Key) -> Load {
        match self.entry(key.bytes()) {
            Some(written) => written.added,
            None => self.row_load(key),
        }
    }

    /// Returns the load that `key` adds to the totals.
    pub(super) fn counted_load(&self, key: &Key) -> Load {
        let corrected = self.discrepancy(key.bytes()).and_then(Discrepancy::load);
        corrected.unwrap_or_else(|| self.acknowledged_load(key))
    }

    pub(super) fn discrepancy(&self, key: &[u8]) -> Option<&Discrepancy> {
        let mut discrepancies = self.discrepancies.iter();
        let (_, discrepancy) = discrepancies.find(|(other, _)| other.bytes() == key)?;
        Some(discrepancy)
    }

    /// Calls `visit` with the token, counted load and acknowledged load of each key in `range` for which
    /// the two differ.
    fn for_each_correction(&self, range: TokenRange, visit: &mut dyn FnMut(Token, Load, Load)) {
        for (key, discrepancy) in &self.discrepancies {
            if let Some(load) = discrepancy.load()
                && range.contains(key.token())
            {
                visit(key.token(), load, self.acknowledged_load(key));
            }
        }
    }

    /// Turns the acknowledged `load` of `range` into the counted one.
    fn corrected(&self, range: TokenRange, mut load: Load) -> Load {
        self.for_each_correction(range, &mut |_, counted, acknowledged| {
            load = load + counted - acknowledged;
        });
        load
    }

    /// Iterates over the keys that exist only because they were put, each with its load.
    pub(super) fn added_keys(&self) -> impl Iterator<Item = (&Key, Load)> {
        let unacknowledged = self.discrepancies.iter().map(|(key, _)| key);
        let unacknowledged = unacknowledged.filter(|key| !self.is_written(key.bytes()));
        let keys = self.records().map(|(key, _)| key).chain(unacknowledged);
        keys.filter(|key| self.row_load(key).keys == 0)
            .map(|key| (key, self.counted_load(key)))
            .filter(|(_, load)| load.keys > 0)
    }

    /// Returns the load of the preloaded row of `key`, unless there is none or it was lost.
    fn row_load(&self, key: &Key) -> Load {
        let row = self.keyspace.find(key.bytes());
        let row = row.filter(|_| !self.is_lost(key.token()));
        row.map_or(Load::default(), |row| self.keyspace.load_of(row))
    }

    /// Returns the ranges whose preloaded keys have no copy left.
    pub(super) const fn lost(&self) -> &RangeSet {
        &self.lost
    }

    /// Returns whether the preloaded key at `token`, if there is one, has no copy left.
    pub(super) fn is_lost(&self, token: Token) -> bool {
        self.lost.contains(token)
    }

    /// Replaces the lost ranges. O(lost ranges x log keys + written keys).
    pub(super) fn set_lost(&mut self, lost: RangeSet) {
        self.lost = lost;
        self.total = self.keyspace.total() - self.lost_load(WHOLE_RING);
        let mut written = std::mem::take(&mut self.written);
        for entry in written.values_mut().flatten() {
            entry.shadowed = self.row_load(&entry.key);
            self.total = Written::apply(self.total, entry);
        }
        self.written = written;
    }

    /// Returns the load of the lost rows in `range`.
    pub(super) fn lost_load(&self, range: TokenRange) -> Load {
        if self.lost.is_empty() {
            return Load::default();
        }
        let lost = self.lost.within(range);
        lost.ranges().map(|range| self.keyspace.load(range)).sum()
    }

    /// Sets or removes the entry of `key`, and returns the previous one. O(log written keys).
    pub(super) fn replace(&mut self, key: &Key, entry: Option<Written>) -> Option<Written> {
        let mut entries = self
            .written
            .remove(&key.token())
            .unwrap_or_default()
            .into_vec();
        let previous = entries.extract_if(.., |entry| entry.key == *key).next();
        if let Some(previous) = &previous {
            self.total = self.total + previous.shadowed - previous.added;
            self.writes -= 1;
            self.deletes -= usize::from(previous.value.is_none());
        }
        if let Some(mut entry) = entry {
            // An entry that undo restores may be older than the loss of its row.
            entry.shadowed = self.row_load(key);
            self.total = Written::apply(self.total, &entry);
            self.writes += 1;
            self.deletes += usize::from(entry.value.is_none());
            entries.push(entry);
        }
        if !entries.is_empty() {
            self.written.insert(key.token(), entries.into());
        }
        previous
    }

    /// Returns the number of distinct keys written or deleted.
    pub(super) const fn writes_len(&self) -> usize {
        self.writes
    }

    /// Returns an upper bound on the number of keys that [are deleted](Self::is_deleted).
    pub(super) const fn deletes_max(&self) -> usize {
        self.deletes + self.discrepancies.len()
    }

    /// Returns whether `key` was written or deleted.
    pub(super) fn is_written(&self, key: &[u8]) -> bool {
        self.entry(key).is_some()
    }

    /// Returns whether the last write to `key` was a delete.
    pub(super) fn is_deleted(&self, key: &[u8]) -> bool {
        match self.discrepancy(key).and_then(Discrepancy::load) {
            Some(load) => load.keys == 0,
            None => (self.entry(key)).is_some_and(|written| written.value.is_none()),
        }
    }

    /// Returns the last write to each key, in token order.
    pub(super) fn writes(&self) -> Vec<Write> {
        let write = |Written { key, value, .. }: &Written| {
            (
                key.bytes().into(),
                value.as_ref().map(|value| value.bytes().into()),
            )
        };
        self.written.values().flatten().map(write).collect()
    }

    /// Iterates over the acknowledged records, in token order.
    pub(super) fn records(&self) -> impl Iterator<Item = (&Key, &Siblings)> {
        let entries = self.written.values().flatten();
        entries.map(|entry| (&entry.key, &entry.record))
    }

    pub(super) fn to_records(&self) -> Records {
        collect_tree((self.records()).map(|(key, record)| (key.clone(), record.clone())))
    }

    /// Returns the load of all keys.
    pub(super) fn total(&self) -> Load {
        self.corrected(WHOLE_RING, self.total)
    }

    /// Returns the load of all keys according to what clients were told.
    pub(super) const fn acknowledged_total(&self) -> Load {
        self.total
    }

    /// Returns the load of the keys in `range`, in O(log keys + written keys in the range).
    pub(super) fn load(&self, range: TokenRange) -> Load {
        self.corrected(range, self.acknowledged_in(range))
    }

    /// Returns the load of the keys in `range` according to what clients were told.
    pub(super) fn acknowledged_in(&self, range: TokenRange) -> Load {
        let preloaded = self.keyspace.load(range) - self.lost_load(range);
        let apply = |load, bounds| {
            let keys = self.written.range(bounds);
            keys.flat_map(|(_, keys)| keys).fold(load, Written::apply)
        };
        if range.after < range.to {
            return apply(preloaded, (Excluded(range.after), Included(range.to)));
        }
        let before_wrap = apply(preloaded, (Excluded(range.after), Unbounded));
        apply(before_wrap, (Unbounded, Included(range.to)))
    }

    /// Calls `visit` with the token, added load and shadowed load of each written key.
    pub(super) fn for_each_write(&self, visit: &mut dyn FnMut(Token, Load, Load)) {
        for (&token, keys) in &self.written {
            for written in keys {
                visit(token, written.added, written.shadowed);
            }
        }
        self.for_each_correction(WHOLE_RING, visit);
    }

    pub(super) fn entry(&self, key: &[u8]) -> Option<&Written> {
        let mut entries = self.written.get(&token(key))?.iter();
        entries.find(|entry| entry.key.bytes() == key)
    }
}

impl Written {
    fn apply(load: Load, written: &Self) -> Load {
        load + written.added - written.shadowed
    }
}
