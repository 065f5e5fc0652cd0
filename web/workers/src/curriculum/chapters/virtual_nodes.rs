//! The runs with which the steps of chapter 2 start, and its challenge.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::Command;
use ringlab_sim::internal::lab::protocol::{Skew, Workload};

use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Run, Task, solved_if};
use crate::format::numbers::{count, percent};
use crate::setup::{ONE_COPY, Setup, first_visit, node_name};

pub(super) const STARTS: [fn() -> Setup; 2] = [first_visit, || {
    first_visit()
        .then(Command::VirtualNodes(64))
        .then(Workload::new(200, 0, Skew::HotKey(50)))
}];

pub(super) fn challenge(attempt: &Attempt) -> Task {
    const TOLERANCE: f64 = 0.03;
    const PEAK_MAX: f64 = 1.2;
    const POINTS_MAX: u64 = 1_300;
    let big = NodeId(attempt.pick(1, &[2, 3, 4, 5, 1]));
    let wanted: u32 = attempt.pick(2, &[50, 43, 56, 33]);
    let brief = Brief::new(
        format!(
            "{} is a bigger machine. Give it {}% to {}% of the keys. No node may hold {PEAK_MAX}× its fair share, and the ring may have {} points.",
            node_name(big),
            wanted - 3,
            wanted + 3,
            count(POINTS_MAX),
        ),
        "Select a node to change its weight, which is an action. The slider is free.",
        "A node’s points are its weight times the slider. With enough of them, its share of the keys nears its share of the points.",
        2,
    );
    Task::new(
        Setup::new(5, 1, ONE_COPY).with_keys(5_000, 0),
        brief,
        move |run| {
            let Run { summary, spec, .. } = run;
            let share = summary
                .shares
                .iter()
                .find(|it| it.0 == big)
                .map_or(0.0, |it| it.1);
            let weights = spec
                .nodes
                .iter()
                .map(|node| u64::from(node.weight.thousandths()));
            let points = weights.sum::<u64>() * u64::from(spec.settings.virtual_nodes) / 1_000;
            let is_met =
                (share - f64::from(wanted) / 100.0).abs() <= TOLERANCE && summary.peak < PEAK_MAX;
            (
                solved_if(is_met && points <= POINTS_MAX && run.is_settled),
                format!(
                    "{} gets {} of the keys. The peak is {:.2}× a fair share, with {} points.",
                    node_name(big),
                    percent(share),
                    summary.peak,
                    count(points),
                ),
            )
        },
    )
}
