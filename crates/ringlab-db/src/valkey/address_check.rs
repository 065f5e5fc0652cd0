//! Checks where the address in the URL leads, and warns while that is not the gateway's server. Once
//! it has long led only to other data, the gateway is left behind, and refuses requests.

use redis::{RedisResult, cmd};

use super::Gateway;
use super::diversion::{Absence, Diversion};
use super::identity::Identity;
use super::pool::lock;
use super::topology::{Node, Topology};
use crate::api_error::{ApiError, ApiResult, Code};

pub(super) const LEFT_BEHIND: &str = "the address of Valkey has moved to another primary, which other \
    gateways use, so this one refuses requests; restart this gateway, or point the address back";

/// A server outside the gateway's cluster.
struct Stranger {
    server: Identity,
    /// Whether a gateway that started there would serve other data.
    has_other_keys: bool,
}

pub(super) fn check_not_left_behind(topology: &Topology) -> ApiResult<()> {
    if topology.is_left_behind {
        return Err(Code::Unavailable.error(LEFT_BEHIND));
    }
    Ok(())
}

impl Gateway {
    /// Opens a new connection. Established ones do not notice when a DNS name or a virtual IP moves.
    pub(super) async fn check_address(&self) -> RedisResult<()> {
        if !self.topology().clustered {
            let seed = &self.monitor.endpoint().seed;
            return self.monitor.connections.follow(seed).await;
        }
        let stranger = self.find_seed_outside_cluster().await?;
        let mut absence = lock(&self.monitor.seed_absence);
        if stranger.as_ref().is_some_and(|it| it.has_other_keys) {
            absence.extend();
        } else {
            *absence = Absence::default();
        }
        if let Some(Stranger { server, .. }) = stranger {
            let mut diversion = lock(&self.seed_diversion);
            *diversion = Some(Diversion::after(diversion.as_ref(), server));
        }
        Ok(())
    }

    /// Returns the server that the URL leads to, unless that is a node of the gateway's cluster.
    async fn find_seed_outside_cluster(&self) -> RedisResult<Option<Stranger>> {
        let endpoint = self.monitor.endpoint();
        let (mut connection, info) = endpoint.connect(&endpoint.seed).await?;
        let server = Identity::from_info(&info);
        // The node may have restarted or joined since the last refresh.
        if self.topology().has_server(&server) || self.monitor.refresh().await.has_server(&server) {
            return Ok(None);
        }
        if !server.is_clustered() {
            let has_other_keys = server.is_primary();
            return Ok(Some(Stranger {
                server,
                has_other_keys,
            }));
        }
        // A node that has not answered at its own address is known only by its id.
        let description: String = cmd("CLUSTER")
            .arg("NODES")
            .query_async(&mut connection)
            .await?;
        let nodes = Vec::from_iter(description.lines().filter_map(Node::parse));
        let topology = self.topology();
        let id = nodes
            .iter()
            .find(|node| node.is_source)
            .map(|node| &node.id);
        let is_same = |node: &Node| node.run_id.is_empty() && Some(&node.id) == id;
        if topology.nodes.iter().any(is_same) {
            return Ok(None);
        }
        // A node that has been removed either knows no slots, or still describes the gateway's cluster.
        let has_slots = nodes.iter().any(|node| !node.slots.is_empty());
        let has_other_keys = has_slots && !topology.has_any(&nodes);
        Ok(Some(Stranger {
            server,
            has_other_keys,
        }))
    }

    /// Describes each address that leads elsewhere, with the remedy.
    pub(super) fn address_warnings(&self) -> Vec<String> {
        if self.topology().is_left_behind {
            return vec![LEFT_BEHIND.to_owned()];
        }
        let mut addresses = self.monitor.connections.diverted_addresses();
        if let Some(diversion) = &*lock(&self.seed_diversion)
            && diversion.needs_warning()
            && !self.topology().has_server(&diversion.server)
        {
            addresses.insert(self.monitor.endpoint().seed.clone());
        }
        let describe = |address| {
            format!(
                "{address} leads new connections to a server that this gateway does not use, so \
                 other gateways may see different data; if that server is the right one, restart this \
                 gateway, and otherwise point the address away from it"
            )
        };
        addresses.into_iter().map(describe).collect()
    }

    /// Adds the warnings to the error of a write that Valkey has refused or left unconfirmed. Operators
    /// often retire a former primary by having it refuse writes.
    pub(super) fn explain_failed_write(&self, mut error: ApiError) -> ApiError {
        let is_from_server = matches!(
            error.code,
            Code::DiskFull
                | Code::Forbidden
                | Code::QuorumUnreachable
                | Code::Timeout
                | Code::Unavailable
        );
        if is_from_server
            && let Some(warning) = self.address_warnings().first()
            && !error.message.contains(warning)
        {
            error.message += &format!("; note that {warning}");
        }
        error
    }
}
