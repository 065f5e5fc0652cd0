//! Chapter 6: how a failure is noticed, and how a replica catches up.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Command, Condition, Fault, Setting, User};

use crate::course::findings::{Facts, Finding, NO_CHOICE, holders, latest, quoted};
use crate::course::step::{Step, Text, YES_OR_NO, act, crash};
use crate::curriculum::chapters::CITY;
use crate::curriculum::chapters::repair::BEHIND;
use crate::mechanisms::Mechanism;
use crate::setup::put;
use crate::views::cluster::Feature;

pub(super) const TEXT: Text = Text {
    title: "Catching up",
    summary: "Gossip, hints and Merkle trees, for a node that was away.",
    recap: &[
        "Nodes ping each other, and pass on their suspicions.",
        "A hint carries a write to a replica that was briefly away.",
        "Merkle trees find whatever else differs, at the cost of a few hashes.",
    ],
    example: [CITY, "Lisbon"],
    challenge_shows: &[Feature::Requests],
    steps: &[
        Step {
            continues: false,
            shows: &[Feature::Picture(Mechanism::Gossip(NodeId(BEHIND)))],
            situation: "No node is in charge of watching the others. Once a second, each pings one peer and passes on what it has heard: gossip.",
            question: "How soon will a crashed node be marked down?",
            choices: &["Within 1 s", "Within 20 s", "Later"],
            task: "Crash node3, and watch what the others believe.",
            button: "Crash node3",
            subtasks: |_| vec![crash(BEHIND)],
            finding: |facts| {
                let (node, after) = facts.state.frame.detection?;
                let seconds = after.as_secs_f64();
                let text = format!(
                    "The coordinator marked {} down after {seconds:.1} s.",
                    facts.names([node])
                );
                Finding::new(
                    usize::from(seconds > 1.0) + usize::from(seconds > 20.0),
                    text,
                )
            },
            lesson: "A silent node is first only suspected, and gets time to deny it. A shorter wait would mistake more slow nodes for dead ones.",
        },
        Step {
            continues: false,
            shows: &[Feature::Requests],
            situation: "node3, one of three replicas, is known to be down. Quorums here are sloppy: the next node on the ring may stand in.",
            question: "How many disks will a put reach?",
            choices: &["Two", "Three", "Four"],
            task: "Put “Lisbon”, and watch the card of node2.",
            button: "Put “Lisbon”",
            subtasks: |_| vec![act(put(User::Ada, CITY, "Lisbon"))],
            finding: |facts| {
                let (put, copies) = (facts.puts(CITY).next()?, facts.copies(CITY)?);
                let disks = holders(copies, put);
                let choice = disks.len().checked_sub(2).unwrap_or(NO_CHOICE);
                let hints = copies
                    .iter()
                    .filter(|copy| copy.is_hint)
                    .map(|copy| copy.node);
                Finding::new(
                    choice,
                    format!(
                        "It reached {}, and {} kept a hint.",
                        facts.names(disks),
                        facts.names(hints)
                    ),
                )
            },
            lesson: "A hint is a copy labelled with the replica that it was meant for. It keeps the number of copies up during a short outage.",
        },
        Step {
            continues: false,
            shows: &[],
            situation: "node2 holds “Lisbon” as a hint. node3 still has “Porto” on its disk, and is about to return.",
            question: "Will node3 catch up if nobody reads the key?",
            choices: YES_OR_NO,
            task: "Restart node3, and watch both cards.",
            button: "Restart node3",
            subtasks: |_| vec![act(Fault::Restart(NodeId(BEHIND)))],
            finding: |facts| caught_up(facts).filter(|_| facts.state.frame.health.hints == 0),
            lesson: "The holder delivers a hint once its replica is back, and then deletes it: hinted handoff. Until then, a get can miss the write.",
        },
        Step {
            continues: false,
            shows: &[Feature::Picture(Mechanism::Merkle(NodeId(BEHIND)))],
            situation: "Among a thousand keys, node3 has missed one put, and no hint exists. Anti-entropy would let replicas compare trees of hashes, called Merkle trees.",
            question: "Will the trees find one stale key, without a get?",
            choices: YES_OR_NO,
            task: "Turn it on, and watch the comparison go down the trees.",
            button: "Turn on anti-entropy",
            subtasks: |_| vec![act(Command::Set(vec![(Setting::AntiEntropy, 1)]))],
            finding: |facts| {
                let is_on = facts.state.spec.get()?.settings.get(Setting::AntiEntropy) == 1;
                caught_up(facts).filter(|_| is_on)
            },
            lesson: "A changed key changes every hash above it. Replicas follow only the hashes that differ, so a repair costs little when little differs.",
        },
    ],
};

fn caught_up(facts: &Facts<'_>) -> Option<Finding> {
    let copies = facts.copies(CITY)?;
    let copy = copies.iter().find(|copy| copy.node == NodeId(BEHIND))?;
    if copy.is_stale || copy.condition != Condition::Well {
        return None;
    }
    let value = quoted(&latest(copies));
    match facts.requests().next() {
        None => Finding::new(
            false,
            format!("node3 received {value}, although no request touched the key."),
        ),
        Some(_) => Finding::new(
            NO_CHOICE,
            format!("node3 received {value}, but a request of yours may have brought it."),
        ),
    }
}
