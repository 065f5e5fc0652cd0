//! Places the same keys, through the same change, under each algorithm. Only primaries count.

mod advice;
mod curve;
mod report;
mod trial;

use ringlab_core::keyspace::Load;

use self::curve::Curve;
pub use self::report::{Comparison, Contender, CurvePoint, KeyTrace};
use self::trial::{Trial, members};
use super::analysis::{Context, Task};
use super::capacity::Sizes;
use super::headline::Headline;
use super::slots::SlotLoads;
use super::tally::Tally;
use super::{Analysis, Change, Options, PlanError, Step, clients};
use crate::placement::VIRTUAL_NODES;
use crate::placement::registry::{Descriptor, Family};
use crate::placement::topology::{Edit, Node, Topology};

/// Compares the topology's own placement with other algorithms on the same nodes. With no edits,
/// the change is to add one node.
///
/// # Errors
///
/// Fails if an option is invalid, or the system cannot make the change.
pub fn compare(
    topology: &Topology,
    change: &Change,
    options: &Options,
) -> Result<Analysis<Comparison>, PlanError> {
    let is_relevant = |&algorithm: &Descriptor| {
        algorithm.family() == Family::General && !topology.profile().has_partitions
            || clients::is_rival(algorithm, topology)
            || clients::is_offered(algorithm, topology)
    };
    let mut algorithms = match options.algorithms.as_slice() {
        [] => clients::others(topology).filter(is_relevant).collect(),
        names => clients::parse(names, topology)?,
    };
    // A proxy's consistent hash goes by the proxy's own name, which `others` leaves out.
    if topology.consistent_setting().is_some()
        && (options.algorithms.is_empty() || options.algorithms.iter().any(|name| name == "all"))
    {
        algorithms.insert(0, topology.name().parse()?);
    }
    // Alone, a ring with few virtual nodes would speak for consistent hashing as a whole.
    if adds_default_ring(topology, options) {
        algorithms.insert(0, topology.name().parse()?);
    }
    let is_example = change.is_empty();
    let change = if is_example {
        Change::Edits(vec![example_edit(topology)?])
    } else {
        change.clone()
    };
    let slots = change.needs_slot_moves(topology).then(SlotLoads::new);
    let after = if slots.is_some() {
        change.stage(topology)?
    } else {
        change.apply(topology, &[])?
    };
    let task = Comparing {
        change,
        is_example,
        after,
        slots,
        algorithms,
        sizes: Default::default(),
        trial: None,
        contenders: Vec::new(),
        curve: None,
    };
    Analysis::new(topology, options, task)
}

/// Returns whether a ring with another number of virtual nodes is compared with the default one.
fn adds_default_ring(topology: &Topology, options: &Options) -> bool {
    let ring = topology.ring();
    options.algorithms.is_empty() && ring.is_some_and(|ring| ring.virtual_nodes() != VIRTUAL_NODES)
}

/// Adds a node like the first that serves keys. In Cassandra it gets random tokens.
fn example_edit(topology: &Topology) -> Result<Edit, PlanError> {
    let model = topology
        .nodes()
        .iter()
        .find(|node| node.is_serving())
        .ok_or(PlanError::NoNodes)?;
    if topology.profile().has_partitions {
        return Ok(Edit::Partitions(topology.nodes().len() + 1));
    }
    let mut names = (1..).map(|port| format!("new-node:{port}"));
    let name = names
        .find(|name| topology.find(name).is_err())
        .unwrap_or_default();
    Ok(Edit::Add(Node {
        tokens: topology.random_tokens(&name, model.tokens.len()),
        name,
        address: None,
        id: None,
        ..model.clone()
    }))
}

struct Comparing {
    change: Change,
    is_example: bool,
    after: Topology,
    /// Present until the slot moves of a Redis Cluster have been chosen.
    slots: Option<SlotLoads>,
    algorithms: Vec<Descriptor>,
    /// Before and after the change.
    sizes: [Sizes; 2],
    trial: Option<Trial>,
    /// The topology's own placement, then one for each algorithm.
    contenders: Vec<Contender>,
    curve: Option<Curve>,
}

impl Task<Comparison> for Comparing {
    fn needs_sample(&self) -> bool {
        true
    }

