//! Parses another system's configuration into weighted ring nodes and the data needed to reproduce
//! its placement.

use ringlab::placement::import::{self, Format, ImportError, Pool, Pools};
use ringlab::placement::{CassandraNode, RedisGroup, WeightedNode};
use ringlab::ring::{NodeId, NodeName, NodeSpec, Weight, Zone};

use super::compare::Places;
use crate::wire::{Cluster, SYSTEM_TEXT_BYTES_MAX, SystemText, TopologyRead, Wrong};

#[cfg(test)]
mod tests;

/// The largest weight that stays an integer after dividing by the greatest common divisor. If any
/// is larger, all weights are scaled to a mean of 1.
const WHOLE_MAX: u64 = 10;

const _: () = assert!(
    SYSTEM_TEXT_BYTES_MAX == import::IMPORT_BYTES_MAX,
    "the dashboard and the importers must use the same size limit"
);

/// A node's name, weight and zone before the weights are normalized.
type Asked = (NodeName, u64, Zone);

/// One cluster from an imported configuration.
#[derive(Debug)]
pub(super) struct ClusterRead {
    /// The cluster as sent to the dashboard.
    pub(super) cluster: Cluster,
    /// The original, unnormalized node weights.
    pub(super) weights: Vec<u64>,
    /// The data that determines the system's own placement.
    pub(super) places: Places,
}

/// Detects the format of `text` and parses it. Returns the dashboard's reply and the usable
/// clusters.
pub(super) fn read(text: &str) -> (TopologyRead, Vec<ClusterRead>) {
    if text.trim().is_empty() {
        return (TopologyRead::Nothing, Vec::new());
    }
    let (whose, all) = match clusters(text) {
        Ok(told) => told,
        Err(error) => return (TopologyRead::Wrong(wrong(error)), Vec::new()),
    };
    let (mut read, mut refused) = (Vec::new(), None);
    for cluster in all {
        match cluster {
            Ok(cluster) => read.push(cluster),
            Err(error) => refused = refused.or(Some(wrong(error))),
        }
    }
    let told = match refused {
        Some(refused) if read.is_empty() => TopologyRead::Wrong(refused),
        _ => {
            let clusters = read.iter().map(|read| read.cluster.clone());
            TopologyRead::Told(whose, clusters.collect(), refused)
        }
    };
    (told, read)
}

/// One result per cluster, since some may be usable while others are not.
type Clusters = Vec<Result<ClusterRead, ImportError>>;

fn clusters(text: &str) -> Result<(SystemText, Clusters), ImportError> {
    let Some(format) = Format::of(text) else {
        return Err(refused("none of these formats is to be seen in this text"));
    };
    Ok(match format {
        Format::Nginx => (SystemText::Nginx, pools(import::nginx_upstreams(text)?)),
        Format::Haproxy => (SystemText::Haproxy, pools(import::haproxy_backends(text)?)),
        Format::Twemproxy => (SystemText::Twemproxy, pools(import::twemproxy_pools(text)?)),
        Format::RedisNodes => {
            let masters = masters(import::redis_nodes(text)?);
            (SystemText::RedisNodes, vec![masters])
        }
        Format::RedisGroups => {
            let masters = masters(import::redis_groups(text)?);
            (SystemText::RedisGroups, vec![masters])
        }
        Format::Cassandra => {
            let racks = racks(import::cassandra_ring(text)?);
            (SystemText::Cassandra, vec![racks])
        }
        Format::CassandraRanges => {
            let (nodes, _) = import::cassandra_ranges(text)?;
            (SystemText::CassandraRanges, vec![racks(nodes)])
        }
    })
}

fn pools(pools: Pools) -> Clusters {
    let read = |(name, pool): (String, Result<Pool, ImportError>)| {
        let pool = pool?;
        let node = |node: &WeightedNode| (node.name.clone(), node.weight.into(), Zone::default());
        let asked = pool.nodes.iter().map(node).collect();
        ClusterRead::new(name, asked, Places::Pool(pool))
    };
    pools.into_iter().map(read).collect()
}

/// Converts Redis masters to nodes, weighted by their slot counts.
fn masters(groups: Vec<RedisGroup>) -> Result<ClusterRead, ImportError> {
    let asked = groups.iter().filter_map(|group| {
        let slots = group.slots.iter().map(|range| range.len() as u64).sum();
        Some((group.nodes.first()?.clone(), slots, Zone::default()))
    });
    let asked = asked.collect();
    ClusterRead::new(String::new(), asked, Places::Slots(groups))
}

/// Converts Cassandra nodes, weighted by their token counts, with datacenter and rack as the zone.
fn racks(nodes: Vec<CassandraNode>) -> Result<ClusterRead, ImportError> {
    let asked = nodes.iter().map(|node| {
        let zone = format!("{}/{}", node.datacenter, node.rack);
        let zone = zone.parse().map_err(|error| refused(format!("{error}")))?;
        Ok((node.name.clone(), node.tokens.len() as u64, zone))
    });
    let asked = asked.collect::<Result<Vec<Asked>, ImportError>>()?;
    ClusterRead::new(String::new(), asked, Places::Tokens(nodes))
}

impl ClusterRead {
    fn new(name: String, asked: Vec<Asked>, places: Places) -> Result<Self, ImportError> {
        Ok(Self {
            weights: asked.iter().map(|(_, weight, _)| *weight).collect(),
            cluster: cluster(name, asked)?,
            places,
        })
    }
}

fn cluster(name: String, asked: Vec<Asked>) -> Result<Cluster, ImportError> {
    let weights: Vec<u64> = asked.iter().map(|(_, weight, _)| *weight).collect();
    let weights = in_proportion(&weights);
    let node = |(id, ((name, _, zone), thousandths)): (u32, (Asked, u64))| {
        let weight = u32::try_from(thousandths).ok();
        let weight = weight.and_then(|weight| Weight::from_thousandths(weight).ok());
        let Some(weight) = weight else {
            let what = format!("{name} weighs more beside the others than a node can here");
            return Err(refused(what));
        };
        let id = NodeId(id);
        Ok(NodeSpec {
            id,
            name,
            weight,
            zone,
        })
    };
    let nodes = (1..).zip(asked.into_iter().zip(weights)).map(node);
    let nodes = nodes.collect::<Result<_, _>>()?;
    Ok(Cluster { name, nodes })
}

/// Scales `weights` proportionally to ring weights, in thousandths.
fn in_proportion(weights: &[u64]) -> Vec<u64> {
    let common = weights.iter().copied().fold(0, common_divisor).max(1);
    let most = weights.iter().max().copied().unwrap_or_default();
    if most / common <= WHOLE_MAX {
        return weights
            .iter()
            .map(|weight| weight / common * 1_000)
            .collect();
    }
    let total: u64 = weights.iter().sum();
    let of_mean = |&weight: &u64| match weight {
        0 => 0,
        _ => ((weight * 1_000 * weights.len() as u64 + total / 2) / total).max(1),
    };
    weights.iter().map(of_mean).collect()
}

fn common_divisor(one: u64, other: u64) -> u64 {
    if other == 0 {
        one
    } else {
        common_divisor(other, one % other)
    }
}

/// Creates an error that applies to the whole configuration.
fn refused(what: impl Into<String>) -> ImportError {
    ImportError {
        line: 1,
        column: 1,
        what: what.into(),
    }
}

fn wrong(ImportError { line, column, what }: ImportError) -> Wrong {
    Wrong { line, column, what }
}
