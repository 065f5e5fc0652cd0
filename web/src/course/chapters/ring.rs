//! Chapter 1: how consistent hashing places keys, and how few a join moves.

use ringlab_core::ring::hash::token;
use ringlab_sim::internal::engine::protocol::{Request, UndoAction};

use crate::course::findings::{Facts, Finding, NO_CHOICE, has_succeeded, quoted};
use crate::course::step::{Step, Subtask, Text, add_node};
use crate::curriculum::chapters::CITY;
use crate::format::numbers::{percent, ratio};
use crate::format::text::brief;
use crate::history::Change;
use crate::state::Action as ViewAction;
use crate::views::cluster::Feature;
use crate::views::cluster::ring::compared_shares;

/// The most moved keys that a finding lists.
const LISTED_MAX: usize = 5;
const SHARES: &[&str] = &["Under a third", "About half", "Over two thirds"];

pub(super) const TEXT: Text = Text {
    title: "A key-value store on a ring",
    summary: "The real code of a client, a coordinator and consistent hashing, running in this page.",
    recap: &[
        "A key belongs to the next node clockwise, so no directory is needed.",
        "A join moves about 1 key in n, and only to the new node.",
        "Under hash mod n, the same join moves most of the keys.",
    ],
    example: [CITY, "Lisbon"],
    challenge_shows: &[Feature::Requests],
    steps: &[
        Step {
            continues: false,
            shows: &[Feature::Requests],
            situation: "When keys outgrow one server, several share them. Each key must then be easy to find, and few should move when a server joins. So the keys (dots) and the servers, or nodes, get places on a ring, and each key goes to the next node clockwise, its primary.",
            question: "",
            choices: &[],
            task: "Store a value of your own: press Put, below.",
            button: "",
            subtasks: |_| Vec::new(),
            finding: |facts| {
                let is_put =
                    |it: &&_| has_succeeded(it) && matches!(it.request, Request::Put { .. });
                let request = facts.requests().find(is_put)?;
                let (key, nodes) = (
                    brief(request.request.key()),
                    facts.names(request.counted.iter().copied()),
                );
                Finding::new(
                    NO_CHOICE,
                    format!("The coordinator hashed “{key}”, and stored it on {nodes}."),
                )
            },
            lesson: "Whoever knows the ring can find a key without a directory. A card shows what a node’s disk holds for your key.",
        },
        Step {
            continues: true,
            shows: &[Feature::Membership],
            situation: "The cluster grows by one node, which gets a place on the ring too.",
            question: "How many of the keys will get a new primary?",
            choices: SHARES,
            task: "Add a node, and watch which keys move.",
            button: "Add a node",
            subtasks: |_| vec![add_node()],
            finding: joined,
            lesson: "A new node takes only the arc before it, from the node that comes after it. About 1 key in n moves.",
        },
        Step {
            continues: false,
            shows: &[Feature::Membership, Feature::Compare],
            situation: "Here is the same join with 5,000 keys. The obvious way to share them out is hash mod n: divide a key’s hash by the number of nodes, and let the remainder pick one.",
            question: "How many keys would hash mod n have moved?",
            choices: SHARES,
            task: "Put the two side by side.",
            button: "Compare with hash mod n",
            subtasks: |facts| match compared_shares(facts.state) {
                Some(_) => vec![Subtask::Show(ViewAction::Compare(true))],
                None => vec![add_node()],
            },
            finding: |facts| {
                let [ring, modulo] = compared_shares(facts.state).filter(|_| facts.is_comparing)?;
                let text = format!(
                    "It would have moved {} of the keys, against {} on the ring.",
                    percent(modulo),
                    percent(ring)
                );
                Finding::new(third(modulo), text)
            },
            lesson: "A new n changes most remainders, so keys move even between the old nodes.",
        },
    ],
};

/// Returns the index in [`SHARES`].
fn third(share: f64) -> usize {
    ((share * 3.0) as usize).min(2)
}

fn joined(facts: &Facts<'_>) -> Option<Finding> {
    let change = facts.change().filter(|_| facts.has_acted())?;
    let UndoAction::Add(_, Some(name)) = &change.action else {
        return None;
    };
    let share = ratio(change.moved.keys, change.total.keys);
    let named = &Change::last_of_layout(facts.state.entries())?
        .after
        .held
        .named;
    if (1..=LISTED_MAX).contains(&named.len()) {
        let keys = quoted(&Vec::from_iter(named.iter().map(|it| it.key.clone())));
        let text = format!(
            "{} of the {} keys went to {name}: {keys}.",
            named.len(),
            change.total.keys
        );
        return Finding::new(third(share), text);
    }
    let own = facts.state.frame.user_keys.first().map(|key| {
        let mut moved = facts
            .state
            .ownership
            .get()
            .into_iter()
            .flat_map(|it| &it.changed);
        let is_moved = moved.any(|(range, ..)| range.contains(token(&key.key)));
        format!(
            " “{}” was {}among them.",
            brief(&key.key),
            if is_moved { "" } else { "not " }
        )
    });
    Finding::new(
        third(share),
        format!(
            "{} of the keys went to {name}.{}",
            percent(share),
            own.unwrap_or_default()
        ),
    )
}
