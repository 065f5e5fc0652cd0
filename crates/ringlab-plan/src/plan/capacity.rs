//! The sizes of the machines, which their fair shares follow. A weight may or may not tell a size.

use std::collections::BTreeMap;
use std::str::FromStr;

use super::options::invalid;
use super::shares::serving_weight;
use super::tally::Tally;
use super::{NodeLoad, Options, PlanError};
use crate::placement::topology::Node;

/// What the weights say about the sizes of the machines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub enum Machines {
    /// A machine's size is its weight, so a new weight means that it is resized.
    #[default]
    Resized,
    /// A machine's size is today's weight, as for `balance` with [`Options::weights_are_capacity`].
    Unchanged,
    /// All machines have the same size, as for `balance` by default.
    Equal,
}

impl FromStr for Machines {
    type Err = PlanError;

    fn from_str(name: &str) -> Result<Self, PlanError> {
        match name {
            "resized" => Ok(Self::Resized),
            "unchanged" => Ok(Self::Unchanged),
            "equal" => Ok(Self::Equal),
            _ => Err(invalid(
                "machines",
                format!("expected resized, unchanged or equal, found {name:?}"),
            )),
        }
    }
}

/// Gives the sizes of the machines whose weights no longer tell them, in the unit of the other weights.
pub fn set_machine_sizes(options: &mut Options, sizes: BTreeMap<String, f64>) {
    options.machine_sizes = sizes;
}

/// Returns what `balance` keeps a node's load in proportion to.
pub(super) fn capacity(node: &NodeLoad, options: &Options) -> f64 {
    let size = if options.weights_are_capacity {
        let known = options.machine_sizes.get(&node.name);
        known.copied().unwrap_or(node.weight_before)
    } else {
        1.0
    };
    resized(node.share_before, node.weight_before, size)
}

/// Converts a fair share by weight to one by size. The share of one unit of weight is the same for all
/// nodes, except between datacenters.
fn resized(share: f64, weight: f64, size: f64) -> f64 {
    if weight > 0.0 {
        share * (size / weight)
    } else {
        share
    }
}

/// Returns each machine's size before and after the change.
fn sizes(nodes: &[NodeLoad], machines: Machines, known: &BTreeMap<String, f64>) -> Vec<[f64; 2]> {
    let stays = |node: &NodeLoad| node.weight_before > 0.0 && node.weight_after > 0.0;
    let staying = || nodes.iter().filter(|node| stays(node));
    // If all weights are new, they may have another unit, which is also that of any new node.
    let unit = if staying().all(|node| node.weight_after != node.weight_before) {
        let total = |weight: fn(&NodeLoad) -> f64| staying().map(weight).sum::<f64>();
        total(|node| node.weight_after) / total(|node| node.weight_before)
    } else {
        1.0
    };
    let size = |node: &NodeLoad| match (machines, known.get(&node.name)) {
        (Machines::Equal, _) => [1.0; 2],
        (_, Some(&size)) => [node.weight_before, size],
        (Machines::Unchanged, _) if stays(node) => [node.weight_before, node.weight_before * unit],
        _ => [node.weight_before, node.weight_after],
    };
    nodes.iter().map(size).collect()
}

/// Makes the nodes' fair shares follow their sizes instead of their weights. The sizes in `known` are
/// those after the change.
pub(super) fn share_by_size(
    nodes: &mut [NodeLoad],
    machines: Machines,
    known: &BTreeMap<String, f64>,
) {
    if machines == Machines::Resized && known.is_empty() {
        return;
    }
    let (sizes, mut totals) = (sizes(nodes, machines, known), [f64::MIN_POSITIVE; 2]);
    for (node, [before, after]) in nodes.iter_mut().zip(sizes) {
        node.share_before = resized(node.share_before, node.weight_before, before);
        node.share_after = resized(node.share_after, node.weight_after, after);
        totals[0] += node.share_before;
        totals[1] += node.share_after;
    }
    for node in nodes {
        node.share_before /= totals[0];
        node.share_after /= totals[1];
    }
}

/// The machines' sizes by name, on one side of a change. It is empty where the weights tell them.
#[derive(Default)]
pub(super) struct Sizes(BTreeMap<String, f64>);

impl Sizes {
    /// Returns the sizes before and after the change that `tally` counts.
    pub(super) fn of(tally: &Tally, options: &Options) -> [Self; 2] {
        if options.machines == Machines::Resized && options.machine_sizes.is_empty() {
            return Default::default();
        }
        let sizes = sizes(&tally.nodes, options.machines, &options.machine_sizes);
        let diff = &tally.diff;
        let before = diff.before.nodes().iter().zip(&sizes);
        let after = diff.after.nodes().iter().zip(&diff.numbers);
        [
            Self(
                before
                    .map(|(node, size)| (node.name.clone(), size[0]))
                    .collect(),
            ),
            Self(
                after
                    .map(|(node, &number)| (node.name.clone(), sizes[number][1]))
                    .collect(),
            ),
        ]
    }

    /// Returns what the node's load should be in proportion to, which is 0 if it serves no keys.
    pub(super) fn get(&self, node: &Node) -> f64 {
        let weight = serving_weight(node);
        let size = self.0.get(&node.name).filter(|_| weight > 0.0);
        size.copied().unwrap_or(weight)
    }
}
