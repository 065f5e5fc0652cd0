//! The challenges: what each asks and allows, and the worker's verdict on the current run.

use ringlab_sim::engine::protocol::{Command, Fault, Setting};
use ringlab_sim::lab::protocol::Action;
use serde::{Deserialize, Serialize};

use super::Channel;

pub(crate) struct ChallengeChannel;

impl Channel for ChallengeChannel {
    const NAME: &str = "challenge";
    type Request = Challenge;
    type Reply = Verdict;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Challenge {
    Balance,
    StaleRead,
    LostWrite,
    Siblings,
    Zone,
    Replacement,
}

/// A challenge as it is set. Links name it by its slug.
pub(crate) struct Brief {
    pub slug: &'static str,
    pub title: &'static str,
    pub goal: &'static str,
    pub hint: &'static str,
    /// The actions that it allows, and which of them count.
    pub rules: &'static str,
    pub budget: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Verdict {
    pub challenge: Challenge,
    pub status: Status,
    /// The part of the budget that is spent.
    pub used: u32,
    /// Where the attempt stands.
    pub reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Status {
    Open,
    Solved,
    /// No further action can solve it.
    Failed,
}

impl Challenge {
    pub(crate) const ALL: [Self; 6] = [
        Self::Balance,
        Self::StaleRead,
        Self::LostWrite,
        Self::Siblings,
        Self::Zone,
        Self::Replacement,
    ];
    /// What precedes the slug in the fragment that starts a challenge.
    pub(crate) const PREFIX: &str = "challenge/";

    pub(crate) fn from_slug(slug: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.brief().slug == slug)
    }

    pub(crate) fn fragment(self) -> String {
        format!("{}{}", Self::PREFIX, self.brief().slug)
    }

    /// Returns how much of the budget `action` takes, or `None` if the rules forbid it.
    pub(crate) fn cost(self, action: &Action) -> Option<u32> {
        let Action::Command(command) = action else {
            return None;
        };
        let nodes = |count: usize| Some(count as u32);
        match (self, command) {
            (Self::Siblings, Command::Request(..)) => Some(1),
            (_, Command::Request(..)) => Some(0),
            (Self::Balance, Command::VirtualNodes(_)) => Some(1),
            (Self::StaleRead, Command::Fault(Fault::Wipe(_))) => None,
            (Self::Balance | Self::Siblings, _) => None,
            (_, Command::Fault(_)) => Some(1),
            (Self::Zone, Command::Set(values)) => {
                let is_quorum = |&(setting, _): &(Setting, u64)| setting.is_layout_setting();
                values.iter().all(is_quorum).then_some(values.len() as u32)
            }
            (Self::Replacement, Command::Add(new)) => nodes(new.len()),
            (Self::Replacement, Command::Remove(old) | Command::Replace(old)) => nodes(old.len()),
            _ => None,
        }
    }

    pub(crate) const fn brief(self) -> Brief {
        match self {
            Self::Balance => Brief {
                slug: "balance",
                title: "Level the columns",
                goal: "Bring the fullest node under 1.1× its fair share, with at most 1,000 points on the ring.",
                hint: "Halving the imbalance takes about four times the points, and all five nodes get them.",
                rules: "Each new number of virtual nodes is an action.",
                budget: 3,
            },
            Self::StaleRead => Brief {
                slug: "stale-read",
                title: "Cause a stale read",
                goal: "Each key has 3 copies. A put waits for 2, but a get for only 1. Make a get miss a put that had succeeded.",
                hint: "Cut one node off before the put. Then make it the only one that the coordinator can reach.",
                rules: "Select a node to break or repair it, which is an action. No wiping. Requests are free.",
                budget: 4,
            },
            Self::LostWrite => Brief {
                slug: "lost-write",
                title: "Lose an acknowledged write",
                goal: "Each key has 3 copies, and a put waits for 2. Destroy every copy of a put that had succeeded, wiping at most two disks.",
                hint: "A put succeeds without its third replica. Arrange for that one never to hear of it.",
                rules: "Select a node to break or repair it, which is an action. Requests are free.",
                budget: 3,
            },
            Self::Siblings => Brief {
                slug: "siblings",
                title: "Create siblings and merge them",
                goal: "Make a get return two different values for one key. Then replace them with one value that keeps every word of both.",
                hint: "A put replaces only what its user has seen. Let Ben get the key before Ada puts it.",
                rules: "Each request is an action.",
                budget: 6,
            },
            Self::Zone => Brief {
                slug: "zone",
                title: "Outlive a zone",
                goal: "Take down both nodes of zone a, b or c. Every key must keep its quorums, with R + W > N, through 100 more writes.",
                hint: "Some keys have two of their three copies in one zone. Look at “spread” in Settings before you crash anything.",
                rules: "Each fault is an action, and so is changing n, r, w or spread.",
                budget: 3,
            },
            Self::Replacement => Brief {
                slug: "replace-all",
                title: "Replace every node",
                goal: "End with at least three nodes, none of them an original one, without losing a key or failing one background request.",
                hint: "A crash fails the writes that were on their way. A node that is removed hands over its keys first.",
                rules: "Select a node to remove it. Each node added, removed or replaced is an action, and so is each fault.",
                budget: 6,
            },
        }
    }
}
