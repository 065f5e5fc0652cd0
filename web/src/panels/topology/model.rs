//! Applies imported nodes to a cluster spec.

use std::sync::Arc;

use ringlab_sim::engine::protocol::ClusterSpec;

use crate::wire::Cluster;

#[cfg(test)]
mod tests;

/// Returns `current` with its nodes replaced by those of `cluster`.
///
/// # Errors
///
/// Returns a message if there are too many nodes or virtual nodes, or if no node stores keys.
pub fn with_nodes(current: &ClusterSpec, cluster: &Cluster) -> Result<Arc<ClusterSpec>, String> {
    let mut spec = current.clone();
    spec.nodes.clone_from(&cluster.nodes);
    spec.next_id = cluster.nodes.len() as u32 + 1;
    let checked = spec.check();
    checked.map_err(|error| error.to_string())?;
    Ok(Arc::new(spec))
}
