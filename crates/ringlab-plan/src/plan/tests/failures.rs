//! Outages.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[track_caller]
fn check_outage(topology: &Topology, keys: &Keys, report: &Failures, outage: &Outage) {
    // In the Redis Cluster, only the first master and its replica can stand in for each other.
    let is_covered = ["192.0.2.1:80", "192.0.2.4:80"].contains(&outage.name.as_str());
    assert_eq!(
        outage.stops_cluster,
        topology.slots().is_some() && !is_covered
    );
    if outage.stops_cluster {
        assert_eq!((outage.no_read_quorum, outage.heir_count), (1.0, 0));
        return;
    }
    let survivors = |key: &str| {
        owners(topology, key)
            .iter()
            .filter(|node| !outage.nodes.contains(node))
            .count()
    };
    let below = |copies| sum(keys, |key| survivors(key) < copies).keys as f64 / keys.len() as f64;
    assert_eq!(
        [
            outage.no_copy,
            outage.no_read_quorum,
            outage.no_write_quorum
        ],
        [1, report.read_quorum, report.write_quorum].map(below)
    );

    let down: Vec<_> = outage
        .nodes
        .iter()
        .map(|name| topology.find(name).unwrap())
        .collect();
    let during = topology.with_down(&down).unwrap();
    let mut heirs = BTreeMap::<_, Load>::new();
    for (key, load) in keys
        .iter()
        .filter(|(key, _)| outage.nodes.contains(&owners(topology, key)[0]))
    {
        if let Some(heir) = owners(&during, key).first() {
            *heirs.entry(heir.clone()).or_default() += *load;
        }
    }
    assert_eq!(
        heirs,
        outage
            .heirs
            .iter()
            .map(|heir| (heir.name.clone(), heir.load))
            .collect()
    );
}

#[test]
fn every_node_pair_and_zone_matches_a_count() {
    let keys = keys(300);
    let caches = ["ring", "modulo", "nginx", "twemproxy"].map(cluster);
    for topology in
        caches
            .into_iter()
            .chain([replicated(), replicated().with_down(&[2]).unwrap(), redis()])
    {
        let options = Options {
            write_quorum: Some(topology.replicas()),
            ..Options::default()
        };
        let report = run(failures(&topology, &options), &keys);
        assert_eq!(
            report.pairs.len(),
            report.nodes.len() * (report.nodes.len() - 1) / 2
        );
        assert_eq!(report.zones.len(), topology.slots().map_or(2, |_| 0));
        for outage in [&report.nodes, &report.pairs, &report.zones]
            .into_iter()
            .flatten()
        {
            check_outage(&topology, &keys, &report, outage);
        }
        let worst = run(
            failures(
                &topology,
                &Options {
                    pairs: 4,
                    ..options
                },
            ),
            &keys,
        );
        assert_eq!(worst.pairs, report.pairs[..4]);
    }
}

#[test]
fn rejects_a_quorum_above_the_copies() {
    let options = Options {
        read_quorum: Some(4),
        ..Options::default()
    };
    assert!(matches!(
        failures(&replicated(), &options),
        Err(PlanError::Option {
            option: "read_quorum",
            ..
        })
    ));
}
