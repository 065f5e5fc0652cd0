//! One task of the planner, in time slices.

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_plan::internal::{Dump, format, set_machine_sizes, use_charts};
use ringlab_plan::placement::Topology;
use ringlab_plan::plan::{
    self, Analysis, Change, Machines, Migration, MoveFormat, NodeLoad, Options, Plan, PlanError,
    Step,
};
use ringlab_sim::internal::engine::protocol::ClusterSpec;
use ringlab_sim::internal::lab::sampling::stride;

use super::picture::{self, Sampler};
use super::{Planner, Stop, outline, topology};
use crate::wire::placement::Placement;
use crate::wire::plan::{Answer, Finding, Inputs, ListFormat, Problem, Question, Reply, Task};
use crate::worker::job::{Cancelled, Job};
use crate::worker::service::Service;

/// The number of keys between looks at the clock.
const BATCH: u32 = 1_024;
/// The number of keys from which the small picture of each algorithm is sampled.
const TRACED_KEYS: usize = 16_384;

pub(super) struct Run {
    id: u32,
    job: Job,
    inputs: Inputs,
    spec: Arc<ClusterSpec>,
    keys: Arc<Keyspace>,
    dump: Arc<Dump>,
    options: Options,
}

impl Run {
    pub(super) fn new(
        id: u32,
        job: Job,
        inputs: Inputs,
        spec: Arc<ClusterSpec>,
        keys: Arc<Keyspace>,
        dump: Arc<Dump>,
    ) -> Self {
        let (assumed, mut options) = (inputs.assumptions, Options::default());
        options.by = Some(assumed.by);
        options.bandwidth = assumed.megabytes_per_second as f64 * 1e6;
        // The simulated cluster stores real values, whose sizes the Cluster view reports too.
        let needs_sizes = !inputs.config.is_simulated() && !has_sizes(&keys);
        options.default_bytes = needs_sizes.then_some(assumed.key_bytes);
        options.budget = assumed.budget_percent as f64 / 100.0;
        options.weights_are_capacity = assumed.weights_are_capacity;
        if !assumed.weights_are_capacity {
            options.machines = Machines::Equal;
        }
        set_machine_sizes(&mut options, inputs.machine_sizes());
        let keys = if assumed.uses_hash_space {
            (options.by, options.default_bytes) = (Some(plan::Measure::Keys), None);
            Arc::default()
        } else {
            keys
        };
        Self {
            id,
            job,
            inputs,
            spec,
            keys,
            dump,
            options,
        }
    }

    pub(super) async fn perform(mut self, task: Task) -> Result<Reply, Stop> {
        let Inputs {
            config, changes, ..
        } = &self.inputs;
        let choices = topology::choices(config);
        let before = topology::open(config, &choices, &self.spec);
        Planner::reply(&(self.id, Reply::Choices(choices)));
        let mut before = before.map_err(|error| Problem::Topology(error.to_string()))?;
        topology::default_to_text(&mut before, config, &self.keys).map_err(PlanError::from)?;
        Planner::reply(&(self.id, Reply::Outline(outline::describe(&before, changes))));
        let change = topology::change(&before, changes)?;
        Ok(match task {
            Task::Answer(question) => {
                let finding = self.answer(question, &before, &change).await?;
                Reply::Answer(
                    question,
                    Box::new(Answer {
                        finding,
                        assumed_bytes: self.options.default_bytes,
                    }),
                )
            }
            Task::ListMoves(format) => {
                let after = self.after(&before, &change).await?;
                Reply::Moves(
                    format,
                    self.list(Migration::new(&before, &after), format).await?,
                )
            }
            Task::Simulate => {
                let spec = topology::to_spec(&before, &self.spec);
                Reply::Cluster(spec.map_err(|error| {
                    Problem::Other(format!("these nodes cannot be simulated: {error}"))
                })?)
            }
        })
    }

