//! Keeps requests away from a server that may not have the shard's latest writes.
//!
//! These checks never move the gateway. Their errors count as an outage, so a request tries again until
//! its deadline, and succeeds if the server recovers or the address moves meanwhile.

use std::io;

use redis::{FromRedisValue, RedisResult, cmd};

use super::connections::Lease;
use super::endpoint::NODE_TIMEOUT;
use super::monitor::Monitor;
use super::topology::{Node, Topology};

pub(super) const MAY_BE_REPLACED: &str = "it has fewer replicas than its min-replicas-to-write, so one \
    of them may have taken its place; if so, make it a replica, and otherwise start its replicas or lower \
    that setting";
pub(super) const ANOTHER_SERVER: &str =
    "another server answers at its address; check the addresses that the cluster announces";
const LOST_LINK: &str = "it is a replica that has lost its link to the primary, so its values may be \
    stale; use the primary, or restore the link";

impl Monitor {
    /// Fails if the server of `connection` should get no request. It may be too new to be in the topology.
    pub(super) async fn check_server(&self, connection: &Lease<'_>) -> RedisResult<()> {
        let (topology, server) = (self.topology(), connection.server());
        if topology.clustered && !topology.has_server(server) {
            return Box::pin(check_membership(connection, &topology)).await;
        }
        if self.distrusts(connection.address(), server) {
            return Err(io::Error::other(MAY_BE_REPLACED).into());
        }
        Ok(())
    }

    /// Fails if the server of `connection` is a replica that receives no writes.
    ///
    /// Every refresh closes the connections to a replica, so what it said on this one is recent, unless
    /// it has been promoted since.
    pub(super) fn check_link(&self, connection: &Lease<'_>) -> RedisResult<()> {
        let server = connection.server();
        // In a cluster, a replica redirects reads.
        if !server.has_lost_link() || server.is_clustered() {
            return Ok(());
        }
        let is_promoted = |node: &Node| node.is_primary && node.run_id == server.run_id();
        if self.topology().primaries().any(is_promoted) {
            return Ok(());
        }
        Err(io::Error::other(LOST_LINK).into())
    }
}

/// Fails unless the server is in the cluster. Any node of that redirects the keys that it does not have.
async fn check_membership(connection: &Lease<'_>, topology: &Topology) -> RedisResult<()> {
    if connection.server().is_clustered() {
        let command = cmd("CLUSTER").arg("NODES").clone();
        let reply = connection.send_one(command, NODE_TIMEOUT).await?;
        let description = String::from_redis_value(reply.extract_error()?)?;
        if topology.has_any(&Vec::from_iter(description.lines().filter_map(Node::parse))) {
            return Ok(());
        }
    }
    Err(io::Error::other(ANOTHER_SERVER).into())
}
