//! The runs with which the steps of chapter 8 start, and its challenge.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Command, Fault};
use ringlab_sim::internal::lab::protocol::{Action, Workload};

use super::{DETECTION_MS, WRITES_MIN};
use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Run, Task, failed, open, solved_if};
use crate::format::text::plural;
use crate::setup::{Setup, node_name};

pub(super) const STARTS: [fn() -> Setup; 3] = [|| busy(4), after_wipe, after_wipe];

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
