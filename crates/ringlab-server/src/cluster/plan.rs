//! Turns an operator's edit into a request for the core, and describes the resulting plan.

use ringlab::ring::{NodeId, NodeSpec, Ring, RingError, Weight, Zone};
use ringlab::store::protocol::layout::{Change, MembershipChange};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::view::share;

#[derive(Serialize, Deserialize)]
pub(crate) enum Edit {
    Add(NewNode),
    Update(NodeId, NodeUpdate),
    Remove(NodeId),
    Replace(NodeId),
}

#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewNode {
    /// Determines the node's positions on the ring. Defaults to `node-` and the id.
    name: Option<String>,
    /// The relative amount of data to hold, from 0 to 100. Defaults to 1.
    weight: Option<f64>,
    zone: Option<String>,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NodeUpdate {
    weight: Option<f64>,
    zone: Option<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Progress {
    #[default]
    Preview,
    Running,
    Done,
}

/// A membership change and the data that it moves.
#[derive(Default, Serialize, Deserialize, ToSchema)]
pub(crate) struct Plan {
    pub(crate) state: Progress,
    /// The layout version that the change produces.
    pub(super) layout: u64,
    added: Vec<u32>,
    removed: Vec<u32>,
    /// Nodes that are removed without handing over their data.
    lost: Vec<u32>,
    pub(super) transfers: Vec<Transfer>,
    /// Keys to copy, counted once per copy.
    pub(super) keys_estimated: u64,
    /// The share of the ring in which a write may exist only on lost nodes.
    pub(super) share_at_risk: f64,
}

#[derive(Serialize, Deserialize, ToSchema)]
pub(super) struct Transfer {
    from: u32,
    to: u32,
    /// The share of the ring, from 0 to 1.
    share: f64,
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
            Self::Add(node) => request.add.push(node.to_spec(ring, new_id)?),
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

impl NewNode {
    fn to_spec(&self, ring: &Ring, id: NodeId) -> Result<NodeSpec, RingError> {
        let mut spec = default_spec(id);
        // An operator may have given this name to an earlier node.
        while ring.id_of(spec.name.as_str()).is_some() {
            spec.name = format!("{}-{}", spec.name, id.0).parse()?;
        }
        Ok(NodeSpec {
            id,
            name: self.name.as_deref().map_or(Ok(spec.name), str::parse)?,
            weight: self.weight.map_or(Ok(spec.weight), Weight::try_from)?,
            zone: self.zone.as_deref().map_or(Ok(spec.zone), str::parse)?,
        })
    }
}

/// Returns the first id from `id` on that the ring has never had. A rebuilt manifest can lag it.
pub(super) fn unused_id(ring: &Ring, mut id: NodeId) -> NodeId {
    while id.0 < u32::MAX && ring.clone().add(default_spec(id)) == Err(RingError::IdTaken(id)) {
        id.0 += 1;
    }
    id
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

impl Plan {
    /// Describes `change` in a cluster of about `keys` keys.
    pub(super) fn new(change: &Change, keys: u64) -> Self {
        let mut transfers = Vec::new();
        for (from, targets) in change.copies.iter() {
            transfers.extend(targets.iter().map(|(to, ranges)| Transfer {
                from: from.0,
                to: to.0,
                share: share(ranges),
            }));
        }
        let copied: f64 = transfers.iter().map(|transfer| transfer.share).sum();
        let loss = change.possible_data_loss();
        Self {
            state: Progress::Preview,
            layout: change.version,
            added: change.wanted.add.iter().map(|node| node.id.0).collect(),
            removed: change.wanted.remove.iter().map(|id| id.0).collect(),
            lost: change.wanted.lost.iter().map(|id| id.0).collect(),
            transfers,
            keys_estimated: (copied * keys as f64).round() as u64,
            share_at_risk: share(&loss.of_all.union(&loss.of_a_quorum)),
        }
    }

    /// Describes an edit that leaves the layout as it is.
    pub(super) fn empty(layout: u64) -> Self {
        Self {
            layout,
            ..Self::default()
        }
    }
}
