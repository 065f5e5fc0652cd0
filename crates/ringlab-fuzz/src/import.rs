//! Fuzz targets for the configuration importers.
//!
//! An error must point into the input. An accepted configuration must yield a placement that
//! assigns keys to valid nodes.

use std::collections::BTreeSet;

use ringlab_core::ring::POINTS_MAX;
use ringlab_core::sorted::SortedMap;
use ringlab_plan::placement::import::{self, ImportError, Pool, Pools};
use ringlab_plan::placement::topology::{ParseOptions, Source, Topology, TopologyError};
use ringlab_plan::placement::{
    Cassandra, CassandraStrategy, Placement, PlacementError, RedisCluster, System,
};

use crate::INPUT_BYTES_MAX;
use crate::text::{assert_within, text};

/// Sample keys to look up in each placement.
const KEYS: [&[u8]; 5] = [b"", b"a", b"user:42", b"{tag}rest", b"\xff\x00\xfe"];
/// Maximum total weight of a pool to build. Heavier pools take too long.
const WEIGHT_MAX: u64 = 1_000;

/// Checks the importer of twemproxy configurations, and the other importers of YAML.
pub fn twemproxy(bytes: &[u8]) {
    topology(bytes, &[Source::Twemproxy, Source::Envoy, Source::Nodes]);
    pools(import::twemproxy_pools, bytes);
}

/// Checks the importer of nginx configurations.
pub fn nginx(bytes: &[u8]) {
    topology(bytes, &[Source::Nginx]);
    pools(import::nginx_upstreams, bytes);
}

/// Checks the importer of `HAProxy` configurations.
pub fn haproxy(bytes: &[u8]) {
    topology(bytes, &[Source::Haproxy]);
    pools(import::haproxy_backends, bytes);
}

/// Checks the importers of Redis Cluster node and group lists.
pub fn redis(bytes: &[u8]) {
    topology(bytes, &[Source::Redis]);
    for reader in [import::redis_nodes, import::redis_groups] {
        let Some(groups) = read(reader, bytes) else {
            continue;
        };
        assert!(!groups.is_empty(), "accepted an input with no groups");
        let cluster = RedisCluster::new(&groups).expect("imported groups are valid");
        assert_placed(&cluster, cluster.slots_without_master() == 0);
    }
}

/// Checks the importers of `nodetool describering` and `nodetool ring` output.
pub fn cassandra(bytes: &[u8]) {
    topology(bytes, &[Source::Cassandra]);
    if let Some((nodes, listed)) = read(import::cassandra_ranges, bytes) {
        let cluster = Cassandra::new(&nodes, &listed).expect("imported ranges are valid");
        assert_placed(&cluster, true);
    }
    let Some(nodes) = read(import::cassandra_ring, bytes) else {
        return;
    };
    assert!(!nodes.is_empty(), "accepted an input with no nodes");
    let replication_factors: SortedMap<String, usize> = nodes
        .iter()
        .map(|node| (node.datacenter.clone(), 2))
        .collect();
    for strategy in [
        CassandraStrategy::Simple(3),
        CassandraStrategy::NetworkTopology(replication_factors),
    ] {
        let cluster = Cassandra::new(&nodes, &strategy).expect("imported nodes are valid");
        assert_placed(&cluster, true);
    }
}

/// Checks [`Topology::parse`] as each of `sources`, and with the system detected.
fn topology(bytes: &[u8], sources: &[Source]) {
    if bytes.len() > INPUT_BYTES_MAX {
        return;
    }
    let detected = Topology::inspect(bytes, None)
        .ok()
        .map(|contents| contents.system);
    for &system in sources
        .iter()
        .chain(&detected.filter(|system| !sources.contains(system)))
    {
        let mut options = ParseOptions::default();
        options.system = Some(system);
        if let Ok(contents) = Topology::inspect(bytes, options.system) {
            options.replicas = contents.needs_replicas.then_some(2);
            options.pool = contents
                .pools
                .into_iter()
                .find_map(|(name, error)| error.is_none().then_some(name));
        }
        match Topology::parse(bytes, &options) {
            Ok(topology) => assert_placed(
                &topology,
                matches!(system, Source::Redis | Source::Cassandra),
            ),
            Err(TopologyError::Text(error)) => {
                assert!((1..=bytes.len() + 1).contains(&error.line), "{error}")
            }
            Err(error) => assert!(!error.to_string().is_empty(), "empty error message"),
        }
    }
}

fn pools(reader: fn(&str) -> Result<Pools, ImportError>, bytes: &[u8]) {
    let (Some(text), Some(pools)) = (text(bytes), read(reader, bytes)) else {
        return;
    };
    assert!(!pools.is_empty(), "accepted an input with no pools");
    for (_, pool) in pools {
        match pool {
            Ok(pool) => assert_pool(pool),
            Err(error) => assert_valid_error(&text, &error),
        }
    }
}

fn assert_pool(pool: Pool) {
    let weight: u64 = pool.nodes.iter().map(|node| u64::from(node.weight)).sum();
    let exceeds_limit = weight > POINTS_MAX as u64;
    if weight > WEIGHT_MAX && !exceeds_limit {
        return;
    }
    // Ketama assigns points by relative weight, so large weights cannot exceed the limit.
    let is_relative = matches!(pool.system, System::Twemproxy | System::TwemproxyMd5);
    match pool.place() {
        Ok(placed) => assert_placed(&placed, weight > 0),
        Err(PlacementError::Full { .. }) if exceeds_limit && !is_relative => {}
        Err(error) => panic!("cannot place an imported pool: {error}"),
    }
}

/// Runs `reader` on the input. If it fails, checks the error and returns `None`.
fn read<T>(reader: fn(&str) -> Result<T, ImportError>, bytes: &[u8]) -> Option<T> {
    let text = text(bytes)?;
    match reader(&text) {
        Ok(read) => Some(read),
        Err(error) => {
            assert_valid_error(&text, &error);
            None
        }
    }
}

fn assert_valid_error(text: &str, error: &ImportError) {
    assert_within(text, error.line, error.column);
    assert!(!error.what.is_empty(), "empty error message");
}

fn assert_placed(placement: &impl Placement, owns_every_key: bool) {
    let nodes = placement.nodes();
    let names: BTreeSet<&str> = nodes.iter().map(|node| node.name.as_str()).collect();
    assert_eq!(names.len(), nodes.len(), "two nodes share a name");
    for key in KEYS {
        let primary = placement.primary(key);
        assert!(primary.is_none_or(|index| index < nodes.len()));
        assert!(primary.is_some() || !owns_every_key, "no owner for {key:?}");
        let mut owners = [usize::MAX; 3];
        let found = placement.first(key, &mut owners);
        let owners = &owners[..found];
        assert_eq!(owners.first().copied(), primary, "the primary is first");
        let distinct: BTreeSet<usize> = owners.iter().copied().collect();
        assert_eq!(distinct.len(), found, "duplicate owner: {owners:?}");
        assert!(owners.iter().all(|index| *index < nodes.len()));
    }
}
