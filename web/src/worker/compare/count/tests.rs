//! Checks the counts against placements of 10,000 keys recorded from the real systems, and against
//! a key-by-key count.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::keyspace::KeyspaceBuilder;
use ringlab::ring::hash::token;

use super::*;
use crate::worker::topology::parse;

macro_rules! vector {
    ($name:literal) => {
        include_str!(concat!(
            "../../../../../crates/ringlab/vectors/systems/",
            $name,
            ".txt"
        ))
    };
}

const KEYS: &str = vector!("keys");
const DIGITS: &str = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
/// The index of the node that is in the `equal` vectors but not in the `removed` ones.
const REMOVED_INDEX: usize = 4;

/// A recorded placement: the nodes' names and weights, and the index of each key's owner.
struct Recording {
    nodes: Vec<(&'static str, &'static str)>,
    owners: Vec<usize>,
}

impl Recording {
    fn parse(text: &'static str) -> Self {
        let (nodes, owners) = text.split_once("\nowners").unwrap();
        let node = |line: &'static str| {
            let mut fields = line.strip_prefix("node ")?.split(' ');
            Some((fields.next()?, fields.next()?))
        };
        let (replicas, owners) = owners.split_once('\n').unwrap();
        let digits: Vec<usize> = owners
            .chars()
            .filter_map(|digit| DIGITS.find(digit))
            .collect();
        let replicas = replicas.trim().parse().unwrap_or(1);
        Self {
            nodes: nodes.lines().filter_map(node).collect(),
            owners: digits.chunks(replicas).map(|owners| owners[0]).collect(),
        }
    }

    fn names(&self) -> Vec<&'static str> {
        let name = |&owner: &usize| self.nodes[owner].0;
        self.owners.iter().map(name).collect()
    }

    fn keys_of(&self, name: &str) -> u64 {
        let names = self.names();
        names.iter().filter(|owner| **owner == name).count() as u64
    }
}

fn keys() -> Arc<Keyspace> {
    let mut builder = KeyspaceBuilder::new(20_000);
    for key in KEYS.lines() {
        builder.push(key.as_bytes(), 1, None).unwrap();
    }
    Arc::new(builder.finish())
}

fn compare(text: &str, leaving: Option<usize>) -> Result<Comparison, String> {
    let imported = parse(text).1.into_iter().next().unwrap();
    let request = ComparisonRequest {
        cluster: 0,
        virtual_nodes: 160,
        leaving,
    };
    let mut count = Counter::new(Rc::new(imported), request, keys())?;
    loop {
        let (done, total) = count.progress();
        assert!(done <= total, "{done} of {total}");
        if let Some(comparison) = count.step()? {
            return Ok(comparison);
        }
    }
}

/// Asserts that the counts match the recording with all nodes and, if given, with one removed.
fn assert_matches_recording(text: &str, all: &Recording, reduced: Option<&Recording>) {
    let removed = all.nodes.get(REMOVED_INDEX).map_or("", |(name, _)| *name);
    // The configuration may list the nodes in a different order.
    let nodes = &parse(text).1[0].cluster.nodes;
    let leaving = nodes.iter().position(|node| node.name.as_str() == removed);
    let comparison = compare(text, leaving).unwrap();
    assert_eq!(comparison.nodes.len(), all.nodes.len());
    for node in &comparison.nodes {
        assert_eq!(node.in_system, all.keys_of(node.name.as_str()), "{text}");
    }
    assert_eq!((comparison.keys, comparison.unassigned), (10_000, 0));
    let Some(reduced) = reduced else {
        return;
    };
    let removal = comparison.removal.unwrap();
    assert!(!reduced.nodes.iter().any(|(name, _)| *name == removed));
    let (old_owner, new_owner) = (all.names(), reduced.names());
    let differ = || {
        old_owner
            .iter()
            .zip(&new_owner)
            .filter(|(old_owner, new_owner)| old_owner != new_owner)
    };
    let moved = Moved {
        keys: differ().count() as u64,
        needless: differ()
            .filter(|(old_owner, _)| **old_owner != removed)
            .count() as u64,
    };
    assert_eq!(
        (removal.leaving, removal.in_system),
        (leaving.unwrap(), Some(moved))
    );
    assert!(moved.keys > 0);
}

fn nginx(recording: &Recording) -> String {
    let line = |(name, weight): &(&str, &str)| format!(" server {name} weight={weight};\n");
    let lines: String = recording.nodes.iter().map(line).collect();
    format!("upstream a {{\n hash $http_x_key consistent;\n{lines}}}\n")
}

fn haproxy(recording: &Recording) -> String {
    let line = |(name, weight): &(&str, &str)| format!(" server {name} {name} weight {weight}\n");
    let lines: String = recording.nodes.iter().map(line).collect();
    format!("backend a\n balance hdr(x-key)\n hash-type consistent\n{lines}")
}

