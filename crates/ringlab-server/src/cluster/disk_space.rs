//! Measures the disk that the nodes of one process share, before a change copies data on it.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use ringlab_core::store::protocol::layout::Placement;
use ringlab_core::store::supervision::SharedDisk;

use super::node_dir::NodeDir;
use super::view::owners;
use super::{Cluster, View};
use crate::api_error::ApiResult;

impl Cluster {
    /// Refuses a change to `target` that would stall on a full disk. Separate processes, and node
    /// directories on other file systems, are not checked.
    pub(super) fn check_room(&self, view: &View, target: &Placement) -> ApiResult<()> {
        // Some virtual file systems report no size at all.
        let stats = rustix::fs::statvfs(&self.path)
            .ok()
            .filter(|stats| stats.f_blocks > 0);
        let (None, Some(stats)) = (&self.peers, stats) else {
            return Ok(());
        };
        let device = |path: &Path| path.metadata().ok().map(|metadata| metadata.dev());
        let nodes = owners(target).map(|(id, _)| id).filter(|&id| {
            let own = device(NodeDir::new(&self.path, self.id, id).path());
            own.is_none() || own == device(&self.path)
        });
        let disk = SharedDisk {
            nodes: nodes.collect(),
            available_bytes: stats.f_bavail.saturating_mul(stats.f_frsize),
            data_bytes: view.extrapolate(|report| report.details.live_bytes),
        };
        disk.check_room(view.layout.last_settled().1, target)
    }
}
