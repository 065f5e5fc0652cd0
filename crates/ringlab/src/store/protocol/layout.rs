//! Membership: which ring a node reads by, which it writes by, and what it still serves. It knows
//! no messages and no data.
//!
//! A layout version is a ring. One change at a time leads from a version to the next, in steps
//! that every node of both rings acknowledges before the next one begins:
//!
//! | step      | reads by | writes by | serves   | a node acknowledges when                      |
//! |-----------|----------|-----------|----------|-----------------------------------------------|
//! | Announced | old      | old + new | old, new | no request of the version before is in flight |
//! |           |          |           |          | (then old owners copy what new owners lack)   |
//! | Committed | new      | old + new | old, new | no request that reads by the old is in flight |
//! | Retired   | new      | new       | old, new | no request that writes by the old is in flight|
//! | Released  | new      | new       | new      | what it no longer owns is deleted             |
//!
//! Until it is committed a change can be withdrawn instead:
//!
//! | Withdrawn | old      | old       | old, new | no request that writes by the new is in flight|
//! | Released  | old      | old       | old      | what it had gained is deleted                 |
//!
//! So at any moment requests of at most two neighbouring steps are in flight. **Every key
//! answers**: whatever a request reads by is served by everyone it may ask, because ranges are
//! served one step longer than anyone asks for them. **Nothing acknowledged is lost**: R and W of
//! one ring intersect by R + W > N; of neighbouring steps they intersect because
//!
//! - a write of the version before ended before copying began, so the copies have it. They keep
//!   the count of its quorum: the new owner in place i of a list becomes a copy of the old owner
//!   that it displaces ([`Movement`]), so W old owners become W new ones;
//! - every write from Announced to Committed needs W of the old list *and* W of the new one, so it
//!   is seen by whichever ring is read;
//! - Committed begins after all copies are confirmed, Retired when nobody reads by the old ring.
//!
//! An old owner deletes at Released, which is after confirmation and after retirement. A node that
//! gains ranges gives dots as a new actor from Announced on (see [`crate::store::model::version`]).
//!
//! A write of a change that is withdrawn was acknowledged by W of the old list: nothing is lost.
//! **Who leads takes Announced, Committed and Withdrawn first, on its disk, before it tells anyone**:
//! so what it has not stored before a crash nobody has heard of, and a change is either committed or
//! withdrawn, by the one disk that says which. A disk that loses what it had stored breaks that: so who
//! began again asks the others before it plans.
//!
//! **Lost nodes** acknowledge nothing, for they are dead. What one of them had is copied from all
//! old owners that remain, since nobody knows on which of them its writes were, too: W owners of
//! whom some are lost become as many that have the write, if one is left that has it. From Announced
//! on nobody takes a request from a lost node. So one that is alive after all, behind a cut, gets no
//! quorum that needs another one; what it had sent before is in the copies. When the change is over
//! it is told, and hands on what it keeps for others.
//!
//! **A leader that is lost**, or another node in the middle of a change, holds the change up until
//! an operator says so. Then any node that knows the change leads on with a higher term. It first
//! asks all others to follow it: from then on they heed no earlier leader and take no request from
//! the lost that is a step behind. It hears from each the last step it took. If none took Committed, or
//! one took Withdrawn, only the lost can have committed: the change is withdrawn. Else all is copied, and
//! it goes on.
//!
//! [`Movement`]: crate::ring::movement::Movement

/// What an operator wants, and the plan that follows from it.
mod change;
/// By what requests go, and who serves a token.
mod placement;

use std::cmp::Ordering;
use std::sync::Arc;

use crate::ring::{NodeId, Ring};
use crate::sorted::SortedSet;
use crate::store::model::quorum::Sizes;

pub use self::change::{Bereft, Change, ChangeError, MembershipChange};
pub use self::placement::Placement;

/// What every node has done of a change, in this order: a change is either withdrawn, or committed
/// and retired.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Step {
    /// It writes to old and new owners and reads from the old.
    Announced,
    /// The change does not take place: it writes to the old owners alone again.
    Withdrawn,
    /// It reads from the new owners, still writing to both.
    Committed,
    /// It neither reads nor writes by the old ring.
    Retired,
    /// It has let go what it does not own. The change is over.
    Released,
}

/// Which step of which change a node, or a request, is at. Later stages are greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Stage {
    /// The layout version that the change leads to.
    pub version: u64,
    /// The step.
    pub step: Step,
}

/// Who leads a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lead {
    /// 0 of the node that planned it; one more each time that one leads on. Of two with one term
    /// the node with the higher id leads.
    pub term: u64,
    /// The node: acknowledgements go there.
    pub leader: NodeId,
    /// Nodes that were lost while the change was under way, beside those it was planned without.
    pub lost: SortedSet<NodeId>,
}

