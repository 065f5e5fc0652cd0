//! Remembers which nodes served the latest request.

use std::cell::OnceCell;

use crate::ring::NodeId;
use crate::ring::hash_ring::HashRing;
use crate::store::Outcome;
use crate::store::model::quorum::Fallback;

/// The nodes that served a request.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Route {
    /// The node that took the request: the key's first running replica, if there is one.
    pub coordinator: String,
    /// The replicas whose answers counted towards the quorum. A write also reaches the others that
    /// are running.
    pub replicas: Vec<String>,
    /// The nodes that answered in place of a replica, if the setting `strictness` is `sloppy`.
    pub fallbacks: Vec<String>,
}

/// The latest [`Route`]. Few are ever asked for, so its nodes get their names only then.
#[derive(Clone, Debug, Default)]
pub(super) struct LastRoute {
    /// `None` if the request has reached no coordinator.
    coordinator: Option<NodeId>,
    replicas: Vec<NodeId>,
    fallbacks: Vec<NodeId>,
    named: OnceCell<Route>,
}

impl LastRoute {
    pub(super) const fn clear(&mut self) {
        self.coordinator = None;
    }

    pub(super) fn record(&mut self, coordinator: NodeId, outcome: Option<&Outcome>) {
        let (replicas, fallbacks): (&[NodeId], &[Fallback]) = match outcome {
            Some(Outcome::Stored(answer) | Outcome::Values(answer)) => {
                (&answer.replicas, &answer.fallbacks)
            }
            Some(Outcome::QuorumUnreachable {
                replicas,
                fallbacks,
                ..
            }) => (replicas, fallbacks),
            Some(Outcome::Refused(_)) | None => (&[], &[]),
        };
        self.coordinator = Some(coordinator);
        self.replicas.clear();
        self.replicas.extend(replicas.iter().copied());
        self.fallbacks.clear();
        self.fallbacks
            .extend(fallbacks.iter().map(|other| other.node));
        self.named = OnceCell::new();
    }

    /// Returns the route. Its names are those in the `ring` of the first call.
    pub(super) fn name_with(&self, ring: &HashRing) -> Option<&Route> {
        let coordinator = self.coordinator?;
        let name = |&id: &NodeId| ring.name(id).unwrap_or_default().to_owned();
        Some(self.named.get_or_init(|| Route {
            coordinator: name(&coordinator),
            replicas: self.replicas.iter().map(name).collect(),
            fallbacks: self.fallbacks.iter().map(name).collect(),
        }))
    }
}
