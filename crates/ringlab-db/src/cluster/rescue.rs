//! Saves the open files of nodes that have stopped because their directories were swapped.

use std::time::Duration;

use ringlab_core::ring::NodeId;

use super::{DataDir, Nodes};
use crate::Error;

/// How long a directory may be missing before it counts as gone. A swap takes two renames.
const SWAP_TIME: Duration = Duration::from_secs(1);

/// Saves the files that a node has left stranded, if any. Returns whether it may start again.
pub(super) fn rescue_files(
    nodes: &Nodes,
    id: NodeId,
    data_dir: &mut DataDir,
) -> Result<bool, Error> {
    let stranded = nodes
        .state()
        .nodes
        .get(&id)
        .and_then(|node| node.stranded());
    let Some(stranded) = stranded else {
        return Ok(true);
    };
    if stranded.since.elapsed() < SWAP_TIME || !data_dir.is_quiet(id) {
        return Ok(false);
    }
    data_dir.save_stranded(id, &stranded.files)?;
    nodes
        .state()
        .nodes
        .get(&id)
        .inspect(|node| node.release_stranded());
    Ok(true)
}

/// Saves what all nodes have left stranded, without waiting, because they will not start again.
pub(super) fn rescue_all_files(nodes: &Nodes, data_dir: &mut DataDir) {
    let report = |error| tracing::error!(%error, "cannot save the latest writes");
    data_dir.follow_copy().unwrap_or_else(report);
    for (&id, node) in &nodes.state().nodes {
        if let Some(stranded) = node.stranded() {
            data_dir
                .save_stranded(id, &stranded.files)
                .unwrap_or_else(report);
            node.release_stranded();
        }
    }
}
