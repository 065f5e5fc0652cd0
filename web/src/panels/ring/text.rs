//! User-facing text of the ring panel.

use crate::ui::text::plural;

/// The panel title.
pub const TITLE: &str = "Ring";

/// Appends a faulty node's condition to a tooltip.
#[must_use]
pub fn with_condition(sentence: &str, condition: &str) -> String {
    format!("{sentence} · {condition}")
}

/// Formats the tooltip of a range or node.
#[must_use]
pub fn hovered(owner: &str, share: &str) -> String {
    format!("{owner} · {share} of the ring")
}

/// Formats the tooltip of a bin.
#[must_use]
pub fn hovered_bin(owner: &str, fraction: &str) -> String {
    format!("many ranges · {fraction} of them {owner}")
}

/// Formats the two lines below the key count in the centre.
#[must_use]
pub fn nodes(nodes: u64, virtual_nodes: u64) -> [String; 2] {
    let virtual_nodes = plural(virtual_nodes, "virtual node", "virtual nodes");
    [plural(nodes, "node", "nodes"), virtual_nodes]
}

/// Returns the unit of the key count in the centre.
#[must_use]
pub const fn keys(keys: u64) -> &'static str {
    if keys == 1 { "key" } else { "keys" }
}

/// Formats the selected node's share of the keys.
#[must_use]
pub fn key_share(fraction: &str) -> String {
    format!("{fraction} of keys")
}

/// Describes the canvas for screen readers.
#[must_use]
pub fn canvas_label(
    nodes: u64,
    virtual_nodes: u64,
    keys: u64,
    largest: &str,
    share: &str,
) -> String {
    format!(
        "Hash ring of {} with {} and {}. {largest} owns most: {share}. \
         The node table holds the same facts.",
        plural(nodes, "node", "nodes"),
        plural(virtual_nodes, "virtual node", "virtual nodes"),
        plural(keys, "key", "keys"),
    )
}

/// Explains that ranges are aggregated into bins.
#[must_use]
pub fn binned(bins: u64, virtual_nodes: u64) -> String {
    format!(
        "{} drawn in {}: each shows its largest owner, as strongly as that owns it.",
        plural(virtual_nodes, "virtual node", "virtual nodes"),
        plural(bins, "bin", "bins"),
    )
}
