//! Counts the keys that an outage of each process, pair, host and zone would affect.

mod domains;
mod groups;
mod headline;
mod kafka;
mod quorums;
mod report;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use ringlab_core::keyspace::Load;

use self::domains::Domain;
use self::groups::{Groups, Losses};
use self::kafka::{ONE_PARTITION, Topics};
use self::quorums::Quorums;
pub use self::report::{Failures, Heir, Outage};
use super::analysis::{Context, Task};
use super::majority::{Masters, Stoppage};
use super::{Analysis, KeySummary, Measure, Options, PlanError, Step};
use crate::placement::topology::{Failover, Process, Topology};

/// Whether an outage stops the cluster, and its losses. Worse outages compare greater.
type Severity = (bool, Losses);

/// The most heirs listed for one outage.
const HEIRS_MAX: usize = 10;

/// Evaluates every node, pair of nodes, host and zone. Nodes that are down or have failed stay down.
/// Nodes that share an address are one process, and count as one node.
/// For Kafka, the nodes are the brokers, and the copies the in-sync replicas. If the topology covers
/// several topics, their partitions are counted instead of keys.
///
/// # Errors
///
/// Fails if an option is invalid, such as a quorum above the number of copies, or if a Kafka topic
/// does not name its brokers.
pub fn failures(topology: &Topology, options: &Options) -> Result<Analysis<Failures>, PlanError> {
    if !topology.profile().has_partitions {
        return outages(topology, options, None);
    }
    let brokers = topology.by_broker()?;
    let topics = Topics::new(topology, &brokers, options)?;
    Ok(outages(&brokers, &topics.quorums(options), Some(topics))?.of_topic(topology))
}

fn outages(
    topology: &Topology,
    options: &Options,
    topics: Option<Topics>,
) -> Result<Analysis<Failures>, PlanError> {
    let down: Vec<_> = (0..topology.nodes().len())
        .filter(|&node| !topology.nodes()[node].is_live())
        .collect();
    let topology = &topology.with_down(&down)?;
    let quorums = Quorums::new(topology, options)?;
    let live = topology.processes(|node| !node.is_down);
    let mut process_of = vec![None; topology.nodes().len()];
    for (position, process) in live.iter().enumerate() {
        for &node in &process.nodes {
            process_of[node] = Some(position);
        }
    }
    let mut groups = quorums.groups(topology);
    groups.iter_mut().for_each(|groups| groups.merge(&live));
    if let Some(topics) = topics.as_ref().filter(|topics| topics.are_several()) {
        topics.add_partitions(&mut groups[0], std::iter::repeat(ONE_PARTITION));
    }
    let task = Outages {
        groups,
        masters: Masters::new(topology),
        topics,
        reroutes: matches!(topology.failover(), Failover::NextNode | Failover::Rehash),
        rows_by_owner: Vec::new(),
        hosts: domains::hosts(topology, &live),
        zones: domains::zones(topology, &live),
        total: 0,
        live,
        process_of,
        worst_pairs: BinaryHeap::new(),
        report: Failures {
            copies: quorums.copies,
            read_quorum: quorums.read,
            write_quorum: quorums.write,
            already_down: down
                .iter()
                .map(|&node| topology.nodes()[node].name.clone())
                .collect(),
            ..Failures::default()
        },
    };
    Analysis::new(topology, options, task)
}

/// Returns the greatest loss of each kind.
fn worst(losses: impl Iterator<Item = Losses>) -> Losses {
    losses.fold(Losses::default(), |a, b| {
        std::array::from_fn(|kind| a[kind].max(b[kind]))
    })
}

struct Outages {
    /// See [`Quorums::groups`].
    groups: Vec<Groups>,
    masters: Masters,
    /// The Kafka topics, if the nodes are their brokers.
    topics: Option<Topics>,
    /// Whether a failed node's keys go to nodes that have no copy, as in a cache.
    reroutes: bool,
    /// Indices into the sample.
    rows_by_owner: Vec<Vec<usize>>,
    live: Vec<Process>,
    /// For each live node, an index into `live`.
    process_of: Vec<Option<usize>>,
    /// The hosts and zones still to evaluate.
    hosts: Vec<Domain>,
    zones: Vec<Domain>,
    /// The number of keys, partitions or records that losses are shares of.
    total: u64,
    /// Indices into `live`. The mildest is on top.
    worst_pairs: BinaryHeap<(Reverse<Severity>, [usize; 2])>,
    report: Failures,
}

