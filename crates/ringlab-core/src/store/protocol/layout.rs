//! The cluster layout: the rings that a node reads from, writes to and serves.
//!
//! Each layout version is a ring with its quorum config. One change at a time leads to the next
//! version, in steps. Every node of both rings acknowledges a step before the next one starts.
//!
//! | Step      | Reads | Writes    | Serves    | Acknowledged when                            |
//! |-----------|-------|-----------|-----------|----------------------------------------------|
//! | Announced | old   | old + new | old + new | requests of the previous version have ended  |
//! | Committed | new   | old + new | old + new | reads from the old ring have ended           |
//! | Retired   | new   | new       | old + new | writes to the old ring have ended            |
//! | Released  | new   | new       | new       | ranges that are no longer owned are deleted  |
//!
//! Old owners copy data to new owners between Announced and Committed. Until it is committed, a
//! change can be aborted instead:
//!
//! | Step      | Reads | Writes    | Serves    | Acknowledged when                            |
//! |-----------|-------|-----------|-----------|----------------------------------------------|
//! | Withdrawn | old   | old       | old + new | writes to the new ring have ended            |
//! | Released  | old   | old       | old       | ranges gained in the change are deleted      |
//!
//! # Guarantees
//!
//! The requests in flight span at most two adjacent steps. **Every key stays available**, because a
//! range is served for one step longer than any request uses it.
//!
//! **No acknowledged write is lost.** Within one ring, read and write quorums intersect when
//! R + W > N. Across adjacent steps they intersect because:
//!
//! - Writes of the previous version end before copying starts, so the copies include them. Each new
//!   owner copies from the old owner that it displaces (see [`Movement`]), so a write on W old
//!   owners ends up on W new ones.
//! - Writes at Announced and Committed need W old owners *and* W new owners, so a read from either
//!   ring sees them. For the same reason, an abort loses nothing.
//! - Committed starts after all copies are acknowledged, and Retired after the last read from the
//!   old ring. Old owners delete data only after both, at Released.
//!
//! From Announced on, a node that gains ranges issues dots as a new actor (see
//! [`crate::store::model::version`]).
//!
//! # Failures
//!
//! **Leader crash.** The leader persists Announced, Committed and Withdrawn before sending them. No
//! peer can know of a decision that a crash undoes, and one disk decides between commit and abort.
//! A disk that loses synced data breaks this, so a restarted node polls its peers before it plans.
//!
//! **Lost nodes.** A change does not wait for nodes that an operator declares lost. Their ranges are
//! copied from every remaining owner, since any of those may hold a given write. If one copy of a
//! write survives, it is therefore back on W owners afterwards. From Announced on, peers decline
//! requests from a lost node. If it is only partitioned, it cannot reach a quorum that involves
//! them, and its earlier writes are in the copies. It learns the new layout after the change, and
//! then delivers its hints.
//!
//! **Takeover.** If the leader or another participant fails for good, the change stalls until an
//! operator declares that node lost. Any node that knows the change can then lead it in a higher
//! term. It first asks every peer to follow it, after which they ignore earlier leaders and decline
//! stale requests from lost nodes. Each peer reports its last step. If none took Committed, or any
//! took Withdrawn, only lost nodes can have committed and the change is aborted. Otherwise all data
//! has been copied and the change continues.
//!
//! [`Movement`]: crate::ring::movement::Movement

pub(crate) mod change;
pub(crate) mod placement;
pub(crate) mod progress;

use std::cmp::Ordering;
use std::sync::Arc;

use crate::ring::{NodeId, Ring};
use crate::sorted::SortedSet;
use crate::store::model::quorum::QuorumConfig;

pub use self::change::ChangeError;
pub(crate) use self::change::PossibleDataLoss;
pub use self::change::{Change, MembershipChange};
pub use self::placement::Placement;
pub use self::progress::Step;
pub(crate) use self::progress::{Lead, Stage};

/// One node's view of the membership: the last settled placement and any change in progress.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::HashRing;
/// use ringlab::ring::NodeId;
/// use ringlab::store::model::settings::Settings;
/// use ringlab::store::protocol::layout::{Change, Layout, MembershipChange, Step};
///
/// let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
/// let mut layout = Layout::settled(1, ring.into(), Settings::DEFAULT.quorum_config());
/// let request = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
/// let change = Change::plan(2, NodeId(0), layout.placement().clone(), &request)?;
///
/// layout.announce(change.into());
/// assert_eq!(layout.reads().len(), 3);
/// layout.take(Step::Committed);
/// assert_eq!(layout.reads().len(), 2);
/// layout.take(Step::Retired);
/// layout.take(Step::Released);
/// assert!(layout.change().is_none() && !layout.has(NodeId(2)));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
pub struct Layout {
    version: u64,
    placement: Placement,
    active: Option<ActiveChange>,
    /// The final leader of the change that produced `version`.
    ended_by: Option<NodeId>,
}

#[derive(Clone, Debug)]
struct ActiveChange {
    change: Arc<Change>,
    step: Step,
    lead: Lead,
}

impl ActiveChange {
    fn announced(change: Arc<Change>) -> Self {
        Self {
            lead: Lead {
                term: 0,
                leader: change.leader,
                lost: SortedSet::new(),
            },
            change,
            step: Step::Announced,
        }
    }

    fn has_lost(&self, node: NodeId) -> bool {
        self.change.lost.contains(&node) || self.lead.lost.contains(&node)
    }
}

impl Step {
    /// Returns the next step if no abort intervenes, or `None` after `Released`.
    #[must_use]
    pub const fn next(self) -> Option<Self> {
        match self {
            Self::Announced => Some(Self::Committed),
            Self::Committed => Some(Self::Retired),
            Self::Withdrawn | Self::Retired => Some(Self::Released),
            Self::Released => None,
        }
    }

