//! A node's side of the coordinator's [direct path](crate::store::coordinator::direct).

use std::time::Duration;

use crate::ring::NodeId;
use crate::store::coordinator::ClusterView;
use crate::store::coordinator::direct::{DirectRead, DirectWrite};
use crate::store::model::health::Health;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Stage;
use crate::store::protocol::{NewVersion, Request};
use crate::store::recovery::Write;
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::{MemoryNode, Node};

#[doc(hidden)]
impl<D: Disk> Node<D> {
    /// Returns this replica's record of `key`, if a coordinator at `stage` may answer with it at once.
    ///
    /// That is never so during a membership change, while any data is damaged or being refilled, while the
    /// record is not synced, or if finding it would mean waiting for the disk.
    #[must_use]
    pub fn record_at_once(&self, key: &Key, stage: Stage) -> Option<Siblings> {
        // At another stage, the coordinator may have looked up the wrong replicas.
        let is_settled = self.membership.stable_layout()?.stage() == stage;
        let is_intact =
            !self.replica.damage().needs_resync() && self.replica.read_failure().is_none();
        let may_answer = is_settled && is_intact && self.may_serve_read(key, None, stage);
        may_answer.then(|| self.replica.synced_record(key))?
    }

    /// Begins a get without messages, or returns `None` if the driver must send it as usual. The wall clock
    /// reads `unix_time` at `now`.
    ///
    /// The result does not borrow the node, so a driver with threads can release the node before it looks at
    /// the other replicas.
    #[must_use]
    pub fn read_directly<'a>(
        &self,
        now: Instant,
        unix_time: Duration,
        request: &'a Request,
    ) -> Option<DirectRead<'a>> {
        let view = self.settled_view(self.expiry_clock_from(now, unix_time))?;
        let record = self.record_at_once(request.command.key(), view.layout.stage())?;
        DirectRead::begin(self.id, request, view, record, self.replicas_agree)
    }

    fn settled_view(&self, unix_millis: u64) -> Option<ClusterView<'_>> {
        Some(ClusterView {
            layout: self.membership.stable_layout()?,
            settings: &self.settings,
            may_have_missed_commit: false,
            unix_millis,
            // A replica that can be looked at is up, whatever the failure detector believes.
            health: &|_| Health::Up,
        })
    }
}

impl MemoryNode {
    /// Prepares a write without messages, or returns `None` if the driver must send it as usual. `node`
    /// returns a running node, which may be this one.
    pub(crate) fn write_directly<'a, 'n>(
        &self,
        now: Instant,
        request: &'a mut Request,
        node: impl Fn(NodeId) -> Option<&'n Self>,
    ) -> Option<DirectWrite<'a>> {
        self.set_deadline(request, now);
        let request = &*request;
        let view = self.settled_view(self.expiry_clock(now))?;
        let key = request.command.key();
        let stage = view.layout.stage();
        // A direct write cannot be declined halfway, so every replica is asked before any stores
        // it.
        let may_write = |node: &&Self| {
            let write = Write::Copy(stage);
            node.recovery
                .may_write(write, &node.membership, &node.replica)
        };
        let look = |id, stage| node(id).filter(may_write)?.record_at_once(key, stage);
        let record = look(self.id, stage)?;
        let read = DirectRead::begin(self.id, request, view, record, self.replicas_agree)?;
        read.compare(look)?.write(view)
    }

    /// Returns `record` with `write` as a new version, unless this replica refuses that.
    pub(crate) fn add_version(
        &mut self,
        now: Instant,
        record: Siblings,
        write: &NewVersion,
    ) -> Option<Siblings> {
        self.timestamp_next_dot(write.merge, now);
        self.replica.add_own_version(record, write)
    }

    /// Merges a record while no request is in flight. In memory, it is durable at once.
    #[cfg(feature = "serde")]
    pub(crate) fn store_record(&mut self, key: &Key, record: &Siblings) {
        self.replica.store_synced(key, record);
    }

    /// Like [`Self::store_record`], for a key whose record is known to be `before`.
    pub(crate) fn store_over(&mut self, key: &Key, before: &Siblings, record: &Siblings) {
        self.replica.store_over(key, before, record);
    }
}
