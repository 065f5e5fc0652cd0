//! Finds the data whose last copy went with an erased disk, and takes it out of the contents.

use std::collections::BTreeMap;

use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::collect_tree;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, NodeSpec, TokenRange};
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::{Dot, Siblings};
use ringlab_core::store::storage::RangeSet;

use super::Engine;
use super::contents::{Contents, Written};
use super::protocol::NAMED_KEYS_MAX;
use super::records::Records;
use crate::world::cluster::Node;

/// The losses so far, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Losses(Vec<Loss>);

/// What one fault or change destroyed.
#[derive(Clone, Debug, Default)]
struct Loss {
    /// The nodes whose removal caused it, which undo can bring back. Empty for a wipe.
    removed: Vec<NodeId>,
    /// The token ranges whose preloaded keys no longer exist on any node.
    rows: RangeSet,
    /// The written keys that lost a version, as they were before.
    entries: Vec<(Key, Written)>,
    /// The number of keys left without a value.
    keys: u64,
    /// The number of keys left with an earlier value.
    writes: u64,
    is_accepted: bool,
}

impl Losses {
    /// Returns the ranges whose preloaded rows no node may restore.
    pub(super) fn destroyed_rows(&self) -> RangeSet {
        self.0.iter().flat_map(|loss| loss.rows.ranges()).collect()
    }
}

impl Contents {
    /// Returns the load of the preloaded and written keys in `ranges` that have no copy left.
    pub(super) fn lost_in(&self, ranges: &[TokenRange]) -> Load {
        let rows: Load = ranges.iter().map(|range| self.lost_load(*range)).sum();
        let ranges: RangeSet = ranges.iter().copied().collect();
        let has_lost_row =
            |key: &Key| self.is_lost(key.token()) && self.keyspace().find(key.bytes()).is_some();
        let entries = self.losses.0.iter().flat_map(|loss| &loss.entries);
        let written = entries
            .filter(|(key, _)| ranges.contains(key.token()))
            .filter(|(key, _)| !self.is_written(key.bytes()) && !has_lost_row(key))
            .map(|(key, entry)| (key, entry.added));
        let written: BTreeMap<&Key, Load> = collect_tree(written);
        rows + written.into_values().sum()
    }
}

impl Engine {
    /// Returns the number of keys that lost their value, and of keys that went back to an earlier
    /// one, since the last [`accept_loss`](Self::accept_loss).
    pub(crate) fn unaccepted_loss(&self) -> (u64, u64) {
        let losses = self.contents.losses.0.iter();
        let losses = losses.filter(|loss| !loss.is_accepted);
        losses.fold((0, 0), |(keys, writes), loss| {
            (keys + loss.keys, writes + loss.writes)
        })
    }

    pub(crate) fn accept_loss(&mut self) {
        for loss in &mut self.contents.losses.0 {
            loss.is_accepted = true;
        }
    }

    /// Returns `None` unless the range of `token` has lost all its replicas, and then whether that
    /// was accepted.
    pub(crate) fn is_loss_accepted(&self, token: Token) -> Option<bool> {
        let mut losses = self.contents.losses.0.iter();
        let loss = losses.rfind(|loss| loss.rows.contains(token))?;
        Some(loss.is_accepted)
    }

    /// Iterates over every `stride`th key that is lost, with its token, unless the loss was accepted.
    pub(crate) fn lost_by_stride(&self, stride: usize) -> impl Iterator<Item = (&[u8], Token)> {
        let (contents, keyspace) = (&self.contents, self.contents.keyspace());
        let losses = || contents.losses.0.iter().filter(|loss| !loss.is_accepted);
        let ranges: RangeSet = losses().flat_map(|loss| loss.rows.ranges()).collect();
        let rows: Vec<_> = ranges
            .intersection(contents.lost())
            .ranges()
            .flat_map(|range| keyspace.rows(range).runs())
            .collect();
        let loaded = rows.into_iter().flatten();
        let added = losses()
            .flat_map(|loss| &loss.entries)
            .map(|(key, _)| (key.bytes(), key.token()))
            .filter(|(key, _)| keyspace.find(key).is_none());
        loaded
            .map(|row| (keyspace.key(row), keyspace.token(row)))
            .chain(added)
            .step_by(stride)
            .filter(|(key, _)| !contents.is_written(key) && contents.discrepancy(key).is_none())
    }

