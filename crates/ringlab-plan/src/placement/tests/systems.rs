//! Checks placements against results recorded from the real systems. See
//! `vectors/systems/README.md`.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::sorted::{SortedMap, SortedSet};

use super::*;

const KEYS: &str = include_str!("../../../vectors/systems/keys.txt");
const DIGITS: &str = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

macro_rules! vectors {
    ($($name:literal),+ $(,)?) => {
        [$(Vector::read($name, include_str!(concat!("../../../vectors/systems/", $name, ".txt")))),+]
    };
}

/// A test vector file: a topology and the owners that the system chose for each key.
struct Vector {
    file: &'static str,
    description: &'static str,
    /// Each node's columns: name, weight and any system-specific fields.
    nodes: Vec<Vec<&'static str>>,
    owners_per_key: usize,
    owners: Vec<usize>,
}

impl Vector {
    fn read(file: &'static str, text: &'static str) -> Self {
        let (description, rest) = text.split_once('\n').unwrap();
        let is_node = |line: &&str| line.starts_with("node ");
        let columns = |line: &'static str| line.split(' ').skip(1).collect();
        let nodes: Vec<Vec<&str>> = rest.lines().take_while(is_node).map(columns).collect();
        let mut lines = rest.lines().skip(nodes.len());
        let owners_per_key = lines.next().unwrap().strip_prefix("owners").unwrap().trim();
        let digit = |letter| DIGITS.find(letter).unwrap();
        Self {
            file,
            description,
            nodes,
            owners_per_key: owners_per_key.parse().unwrap_or(1),
            owners: lines.flat_map(str::chars).map(digit).collect(),
        }
    }

    fn weighted(&self) -> Vec<WeightedNode> {
        let node = |columns: &Vec<&str>| {
            let weight = columns[1].parse().unwrap();
            let mut node = WeightedNode::with_weight(columns[0], weight).unwrap();
            node.id = columns.get(2).and_then(|id| id.parse().ok());
            node
        };
        self.nodes.iter().map(node).collect()
    }

    /// Counts the keys for which `placement` disagrees with the recorded owners.
    fn mismatches(&self, placement: &dyn Placement) -> usize {
        assert_eq!(
            self.owners.len(),
            self.owners_per_key * KEYS.lines().count(),
            "{}",
            self.file
        );
        let mut owners = vec![usize::MAX; self.owners_per_key];
        let cases = KEYS.lines().zip(self.owners.chunks(self.owners_per_key));
        let differs = |(key, expected): &(&str, &[usize])| {
            let found = placement.first(key.as_bytes(), &mut owners);
            owners[..found] != **expected
                || placement.primary(key.as_bytes()) != expected.first().copied()
        };
        cases.filter(differs).count()
    }
}

fn assert_matches_vectors(system: System, vectors: &[Vector]) {
    assert_entry_matches(system.into(), vectors);
}

