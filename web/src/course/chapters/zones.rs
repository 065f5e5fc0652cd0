//! Chapter 7: spreading copies over nodes that fail together.

use crate::course::findings::{Facts, Finding};
use crate::course::step::{Step, Text, YES_OR_NO, crash};
use crate::curriculum::chapters::CITY;
use crate::engine::nodes::present;
use crate::format::numbers::count;
use crate::views::cluster::Feature;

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
            subtasks: |_| vec![crash(1), crash(4)],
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
            subtasks: |_| vec![crash(1), crash(4)],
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
