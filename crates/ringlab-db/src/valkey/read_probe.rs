//! Finds the primaries that serve reads. One that answers `INFO` may still refuse every key, for
//! example with `CLUSTERDOWN` when it is cut off from its cluster.
//!
//! The probe reads a key that does not exist. `CLUSTER INFO` would need another permission, and
//! does not show whether `cluster-allow-reads-when-down` is set.

use futures_util::future::join_all;
use redis::{RedisError, Value, pipe};

use super::connections::Connections;
use super::topology::{Node, Reads, Topology};

pub(super) const KEY_PREFIX: &str = "ringlab-probe-";

/// Records whether each node that has slots serves reads. `is_primary` tells whether the node has just
/// described itself as a primary. A demoted one may serve reads too, but they can be stale.
pub(super) async fn probe_reads(
    connections: &Connections,
    topology: &mut Topology,
    is_primary: impl Fn(&Node) -> bool,
) {
    let (known, is_primary) = (&*topology, &is_primary);
    let probes = known.nodes.iter().map(|node| async move {
        if node.slots.is_empty() || !is_primary(node) {
            return Reads::Untested;
        }
        probe(connections, known, node).await
    });
    let results = join_all(probes).await;
    for (node, reads) in topology.nodes.iter_mut().zip(results) {
        node.reads = reads;
    }
}

async fn probe(connections: &Connections, topology: &Topology, node: &Node) -> Reads {
    let Some(key) = node.find_key(KEY_PREFIX) else {
        return Reads::Untested;
    };
    let mut commands = pipe();
    commands.getrange(&key, 0, 0);
    topology
        .expiry_command()
        .add_to(&mut commands, key.as_bytes());
    match connections
        .query_all::<Value>(&node.address, &commands)
        .await
    {
        Ok(_) => Reads::Served,
        Err(error) if topology.is_replaced(&node.address, &error) => {
            connections.discard(&node.address);
            Reads::Refused(format!("it redirects to its own address ({error})"))
        }
        // A request follows a redirect, and a key of another type has been read.
        Err(error) if matches!(error.code(), Some("MOVED" | "ASK" | "WRONGTYPE")) => Reads::Served,
        Err(error) if !is_forbidden_key(&error) => {
            Reads::Refused(format!("it refuses reads ({error})"))
        }
        // Valkey checks the ACL first, so only the topology can tell.
        Err(_) if topology.is_from_minority() => {
            Reads::Refused("it cannot reach most of the cluster's primaries".to_owned())
        }
        Err(_) if node.is_up() => Reads::Served,
        Err(_) => Reads::Untested,
    }
}

fn is_forbidden_key(error: &RedisError) -> bool {
    let names_command = error.detail().is_some_and(|it| it.contains("' command"));
    error.code() == Some("NOPERM") && !names_command
}
