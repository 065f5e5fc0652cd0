//! N, R and W: whether enough of the asked nodes replied, over one list or over two at once, with
//! fallbacks in the place of those that do not. It knows no messages and no time.

mod bytes;
mod sizes;

use crate::ring::NodeId;

pub use self::sizes::{Sizes, SizesError};

/// A node that answers in the place of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Fallback {
    /// Who answers.
    pub node: NodeId,
    /// In whose place.
    pub place: NodeId,
}

/// How a count stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// More replies are needed, and can still come.
    Pending,
    /// Enough.
    Reached,
    /// Too many said no.
    Impossible,
}

/// The replies to one request. During a membership change a write counts in the old list and in
/// the new one: it needs enough in each, and a node in both counts in both.
///
/// ```
/// use ringlab::store::model::quorum::{Quorum, State};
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
    /// Replies that are enough from each list; none where there is no second one.
    needed: [u32; 2],
    /// Everyone on either list, once, in order of the lists; then fallbacks.
    voters: Vec<Voter>,
}

#[derive(Clone, Debug)]
struct Voter {
    node: NodeId,
    /// Whose place it takes: its own, or that of the node it is a fallback of.
    place: NodeId,
    /// On which of the lists it is.
    listed: [bool; 2],
    said: Option<bool>,
}

impl Quorum {
    /// A count that needs `wanted` replies from `list`, or all when it has fewer. An empty list is
    /// impossible from the start: nobody could answer.
    ///
    /// ```
    /// use ringlab::store::model::quorum::{Quorum, State};
    /// assert_eq!(Quorum::new(2, &[]).state(), State::Impossible);
    /// ```
    #[must_use]
    pub fn new(wanted: u32, list: &[NodeId]) -> Self {
        let mut quorum = Self {
            needed: [0; 2],
            voters: Vec::with_capacity(list.len()),
        };
        quorum.add_list(0, wanted, list);
        quorum
    }

    /// A count that needs so many from each of two lists.
    ///
    /// ```
    /// use ringlab::store::model::quorum::{Quorum, State};
    /// use ringlab::ring::NodeId;
    /// let (leaves, stays, comes) = (NodeId(1), NodeId(2), NodeId(3));
    /// let mut quorum = Quorum::over_two((1, &[leaves, stays]), (1, &[stays, comes]));
    /// quorum.vote(leaves, true);
    /// assert_eq!(quorum.state(), State::Pending);
    /// quorum.vote(stays, true);
    /// assert_eq!(quorum.state(), State::Reached);
    /// ```
    #[must_use]
    pub fn over_two(
        (wanted, list): (u32, &[NodeId]),
        (wanted_too, other): (u32, &[NodeId]),
    ) -> Self {
        let mut quorum = Self::new(wanted, list);
        quorum.add_list(1, wanted_too, other);
        quorum
    }

    /// Lets `fallback` answer in the place of `node`: from now on either's yes counts, once.
    /// Whether it may: it is not asked already, so that every reply counted is another machine's.
    ///
    /// ```
    /// use ringlab::store::model::quorum::{Quorum, State};
    /// use ringlab::ring::NodeId;
    /// let (down, up, fallback) = (NodeId(1), NodeId(2), NodeId(3));
    /// let mut quorum = Quorum::new(2, &[down, up]);
    /// assert!(!quorum.stand_in(down, up), "it is asked already");
    /// assert!(quorum.stand_in(down, fallback));
    /// quorum.vote(up, true);
    /// quorum.vote(fallback, true);
    /// assert_eq!(quorum.state(), State::Reached);
    /// ```
    pub fn stand_in(&mut self, node: NodeId, fallback: NodeId) -> bool {
        let may = !self.has_voter(fallback);
        if may {
            self.voters.push(Voter {
                node: fallback,
                place: node,
                listed: [false; 2],
                said: None,
            });
        }
        may
    }

    /// Counts what a node said; whether it is the first time and the node was asked.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(1, &[NodeId(1)]);
    /// assert!(quorum.vote(NodeId(1), true) && !quorum.vote(NodeId(1), true));
    /// assert!(!quorum.vote(NodeId(2), true), "nobody asked it");
    /// ```
    pub fn vote(&mut self, node: NodeId, yes: bool) -> bool {
        let asked = self.voters.iter_mut().find(|voter| voter.node == node);
        match asked {
            Some(Voter {
                said: said @ None, ..
            }) => {
                *said = Some(yes);
                true
            }
            _ => false,
        }
    }

    /// Counts all who said nothing yet as saying no: they will not be asked.
    ///
    /// ```
    /// use ringlab::store::model::quorum::{Quorum, State};
    /// let mut quorum = Quorum::new(1, &[ringlab::ring::NodeId(1)]);
    /// quorum.give_up();
    /// assert_eq!(quorum.state(), State::Impossible);
    /// ```
    pub fn give_up(&mut self) {
        for voter in &mut self.voters {
            voter.said.get_or_insert(false);
        }
    }