    async fn answer(
        &mut self,
        question: Question,
        before: &Topology,
        change: &Change,
    ) -> Result<Finding, Stop> {
        let size_note = self.options.default_bytes.map(|size| {
            format!(
                "The keys have no sizes, so each counts as {}.",
                format::bytes(size)
            )
        });
        let topic = before.pool().filter(|_| !before.topics().is_empty());
        let topic_note = topic.map(|topic| format!("The keys are placed in topic {topic}."));
        let staged_note = (!change.is_empty())
            .then(|| "This is the cluster after the staged changes.".to_owned());
        let share_note = if self.options.weights_are_capacity {
            let note = "A suggested weight does not change a machine's fair share.";
            (!self.inputs.machine_sizes().is_empty()).then(|| note.to_owned())
        } else {
            Some("All machines have the same fair share, whatever their weights.".to_owned())
        };
        Ok(match question {
            Question::Migration => {
                let mut plan = self
                    .analyze(plan::plan(before, change, &self.options)?)
                    .await?;
                plan.notes
                    .extend([share_note, size_note, topic_note].into_iter().flatten());
                let after = plan
                    .has_change
                    .then(|| change.apply(before, &plan.slot_moves))
                    .transpose()?;
                if let Some(after) = after
                    .as_ref()
                    .filter(|_| !self.keys.is_empty() && plan.gained.keys == 0)
                {
                    self.distinguish_primaries(&mut plan, before, after).await?;
                }
                let after = after.as_ref().unwrap_or(before);
                let placement = self.picture(before, after, &plan.nodes).await?;
                Finding::Migration(plan, placement)
            }
            Question::Failures => {
                let after = self.after(before, change).await?;
                if self.inputs.config.is_simulated() {
                    [self.options.read_quorum, self.options.write_quorum] =
                        topology::quorums(&self.spec)
                            .map(|quorum| Some(quorum.min(after.replicas())));
                }
                self.options.local_quorum =
                    self.inputs.config.is_local_quorum && after.datacenters().len() > 1;
                let mut failures = self.analyze(plan::failures(&after, &self.options)?).await?;
                failures.notes.extend(staged_note);
                Finding::Failures(failures)
            }
            Question::Balance => {
                let after = self.after(before, change).await?;
                let analysis = plan::balance(&after, &self.options)
                    .map_err(|error| Problem::Other(error.to_string()))?;
                let mut balance = self.analyze(analysis).await?;
                balance.notes.extend(
                    [staged_note, share_note, size_note, topic_note]
                        .into_iter()
                        .flatten(),
                );
                Finding::Balance(balance)
            }
            Question::Comparison => {
                self.options.traced_keys = TRACED_KEYS;
                use_charts(&mut self.options);
                // A node's name decides what moves, so this must be the node that Add node would add.
                let is_example = change.is_empty() && self.inputs.config.is_simulated();
                let next = is_example.then(|| self.spec.next_node()).flatten();
                let example = next.as_ref().map(|node| topology::joining(before, node));
                let analysis =
                    plan::compare(before, example.as_ref().unwrap_or(change), &self.options)?;
                let mut comparison = self.analyze(analysis).await?;
                comparison.notes.extend(next.map(|node| {
                    format!(
                        "No change was given, so the comparison adds {}, as Add node would.",
                        node.name
                    )
                }));
                comparison
                    .notes
                    .extend(share_note.into_iter().chain(topic_note));
                let pictures = comparison.contenders.iter().filter_map(|row| {
                    let label = match before.ring() {
                        // This names its number of virtual nodes, which decides how even it is.
                        Some(_) if row.is_current => format!("current {}", comparison.placement),
                        _ => row.label(),
                    };
                    Some((label, row.moved_share?, picture::of_trace(&row.trace)))
                });
                let pictures = pictures.collect();
                Finding::Comparison(comparison, pictures)
            }
        })
    }

