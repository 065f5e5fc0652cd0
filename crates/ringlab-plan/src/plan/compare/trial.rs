//! Runs the keys through one algorithm, before and after the change.

use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::token;

use super::{Contender, KeyTrace};
use crate::placement::registry::{Descriptor, Family};
use crate::placement::topology::{Node, Topology};
use crate::placement::{Placement, PlacementError, WeightedNode};
use crate::plan::analysis::{Context, STEP_KEYS};
use crate::plan::capacity::Sizes;
use crate::plan::diff::match_nodes;
use crate::plan::format::percent;
use crate::plan::shares::{fair_shares, peak, serving_weight};
use crate::plan::{Measure, clients};

/// The largest factor used to turn relative weights into whole numbers.
const SCALE_MAX: u32 = 10;

pub(super) struct Trial {
    contender: Contender,
    before: Side,
    after: Side,
    /// For each node after the change, its index before it. Added nodes get the next free indices.
    indices: Vec<usize>,
    next_row: usize,
    moved: Load,
    /// Today's nodes under this placement if it is another client's, and the keys that it disputes.
    client: Option<(Topology, Load)>,
    /// If the system offers this placement instead of today's, the keys that switching to it moves.
    switched: Option<Load>,
}

type Lookup = Box<dyn FnMut(&[u8]) -> Option<usize> + Send>;

struct Side {
    nodes: Vec<Node>,
    loads: Vec<Load>,
    owner: Lookup,
}

impl Trial {
    pub(super) fn current(before: &Topology, after: &Topology) -> Self {
        let contender = Contender {
            name: before.name().to_owned(),
            is_current: true,
            is_offered: true,
            ..Contender::default()
        };
        Self::new(contender, before.clone().into(), after.clone().into())
    }

    pub(super) fn of(
        algorithm: Descriptor,
        before: &Topology,
        after: &Topology,
    ) -> Result<Self, PlacementError> {
        let mut contender = Contender {
            name: algorithm.to_string(),
            is_offered: clients::is_offered(algorithm, before),
            ..Contender::default()
        };
        if let (Some(old), Some(new)) =
            (before.switched_to(algorithm), after.switched_to(algorithm))
        {
            if let Some(setting) = before.consistent_setting()
                && algorithm.name() == before.name()
            {
                contender.name += &format!(" ({setting})");
            }
            return Ok(Self::new(contender, old?.into(), new?.into()));
        }
        // These systems prepare a key before they hash it, which a bare placement does not.
        let prepares_keys = matches!(algorithm.family(), Family::Kafka | Family::Graphite);
        if prepares_keys && [before, after].map(Topology::family) == [Some(algorithm.family()); 2] {
            let (old, new) = (before.under(algorithm)?, after.under(algorithm)?);
            return Ok(Self::new(contender, old.into(), new.into()));
        }
        let (old, new) = (members(before, before), members(after, before));
        if algorithm == Descriptor::RING {
            return Ok(Self::new(
                contender,
                Topology::new(algorithm, old)?.into(),
                Topology::new(algorithm, new)?.into(),
            ));
        }
        let is_whole = |scale: &u32| {
            old.iter()
                .chain(&new)
                .all(|node| (node.weight * f64::from(*scale) + 0.01).fract() < 0.02)
        };
        let scale = (1..=SCALE_MAX).find(is_whole).unwrap_or_else(|| {
            contender.note = Some("weights are rounded".to_owned());
            SCALE_MAX
        });
        let (before, new) = (algorithm.place(scaled(&old, scale)?)?, scaled(&new, scale)?);
        let after = changed(before.clone(), &new).or_else(|error| {
            contender.note = Some(format!("rebuilt from scratch, because {error}"));
            algorithm.place(new)
        })?;
        Ok(Self::new(contender, before.into(), after.into()))
    }

    pub(super) fn compared_with(self, client: Option<Topology>) -> Self {
        Self {
            client: client.map(|client| (client, Load::default())),
            ..self
        }
    }

    fn new(mut contender: Contender, before: Side, after: Side) -> Self {
        let nodes = &mut contender.trace.nodes;
        nodes.extend(before.nodes.iter().map(|node| (node.name.clone(), 0.0)));
        let matches = match_nodes(&before.nodes, &after.nodes, |node| {
            node.endpoint().to_owned()
        })
        .into_iter();
        let indices = matches.zip(&after.nodes).map(|(previous, node)| {
            previous.unwrap_or_else(|| {
                nodes.push((node.name.clone(), 0.0));
                nodes.len() - 1
            })
        });
        Self {
            indices: indices.collect(),
            switched: (contender.is_offered && !contender.is_current).then(Load::default),
            contender,
            before,
            after,
            next_row: 0,
            moved: Load::default(),
            client: None,
        }
    }

    /// Places some keys, and returns the result after the last.
    pub(super) fn step(&mut self, context: &Context, sizes: &[Sizes; 2]) -> Option<Contender> {
        let today = &context.topology;
        for row in context.sample[self.next_row..].iter().take(STEP_KEYS) {
            let (old, new) = (
                self.before.place(&row.key, row.load),
                self.after.place(&row.key, row.load),
            );
            if let Some(switched) = &mut self.switched
                && old.map(|old| &self.before.nodes[old].name)
                    != today
                        .owner(&row.key)
                        .map(|owner| &today.nodes()[owner].name)
            {
                *switched += row.load;
            }
            let new = new.map(|node| self.indices[node]);
            if old != new.filter(|&node| node < self.before.nodes.len()) {
                self.moved += row.load;
            }
            let traced = &mut self.contender.trace.keys;
            if let (Some(old), Some(new)) = (old, new)
                && traced.len() < context.options.traced_keys
            {
                traced.push((token(&row.key), old, new));
            }
            if let Some((client, disputed)) = &mut self.client
                && !clients::agree(&context.topology, client, &row.key)
            {
                *disputed += row.load;
            }
            self.next_row += 1;
        }
        (self.next_row == context.sample.len()).then(|| self.finish(context, sizes))
    }

