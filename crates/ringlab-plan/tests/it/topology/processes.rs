//! Nodes that are names for one process.

use ringlab_plan::placement::registry::{self, Family};
use ringlab_plan::placement::topology::Source;
use ringlab_plan::plan::{self, Failures, Location, Options};

use super::headlines::{KEYS, keys, run};
use super::*;

const POOL: &str = "p:\n auto_eject_hosts: true\n servers:\n - 10.0.0.1:81:1 a\n - 10.0.0.2:81:1 b\n \
                    - 10.0.0.1:81:1 c\n - 10.0.0.1:82:1 d\n";

fn failures(topology: &Topology) -> Failures {
    run(plan::failures(topology, &Options::default()).unwrap())
}

/// Returns files of four nodes, of which the first and the third are one process.
fn files(system: Source) -> Vec<String> {
    let envoy = |hosts: [&str; 4]| {
        let endpoints = hosts.iter().zip('a'..).map(|(host, key)| {
            format!(
                "{{ endpoint: {{ address: {{ socket_address: {{ address: {host}, port_value: 80 }} }} }}, \
                 metadata: {{ filter_metadata: {{ envoy.lb: {{ hash_key: {key} }} }} }} }}"
            )
        });
        let endpoints = endpoints.collect::<Vec<_>>().join(", ");
        format!(
            "name: p\ntype: STRICT_DNS\nlb_policy: RING_HASH\n\
             load_assignment: {{ endpoints: [{{ lb_endpoints: [{endpoints}] }}] }}"
        )
    };
    let nginx = |[one, other]: [&str; 2]| {
        format!(
            "upstream p {{ hash $x consistent; server {one}; server b; server {other}; server d; }}"
        )
    };
    let haproxy = |[one, other]: [&str; 2]| {
        format!(
            "backend p\n balance hdr(key)\n server a {one}\n server b y:81\n server c {other}\n server d x:82\n"
        )
    };
    match system {
        Source::Twemproxy => vec![POOL.into(), POOL.replace("10.0.0.1:81", "/run/cache")],
        Source::Nginx => [["x", "X:80"], ["[::1]:81", "[0::1]:81"], ["localhost:81", "127.0.0.1:81"]]
            .map(nginx)
            .into(),
        Source::Haproxy => [["x:81", "x:81"], ["x", "x"], ["unix@/run/a", "/run/a"]]
            .map(haproxy)
            .into(),
        Source::Envoy => [["10.0.0.1", "10.0.0.2", "10.0.0.1", "10.0.0.4"], ["x", "y", "x", "z"]]
            .map(envoy)
            .into(),
        Source::Graphite => vec![
            "cluster p carbon_ch replication 2 x:2003=a y:2003=b x:2003=c x:2103=d;".into(),
            "[relay]\nRELAY_METHOD = consistent-hashing\nDESTINATIONS = x:2004:a, y:2004:b, x:2004:c, x:2104:d\n".into(),
        ],
        Source::Nodes => vec!["x:6379/0\ny:6379/0\nx:6379/1\nx:6380/0\n".into()],
        // A process has one entry there.
        Source::Redis | Source::Cassandra | Source::Kafka => Vec::new(),
        _ => panic!("{system} needs a file"),
    }
}

/// Compares every outage with a direct count of the copies that survive it.
#[track_caller]
fn check(topology: &Topology) {
    let (report, nodes) = (failures(topology), topology.nodes());
    let shared = [nodes[0].name.clone(), nodes[2].name.clone()];
    assert_eq!(
        (report.nodes.len(), report.pairs.len()),
        (3, 3),
        "{topology:?}"
    );
    let mut harmful_pairs = 0;
    for (outages, is_pair) in [
        (&report.nodes, false),
        (&report.pairs, true),
        (&report.hosts, false),
    ] {
        for outage in outages {
            let [first, third] = shared.each_ref().map(|name| outage.nodes.contains(name));
            assert_eq!(first, third, "{outage:?}");
            let share = |needed: usize| {
                let lost = keys().filter(|key| {
                    let owners = Location::new(topology, key.as_bytes()).owners.into_iter();
                    owners.filter(|name| !outage.nodes.contains(name)).count() < needed
                });
                lost.count() as f64 / KEYS as f64
            };
            assert_eq!(outage.no_copy, share(1), "{outage:?}");
            assert_eq!(outage.no_write_quorum, share(report.write_quorum));
            assert!(outage.heir_count <= 2, "{outage:?}");
            harmful_pairs += u64::from(is_pair && outage.no_write_quorum > 0.0);
        }
    }
    assert_eq!(report.pairs_with_losses, harmful_pairs);
    assert!(report.notes.concat().contains("are one process"));
}

#[test]
fn a_process_fails_as_a_whole_in_every_system() {
    for text in Source::ALL.iter().flat_map(|&system| files(system)) {
        check(&parse(&text).unwrap());
    }
}

#[test]
fn a_process_fails_as_a_whole_under_every_placement() {
    for placement in registry::all().filter(|entry| entry.family() != Family::Kafka) {
        for replicas in 1..=3 {
            let mut options = for_planner();
            (options.algorithm, options.replicas) = (Some(placement), Some(replicas));
            let is_haproxy = placement.name().starts_with("haproxy");
            options.haproxy_version = "2.6".parse().ok().filter(|_| is_haproxy);
            let list =
                b"a:81 address=x:81\nb:81 address=y:81\nc:81 address=x:81\nd:81 address=x:82\n";
            check(&Topology::parse(list, &options).unwrap());
        }
    }
}

#[test]
fn the_same_text_is_not_always_the_same_process() {
    for text in [
        "backend p\n balance hdr(key)\n server-template s 3 cache.example:80 resolvers dns\n",
        "a address=10.0.0.1\nb address=10.0.0.1\nc address=10.0.0.1\n",
    ] {
        assert_eq!(failures(&parse(text).unwrap()).nodes.len(), 3, "{text}");
    }
    let brokers = " broker 1 at x:9092\n broker 2 at x:9092\n broker 3 at x:9092\n topic \"t\" with 1 partitions:\n  \
                   partition 0, leader 1, replicas: 1,2,3, isrs: 1,2,3\n";
    assert_eq!(failures(&java_topic(brokers)).nodes.len(), 3);
}

#[test]
fn an_address_edits_every_name_of_its_process() {
    let mut pool = parse(POOL).unwrap();
    let mut serving_after = |edit| {
        pool.apply(&[edit]).unwrap();
        let serving = pool.nodes().iter().filter(|node| node.is_serving());
        serving.map(|node| node.name.as_str()).collect::<String>()
    };
    let address = || "10.0.0.1:81".to_owned();
    assert_eq!(serving_after(Edit::Disable("a".into())), "bcd");
    assert_eq!(serving_after(Edit::Disable(address())), "bd");
    assert_eq!(serving_after(Edit::Enable(address())), "abcd");
    assert_eq!(serving_after(Edit::Remove(address())), "bd");
}
