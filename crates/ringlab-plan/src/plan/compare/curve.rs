//! Imbalance against the number of virtual nodes. A ring's balance depends on its nodes' names, so
//! each count is tried with many sets of names.

use super::CurvePoint;
use crate::placement::topology::{Node, Topology};
use crate::plan::analysis::Context;
use crate::plan::capacity::Sizes;
use crate::plan::shares::peak;
use crate::plan::{PlanError, Step};

/// With 41 rings, the 5th, 50th and 95th percentiles need no interpolation.
pub(super) const RINGS: usize = 41;
const VIRTUAL_NODES: [u32; 10] = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512];
/// The curve ends where a ring would have more points than this.
const POINTS_MAX: f64 = 300_000.0;

pub(super) struct Curve {
    nodes: Vec<Node>,
    sizes: Vec<f64>,
    counts: Vec<u32>,
    /// The keys' tokens in ascending order, each with the load up to and including it.
    cumulative: Vec<(u64, u64)>,
    peaks: Vec<f64>,
}

impl Curve {
    pub(super) fn new(context: &Context, nodes: Vec<Node>, sizes: &Sizes) -> Self {
        let by = context.options.measure();
        let mut cumulative: Vec<_> = context
            .sample
            .iter()
            .map(|row| (row.hash, by.of(row.load)))
            .collect();
        cumulative.sort_unstable();
        for index in 1..cumulative.len() {
            cumulative[index].1 += cumulative[index - 1].1;
        }
        let weight: f64 = nodes.iter().map(|node| node.weight).sum();
        let counts = VIRTUAL_NODES
            .into_iter()
            .filter(|&count| f64::from(count) * weight <= POINTS_MAX)
            .collect();
        Self {
            sizes: nodes.iter().map(|node| sizes.get(node)).collect(),
            nodes,
            counts,
            cumulative,
            peaks: Vec::new(),
        }
    }

    /// Measures one ring.
    pub(super) fn step(&mut self) -> Result<Step<Vec<CurvePoint>>, PlanError> {
        let done = self.peaks.len();
        let Some(&virtual_nodes) = self.counts.get(done / RINGS) else {
            let points =
                self.peaks
                    .chunks_mut(RINGS)
                    .zip(&self.counts)
                    .map(|(peaks, &virtual_nodes)| {
                        peaks.sort_by(f64::total_cmp);
                        let [low, median, high] =
                            [5, 50, 95].map(|percent| peaks[(RINGS - 1) * percent / 100]);
                        CurvePoint {
                            virtual_nodes,
                            low,
                            median,
                            high,
                        }
                    });
            return Ok(Step::Done(points.collect()));
        };
        let rename = |(index, node): (usize, &Node)| {
            Node::new(format!("ring-{}-node-{index}", done % RINGS)).with_weight(node.weight)
        };
        let ring = Topology::with_virtual_nodes(
            virtual_nodes,
            self.nodes.iter().enumerate().map(rename).collect(),
        )?;
        self.peaks.push(self.peak(&ring));
        Ok(Step::Working(
            done as f64 / (RINGS * self.counts.len()) as f64,
        ))
    }

    fn peak(&self, ring: &Topology) -> f64 {
        let (mut loads, mut counted) = (vec![0; self.nodes.len()], 0);
        for range in ring.layout().into_iter().flat_map(|layout| layout.ranges) {
            let end = self
                .cumulative
                .partition_point(|&(token, _)| token <= range.last);
            let total = self.cumulative[..end].last().map_or(0, |&(_, total)| total);
            if let Some(owner) = range.owner {
                loads[owner] += total - counted;
            }
            counted = total;
        }
        peak(loads.into_iter().zip(self.sizes.iter().copied()))
    }
}
