//! Counts the keys that an outage of each node, pair and zone would affect.

mod groups;
mod report;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use self::groups::{Groups, Losses};
pub use self::report::{Failures, Heir, Outage};
use super::analysis::{Context, Task};
use super::options::invalid;
use super::{Analysis, Options, PlanError, Step};
use crate::keyspace::Load;
use crate::placement::topology::{Failover, Topology};

/// The most heirs listed for one outage.
const HEIRS_MAX: usize = 10;

/// Evaluates every node, pair of nodes and zone. Nodes that are down already stay down.
///
/// # Errors
///
/// Fails if an option is invalid, such as a quorum above the number of copies.
pub fn failures(topology: &Topology, options: &Options) -> Result<Analysis<Failures>, PlanError> {
    let copies = topology.replicas().min(topology.nodes().len()).max(1);
    let default = if topology.slots().is_some() {
        1
    } else {
        copies / 2 + 1
    };
    let quorum = |option, given: Option<usize>| match given.unwrap_or(default) {
        quorum if (1..=copies).contains(&quorum) => Ok(quorum),
        _ => Err(invalid(
            option,
            format!("a quorum must be from 1 to {copies}, the number of copies"),
        )),
    };
    let (read_quorum, write_quorum) = (
        quorum("read_quorum", options.read_quorum)?,
        quorum("write_quorum", options.write_quorum)?,
    );
    let live: Vec<_> = (0..topology.nodes().len())
        .filter(|&node| !topology.nodes()[node].is_down)
        .collect();
    let task = Outages {
        groups: Groups::new(topology, read_quorum, write_quorum),
        reroutes: matches!(topology.failover(), Failover::NextNode | Failover::Rehash),
        rows_by_owner: Vec::new(),
        zones: zones(topology, &live),
        live,
        worst_pairs: BinaryHeap::new(),
        report: Failures {
            copies,
            read_quorum,
            write_quorum,
            ..Failures::default()
        },
    };
    Analysis::new(topology, options, task)
}

/// Returns each datacenter and zone with its nodes.
fn zones(topology: &Topology, live: &[usize]) -> Vec<(String, Vec<usize>)> {
    let mut zones = BTreeMap::<_, Vec<_>>::new();
    for &index in live {
        let node = &topology.nodes()[index];
        let path: Vec<_> = node.datacenter.iter().chain(&node.zone).cloned().collect();
        for depth in 1..=path.len() {
            zones
                .entry(path[..depth].join("/"))
                .or_default()
                .push(index);
        }
    }
    zones.into_iter().collect()
}

struct Outages {
    groups: Groups,
    /// Whether a failed node's keys go to nodes that have no copy, as in a cache.
    reroutes: bool,
    /// Indices into the sample.
    rows_by_owner: Vec<Vec<usize>>,
    live: Vec<usize>,
    /// The zones still to evaluate.
    zones: Vec<(String, Vec<usize>)>,
    /// The mildest is on top.
    worst_pairs: BinaryHeap<(Reverse<Losses>, [usize; 2])>,
    report: Failures,
}

impl Task<Failures> for Outages {
    fn needs_sample(&self) -> bool {
        self.reroutes
    }

    fn count(&mut self, topology: &Topology, key: &[u8], load: Load) {
        self.groups.add(topology, key, load);
    }

    /// Evaluates one outage.
    fn step(&mut self, context: &Context) -> Result<Step<Failures>, PlanError> {
        context.require_keys()?;
        let done = self.report.nodes.len();
        if done == 0 {
            self.index(context);
        }
        if let Some(&node) = self.live.get(done) {
            self.report.nodes.push(self.outage(context, &[node])?);
            self.rank_pairs(done, context.options.pairs);
        } else if let Some((_, pair)) = self.worst_pairs.pop() {
            self.report.pairs.push(self.outage(context, &pair)?);
        } else if let Some((name, nodes)) = self.zones.pop() {
            self.report.zones.push(Outage {
                name,
                ..self.outage(context, &nodes)?
            });
        } else {
            return Ok(Step::Done(self.report.clone().complete(context)));
        }
        Ok(Step::Working(done as f64 / (self.live.len() + 1) as f64))
    }
}

impl Outages {
    fn index(&mut self, context: &Context) {
        self.groups.index();
        self.rows_by_owner = vec![Vec::new(); context.topology.nodes().len()];
        for (index, row) in context.sample.iter().enumerate() {
            if let Some(owner) = context.topology.owner(&row.key) {
                self.rows_by_owner[owner].push(index);
            }
        }
    }

    /// Evaluates the pairs of the live node at `position` with each later one.
    fn rank_pairs(&mut self, position: usize, limit: usize) {
        let first = self.live[position];
        let losses = self.groups.pair_losses(first);
        for &second in &self.live[position + 1..] {
            self.report.pairs_evaluated += 1;
            self.report.pairs_with_losses += u64::from(losses[second] != Losses::default());
            self.worst_pairs
                .push((Reverse(losses[second]), [first, second]));
            if self.worst_pairs.len() > limit {
                self.worst_pairs.pop();
            }
        }
    }

    /// `down` is in ascending order.
    fn outage(&self, context: &Context, down: &[usize]) -> Result<Outage, PlanError> {
        let name = |node: usize| context.topology.nodes()[node].name.clone();
        let nodes: Vec<_> = down.iter().copied().map(name).collect();
        let inherited = if self.reroutes {
            self.rerouted(context, down)?
        } else {
            self.groups.heirs(down)
        };
        let mut heirs = Vec::from_iter(inherited);
        heirs.sort_by_key(|(_, load)| Reverse((load.requests, load.keys)));
        let [no_copy, no_write_quorum, no_read_quorum] = self
            .groups
            .losses(down)
            .map(|keys| keys as f64 / context.input.total.keys as f64);
        Ok(Outage {
            name: nodes.join(" + "),
            nodes,
            no_read_quorum,
            no_write_quorum,
            no_copy,
            inherited: heirs.iter().map(|&(_, load)| load).sum(),
            heir_count: heirs.len(),
            heirs: heirs
                .into_iter()
                .take(HEIRS_MAX)
                .map(|(node, load)| Heir {
                    name: name(node),
                    load,
                })
                .collect(),
        })
    }

    fn rerouted(
        &self,
        context: &Context,
        down: &[usize],
    ) -> Result<BTreeMap<usize, Load>, PlanError> {
        let outage = context.topology.with_down(down)?;
        let mut heirs = BTreeMap::<_, Load>::new();
        for &index in down.iter().flat_map(|&node| &self.rows_by_owner[node]) {
            let row = &context.sample[index];
            if let Some(heir) = outage.owner(&row.key) {
                *heirs.entry(heir).or_default() += row.load;
            }
        }
        Ok(heirs)
    }
}
