//! Parses another system's configuration into weighted ring nodes and the data needed to reproduce
//! its placement.

use ringlab::placement::import::{self, Format, ImportError, Pool, Pools};
use ringlab::placement::{CassandraNode, RedisGroup, WeightedNode};
use ringlab::ring::{NodeId, NodeName, NodeSpec, Weight, Zone};

use super::compare::PlacementConfig;
use crate::wire::{CONFIG_BYTES_MAX, Cluster, ConfigError, ConfigFormat, ParsedConfig};

#[cfg(test)]
mod tests;

/// The largest weight that stays an integer after dividing by the greatest common divisor. If any
/// is larger, all weights are scaled to a mean of 1.
const INTEGER_WEIGHT_MAX: u64 = 10;

const _: () = assert!(
    CONFIG_BYTES_MAX == import::IMPORT_BYTES_MAX,
    "the dashboard and the importers must use the same size limit"
);

/// A node's name, weight and zone before the weights are normalized.
type RawNode = (NodeName, u64, Zone);

/// One cluster from an imported configuration.
#[derive(Debug)]
pub(super) struct ImportedCluster {
    /// The cluster as sent to the dashboard.
    pub(super) cluster: Cluster,
    /// The original, unnormalized node weights.
    pub(super) weights: Vec<u64>,
    /// The data that determines the system's own placement.
    pub(super) placement: PlacementConfig,
}

/// Detects the format of `text` and parses it. Returns the dashboard's reply and the usable
/// clusters.
pub(super) fn parse(text: &str) -> (ParsedConfig, Vec<ImportedCluster>) {
    if text.trim().is_empty() {
        return (ParsedConfig::Nothing, Vec::new());
    }
    let (config_format, all) = match clusters(text) {
        Ok(result) => result,
        Err(error) => return (ParsedConfig::Invalid(to_config_error(error)), Vec::new()),
    };
    let (mut parsed, mut first_error) = (Vec::new(), None);
    for cluster in all {
        match cluster {
            Ok(cluster) => parsed.push(cluster),
            Err(error) => first_error = first_error.or(Some(to_config_error(error))),
        }
    }
    let result = match first_error {
        Some(first_error) if parsed.is_empty() => ParsedConfig::Invalid(first_error),
        _ => {
            let clusters = parsed.iter().map(|parsed| parsed.cluster.clone());
            ParsedConfig::Clusters(config_format, clusters.collect(), first_error)
        }
    };
    (result, parsed)
}

/// One result per cluster, since some may be usable while others are not.
type Clusters = Vec<Result<ImportedCluster, ImportError>>;

fn clusters(text: &str) -> Result<(ConfigFormat, Clusters), ImportError> {
    let Some(format) = Format::detect(text) else {
        return Err(whole_input_error(
            "none of these formats is to be seen in this text",
        ));
    };
    Ok(match format {
        Format::Nginx => (ConfigFormat::Nginx, pools(import::nginx_upstreams(text)?)),
        Format::Haproxy => (
            ConfigFormat::Haproxy,
            pools(import::haproxy_backends(text)?),
        ),
        Format::Twemproxy => (
            ConfigFormat::Twemproxy,
            pools(import::twemproxy_pools(text)?),
        ),
        Format::RedisNodes => {
            let redis_cluster = redis_cluster(import::redis_nodes(text)?);
            (ConfigFormat::RedisNodes, vec![redis_cluster])
        }
        Format::RedisGroups => {
            let redis_cluster = redis_cluster(import::redis_groups(text)?);
            (ConfigFormat::RedisGroups, vec![redis_cluster])
        }
        Format::Cassandra => {
            let cassandra_cluster = cassandra_cluster(import::cassandra_ring(text)?);
            (ConfigFormat::Cassandra, vec![cassandra_cluster])
        }
        Format::CassandraRanges => {
            let (nodes, _) = import::cassandra_ranges(text)?;
            (
                ConfigFormat::CassandraRanges,
                vec![cassandra_cluster(nodes)],
            )
        }
    })
}

