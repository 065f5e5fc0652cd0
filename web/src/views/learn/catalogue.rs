//! Each lesson's name, goal and conclusion.

use crate::ui::route::{Route, View};
use crate::wire::learn::Lesson;

pub(super) struct Entry {
    slug: &'static str,
    pub title: &'static str,
    pub goal: &'static str,
    pub conclusion: &'static str,
}

impl Entry {
    pub(super) fn route(&self) -> Route {
        Route::new(View::Learn, self.slug)
    }
}

/// Returns the lesson that a link names, or else the first.
pub(super) fn from_slug(slug: &str) -> Lesson {
    let named = Lesson::ALL
        .into_iter()
        .find(|&lesson| entry(lesson).slug == slug);
    named.unwrap_or(Lesson::Ring)
}

pub(super) const fn entry(lesson: Lesson) -> Entry {
    match lesson {
        Lesson::Ring => Entry {
            slug: "ring",
            title: "Modulo or a ring",
            goal: "add and remove a node while moving as few keys as possible.",
            conclusion: "A ring moves only the keys of the node that joins or leaves, about 1 in n. Modulo moves most of them, and gets worse as the cluster grows. The ring’s weakness is its uneven arcs.",
        },
        Lesson::VirtualNodes => Entry {
            slug: "virtual-nodes",
            title: "Virtual nodes",
            goal: "give every node about the same number of keys.",
            conclusion: "Many small arcs average out. The returns diminish: halving the typical imbalance takes four times as many points.",
        },
        Lesson::Quorums => Entry {
            slug: "quorums",
            title: "Quorums",
            goal: "read the latest value while a replica is down.",
            conclusion: "When R + W > N, every read overlaps every successful write. One replica alone cannot know whether it is up to date, so the store refuses to guess.",
        },
        Lesson::Siblings => Entry {
            slug: "siblings",
            title: "Siblings",
            goal: "let two people edit one key without losing either edit.",
            conclusion: "Concurrent versions are kept as siblings until a write that has seen them all replaces them. Keeping only the last write would have lost the milk.",
        },
        Lesson::Hints => Entry {
            slug: "hinted-handoff",
            title: "Hinted handoff",
            goal: "keep three copies of every write while a node is down.",
            conclusion: "Hints carry writes across a short outage. The price is that a read can miss a write until its hints are delivered. Hints also expire, so a long outage needs Merkle repair.",
        },
        Lesson::Gossip => Entry {
            slug: "gossip",
            title: "Gossip",
            goal: "detect a failure with no node in charge.",
            conclusion: "Each node talks to only a few others, yet all of them soon agree. Until then, their views differ. A shorter timeout finds failures sooner but mistakes more slow nodes for dead ones.",
        },
        Lesson::Merkle => Entry {
            slug: "merkle-repair",
            title: "Merkle repair",
            goal: "find a few stale keys without comparing all the others.",
            conclusion: "One matching hash rules out everything below it, so the traffic depends mostly on how much differs. Running this in the background is called anti-entropy.",
        },
        Lesson::HotKey => Entry {
            slug: "hot-key",
            title: "A hot key",
            goal: "relieve a node that one popular key has overloaded.",
            conclusion: "Hashing balances keys, not requests. A hot key has to be cached or split. Splitting needs enough copies to reach every node, and each write must update them all.",
        },
    }
}
