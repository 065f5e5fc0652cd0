//! Sends the requests of an [`OrderedPlan`] to the nodes of this process and to its peers.

use futures_util::stream::{FuturesUnordered, StreamExt};
use ringlab_core::internal::api::{IndexAnswer, IndexRequest, IndexSlice, OrderedPlan, Page, Scan};
use ringlab_core::internal::storage::Wait;
use ringlab_core::ring::NodeId;
use ringlab_wire::{Call, Reply};

use super::{Scans, within_deadline};
use crate::api_error::ApiResult;
use crate::cluster::View;

impl Scans {
    /// Reads a page on the caller's thread, or returns `None` if that would mean waiting or failing.
    pub(crate) fn list_directly(&self, scan: &Scan) -> Option<Page> {
        // The page ends before another could miss its slot, so a free one is enough.
        if self.nodes.peers().is_some() || !scan.is_ordered() || !self.slots.has_room() {
            return None;
        }
        let view = self.nodes.view();
        let plan = plan(scan, &view).ok()?;
        let (may_skip_nodes, mut has_skipped_node) = (plan.may_skip_nodes(), false);
        let ask = |id, request| {
            let answer = self.ask_idle_node(id, &request, &view);
            has_skipped_node |= answer.is_none();
            answer
        };
        let page = plan.run(self.presentation(&view), ask).ok()?;
        (may_skip_nodes || !has_skipped_node).then_some(page)
    }

    pub(super) async fn ordered_page(&self, scan: &Scan, view: &View) -> ApiResult<Page> {
        let mut plan = plan(scan, view)?;
        while let Some(requests) = plan.next_round() {
            let ask = async |(id, request)| (id, self.ask_node(id, request, view).await);
            let mut answers = FuturesUnordered::from_iter(requests.into_iter().map(ask));
            while !plan.has_enough_answers()
                && let Some((id, answer)) = answers.next().await
            {
                plan.add_answer(id, answer);
            }
        }
        plan.finish(self.presentation(view))
    }

    async fn ask_node(
        &self,
        id: NodeId,
        request: IndexRequest,
        view: &View,
    ) -> Option<IndexAnswer> {
        if let Some(answer) = self.ask_idle_node(id, &request, view) {
            return Some(answer);
        }
        let answer = async {
            let Some(link) = self.nodes.link(id) else {
                return self
                    .read_node(id, move |node| request.read(node, Wait::Allowed))
                    .await;
            };
            match link.ask(Call::Index(request)).await {
                Ok(Reply::Index(slice)) => slice.map(IndexAnswer::from),
                _ => None,
            }
        };
        within_deadline(id, view, answer).await
    }

    /// Asks a node of this process on the caller's thread, unless the node is busy or would have to wait.
    fn ask_idle_node(
        &self,
        id: NodeId,
        request: &IndexRequest,
        view: &View,
    ) -> Option<IndexAnswer> {
        view.reports.get(&id).filter(|report| report.is_serving())?;
        let node = self.nodes.state().nodes.get(&id)?.idle().clone();
        node.read_index(request)
    }

    /// Answers the request of a listing in another process.
    pub(in crate::cluster) async fn local_index_slice(
        &self,
        id: NodeId,
        request: IndexRequest,
    ) -> Option<IndexSlice> {
        self.read_node(id, move |node| request.read_for_peer(node))
            .await
    }
}

fn plan<'a>(scan: &'a Scan, view: &'a View) -> ApiResult<OrderedPlan<'a>> {
    OrderedPlan::new(scan, view.layout.stage().version, view.layout.placement())
}
