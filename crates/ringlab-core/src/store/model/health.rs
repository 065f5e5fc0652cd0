//! Node health as spread by gossip, following Das, Gupta and Motivala, "SWIM" (2002).
//!
//! Each node has an incarnation number that only it may increment, to refute a suspicion. Statuses
//! are totally ordered, by incarnation and then by severity, and merging keeps the greater one. All
//! nodes therefore converge, however updates are reordered or duplicated.

use crate::ring::NodeId;

/// The perceived health of a node. Within an incarnation, later variants override earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Health {
    /// No failure has been reported.
    #[default]
    Up,
    /// The node missed a probe and may refute the suspicion.
    Suspect,
    /// The node did not refute a suspicion in time. It may still do so.
    Down,
}

/// A node's health in one incarnation. Newer statuses compare greater.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::internal::model::{Health, Status};
/// let suspect = Status::default().with_health(Health::Suspect);
/// // Only a refutation by the node itself clears the suspicion.
/// assert_eq!(suspect.join(Status::default()), suspect);
/// assert_eq!(suspect.join(suspect.refuted()).health, Health::Up);
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct Status {
    /// Counter that the node increments to refute a suspicion.
    pub incarnation: u64,
    /// The health reported in this incarnation.
    pub health: Health,
}

/// A gossiped status of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct GossipUpdate {
    /// The node that the update describes.
    pub node: NodeId,
    /// The node's status.
    pub status: Status,
}

impl Status {
    /// Returns the newer of two statuses.
    #[must_use]
    pub fn join(self, other: Self) -> Self {
        self.max(other)
    }

    /// Returns a status with the same incarnation and the given health.
    #[must_use]
    pub const fn with_health(self, health: Health) -> Self {
        Self { health, ..self }
    }

    /// Returns the node's refutation: the lowest `Up` status that is not older than this one.
    #[must_use]
    pub const fn refuted(self) -> Self {
        Self {
            incarnation: match self.health {
                Health::Up => self.incarnation,
                Health::Suspect | Health::Down => self.incarnation.saturating_add(1),
            },
            health: Health::Up,
        }
    }
}

#[cfg(test)]
mod tests;
