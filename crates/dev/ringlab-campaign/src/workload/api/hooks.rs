//! Hooks through which tests inject bugs into the simulated server.

use ringlab_core::internal::api::{ApiResult, Deployment, Versions, Write, Written};
use ringlab_core::internal::protocol::Stage;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::{Request, RequestId};
use ringlab_sim::internal::server::Host;
use ringlab_sim::internal::world::cluster::{Cluster, Node};

use super::rounds::layout;
use super::{Call, CallRecord, Response};

/// By default, no hook changes anything.
#[derive(Clone, Copy)]
pub(crate) struct Hooks {
    /// Alters what a read has found.
    pub(crate) on_read: fn(&mut Versions),
    /// Alters the write of an increment or a touch.
    pub(crate) on_update: fn(&mut Write),
    /// Alters the result of that write.
    pub(crate) on_updated: fn(&mut ApiResult<Written>),
    /// Alters the request of a get.
    pub(crate) on_get: fn(Request) -> Request,
    /// Alters the read of a watch.
    pub(crate) on_watch: fn(Request) -> Request,
    /// Alters the read of a confirmation.
    pub(crate) on_confirm: fn(Request) -> Request,
    /// Alters the coordinator of the round with this ID.
    pub(crate) route: fn(NodeId, RequestId) -> NodeId,
    /// Returns the record of a replica other than the coordinator, for a get without messages.
    pub(crate) look: fn(&Node, &Key, Stage) -> Option<Siblings>,
    /// Whether watches hear of writes.
    pub(crate) reports_writes: bool,
    /// Whether writes get fencing tokens, and reads confirm an expiry.
    pub(crate) has_fencing: bool,
    /// Whether a write with a low `w` is stored like any other, with its token, and only acknowledged
    /// sooner.
    pub(crate) hides_low_w: bool,
    /// Whether a start without a saved epoch looks at the nodes' records.
    pub(crate) recovers_epoch: bool,
}

impl Default for Hooks {
    fn default() -> Self {
        Self {
            on_read: |_| {},
            on_update: |_| {},
            on_updated: |_| {},
            on_get: |request| request,
            on_watch: |request| request,
            on_confirm: |request| request,
            route: |coordinator, _| coordinator,
            look: Node::record_at_once,
            reports_writes: true,
            has_fencing: true,
            hides_low_w: false,
            recovers_epoch: true,
        }
    }
}

impl Hooks {
    /// Under `hides_low_w`, acknowledges a put that asked for `w=1` and failed after one replica stored it.
    pub(super) fn alter_result(
        &self,
        call: &CallRecord,
        result: ApiResult<Response>,
    ) -> ApiResult<Response> {
        let is_low = matches!(call.call, Call::Put { .. }) && call.quorums.asked.w == Some(1);
        let has_one_copy = matches!(&result, Err(error) if error.may_be_stored && error.message.starts_with("1 of"));
        match self.hides_low_w && is_low && has_one_copy {
            true => Ok(Response::Written),
            false => result,
        }
    }
}

/// The cluster as the server sees it through the hooks.
pub(super) struct HookedHost<'a> {
    cluster: &'a Cluster,
    hooks: &'a Hooks,
    history: &'a [CallRecord],
}

impl<'a> HookedHost<'a> {
    pub(super) const fn new(
        cluster: &'a Cluster,
        hooks: &'a Hooks,
        history: &'a [CallRecord],
    ) -> Self {
        Self {
            cluster,
            hooks,
            history,
        }
    }
}

impl Host for HookedHost<'_> {
    fn cluster(&self) -> &Cluster {
        self.cluster
    }

    fn layout(&self) -> Option<&Layout> {
        layout(self.cluster)
    }

    fn is_fenced(&self, _: Deployment) -> bool {
        self.hooks.has_fencing
    }

    fn alter_request(&self, call: u32, request: Request) -> Request {
        // The number of a watch is beyond the history.
        match self.history.get(call as usize).map(|record| record.call) {
            Some(Call::Get) => (self.hooks.on_get)(request),
            Some(Call::Confirm) => (self.hooks.on_confirm)(request),
            None => (self.hooks.on_watch)(request),
            Some(_) => request,
        }
    }

    fn alter_read(&self, found: &mut Versions) {
        (self.hooks.on_read)(found);
    }

    fn alter_update(&self, write: &mut Write) {
        (self.hooks.on_update)(write);
    }

    fn alter_updated(&self, written: &mut ApiResult<Written>) {
        (self.hooks.on_updated)(written);
    }
}
