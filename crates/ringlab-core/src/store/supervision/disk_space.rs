//! Decides whether a disk has room for a change of the members or the quorums.
//!
//! A change writes before it frees anything. It copies ranges to their new owners, may bring the old
//! ones up to date, and logs a deletion marker for each key that a node gives up.

use std::collections::BTreeMap;

use crate::ring::{NodeId, TokenRange};
use crate::store::api::{ApiResult, Code};
use crate::store::node::{DiskUsage, held_ranges};
use crate::store::protocol::layout::Change;
use crate::store::storage::{LsmSettings, RangeSet, ballast, space};

const MIB: u64 = 1 << 20;
/// The least disk space per byte of copied records. It allows for indexes and the ballast.
const OVERHEAD_MIN: f64 = 1.25;
/// The most, as when records are nearly all key. A node that uses more has dead bytes.
const OVERHEAD_MAX: f64 = 2.0;
/// The size in the log of a deletion marker with a long key. A marker is never larger than its record.
const MARKER_BYTES: f64 = 256.0;

/// A disk of one or more nodes.
#[derive(Clone, Debug)]
pub struct SharedDisk {
    /// The nodes that store their data on it, or will.
    pub nodes: Vec<NodeId>,
    /// Its free space.
    pub available_bytes: u64,
}

/// An estimate of what a change makes each node write.
#[derive(Clone, Debug)]
pub struct SpaceEstimate {
    nodes: BTreeMap<NodeId, Growth>,
    settings: LsmSettings,
}

/// One node's part of the estimate, in bytes on disk.
#[derive(Clone, Copy, Debug)]
struct Growth {
    usage: DiskUsage,
    /// Its present records.
    stored: u64,
    /// The records of its new ranges.
    gained: u64,
    /// The records that it seems to lack in its old ranges.
    lacking: u64,
    /// The part of those that the change sends it, if it sends it any of its old ranges.
    repaired: Option<u64>,
    markers: u64,
    /// The key index that flushing its memtable adds.
    unindexed: u64,
}

impl SpaceEstimate {
    /// Extrapolates from the `usage` of the running nodes, in a cluster of about `keys` keys.
    #[must_use]
    pub fn new(
        change: &Change,
        usage: &BTreeMap<NodeId, DiskUsage>,
        keys: u64,
        memtable_bytes: u64,
    ) -> Self {
        let held = held_ranges(&change.before.ring, change.before.sizes.replication);
        let held = |id: &NodeId| held.get(id).map_or(0.0, share);
        // The size of one copy of all data, by a node's part of it. Replicas can differ, so the largest
        // result counts. A node with a small share is too small a sample.
        let total_by = |id: &NodeId| {
            let usage = usage.get(id).filter(|_| held(id) > 0.0);
            usage.map_or(0.0, |usage| usage.live_bytes as f64 / held(id))
        };
        let share_max = usage.keys().map(held).fold(0.0, f64::max);
        let samples = usage.keys().filter(|id| held(id) >= share_max / 4.0);
        let total = samples.map(total_by).fold(0.0, f64::max);
        let overheads = usage.values().filter(|node| node.live_bytes > 0);
        let overheads = overheads.map(|node| node.disk_bytes as f64 / node.live_bytes as f64);
        let overhead = overheads.fold(OVERHEAD_MAX, f64::min).max(OVERHEAD_MIN);
        let on_disk = |bytes: f64| (bytes.max(0.0) * overhead) as u64;
        let all_markers = total.min(keys as f64 * MARKER_BYTES);

        let growth = |id: &NodeId| {
            let usage = usage.get(id).copied().unwrap_or_default();
            let gains = change.gains.get(id).cloned().unwrap_or_default();
            let repairs = change.copied_to(*id).difference(&gains);
            let lag = total - total_by(id);
            let markers = change.drops.get(id).map_or(0.0, share) * all_markers;
            Growth {
                usage,
                stored: on_disk(usage.live_bytes as f64),
                gained: on_disk(share(&gains) * total),
                lacking: on_disk(held(id) * lag),
                repaired: (!repairs.is_empty()).then(|| on_disk(share(&repairs) * lag)),
                // Once a memtable of markers is flushed, compactions free more than they take.
                markers: (markers as u64).min(memtable_bytes),
                unindexed: ((held(id) * all_markers) as u64).min(memtable_bytes),
            }
        };
        Self {
            nodes: change.nodes.iter().map(|id| (*id, growth(id))).collect(),
            settings: LsmSettings {
                memtable_bytes,
                ..LsmSettings::DEFAULT
            },
        }
    }

    /// Checks that the change fits on `disk`.
    ///
    /// # Errors
    ///
    /// Fails with [`Code::DiskFull`] if the change might stall for lack of space.
    pub fn check_room(&self, disk: &SharedDisk) -> ApiResult<()> {
        let nodes = Vec::from_iter(disk.nodes.iter().filter_map(|id| self.nodes.get(id)));
        let needed = self.needed_bytes(&nodes);
        if needed <= disk.available_bytes {
            return Ok(());
        }
        // As soon as there is room, the nodes take some of it: for the records that they lack, for
        // key indexes, for their ballast and for their logs. That also raises the next estimate.
        let taken = nodes.iter().map(|node| {
            let ballast = ballast::target_bytes(node.stored + node.lacking, &self.settings);
            node.lacking + node.unindexed + ballast + space::margin(&self.settings)
        });
        let asked = needed + needed / 8 + taken.sum::<u64>();
        let place = match disk.nodes[..] {
            [NodeId(id)] => format!("the disk of node {id}"),
            _ => "the disk".to_owned(),
        };
        Err(Code::DiskFull.error(format!(
            "this change needs about {} MiB before it can delete any copies, but {place} has {} MiB \
             free; delete keys or other files, or enlarge the disk, and try again",
            asked.div_ceil(MIB),
            disk.available_bytes / MIB
        )))
    }

    fn needed_bytes(&self, nodes: &[&Growth]) -> u64 {
        let margin = space::margin(&self.settings);
        let received = |node: &Growth| node.gained + node.repaired.unwrap_or(0);
        let copies: u64 = nodes.iter().map(|node| received(node)).sum();
        // The free space that a node needs until the end of the change.
        let floor = |node: &&Growth| {
            if node.gained > 0 || node.repaired > Some(margin) {
                let (stored, capacity) = (node.stored + received(node), node.stored + copies);
                let largest = node.usage.largest_table_bytes;
                space::reserve_after_growth(largest, stored, capacity, &self.settings)
            } else if node.repaired.is_some() {
                // A few missed writes fit in the reserve, so a full store can still shrink.
                (space::UNTOUCHED_MARGINS + 1) * margin
            } else {
                node.markers.min(margin)
            }
        };
        let markers: u64 = nodes.iter().map(|node| node.markers).sum();
        copies + markers + nodes.iter().map(floor).max().unwrap_or(0)
    }
}

fn share(ranges: &RangeSet) -> f64 {
    TokenRange::share_of(ranges.width())
}
