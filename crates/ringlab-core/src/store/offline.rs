//! Reads a cluster's keys from the disks of stopped nodes, without changing them.
//!
//! The replicas of each key are merged as in a read, and the latest layout on any disk says how many
//! complete copies of each range there were. Where those are enough to include every acknowledged
//! write, no other record counts: a former owner or a damaged replica may have missed a delete whose
//! tombstone is gone. Elsewhere, and when salvaging, every record counts.
//!
//! This module is public only for the server. It is not part of the stable API.

mod replica;

use std::collections::BTreeMap;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::api::{ApiResult, Content, Deployment, Entry, Presentation};
use crate::store::model::pair::Key;
use crate::store::model::settings::{Settings, Strictness};
use crate::store::model::version::{ClusterId, Siblings};
use crate::store::node::{StartError, held_ranges};
use crate::store::protocol::layout::Layout;
use crate::store::replica::Watermarks;
use crate::store::replica::journal::Journal;
use crate::store::storage::disk::Disk;
use crate::store::storage::{RangeSet, find_later_files};

use self::replica::StoppedReplica;

/// A disk to read, and what the driver knows about it.
#[derive(Debug)]
pub struct Source<D> {
    /// The node's files.
    pub disk: D,
    /// The node's id, for a disk that does not record it.
    pub node: Option<NodeId>,
    /// Whether the disk is known to be an older copy.
    pub is_stale: bool,
}

/// Returns the files that are from a later time than the rest of a node's disk, as when a snapshot has
/// been unpacked over it. Unreadable files are left for the node's start to report.
pub fn later_files(disk: &impl Disk) -> Vec<String> {
    let watermark = Watermarks::read(disk).ok().flatten().map(|marks| marks.wal);
    let mut files = find_later_files(disk, watermark).unwrap_or_default();
    files.extend(Journal::later_logs(disk).unwrap_or_default());
    files
}

/// Why disks cannot be read together. Each is named by its index among the sources.
#[derive(Debug)]
pub enum Conflict {
    /// A later release wrote this one.
    NewerFormat(usize, StartError),
    /// These two belong to different clusters.
    Clusters(usize, usize),
}

/// What a scan has found out about the disks.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    /// The number of complete copies that include every acknowledged write.
    pub needed: u32,
    /// The ranges that have fewer.
    pub too_few: RangeSet,
    /// The part of those that has none.
    pub none: RangeSet,
    /// The ranges in which the cluster had already warned of a loss.
    pub possibly_lost: RangeSet,
    /// The members that store keys, but whose disks are not among the sources.
    pub absent: Vec<NodeId>,
    /// What is wrong with the sources, by their index.
    pub problems: Vec<(usize, String)>,
    /// The number of tables and logs that only salvage reads.
    pub unlisted_files: usize,
}

/// An iterator over the keys that have values, in token order. It holds the write-ahead logs, the
/// hints and one block of each table in memory.
pub struct OfflineScan<'a, D> {
    replicas: Vec<StoppedReplica<'a, D>>,
    presentation: Presentation,
    needed: u32,
    absent: Vec<NodeId>,
    /// The ranges in which no number of complete copies is enough.
    uncertain: RangeSet,
    possibly_lost: RangeSet,
    salvage: bool,
}

impl<'a, D: Disk> OfflineScan<'a, D> {
    /// Starts to read `sources`. With `salvage`, it also reads the files that were set aside. Values
    /// expire by `unix_millis`.
    ///
    /// # Errors
    ///
    /// Fails if a disk has a newer format, or if two belong to different clusters.
    pub fn new(
        sources: &'a [Source<D>],
        salvage: bool,
        unix_millis: u64,
    ) -> Result<Self, Conflict> {
        let mut replicas = Vec::new();
        let mut first: Option<(usize, ClusterId)> = None;
        for (index, source) in sources.iter().enumerate() {
            let replica = StoppedReplica::open(source, salvage)
                .map_err(|error| Conflict::NewerFormat(index, error))?;
            if let Some(cluster) = replica.cluster {
                let (other, expected) = *first.get_or_insert((index, cluster));
                if cluster != expected {
                    return Err(Conflict::Clusters(other, index));
                }
            }
            replicas.push(replica);
        }
        let settings = replicas.iter().filter_map(|replica| replica.settings);
        let latest = settings.max_by_key(|settings| settings.epoch);
        let settings = latest.map_or_else(Settings::default, |latest| latest.settings);
        let losses = replicas.iter().map(|replica| replica.possibly_lost.clone());
        let mut scan = Self {
            possibly_lost: RangeSet::in_at_least(1, losses),
            replicas,
            presentation: Presentation {
                // Only contexts depend on this, and the entries have none.
                deployment: Deployment::new(ClusterId::default(), false),
                merge: settings.merge,
                unix_millis,
            },
            needed: 1,
            absent: Vec::new(),
            uncertain: RangeSet::default(),
            salvage,
        };
        let layouts = scan.replicas.iter().filter_map(|r| r.layout.as_ref());
        if let Some(layout) = layouts.max_by_key(|layout| layout.stage()).cloned() {
            scan.apply_layout(&layout, settings.strictness);
        }
        Ok(scan)
    }

