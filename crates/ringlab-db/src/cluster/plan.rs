//! Turns an operator's edit into a request for the core, and describes the resulting plan.

use ringlab_client::{NewNode, NodeUpdate, Plan, Progress, Transfer};
use ringlab_core::ring::{NodeId, NodeSpec, Ring, RingError, Weight, Zone};
use ringlab_core::store::protocol::layout::{Change, MembershipChange};
use serde::{Deserialize, Serialize};

use super::view::share;

#[derive(Serialize, Deserialize)]
pub enum Edit {
    Add(NewNode),
    Update(NodeId, NodeUpdate),
    Remove(NodeId),
    Replace(NodeId),
}

impl Edit {
    /// Returns the node that the edit takes out of the cluster.
    pub(super) fn departing(&self) -> Option<NodeId> {
        match *self {
            Self::Remove(id) | Self::Replace(id) => Some(id),
            Self::Add(_) | Self::Update(..) => None,
        }
    }

    pub(super) fn to_request(
        &self,
        ring: &Ring,
        new_id: NodeId,
        lost: &[NodeId],
    ) -> Result<MembershipChange, RingError> {
        let member = |id| ring.node(id).ok_or(RingError::UnknownNode(id));
        let mut request = MembershipChange::default();
        request
            .lost
            .extend(lost.iter().filter(|&&id| member(id).is_ok()));
        request
            .remove
            .extend(self.departing().filter(|id| !lost.contains(id)));
        match self {
            Self::Add(node) => request.add.push(new_spec(node, ring, new_id)?),
            Self::Update(id, update) => {
                member(*id)?;
                if let Some(weight) = update.weight {
                    request.reweight.push((*id, weight.try_into()?));
                }
                if let Some(zone) = &update.zone {
                    request.rezone.push((*id, zone.parse()?));
                }
            }
            Self::Replace(id) => request.add.push(NodeSpec {
                id: new_id,
                ..member(*id)?.clone()
            }),
            Self::Remove(_) => {}
        }
        Ok(request)
    }
}

fn new_spec(node: &NewNode, ring: &Ring, id: NodeId) -> Result<NodeSpec, RingError> {
    let mut spec = default_spec(id);
    // An operator may have given this name to an earlier node.
    while ring.id_of(spec.name.as_str()).is_some() {
        spec.name = format!("{}-{}", spec.name, id.0).parse()?;
    }
    Ok(NodeSpec {
        id,
        name: node.name.as_deref().map_or(Ok(spec.name), str::parse)?,
        weight: node.weight.map_or(Ok(spec.weight), Weight::try_from)?,
        zone: node.zone.as_deref().map_or(Ok(spec.zone), str::parse)?,
    })
}

pub(super) fn default_spec(id: NodeId) -> NodeSpec {
    NodeSpec {
        id,
        name: format!("node-{}", id.0)
            .parse()
            .expect("the name is short and printable"),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}

/// Returns the copies that `change` makes for each key of the cluster. A range that several replicas
/// send to one node counts once.
pub(super) fn copied_share(change: &Change) -> f64 {
    let received = change.nodes.iter().map(|&node| change.copied_to(node));
    received.map(|ranges| share(&ranges)).sum()
}

/// Describes `change` in a cluster of about `keys` keys.
pub(super) fn describe(change: &Change, keys: u64) -> Plan {
    let mut transfers = Vec::new();
    for (from, targets) in change.copies.iter() {
        transfers.extend(targets.iter().map(|(to, ranges)| Transfer {
            from: from.0,
            to: to.0,
            share: share(ranges),
        }));
    }
    let loss = change.possible_data_loss();
    Plan {
        state: Progress::Preview,
        layout: change.version,
        added: change.wanted.add.iter().map(|node| node.id.0).collect(),
        removed: change.wanted.remove.iter().map(|id| id.0).collect(),
        lost: change.wanted.lost.iter().map(|id| id.0).collect(),
        transfers,
        keys_estimated: (copied_share(change) * keys as f64).round() as u64,
        share_at_risk: share(&loss.of_all.union(&loss.of_a_quorum)),
    }
}