impl Task<Failures> for Outages {
    fn needs_sample(&self) -> bool {
        self.reroutes
    }

    fn computes_owners(&self, context: &Context) -> bool {
        !context.input.is_recorded && self.several_topics().is_none()
    }

    fn count(&mut self, topology: &Topology, key: &[u8], load: Load) {
        if self.several_topics().is_some() {
            return;
        }
        for groups in &mut self.groups {
            groups.add(topology, key, load);
        }
    }

    /// Evaluates one outage.
    fn step(&mut self, context: &Context) -> Result<Step<Failures>, PlanError> {
        if self.several_topics().is_none() {
            context.require_keys()?;
        }
        let done = self.report.nodes.len();
        if done == 0 {
            self.index(context);
        }
        if done < self.live.len() {
            self.report.nodes.push(self.outage(context, &[done])?);
            self.rank_pairs(done, context.options.pairs);
        } else if let Some((_, pair)) = self.worst_pairs.pop() {
            self.report.pairs.push(self.outage(context, &pair)?);
        } else if let Some((name, processes)) = self.hosts.pop() {
            let outage = match processes[..] {
                [only] => self.report.nodes[only].clone(),
                _ => self.outage(context, &processes)?,
            };
            self.report.hosts.push(Outage { name, ..outage });
        } else if let Some((name, processes)) = self.zones.pop() {
            let mut nodes = self.live[processes[0]].nodes.iter();
            self.report.zones.push(Outage {
                is_datacenter: nodes
                    .any(|&node| context.topology.nodes()[node].datacenter.as_ref() == Some(&name)),
                name,
                ..self.outage(context, &processes)?
            });
        } else {
            return self.finish(context).map(Step::Done);
        }
        Ok(Step::Working(done as f64 / (self.live.len() + 1) as f64))
    }
}

impl Outages {
    /// Returns the topics whose partitions are counted instead of keys.
    fn several_topics(&self) -> Option<&Topics> {
        self.topics.as_ref().filter(|topics| topics.are_several())
    }

    fn input(&self, context: &Context) -> KeySummary {
        let topics = self.several_topics();
        topics.map_or_else(
            || context.input.clone(),
            |topics| topics.input(&context.input),
        )
    }

    fn finish(&self, context: &Context) -> Result<Failures, PlanError> {
        let topics = self.topics.as_ref();
        let mut report = Failures {
            placement: context.topology.description(),
            input: self.input(context),
            has_brokers: topics.is_some(),
            topics: topics
                .map(|topics| topics.names.clone())
                .unwrap_or_default(),
            ..self.report.clone()
        };
        report.sort();
        let summary = headline::summary(context, &report, &self.outage(context, &[])?, topics);
        report.summary = if let Some(topics) = self.several_topics() {
            report.notes = topics.notes();
            summary.finish(&mut report.notes)
        } else {
            report.notes = context.notes(&[&context.topology]);
            context.summarize(summary, &mut report.notes)
        };
        report
            .notes
            .push(headline::model(&context.topology).to_owned());
        Ok(report)
    }

    fn index(&mut self, context: &Context) {
        let input = self.input(context);
        self.total = input.total.keys;
        if let (Some(topic), Some(recorded)) = (&self.topics, context.caveats.recorded())
            && input.is_recorded
            && (input.counts_records() || !recorded.agrees())
        {
            let by = if input.counts_records() {
                Measure::Requests
            } else {
                Measure::Keys
            };
            self.groups[0].restart(by);
            topic.add_partitions(&mut self.groups[0], recorded.loads.iter().copied());
            self.total = by.of(recorded.loads.iter().copied().sum());
        }
        self.groups.iter_mut().for_each(Groups::index);
        self.rows_by_owner = vec![Vec::new(); context.topology.nodes().len()];
        for (index, row) in context.sample.iter().enumerate() {
            if let Some(owner) = context.topology.owner(&row.key) {
                self.rows_by_owner[owner].push(index);
            }
        }
    }

