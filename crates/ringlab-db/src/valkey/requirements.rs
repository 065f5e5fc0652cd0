//! What a gateway requires of Valkey when it starts. Nothing here is checked later, so that no
//! failover stops a running gateway.
//!
//! The settings come from `INFO`, because `CONFIG` is often forbidden or disabled.

use super::Options;
use super::topology::{Node, Topology};

/// Checks that the nodes can be reached, have the commands that a gateway needs, and keep its writes.
pub(super) fn check(topology: &Topology, options: &Options) -> Result<(), String> {
    if topology.clustered
        && !topology.nodes.iter().any(Node::is_up)
        && let Some(node) = topology.nodes.first()
    {
        let problem = node.problem.as_deref().unwrap_or_default();
        return Err(format!(
            "no node is usable at the address it announces; {}: {problem}",
            node.address
        ));
    }
    for node in &topology.nodes {
        if let Some(problem) = missing_feature(node, options) {
            return Err(format!("{} {problem}", node.address));
        }
        if !options.volatile
            && let Some(problem) = volatility(topology, node)
        {
            return Err(format!(
                "{} {problem}, or accept such losses with --backend-volatile",
                node.address
            ));
        }
    }
    Ok(())
}

fn missing_feature(node: &Node, options: &Options) -> Option<&'static str> {
    let is_before = |release: &[u32]| node.version.as_slice() < release;
    if !node.is_up() {
        None
    } else if is_before(&[6, 2]) {
        Some("is older than Redis 6.2; upgrade it")
    } else if options.fsync && is_before(&[7, 2]) {
        Some("has no WAITAOF; to wait for fsync, use Valkey, or Redis 7.2 or later")
    } else if options.fsync && !node.has_aof {
        Some("has no append-only file; to wait for fsync, set `appendonly yes`")
    } else {
        None
    }
}

/// Returns how `node` can forget an acknowledged write, with the remedies.
fn volatility(topology: &Topology, node: &Node) -> Option<String> {
    if let Some(policy) = &node.eviction {
        return Some(format!(
            "evicts keys when it is full ({policy}); set `maxmemory-policy noeviction`"
        ));
    }
    // A cluster also lists a replica that has yet to connect.
    let follows = |other: &Node| other.is_up() && other.replica_of.as_ref() == Some(&node.id);
    let has_replica = node.replicas > 0 || topology.nodes.iter().any(follows);
    let has_keys = node.is_primary && !node.slots.is_empty();
    (has_keys && !node.has_aof && !has_replica).then(|| {
        "has neither an append-only file nor a replica, so a crash loses acknowledged writes; set \
         `appendonly yes`, add a replica"
            .to_owned()
    })
}