    /// Returns whether `step` may directly follow this one.
    #[must_use]
    pub(crate) fn leads_to(self, step: Self) -> bool {
        self.next() == Some(step) || (self, step) == (Self::Announced, Self::Withdrawn)
    }
}

impl Layout {
    /// Creates a layout with no change in progress.
    #[must_use]
    pub const fn settled(version: u64, ring: Arc<Ring>, quorum: QuorumConfig) -> Self {
        Self {
            version,
            placement: Placement {
                ring,
                sizes: quorum,
            },
            active: None,
            ended_by: None,
        }
    }

    /// Creates a layout at the `Announced` step of `change`. This is a joining node's first layout.
    #[must_use]
    pub fn announced(change: Arc<Change>) -> Self {
        Self {
            version: change.version - 1,
            placement: change.before.clone(),
            active: Some(ActiveChange::announced(change)),
            ended_by: None,
        }
    }

    /// Returns the current stage. A settled layout is at `Released`.
    #[must_use]
    #[doc(hidden)]
    pub fn stage(&self) -> Stage {
        match &self.active {
            Some(ActiveChange { change, step, .. }) => Stage {
                version: change.version,
                step: *step,
            },
            None => Stage {
                version: self.version,
                step: Step::Released,
            },
        }
    }

    /// Returns the change in progress, if any.
    #[must_use]
    pub fn change(&self) -> Option<&Arc<Change>> {
        self.active.as_ref().map(|active| &active.change)
    }

    /// Returns the leadership of the change in progress, if any.
    #[must_use]
    #[doc(hidden)]
    pub fn lead(&self) -> Option<&Lead> {
        self.active.as_ref().map(|active| &active.lead)
    }

    /// Adopts `lead` if it outranks the current leadership, or has the same rank and declares
    /// additional nodes lost. Returns whether it was adopted.
    #[doc(hidden)]
    pub fn follow(&mut self, lead: &Lead) -> bool {
        let Some(active) = &mut self.active else {
            return false;
        };
        let current = &active.lead;
        let is_newer = match lead.rank().cmp(&current.rank()) {
            Ordering::Less => false,
            Ordering::Equal => lead.lost != current.lost && lead.lost.is_superset(&current.lost),
            Ordering::Greater => true,
        };
        if is_newer {
            active.lead = lead.clone();
        }
        is_newer
    }

    /// Returns the final leader of the change that produced the settled version, if known.
    #[must_use]
    pub const fn ended_by(&self) -> Option<NodeId> {
        self.ended_by
    }

    /// Returns the last settled version and its placement, ignoring any change in progress.
    #[must_use]
    pub const fn last_settled(&self) -> (u64, &Placement) {
        (self.version, &self.placement)
    }

    /// Returns a copy without the change in progress.
    pub(crate) fn before(&self) -> Self {
        Self {
            active: None,
            ..self.clone()
        }
    }

    /// Returns a copy with the change in progress reset to `Announced`.
    pub(crate) fn as_announced(&self) -> Self {
        let mut layout = self.clone();
        if let Some(active) = &mut layout.active {
            active.step = Step::Announced;
        }
        layout
    }

    /// Starts `change`. The previous change must have ended, and the version must increase.
    pub fn announce(&mut self, change: Arc<Change>) {
        debug_assert!(self.active.is_none() && change.version > self.version);
        self.active = Some(ActiveChange::announced(change));
    }

    /// Returns whether `change` starts from this layout, either directly or after aborted changes.
    pub(crate) fn is_before(&self, change: &Change) -> bool {
        self.stage().version + 1 == change.version || self.placement == change.before
    }

    /// Advances the change in progress to `step`, which must be later than the current step.
    /// `Released` settles the layout. Does nothing if no change is in progress.
    pub fn take(&mut self, step: Step) {
        let Some(active) = &mut self.active else {
            return;
        };
        debug_assert!(step > active.step, "steps must be taken in order");
        let previous = std::mem::replace(&mut active.step, step);
        if step == Step::Released {
            self.version = active.change.version;
            self.ended_by = Some(active.lead.leader);
            if previous != Step::Withdrawn {
                self.placement = active.change.after.clone();
            }
            self.active = None;
        }
    }

    /// Records the leader that produced the settled version.
    pub(crate) const fn set_ended_by(&mut self, leader: Option<NodeId>) {
        self.ended_by = leader;
    }

    /// Reserves the node ids of an aborted change, so that later changes do not reuse them.
    /// O(virtual nodes).
    pub(crate) fn reserve_ids_of(&mut self, change: &Change) {
        self.placement = change.placement_after_abort();
    }

    /// Skips aborted changes that this node missed. `placement` equals the current one, but its
    /// ring also reserves the node ids that those changes allocated.
    pub(crate) fn skip_to_version(&mut self, version: u64, placement: Placement) {
        debug_assert!(self.active.is_none() && version >= self.version);
        debug_assert!(self.placement == placement);
        self.version = version;
        self.placement = placement;
    }

    /// Returns whether `node` is a member. During a change, members are the nodes of either ring
    /// that have not been declared lost.
    #[must_use]
    pub fn has(&self, node: NodeId) -> bool {
        let contains = |placement: &Placement| placement.ring.node(node).is_some();
        match &self.active {
            Some(active) => {
                let Change { before, after, .. } = &*active.change;
                (contains(before) || contains(after)) && !active.has_lost(node)
            }
            None => contains(&self.placement),
        }
    }

    /// Returns whether `node` has been declared lost in the change in progress.
    #[must_use]
    pub fn has_lost(&self, node: NodeId) -> bool {
        let active = self.active.as_ref();
        active.is_some_and(|active| active.has_lost(node))
    }
}

#[cfg(test)]
mod tests;
