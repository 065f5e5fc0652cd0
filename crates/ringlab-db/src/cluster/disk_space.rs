//! Measures the nodes' disks before a change copies data to them.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use ringlab_core::internal::supervision::{SharedDisk, SpaceEstimate};
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::Change;

use super::node_dir::NodeDir;
use super::{Cluster, View};
use crate::api_error::ApiResult;

impl Cluster {
    /// Refuses a change that would stall on a full disk.
    pub(super) fn check_room(&self, view: &View, change: &Change) -> ApiResult<()> {
        let usage = view.serving().map(|(id, report)| (id, report.usage));
        let (keys, memtable_bytes) = (view.estimated_keys(), view.settings().memtable_bytes);
        let estimate = SpaceEstimate::new(change, &usage.collect(), keys, memtable_bytes);
        let disks = match self.peers {
            Some(_) => reported_disks(view),
            None => self.local_disks(&change.nodes),
        };
        disks.iter().try_for_each(|disk| estimate.check_room(disk))
    }

    /// Groups the nodes of this process by their file systems.
    fn local_disks(&self, nodes: &[NodeId]) -> Vec<SharedDisk> {
        let mut disks = BTreeMap::new();
        for &id in nodes {
            // A node that is about to join has no directory yet.
            let directory = NodeDir::new(&self.path, self.id, id);
            let path = Some(directory.path()).filter(|path| path.exists());
            if let Some((device, available_bytes)) = measure(path.unwrap_or(&self.path)) {
                let nodes = Vec::new();
                let disk = SharedDisk {
                    nodes,
                    available_bytes,
                };
                disks.entry(device).or_insert(disk).nodes.push(id);
            }
        }
        disks.into_values().collect()
    }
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