    /// How it stands. O(N).
    ///
    /// ```
    /// use ringlab::store::model::quorum::{Quorum, State};
    /// use ringlab::ring::NodeId;
    /// let mut quorum = Quorum::new(2, &[NodeId(1), NodeId(2)]);
    /// quorum.vote(NodeId(1), false);
    /// assert_eq!(quorum.state(), State::Impossible);
    /// ```
    #[must_use]
    pub fn state(&self) -> State {
        match [0, 1].map(|list| self.state_of(list)) {
            [State::Impossible, _] | [_, State::Impossible] => State::Impossible,
            [State::Reached, State::Reached] => State::Reached,
            _ => State::Pending,
        }
    }

    /// Replies that are enough; over two lists, in the one that needs more.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// assert_eq!(Quorum::new(2, &[NodeId(1)]).needed(), 1, "there are no more");
    /// ```
    #[must_use]
    pub fn needed(&self) -> u32 {
        let [one, other] = self.needed;
        one.max(other)
    }

    /// Replies counted towards [`Quorum::needed`]: as many as are not missing any more from the list
    /// that lacks most.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(2, &[NodeId(1), NodeId(2)]);
    /// quorum.vote(NodeId(2), true);
    /// assert_eq!((quorum.counted(), quorum.needed()), (1, 2));
    /// ```
    #[must_use]
    pub fn counted(&self) -> u32 {
        self.needed() - self.missing(0).max(self.missing(1))
    }

    /// The list that it was made with.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let quorum = Quorum::over_two((1, &[NodeId(1)]), (1, &[NodeId(2)]));
    /// assert!(quorum.first_list().eq([NodeId(1)]));
    /// ```
    pub fn first_list(&self) -> impl Iterator<Item = NodeId> {
        self.listed(0).map(|voter| voter.node)
    }

    /// Everyone to ask, once each: in order of the lists, then fallbacks.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let quorum = Quorum::over_two((1, &[NodeId(1)]), (1, &[NodeId(1), NodeId(2)]));
    /// assert!(quorum.voters().eq([NodeId(1), NodeId(2)]));
    /// ```
    pub fn voters(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.voters.iter().map(|voter| voter.node)
    }

    /// Those of the lists who said yes.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(2, &[NodeId(1), NodeId(2)]);
    /// quorum.vote(NodeId(1), false);
    /// quorum.vote(NodeId(2), true);
    /// assert!(quorum.for_it().eq([NodeId(2)]));
    /// ```
    pub fn for_it(&self) -> impl Iterator<Item = NodeId> {
        let said_yes = |voter: &&Voter| voter.said == Some(true) && voter.place == voter.node;
        self.voters.iter().filter(said_yes).map(|voter| voter.node)
    }

    /// Fallbacks that said yes.
    ///
    /// ```
    /// use ringlab::store::model::quorum::{Fallback, Quorum};
    /// use ringlab::ring::NodeId;
    /// let (place, node) = (NodeId(1), NodeId(2));
    /// let mut quorum = Quorum::new(1, &[place]);
    /// quorum.stand_in(place, node);
    /// quorum.vote(node, true);
    /// assert!(quorum.fallbacks_for_it().eq([Fallback { node, place }]));
    /// ```
    pub fn fallbacks_for_it(&self) -> impl Iterator<Item = Fallback> {
        let said_yes = |voter: &&Voter| voter.said == Some(true) && voter.place != voter.node;
        let fallback = |voter: &Voter| Fallback {
            node: voter.node,
            place: voter.place,
        };
        self.voters.iter().filter(said_yes).map(fallback)
    }

    /// Whether a node is asked, or was.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let quorum = Quorum::new(1, &[NodeId(1)]);
    /// assert!(quorum.has_voter(NodeId(1)) && !quorum.has_voter(NodeId(2)));
    /// ```
    #[must_use]
    pub fn has_voter(&self, node: NodeId) -> bool {
        self.voters.iter().any(|voter| voter.node == node)
    }

    /// Everyone on the lists, once each; no fallbacks.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(1, &[NodeId(1)]);
    /// quorum.stand_in(NodeId(1), NodeId(2));
    /// assert!(quorum.own_places().eq([NodeId(1)]));
    /// ```
    pub fn own_places(&self) -> impl Iterator<Item = NodeId> {
        let own = self.voters.iter().filter(|voter| voter.place == voter.node);
        own.map(|voter| voter.place)
    }

