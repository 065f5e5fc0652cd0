//! The change to plan for.

use super::analysis::check_serving;
use super::options::require_topic;
use super::{PlanError, SlotMove};
use crate::placement::PlacementError;
use crate::placement::topology::{Edit, Role, Topology};

/// A change to a topology. The default changes nothing.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Change {
    /// Edits that are made at once.
    Edits(Vec<Edit>),
    /// A move to another topology, which may belong to another system.
    To(Box<Topology>),
}

impl Default for Change {
    fn default() -> Self {
        Self::Edits(Vec::new())
    }
}

impl Change {
    /// Returns whether there are no edits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Edits(edits) if edits.is_empty())
    }

    /// Returns whether the planner has to choose Redis slots. If so, the new topology is known only
    /// after all keys have been read.
    #[must_use]
    pub fn needs_slot_moves(&self, before: &Topology) -> bool {
        let changes_shares = |edit: &Edit| match edit {
            Edit::Add(node) => node.role == Role::Active,
            Edit::Remove(name) | Edit::Reweight(name, _) => before
                .find(name)
                .is_ok_and(|node| before.nodes()[node].role == Role::Active),
            _ => false,
        };
        before.slots().is_some()
            && self.edits().iter().any(changes_shares)
            && !self
                .edits()
                .iter()
                .any(|edit| matches!(edit, Edit::MoveSlots { .. }))
    }

    /// Returns the topology after the change and the `slot_moves` of its plan.
    ///
    /// # Errors
    ///
    /// Fails if the system cannot make the change, or no node would serve keys.
    pub fn apply(&self, before: &Topology, slot_moves: &[SlotMove]) -> Result<Topology, PlanError> {
        let after = match self {
            Self::To(after) => Topology::clone(after),
            Self::Edits(edits) => {
                let moves = slot_moves.iter().flat_map(SlotMove::edits);
                let mut after = before.clone();
                after.apply(&edits.iter().cloned().chain(moves).collect::<Vec<_>>())?;
                after
            }
        };
        require_topic(&after)?;
        check_serving(&after)?;
        Ok(after)
    }

    /// Returns a Redis Cluster before any slot moves: new masters are empty, and those that leave
    /// have weight 0. Fails if their slots would have to come from or go to a master that is down.
    pub(super) fn stage(&self, before: &Topology) -> Result<Topology, PlanError> {
        let edits = self.edits().iter().cloned().map(|edit| match edit {
            Edit::Remove(name) => Edit::Reweight(name, 0.0),
            other => other,
        });
        let staged = Self::Edits(edits.collect()).apply(before, &[])?;
        let slots = staged.slots().unwrap_or_default();
        let mut masters = slots
            .iter()
            .flatten()
            .map(|&node| &staged.nodes()[usize::from(node)]);
        if let Some(node) = masters.find(|node| !node.is_live() && node.weight == 0.0) {
            return Err(PlanError::Placement(PlacementError::Topology(format!(
                "{} is down, so it cannot hand over its slots; start it or fail over to a replica, \
                 and read the cluster again",
                node.name
            ))));
        }
        if !staged
            .nodes()
            .iter()
            .any(|node| node.is_serving() && node.is_live())
        {
            return Err(PlanError::NoNodes);
        }
        Ok(staged)
    }

    fn edits(&self) -> &[Edit] {
        match self {
            Self::Edits(edits) => edits,
            Self::To(_) => &[],
        }
    }
}
