//! The runs with which the steps of chapter 7 start, and its challenge.

use ringlab_sim::internal::engine::protocol::Setting;

use super::WRITES_MIN;
use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Run, Task, open, solved_if};
use crate::format::text::plural;
use crate::setup::Setup;

pub(super) const STARTS: [fn() -> Setup; 2] = [|| three_zones(false), || three_zones(true)];

fn three_zones(is_spread: bool) -> Setup {
    Setup::new(6, 4, &[(Setting::Spread, is_spread.into())]).with_keys(600, 50)
}

pub(super) fn challenge(attempt: &Attempt) -> Task {
    let mut setup = Setup::new(6, 16, &[]).with_keys(600, 50);
    let zones = attempt.pick(1, &["aaabbb", "ababab", "abbaab", "baabba", "bbabaa"]);
    for (node, zone) in setup.0.spec.nodes.iter_mut().zip(zones.chars()) {
        node.zone = zone.to_string().parse().expect("a letter names a zone");
    }
    let doomed = attempt.pick(2, &["a", "b"]);
    let brief = Brief::new(
        format!(
            "Zone {doomed} is about to lose power. Prepare, then crash all its nodes, at least two. Every key must keep its quorums through {WRITES_MIN} more writes."
        ),
        "Select a node to crash it or change its zone. Each is an action, and so is the switch.",
        "A key can spare one of its three copies. Two zones cannot keep three copies apart.",
        5,
    );
    Task::new(setup, brief, move |Run { summary, spec, .. }| {
        let members = spec
            .nodes
            .iter()
            .filter(|node| node.zone.as_str() == doomed);
        let is_down = |id| summary.health.down.iter().any(|&(node, _)| node == id);
        let running = members.clone().filter(|node| !is_down(node.id)).count() as u64;
        if members.count() < 2 {
            open(format!("Zone {doomed} has fewer than two nodes."))
        } else if running > 0 {
            open(format!(
                "Zone {doomed} still has {}.",
                plural(running, "running node", "running nodes")
            ))
        } else if summary.health.unavailable > 0 {
            let keys = plural(summary.health.unavailable, "key has", "keys have");
            open(format!("Zone {doomed} is down, and {keys} no quorum."))
        } else {
            let writes = summary.recent_writes.min(WRITES_MIN);
            (
                solved_if(writes == WRITES_MIN),
                format!("Zone {doomed} is down, and {writes} of the {WRITES_MIN} writes are done."),
            )
        }
    })
}