fn assert_entry_matches(entry: registry::Descriptor, vectors: &[Vector]) {
    for vector in vectors {
        let mut placement = entry.place(vector.weighted()).unwrap();
        assert_eq!(
            vector.mismatches(&*placement),
            0,
            "{}: {}",
            vector.file,
            vector.description
        );
        // Confirm that the comparison can fail: removing a node must cause mismatches.
        let last = vector.weighted().pop().unwrap().name;
        placement.remove(last.as_str()).unwrap();
        assert!(vector.mismatches(&*placement) > 0, "{}", vector.file);
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn libmemcached_and_twemproxy() {
    assert_matches_vectors(
        System::LibmemcachedKetama,
        &vectors![
            "libmemcached-ketama-equal",
            "libmemcached-ketama-few",
            "libmemcached-ketama-removed"
        ],
    );
    assert_matches_vectors(
        System::LibmemcachedWeighted,
        &vectors![
            "libmemcached-weighted-equal",
            "libmemcached-weighted-many",
            "libmemcached-weighted-port-11211",
            "libmemcached-weighted-removed",
            "libmemcached-weighted-weighted"
        ],
    );
    assert_matches_vectors(
        System::Twemproxy,
        &vectors![
            "twemproxy-fnv1a_64-equal",
            "twemproxy-fnv1a_64-many",
            "twemproxy-fnv1a_64-named",
            "twemproxy-fnv1a_64-port-11211",
            "twemproxy-fnv1a_64-removed",
            "twemproxy-fnv1a_64-weighted"
        ],
    );
    assert_matches_vectors(
        System::TwemproxyMd5,
        &vectors![
            "twemproxy-md5-equal",
            "twemproxy-md5-many",
            "twemproxy-md5-named",
            "twemproxy-md5-port-11211",
            "twemproxy-md5-removed",
            "twemproxy-md5-weighted"
        ],
    );
}

#[test]
fn nginx_and_haproxy() {
    assert_matches_vectors(
        System::Nginx,
        &vectors!["nginx-equal", "nginx-removed", "nginx-weighted"],
    );
    assert_matches_vectors(
        System::Haproxy,
        &vectors![
            "haproxy-equal",
            "haproxy-removed",
            "haproxy-renumbered",
            "haproxy-weighted"
        ],
    );
    assert_matches_vectors(
        System::HaproxyDjb2,
        &vectors![
            "haproxy-djb2-equal",
            "haproxy-djb2-removed",
            "haproxy-djb2-renumbered",
            "haproxy-djb2-weighted"
        ],
    );
    assert_matches_vectors(
        System::HaproxyDjb2Avalanche,
        &vectors![
            "haproxy-djb2-avalanche-equal",
            "haproxy-djb2-avalanche-removed",
            "haproxy-djb2-avalanche-renumbered",
            "haproxy-djb2-avalanche-weighted"
        ],
    );
}

fn with_ids(ids: &[Option<u32>]) -> Vec<WeightedNode> {
    let mut listed = nodes(&vec![1; ids.len()]);
    for (node, &id) in listed.iter_mut().zip(ids) {
        node.id = id;
    }
    listed
}

/// The expected ids come from `show servers state` on HAProxy 2.6.12.
#[test]
fn haproxy_automatic_ids_skip_explicit_ids() {
    let place =
        |ids: &[Option<u32>]| Compatible::with_settings(System::Haproxy, with_ids(ids)).unwrap();
    let explicit = [Some(2), None, None, Some(1), Some(9), None, Some(7), None];
    let assigned = [2, 3, 4, 1, 9, 8, 7, 10].map(Some);
    assert_eq!(owners(&place(&explicit)), owners(&place(&assigned)));
    // An added node gets an unused id, and automatic ids are reassigned after a removal.
    let mut changed = place(&explicit[..3]);
    changed.add(with_ids(&[None; 4]).remove(3)).unwrap();
    assert_eq!(owners(&changed), owners(&place(&[2, 3, 4, 5].map(Some))));
    changed.remove("node-3").unwrap();
    changed.remove("node-0").unwrap();
    let numbered = ["node-1", "node-2"].map(|name| WeightedNode::named(name).unwrap());
    let rebuilt = Compatible::with_settings(System::Haproxy, numbered).unwrap();
    assert_eq!(owners(&changed), owners(&rebuilt));
    let duplicate = Compatible::with_settings(System::Haproxy, with_ids(&[Some(3), None, Some(3)]));
    let error_message = duplicate.unwrap_err().to_string();
    assert_eq!(error_message, "two nodes have id 3");
}

#[test]
fn envoy() {
    let defaults = ["envoy-ring-hash", "envoy-maglev"].map(|name| {
        let mut all = System::ALL.into_iter();
        all.find(|system| system.name() == name).unwrap()
    });
    assert_matches_vectors(
        defaults[0],
        &vectors![
            "envoy-ring-hash-equal",
            "envoy-ring-hash-removed",
            "envoy-ring-hash-weighted"
        ],
    );
    assert_matches_vectors(
        System::EnvoyRingHash { minimum: 100 },
        &vectors![
            "envoy-ring-hash-small-weighted",
            "envoy-ring-hash-small-reversed"
        ],
    );
    assert_matches_vectors(
        defaults[1],
        &vectors![
            "envoy-maglev-equal",
            "envoy-maglev-removed",
            "envoy-maglev-weighted"
        ],
    );
    let size = TableSize::new(1_009).unwrap();
    assert_matches_vectors(
        System::EnvoyMaglev { size },
        &vectors!["envoy-maglev-small-weighted", "envoy-maglev-small-reversed"],
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn libraries() {
    assert_matches_vectors(
        System::Hashring,
        &vectors![
            "hashring-equal",
            "hashring-first3",
            "hashring-many",
            "hashring-removed",
            "hashring-weighted"
        ],
    );
    assert_matches_vectors(
        System::Uhashring,
        &vectors![
            "uhashring-default-equal",
            "uhashring-default-first3",
            "uhashring-default-removed",
            "uhashring-default-weighted"
        ],
    );
    assert_matches_vectors(
        System::UhashringKetama,
        &vectors![
            "uhashring-ketama-equal",
            "uhashring-ketama-first3",
            "uhashring-ketama-removed",
            "uhashring-ketama-weighted"
        ],
    );
    assert_matches_vectors(
        System::Groupcache,
        &vectors!["groupcache-equal", "groupcache-few", "groupcache-removed"],
    );
}

#[test]
fn stathat_matches_published_vectors() {
    for text in [
        include_str!("../../../vectors/systems/stathat-all-published.txt"),
        include_str!("../../../vectors/systems/stathat-removed-published.txt"),
    ] {
        let (nodes, cases) = text.split_once("keys\n").unwrap();
        let name = |line: &str| Some(line.strip_prefix("node ")?.split(' ').next()?.to_owned());
        let names: Vec<String> = nodes.lines().filter_map(name).collect();
        let nodes = names.iter().map(|name| WeightedNode::named(name).unwrap());
        let ring = Compatible::with_settings(System::Stathat, nodes).unwrap();
        for (key, owner) in cases.lines().map(|line| line.split_once(' ').unwrap()) {
            assert_eq!(ring.primary(key.as_bytes()), owner.parse().ok(), "{key}");
        }
    }
}

#[test]
fn redis_cluster() {
    let text = include_str!("../../../vectors/systems/redis-slots.txt");
    let digits: String = text.lines().skip(2).collect();
    for (key, slot) in KEYS.lines().zip(digits.as_bytes().chunks(4)) {
        let expected = u16::from_str_radix(std::str::from_utf8(slot).unwrap(), 16);
        assert_eq!(redis_slot(key.as_bytes()), expected.unwrap(), "{key}");
    }
    for vector in vectors![
        "redis-equal",
        "redis-uneven",
        "redis-removed",
        "redis-replicated"
    ] {
        let group = |columns: &Vec<&str>| RedisGroup {
            nodes: vec![columns[0].parse().unwrap()],
            slots: columns[3].split(',').map(slots).collect(),
        };
        let groups: Vec<RedisGroup> = vector.nodes.iter().map(group).collect();
        let cluster = RedisCluster::new(&groups).unwrap();
        assert_eq!(vector.mismatches(&cluster), 0, "{}", vector.file);
        assert_eq!(cluster.slots_without_master(), 0);
        let fewer = RedisCluster::new(&groups[1..]).unwrap();
        assert!(vector.mismatches(&fewer) > 100, "{}", vector.file);
    }
}

fn slots(text: &str) -> std::ops::RangeInclusive<u16> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    first.parse().unwrap()..=last.parse().unwrap()
}

#[test]
fn redis_validates_slots() {
    let group = |name: &str, slots| RedisGroup {
        nodes: vec![name.parse().unwrap()],
        slots: vec![slots],
    };
    let error_message = |groups: &[RedisGroup]| RedisCluster::new(groups).unwrap_err().to_string();
    let duplicate = [group("one", 0..=99), group("two", 99..=200)];
    assert_eq!(error_message(&duplicate), "slot 99 has two masters");
    let out_of_range = [group("one", 16_000..=16_384)];
    assert_eq!(
        error_message(&out_of_range),
        "slot 16384 is out of range: the maximum is 16383"
    );
    let mut cluster = RedisCluster::new(&duplicate[..1]).unwrap();
    assert_eq!(cluster.slots_without_master(), 16_284);
    assert_eq!(redis_slot(b"{}{a}"), 13_650, "the whole key is hashed");
    assert_ne!(
        redis_slot(b"{}{a}"),
        redis_slot(b"a"),
        "an empty hash tag is ignored"
    );
    assert!(matches!(
        cluster.remove("one"),
        Err(PlacementError::Unable { .. })
    ));
}

/// Builds the vector's nodes with their tokens from `nodetool ring` output.
fn parse_nodes(vector: &Vector, ring: &str) -> Vec<CassandraNode> {
    let rows: Vec<Vec<&str>> = ring
        .lines()
        .map(|line| line.split_whitespace().collect())
        .collect();
    let node = |columns: &Vec<&str>| {
        let own = rows.iter().filter(|row| row.first() == Some(&columns[0]));
        CassandraNode {
            name: columns[0].parse().unwrap(),
            datacenter: columns[2].to_owned(),
            rack: columns[3].to_owned(),
            tokens: own
                .map(|row| row.last().unwrap().parse().unwrap())
                .collect(),
        }
    };
    vector.nodes.iter().map(node).collect()
}

fn parse_strategy(description: &str) -> CassandraStrategy {
    let (name, factors) = description.split_once("Strategy ").unwrap();
    let words: Vec<&str> = factors.split(';').next().unwrap().split(' ').collect();
    let (factors, _) = words.as_chunks::<2>();
    let factor = |[name, factor]: &[&str; 2]| ((*name).to_owned(), factor.parse().unwrap());
    let factors = factors.iter().map(factor);
    if name.ends_with("Simple") {
        CassandraStrategy::Simple(factors.collect::<SortedMap<_, _>>()["replication_factor"])
    } else {
        CassandraStrategy::NetworkTopology(factors.collect())
    }
}

macro_rules! rings {
    ($($name:literal),+ $(,)?) => {
        [$((
            Vector::read($name, include_str!(concat!("../../../vectors/systems/", $name, ".txt"))),
            include_str!(concat!("../../../vectors/systems/", $name, "-ring.txt")),
        )),+]
    };
}

#[test]
fn cassandra() {
    let text = include_str!("../../../vectors/systems/cassandra-tokens.txt");
    let digits: String = text.lines().skip(2).collect();
    for (key, expected) in KEYS.lines().zip(digits.as_bytes().chunks(16)) {
        let expected = u64::from_str_radix(std::str::from_utf8(expected).unwrap(), 16).unwrap();
        assert_eq!(cassandra_token(key.as_bytes()), expected as i64, "{key}");
    }
    // From the DataStax driver's tests: bytes above 127 are sign-extended.
    let all_high = [0xfe; 8];
    assert_eq!(cassandra_token(&all_high), -8_927_430_733_708_461_935);
    for (vector, ring) in rings![
        "cassandra-simple-equal",
        "cassandra-simple-removed",
        "cassandra-simple-weighted",
        "cassandra-network-racks",
        "cassandra-network-six",
        "cassandra-network-two",
    ] {
        let mut nodes = parse_nodes(&vector, ring);
        let strategy = parse_strategy(vector.description);
        let cluster = Cassandra::new(&nodes, &strategy).unwrap();
        assert_eq!(
            vector.mismatches(&cluster),
            0,
            "{}: {}",
            vector.file,
            vector.description
        );
        nodes[0].tokens.pop();
        let fewer = Cassandra::new(&nodes, &strategy).unwrap();
        assert!(vector.mismatches(&fewer) > 50, "{}", vector.file);
    }
}

/// Applying the strategy to `nodetool ring` must give the replicas that `nodetool describering`
/// lists.
#[test]
fn cassandra_ranges_match_ring() {
    let texts = rings!["cassandra-simple-weighted", "cassandra-network-two"];
    let ranges = [
        include_str!("../../../vectors/systems/cassandra-simple-weighted-describering.txt"),
        include_str!("../../../vectors/systems/cassandra-network-two-describering.txt"),
    ];
    for ((vector, ring), ranges) in texts.iter().zip(ranges) {
        let mut options = topology::ParseOptions {
            key_type: "text".parse().ok(),
            ..Default::default()
        };
        let by_ranges = Topology::parse(ranges.as_bytes(), &options).unwrap();
        match parse_strategy(vector.description) {
            CassandraStrategy::Simple(factor) => {
                (options.replicas, options.simple_strategy) = (Some(factor), true)
            }
            CassandraStrategy::NetworkTopology(factors) => options.datacenters.extend(factors),
            CassandraStrategy::Listed(_) => unreachable!(),
        }
        let clusters = [
            Topology::parse(ring.as_bytes(), &options).unwrap(),
            by_ranges,
        ];
        for key in KEYS.lines() {
            // Compare as sets: Cassandra lists replicas in ring order, while drivers group them by
            // datacenter.
            let [expected, listed] = clusters.each_ref().map(|cluster| {
                let mut owners = [usize::MAX; 8];
                let found = cluster.first(key.as_bytes(), &mut owners);
                let name = |&node: &usize| cluster.nodes()[node].name.clone();
                owners[..found].iter().map(name).collect::<SortedSet<_>>()
            });
            assert_eq!(expected.len(), vector.owners_per_key);
            assert_eq!(expected, listed, "{}: {key}", vector.file);
        }
        let [by_ring, by_ranges] = clusters.map(|cluster| {
            let nodes = cluster.nodes().iter().cloned();
            let nodes = nodes.map(|node| {
                let tokens = SortedSet::from_iter(node.tokens);
                (node.name, (node.datacenter, node.zone, tokens))
            });
            nodes.collect::<SortedMap<_, _>>()
        });
        assert_eq!(by_ring, by_ranges, "{}", vector.file);
    }
}

#[test]
fn cassandra_rejects_inconsistent_topology() {
    let node = |name: &str, tokens: &[i64]| CassandraNode {
        name: name.parse().unwrap(),
        datacenter: "dc1".to_owned(),
        rack: "r1".to_owned(),
        tokens: tokens.to_vec(),
    };
    let nodes = [node("one", &[-5, 7]), node("two", &[9, -5])];
    let error_message = |nodes: &[CassandraNode], strategy| {
        Cassandra::new(nodes, &strategy).unwrap_err().to_string()
    };
    let simple = CassandraStrategy::Simple(1);
    assert_eq!(
        error_message(&nodes, simple),
        "one and two both have token -5"
    );
    let unknown_datacenter = CassandraStrategy::NetworkTopology([("dc2".to_owned(), 1)].into());
    assert_eq!(
        error_message(&nodes[..1], unknown_datacenter),
        "no node is in datacenter \"dc2\""
    );
    for listed in [vec![vec![0]], vec![vec![0], vec![1]]] {
        assert_eq!(
            error_message(&nodes[..1], CassandraStrategy::Listed(listed)),
            "replicas must be listed for each of the 2 tokens, and only on these nodes"
        );
    }
}

#[test]
fn nginx_unix_prefix_is_case_insensitive() {
    let socket = |scheme: &str| {
        let names = ["a", "b"].map(|name| format!("{scheme}:/tmp/{name}.sock"));
        let nodes = names.map(|name| WeightedNode::named(&name).unwrap());
        let nginx = Compatible::with_settings(System::Nginx, nodes).unwrap();
        (0..100).map(move |number| nginx.primary(&key(number)))
    };
    assert!(socket("unix").eq(socket("Unix")));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn memcached_clients() {
    assert_entry_matches(
        "libmemcached-modulo".parse().unwrap(),
        &vectors![
            "libmemcached-modulo-equal",
            "libmemcached-modulo-few",
            "libmemcached-modulo-removed"
        ],
    );
    assert_entry_matches(
        "pymemcache".parse().unwrap(),
        &vectors!["pymemcache-equal", "pymemcache-few", "pymemcache-removed"],
    );
    assert_entry_matches(
        "dalli".parse().unwrap(),
        &vectors![
            "dalli-equal",
            "dalli-weighted",
            "dalli-removed",
            "dalli-first2"
        ],
    );
}

#[test]
fn kafka_partitioners() {
    assert_entry_matches(
        "kafka-java".parse().unwrap(),
        &vectors!["kafka-java-7", "kafka-java-12", "kafka-java-48"],
    );
    assert_entry_matches(
        "kafka-librdkafka".parse().unwrap(),
        &vectors![
            "kafka-librdkafka-7",
            "kafka-librdkafka-12",
            "kafka-librdkafka-48"
        ],
    );
    assert_entry_matches(
        "kafka-sarama".parse().unwrap(),
        &vectors!["kafka-sarama-7", "kafka-sarama-12", "kafka-sarama-48"],
    );
    assert_entry_matches(
        "kafka-kafkajs-legacy".parse().unwrap(),
        &vectors![
            "kafka-kafkajs-legacy-7",
            "kafka-kafkajs-legacy-12",
            "kafka-kafkajs-legacy-48"
        ],
    );
}

#[test]
fn graphite_relays() {
    assert_entry_matches(
        "carbon_ch".parse().unwrap(),
        &vectors!["carbon_ch-hosts", "carbon_ch-instances"],
    );
    assert_entry_matches(
        "fnv1a_ch".parse().unwrap(),
        &vectors!["fnv1a_ch-hosts", "fnv1a_ch-instances"],
    );
    assert_entry_matches(
        "c-relay-carbon_ch".parse().unwrap(),
        &vectors!["c-relay-carbon_ch-hosts", "c-relay-carbon_ch-instances"],
    );
    assert_entry_matches(
        "c-relay-fnv1a_ch".parse().unwrap(),
        &vectors!["c-relay-fnv1a_ch-hosts", "c-relay-fnv1a_ch-instances"],
    );
}
