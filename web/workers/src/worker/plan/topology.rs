//! Converts between the user's inputs, topologies and simulated clusters.

use std::error::Error;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::{NodeId, NodeSpec, Ring, RingError, Weight};
use ringlab_core::store::model::settings::Setting;
use ringlab_plan::internal::looks_typed;
use ringlab_plan::placement::PlacementError;
use ringlab_plan::placement::registry::{self, Family};
use ringlab_plan::placement::topology::{Edit, Node, ParseOptions, Source, Topology};
use ringlab_plan::plan::{Change, PlanError};
use ringlab_sim::internal::engine::protocol::ClusterSpec;

use crate::wire::plan::{Choices, Config, Staged, WHOLE_CLUSTER};

/// The first field of a saved topology.
const SAVED_MARK: &str = "\"ringlabTopology\"";

/// Returns a config whose text is the parsed topology and nothing else, so that it can be shared
/// without the passwords, comments and other pools of the pasted text.
pub(super) fn save(config: &Config, spec: &ClusterSpec) -> Result<Config, String> {
    if config.is_simulated() {
        return Ok(Config::default());
    }
    let topology =
        open(config, &choices(config), spec).map_err(|_| "correct the topology first")?;
    Ok(Config {
        text: serde_json::to_string_pretty(&topology).map_err(|error| error.to_string())?,
        is_local_quorum: config.is_local_quorum,
        has_defaults: config.has_defaults && topology.assumes_text(),
        ..Config::default()
    })
}

/// Returns `None` unless the text is a saved topology.
fn restore(config: &Config) -> Option<serde_json::Result<Topology>> {
    let fields = config.text.trim_start().strip_prefix('{')?.trim_start();
    fields
        .starts_with(SAVED_MARK)
        .then(|| serde_json::from_str(&config.text))
}

fn system(config: &Config) -> Option<Source> {
    config.system.as_ref()?.parse().ok()
}

pub(super) fn choices(config: &Config) -> Choices {
    let mut choices = Choices::default();
    if config.is_simulated() {
        return choices;
    } else if let Some(saved) = restore(config) {
        return saved.as_ref().map_or(choices, still_open);
    }
    let contents = Topology::inspect(config.text.as_bytes(), system(config));
    if contents.is_err() || config.system.is_some() {
        choices.systems = Source::ALL
            .iter()
            .map(|system| system.name().to_owned())
            .collect();
    }
    let Ok(contents) = contents else {
        return choices;
    };
    choices.key_types = contents.key_types.map(str::to_owned);
    let algorithm = config.algorithm.as_deref().or(contents.placement);
    choices.has_haproxy_version = contents.system == Source::Haproxy
        || contents.system == Source::Nodes
            && algorithm.is_some_and(|it| it.starts_with("haproxy"));
    choices.may_have_header = contents.may_have_header;
    choices.has_topics = contents.system == Source::Kafka;
    choices.has_local_quorum =
        contents.needs_replicas && contents.datacenters.len() > 1 && !config.is_simple;
    choices.algorithms = contents
        .placements
        .iter()
        .map(ToString::to_string)
        .collect();
    if contents.pools.len() > 1 {
        // The chosen pool may have been edited away. The first usable one is next best.
        let best = contents.pools.iter().min_by_key(|(name, error)| {
            let is_internal = name.starts_with("__");
            (
                config.pool.as_ref() != Some(name),
                error.is_some(),
                is_internal,
            )
        });
        choices.pool = best.map(|(name, _)| name.clone());
        choices.pools = contents.pools.into_iter().map(|(name, _)| name).collect();
    }
    choices.datacenters = contents.needs_replicas.then_some(contents.datacenters);
    choices
}

/// Returns what a saved topology leaves open.
fn still_open(topology: &Topology) -> Choices {
    let partitioners = registry::all().filter(|entry| entry.family() == Family::Kafka);
    let partitioners = partitioners.filter(|_| topology.assumes_partitioner());
    Choices {
        algorithms: partitioners.map(|entry| entry.name().to_owned()).collect(),
        key_types: topology.assumes_text().then(|| "text or int".to_owned()),
        has_local_quorum: topology.datacenters().len() > 1,
        ..Choices::default()
    }
}

pub(super) fn open(
    config: &Config,
    choices: &Choices,
    spec: &ClusterSpec,
) -> Result<Topology, Box<dyn Error>> {
    if config.is_simulated() {
        let ring = Ring::with_nodes(spec.settings.virtual_nodes, spec.nodes.iter().cloned())?;
        return Ok(Topology::from_ring(ring, spec.settings.replication()));
    }
    let mut options = ParseOptions::default();
    options.for_planner = true;
    options.all_topics = config.pool != choices.pool;
    options.system = system(config);
    // The choice may be left over from another text.
    let algorithm = config
        .algorithm
        .as_ref()
        .filter(|name| choices.algorithms.contains(name));
    options.algorithm = algorithm.map(|name| name.parse()).transpose()?;
    if choices.key_types.is_some() && !config.key_type.trim().is_empty() {
        options.key_type = Some(config.key_type.parse()?);
    }
    if let Some(saved) = restore(config) {
        let mut topology = saved?;
        topology.settle(options.algorithm, options.key_type)?;
        return Ok(topology);
    }
    options.pool.clone_from(&choices.pool);
    let version = Some(config.haproxy_version.trim()).filter(|text| !text.is_empty());
    let version = version.or(config.has_defaults.then_some("2.6"));
    let version = version.filter(|_| choices.has_haproxy_version);
    options.haproxy_version = version.map(str::parse).transpose()?;
    let has_header = config.has_header.or(config.has_defaults.then_some(false));
    options.topology_header = has_header.filter(|_| choices.may_have_header);
    match &choices.datacenters {
        Some(names) if config.is_simple || names.is_empty() => {
            options.replicas = Some(config.factor(WHOLE_CLUSTER));
            options.simple_strategy = true;
        }
        Some(names) => {
            options.datacenters = names
                .iter()
                .map(|name| (name.clone(), config.factor(name)))
                .collect()
        }
        None => {}
    }
    Ok(Topology::parse(config.text.as_bytes(), &options)?)
}

