//! Hooks through which tests inject bugs into the simulated server.

use ringlab_core::internal::api::{ApiResult, Versions, Write, Written};
use ringlab_core::internal::protocol::Stage;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Request, RequestId};

use ringlab_sim::internal::world::cluster::Node;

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