    /// Returns the lost keys, or none if they or the remaining keys are too many to name.
    pub(crate) fn lost_names(&self) -> Vec<Vec<u8>> {
        if self.contents.total().keys.max(self.unaccepted_loss().0) > NAMED_KEYS_MAX {
            return Vec::new();
        }
        let mut keys = Vec::from_iter(self.lost_by_stride(1).map(|(key, _)| key.to_vec()));
        // A key can be lost, put again and lost again.
        sorted::sort(&mut keys);
        keys.dedup();
        keys
    }

    /// Returns whether the preloaded key at `token` has no copy left.
    pub(crate) fn is_row_lost(&self, token: Token) -> bool {
        self.contents.is_lost(token)
    }

    /// Counts a lost key again, because a background write that began before the loss has stored it.
    pub(crate) fn recover_key(&mut self, key: &Key) {
        if !self.contents.is_lost(key.token()) || self.contents.is_written(key.bytes()) {
            return;
        }
        let lost = self.contents.lost().difference(&only(key.token()).into());
        self.contents.set_lost(lost);
        let mut losses = self.contents.losses.0.iter_mut();
        if let Some(loss) = losses.rfind(|loss| loss.rows.contains(key.token())) {
            loss.keys = loss.keys.saturating_sub(1);
        }
        self.recount();
    }

    /// Compares the contents with the remaining copies, after an event that may have destroyed
    /// some. `removed` are the nodes that it declared lost.
    pub(super) fn check_for_loss(&mut self, removed: &[NodeId]) {
        if !self.faults.has_erased() {
            return;
        }
        let mut loss = Loss {
            removed: removed.to_vec(),
            ..Loss::default()
        };
        let strays = self.stray_records();
        self.lose_rows(&strays, &mut loss);
        self.lose_writes(&strays, &mut loss);
        if !loss.rows.is_empty() || !loss.entries.is_empty() {
            self.contents.losses.0.push(loss);
            self.recount();
        }
    }

    /// Takes back the losses that declaring any of `nodes` lost has caused.
    pub(super) fn revert_losses_of(&mut self, nodes: &[NodeSpec]) {
        let is_reverted =
            |loss: &mut Loss| nodes.iter().any(|node| loss.removed.contains(&node.id));
        let losses = &mut self.contents.losses.0;
        let reverted: Vec<Loss> = losses.extract_if(.., is_reverted).collect();
        for loss in reverted.into_iter().rev() {
            let lost = self.contents.lost().difference(&loss.rows);
            self.contents.set_lost(lost);
            for (key, entry) in loss.entries {
                self.contents.replace(&key, Some(entry));
            }
        }
    }

    fn lose_rows(&mut self, strays: &Records, loss: &mut Loss) {
        let orphaned = self
            .ranges_without_data()
            .union(&self.survivors_without_replica());
        if orphaned.is_empty() {
            return;
        }
        let is_rewritten_row = |key: &&Key| !self.contents.is_written(key.bytes());
        let survivors = strays.keys().filter(is_rewritten_row);
        let survivors: RangeSet = survivors.map(|key| only(key.token())).collect();
        let lost = orphaned.difference(&survivors).union(self.contents.lost());
        let is_new = lost != *self.contents.lost();
        if is_new
            || !orphaned
                .difference(&self.contents.losses.destroyed_rows())
                .is_empty()
        {
            loss.rows = orphaned.difference(self.contents.lost());
            self.cluster.destroy_rows(&loss.rows);
            let before = self.contents.acknowledged_total().keys;
            self.contents.set_lost(lost);
            loss.keys = before - self.contents.acknowledged_total().keys;
        }
    }