    fn computes_owners(&self, _: &Context) -> bool {
        true
    }

    fn count(&mut self, _: &Topology, key: &[u8], load: Load) {
        if let Some(slots) = &mut self.slots {
            slots.add(key, load);
        }
    }

    fn step(&mut self, context: &Context) -> Result<Step<Comparison>, PlanError> {
        context.require_keys()?;
        if context.sample.is_empty() {
            return Err(context.no_hashed_keys());
        }
        let before = &context.topology;
        if let Some(slots) = self.slots.take() {
            let moves = slots.propose(&self.after, context.options.measure(), 1.0);
            self.after = self.change.apply(before, &moves)?;
        }
        if let Some(trial) = &mut self.trial {
            if let Some(contender) = trial.step(context, &self.sizes) {
                self.contenders.push(contender);
                self.trial = None;
            }
        } else if self.contenders.is_empty() {
            self.sizes = Sizes::of(&Tally::new(before, &self.after), &context.options);
            self.trial = Some(Trial::current(before, &self.after));
        } else if let Some(&algorithm) = self.algorithms.get(self.contenders.len() - 1) {
            // Whoever names another system's placement wants to know whether the two agree.
            let is_client = clients::is_rival(algorithm, before)
                || algorithm.family() != Family::General && !context.options.algorithms.is_empty();
            let client = is_client.then(|| {
                let switched = before.switched_to(algorithm);
                switched.unwrap_or_else(|| before.under(algorithm)).ok()
            });
            match Trial::of(algorithm, before, &self.after) {
                Ok(trial) => self.trial = Some(trial.compared_with(client.flatten())),
                Err(error) => self.contenders.push(Contender {
                    name: algorithm.to_string(),
                    note: Some(error.to_string()),
                    ..Contender::default()
                }),
            }
        } else if before.profile().has_partitions {
            return Ok(Step::Done(self.report(context, Vec::new())));
        } else {
            let curve = self.curve.get_or_insert_with(|| {
                Curve::new(context, members(&self.after, before), &self.sizes[1])
            });
            return Ok(match curve.step()? {
                Step::Working(done) => Step::Working(done.midpoint(1.0)),
                Step::Done(curve) => Step::Done(self.report(context, curve)),
            });
        }
        Ok(Step::Working(
            self.contenders.len() as f64 / (self.algorithms.len() + 1) as f64 / 2.0,
        ))
    }
}

impl Comparing {
    fn report(&self, context: &Context, curve: Vec<CurvePoint>) -> Comparison {
        let before = &context.topology;
        let mut notes =
            context.notes(&[before, if self.is_example { before } else { &self.after }]);
        let is_own = |algorithm: &Descriptor| algorithm.name() == before.name();
        if let Some(setting) = before.consistent_setting()
            && !self.algorithms.iter().any(is_own)
        {
            let name = before.name();
            notes.push(format!(
                "{name} also offers {setting}; to compare that, add {name} to the algorithms."
            ));
        }
        if self.is_example {
            let node = &context.input.terms.node;
            notes.push(format!(
                "No change was given, so the comparison adds one {node}."
            ));
        }
        let mut comparison = Comparison {
            summary: String::new(),
            placement: context.topology.description(),
            input: context.input.clone(),
            notes,
            by: context.options.measure(),
            ideal_share: Tally::new(before, &self.after).ideal_share(),
            recommended: None,
            contenders: self.contenders.clone(),
            curve,
        };
        if adds_default_ring(before, &context.options) {
            comparison.contenders[1].name = advice::default_ring_name();
        }
        let mut answer = comparison.disputes();
        let mut advice = Headline::default();
        comparison.recommended = comparison.advise(before, self.after.nodes().len(), &mut advice);
        // Whoever only asks whether clients agree has no change in mind.
        if !(self.is_example && comparison.has_only_rivals()) {
            if context.options.is_charted {
                answer.lead_or_follow(comparison.charted_movement(self.is_example));
            } else {
                comparison.describe_movement(self.is_example, &mut answer);
            }
            answer.append(advice);
        }
        comparison.summary = context.summarize(answer, &mut comparison.notes);
        comparison
    }
}