/// What one node knows of the membership.
#[derive(Clone, Debug)]
pub struct Layout {
    version: u64,
    placement: Placement,
    under_way: Option<UnderWay>,
    /// Who led to this version at last.
    ended_by: Option<NodeId>,
}

#[derive(Clone, Debug)]
struct UnderWay {
    change: Arc<Change>,
    step: Step,
    lead: Lead,
}

impl Lead {
    /// The one of the highest rank leads.
    pub(crate) const fn rank(&self) -> (u64, NodeId) {
        (self.term, self.leader)
    }
}

impl UnderWay {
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
    /// The step after it, if it is not the last; of a change that goes on.
    ///
    /// ```
    /// use ringlab::store::protocol::layout::Step;
    /// assert_eq!(Step::Announced.next(), Some(Step::Committed));
    /// assert_eq!(Step::Withdrawn.next(), Some(Step::Released));
    /// ```
    #[must_use]
    pub const fn next(self) -> Option<Self> {
        match self {
            Self::Announced => Some(Self::Committed),
            Self::Committed => Some(Self::Retired),
            Self::Withdrawn | Self::Retired => Some(Self::Released),
            Self::Released => None,
        }
    }

    /// Whether this one may come right before another.
    ///
    /// ```
    /// use ringlab::store::protocol::layout::Step;
    /// assert!(Step::Announced.leads_to(Step::Withdrawn));
    /// assert!(!Step::Committed.leads_to(Step::Withdrawn), "it can only go on");
    /// ```
    #[must_use]
    pub fn leads_to(self, step: Self) -> bool {
        self.next() == Some(step) || (self, step) == (Self::Announced, Self::Withdrawn)
    }
}

