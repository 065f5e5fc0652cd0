//! User-facing text of the settings panel.

use ringlab::store::model::settings::Setting;

use crate::ui::numbers::count;
use crate::ui::text::plural;

/// The panel title.
pub const TITLE: &str = "Settings";
/// The first setting and the heading of each group.
pub static GROUPS: [(Setting, &str); 7] = [
    (Setting::N, "Layout: changes step by step, as its nodes do"),
    (Setting::Strictness, "Requests"),
    (Setting::Gossip, "Gossip"),
    (Setting::AntiEntropy, "Anti-entropy"),
    (Setting::ClockPairs, "Versions"),
    (Setting::HintsMax, "Hints and tombstones"),
    (Setting::FilterOneIn, "Disk"),
];
/// The table's column headings.
pub const COLUMNS: [&str; 7] = [
    "Setting",
    "Value",
    "In force",
    "Default",
    "Bounds",
    "What it is",
    "Where the default comes from",
];
/// Name of the settings that can change while the cluster runs.
pub const LIVE: &str = "Settings of the store";
/// Explains how those settings propagate.
pub const LIVE_NOTE: &str = "They change while the cluster runs: those of the layout step by step, all others from node to node, by epoch.";
/// Name of the settings that rebuild the ring.
pub const REBUILD: &str = "Settings of a new ring";
/// Explains the effects of rebuilding the ring.
pub const REBUILD_NOTE: &str =
    "These make the ring anew. That is not counted as a move, and faults end.";
/// Label of the virtual node count field.
pub const VIRTUAL_NODES: &str = "Virtual nodes per node";
/// Label of the seed field.
pub const SEED: &str = "Seed";
/// Note on what the seed affects.
pub const SEED_NOTE: &str = "latencies";
/// Summary item for zone-aware replica placement.
pub const ZONES: &str = "zone-aware";
/// Accessible name of the propagation progress bar.
pub const PROPAGATION: &str = "Nodes that go by the newest epoch";

/// Formats the panel's one-line summary.
#[must_use]
pub fn summary(virtual_nodes: u32, (n, r, w): (u64, u64, u64), extras: &[&str]) -> String {
    let virtual_nodes = plural(virtual_nodes.into(), "virtual node", "virtual nodes");
    let mut items = vec![
        format!("{virtual_nodes} per node"),
        format!("N {n} R {r} W {w}"),
    ];
    items.extend(extras.iter().map(|&item| item.to_owned()));
    items.join(" · ")
}

/// Formats the effective quorum of a cluster with fewer than N nodes.
#[must_use]
pub fn in_effect((n, r, w): (u32, u32, u32)) -> String {
    format!("N {n} R {r} W {w} in effect")
}

/// Formats the settings epoch.
#[must_use]
pub fn epoch(epoch: u64) -> String {
    match epoch {
        0 => "Epoch 0, as the cluster began".to_owned(),
        epoch => format!("Epoch {epoch}"),
    }
}

/// Formats how many nodes have adopted the latest epoch.
#[must_use]
pub fn taken(taken: u32, nodes: u32) -> String {
    let nodes = plural(nodes.into(), "node goes", "nodes go");
    format!("{} of {nodes} by it", count(taken.into()))
}

/// Formats the version of the layout, which holds N, R and W.
#[must_use]
pub fn layout(version: u64) -> String {
    format!("Layout {version}")
}

/// Formats the layout version or epoch in which a setting took effect.
#[must_use]
pub fn since(setting: Setting, since: u64) -> String {
    match (setting.is_layout_setting(), since) {
        (_, 0) => "from the start".to_owned(),
        (true, version) => format!("since layout {version}"),
        (false, epoch) => format!("since epoch {epoch}"),
    }
}

/// Formats an old value that is still in use.
#[must_use]
pub fn still(value: &str) -> String {
    format!("still {value}")
}

/// Formats a value that is capped by the number of nodes.
#[must_use]
pub fn effective(number: u32) -> String {
    format!("{number} in effect: there are not more nodes")
}

/// Explains whether read and write quorums overlap.
#[must_use]
pub fn overlap((n, r, w): (u32, u32, u32), is_sloppy: bool) -> String {
    let (sign, meaning) = match (r + w > n, is_sloppy) {
        (true, false) => (">", "every read meets the last write"),
        (true, true) => (
            ">",
            "every read meets the last write, unless a quorum counted fallbacks",
        ),
        (false, _) => ("≤", "a read may miss the last write"),
    };
    format!("R + W = {} {sign} N = {n}: {meaning}.", r + w)
}