fn pools(pools: Pools) -> Clusters {
    let convert = |(name, pool): (String, Result<Pool, ImportError>)| {
        let pool = pool?;
        let node = |node: &WeightedNode| (node.name.clone(), node.weight.into(), Zone::default());
        let raw_nodes = pool.nodes.iter().map(node).collect();
        ImportedCluster::new(name, raw_nodes, PlacementConfig::Pool(pool))
    };
    pools.into_iter().map(convert).collect()
}

/// Converts Redis masters to nodes, weighted by their slot counts.
fn redis_cluster(groups: Vec<RedisGroup>) -> Result<ImportedCluster, ImportError> {
    let raw_nodes = groups.iter().filter_map(|group| {
        let slots = group.slots.iter().map(|range| range.len() as u64).sum();
        Some((group.nodes.first()?.clone(), slots, Zone::default()))
    });
    let raw_nodes = raw_nodes.collect();
    ImportedCluster::new(String::new(), raw_nodes, PlacementConfig::Slots(groups))
}

/// Converts Cassandra nodes, weighted by their token counts, with datacenter and rack as the zone.
fn cassandra_cluster(nodes: Vec<CassandraNode>) -> Result<ImportedCluster, ImportError> {
    let raw_nodes = nodes.iter().map(|node| {
        let zone = format!("{}/{}", node.datacenter, node.rack);
        let zone = zone
            .parse()
            .map_err(|error| whole_input_error(format!("{error}")))?;
        Ok((node.name.clone(), node.tokens.len() as u64, zone))
    });
    let raw_nodes = raw_nodes.collect::<Result<Vec<RawNode>, ImportError>>()?;
    ImportedCluster::new(String::new(), raw_nodes, PlacementConfig::Tokens(nodes))
}

impl ImportedCluster {
    fn new(
        name: String,
        raw_nodes: Vec<RawNode>,
        placement: PlacementConfig,
    ) -> Result<Self, ImportError> {
        Ok(Self {
            weights: raw_nodes.iter().map(|(_, weight, _)| *weight).collect(),
            cluster: cluster(name, raw_nodes)?,
            placement,
        })
    }
}

fn cluster(name: String, raw_nodes: Vec<RawNode>) -> Result<Cluster, ImportError> {
    let weights: Vec<u64> = raw_nodes.iter().map(|(_, weight, _)| *weight).collect();
    let weights = normalize_weights(&weights);
    let node = |(id, ((name, _, zone), thousandths)): (u32, (RawNode, u64))| {
        let weight = u32::try_from(thousandths).ok();
        let weight = weight.and_then(|weight| Weight::from_thousandths(weight).ok());
        let Some(weight) = weight else {
            let what = format!("{name} weighs more beside the others than a node can here");
            return Err(whole_input_error(what));
        };
        let id = NodeId(id);
        Ok(NodeSpec {
            id,
            name,
            weight,
            zone,
        })
    };
    let nodes = (1..).zip(raw_nodes.into_iter().zip(weights)).map(node);
    let nodes = nodes.collect::<Result<_, _>>()?;
    Ok(Cluster { name, nodes })
}

/// Scales `weights` proportionally to ring weights, in thousandths.
fn normalize_weights(weights: &[u64]) -> Vec<u64> {
    let common = weights.iter().copied().fold(0, gcd).max(1);
    let max = weights.iter().max().copied().unwrap_or_default();
    if max / common <= INTEGER_WEIGHT_MAX {
        return weights
            .iter()
            .map(|weight| weight / common * 1_000)
            .collect();
    }
    let total: u64 = weights.iter().sum();
    let relative_to_mean = |&weight: &u64| match weight {
        0 => 0,
        _ => ((weight * 1_000 * weights.len() as u64 + total / 2) / total).max(1),
    };
    weights.iter().map(relative_to_mean).collect()
}

fn gcd(one: u64, other: u64) -> u64 {
    if other == 0 {
        one
    } else {
        gcd(other, one % other)
    }
}

/// Creates an error that applies to the whole configuration.
fn whole_input_error(what: impl Into<String>) -> ImportError {
    ImportError {
        line: 1,
        column: 1,
        what: what.into(),
    }
}

fn to_config_error(ImportError { line, column, what }: ImportError) -> ConfigError {
    ConfigError { line, column, what }
}
