//! The runs with which the steps of chapter 6 start, and its challenge.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Command, Fault, Setting};
use ringlab_sim::internal::lab::protocol::{Action, Skew, Workload};

use super::{DETECTION_MS, is_stored, lisbon, missed_by, porto, replicas};
use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Faults, Run, Standing, Task, failed, open, solved};
use crate::setup::{BY_HAND, Setup, node_name};

/// The replica that fails.
pub const BEHIND: u32 = 3;

pub(super) const STARTS: [fn() -> Setup; 4] = [
    sloppy,
    after_crash,
    || after_crash().then(lisbon()).wait(1_000),
    one_stale_key,
];

/// Returns three replicas of many keys, one of which is stale on one node.
fn one_stale_key() -> Setup {
    let settings = [
        BY_HAND,
        (Setting::AntiEntropyInterval, 2_000),
        (Setting::BucketCount, 256),
    ];
    // A loaded key enters the hashes once it is written.
    let setup = porto(3, &settings)
        .with_keys(999, 0)
        .then(Workload::new(1_000, 100, Skew::Uniform))
        .wait(400)
        .then(Workload::OFF);
    missed_by(BEHIND, setup)
}

fn sloppy() -> Setup {
    porto(4, &[(Setting::Strictness, 1)])
}

fn after_crash() -> Setup {
    sloppy()
        .then(Fault::Crash(NodeId(BEHIND)))
        .wait(DETECTION_MS)
}

pub(super) fn challenge(attempt: &Attempt) -> Task {
    let (key, setup) = (attempt.key(), Setup::new(5, 1, &[(Setting::Strictness, 1)]));
    let replicas = replicas(attempt, &setup);
    let [first, second, last] = replicas.map(node_name);
    let brief = Brief::new(
        format!(
            "Put “{key}” so that {last} misses it. Then wipe the other two replicas, {first} and {second}, and still get the value onto {last}."
        ),
        "Breaking or repairing a node is an action. Gets are not allowed, and anti-entropy is off.",
        "While a replica cannot be reached, the next node on the ring keeps a hint for it. Wait until you see one.",
        4,
    );
    Task::new(setup, brief, move |run| saved_by_hint(run, key, replicas))
}

fn saved_by_hint(run: &Run<'_>, key: &str, [first, second, last]: [NodeId; 3]) -> Standing {
    let name = node_name(last);
    let requests = || {
        run.summary
            .requests
            .iter()
            .filter(|it| it.request.key() == key.as_bytes())
    };
    let Some(sent) = requests().next().map(|put| put.action) else {
        return open(format!("“{key}” has not been put yet."));
    };
    let acknowledged = requests()
        .filter(|put| is_stored(put))
        .filter_map(|put| put.answered)
        .min();
    let (mut faults, mut wiped) = (Faults::default(), Vec::new());
    for (index, timed) in (0..).zip(run.actions) {
        match &timed.action {
            Action::Command(Command::Fault(fault)) => {
                faults.apply(fault);
                if let Fault::Wipe(node) = fault {
                    wiped.extend(acknowledged.filter(|&at| at <= index).map(|_| *node));
                }
            }
            _ if !wiped.is_empty() => return failed("A put came after a disk was wiped."),
            _ => {}
        }
        if index >= sent
            && faults.is_reachable(last)
            && !(wiped.contains(&first) && wiped.contains(&second))
        {
            return failed(format!(
                "{name} could be reached before the put had succeeded and both disks were wiped."
            ));
        }
    }
    let copies = run
        .summary
        .followed
        .iter()
        .filter(|it| it.key == key.as_bytes());
    let mut copies = copies.flat_map(|it| &it.replicas);
    if copies.any(|copy| copy.node == last && !copy.is_hint && !copy.versions.is_empty()) {
        solved(format!(
            "{name} has the value. Only a hint can have brought it."
        ))
    } else {
        open(format!("{name} does not have “{key}” yet."))
    }
}
