//! Quorum counting: decides whether enough replicas, or their fallbacks, have answered a request.

mod config;

use smallvec::SmallVec;

use crate::ring::NodeId;

pub use self::config::{QuorumConfig, QuorumConfigError};

/// A node that answers on behalf of an unreachable replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Fallback {
    /// The node that answers.
    pub node: NodeId,
    /// The intended replica.
    pub place: NodeId,
}

/// The outcome of a quorum so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// More votes are needed and may still arrive.
    Pending,
    /// Enough nodes voted yes.
    Reached,
    /// Too many nodes voted no.
    Impossible,
}

/// A tally of the replies to one request.
///
/// During a membership change, a write needs a quorum in both the old and the new preference list.
/// A node on both lists counts towards both.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::internal::model::{Quorum, State};
/// use ringlab::ring::NodeId;
/// let (a, b, c) = (NodeId(1), NodeId(2), NodeId(3));
/// let mut quorum = Quorum::new(2, &[a, b, c]);
/// quorum.vote(a, true);
/// quorum.vote(b, false);
/// assert_eq!(quorum.state(), State::Pending);
/// quorum.vote(c, true);
/// assert_eq!(quorum.state(), State::Reached);
/// ```
#[derive(Clone, Debug)]
pub struct Quorum {
    /// Votes required from each list. The second is 0 if there is only one list.
    needed: [u32; 2],
    /// The distinct replicas in list order, followed by the fallbacks.
    voters: SmallVec<Voter, 4>,
}

#[derive(Clone, Debug)]
struct Voter {
    node: NodeId,
    /// The replica that this vote counts for: `node` itself, unless it is a fallback.
    replica: NodeId,
    /// Whether the node is on the first and on the second list.
    listed: [bool; 2],
    vote: Option<bool>,
}

impl Quorum {
    /// Creates a quorum that needs `required` votes from `list`, or all of them if the list is
    /// shorter. An empty list is [`State::Impossible`] from the start.
    #[must_use]
    pub fn new(required: u32, list: &[NodeId]) -> Self {
        let mut quorum = Self {
            needed: [0; 2],
            voters: SmallVec::with_capacity(list.len()),
        };
        quorum.add_list(0, required, list);
        quorum
    }

    /// Creates a quorum that must be reached in both lists, each given with its required votes.
    #[must_use]
    pub(crate) fn joint(
        (required, list): (u32, &[NodeId]),
        (other_required, other): (u32, &[NodeId]),
    ) -> Self {
        let mut quorum = Self::new(required, list);
        quorum.add_list(1, other_required, other);
        quorum
    }

    /// Lets `fallback` vote on behalf of `node`. A yes from either or both counts as one vote.
    ///
    /// Returns `false` and does nothing if `fallback` is already a voter, so that every counted
    /// vote comes from a different machine.
    pub(crate) fn add_fallback(&mut self, node: NodeId, fallback: NodeId) -> bool {
        let is_new = !self.has_voter(fallback);
        if is_new {
            self.voters.push(Voter {
                node: fallback,
                replica: node,
                listed: [false; 2],
                vote: None,
            });
        }
        is_new
    }

    /// Records a vote. Returns `false` if `node` is not a voter or has already voted.
    pub fn vote(&mut self, node: NodeId, yes: bool) -> bool {
        let entry = self.voters.iter_mut().find(|voter| voter.node == node);
        match entry {
            Some(Voter {
                vote: vote @ None, ..
            }) => {
                *vote = Some(yes);
                true
            }
            _ => false,
        }
    }

    /// Records a no for every node that has not voted, for when those nodes will not be asked.
    pub(crate) fn reject_pending(&mut self) {
        for voter in &mut self.voters {
            voter.vote.get_or_insert(false);
        }
    }

    /// Returns the outcome so far. O(N).
    #[must_use]
    pub fn state(&self) -> State {
        match [0, 1].map(|list| self.state_of(list)) {
            [State::Impossible, _] | [_, State::Impossible] => State::Impossible,
            [State::Reached, State::Reached] => State::Reached,
            _ => State::Pending,
        }
    }

    /// Returns the number of votes required; with two lists, the larger requirement.
    #[must_use]
    pub(crate) fn needed(&self) -> u32 {
        let [one, other] = self.needed;
        one.max(other)
    }

    /// Returns [`Quorum::needed`] minus the votes missing from the list that is furthest behind.
    #[must_use]
    pub fn counted(&self) -> u32 {
        self.needed() - self.missing(0).max(self.missing(1))
    }

    /// Returns the replicas of the first list.
    pub(crate) fn first_list(&self) -> impl Iterator<Item = NodeId> {
        self.listed(0).map(|voter| voter.node)
    }

    /// Returns each voter once: the replicas in list order, then the fallbacks.
    pub(crate) fn voters(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.voters.iter().map(|voter| voter.node)
    }

    /// Returns the replicas that voted yes, excluding fallbacks.
    pub(crate) fn acked_replicas(&self) -> impl Iterator<Item = NodeId> {
        let voted_yes = |voter: &&Voter| voter.vote == Some(true) && voter.replica == voter.node;
        self.voters.iter().filter(voted_yes).map(|voter| voter.node)
    }

