//! Checks that W nodes have stored (D1) and confirmed (D3) a write by the time it is acknowledged, and
//! that a get without messages returns only what its replicas have synced (D7).

use std::collections::{BTreeMap, BTreeSet};

use ringlab_core::internal::protocol::{AppendId, Placement, Record};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::{Layout, Step};
use ringlab_core::store::{Event, Outcome, Refusal, RequestId};

use super::{Check, CheckContext, Invariant, Violations};
use crate::oracle::{Write, Writes};
use ringlab_sim::internal::world::cluster::{Node, Observed};

#[derive(Default)]
pub(super) struct Acknowledged {
    /// Records appended but not yet synced.
    appended: BTreeMap<(NodeId, AppendId), Record>,
    /// The writes that each node has stored or superseded, by key. Entries survive a wipe, because
    /// the node's earlier confirmations were valid.
    stored: BTreeMap<Key, BTreeMap<NodeId, Writes>>,
    /// Stored hints as (holder, key, intended replica).
    hints: BTreeSet<(NodeId, Key, NodeId)>,
    /// The required write quorum of each pending request, by coordinator.
    needed: BTreeMap<(NodeId, RequestId), u32>,
}

impl Invariant for Acknowledged {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observed::Appended(node, id, record) => {
                self.appended.insert((*node, *id), record.clone());
            }
            Observed::Stored(node, id) => {
                if let Some(record) = self.appended.remove(&(*node, *id)) {
                    self.store(*node, &record, context);
                }
            }
            Observed::Crashed(node) => {
                self.appended.retain(|(owner, _), _| owner != node);
                self.needed
                    .retain(|(coordinator, _), _| coordinator != node);
            }
            Observed::Event(node, Event::RequestBegan { request, .. }) => {
                let layout = context.cluster.node(*node).and_then(Node::layout);
                let intent = context.oracle.intent(*request).unwrap_or_default();
                let needed = layout.map_or(0, |layout| write_quorum(layout, intent.is_read));
                let needed = needed.min(intent.low_w.unwrap_or(needed));
                // A duplicated request keeps the quorum of its first arrival.
                self.needed.entry((*node, *request)).or_insert(needed);
            }
            Observed::ReadDirectly(key, answer) => {
                let returned = context.oracle.read(key, &answer.siblings);
                for &node in &answer.replicas {
                    if self
                        .unsynced(node, key, context)
                        .any(|write| returned.contains(write))
                    {
                        let message =
                            format!("{key:?}: a get returned a write that {node:?} has not synced");
                        violations.report(Check::AcknowledgedIsStored, context.now(), message);
                    }
                }
            }
            Observed::Replied(_, _, Outcome::Refused(Refusal::RepeatedId)) => {}
            Observed::Replied(coordinator, id, outcome) => {
                let needed = self.needed.remove(&(*coordinator, *id));
                let needed = needed.unwrap_or_default();
                let (Outcome::Stored(answer), Some(request)) =
                    (outcome, context.oracle.request(*id))
                else {
                    return;
                };
                let confirmations = answer.replicas.len() + answer.fallbacks.len();
                if (confirmations as u32) < needed {
                    let message = format!(
                        "{:?}: {confirmations} of {needed} acknowledged it",
                        request.key
                    );
                    violations.report(Check::NoEarlyAnswer, context.now(), message);
                }
                let history = context.oracle.history(&request.key);
                let writes = history.map_or(&[][..], |history| history.writes());
                let is_from_request = |write: &Write| write.request == Some(*id);
                let Some(index) = writes.iter().position(is_from_request) else {
                    let message = format!("{:?}: {id:?} was never assigned a dot", request.key);
                    return violations.report(Check::AcknowledgedIsStored, context.now(), message);
                };
                let nodes = self.stored.get(&request.key).into_iter().flatten();
                let copies = nodes.filter(|(_, writes)| writes.contains(index)).count() as u32;
                if copies < needed {
                    let message = format!(
                        "{:?}: the write of {id:?} is on {copies} disks, not {needed}",
                        request.key
                    );
                    violations.report(Check::AcknowledgedIsStored, context.now(), message);
                }
            }
            _ => {}
        }
    }
}

/// Returns the write quorum for a request started under `layout`, capped by the storage node count.
///
/// A committed change requires the larger W of both layouts. Before the commit only the old W is
/// checked: the coordinator adopts a change once it is on disk, which is not observable here.
fn write_quorum(layout: &Layout, confirms_expiry: bool) -> u32 {
    let w = |placement: &Placement| {
        let sizes = placement.effective_quorum();
        match confirms_expiry {
            // No client has asked for this write, which need only overlap every read.
            true => sizes.w.min(sizes.replication.n + 1 - sizes.r),
            false => sizes.w,
        }
    };
    let (placement, other) = layout.writes();
    let other = other.filter(|_| layout.stage().step == Step::Committed);
    w(placement).max(other.map_or(0, w))
}

impl Acknowledged {
    /// Returns the writes of `key` that `node` has appended, and that a crash could still take from it.
    fn unsynced(
        &self,
        node: NodeId,
        key: &Key,
        context: &CheckContext<'_>,
    ) -> impl Iterator<Item = usize> {
        let mut appended = Writes::default();
        for ((owner, _), record) in &self.appended {
            if let Record::Write(written, siblings) = record
                && (*owner, written) == (node, key)
            {
                appended.extend(&context.oracle.read(key, siblings));
            }
        }
        let stored = self.stored.get(key).and_then(|nodes| nodes.get(&node));
        let unsynced = Vec::from_iter(appended.without(stored.unwrap_or(&Writes::default())));
        unsynced.into_iter()
    }

    fn store(&mut self, node: NodeId, record: &Record, context: &CheckContext<'_>) {
        match record {
            Record::Write(key, siblings) => self.add(node, key, siblings, context),
            Record::Hint((key, replica), siblings) => {
                // A hint also counts as a copy on a separate node.
                self.hints.insert((node, key.clone(), *replica));
                self.add(node, key, siblings, context);
            }
            Record::Merge(records) => {
                for (key, siblings) in records.iter() {
                    self.add(node, key, siblings, context);
                }
            }
            Record::Batch(batch) => {
                for (key, siblings) in &batch.records {
                    self.add(node, key, siblings, context);
                }
            }
            Record::HintGone((key, replica)) => {
                self.hints.remove(&(node, key.clone(), *replica));
            }
            Record::Forgotten(_) | Record::Step(_) => {}
            Record::Released(_) => {
                let Some(storage) = context.cluster.node(node) else {
                    return;
                };
                let keeps_hint = |key: &Key| {
                    let mut hints = self.hints.iter();
                    hints.any(|(holder, hinted_key, _)| (*holder, hinted_key) == (node, key))
                };
                // An owned key that is missing was lost by a faulty disk, not released.
                let owns = |key: &Key| {
                    let layout = storage.layout();
                    layout.is_some_and(|layout| layout.serves(node, key.token()))
                };
                for (key, nodes) in &mut self.stored {
                    let is_empty = storage.cell(key).unwrap_or_default().is_empty();
                    if is_empty && !owns(key) && !keeps_hint(key) {
                        nodes.remove(&node);
                    }
                }
            }
        }
    }

    fn add(&mut self, node: NodeId, key: &Key, siblings: &Siblings, context: &CheckContext<'_>) {
        let known = context.oracle.read(key, siblings);
        let nodes = self.stored.entry(key.clone()).or_default();
        nodes.entry(node).or_default().extend(&known);
    }
}
