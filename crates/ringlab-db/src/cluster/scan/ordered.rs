//! Sends the requests of an [`OrderedPlan`] to the nodes of this process and to its peers.

use futures_util::future::join_all;
use ringlab_core::internal::api::{IndexRequest, IndexSlice, OrderedPlan, Page, Scan};
use ringlab_core::ring::NodeId;
use ringlab_wire::{Call, Reply};

use super::within_deadline;
use crate::api_error::ApiResult;
use crate::cluster::{Cluster, View};

impl Cluster {
    pub(super) async fn ordered_page(&self, scan: &Scan, view: &View) -> ApiResult<Page> {
        let (version, placement) = (view.layout.stage().version, view.layout.placement());
        let mut plan = OrderedPlan::new(scan, version, placement)?;
        for (id, slice) in self.ask_all(plan.requests(), view).await {
            if let Some(slice) = slice {
                plan.add_slice(id, slice);
            }
        }
        for (id, slice) in self.ask_all(plan.lookups(), view).await {
            plan.add_lookup(id, slice);
        }
        plan.finish(self.presentation(view))
    }

    async fn ask_all(
        &self,
        requests: Vec<(NodeId, IndexRequest)>,
        view: &View,
    ) -> Vec<(NodeId, Option<IndexSlice>)> {
        let ask = |(id, request)| async move {
            let slice = async {
                let Some(link) = self.link(id) else {
                    return self.local_index_slice(id, request).await;
                };
                match link.ask(Call::Index(request)).await {
                    Ok(Reply::Index(slice)) => slice,
                    _ => None,
                }
            };
            (id, within_deadline(id, view, slice).await)
        };
        join_all(requests.into_iter().map(ask)).await
    }

    pub(in crate::cluster) async fn local_index_slice(
        &self,
        id: NodeId,
        request: IndexRequest,
    ) -> Option<IndexSlice> {
        self.read_node(id, move |node| request.read(node)).await
    }
}
