//! Builds each challenge's cluster, and judges the current run against its goal.
//!
//! A verdict depends only on the run: its start, its actions and what the engine made of them. A link
//! therefore cannot claim one.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::rc::Rc;

use ringlab_sim::engine::protocol::{
    ClusterSpec, Command, DatasetSpec, Fault, KeySource, Setting, Shape,
};
use ringlab_sim::lab::Lab;
use ringlab_sim::lab::protocol::{Action, Link, RunSummary, Skew, TimedAction, Workload};
use web_sys::File;

use super::service::Service;
use super::start::{ONE_COPY, cluster};
use super::state::WorkerState;
use crate::ui::numbers::count;
use crate::ui::text::plural;
use crate::wire::challenge::{Challenge, ChallengeChannel, Status, Verdict};

const PEAK_MAX: f64 = 1.1;
const POINTS_MAX: u64 = 1_000;
const WIPES_MAX: usize = 2;
const WRITES_MIN: u64 = 100;

#[derive(Default)]
pub(super) struct Challenges;

impl Service for Challenges {
    type Channel = ChallengeChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, challenge: Challenge, _: Option<File>) {
        if let Some(verdict) = worker.with_lab(|lab| judge(challenge, lab)) {
            Self::reply(&verdict);
        }
    }
}

/// Returns the run with which a challenge starts. Changing it voids the solutions that users hold.
pub(super) fn start(challenge: Challenge) -> Link {
    const THREE: &[&str] = &["node1", "node2", "node3"];
    const FIVE: &[&str] = &["node1", "node2", "node3", "node4", "node5"];
    const ZONED: &[&str] = &["a1", "b2", "c3", "a4", "b5", "c6"];
    // Without gossip, the result does not depend on how long the user takes to think.
    const BY_HAND: (Setting, u64) = (Setting::Gossip, 0);
    let (names, virtual_nodes, settings, keys, rate): (_, _, &[_], _, _) = match challenge {
        Challenge::Balance => (FIVE, 1, ONE_COPY, 5_000, 0),
        Challenge::StaleRead => (THREE, 1, &[BY_HAND, (Setting::R, 1)], 0, 0),
        Challenge::LostWrite | Challenge::Siblings => (THREE, 1, &[BY_HAND], 0, 0),
        Challenge::Zone => (ZONED, 4, &[], 600, 50),
        Challenge::Replacement => (THREE, 1, &[], 600, 50),
    };
    let mut spec = cluster(names, virtual_nodes, settings);
    spec.keys = match keys {
        0 => KeySource::none(),
        keys => KeySource::Generated(DatasetSpec {
            shape: Shape::Sequential,
            keys,
            seed: 1,
        }),
    };
    let mut link = Link::new(spec);
    link.workload = Workload::new(rate, 50, Skew::Uniform);
    link
}

fn judge(challenge: Challenge, lab: &Lab) -> Verdict {
    let (mut run, start) = (lab.link(), start(challenge));
    let actions = std::mem::take(&mut run.actions);
    run.at = start.at;
    let costs: Option<Vec<u32>> = actions
        .iter()
        .map(|it| challenge.cost(&it.action))
        .collect();
    let used = costs.iter().flatten().sum();
    let failed = |reason: &str| (Status::Failed, reason.to_owned());
    let (status, reason) = if run != start {
        failed("This run did not begin with the challenge’s cluster.")
    } else if costs.is_none() {
        failed("The run has an action that the rules do not allow.")
    } else if used > challenge.brief().budget {
        failed("The run is over its budget of actions.")
    } else {
        let (summary, spec) = (lab.summary(), lab.spec());
        let is_settled = lab.engine().is_settled();
        match challenge {
            Challenge::Balance => balance(&summary, &spec),
            Challenge::StaleRead => stale_read(&summary),
            Challenge::LostWrite => lost_write(&summary, &actions),
            Challenge::Siblings => siblings(&summary),
            Challenge::Zone => zone(&summary, &spec),
            Challenge::Replacement => replacement(&summary, &spec, &start.spec, is_settled),
        }
    };
    Verdict {
        challenge,
        status,
        used,
        reason,
    }
}

type Standing = (Status, String);

const fn solved_if(is_solved: bool) -> Status {
    if is_solved {
        Status::Solved
    } else {
        Status::Open
    }
}

fn balance(summary: &RunSummary, spec: &ClusterSpec) -> Standing {
    let points = spec.nodes.len() as u64 * u64::from(spec.settings.virtual_nodes);
    (
        solved_if(summary.peak < PEAK_MAX && points <= POINTS_MAX),
        format!(
            "The fullest node has {:.3}× its fair share, with {} points.",
            summary.peak,
            count(points)
        ),
    )
}