    fn lose_writes(&mut self, strays: &Records, loss: &mut Loss) {
        let remains = |(key, acknowledged): (&Key, &Siblings)| {
            let mut record = self.on_replicas(key)?;
            record.join(&strays.get(key).cloned().unwrap_or_default());
            lacks_write(&record, acknowledged).then(|| (key.clone(), record))
        };
        let damaged: Vec<_> = self.contents.records().filter_map(remains).collect();
        for (key, record) in damaged {
            match record.values().next() {
                Some(_) => loss.writes += 1,
                None => loss.keys += 1,
            }
            let mut versions = record.versions().iter();
            let is_written = versions.any(|version| version.dot != Dot::PRELOADED);
            let entry = is_written.then(|| self.contents.entry_of(&key, None, record));
            let before = self.contents.replace(&key, entry);
            loss.entries.extend(before.map(|before| (key, before)));
        }
    }

    /// Merges the replicas' records of `key`. Returns `None` if one cannot be read, and so may be intact.
    fn on_replicas(&self, key: &Key) -> Option<Siblings> {
        let mut record = Siblings::default();
        let replicas = self.layout().placement().replicas(key.token());
        for &id in replicas.iter().filter(|&&id| self.has_data(id)) {
            record.join(&self.cluster.node(id)?.cell(key)?);
        }
        Some(record)
    }

    /// Returns the tokens of the keys that outlived their rows in a hint, but are on no replica.
    fn survivors_without_replica(&self) -> RangeSet {
        let survivors = self
            .contents
            .losses
            .destroyed_rows()
            .difference(self.contents.lost());
        let rows = survivors
            .ranges()
            .flat_map(|range| self.keyspace().rows(range).runs());
        let keys = rows
            .flatten()
            .filter_map(|row| Key::new(self.keyspace().key(row)).ok());
        keys.filter(|key| {
            self.on_replicas(key)
                .is_some_and(|record| record.is_empty())
        })
        .map(|key| only(key.token()))
        .collect()
    }

    /// Returns the ranges of which no replica has its data. O(virtual nodes) if there can be any.
    fn ranges_without_data(&self) -> RangeSet {
        let placement = self.layout().placement();
        let empty = placement
            .ring
            .nodes()
            .filter(|node| !self.has_data(node.id));
        if empty.count() < placement.effective_quorum().replication.n as usize {
            return RangeSet::default();
        }
        let is_orphaned = |range: &TokenRange| {
            let replicas = placement.replicas(range.to);
            !replicas.iter().any(|&id| self.has_data(id))
        };
        let ranges = placement.ring.ranges().map(|(range, _)| range);
        ranges.filter(is_orphaned).collect()
    }

    /// Merges the records outside complete replicas: in hints, in flight and on refilling nodes.
    pub(super) fn stray_records(&self) -> Records {
        let nodes = || self.cluster.nodes_with_disks();
        let hints = nodes().flat_map(|node: &Node| {
            let hinted = move |(key, _): (&Key, _)| (key.clone(), node.hinted_versions(key));
            node.hinted_keys().map(hinted)
        });
        let refilling = nodes().filter(|node| !self.has_data(node.id()));
        let refilled = refilling.flat_map(|node| node.storage().try_records());
        let mut records = Records::new();
        for (key, record) in hints
            .chain(refilled.flatten())
            .chain(self.cluster.records_in_flight())
        {
            records.entry(key).or_default().join(&record);
        }
        records
    }

    fn recount(&mut self) {
        self.rings.count_written(&self.contents);
        self.bump_all_revisions();
    }
}

/// Returns whether a reader of `record` would notice that one of the `acknowledged` writes is gone.
fn lacks_write(record: &Siblings, acknowledged: &Siblings) -> bool {
    acknowledged.versions().iter().any(|version| {
        let is_visible = match &version.value {
            Some(value) => record.values().all(|other| other != value),
            // The cluster purges tombstones that hide nothing.
            None => record.values().next().is_some(),
        };
        is_visible && !record.knows(version.dot)
    })
}

pub(super) const fn only(token: Token) -> TokenRange {
    TokenRange {
        after: Token(token.0.wrapping_sub(1)),
        to: token,
    }
}
