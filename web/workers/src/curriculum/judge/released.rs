//! The challenges as 0.3.0 set them. Changing a start or a goal here voids solutions that users hold.

use ringlab_core::internal::sorted::SortedSet;
use ringlab_sim::internal::engine::protocol::{ClusterSpec, Command, Fault, Setting};
use ringlab_sim::internal::lab::protocol::{Action, Link, RunSummary, Skew, TimedAction, Workload};

use super::{Run, Standing, solved_if};
use crate::curriculum::address::Chapter;
use crate::curriculum::attempt::{Brief, Status};
use crate::format::numbers::count;
use crate::format::text::plural;
use crate::setup::{BY_HAND, ONE_COPY, Setup};

const PEAK_MAX: f64 = 1.1;
const POINTS_MAX: u64 = 1_000;
const WIPES_MAX: usize = 2;
const WRITES_MIN: u64 = 100;

pub(super) fn start(chapter: Chapter) -> Link {
    let mut setup = match chapter {
        Chapter::VirtualNodes => Setup::new(5, 1, ONE_COPY).with_keys(5_000, 0),
        Chapter::Quorums => Setup::new(3, 1, &[BY_HAND, (Setting::R, 1)]),
        Chapter::Zones => Setup::new(6, 4, &[]).with_keys(600, 50),
        Chapter::Replacement => Setup::new(3, 1, &[]).with_keys(600, 50),
        _ => Setup::new(3, 1, &[BY_HAND]),
    };
    setup.0.workload = Workload::new(setup.0.workload.rate, 50, Skew::Uniform);
    for node in (setup.0.spec.nodes.iter_mut()).filter(|_| chapter == Chapter::Zones) {
        let name = format!("{}{}", node.zone, node.id.0);
        node.name = name.parse().expect("the names are valid");
    }
    setup.0
}

pub(super) fn brief(chapter: Chapter) -> Brief {
    let (goal, budget) = match chapter {
        Chapter::VirtualNodes => (
            "Bring the fullest node under 1.1× its fair share, with at most 1,000 points on the ring.",
            3,
        ),
        Chapter::Quorums => (
            "Make a get miss a put that had succeeded, without wiping a disk.",
            4,
        ),
        Chapter::Siblings => (
            "Make a get return two different values for one key. Then replace them with one value that keeps every word of both.",
            6,
        ),
        Chapter::Zones => (
            "Take down both nodes of a zone. Every key must keep its quorums, with R + W > N, through 100 more writes.",
            3,
        ),
        Chapter::Replacement => (
            "End with at least three nodes, none of them an original one, without losing a key or failing one background request.",
            6,
        ),
        _ => (
            "Destroy every copy of a put that had succeeded, wiping at most two disks.",
            3,
        ),
    };
    Brief {
        goal: goal.to_owned(),
        rules:
            "This run is judged by the rules of Ringlab 0.3.0. Start over opens today’s challenge."
                .to_owned(),
        hint: String::new(),
        budget,
    }
}

pub(super) fn standing(chapter: Chapter, run: &Run<'_>) -> Standing {
    let Run {
        summary,
        spec,
        start,
        actions,
        is_settled,
    } = run;
    match chapter {
        Chapter::VirtualNodes => balance(summary, spec),
        Chapter::Quorums => stale_read(summary),
        Chapter::Siblings => siblings(summary),
        Chapter::Zones => zone(summary, spec),
        Chapter::Replacement => replacement(summary, spec, start, *is_settled),
        _ => lost_write(summary, actions),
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
    let words = |values: &[Vec<u8>]| -> SortedSet<String> {
        let text = String::from_utf8_lossy(&values.join(&b' ')).into_owned();
        let words = text.split(|character: char| !character.is_alphanumeric());
        words
            .filter(|word| !word.is_empty())
            .map(str::to_owned)
            .collect()
    };
    let (status, reason) = if SortedSet::from_iter(&summary.siblings).len() < 2 {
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
