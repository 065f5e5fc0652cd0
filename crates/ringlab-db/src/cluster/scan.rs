//! Reads the pages of a listing from the nodes of this process and from its peers.

mod ordered;

use std::sync::Arc;

use futures_util::future::join_all;
use ringlab_core::internal::api;
use ringlab_core::internal::api::{Page, Presentation, Scan, ScanPlan};
use ringlab_core::ring::NodeId;
use ringlab_core::store::storage::RangeSet;
use ringlab_wire::{Request, Response, Slice, SliceRequest};
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::requests::{BUSY, QUEUE_TIME_MAX};
use super::{Nodes, View};
use crate::api_error::{ApiResult, Code};
use crate::backend::{Limit, Usage};
use crate::driver::{Job, Node};

/// Maximum number of pages read at once, so that scans cannot crowd out other requests.
const SCANS_MAX: usize = 4;
/// How many times a page is read if ranges keep changing owners under it.
const ATTEMPTS_MAX: u32 = 3;

/// Reads the pages of this process's listings and exports from the nodes, and limits how many run at once.
pub(crate) struct Scans {
    nodes: Arc<Nodes>,
    slots: Limit,
}

impl Scans {
    pub(super) fn new(nodes: Arc<Nodes>) -> Self {
        Self {
            nodes,
            slots: Limit::new("scans", SCANS_MAX, BUSY),
        }
    }

    pub(super) fn usage(&self) -> Usage {
        self.slots.usage()
    }

    pub(super) async fn page(&self, scan: &Scan) -> ApiResult<Page> {
        self.page_within(scan, &RangeSet::default().complement())
            .await
    }

    /// Like [`Self::page`], but a scan in token order reads only `tokens`.
    pub(super) async fn page_within(&self, scan: &Scan, tokens: &RangeSet) -> ApiResult<Page> {
        let _slot = self.slots.borrow(1).await?;
        let mut attempts = 0;
        loop {
            let view = self.nodes.view();
            let page = if scan.is_ordered() {
                self.ordered_page(scan, &view).await
            } else {
                self.token_order_page(scan, tokens, &view).await
            };
            let error = match page {
                Err(error) if error.code == Code::QuorumUnreachable => error,
                result => return result,
            };
            attempts += 1;
            self.nodes.refresh().await;
            let latest = self.nodes.view();
            let is_unchanged =
                latest.layout.stage() == view.layout.stage() && latest.down() == view.down();
            if is_unchanged || attempts == ATTEMPTS_MAX {
                return Err(error);
            }
        }
    }

    async fn token_order_page(
        &self,
        scan: &Scan,
        tokens: &RangeSet,
        view: &View,
    ) -> ApiResult<Page> {
        let plan = ScanPlan::new(scan, view.layout.placement())?.within(tokens);
        let requests: Vec<_> = plan
            .sources()
            .map(|(id, tokens)| self.request_slice(id, view, tokens, scan))
            .collect();
        let slices = join_all(requests).await.into_iter().flatten().collect();
        plan.merge(slices, self.presentation(view))
    }

    fn presentation(&self, view: &View) -> Presentation {
        Presentation {
            deployment: self.nodes.deployment(),
            merge: view.settings().merge,
            unix_millis: self.nodes.expiry_clock(),
        }
    }

    async fn request_slice(
        &self,
        id: NodeId,
        view: &View,
        tokens: RangeSet,
        scan: &Scan,
    ) -> Option<api::Slice> {
        let request = SliceRequest {
            version: view.layout.stage().version,
            placement: view.layout.placement().clone(),
            tokens,
            prefix: scan.prefix.clone(),
        };
        let slice = async {
            let Some(link) = self.nodes.link(id) else {
                return self.local_slice(id, request).await;
            };
            match link.call(Request::Slice(request)).await {
                Ok(Response::Slice(slice)) => slice,
                _ => None,
            }
        };
        let slice = within_deadline(id, view, slice).await?;
        Some(api::Slice {
            records: slice.records,
            complete: slice.complete,
            next: slice.next,
        })
    }

    pub(super) async fn local_slice(&self, id: NodeId, request: SliceRequest) -> Option<Slice> {
        let read = move |node: &Node| {
            let (placement, tokens) = (&request.placement, &request.tokens);
            api::Slice::read(node, request.version, placement, tokens, &request.prefix)
        };
        let slice = self.read_node(id, read).await?;
        Some(Slice {
            records: slice.records,
            complete: slice.complete,
            next: slice.next,
        })
    }

    /// Runs `read` on the thread of a node of this process.
    async fn read_node<T: Send + 'static>(
        &self,
        id: NodeId,
        read: impl FnOnce(&Node) -> ApiResult<Option<T>> + Send + 'static,
    ) -> Option<T> {
        let (reply, result) = oneshot::channel();
        let inspect = move |node: &Node| {
            // The client may have gone.
            let _ = reply.send(read(node));
        };
        self.nodes.send(id, Job::Inspect(Box::new(inspect))).ok()?;
        let result = result.await.ok()?;
        let logged = result.inspect_err(|error| tracing::warn!(%error, "cannot scan"));
        logged.ok()?
    }
}

/// Waits for the `answer` of node `id`, unless that is not serving or takes too long.
async fn within_deadline<T>(
    id: NodeId,
    view: &View,
    answer: impl Future<Output = Option<T>>,
) -> Option<T> {
    view.reports.get(&id).filter(|report| report.is_serving())?;
    let time_max = view.settings().request_deadline + QUEUE_TIME_MAX;
    timeout(time_max, answer).await.ok()?
}
