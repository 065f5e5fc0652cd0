//! Measures the nodes' disks before a change copies data to them.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use ringlab_core::internal::supervision::{SharedDisk, SpaceEstimate};
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::Change;

use super::{Nodes, View};
use crate::api_error::ApiResult;

/// Refuses a change that would stall on a full disk.
pub(super) fn check_room(nodes: &Nodes, view: &View, change: &Change) -> ApiResult<()> {
    let usage = view.serving().map(|(id, report)| (id, report.usage));
    let (keys, memtable_bytes) = (view.estimated_keys(), view.settings().memtable_bytes);
    let estimate = SpaceEstimate::new(change, &usage.collect(), keys, memtable_bytes);
    let disks = match nodes.peers() {
        Some(_) => reported_disks(view),
        None => local_disks(nodes, &change.nodes),
    };
    disks.iter().try_for_each(|disk| estimate.check_room(disk))
}

/// Groups the nodes of this process by their file systems.
fn local_disks(nodes: &Nodes, ids: &[NodeId]) -> Vec<SharedDisk> {
    let mut disks = BTreeMap::new();
    for &id in ids {
        // A node that is about to join has no directory yet.
        let directory = nodes.node_dir(id);
        let path = Some(directory.path()).filter(|path| path.exists());
        if let Some((device, available_bytes)) = measure(path.unwrap_or(nodes.path())) {
            let disk = SharedDisk {
                nodes: Vec::new(),
                available_bytes,
            };
            disks.entry(device).or_insert(disk).nodes.push(id);
        }
    }
    disks.into_values().collect()
}

/// Assumes that each process has a disk to itself. One that has yet to join has made no report.
fn reported_disks(view: &View) -> Vec<SharedDisk> {
    let disks = view.serving().filter_map(|(id, report)| {
        Some(SharedDisk {
            nodes: vec![id],
            available_bytes: report.usage.available_bytes?,
        })
    });
    disks.collect()
}

/// Returns the device of a path, and its free space.
fn measure(path: &Path) -> Option<(u64, u64)> {
    // Some virtual file systems report no size at all.
    let stats = rustix::fs::statvfs(path)
        .ok()
        .filter(|stats| stats.f_blocks > 0)?;
    let device = path.metadata().ok()?.dev();
    Some((device, stats.f_bavail.saturating_mul(stats.f_frsize)))
}
