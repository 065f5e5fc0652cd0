//! The chapters on where keys belong, and on nodes that come and go.

use ringlab::ring::NodeId;
use ringlab::ring::hash::token;
use ringlab_sim::engine::protocol::{Command, NewNode, Request, UndoAction};
use ringlab_sim::lab::protocol::{Skew, Workload};

use super::findings::{NO_CHOICE, has_succeeded};
use super::{Deed, Facts, Finding, Step, Text, YES_OR_NO, act, crash};
use crate::state::Action;
use crate::ui::numbers::{count, factor, percent, ratio};
use crate::ui::text::{brief, plural};
use crate::views::cluster::nodes::model::present;
use crate::views::cluster::ring::compared_shares;

const SHARES: &[&str] = &["Under a third", "About half", "Over two thirds"];
/// The requests or writes that make a fair sample.
const SAMPLE: u64 = 100;

pub(super) const RING: Text = Text {
    title: "A key-value store on a ring",
    summary: "The real code of a client, a coordinator and consistent hashing, running in this page.",
    steps: &[
        Step {
            continues: false,
            situation: "When keys outgrow one server, several share them. Each key must then be easy to find, and few should move when a server joins. So the keys (dots) and the servers, or nodes, get places on a ring, and each key goes to the next node clockwise, its primary.",
            question: "",
            choices: &[],
            task: "Store a value of your own: press Put, below.",
            button: "",
            deeds: |_| Vec::new(),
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
            situation: "The cluster grows by one node, which gets a place on the ring too.",
            question: "How many of the keys will get a new primary?",
            choices: SHARES,
            task: "Add a node, and watch which dots move.",
            button: "Add a node",
            deeds: |_| vec![add_node()],
            finding: joined,
            lesson: "A new node takes only the arc before it, from the node that comes after it. About 1 key in n moves.",
        },
        Step {
            continues: true,
            situation: "The obvious way to share out keys is hash mod n: divide a key’s hash by the number of nodes, and let the remainder pick one.",
            question: "How many keys would that have moved?",
            choices: SHARES,
            task: "Put the two side by side.",
            button: "Compare with hash mod n",
            deeds: |facts| match compared_shares(facts.state) {
                Some(_) => vec![Deed::Show(Action::Compare(true))],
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

pub(super) const VIRTUAL_NODES: Text = Text {
    title: "Virtual nodes",
    summary: "Many points per node even out the keys, but not the requests.",
    steps: &[
        Step {
            continues: false,
            situation: "A few points cut a ring unevenly, and so the columns differ. Each node can have many points instead, called virtual nodes.",
            question: "With 64 each, will every node be within a third of its fair share?",
            choices: YES_OR_NO,
            task: "Move the slider to 64.",
            button: "Use 64 virtual nodes",
            deeds: |_| vec![act(Command::VirtualNodes(64))],
            finding: balanced,
            lesson: "Long and short arcs cancel out. Halving the imbalance takes about four times the points. A node with twice the weight gets twice the points.",
        },
        Step {
            continues: false,
            situation: "The keys are spread evenly. But one of them has become popular, and gets half of all requests.",
            question: "Will 1,024 points per node even out the requests?",
            choices: YES_OR_NO,
            task: "Move the slider to 1,024, and let some requests arrive.",
            button: "Use 1,024 virtual nodes",
            // Setting the workload restarts the count of requests.
            deeds: |_| {
                vec![
                    act(Command::VirtualNodes(1_024)),
                    act(Workload::new(200, 0, Skew::HotKey(50))),
                ]
            },
            finding: busiest,
            lesson: "One key has one hash, so hashing balances keys and not requests. A hot key has to be cached, or split into several keys.",
        },
    ],
};

pub(super) const ZONES: Text = Text {
    title: "Zones",
    summary: "Nodes that share a power supply fail together.",
    steps: &[
        Step {
            continues: false,
            situation: "Six nodes stand in three zones. Each key is on the next three nodes clockwise, and a request needs two of them.",
            question: "Will every key keep its quorum if zone a loses power?",
            choices: YES_OR_NO,
            task: "Crash node1 and node4.",
            button: "Crash zone a",
            deeds: |_| vec![crash(1), crash(4)],
            finding: outage,
            lesson: "The ring knows nothing of zones by itself. Wherever it puts two of a key’s three copies in one, that zone is a single point of failure.",
        },
        Step {
            continues: false,
            situation: "The same cluster now spreads its copies: the walk round the ring skips a node whose zone has a copy already.",
            question: "Will every key keep its quorum this time?",
            choices: YES_OR_NO,
            task: "Crash node1 and node4 again.",
            button: "Crash zone a",
            deeds: |_| vec![crash(1), crash(4)],
            finding: outage,
            lesson: "With copies spread over three zones, one zone costs a key one copy. With fewer zones than copies, some zone still has two.",
        },
    ],
};

pub(super) const REPLACEMENT: Text = Text {
    title: "Replacing nodes",
    summary: "A cluster can change all its machines while it serves requests.",
    steps: &[
        Step {
            continues: false,
            situation: "Four nodes serve 100 requests a second over a slow network. The machine of node1 is due to be retired.",
            question: "Will any request fail while node1 is removed?",
            choices: YES_OR_NO,
            task: "Select node1 and remove it.",
            button: "Remove node1",
            deeds: |_| vec![act(Command::Remove(vec![NodeId(1)]))],
            finding: |facts| {
                let frame = &facts.state.frame;
                let change = facts.change().filter(|_| frame.recent_writes >= SAMPLE)?;
                let failed = plural(frame.failed_requests, "request", "requests");
                let text = format!(
                    "The other nodes received {} copies, and {failed} failed.",
                    count(change.to_copy.keys)
                );
                Finding::new(frame.failed_requests == 0, text)
            },
            lesson: "During a change, writes go to the old owners and the new. Reads switch once the copies are complete, and only then is anything deleted.",
        },
        Step {
            continues: false,
            situation: "This time node2 has died with its disk. An operator wants to make up for it with another node.",
            question: "Can a new node join now?",
            choices: YES_OR_NO,
            task: "Add a node.",
            button: "Add a node",
            deeds: |_| vec![add_node()],
            finding: |facts| match facts.state.frame.blockers.first() {
                Some(blocker) => Finding::new(
                    true,
                    format!("The join stalled on {}.", facts.names([blocker.node])),
                ),
                None => facts
                    .change()
                    .and_then(|_| Finding::new(false, "The change completed.".to_owned())),
            },
            lesson: "The cluster cannot tell a dead node from a slow one, which may hold the only copy of a write. So a change waits for every member.",
        },
        Step {
            continues: false,
            situation: "Only an operator can declare node2 lost. Replacing it does that, and gives its place to an empty node.",
            question: "Will any key be lost?",
            choices: YES_OR_NO,
            task: "Select node2 and replace it.",
            button: "Replace node2",
            deeds: |_| vec![act(Command::Replace(vec![NodeId(2)]))],
            finding: |facts| {
                let (change, health) = (facts.change()?, &facts.state.frame.health);
                let lost = health.lost_keys + health.lost_writes;
                let text = format!(
                    "The other replicas made {} new copies, and {} lost.",
                    count(change.to_copy.keys),
                    plural(lost, "key was", "keys were")
                );
                Finding::new(lost == 0, text)
            },
            lesson: "A write that two disks confirmed outlives one of them. Replace a dead node, and remove a running one, which hands over its keys first.",
        },
    ],
};

fn add_node() -> Deed {
    act(Command::Add(vec![NewNode::default()]))
}

/// Returns the index in [`SHARES`].
fn third(share: f64) -> usize {
    ((share * 3.0) as usize).min(2)
}

fn joined(facts: &Facts<'_>) -> Option<Finding> {
    let change = facts.change().filter(|_| facts.has_acted())?;
    let UndoAction::Add(_, Some(name)) = &change.deed else {
        return None;
    };
    let share = ratio(change.moved.keys, change.total.keys);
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

fn balanced(facts: &Facts<'_>) -> Option<Finding> {
    let points = facts.state.spec.get()?.settings.virtual_nodes;
    let rows = present(facts.table).filter(|row| row.fair > 0.0 && points >= 64);
    let loads = rows.map(|row| ratio(row.primary.keys, facts.table.total.keys) / row.fair);
    let (least, most) = loads
        .map(|load| (load, load))
        .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
    let text = format!(
        "With {} points each, the nodes held from {} to {} their fair share.",
        count(points.into()),
        factor(least),
        factor(most)
    );
    Finding::new((most - 1.0).max(1.0 - least) > 1.0 / 3.0, text)
}

fn busiest(facts: &Facts<'_>) -> Option<Finding> {
    let served = &facts.state.frame.served;
    let total: u64 = served.iter().map(|&(_, requests)| requests).sum();
    let is_due = facts.state.spec.get()?.settings.virtual_nodes >= 1_024 && total >= 3 * SAMPLE;
    let &(node, most) = served.iter().max_by_key(|it| it.1).filter(|_| is_due)?;
    let (share, even) = (ratio(most, total), ratio(1, served.len() as u64));
    let text = format!(
        "{} served {} of the requests, where {} would be even.",
        facts.names([node]),
        percent(share),
        percent(even)
    );
    Finding::new(share > 1.5 * even, text)
}

fn outage(facts: &Facts<'_>) -> Option<Finding> {
    let health = &facts.state.frame.health;
    let is_down = |id| health.down.iter().any(|&(node, _)| node == id);
    let mut zone = present(facts.table).filter(|row| row.zone.as_str() == "a");
    zone.all(|row| is_down(row.id)).then_some(())?;
    let text = match health.unavailable {
        0 => format!(
            "All {} keys could still be read and written.",
            count(health.keys)
        ),
        keys => format!(
            "{} of the {} keys could no longer be read and written.",
            count(keys),
            count(health.keys)
        ),
    };
    Finding::new(health.unavailable > 0, text)
}
