//! Finds the primaries that refuse writes. `INFO` cannot tell, because that depends on their settings.

use std::time::Duration;

use futures_util::future::join_all;
use redis::cmd;

use super::Gateway;
use super::failure::api_error;
use super::topology::Node;

const REPLY_TIME_MAX: Duration = Duration::from_secs(1);

impl Gateway {
    /// Describes why each primary that is up refuses writes, if it does.
    pub async fn write_refusals(&self) -> Vec<String> {
        let topology = self.topology();
        let primaries = topology.primaries().filter(|node| node.fault().is_none());
        let refusals = join_all(primaries.map(|node| self.probe(node))).await;
        let lacks_replicas = |node: &Node| {
            let wait = self.unmet_wait(self.options.w, node)?;
            Some(format!("writes wait or fail: {}", wait.describe_lack(node)))
        };
        let waits = topology.primaries().filter_map(lacks_replicas);
        refusals.into_iter().flatten().chain(waits).collect()
    }

    /// Overwrites a key only if it exists, which a random one does not. Valkey refuses that as it would
    /// any other write.
    async fn probe(&self, node: &Node) -> Option<String> {
        let random = getrandom::u64().ok()?;
        let key = node.find_key(&format!("ringlab-probe-{random:x}-"))?;
        let command = cmd("SET").arg(key).arg("").arg("XX").clone();
        // While Valkey pauses writes, this blocks its connection, so no request may share that.
        let (mut connection, info) = self.monitor.endpoint().connect(&node.address).await.ok()?;
        // A proxy may have led this connection to a server that the gateway does not use.
        if info.get::<String>("run_id").unwrap_or_default() != node.run_id {
            return None;
        }
        connection.set_response_timeout(REPLY_TIME_MAX);
        let error = command.exec_async(&mut connection).await.err()?;
        matches!(
            error.code(),
            Some("OOM" | "MISCONF" | "NOREPLICAS" | "CLUSTERDOWN")
        )
        .then(|| format!("{} refuses writes: {}", node.address, api_error(error)))
    }
}
