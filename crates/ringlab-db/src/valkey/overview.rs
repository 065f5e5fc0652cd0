//! Slot migrations and key samples, for the dashboard.

use futures_util::future::join_all;
use redis::{RedisResult, cmd, pipe};
use ringlab_client::{Migration, SlotOverview, ValkeyStatus};

use super::claim::is_claim;
use super::scan::check_ready;
use super::survey::measure;
use super::topology::Node;
use super::{Gateway, api_error};
use crate::api_error::ApiResult;
use crate::backend::KeySizes;

impl Gateway {
    /// Returns the nodes as they were last surveyed, without write refusals or warnings.
    pub fn status(&self) -> ValkeyStatus {
        self.topology().status()
    }

    pub async fn overview(&self) -> SlotOverview {
        let topology = self.topology();
        let sources = topology
            .primaries()
            .filter(|node| topology.clustered && node.is_up());
        let migrations = join_all(sources.map(|node| self.migrations_from(node))).await;
        SlotOverview {
            cluster_nodes: topology.description.clone(),
            migrations: migrations.into_iter().flatten().collect(),
        }
    }

    async fn migrations_from(&self, node: &Node) -> Vec<Migration> {
        // The status reports a node that does not answer.
        let slots = self.monitor.migrations(&node.address).await;
        slots
            .unwrap_or_default()
            .into_iter()
            .map(|(slot, to)| Migration {
                slot,
                from: node.id.clone(),
                to,
            })
            .collect()
    }

    /// Samples each primary in proportion to its keys. The start of a scan would not do, because a
    /// cluster node is scanned slot by slot.
    pub(super) async fn sample_keys(&self, limit: u64) -> ApiResult<KeySizes> {
        let topology = self.monitor.refresh().await;
        check_ready(&topology)?;
        let (mut sample, total) = (KeySizes::new(), topology.keys());
        for node in topology.primaries() {
            let keys = if total <= limit {
                self.all_keys(node).await
            } else {
                self.random_keys(node, limit * node.keys / total).await
            };
            let mut keys = keys.map_err(api_error)?;
            keys.retain(|key| !is_claim(key));
            let sizes = measure(&self.monitor, &node.address, keys).await;
            sample.extend(sizes.map_err(api_error)?);
        }
        Ok(sample)
    }

    async fn all_keys(&self, node: &Node) -> RedisResult<Vec<Vec<u8>>> {
        let (mut keys, mut cursor) = (Vec::new(), 0);
        loop {
            let scan = cmd("SCAN").arg((cursor, "COUNT", 500)).clone();
            let (next, batch): (u64, Vec<Vec<u8>>) =
                self.monitor.connections.query(&node.address, &scan).await?;
            keys.extend(batch);
            cursor = next;
            if cursor == 0 {
                return Ok(keys);
            }
        }
    }

    async fn random_keys(&self, node: &Node, count: u64) -> RedisResult<Vec<Vec<u8>>> {
        let mut commands = pipe();
        for _ in 0..count {
            commands.cmd("RANDOMKEY");
        }
        let keys: Vec<Option<Vec<u8>>> = self
            .monitor
            .connections
            .query_all(&node.address, &commands)
            .await?;
        Ok(keys.into_iter().flatten().collect())
    }
}
