//! Which nodes hold a token, and by which of two such placements a request goes while a change is under
//! way. It knows no messages and no data.

use std::sync::Arc;

use crate::ring::hash::Token;
use crate::ring::{NodeId, PreferenceList, Replication, Ring};
use crate::store::model::quorum::Sizes;

use super::{Layout, Step, UnderWay};

/// A layout version: the nodes, how many of them hold a key and how many replies are enough.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// The nodes.
    pub ring: Arc<Ring>,
    /// N, R and W.
    pub sizes: Sizes,
}

impl Placement {
    /// The nodes that hold a token.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::hash::token, store::protocol::layout::Placement, store::model::settings::Settings};
    /// let names = HashRing::builder().nodes(["amber", "birch", "cedar", "dogwood"]).build()?;
    /// let placement = Placement { ring: names.ring().clone().into(), sizes: Settings::DEFAULT.sizes() };
    /// let replicas = placement.replicas(token(b"user:42"));
    /// assert_eq!((replicas.len(), names.name(replicas[0])), (3, names.primary("user:42")));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn replicas(&self, token: Token) -> PreferenceList {
        let replication = self.sizes.replication;
        self.ring.preference_list(token, replication)
    }

    fn owns(&self, node: NodeId, token: Token) -> bool {
        self.replicas(token).contains(&node)
    }

    /// N, R and W as its nodes can give them.
    ///
    /// ```
    /// use ringlab::{HashRing, store::protocol::layout::Placement, store::model::settings::Settings};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?.ring().clone();
    /// let placement = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// assert_eq!((placement.sizes.replication.n, placement.sizes_in_force().replication.n), (3, 2));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn sizes_in_force(&self) -> Sizes {
        self.sizes.among(self.ring.storage_nodes())
    }

    /// Whether reads by it meet what `before` acknowledged without everyone having everything.
    pub(super) fn reads_meet_writes_of(&self, before: &Self) -> bool {
        let before = before.sizes_in_force();
        self.sizes_in_force().meet_writes_of(&before)
    }

    pub(super) fn lists(&self) -> (&Ring, Replication) {
        (&self.ring, self.sizes.replication)
    }
}

impl Layout {
    /// The ring that reads go by.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement, Step}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert_eq!(layout.reads().len(), 3);
    /// layout.take(Step::Committed);
    /// assert_eq!(layout.reads().len(), 2);
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn reads(&self) -> &Arc<Ring> {
        &self.placement().ring
    }

    /// What reads go by.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement, Step}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let sizes = Settings { r: 1, w: 3, ..Settings::DEFAULT }.sizes();
    /// let wanted = MembershipChange { sizes: Some(sizes), ..Default::default() };
    /// let mut layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// assert_eq!(layout.placement().sizes.r, 2);
    /// layout.take(Step::Committed);
    /// assert_eq!(layout.placement().sizes.r, 1);
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn placement(&self) -> &Placement {
        match &self.under_way {
            Some(UnderWay { change, step, .. }) if *step >= Step::Committed => &change.after,
            _ => &self.placement,
        }
    }

    /// What writes go by: that of reads, and during a change the other one, too.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement, Step}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// # let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let change = std::sync::Arc::new(Change::plan(2, NodeId(0), before, &wanted)?);
    /// let mut layout = Layout::announced(change.clone());
    /// assert_eq!(layout.writes(), (&change.before, Some(&change.after)));
    /// layout.take(Step::Committed);
    /// assert_eq!(layout.writes(), (&change.after, Some(&change.before)));
    /// layout.take(Step::Retired);
    /// assert_eq!(layout.writes(), (&change.after, None));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn writes(&self) -> (&Placement, Option<&Placement>) {
        let other = self.under_way.as_ref().and_then(|under_way| {
            let change = &under_way.change;
            match under_way.step {
                Step::Announced => Some(&change.after),
                Step::Committed => Some(&change.before),
                _ => None,
            }
        });
        (self.placement(), other)
    }

    /// Whether `node` answers for `token`: it is an owner in either ring of a change, up to the
    /// end of the change.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::{Change, Layout, MembershipChange, Placement, Step}, ring::NodeId, store::model::settings::Settings};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let before = Placement { ring: ring.into(), sizes: Settings::DEFAULT.sizes() };
    /// let wanted = MembershipChange { remove: vec![NodeId(2)], ..Default::default() };
    /// let mut layout = Layout::announced(Change::plan(2, NodeId(0), before, &wanted)?.into());
    /// let token = ringlab::ring::hash::token(b"user:42");
    /// layout.take(Step::Committed);
    /// layout.take(Step::Retired);
    /// assert!(layout.serves(NodeId(2), token), "a late request may still come");
    /// layout.take(Step::Released);
    /// assert!(!layout.serves(NodeId(2), token));
    /// # Ok::<(), ringlab::store::protocol::layout::ChangeError>(())
    /// ```
    #[must_use]
    pub fn serves(&self, node: NodeId, token: Token) -> bool {
        let owns = |placement: &Placement| placement.owns(node, token);
        match self.change() {
            Some(change) => owns(&change.before) || owns(&change.after),
            None => owns(&self.placement),
        }
    }

    /// Whether `node` owns `token` whether the change under way is committed or withdrawn: what only it is
    /// given stays.
    pub(crate) fn keeps(&self, node: NodeId, token: Token) -> bool {
        let owns = |placement: &Placement| placement.owns(node, token);
        match &self.under_way {
            Some(UnderWay { change, step, .. }) => match step {
                Step::Announced => owns(&change.before) && owns(&change.after),
                Step::Withdrawn => owns(&change.before),
                _ => owns(&change.after),
            },
            None => owns(&self.placement),
        }
    }

    /// Whether it does, and is not lost: what is kept for it can wait for it.
    pub(crate) fn will_keep(&self, node: NodeId, token: Token) -> bool {
        self.keeps(node, token) && !self.has_lost(node)
    }
}
