//! Chapter 2: what many points per node even out, and what they do not.

use ringlab_sim::internal::engine::protocol::Command;

use super::SAMPLE;
use crate::course::findings::{Facts, Finding};
use crate::course::step::{Step, Text, YES_OR_NO, act};
use crate::curriculum::chapters::CITY;
use crate::engine::nodes::present;
use crate::format::numbers::{count, factor, percent, ratio};
use crate::mechanisms::Mechanism;
use crate::views::cluster::Feature;

pub(super) const TEXT: Text = Text {
    title: "Virtual nodes",
    summary: "What changes when each node has many places on the ring.",
    recap: &[
        "Many points per node even out the keys, and a weight scales a node’s points.",
        "No number of points evens out the requests for one hot key.",
    ],
    example: [CITY, "Lisbon"],
    challenge_shows: &[Feature::VirtualNodes, Feature::NodeEditor],
    steps: &[
        Step {
            continues: false,
            shows: &[Feature::VirtualNodes],
            situation: "A few points cut a ring unevenly, and so the columns differ. Each node can have many points instead, called virtual nodes.",
            question: "With 64 each, will every node be within a third of its fair share?",
            choices: YES_OR_NO,
            task: "Move the slider to 64.",
            button: "Use 64 virtual nodes",
            subtasks: |_| vec![act(Command::VirtualNodes(64))],
            finding: balanced,
            lesson: "Long and short arcs cancel out. Halving the imbalance takes about four times the points. A node with twice the weight gets twice the points.",
        },
        Step {
            continues: false,
            shows: &[Feature::VirtualNodes, Feature::Picture(Mechanism::Load)],
            situation: "The keys are spread evenly. But one of them has become popular, and gets half of all requests.",
            question: "Will 1,024 points per node even out the requests?",
            choices: YES_OR_NO,
            task: "Move the slider to 1,024, and let some requests arrive.",
            button: "Use 1,024 virtual nodes",
            subtasks: |_| vec![act(Command::VirtualNodes(1_024))],
            finding: busiest,
            lesson: "One key has one hash, so hashing balances keys and not requests. A hot key has to be cached, or split into several keys.",
        },
    ],
};

fn balanced(facts: &Facts<'_>) -> Option<Finding> {
    let points = facts.state.spec.get()?.settings.virtual_nodes;
    let rows = present(facts.table).filter(|row| row.fair > 0.0 && points >= 64);
    let loads = rows.map(|row| ratio(row.primary.keys, facts.table.total.keys) / row.fair);
    let (least, most) = loads
        .map(|load| (load, load))
        .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
    let text = format!(
        "With {} points each, the nodes held from {} to {} their fair share.",
        count(points.into()),
        factor(least),
        factor(most)
    );
    if points != 64 {
        return Finding::off_task(text);
    }
    Finding::new((most - 1.0).max(1.0 - least) > 1.0 / 3.0, text)
}

fn busiest(facts: &Facts<'_>) -> Option<Finding> {
    let served = &facts.state.frame.served;
    let total: u64 = served.iter().map(|&(_, requests)| requests).sum();
    let is_due = facts.state.spec.get()?.settings.virtual_nodes >= 1_024 && total >= 3 * SAMPLE;
    let &(node, most) = served.iter().max_by_key(|it| it.1).filter(|_| is_due)?;
    let (share, even) = (ratio(most, total), ratio(1, served.len() as u64));
    let text = format!(
        "Of the first {total} requests, {} served {}, where {} would be even.",
        facts.names([node]),
        percent(share),
        percent(even)
    );
    Finding::new(share > 1.5 * even, text)
}