    /// Rewords the summary in the dashboard's terms. The planner says that a key moves if any of its
    /// replicas changes, which with three replicas is about three times as often as its primary.
    async fn distinguish_primaries(
        &mut self,
        plan: &mut Plan,
        before: &Topology,
        after: &Topology,
    ) -> Result<(), Cancelled> {
        let mut changed = plan.moved.keys;
        if before.replicas().max(after.replicas()) > 1 {
            changed = 0;
            for row in 0..self.keys.len() {
                let [old, new] = [before, after].map(|topology| {
                    let primary = topology.owner(self.keys.key(row))?;
                    Some(&topology.nodes()[primary].name)
                });
                changed += u64::from(new.is_some() && new != old);
                if row % BATCH == 0 {
                    self.checkpoint(1.0).await?;
                }
            }
        }
        let mut lead = "This changes the primary of ".to_owned();
        if changed != plan.moved.keys {
            let total = plan.input.total.keys;
            lead += &format!(
                "{} of {} ({}), and transfers copies of ",
                format::count(changed),
                format::plural(total, "key"),
                format::percent(changed as f64 / total as f64)
            );
        }
        plan.summary = plan.summary.replacen("The change moves ", &lead, 1);
        Ok(())
    }

    /// Returns the changed topology. For Redis, that depends on the keys.
    async fn after(&mut self, before: &Topology, change: &Change) -> Result<Topology, Stop> {
        let mut slot_moves = Vec::new();
        if change.needs_slot_moves(before) {
            slot_moves = self
                .analyze(plan::plan(before, change, &self.options)?)
                .await?
                .slot_moves;
        }
        Ok(change.apply(before, &slot_moves)?)
    }

    async fn analyze<R>(&mut self, mut analysis: Analysis<R>) -> Result<R, Stop> {
        for row in 0..self.keys.len() {
            let load = self.keys.load_of(row);
            let bytes = self.options.default_bytes.is_none().then_some(load.bytes);
            analysis
                .push(self.keys.key(row), load.requests, bytes)
                .map_err(PlanError::from)?;
            if row % BATCH == 0 {
                self.checkpoint(f64::from(row) / f64::from(self.keys.len()) / 2.0)
                    .await?;
            }
        }
        if self.inputs.assumptions.uses_hash_space {
            analysis = analysis.with_hash_space();
        } else {
            analysis.add_dump(&self.dump).map_err(PlanError::from)?;
        }
        loop {
            match analysis.step()? {
                Step::Working(done) => self.checkpoint(done.midpoint(1.0)).await?,
                Step::Done(result) => return Ok(result),
            }
        }
    }

    async fn picture(
        &mut self,
        before: &Topology,
        after: &Topology,
        nodes: &[NodeLoad],
    ) -> Result<Placement, Cancelled> {
        let keys = Arc::clone(&self.keys);
        let mut sampler = Sampler::new(before, after, nodes, &keys);
        for (row, examined) in (0..keys.len()).step_by(stride(keys.len())).zip(0..) {
            sampler.examine(row);
            if examined % BATCH == 0 {
                self.checkpoint(1.0).await?;
            }
        }
        Ok(sampler.finish())
    }

    async fn list(
        &mut self,
        mut migration: Migration,
        format: ListFormat,
    ) -> Result<Vec<u8>, Cancelled> {
        let format = match format {
            ListFormat::Csv => MoveFormat::Csv,
            ListFormat::JsonLines => MoveFormat::JsonLines,
        };
        let mut file = Vec::from(format.header());
        for row in 0..self.keys.len() {
            migration.write(self.keys.key(row), format, &mut file);
            if row % BATCH == 0 {
                self.checkpoint(f64::from(row) / f64::from(self.keys.len()))
                    .await?;
            }
        }
        Ok(file)
    }

    async fn checkpoint(&mut self, done: f64) -> Result<(), Cancelled> {
        self.job
            .checkpoint(|| Planner::reply(&(self.id, Reply::Progress(done))))
            .await
    }
}

/// A keyspace gives a key with no size that of its name and its request count in digits.
fn has_sizes(keys: &Keyspace) -> bool {
    (0..keys.len()).any(|row| {
        let load = keys.load_of(row);
        load.bytes != keys.key(row).len() as u64 + u64::from(load.requests.max(1).ilog10()) + 1
    })
}