fn twemproxy(recording: &Recording, hash: &str) -> String {
    let line = |(name, weight): &(&str, &str)| format!("   - {name}:{weight}\n");
    let lines: String = recording.nodes.iter().map(line).collect();
    format!("a:\n  hash: {hash}\n  distribution: ketama\n  servers:\n{lines}")
}

#[test]
fn matches_recorded_proxy_placements() {
    let all = Recording::parse(vector!("nginx-equal"));
    let reduced = Recording::parse(vector!("nginx-removed"));
    assert_matches_recording(&nginx(&all), &all, Some(&reduced));
    let weighted = Recording::parse(vector!("nginx-weighted"));
    assert_matches_recording(&nginx(&weighted), &weighted, None);
    let all = Recording::parse(vector!("haproxy-equal"));
    // The ids are implicit, so those after the removed server shift down by one.
    let reduced = Recording::parse(vector!("haproxy-renumbered"));
    assert_matches_recording(&haproxy(&all), &all, Some(&reduced));
    let weighted = Recording::parse(vector!("haproxy-weighted"));
    assert_matches_recording(&haproxy(&weighted), &weighted, None);
    let all = Recording::parse(vector!("twemproxy-fnv1a_64-equal"));
    let reduced = Recording::parse(vector!("twemproxy-fnv1a_64-removed"));
    assert_matches_recording(&twemproxy(&all, "fnv1a_64"), &all, Some(&reduced));
    let weighted = Recording::parse(vector!("twemproxy-md5-weighted"));
    assert_matches_recording(&twemproxy(&weighted, "md5"), &weighted, None);
}

#[test]
fn matches_recorded_cluster_placements() {
    let uneven = Recording::parse(vector!("redis-uneven"));
    assert_matches_recording(vector!("redis-uneven-nodes"), &uneven, None);
    assert_matches_recording(vector!("redis-uneven-shards"), &uneven, None);
    // Replicas own no keys.
    let replicated = compare(vector!("redis-replicated-nodes"), None).unwrap();
    assert_eq!(replicated.nodes.len(), 3);
    let all = Recording::parse(vector!("cassandra-simple-equal"));
    let reduced = Recording::parse(vector!("cassandra-simple-removed"));
    assert_matches_recording(vector!("cassandra-simple-equal-ring"), &all, Some(&reduced));
}

#[test]
fn redis_removal_has_no_movement_count() {
    let comparison = compare(vector!("redis-uneven-nodes"), None).unwrap();
    let removal = comparison.removal.unwrap();
    let fullest = fullest(&comparison, |node| node.in_system).unwrap().0;
    assert_eq!((removal.leaving, removal.in_system), (fullest, None));
    assert_eq!(removal.on_ring.keys, comparison.nodes[fullest].on_ring);
}

#[test]
fn counts_keys_in_unassigned_slots() {
    let half = "07c3 127.0.0.1:7001@17001 master - 0 0 1 connected 0-8191\n";
    let comparison = compare(half, None).unwrap();
    assert_eq!(comparison.keys + comparison.unassigned, 10_000);
    assert!((4_000..6_000).contains(&comparison.unassigned));
    assert_eq!(comparison.removal, None, "the only node cannot be removed");
}

#[test]
fn ring_counts_match_per_key_lookup() {
    let text = nginx(&Recording::parse(vector!("nginx-weighted")));
    let comparison = compare(&text, None).unwrap();
    let removal = comparison.removal.unwrap();
    let cluster = parse(&text).1.remove(0).cluster;
    let before = Ring::with_nodes(160, cluster.nodes.iter().cloned()).unwrap();
    let removed = cluster.nodes[removal.leaving].id;
    let mut after = before.clone();
    after.remove(removed).unwrap();
    let mut moved = Moved::default();
    let mut counts = vec![0; cluster.nodes.len()];
    for key in KEYS.lines().map(|key| token(key.as_bytes())) {
        let old_owner = before.primary(key).unwrap();
        counts[old_owner.0 as usize - 1] += 1;
        if Some(old_owner) != after.primary(key) {
            moved.keys += 1;
            moved.needless += u64::from(old_owner != removed);
        }
    }
    let actual: Vec<u64> = comparison.nodes.iter().map(|node| node.on_ring).collect();
    assert_eq!((actual, removal.on_ring), (counts, moved));
    assert_eq!((moved.keys > 0, moved.needless), (true, 0));
}

#[test]
fn rejects_invalid_ring() {
    let imported = parse("backend a\n balance hdr(x-key)\n hash-type consistent\n server a h:1\n")
        .1
        .remove(0);
    let request = ComparisonRequest {
        cluster: 0,
        virtual_nodes: 0,
        leaving: None,
    };
    let mut count = Counter::new(Rc::new(imported), request, keys()).unwrap();
    let ended = std::iter::repeat_with(|| count.step()).find(|step| *step != Ok(None));
    assert!(matches!(ended, Some(Err(_))), "{ended:?}");
}
