//! Checks every analysis against a key-by-key count.

mod balance;
mod compare;
mod down_nodes;
mod failures;
mod input;
mod movement;
mod output;

use std::collections::BTreeMap;

use ringlab_core::keyspace::Load;

use super::*;
use crate::placement::registry::{self, Descriptor, Family};
use crate::placement::topology::{Edit, Node, ParseOptions, Topology};

type Keys = Vec<(String, Load)>;

/// Returns keys with uneven sizes and mildly skewed requests.
fn keys(count: u64) -> Keys {
    let key = |n: u64| format!("{:x}:user", seahash::hash(&n.to_le_bytes()));
    (0..count)
        .map(|n| {
            (
                key(n),
                Load {
                    keys: 1,
                    requests: 1 + 2_000 / (n + 20),
                    bytes: 100 + n % 900,
                },
            )
        })
        .collect()
}

fn run<R>(analysis: Result<Analysis<R>, PlanError>, keys: &Keys) -> R {
    let mut analysis = analysis.unwrap();
    for (key, load) in keys {
        analysis
            .push(key.as_bytes(), load.requests, Some(load.bytes))
            .unwrap();
    }
    analysis.finish().unwrap()
}

fn nodes(count: usize) -> Vec<Node> {
    (1..=count)
        .map(|n| Node::new(format!("192.0.2.{n}:80")).with_zone(["a", "b"][n % 2]))
        .collect()
}

fn cluster(algorithm: &str) -> Topology {
    Topology::new(algorithm.parse().unwrap(), nodes(5)).unwrap()
}

fn replicated() -> Topology {
    let mut topology = Topology::with_virtual_nodes(8, nodes(6)).unwrap();
    topology.set_replicas(3).unwrap();
    topology
}

fn parse(text: &str) -> Topology {
    let options = ParseOptions {
        for_planner: true,
        ..ParseOptions::default()
    };
    Topology::parse(text.as_bytes(), &options).unwrap()
}

/// Three uneven masters, the first with a replica.
fn redis() -> Topology {
    let [a, b, c, d] = ["a", "b", "c", "d"].map(|digit| digit.repeat(40));
    parse(&format!(
        "{a} 192.0.2.1:80@1 myself,master - 0 0 1 connected 0-8999\n\
         {b} 192.0.2.2:80@1 master - 0 0 2 connected 9000-12999\n\
         {c} 192.0.2.3:80@1 master - 0 0 3 connected 13000-16383\n\
         {d} 192.0.2.4:80@1 slave {a} 0 0 1 connected\n"
    ))
}

fn add() -> Edit {
    Edit::Add(Node::new("192.0.2.9:80"))
}

fn owners(topology: &Topology, key: &str) -> Vec<String> {
    Location::new(topology, key.as_bytes()).owners
}

fn holders(topology: &Topology, key: &str) -> Vec<String> {
    let mut owners = owners(topology, key);
    owners.truncate(topology.slots().map_or(usize::MAX, |_| 1));
    owners
}

fn sum(keys: &Keys, is_counted: impl Fn(&str) -> bool) -> Load {
    keys.iter()
        .filter(|(key, _)| is_counted(key))
        .map(|&(_, load)| load)
        .sum()
}

fn loads(topology: &Topology, keys: &Keys) -> BTreeMap<String, Load> {
    let mut loads = BTreeMap::<_, Load>::new();
    for (key, load) in keys {
        for node in holders(topology, key) {
            *loads.entry(node).or_default() += *load;
        }
    }
    loads
}

/// Returns the highest load over the mean.
fn peak(topology: &Topology, keys: &Keys, by: Measure) -> f64 {
    let loads: Vec<_> = loads(topology, keys)
        .into_values()
        .map(|load| by.of(load))
        .collect();
    let nodes = topology
        .nodes()
        .iter()
        .filter(|node| node.is_serving())
        .count();
    (loads.iter().max().unwrap() * nodes as u64) as f64 / loads.iter().sum::<u64>() as f64
}

fn moved(before: &Topology, after: &Topology, keys: &Keys) -> Load {
    sum(keys, |key| {
        holders(after, key)
            .iter()
            .any(|node| !holders(before, key).contains(node))
    })
}

#[track_caller]
fn assert_close(actual: f64, expected: f64) {
    assert!(
        (actual - expected).abs() < 1e-9,
        "{actual} is not {expected}"
    );
}