/// Takes Cassandra's keys for text if `config` allows that, and the first of them look like it.
pub(super) fn default_to_text(
    topology: &mut Topology,
    config: &Config,
    keys: &Keyspace,
) -> Result<(), PlacementError> {
    let sample = 0..keys.len().min(1_000);
    let typed = sample.clone().filter(|&row| looks_typed(keys.key(row)));
    if config.has_defaults && !topology.is_kafka() && 2 * typed.count() <= sample.len() {
        topology.settle(None, Some("text".parse()?))?;
    }
    Ok(())
}

/// Returns whether a file is a topology rather than keys. Any list of keys would pass for a list of
/// nodes, so that needs zones.
pub(super) fn is_topology(text: &str) -> bool {
    match Topology::inspect(text.as_bytes(), None).map(|contents| contents.system) {
        Ok(Source::Nodes) => {
            let has_zones =
                |topology: Topology| topology.nodes().iter().all(|node| node.zone.is_some());
            text.to_ascii_lowercase().contains("zone")
                && Topology::parse(text.as_bytes(), &ParseOptions::default()).is_ok_and(has_zones)
        }
        system => system.is_ok(),
    }
}

pub(super) fn change(topology: &Topology, changes: &[Staged]) -> Result<Change, PlanError> {
    let edits = changes.iter().cloned().map(|change| match change {
        // The page offers to add partitions, where the planner would take the number for a broker's.
        Staged::Add(text) if topology.profile().has_partitions => {
            let expected = format!("expected the number of a new partition, found {text:?}");
            let last: u16 = text
                .trim()
                .parse()
                .map_err(|_| PlacementError::Topology(expected))?;
            Ok(Edit::Partitions(usize::from(last) + 1))
        }
        Staged::Disable(name) => Ok(Edit::Disable(name)),
        Staged::Add(text) => topology.new_node(&text).map(Edit::Add),
        Staged::Remove(name) => Ok(Edit::Remove(name)),
        Staged::Reweight(name, weight) | Staged::Rebalance { name, weight, .. } => {
            Ok(Edit::Reweight(name, weight))
        }
    });
    Ok(Change::Edits(edits.collect::<Result<_, _>>()?))
}

/// Returns the change that adds `node` to the simulated cluster's topology.
pub(super) fn joining(topology: &Topology, node: &NodeSpec) -> Change {
    let edits = topology.nodes().first().cloned().map(|mut new| {
        (new.name, new.weight, new.id) = (node.name.to_string(), 1.0, None);
        new.zone = Some(node.zone.to_string()).filter(|zone| !zone.is_empty());
        Edit::Add(new)
    });
    Change::Edits(edits.into_iter().collect())
}

/// Returns R and W.
pub(super) fn quorums(spec: &ClusterSpec) -> [usize; 2] {
    [Setting::R, Setting::W].map(|setting| spec.settings.get(setting) as usize)
}

/// Gives `current` the serving nodes of `topology`. Other systems' weights have their own units, so
/// they are scaled to a median of 1.
pub(super) fn to_spec(
    topology: &Topology,
    current: &ClusterSpec,
) -> Result<ClusterSpec, Box<dyn Error>> {
    let serving: Vec<_> = topology
        .nodes()
        .iter()
        .filter(|node| node.is_serving())
        .collect();
    let unit = if topology.ring().is_some() {
        1.0
    } else {
        median_weight(topology)
    };
    let convert = |(id, node): (u32, &&Node)| -> Result<NodeSpec, RingError> {
        Ok(NodeSpec {
            id: NodeId(id),
            name: node.name.parse()?,
            weight: Weight::from_thousandths(
                (node.weight / unit * 1_000.0).round().max(1.0) as u32
            )?,
            zone: node
                .zone
                .as_deref()
                .map(str::parse)
                .transpose()?
                .unwrap_or_default(),
        })
    };
    let spec = ClusterSpec {
        nodes: (1..).zip(&serving).map(convert).collect::<Result<_, _>>()?,
        next_id: serving.len() as u32 + 1,
        ..current.clone()
    };
    spec.check()?;
    Ok(spec)
}

pub(super) fn median_weight(topology: &Topology) -> f64 {
    let serving = topology.nodes().iter().filter(|node| node.is_serving());
    let mut weights: Vec<_> = serving.map(|node| node.weight).collect();
    weights.sort_by(f64::total_cmp);
    weights
        .get(weights.len().saturating_sub(1) / 2)
        .copied()
        .unwrap_or(1.0)
}
