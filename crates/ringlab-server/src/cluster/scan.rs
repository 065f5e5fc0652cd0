//! Fetches the slices of a [`ScanPlan`] from the nodes of this process and from its peers.

use std::time::UNIX_EPOCH;

use futures_util::future::join_all;
use ringlab::ring::NodeId;
use ringlab::store::api::{self, Page, Scan, ScanPlan};
use ringlab::store::storage::RangeSet;
use ringlab_wire::{Request, Response, Slice, SliceRequest};
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::keys::{QUEUE_TIME_MAX, acquire};
use super::{Cluster, View};
use crate::api_error::{ApiResult, Code};
use crate::driver::{Job, Node, Report};

/// Maximum number of pages read at once, so that scans cannot crowd out other requests.
pub(super) const SCANS_MAX: usize = 4;
/// How often a page is read if ranges keep changing owners under it.
const ATTEMPTS_MAX: u32 = 3;

impl Cluster {
    pub(super) async fn scan_page(&self, scan: &Scan) -> ApiResult<Page> {
        let _slot = acquire(&self.scan_slots).await?;
        let mut attempts = 0;
        loop {
            let view = self.view();
            let plan = ScanPlan::new(scan, view.layout.placement())?;
            let requests: Vec<_> = plan
                .sources()
                .map(|(id, tokens)| self.request_slice(id, &view, tokens, scan))
                .collect();
            let slices = join_all(requests).await.into_iter().flatten().collect();
            // A node with peers knows if the clock of this process is wrong.
            let local = self.local_node().and_then(|id| view.reports.get(&id));
            let unix_millis = local
                .and_then(Report::expiry_clock)
                .unwrap_or_else(|| UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64);
            let error = match plan.merge(slices, view.settings().merge, unix_millis) {
                Err(error) if error.code == Code::QuorumUnreachable => error,
                result => return result,
            };
            attempts += 1;
            self.refresh().await;
            let latest = self.view();
            let is_unchanged =
                latest.layout.stage() == view.layout.stage() && latest.down() == view.down();
            if is_unchanged || attempts == ATTEMPTS_MAX {
                return Err(error);
            }
        }
    }

    async fn request_slice(
        &self,
        id: NodeId,
        view: &View,
        tokens: RangeSet,
        scan: &Scan,
    ) -> Option<api::Slice> {
        view.reports.get(&id).filter(|report| report.is_serving())?;
        let request = SliceRequest {
            version: view.layout.stage().version,
            placement: view.layout.placement().clone(),
            tokens,
            prefix: scan.prefix.clone(),
        };
        let slice = async {
            let Some(link) = self.link(id) else {
                return self.local_slice(id, request).await;
            };
            match link.call(Request::Slice(request)).await {
                Ok(Response::Slice(slice)) => slice,
                _ => None,
            }
        };
        let time_max = view.settings().request_deadline + QUEUE_TIME_MAX;
        let slice = timeout(time_max, slice).await.ok()??;
        Some(api::Slice {
            records: slice.records,
            complete: slice.complete,
            next: slice.next,
        })
    }

    pub(super) async fn local_slice(&self, id: NodeId, request: SliceRequest) -> Option<Slice> {
        let (reply, slice) = oneshot::channel();
        let read = move |node: &Node| {
            // The client may have gone.
            let _ = reply.send(read_slice(node, &request));
        };
        self.send(id, Job::Inspect(Box::new(read))).ok()?;
        slice.await.ok()?
    }
}

fn read_slice(node: &Node, request: &SliceRequest) -> Option<Slice> {
    let SliceRequest {
        version,
        placement,
        tokens,
        prefix,
    } = request;
    let slice = api::Slice::read(node, *version, placement, tokens, prefix)
        .inspect_err(|error| tracing::warn!(%error, "cannot scan"))
        .ok()??;
    Some(Slice {
        records: slice.records,
        complete: slice.complete,
        next: slice.next,
    })
}
