//! Chapter 8: removing and replacing nodes under traffic.

use ringlab_core::ring::NodeId;
use ringlab_sim::engine::protocol::{Command, Fault};
use ringlab_sim::lab::protocol::{Action, Workload};

use super::{CITY, DETECTION_MS, SAMPLE, WRITES_MIN};
use crate::course::attempt::{Attempt, Brief};
use crate::course::findings::Finding;
use crate::course::judge::{Run, Task, failed, open, solved_if};
use crate::course::step::{Step, Text, YES_OR_NO, act, add_node};
use crate::setup::{Setup, node_name};
use crate::ui::numbers::count;
use crate::ui::text::plural;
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
            shows: &[Feature::Membership],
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
            shows: &[],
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

pub(super) const STARTS: [fn() -> Setup; TEXT.steps.len()] = [|| busy(4), after_wipe, after_wipe];

/// Returns a cluster whose network is slow enough for requests to overlap each stage of a change.
fn busy(nodes: u32) -> Setup {
    Setup::new(nodes, 4, &[])
        .with_keys(600, 100)
        .then(Action::Delay(40))
}

fn after_wipe() -> Setup {
    busy(4).then(Fault::Wipe(NodeId(2))).wait(DETECTION_MS)
}

pub(super) fn challenge(attempt: &Attempt) -> Task {
    const NODES: u32 = 3;
    let dead = NodeId(attempt.pick(1, &[2, 3, 1]));
    // The traffic starts once the failure is known, so that only the student can make it fail.
    let mut setup = busy(NODES);
    let traffic = std::mem::replace(&mut setup.0.workload, Workload::OFF);
    let setup = setup
        .then(Fault::Wipe(dead))
        .wait(DETECTION_MS)
        .then(traffic)
        .wait(1_000);
    let brief = Brief::new(
        format!(
            "The disk of {} is dead, and the other two are old. End with three new nodes and {WRITES_MIN} more writes, without ever having fewer than three or failing a request.",
            node_name(dead)
        ),
        "Each node added, removed, replaced, crashed or restarted is an action.",
        "Every change waits for a dead node, until it is replaced. A running node should hand over its keys instead.",
        5,
    );
    Task::new(setup, brief, |run| {
        let Run { summary, spec, .. } = run;
        let mut nodes = i64::from(NODES);
        let has_shrunk = run.actions.iter().any(|timed| {
            nodes += match &timed.action {
                Action::Command(Command::Add(new)) => new.len() as i64,
                Action::Command(Command::Remove(old)) => -(old.len() as i64),
                _ => 0,
            };
            nodes < NODES.into()
        });
        let originals = spec.nodes.iter().filter(|node| node.id.0 <= NODES).count() as u64;
        if has_shrunk {
            failed("The cluster went below three nodes.")
        } else if summary.failed_requests > 0 {
            failed(format!(
                "{} failed.",
                plural(summary.failed_requests, "request has", "requests have")
            ))
        } else if summary.health.lost_keys + summary.health.lost_writes > 0 {
            failed("Data was lost.")
        } else if originals > 0 {
            open(format!(
                "{} left. No request has failed.",
                plural(originals, "old node is", "old nodes are")
            ))
        } else if !run.is_settled || !summary.health.down.is_empty() {
            open("No request has failed, but the cluster has yet to settle.")
        } else {
            let writes = summary.recent_writes.min(WRITES_MIN);
            (
                solved_if(writes == WRITES_MIN),
                format!("Every node is new, and {writes} of the {WRITES_MIN} writes are done."),
            )
        }
    })
}
