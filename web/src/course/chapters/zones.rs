//! Chapter 7: spreading copies over nodes that fail together.

use ringlab_sim::engine::protocol::Setting;

use super::{CITY, WRITES_MIN};
use crate::course::attempt::{Attempt, Brief};
use crate::course::findings::{Facts, Finding};
use crate::course::judge::{Run, Task, open, solved_if};
use crate::course::step::{Step, Text, YES_OR_NO, crash};
use crate::setup::Setup;
use crate::ui::numbers::count;
use crate::ui::text::plural;
use crate::views::cluster::Feature;
use crate::views::cluster::nodes::model::present;

pub(super) const TEXT: Text = Text {
    title: "Zones",
    summary: "Nodes that share a power supply fail together.",
    recap: &[
        "Copies in one zone fail together, so they count as one.",
        "With a copy in each of three zones, any one zone can fail.",
    ],
    example: [CITY, "Lisbon"],
    challenge_shows: &[Feature::Zones, Feature::Spread, Feature::NodeEditor],
    steps: &[
        Step {
            continues: false,
            shows: &[Feature::Zones],
            situation: "Six nodes stand in three zones. Each key is on the next three nodes clockwise, and a request needs two of them.",
            question: "Will every key keep its quorum if zone a loses power?",
            choices: YES_OR_NO,
            task: "Crash node1 and node4.",
            button: "Crash zone a",
            deeds: |_| vec![crash(1), crash(4)],
            finding: outage,
            lesson: "The ring knows nothing of zones by itself. Wherever it puts two of a key’s three copies in one, that zone is a single point of failure.",
        },
        Step {
            continues: false,
            shows: &[Feature::Zones],
            situation: "The same cluster now spreads its copies: the walk round the ring skips a node whose zone has a copy already.",
            question: "Will every key keep its quorum this time?",
            choices: YES_OR_NO,
            task: "Crash node1 and node4 again.",
            button: "Crash zone a",
            deeds: |_| vec![crash(1), crash(4)],
            finding: outage,
            lesson: "With copies spread over three zones, one zone costs a key one copy. With fewer zones than copies, some zone still has two.",
        },
    ],
};

fn outage(facts: &Facts<'_>) -> Option<Finding> {
    let health = &facts.state.frame.health;
    let is_down = |id| health.down.iter().any(|&(node, _)| node == id);
    let mut zone = present(facts.table).filter(|row| row.zone.as_str() == "a");
    zone.all(|row| is_down(row.id)).then_some(())?;
    let text = match health.unavailable {
        0 => format!(
            "All {} keys kept a quorum. Until gossip has detected the crashes, some writes still try those nodes, and fail.",
            count(health.keys)
        ),
        keys => format!(
            "{} of the {} keys could no longer be read and written.",
            count(keys),
            count(health.keys)
        ),
    };
    Finding::new(health.unavailable > 0, text)
}

pub(super) const STARTS: [fn() -> Setup; TEXT.steps.len()] =
    [|| three_zones(false), || three_zones(true)];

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
