//! Chapter 4: failed puts that take effect, and successful ones that are lost.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Condition, Fault, User};

use super::{VALUE_OR_ERROR, VALUES};
use crate::course::findings::{Finding, holders, latest, quoted};
use crate::course::step::{Step, Subtask, Text, YES_OR_NO, act, crash, get, held_put};
use crate::curriculum::chapters::CITY;
use crate::curriculum::chapters::lost_writes::DROP_ANSWER;
use crate::state::Action as ViewAction;
use crate::views::cluster::Feature;

pub(super) const TEXT: Text = Text {
    title: "One message at a time",
    summary: "What the reply to a put says about the disks.",
    recap: &[
        "A put that failed may still take effect: its outcome is unknown.",
        "A put that succeeded is certain to be on only W disks, and is lost with them.",
    ],
    example: [CITY, "Lisbon"],
    challenge_shows: &[Feature::Requests, Feature::Hold],
    steps: &[
        Step {
            continues: false,
            shows: &[Feature::Requests, Feature::Hold],
            situation: "A put goes to node1 first, and then to the others. Suppose that node1 stores it, but its answer is lost.",
            question: "Will the put succeed?",
            choices: YES_OR_NO,
            task: "Hold a put. Below the ring, deliver the write, drop the answer, and deliver the reply that follows.",
            button: "Put “Lisbon”, and hold it",
            subtasks: |_| {
                vec![
                    Subtask::Show(ViewAction::Hold(true)),
                    held_put(User::Ada, CITY, "Lisbon"),
                    Subtask::ByHand(DROP_ANSWER),
                ]
            },
            finding: |facts| {
                let put = facts.puts(CITY).next()?;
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
            shows: &[Feature::Requests],
            situation: "The user was told that the put of “Lisbon” had failed. Only node1 has it.",
            question: "What will a get return while node2 is down?",
            choices: VALUE_OR_ERROR,
            task: "Crash node2, then press Get.",
            button: "Crash node2, then get",
            subtasks: |_| vec![crash(2), get(User::Ada, CITY)],
            finding: |facts| facts.value(facts.without(2, facts.gets(CITY))?, VALUES),
            lesson: "A failed put has an unknown outcome. Any get that meets its version returns it, and read repair spreads it.",
        },
        Step {
            continues: false,
            shows: &[],
            situation: "This put of “Lisbon” succeeded, with W = 2. Its message to node2 was lost, and nobody has read the key since.",
            question: "The key has three copies. Will “Lisbon” outlive two disks?",
            choices: YES_OR_NO,
            task: "Wipe the disks of node1 and node3.",
            button: "Wipe node1 and node3",
            subtasks: |_| vec![act(Fault::Wipe(NodeId(1))), act(Fault::Wipe(NodeId(3)))],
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