    /// Returns the fallbacks that voted yes.
    pub(crate) fn acked_fallbacks(&self) -> impl Iterator<Item = Fallback> {
        let voted_yes = |voter: &&Voter| voter.vote == Some(true) && voter.replica != voter.node;
        let fallback = |voter: &Voter| Fallback {
            node: voter.node,
            place: voter.replica,
        };
        self.voters.iter().filter(voted_yes).map(fallback)
    }

    /// Returns whether `node` is one of the replicas or fallbacks.
    #[must_use]
    pub(crate) fn has_voter(&self, node: NodeId) -> bool {
        self.voters.iter().any(|voter| voter.node == node)
    }

    /// Returns each replica on the lists once, excluding fallbacks.
    pub fn replicas(&self) -> impl Iterator<Item = NodeId> {
        let replicas = self
            .voters
            .iter()
            .filter(|voter| voter.replica == voter.node);
        replicas.map(|voter| voter.replica)
    }

    /// Returns the replicas that have no yes vote, either their own or a fallback's.
    pub(crate) fn unacked_replicas(&self) -> impl Iterator<Item = NodeId> {
        let replicas = self
            .voters
            .iter()
            .filter(|voter| voter.replica == voter.node);
        let unacked = replicas.filter(|voter| !self.is_acked(voter));
        unacked.map(|voter| voter.replica)
    }

    /// Returns whether a fallback has been added for `replica`.
    #[must_use]
    pub(crate) fn has_fallback(&self, replica: NodeId) -> bool {
        self.fallbacks().any(|voter| voter.replica == replica)
    }

    /// Returns a copy with the same voters and no votes.
    #[must_use]
    pub(crate) fn without_votes(&self) -> Self {
        let mut quorum = self.clone();
        for voter in &mut quorum.voters {
            voter.vote = None;
        }
        quorum
    }

    /// Returns the voters that have not voted yet.
    pub(crate) fn pending_voters(&self) -> impl Iterator<Item = NodeId> {
        let pending = self.voters.iter().filter(|voter| voter.vote.is_none());
        pending.map(|voter| voter.node)
    }

    /// Returns whether every voter has voted.
    #[must_use]
    pub(crate) fn all_voted(&self) -> bool {
        self.voters.iter().all(|voter| voter.vote.is_some())
    }

    fn add_list(&mut self, list: usize, required: u32, nodes: &[NodeId]) {
        self.needed[list] = required.min(nodes.len() as u32).max(1);
        for &node in nodes {
            let existing = self.voters.iter_mut().find(|voter| voter.node == node);
            if let Some(voter) = existing {
                voter.listed[list] = true;
                continue;
            }
            let mut listed = [false; 2];
            listed[list] = true;
            self.voters.push(Voter {
                node,
                replica: node,
                listed,
                vote: None,
            });
        }
    }

    fn state_of(&self, list: usize) -> State {
        // Fast path: there is usually no second list.
        if self.needed[list] == 0 {
            return State::Reached;
        }
        let mut acked = 0;
        let mut possible = 0;
        for voter in self.listed(list) {
            let is_acked = self.is_acked(voter);
            acked += u32::from(is_acked);
            possible += u32::from(is_acked || !self.is_rejected(voter));
        }
        if possible < self.needed[list] {
            State::Impossible
        } else if acked < self.needed[list] {
            State::Pending
        } else {
            State::Reached
        }
    }

    /// Returns the number of votes that `list` still needs.
    fn missing(&self, list: usize) -> u32 {
        if self.needed[list] == 0 {
            return 0;
        }
        let yes = self.listed(list).filter(|voter| self.is_acked(voter));
        self.needed[list].saturating_sub(yes.count() as u32)
    }

    /// Returns the voters on `list` in order. For the second list, nodes on both lists come first.
    fn listed(&self, list: usize) -> impl Iterator<Item = &Voter> {
        self.voters.iter().filter(move |voter| voter.listed[list])
    }

    /// Returns the fallbacks, which are stored after all replicas.
    fn fallbacks(&self) -> impl Iterator<Item = &Voter> {
        let voters = self.voters.iter().rev();
        voters.take_while(|voter| voter.listed == [false; 2])
    }

    /// Returns whether the replica or one of its fallbacks voted yes.
    fn is_acked(&self, voter: &Voter) -> bool {
        let yes = |other: &Voter| other.vote == Some(true);
        yes(voter) || self.fallbacks_of(voter).any(yes)
    }

    /// Returns whether the replica and all its fallbacks voted no.
    fn is_rejected(&self, voter: &Voter) -> bool {
        let no = |other: &Voter| other.vote == Some(false);
        no(voter) && self.fallbacks_of(voter).all(no)
    }

    fn fallbacks_of(&self, voter: &Voter) -> impl Iterator<Item = &Voter> {
        let replica = voter.replica;
        self.fallbacks()
            .filter(move |other| other.replica == replica)
    }
}

#[cfg(test)]
mod tests;