impl Layout {
    /// A layout that is settled.
    ///
    /// ```
    /// use ringlab::{HashRing, store::protocol::layout::{Layout, Step}, store::model::settings::Settings};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?.ring().clone();
    /// let layout = Layout::settled(7, ring.into(), Settings::DEFAULT.sizes());
    /// assert_eq!((layout.stage().version, layout.stage().step), (7, Step::Released));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub const fn settled(version: u64, ring: Arc<Ring>, sizes: Sizes) -> Self {
        Self {
            version,
            placement: Placement { ring, sizes },
            under_way: None,
            ended_by: None,
        }
    }

    /// What a node that joins knows at first: the change that makes it join.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement}, ring::{NodeId, NodeSpec}, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let (id, name) = (NodeId(2), "cedar".parse()?);
    /// let cedar = NodeSpec { id, name, weight: Default::default(), zone: Default::default() };
    /// let wanted = MembershipChange { add: vec![cedar], ..Default::default() };
    /// let layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert!(layout.has(id) && layout.reads().node(id).is_none());
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn announced(change: Arc<Change>) -> Self {
        Self {
            version: change.version - 1,
            placement: change.before.clone(),
            under_way: Some(UnderWay::announced(change)),
            ended_by: None,
        }
    }

    /// Where it is.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement, Stage, Step}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// # let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::settled(1, before.ring.clone(), before.sizes);
    /// assert_eq!(layout.stage(), Stage { version: 1, step: Step::Released });
    /// layout.announce(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert_eq!(layout.stage(), Stage { version: 2, step: Step::Announced });
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn stage(&self) -> Stage {
        match &self.under_way {
            Some(UnderWay { change, step, .. }) => Stage {
                version: change.version,
                step: *step,
            },
            None => Stage {
                version: self.version,
                step: Step::Released,
            },
        }
    }

    /// The change under way, if any.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::settled(1, before.ring.clone(), before.sizes);
    /// assert!(layout.change().is_none());
    /// layout.announce(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert_eq!(layout.change().map(|change| &change.wanted), Some(&wanted));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn change(&self) -> Option<&Arc<Change>> {
        self.under_way.as_ref().map(|under_way| &under_way.change)
    }

    /// Who leads it.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// # let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert_eq!(layout.lead().map(|lead| (lead.term, lead.leader)), Some((0, NodeId(0))));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn lead(&self) -> Option<&Lead> {
        self.under_way.as_ref().map(|under_way| &under_way.lead)
    }

    /// Another node leads it from now on, or the same one without others, too; whether that is news.
    /// One of an earlier term does not, and who is lost stays so.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, Lead, MembershipChange, Placement}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// # let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// let lead = Lead { term: 1, leader: NodeId(1), lost: [NodeId(0)].into_iter().collect() };
    /// assert!(layout.follow(&lead));
    /// assert!(layout.has_lost(NodeId(0)));
    /// assert!(!layout.follow(&lead), "it does already");
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    pub fn follow(&mut self, lead: &Lead) -> bool {
        let Some(under_way) = &mut self.under_way else {
            return false;
        };
        let known = &under_way.lead;
        let is_news = match lead.rank().cmp(&known.rank()) {
            Ordering::Less => false,
            Ordering::Equal => lead.lost != known.lost && lead.lost.is_superset(&known.lost),
            Ordering::Greater => true,
        };
        if is_news {
            under_way.lead = lead.clone();
        }
        is_news
    }

    /// Who led to the settled version, as far as this node took part or remembers.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement, Step}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// # let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert_eq!(layout.ended_by(), None);
    /// layout.take(Step::Withdrawn);
    /// layout.take(Step::Released);
    /// assert_eq!(layout.ended_by(), Some(NodeId(0)));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub const fn ended_by(&self) -> Option<NodeId> {
        self.ended_by
    }

    /// The version that was settled last, and what it is: a change under way comes after them.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement, Step}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// layout.take(Step::Committed);
    /// let (version, placement) = layout.settled_in();
    /// assert_eq!((version, placement.ring.len(), layout.reads().len()), (1, 3, 2));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub const fn settled_in(&self) -> (u64, &Placement) {
        (self.version, &self.placement)
    }

    /// The same before the change under way, if there is one.
    pub(crate) fn before(&self) -> Self {
        Self {
            under_way: None,
            ..self.clone()
        }
    }

    /// The same before it was withdrawn.
    pub(crate) fn as_announced(&self) -> Self {
        let mut layout = self.clone();
        if let Some(under_way) = &mut layout.under_way {
            under_way.step = Step::Announced;
        }
        layout
    }

    /// Begins a change. The one before must be over.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// # let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::settled(1, before.ring.clone(), before.sizes);
    /// layout.announce(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert_eq!((layout.settled_in().0, layout.stage().version), (1, 2));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    pub fn announce(&mut self, change: Arc<Change>) {
        debug_assert!(self.under_way.is_none() && change.version > self.version);
        self.under_way = Some(UnderWay::announced(change));
    }

    /// Whether a change follows on it, or on one of the same placement: changes between them were
    /// withdrawn.
    pub(crate) fn is_before(&self, change: &Change) -> bool {
        self.stage().version + 1 == change.version || self.placement == change.before
    }

    /// Takes the next step of the change under way.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// while let Some(step) = layout.stage().step.next() {
    ///     layout.take(step);
    /// }
    /// assert!(layout.change().is_none() && !layout.has(NodeId(2)));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    pub fn take(&mut self, step: Step) {
        let Some(under_way) = &mut self.under_way else {
            return;
        };
        debug_assert!(step > under_way.step, "steps come in order");
        let was = std::mem::replace(&mut under_way.step, step);
        if step == Step::Released {
            self.version = under_way.change.version;
            self.ended_by = Some(under_way.lead.leader);
            if was != Step::Withdrawn {
                self.placement = under_way.change.after.clone();
            }
            self.under_way = None;
        }
    }

    /// Remembers who led to the settled version.
    pub(crate) const fn was_ended_by(&mut self, leader: Option<NodeId>) {
        self.ended_by = leader;
    }

    /// Ids that a change gave which was withdrawn are not given again: for whoever plans the next.
    /// O(points of the ring).
    pub(crate) fn keep_ids_of(&mut self, change: &Change) {
        self.placement = change.withdrawn();
    }

    /// There is a later version of the same placement: changes that this node had no part in were
    /// withdrawn. Its ring is equal, but also knows the ids that they gave: those are not given again.
    pub(crate) fn goes_on_as(&mut self, version: u64, placement: Placement) {
        debug_assert!(self.under_way.is_none() && version >= self.version);
        debug_assert!(self.placement == placement);
        (self.version, self.placement) = (version, placement);
    }

    /// Whether a node takes part: in the layout in force, or in the change under way.
    ///
    /// ```
    /// use ringlab::{HashRing, store::protocol::layout::Layout, ring::NodeId, store::model::settings::Settings};
    /// let names = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let layout = Layout::settled(1, names.ring().clone().into(), Settings::DEFAULT.sizes());
    /// assert!(layout.has(names.id("birch")?) && !layout.has(NodeId(2)));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn has(&self, node: NodeId) -> bool {
        let is_on = |placement: &Placement| placement.ring.node(node).is_some();
        match &self.under_way {
            Some(under_way) => {
                let Change { before, after, .. } = &*under_way.change;
                (is_on(before) || is_on(after)) && !under_way.has_lost(node)
            }
            None => is_on(&self.placement),
        }
    }

    /// Whether the change under way goes on without a node, for it is lost.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let wanted = MembershipChange { lost: vec![NodeId(2)], ..Default::default() };
    /// let layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert!(layout.has_lost(NodeId(2)) && !layout.has_lost(NodeId(1)));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn has_lost(&self, node: NodeId) -> bool {
        let under_way = self.under_way.as_ref();
        under_way.is_some_and(|under_way| under_way.has_lost(node))
    }
}

#[cfg(test)]
mod tests;
