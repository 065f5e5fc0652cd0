//! Finds the primaries that refuse writes. `INFO` cannot tell, because that depends on their settings.

use std::time::Duration;

use futures_util::future::join_all;
use redis::{RedisError, cmd};

use super::Gateway;
use super::endpoint::Endpoint;
use super::failure::api_error;
use super::topology::Node;

const REPLY_TIME_MAX: Duration = Duration::from_secs(1);

impl Gateway {
    /// Describes why writes to each primary that is up are refused or held back, if they are.
    pub async fn write_refusals(&self) -> Vec<String> {
        let topology = self.topology();
        let primaries = topology.primaries().filter(|node| node.fault().is_none());
        let describe = async |node: &Node| {
            let error = probe_writes(self.monitor.endpoint(), node, &node.run_id).await?;
            matches!(
                error.code(),
                Some("OOM" | "MISCONF" | "NOREPLICAS" | "CLUSTERDOWN")
            )
            .then(|| format!("{} refuses writes: {}", node.address, api_error(error)))
        };
        let refusals = join_all(primaries.map(describe)).await;
        let own = topology.primaries().filter_map(|node| self.obstacle(node));
        refusals.into_iter().flatten().chain(own).collect()
    }
}

/// Returns the error with which the server `run_id` refuses writes. It overwrites a key only if that
/// exists, which a random one does not. Valkey refuses that as it would any other write.
pub(super) async fn probe_writes(
    endpoint: &Endpoint,
    node: &Node,
    run_id: &str,
) -> Option<RedisError> {
    let random = getrandom::u64().ok()?;
    let key = node.find_key(&format!("ringlab-probe-{random:x}-"))?;
    let command = cmd("SET").arg(key).arg("").arg("XX").clone();
    // While Valkey pauses writes, this blocks its connection, so no request may share that.
    let (mut connection, info) = endpoint.connect(&node.address).await.ok()?;
    // A proxy may have led this connection to a server that the gateway does not use.
    if info.get::<String>("run_id").unwrap_or_default() != run_id {
        return None;
    }
    connection.set_response_timeout(REPLY_TIME_MAX);
    command.exec_async(&mut connection).await.err()
}
