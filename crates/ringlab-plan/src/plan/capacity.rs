//! The fair shares that balancing aims for. They follow a machine's size, which a proposed weight does
//! not change.

use std::collections::BTreeMap;

use super::shares::peak;
use super::{Options, Plan};

/// Gives the sizes of the machines whose weights no longer tell them, in the unit of the other weights.
pub fn set_machine_sizes(options: &mut Options, sizes: BTreeMap<String, f64>) {
    options.machine_sizes = sizes;
}

/// Returns what a node's load should be in proportion to, given its weight and its fair share by weight.
pub(super) fn capacity(name: &str, weight: f64, share: f64, options: &Options) -> f64 {
    let size = if options.weights_are_capacity {
        options.machine_sizes.get(name).copied()
    } else {
        Some(1.0)
    };
    // The share of one unit of weight is the same for all nodes, except between datacenters.
    size.filter(|_| weight > 0.0)
        .map_or(share, |size| share / weight * size)
}

/// Makes the fair shares and the peaks of `plan` those that `balance` reports under `options`. The
/// [machine sizes](set_machine_sizes) are those after the change.
pub fn measure_by_capacity(plan: &mut Plan, options: &Options) {
    if options.weights_are_capacity && options.machine_sizes.is_empty() {
        return;
    }
    let before = Options {
        machine_sizes: BTreeMap::new(),
        ..options.clone()
    };
    let (mut total_before, mut total_after) = (0.0, 0.0);
    for node in &mut plan.nodes {
        node.share_before = capacity(&node.name, node.weight_before, node.share_before, &before);
        node.share_after = capacity(&node.name, node.weight_after, node.share_after, options);
        total_before += node.share_before;
        total_after += node.share_after;
    }
    for node in &mut plan.nodes {
        node.share_before /= f64::max(total_before, f64::MIN_POSITIVE);
        node.share_after /= f64::max(total_after, f64::MIN_POSITIVE);
    }
    let (by, nodes) = (plan.by, plan.nodes.iter());
    plan.peak_before = peak(nodes.clone().map(|it| (by.of(it.before), it.share_before)));
    plan.peak_after = peak(nodes.map(|it| (by.of(it.after), it.share_after)));
}