    /// Places of the lists in which nobody has said yes.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(1, &[NodeId(1), NodeId(2)]);
    /// quorum.vote(NodeId(1), true);
    /// assert!(quorum.open_places().eq([NodeId(2)]));
    /// ```
    pub fn open_places(&self) -> impl Iterator<Item = NodeId> {
        let own = self.voters.iter().filter(|voter| voter.place == voter.node);
        let open = own.filter(|voter| !self.is_won(voter));
        open.map(|voter| voter.place)
    }

    /// Whether a fallback was asked in a place.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(1, &[NodeId(1)]);
    /// quorum.stand_in(NodeId(1), NodeId(2));
    /// assert!(quorum.has_fallback(NodeId(1)));
    /// ```
    #[must_use]
    pub fn has_fallback(&self, place: NodeId) -> bool {
        self.fallbacks().any(|voter| voter.place == place)
    }

    /// The same voters, of whom none has said anything.
    ///
    /// ```
    /// use ringlab::store::model::quorum::{Quorum, State};
    /// let mut quorum = Quorum::new(1, &[ringlab::ring::NodeId(1)]);
    /// quorum.give_up();
    /// assert_eq!(quorum.unanswered().state(), State::Pending);
    /// ```
    #[must_use]
    pub fn unanswered(&self) -> Self {
        let mut quorum = self.clone();
        for voter in &mut quorum.voters {
            voter.said = None;
        }
        quorum
    }

    /// Those who said nothing yet.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(1, &[NodeId(1), NodeId(2)]);
    /// quorum.vote(NodeId(1), true);
    /// assert!(quorum.silent().eq([NodeId(2)]));
    /// ```
    pub fn silent(&self) -> impl Iterator<Item = NodeId> {
        let silent = self.voters.iter().filter(|voter| voter.said.is_none());
        silent.map(|voter| voter.node)
    }

    /// Whether everyone said something.
    ///
    /// ```
    /// use ringlab::{store::model::quorum::Quorum, ring::NodeId};
    /// let mut quorum = Quorum::new(1, &[NodeId(1)]);
    /// assert!(!quorum.all_voted());
    /// quorum.vote(NodeId(1), false);
    /// assert!(quorum.all_voted());
    /// ```
    #[must_use]
    pub fn all_voted(&self) -> bool {
        self.voters.iter().all(|voter| voter.said.is_some())
    }

    fn add_list(&mut self, list: usize, wanted: u32, nodes: &[NodeId]) {
        self.needed[list] = wanted.min(nodes.len() as u32).max(1);
        for &node in nodes {
            let known = self.voters.iter_mut().find(|voter| voter.node == node);
            if let Some(voter) = known {
                voter.listed[list] = true;
                continue;
            }
            let mut listed = [false; 2];
            listed[list] = true;
            self.voters.push(Voter {
                node,
                place: node,
                listed,
                said: None,
            });
        }
    }

    fn state_of(&self, list: usize) -> State {
        // Mostly there is no second list.
        if self.needed[list] == 0 {
            return State::Reached;
        }
        let (mut won, mut possible) = (0, 0);
        for voter in self.listed(list) {
            let is_won = self.is_won(voter);
            won += u32::from(is_won);
            possible += u32::from(is_won || !self.is_lost(voter));
        }
        if possible < self.needed[list] {
            State::Impossible
        } else if won < self.needed[list] {
            State::Pending
        } else {
            State::Reached
        }
    }

    /// Replies that a list still lacks.
    fn missing(&self, list: usize) -> u32 {
        if self.needed[list] == 0 {
            return 0;
        }
        let yes = self.listed(list).filter(|voter| self.is_won(voter));
        self.needed[list].saturating_sub(yes.count() as u32)
    }

    /// The nodes on a list, in its order; of the second one those first that are on both.
    fn listed(&self, list: usize) -> impl Iterator<Item = &Voter> {
        self.voters.iter().filter(move |voter| voter.listed[list])
    }

    /// Whoever was asked and is on no list: they stand behind all others.
    fn fallbacks(&self) -> impl Iterator<Item = &Voter> {
        let voters = self.voters.iter().rev();
        voters.take_while(|voter| voter.listed == [false; 2])
    }

    /// Whether a node of a list said yes, or a fallback in its place.
    fn is_won(&self, voter: &Voter) -> bool {
        let yes = |other: &Voter| other.said == Some(true);
        yes(voter) || self.in_place_of(voter).any(yes)
    }

    /// Whether all of them said no.
    fn is_lost(&self, voter: &Voter) -> bool {
        let no = |other: &Voter| other.said == Some(false);
        no(voter) && self.in_place_of(voter).all(no)
    }

    fn in_place_of(&self, voter: &Voter) -> impl Iterator<Item = &Voter> {
        let place = voter.place;
        self.fallbacks().filter(move |other| other.place == place)
    }
}

#[cfg(test)]
mod tests;