    /// Evaluates the pairs of the process at `position` with each later one.
    fn rank_pairs(&mut self, position: usize, limit: usize) {
        let first = self.live[position].nodes[0];
        let losses: Vec<_> = self
            .groups
            .iter()
            .map(|groups| groups.pair_losses(first))
            .collect();
        for (other, process) in self.live.iter().enumerate().skip(position + 1) {
            let second = process.nodes[0];
            let lost = worst(losses.iter().map(|losses| losses[second]));
            let severity = match self.masters.stoppage(&[first, second]) {
                Some(_) => (true, [lost[0], i64::MAX, i64::MAX]),
                None => (false, lost),
            };
            self.report.pairs_evaluated += 1;
            self.report.pairs_with_losses += u64::from(severity != Default::default());
            self.worst_pairs
                .push((Reverse(severity), [position, other]));
            if self.worst_pairs.len() > limit {
                self.worst_pairs.pop();
            }
        }
    }

    /// `processes` are indices into `live`.
    fn outage(&self, context: &Context, processes: &[usize]) -> Result<Outage, PlanError> {
        let processes = processes.iter().map(|&process| &self.live[process]);
        let names: Vec<_> = processes.clone().map(|process| &*process.name).collect();
        let mut down: Vec<_> = processes
            .flat_map(|process| process.nodes.clone())
            .collect();
        down.sort_unstable();
        let down = &down[..];
        let name = |&node: &usize| context.topology.nodes()[node].name.clone();
        let stoppage = self.masters.stoppage(down);
        let stops_cluster = stoppage.is_some();
        let inherited = if stops_cluster {
            BTreeMap::new()
        } else if self.reroutes {
            self.rerouted(context, down)?
        } else {
            self.groups[0].heirs(context.topology.nodes(), down)
        };
        let mut heirs = Vec::from_iter(inherited);
        heirs.sort_by_key(|(_, load)| Reverse((load.requests, load.keys)));
        let total = self.total as f64;
        let [no_copy, no_write_quorum, no_read_quorum] =
            worst(self.groups.iter().map(|groups| groups.losses(down)))
                .map(|keys| keys as f64 / total);
        Ok(Outage {
            name: names.join(" + "),
            nodes: down.iter().map(name).collect(),
            no_read_quorum: if stops_cluster { 1.0 } else { no_read_quorum },
            no_write_quorum: if stops_cluster { 1.0 } else { no_write_quorum },
            no_copy,
            stops_cluster,
            loses_majority: stoppage == Some(Stoppage::Majority),
            is_datacenter: false,
            topics: self
                .several_topics()
                .map_or_else(Vec::new, |topics| topics.affected(down)),
            inherited: heirs.iter().map(|&(_, load)| load).sum(),
            heir_count: heirs.len(),
            heirs: heirs
                .into_iter()
                .take(HEIRS_MAX)
                .filter_map(|(node, load)| {
                    let name = self.process(node)?.name.clone();
                    Some(Heir { name, load })
                })
                .collect(),
        })
    }

    /// Returns the process of a node, unless the node is already down.
    fn process(&self, node: usize) -> Option<&Process> {
        Some(&self.live[self.process_of[node]?])
    }

    /// Returns the load that each process takes over, by its first node.
    fn rerouted(
        &self,
        context: &Context,
        down: &[usize],
    ) -> Result<BTreeMap<usize, Load>, PlanError> {
        let outage = context.topology.with_down(down)?;
        let mut heirs = BTreeMap::<_, Load>::new();
        for &index in down.iter().flat_map(|&node| &self.rows_by_owner[node]) {
            let row = &context.sample[index];
            if let Some(heir) = outage
                .owner(&row.key)
                .filter(|&heir| !outage.nodes()[heir].is_down)
                .and_then(|heir| self.process(heir))
            {
                *heirs.entry(heir.nodes[0]).or_default() += row.load;
            }
        }
        Ok(heirs)
    }
}
