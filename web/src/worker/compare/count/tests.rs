//! Checks the counts against placements of 10,000 keys recorded from the real systems, and against
//! a key-by-key count.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::keyspace::KeyspaceBuilder;
use ringlab::ring::hash::token;

use super::*;
use crate::worker::topology::read;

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
const FIFTH: usize = 4;

/// A recorded placement: the nodes' names and weights, and the index of each key's owner.
struct Answers {
    nodes: Vec<(&'static str, &'static str)>,
    owners: Vec<usize>,
}

impl Answers {
    fn of(text: &'static str) -> Self {
        let (nodes, owners) = text.split_once("\nowners").unwrap();
        let node = |line: &'static str| {
            let mut words = line.strip_prefix("node ")?.split(' ');
            Some((words.next()?, words.next()?))
        };
        let (each, owners) = owners.split_once('\n').unwrap();
        let digits: Vec<usize> = owners
            .chars()
            .filter_map(|digit| DIGITS.find(digit))
            .collect();
        let each = each.trim().parse().unwrap_or(1);
        Self {
            nodes: nodes.lines().filter_map(node).collect(),
            owners: digits.chunks(each).map(|owners| owners[0]).collect(),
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

fn counted(text: &str, leaving: Option<usize>) -> Result<Comparison, String> {
    let told = read(text).1.into_iter().next().unwrap();
    let wish = ToCompare {
        cluster: 0,
        virtual_nodes: 160,
        leaving,
    };
    let mut count = Count::new(Rc::new(told), wish, keys())?;
    loop {
        let (done, total) = count.progress();
        assert!(done <= total, "{done} of {total}");
        if let Some(comparison) = count.step()? {
            return Ok(comparison);
        }
    }
}

/// Asserts that the counts match the recording with all nodes and, if given, with one removed.
fn is_held(text: &str, all: &Answers, less: Option<&Answers>) {
    let gone = all.nodes.get(FIFTH).map_or("", |(name, _)| *name);
    // The configuration may list the nodes in a different order.
    let nodes = &read(text).1[0].cluster.nodes;
    let leaving = nodes.iter().position(|node| node.name.as_str() == gone);
    let comparison = counted(text, leaving).unwrap();
    assert_eq!(comparison.nodes.len(), all.nodes.len());
    for node in &comparison.nodes {
        assert_eq!(node.theirs, all.keys_of(node.name.as_str()), "{text}");
    }
    assert_eq!((comparison.keys, comparison.homeless), (10_000, 0));
    let Some(less) = less else {
        return;
    };
    let removal = comparison.removal.unwrap();
    assert!(!less.nodes.iter().any(|(name, _)| *name == gone));
    let (was, is) = (all.names(), less.names());
    let differ = || was.iter().zip(&is).filter(|(was, is)| was != is);
    let moved = Moved {
        keys: differ().count() as u64,
        needless: differ().filter(|(was, _)| **was != gone).count() as u64,
    };
    assert_eq!(
        (removal.leaving, removal.theirs),
        (leaving.unwrap(), Some(moved))
    );
    assert!(moved.keys > 0);
}

fn nginx(answers: &Answers) -> String {
    let line = |(name, weight): &(&str, &str)| format!(" server {name} weight={weight};\n");
    let lines: String = answers.nodes.iter().map(line).collect();
    format!("upstream a {{\n hash $http_x_key consistent;\n{lines}}}\n")
}

fn haproxy(answers: &Answers) -> String {
    let line = |(name, weight): &(&str, &str)| format!(" server {name} {name} weight {weight}\n");
    let lines: String = answers.nodes.iter().map(line).collect();
    format!("backend a\n balance hdr(x-key)\n hash-type consistent\n{lines}")
}

fn twemproxy(answers: &Answers, hash: &str) -> String {
    let line = |(name, weight): &(&str, &str)| format!("   - {name}:{weight}\n");
    let lines: String = answers.nodes.iter().map(line).collect();
    format!("a:\n  hash: {hash}\n  distribution: ketama\n  servers:\n{lines}")
}

#[test]
fn matches_recorded_proxy_placements() {
    let all = Answers::of(vector!("nginx-equal"));
    let less = Answers::of(vector!("nginx-removed"));
    is_held(&nginx(&all), &all, Some(&less));
    let weighted = Answers::of(vector!("nginx-weighted"));
    is_held(&nginx(&weighted), &weighted, None);
    let all = Answers::of(vector!("haproxy-equal"));
    // The ids are implicit, so those after the removed server shift down by one.
    let less = Answers::of(vector!("haproxy-renumbered"));
    is_held(&haproxy(&all), &all, Some(&less));
    let weighted = Answers::of(vector!("haproxy-weighted"));
    is_held(&haproxy(&weighted), &weighted, None);
    let all = Answers::of(vector!("twemproxy-fnv1a_64-equal"));
    let less = Answers::of(vector!("twemproxy-fnv1a_64-removed"));
    is_held(&twemproxy(&all, "fnv1a_64"), &all, Some(&less));
    let weighted = Answers::of(vector!("twemproxy-md5-weighted"));
    is_held(&twemproxy(&weighted, "md5"), &weighted, None);
}

#[test]
fn matches_recorded_cluster_placements() {
    let uneven = Answers::of(vector!("redis-uneven"));
    is_held(vector!("redis-uneven-nodes"), &uneven, None);
    is_held(vector!("redis-uneven-shards"), &uneven, None);
    // Replicas own no keys.
    let replicated = counted(vector!("redis-replicated-nodes"), None).unwrap();
    assert_eq!(replicated.nodes.len(), 3);
    let all = Answers::of(vector!("cassandra-simple-equal"));
    let less = Answers::of(vector!("cassandra-simple-removed"));
    is_held(vector!("cassandra-simple-equal-ring"), &all, Some(&less));
}

#[test]
fn redis_removal_has_no_movement_count() {
    let comparison = counted(vector!("redis-uneven-nodes"), None).unwrap();
    let removal = comparison.removal.unwrap();
    let fullest = fullest(&comparison, |node| node.theirs).unwrap().0;
    assert_eq!((removal.leaving, removal.theirs), (fullest, None));
    assert_eq!(removal.ours.keys, comparison.nodes[fullest].ours);
}

#[test]
fn counts_keys_in_unassigned_slots() {
    let half = "07c3 127.0.0.1:7001@17001 master - 0 0 1 connected 0-8191\n";
    let comparison = counted(half, None).unwrap();
    assert_eq!(comparison.keys + comparison.homeless, 10_000);
    assert!((4_000..6_000).contains(&comparison.homeless));
    assert_eq!(comparison.removal, None, "the only node cannot be removed");
}

#[test]
fn ring_counts_match_per_key_lookup() {
    let text = nginx(&Answers::of(vector!("nginx-weighted")));
    let comparison = counted(&text, None).unwrap();
    let removal = comparison.removal.unwrap();
    let cluster = read(&text).1.remove(0).cluster;
    let before = Ring::with_nodes(160, cluster.nodes.iter().cloned()).unwrap();
    let gone = cluster.nodes[removal.leaving].id;
    let mut after = before.clone();
    after.remove(gone).unwrap();
    let mut moved = Moved::default();
    let mut counts = vec![0; cluster.nodes.len()];
    for key in KEYS.lines().map(|key| token(key.as_bytes())) {
        let was = before.primary(key).unwrap();
        counts[was.0 as usize - 1] += 1;
        if Some(was) != after.primary(key) {
            moved.keys += 1;
            moved.needless += u64::from(was != gone);
        }
    }
    let told: Vec<u64> = comparison.nodes.iter().map(|node| node.ours).collect();
    assert_eq!((told, removal.ours), (counts, moved));
    assert_eq!((moved.keys > 0, moved.needless), (true, 0));
}

#[test]
fn rejects_invalid_ring() {
    let told = read("backend a\n balance hdr(x-key)\n hash-type consistent\n server a h:1\n")
        .1
        .remove(0);
    let wish = ToCompare {
        cluster: 0,
        virtual_nodes: 0,
        leaving: None,
    };
    let mut count = Count::new(Rc::new(told), wish, keys()).unwrap();
    let ended = std::iter::repeat_with(|| count.step()).find(|step| *step != Ok(None));
    assert!(matches!(ended, Some(Err(_))), "{ended:?}");
}