    fn finish(&mut self, context: &Context, sizes: &[Sizes; 2]) -> Contender {
        let total = context.sample.iter().map(|row| row.load).sum();
        let share = |load| Measure::Keys.share(load, total);
        if let Some(recorded) = context
            .caveats
            .recorded()
            .filter(|_| self.contender.is_current)
        {
            for (partition, load) in self.before.loads.iter_mut().enumerate() {
                *load = recorded.load(partition, *load);
            }
        }
        for (node, &index) in self.after.nodes.iter().zip(&self.indices) {
            self.contender.trace.nodes[index].1 = sizes[1].get(node);
        }
        let disputed_share = self.client.as_ref().map(|&(_, load)| share(load));
        // Another client may have other names for the same servers.
        let switch_share = self
            .switched
            .map(|load| disputed_share.unwrap_or(share(load)));
        if let Some(moved) = switch_share.filter(|_| context.topology.proxy().is_some()) {
            let moved = percent(moved);
            self.contender.note = Some(format!("switching to it moves {moved} of the keys once"));
        }
        Contender {
            moved_share: Some(share(self.moved)),
            disputed_share,
            switch_share,
            peak_before: Some(self.before.peak(context.options.measure(), &sizes[0])),
            peak_after: Some(self.after.peak(context.options.measure(), &sizes[1])),
            trace: match context.options.traced_keys {
                0 => KeyTrace::default(),
                _ => std::mem::take(&mut self.contender.trace),
            },
            ..self.contender.clone()
        }
    }
}

/// Returns the serving nodes, with weights relative to the median one in `reference`. Systems use
/// different units, and a weight of 100 should not mean 100 times the virtual nodes.
pub(super) fn members(topology: &Topology, reference: &Topology) -> Vec<Node> {
    let mut weights: Vec<_> = reference
        .nodes()
        .iter()
        .map(serving_weight)
        .filter(|&weight| weight > 0.0)
        .collect();
    weights.sort_by(f64::total_cmp);
    let unit = weights[(weights.len() - 1) / 2];
    let relative = |node: &Node| (1e3 * node.weight / unit).round().clamp(1.0, 1e5) / 1e3;
    let serving = topology
        .nodes()
        .iter()
        .zip(fair_shares(topology))
        .filter(|&(_, share)| share > 0.0)
        .map(|(node, _)| node);
    serving
        .map(|node| Node::new(&node.name).with_weight(relative(node)))
        .collect()
}

fn scaled(nodes: &[Node], scale: u32) -> Result<Vec<WeightedNode>, PlacementError> {
    let weight = |node: &Node| (node.weight * f64::from(scale)).round().max(1.0);
    nodes
        .iter()
        .map(|node| node.clone().with_weight(weight(node)).rounded())
        .collect()
}

/// Edits `placement` in place, because some algorithms depend on their history.
fn changed(
    mut placement: Box<dyn Placement>,
    nodes: &[WeightedNode],
) -> Result<Box<dyn Placement>, PlacementError> {
    let old = placement.nodes().to_vec();
    for node in old.iter().rev() {
        match nodes.iter().find(|new| new.name == node.name) {
            None => placement.remove(node.name.as_str())?,
            Some(new) if new.weight != node.weight => {
                placement.reweight(node.name.as_str(), new.weight)?
            }
            Some(_) => {}
        }
    }
    for node in nodes
        .iter()
        .filter(|node| old.iter().all(|old| old.name != node.name))
    {
        placement.add(node.clone())?;
    }
    Ok(placement)
}

impl Side {
    fn new(nodes: Vec<Node>, owner: Lookup) -> Self {
        Self {
            loads: vec![Load::default(); nodes.len()],
            nodes,
            owner,
        }
    }

    fn place(&mut self, key: &[u8], load: Load) -> Option<usize> {
        (self.owner)(key).inspect(|&owner| self.loads[owner] += load)
    }

    fn peak(&self, by: Measure, sizes: &Sizes) -> f64 {
        peak(
            self.loads
                .iter()
                .map(|&load| by.of(load))
                .zip(self.nodes.iter().map(|node| sizes.get(node))),
        )
    }
}

impl From<Topology> for Side {
    fn from(topology: Topology) -> Self {
        Self::new(
            topology
                .nodes()
                .iter()
                .zip(fair_shares(&topology))
                .map(|(node, share)| {
                    node.clone()
                        .with_weight(if share > 0.0 { node.weight } else { 0.0 })
                })
                .collect(),
            Box::new(move |key| topology.owner(key)),
        )
    }
}

impl From<Box<dyn Placement>> for Side {
    fn from(mut placement: Box<dyn Placement>) -> Self {
        let nodes = placement.nodes().iter().map(Node::from).collect();
        // Bounded loads differs from the ring only if it is told of each assignment.
        Self::new(nodes, Box::new(move |key| placement.assign(key)))
    }
}
