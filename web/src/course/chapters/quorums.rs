//! Chapter 3: replicas, quorums and stale reads.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Fault, User};

use super::{VALUE_OR_ERROR, VALUES};
use crate::course::step::{Step, Text, YES_OR_NO, act, crash, get};
use crate::curriculum::chapters::CITY;
use crate::setup::put;
use crate::views::cluster::Feature;

pub(super) const TEXT: Text = Text {
    title: "Copies and quorums",
    summary: "How many replicas must answer, and what a get can miss.",
    recap: &[
        "With N copies, a put waits for W replicas and a get for R, so some can be down.",
        "If R + W > N, every get meets a replica of each successful put.",
        "Otherwise a get can return a stale value.",
    ],
    example: [CITY, "Lisbon"],
    challenge_shows: &[Feature::Requests, Feature::Hold],
    steps: &[
        Step {
            continues: false,
            shows: &[Feature::Requests],
            situation: "Each card shows what a node’s disk holds. This cluster keeps one copy of “city”, on node1.",
            question: "Will a get succeed after node1 has crashed?",
            choices: YES_OR_NO,
            task: "Select node1 and crash it. Then press Get.",
            button: "Crash node1, then get",
            subtasks: |_| vec![crash(1), get(User::Ada, CITY)],
            finding: |facts| facts.success(facts.without(1, facts.gets(CITY))?),
            lesson: "A crash spares the disk, but a key with one copy is out of reach until its node is back.",
        },
        Step {
            continues: false,
            shows: &[Feature::Requests],
            situation: "Now the key has N = 3 copies, or replicas. A put waits for W = 2 of them, called a quorum.",
            question: "Will a put succeed while node2 is down?",
            choices: YES_OR_NO,
            task: "Crash node2, then put “Lisbon”. Watch the cards.",
            button: "Crash node2, then put",
            subtasks: |_| vec![crash(2), act(put(User::Ada, CITY, "Lisbon"))],
            finding: |facts| facts.success(facts.without(2, facts.puts(CITY))?),
            lesson: "A quorum need not wait for every replica. The price is that one which misses a put keeps its old version: it is stale.",
        },
        Step {
            continues: false,
            shows: &[Feature::Requests],
            situation: "node2 missed the put and is back, but node1 is down. A get waits for R = 2 replicas, and those two disagree.",
            question: "What will a get return?",
            choices: VALUE_OR_ERROR,
            task: "Press Get, and watch the card of node2.",
            button: "Get “city”",
            subtasks: |_| vec![get(User::Ada, CITY)],
            finding: |facts| facts.value(facts.gets(CITY).next()?, VALUES),
            lesson: "With R + W > N, a get meets a replica of every put that succeeded, and the newer version wins. A read repair sends it to a stale replica that answered.",
        },
        Step {
            continues: false,
            shows: &[Feature::Requests],
            situation: "node2 has missed the put again. To be quicker, a get now waits for only R = 1 replica.",
            question: "What will a get return if only node2 can be reached?",
            choices: VALUE_OR_ERROR,
            task: "Partition node1 and node3. Then press Get.",
            button: "Cut off the others, then get",
            subtasks: |_| {
                vec![
                    act(Fault::Partition(vec![NodeId(1), NodeId(3)])),
                    get(User::Ada, CITY),
                ]
            },
            finding: |facts| {
                let get = facts
                    .gets(CITY)
                    .find(|get| get.counted.iter().all(|node| node.0 == 2))?;
                let mut finding = facts.value(get, VALUES)?;
                finding
                    .text
                    .extend(get.is_stale.then_some(" That was a stale read."));
                Some(finding)
            },
            lesson: "One replica cannot know that it is behind. With R + W ≤ N, a get can miss every replica that took a put.",
        },
    ],
};
