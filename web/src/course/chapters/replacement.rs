//! Chapter 8: removing and replacing nodes under traffic.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::Command;

use super::SAMPLE;
use crate::course::findings::Finding;
use crate::course::step::{Step, Text, YES_OR_NO, act, add_node};
use crate::curriculum::chapters::CITY;
use crate::format::numbers::count;
use crate::format::text::plural;
use crate::views::cluster::Feature;

pub(super) const TEXT: Text = Text {
    title: "Replacing nodes",
    summary: "Retiring a running machine, and making up for a dead one.",
    recap: &[
        "A running node hands over its keys while requests go on.",
        "A dead node blocks every change until an operator replaces it.",
        "Its replacement is filled from the other replicas.",
    ],
    example: [CITY, "Lisbon"],
    challenge_shows: &[Feature::Membership],
    steps: &[
        Step {
            continues: false,
            shows: &[Feature::Membership],
            situation: "Four nodes serve 100 requests a second over a slow network. The machine of node1 is due to be retired.",
            question: "Will any request fail while node1 is removed?",
            choices: YES_OR_NO,
            task: "Select node1 and remove it.",
            button: "Remove node1",
            subtasks: |_| vec![act(Command::Remove(vec![NodeId(1)]))],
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
            shows: &[Feature::Membership],
            situation: "This time node2 has died with its disk. An operator wants to make up for it with another node.",
            question: "Can a new node join now?",
            choices: YES_OR_NO,
            task: "Add a node.",
            button: "Add a node",
            subtasks: |_| vec![add_node()],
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
            shows: &[],
            situation: "Only an operator can declare node2 lost. Replacing it does that, and gives its place to an empty node.",
            question: "Will any key be lost?",
            choices: YES_OR_NO,
            task: "Select node2 and replace it.",
            button: "Replace node2",
            subtasks: |_| vec![act(Command::Replace(vec![NodeId(2)]))],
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
