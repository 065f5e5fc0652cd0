//! The chapters on one key with three replicas.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Command, Condition, Fault, User};

use super::findings::{NO_CHOICE, has_succeeded, holders, latest, quoted};
use super::{Deed, Facts, Finding, Step, Text, YES_OR_NO, act, crash, get, held_put, put};
use crate::state::Action;

const CITY: &str = "city";
const CART: &str = "cart";
const VALUES: [&str; 2] = ["Lisbon", "Porto"];
const VALUE_OR_ERROR: &[&str] = &["Lisbon", "Porto", "An error"];
const COUNTS: &[&str] = &["One", "Two", "Three"];

pub(super) const QUORUMS: Text = Text {
    title: "Copies and quorums",
    summary: "How many replicas must answer, and what a get can miss.",
    steps: &[
        Step {
            continues: false,
            situation: "Each card shows what a node’s disk holds. This cluster keeps one copy of “city”, on node1.",
            question: "Will a get succeed after node1 has crashed?",
            choices: YES_OR_NO,
            task: "Select node1 and crash it. Then press Get.",
            button: "Crash node1, then get",
            deeds: |_| vec![crash(1), get(User::Ada, CITY)],
            finding: |facts| facts.success(facts.without(1, facts.gets(CITY))?),
            lesson: "A crash spares the disk, but a key with one copy is out of reach until its node is back.",
        },
        Step {
            continues: false,
            situation: "Now the key has N = 3 copies, or replicas. A put waits for W = 2 of them, called a quorum.",
            question: "Will a put succeed while node2 is down?",
            choices: YES_OR_NO,
            task: "Crash node2, then put “Lisbon”. Watch the cards.",
            button: "Crash node2, then put",
            deeds: |_| vec![crash(2), put(User::Ada, CITY, "Lisbon")],
            finding: |facts| facts.success(facts.without(2, facts.puts(CITY))?),
            lesson: "A quorum need not wait for every replica. The price is that one which misses a put keeps its old version: it is stale.",
        },
        Step {
            continues: false,
            situation: "node2 missed the put and is back, but node1 is down. A get waits for R = 2 replicas, and those two disagree.",
            question: "What will a get return?",
            choices: VALUE_OR_ERROR,
            task: "Press Get, and watch the card of node2.",
            button: "Get “city”",
            deeds: |_| vec![get(User::Ada, CITY)],
            finding: |facts| facts.value(facts.gets(CITY).next()?, VALUES),
            lesson: "With R + W > N, a get meets a replica of every put that succeeded, and the newer version wins. A read repair sends it to a stale replica that answered.",
        },
        Step {
            continues: false,
            situation: "node2 has missed the put again. To be quicker, a get now waits for only R = 1 replica.",
            question: "What will it return if only node2 can be reached?",
            choices: VALUE_OR_ERROR,
            task: "Partition node1 and node3. Then press Get.",
            button: "Cut off the others, then get",
            deeds: |_| {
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

pub(super) const LOST_WRITES: Text = Text {
    title: "One message at a time",
    summary: "A put that failed may take effect, and one that succeeded may be lost.",
    steps: &[
        Step {
            continues: false,
            situation: "A put goes to node1 first, and then to the others. Suppose that node1 stores it, but its answer is lost.",
            question: "Will the put succeed?",
            choices: YES_OR_NO,
            task: "Hold a put. Below the ring, deliver the write, drop the answer, and deliver the reply that follows.",
            button: "Put “Lisbon”, and hold it",
            deeds: |_| {
                vec![
                    Deed::Show(Action::Hold(true)),
                    held_put(User::Ada, CITY, "Lisbon"),
                ]
            },
            finding: |facts| {
                let put = facts.puts(CITY).find(|put| put.is_held)?;
                let mut finding = facts.success(put)?;
                finding.text += &format!(
                    " Its value reached {}.",
                    facts.names(holders(facts.copies(CITY)?, put))
                );
                Some(finding)
            },
            lesson: "A coordinator cannot tell a lost write from a lost answer. Either way it reports a failure, and takes nothing back.",
        },
        Step {
            continues: false,
            situation: "The user was told that the put of “Lisbon” had failed. Only node1 has it.",
            question: "What will a get return while node2 is down?",
            choices: VALUE_OR_ERROR,
            task: "Crash node2, then press Get.",
            button: "Crash node2, then get",
            deeds: |_| vec![crash(2), get(User::Ada, CITY)],
            finding: |facts| facts.value(facts.without(2, facts.gets(CITY))?, VALUES),
            lesson: "A failed put has an unknown outcome. Any get that meets its version returns it, and read repair spreads it.",
        },
        Step {
            continues: false,
            situation: "This put of “Lisbon” succeeded, with W = 2. Its message to node2 was lost, and nobody has read the key since.",
            question: "The key has three copies. Will “Lisbon” outlive two disks?",
            choices: YES_OR_NO,
            task: "Wipe the disks of node1 and node3.",
            button: "Wipe node1 and node3",
            deeds: |_| vec![act(Fault::Wipe(NodeId(1))), act(Fault::Wipe(NodeId(3)))],
            finding: |facts| {
                let is_wiped = [1, 3].map(|node| facts.condition(node)) == [Condition::Wiped; 2];
                let left = quoted(&latest(facts.copies(CITY).filter(|_| is_wiped)?));
                let health = &facts.state.frame.health;
                let is_lost = health.lost_keys + health.lost_writes > 0;
                let verdict = if is_lost {
                    "That was a lost write"
                } else {
                    "No acknowledged write was lost"
                };
                Finding::new(is_lost, format!("{verdict}: the last disk held {left}."))
            },
            lesson: "A put promises W copies, not N. Until a repair makes the others, it outlives only W − 1 disks.",
        },
    ],
};

pub(super) const SIBLINGS: Text = Text {
    title: "Siblings",
    summary: "Two users change one key at the same time, and neither edit is lost.",
    steps: &[
        Step {
            continues: false,
            situation: "Ada and Ben share a cart, and both have seen “bread”. Ada adds milk just as Ben adds tea.",
            question: "How many values will the replicas keep?",
            choices: COUNTS,
            task: "Send both puts and hold them. Below the ring, deliver their messages in any order.",
            button: "Send both, and hold them",
            deeds: |_| {
                let puts = [
                    held_put(User::Ada, CART, "bread, milk"),
                    held_put(User::Ben, CART, "bread, tea"),
                ];
                [Deed::Show(Action::Hold(true))]
                    .into_iter()
                    .chain(puts)
                    .collect()
            },
            finding: |facts| facts.puts(CART).nth(1).and_then(|_| kept(facts)),
            lesson: "A put carries a version vector of what its user has seen, and replaces only that. Values that have not seen each other are kept as siblings.",
        },
        Step {
            continues: false,
            situation: "The cart has two siblings. Ada has not looked since her own put, and now adds jam to what she remembers.",
            question: "How many values will be left?",
            choices: COUNTS,
            task: "As Ada, put “bread, milk, jam”.",
            button: "Let Ada add jam",
            deeds: |_| vec![put(User::Ada, CART, "bread, milk, jam")],
            finding: |facts| facts.puts(CART).next().and_then(|_| kept(facts)),
            lesson: "Being later is not enough: a put cannot replace a sibling that its user has never seen.",
        },
        Step {
            continues: false,
            situation: "Back to the two siblings. This time Ada gets the cart first, and puts one value with every item that she sees.",
            question: "How many values will be left?",
            choices: COUNTS,
            task: "As Ada, press Get. Then put “bread, milk, tea”.",
            button: "Let Ada get and merge",
            deeds: |_| {
                vec![
                    get(User::Ada, CART),
                    act(Command::Settle),
                    put(User::Ada, CART, "bread, milk, tea"),
                ]
            },
            finding: |facts| {
                let get = facts.gets(CART).find(|get| has_succeeded(get))?;
                facts
                    .puts(CART)
                    .find(|put| put.id > get.id)
                    .and_then(|_| kept(facts))
            },
            lesson: "A put that has seen all siblings replaces them, whatever its value. Only the application knows how to merge two carts.",
        },
    ],
};

/// Reports the values that the cart has, where the prediction was among [`COUNTS`].
fn kept(facts: &Facts<'_>) -> Option<Finding> {
    let values = latest(facts.copies(CART)?);
    let choice = values.len().checked_sub(1).unwrap_or(NO_CHOICE);
    Finding::new(
        choice,
        format!("The cart was left with {}.", quoted(&values)),
    )
}
