//! Fuzz targets for the configuration importers.
//!
//! An error must point into the input. An accepted configuration must yield a placement that
//! assigns keys to valid nodes.

use std::collections::BTreeSet;

use ringlab_plan::placement::Placement;
use ringlab_plan::placement::topology::{ParseOptions, Source, Topology, TopologyError};

use crate::INPUT_BYTES_MAX;

/// Sample keys to look up in each placement.
const KEYS: [&[u8]; 5] = [b"", b"a", b"user:42", b"{tag}rest", b"\xff\x00\xfe"];

/// Checks the importer of twemproxy configurations, and the other importers of YAML.
pub fn twemproxy(bytes: &[u8]) {
    topology(bytes, &[Source::Twemproxy, Source::Envoy, Source::Nodes]);
}

/// Checks the importer of nginx configurations.
pub fn nginx(bytes: &[u8]) {
    topology(bytes, &[Source::Nginx]);
}

/// Checks the importer of `HAProxy` configurations.
pub fn haproxy(bytes: &[u8]) {
    topology(bytes, &[Source::Haproxy]);
}

/// Checks the importers of Redis Cluster node and group lists.
pub fn redis(bytes: &[u8]) {
    topology(bytes, &[Source::Redis]);
}

/// Checks the importers of `nodetool describering` and `nodetool ring` output.
pub fn cassandra(bytes: &[u8]) {
    topology(bytes, &[Source::Cassandra]);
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
        options.for_planner = true;
        options.system = Some(system);
        if let Ok(contents) = Topology::inspect(bytes, options.system) {
            options.replicas = contents.needs_replicas.then_some(2);
            options.simple_strategy = contents.needs_replicas;
            options.haproxy_version = "3.0.11".parse().ok().filter(|_| system == Source::Haproxy);
            options.topology_header = contents.may_have_header.then_some(true);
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
