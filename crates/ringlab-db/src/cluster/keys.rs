//! Serves keys from the nodes, by passing each operation to the part that does it.

use futures_util::future::BoxFuture;
use ringlab_core::internal::api::{Page, Quorum, Scan, Versions, Write, Written};
use ringlab_core::store::model::settings::Merge;

use super::NodeHost;
use super::sample::sample_keys;
use super::write_logs::WriteLogs;
use crate::api_error::ApiResult;
use crate::backend::{Backend, KeySizes, Usage, WriteReport};

impl Backend for NodeHost {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            let request = self.nodes.deployment().read_request(key, quorum)?;
            let record = self.requests.execute(request).await?;
            self.nodes.deployment().versions(key, &record)
        })
    }

    fn read_monotonic<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            let sizes = self.nodes.state().layout.placement().sizes;
            let request = self.nodes.deployment().watch_request(key, sizes)?;
            let record = self.requests.execute(request).await?;
            self.nodes.deployment().versions(key, &record)
        })
    }

    fn read_confirmed<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            let sizes = self.nodes.state().layout.placement().sizes;
            let request = self.nodes.deployment().confirm_request(key, sizes)?;
            let record = self.requests.execute(request).await?;
            self.nodes.deployment().versions(key, &record)
        })
    }

    fn follow_writes<'a>(&'a self, report: WriteReport<'a>) -> BoxFuture<'a, ()> {
        Box::pin(WriteLogs::new(&self.nodes).follow_members(report))
    }

    fn write<'a>(&'a self, write: &'a Write) -> BoxFuture<'a, ApiResult<Written>> {
        Box::pin(async move {
            let request = self.nodes.deployment().write_request(write)?;
            let record = self.requests.execute(request).await?;
            Ok(self.nodes.deployment().written(write, &record))
        })
    }

    fn write_all<'a>(&'a self, writes: Vec<&'a Write>) -> BoxFuture<'a, Vec<ApiResult<Written>>> {
        Box::pin(async move { self.requests.write_grouped(&writes).await })
    }

    fn writes_per_slot(&self, value_bytes: usize) -> usize {
        self.requests.writes_per_slot(value_bytes)
    }

    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>> {
        Box::pin(self.scans.page(scan))
    }

    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>> {
        Box::pin(sample_keys(&self.nodes, &self.scans, limit))
    }

    fn unix_millis(&self, _: &[u8]) -> u64 {
        self.nodes.expiry_clock()
    }

    fn keeps_siblings(&self) -> bool {
        self.nodes.view().settings().merge == Merge::Siblings
    }

    fn estimated_keys(&self) -> u64 {
        self.nodes.view().estimated_keys()
    }

    fn check_ready(&self) -> ApiResult<()> {
        self.health().check_cluster_ready()
    }

    fn usage(&self) -> Vec<Usage> {
        let [operations, node_requests, key_turns] = self.requests.usage();
        // In a cluster of processes, no write waits for its turn.
        let last = self
            .nodes
            .peers()
            .map_or(key_turns, |peers| peers.network.usage());
        vec![
            operations,
            self.scans.usage(),
            self.nodes.queue_usage(),
            node_requests,
            last,
        ]
    }
}