    /// Returns the coverage, which is final once the scan has ended.
    #[must_use]
    pub fn coverage(&self) -> Coverage {
        // Two copies of one node's disk are one replica.
        let mut complete = BTreeMap::<_, RangeSet>::new();
        for replica in &self.replicas {
            let ranges = complete.entry(replica.node).or_default();
            *ranges = ranges.union(&replica.complete_ranges());
        }
        let below = |copies| RangeSet::in_at_least(copies, complete.values().cloned()).complement();
        let problems = self.replicas.iter().enumerate();
        let problems = problems.flat_map(|(index, replica)| {
            let problems = replica.problems();
            problems.map(move |problem| (index, problem.clone()))
        });
        Coverage {
            needed: self.needed,
            too_few: below(self.needed).union(&self.uncertain),
            none: below(1),
            possibly_lost: self.possibly_lost.clone(),
            absent: self.absent.clone(),
            problems: problems.collect(),
            unlisted_files: self.replicas.iter().map(|r| r.store.unlisted_files).sum(),
        }
    }

    fn apply_layout(&mut self, layout: &Layout, strictness: Strictness) {
        let placement = layout.placement();
        let quorum = placement.effective_quorum();
        self.needed = quorum.replication.n.saturating_sub(quorum.w) + 1;
        for replica in &mut self.replicas {
            replica.compare_with(layout);
        }
        let owners = held_ranges(&placement.ring, placement.sizes.replication);
        let is_absent = |id: &NodeId| !self.replicas.iter().any(|r| r.node == Some(*id));
        self.absent = owners.keys().copied().filter(is_absent).collect();
        // A sloppy write may be stored only as hints, on any members.
        if strictness != Strictness::Strict && !self.absent.is_empty() {
            self.uncertain = RangeSet::default().complement();
        }
    }

    /// Takes `key` from every replica, and merges the records that count.
    fn merge(&mut self, key: &Key) -> Siblings {
        let mut merged = Siblings::default();
        let mut doubtful = Vec::new();
        let mut complete = Vec::new();
        for replica in &mut self.replicas {
            let found = replica.store.take(key);
            merged.join(&found.salvaged);
            if let Some(hint) = replica.hints.remove(key) {
                match replica.is_current {
                    true => merged.join(&hint),
                    false => doubtful.push(hint),
                }
            }
            if replica.is_complete_at(key.token()) {
                merged.join(&found.live);
                complete.push(replica.node);
            } else {
                doubtful.push(found.live);
            }
        }
        complete.sort_unstable();
        complete.dedup();
        if self.salvage || !self.is_enough(complete.len(), key.token()) {
            doubtful.iter().for_each(|record| merged.join(record));
        }
        merged
    }

    fn is_enough(&self, copies: usize, token: Token) -> bool {
        copies >= self.needed as usize
            && !self.uncertain.contains(token)
            && !self.possibly_lost.contains(token)
    }
}

impl<D: Disk> Iterator for OfflineScan<'_, D> {
    /// A key, and its entry unless a value cannot be decoded.
    type Item = (Key, ApiResult<Entry>);

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let keys = self.replicas.iter().filter_map(StoppedReplica::next_key);
            let key = keys.min()?.clone();
            let record = self.merge(&key);
            let entry = self.presentation.entry(&key, record, Content::Values);
            if let Some(entry) = entry.transpose() {
                return Some((key, entry));
            }
        }
    }
}