fn stale_read(summary: &RunSummary) -> Standing {
    match summary.stale_reads {
        0 => (Status::Open, "No get has missed a put yet.".to_owned()),
        _ => (
            Status::Solved,
            "A get missed a put. With R + W ≤ N, they need not share a replica.".to_owned(),
        ),
    }
}

fn lost_write(summary: &RunSummary, actions: &[TimedAction]) -> Standing {
    let is_wipe =
        |it: &&TimedAction| matches!(it.action, Action::Command(Command::Fault(Fault::Wipe(_))));
    let (status, reason) = if actions.iter().filter(is_wipe).count() > WIPES_MAX {
        (Status::Failed, "More than two disks were wiped.")
    } else if summary.health.lost_keys + summary.health.lost_writes > 0 {
        (
            Status::Solved,
            "The write is gone. A put promises W copies, not N.",
        )
    } else {
        (
            Status::Open,
            "No acknowledged write has lost its last copy.",
        )
    };
    (status, reason.to_owned())
}

fn siblings(summary: &RunSummary) -> Standing {
    let words = |values: &[Vec<u8>]| -> BTreeSet<String> {
        let text = String::from_utf8_lossy(&values.join(&b' ')).into_owned();
        let words = text.split(|character: char| !character.is_alphanumeric());
        words
            .filter(|word| !word.is_empty())
            .map(str::to_owned)
            .collect()
    };
    let (status, reason) = if BTreeSet::from_iter(&summary.siblings).len() < 2 {
        (
            Status::Open,
            "No get has returned two different values yet.",
        )
    } else if summary.successors.len() > 1 {
        (Status::Open, "The key has siblings. Now merge them.")
    } else if summary.successors.len() == 1
        && words(&summary.siblings).is_subset(&words(&summary.successors))
    {
        (
            Status::Solved,
            "The siblings are merged, and neither edit was lost.",
        )
    } else {
        (
            Status::Open,
            "The siblings are gone, but so is part of what they held.",
        )
    };
    (status, reason.to_owned())
}

fn zone(summary: &RunSummary, spec: &ClusterSpec) -> Standing {
    let health = &summary.health;
    let is_down = |id| health.down.iter().any(|&(node, _)| node == id);
    let mut zones = spec.nodes.iter().map(|node| &node.zone);
    let lost = zones.find(|&zone| {
        spec.nodes
            .iter()
            .all(|node| node.zone != *zone || is_down(node.id))
    });
    let [n, r, w] = [Setting::N, Setting::R, Setting::W].map(|setting| spec.settings.get(setting));
    let Some(zone) = lost else {
        return (
            Status::Open,
            "Every zone still has a running node.".to_owned(),
        );
    };
    if health.unavailable > 0 {
        let keys = plural(health.unavailable, "key has", "keys have");
        (
            Status::Open,
            format!("Zone {zone} is down, and {keys} no quorum."),
        )
    } else if r + w <= n {
        (
            Status::Open,
            "R + W does not exceed N, so reads can be stale.".to_owned(),
        )
    } else {
        let writes = summary.recent_writes.min(WRITES_MIN);
        (
            solved_if(writes == WRITES_MIN),
            format!("Zone {zone} is down, and {writes} of the {WRITES_MIN} writes are done."),
        )
    }
}

fn replacement(
    summary: &RunSummary,
    spec: &ClusterSpec,
    start: &ClusterSpec,
    is_settled: bool,
) -> Standing {
    let originals = spec.nodes.iter().filter(|node| node.id.0 < start.next_id);
    let originals = originals.count() as u64;
    let health = &summary.health;
    if summary.failed_requests > 0 {
        let requests = plural(summary.failed_requests, "request has", "requests have");
        (Status::Failed, format!("{requests} failed."))
    } else if health.lost_keys + health.lost_writes > 0 {
        (Status::Failed, "Data was lost.".to_owned())
    } else if !is_settled || !health.down.is_empty() {
        (
            Status::Open,
            "No request has failed, but the cluster has yet to settle.".to_owned(),
        )
    } else {
        let nodes = plural(spec.nodes.len() as u64, "node", "nodes");
        (
            solved_if(originals == 0 && spec.nodes.len() >= start.nodes.len()),
            format!(
                "The cluster has {nodes}, {originals} of them original. No request has failed."
            ),
        )
    }
}
