//! Applies imported nodes to a cluster spec.

use std::sync::Arc;

use ringlab_sim::engine::protocol::Situation;

use crate::wire::Cluster;

#[cfg(test)]
mod tests;

/// Returns `current` with its nodes replaced by those of `cluster`.
///
/// # Errors
///
/// Returns a message if there are too many nodes or virtual nodes, or if no node stores keys.
pub fn with_nodes(stands: &Situation, cluster: &Cluster) -> Result<Arc<Situation>, String> {
    let mut situation = stands.clone();
    situation.nodes.clone_from(&cluster.nodes);
    situation.next_id = cluster.nodes.len() as u32 + 1;
    let checked = situation.check();
    checked.map_err(|error| error.to_string())?;
    Ok(Arc::new(situation))
}
