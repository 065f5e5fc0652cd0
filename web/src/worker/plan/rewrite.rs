//! Writes a parsed topology as a minimal config of its own system, so that it can be shared without
//! the passwords, comments and other pools of the pasted text.
//!
//! A topology does not expose every setting. Each writer therefore offers a few candidates, and the
//! first that parses to the same topology is used.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use ringlab::placement::topology::{Failover, Node, Role, Source, Topology};
use ringlab_sim::engine::protocol::ClusterSpec;
use serde_json::{Value, json};

use super::topology::{change, choices, open, system};
use crate::wire::plan::{Config, Inputs, Staged};

/// The number of keys of each kind whose owners must agree.
const PROBES: u32 = 500;
/// The most hash expressions to try from a text with several pools.
const EXPRESSIONS_MAX: usize = 32;

/// Returns the config of `inputs`, with a text that holds only the parsed topology.
pub(super) fn rewrite(inputs: &Inputs, spec: &ClusterSpec) -> Result<Config, String> {
    let config = &inputs.config;
    if config.is_simulated() {
        return Ok(Config::default());
    }
    let parse = |config: &Config| open(config, &choices(config), spec).ok();
    let contents = Topology::inspect(config.text.as_bytes(), system(config)).ok();
    let (contents, topology) = contents
        .zip(parse(config))
        .ok_or("correct the topology first")?;
    let texts = match contents.system {
        Source::Nginx => nginx(&topology, &config.text),
        Source::Haproxy => haproxy(&topology, &config.text),
        Source::Envoy => envoy(&topology).into_iter().collect(),
        Source::Twemproxy => vec![twemproxy(&topology)],
        Source::Redis => vec![redis(&topology)],
        Source::Cassandra => vec![cassandra(&topology)],
        Source::Kafka => vec![kafka(&topology)],
        Source::Graphite => graphite(&topology),
        _ => vec![node_list(&topology)],
    };
    let mut candidates = texts.into_iter().map(|text| Config {
        text,
        pool: None,
        ..config.clone()
    });
    let is_same = |candidate: &Config| {
        parse(candidate).is_some_and(|other| {
            // Envoy's routes only name the header that holds the key.
            let hashes_same =
                contents.system == Source::Envoy || other.hashed() == topology.hashed();
            hashes_same && plans_alike(&topology, &other, &inputs.changes)
        })
    };
    let unsupported =
        "this topology has a setting that a link cannot hold: download the report instead";
    candidates
        .find(is_same)
        .ok_or_else(|| unsupported.to_owned())
}

/// Returns whether two topologies place keys alike today, after `changes` and with a node down.
fn plans_alike(one: &Topology, other: &Topology, changes: &[Staged]) -> bool {
    let states = |topology: &Topology| {
        let changed = change(topology, changes)
            .ok()
            .filter(|change| !change.needs_slot_moves(topology));
        let changed = changed.and_then(|change| change.apply(topology, &[]).ok());
        [
            Some(topology.clone()),
            changed,
            topology.with_down(&[0]).ok(),
        ]
    };
    states(one)
        .iter()
        .zip(&states(other))
        .all(|pair| match pair {
            (Some(one), Some(other)) => places_alike(one, other),
            (one, other) => one.is_none() && other.is_none(),
        })
}

fn places_alike(one: &Topology, other: &Topology) -> bool {
    let probes = (0..PROBES).flat_map(|n| {
        [
            n.to_string(),
            format!("10.{}.{}.7", n / 256, n % 256),
            format!("Key:{{{n}}}:x"),
            format!("/a{n}/b/c?id={n}"),
        ]
    });
    let mut probes = probes.map(String::into_bytes);
    let owners = |topology: &Topology, key: &[u8]| {
        let mut owners = vec![0; topology.replicas()];
        let count = topology.owners(key, &mut owners);
        owners.truncate(count);
        owners
    };
    one.nodes() == other.nodes()
        && one.description() == other.description()
        && one.failover() == other.failover()
        && probes.all(|key| owners(one, &key) == owners(other, &key))
}

fn lines(topology: &Topology, line: impl Fn(&Node) -> String) -> String {
    topology
        .nodes()
        .iter()
        .map(|node| line(node) + "\n")
        .collect()
}

fn flag(is_set: bool, word: &str) -> &str {
    if is_set { word } else { "" }
}

fn pool(topology: &Topology) -> &str {
    topology.pool().unwrap_or("pool")
}

/// Returns the settings that the description lists in parentheses.
fn settings(topology: &Topology) -> Vec<String> {
    let description = topology.description();
    let list = description
        .split_once('(')
        .and_then(|(_, rest)| rest.strip_suffix(')'));
    list.unwrap_or_default()
        .split(", ")
        .map(str::to_owned)
        .collect()
}

/// Returns the words after `keyword` in each statement that starts with it.
fn arguments<'a>(
    text: &'a str,
    keyword: &'a str,
    separators: &'a [char],
) -> impl Iterator<Item = Vec<&'a str>> {
    let code = text
        .lines()
        .map(|line| line.split('#').next().unwrap_or_default());
    let statements = code.flat_map(move |line| line.split(separators));
    let found = statements.filter_map(move |statement| {
        let mut words = statement.split_whitespace();
        (words.next()? == keyword).then(|| words.collect())
    });
    found.take(EXPRESSIONS_MAX)
}

fn nginx(topology: &Topology, text: &str) -> Vec<String> {
    let servers = lines(topology, |node| {
        let (down, backup) = (
            flag(node.is_down, " down"),
            flag(node.role == Role::Backup, " backup"),
        );
        format!(
            "  server {} weight={}{down}{backup};",
            node.name, node.weight
        )
    });
    let modifier = flag(topology.description().contains("consistent"), " consistent");
    let mut keys: Vec<_> = arguments(text, "hash", &[';', '{']).collect();
    // A variable can be written as `${name}`.
    keys.extend(arguments(text, "hash", &[';']));
    let methods = keys
        .into_iter()
        .filter_map(|words| Some(format!("hash {}{modifier}", words.first()?)));
    // nginx rejects a backup server that follows the method.
    let upstream = |method| format!("upstream {} {{\n{servers}  {method};\n}}\n", pool(topology));
    methods
        .chain(["ip_hash".to_owned()])
        .map(upstream)
        .collect()
}

fn haproxy(topology: &Topology, text: &str) -> Vec<String> {
    let servers = lines(topology, |node| {
        let address = node.address.as_ref().unwrap_or(&node.name);
        let id = node
            .id
            .as_ref()
            .map(|id| format!(" id {id}"))
            .unwrap_or_default();
        let (down, backup) = (
            flag(node.is_down, " disabled"),
            flag(node.role == Role::Backup, " backup"),
        );
        format!(
            "  server {} {address}{id} weight {}{down}{backup}",
            node.name, node.weight
        )
    });
    // `balance source` ignores the hash function, but a modifier must follow one.
    let hash_type = settings(topology)
        .join(" ")
        .replace("source address", "sdbm");
    let name = pool(topology);
    let usual_weight = topology
        .new_node("new 10.0.0.1:80")
        .map_or(1.0, |node| node.weight);
    let mut texts = Vec::new();
    for balance in arguments(text, "balance", &[]).map(|words| words.join(" ")) {
        for weight in [
            String::new(),
            format!("  default-server weight {usual_weight}\n"),
        ] {
            for backups in ["", "  option allbackups\n"] {
                texts.push(format!("backend {name}\n  mode http\n  balance {balance}\n  hash-type {hash_type}\n{backups}{weight}{servers}"));
            }
        }
    }
    texts
}

fn envoy(topology: &Topology) -> Option<String> {
    let settings = settings(topology);
    let size: u32 = settings.last()?.rsplit(' ').next()?.parse().ok()?;
    let (policy, config, field) = match settings[0].as_str() {
        "Maglev" => ("MAGLEV", "maglev_lb_config", "table_size"),
        _ => ("RING_HASH", "ring_hash_lb_config", "minimum_ring_size"),
    };
    let host = |node: &Node| {
        let address: Option<SocketAddr> = node.address.as_ref().unwrap_or(&node.name).parse().ok();
        let ip = address.map_or_else(|| node.name.clone(), |address| address.ip().to_string());
        let socket =
            json!({ "address": ip, "port_value": address.map_or(0, |address| address.port()) });
        let mut host = json!({ "endpoint": { "address": { "socket_address": socket } }, "load_balancing_weight": node.weight as u64 });
        if node.address.is_some() || address.is_none() {
            host["metadata"] =
                json!({ "filter_metadata": { "envoy.lb": { "hash_key": node.name } } });
        }
        if node.is_down {
            host["health_status"] = json!("UNHEALTHY");
        }
        host
    };
    let groups = topology
        .nodes()
        .chunk_by(|a, b| (&a.zone, &a.role) == (&b.zone, &b.role));
    let groups = groups.map(|nodes| {
        json!({
            "locality": { "zone": nodes[0].zone.as_deref().unwrap_or_default() },
            "priority": u8::from(nodes[0].role == Role::Backup),
            "lb_endpoints": nodes.iter().map(host).collect::<Value>(),
        })
    });
    let assignment =
        json!({ "cluster_name": pool(topology), "endpoints": groups.collect::<Value>() });
    let cluster = json!({ "name": pool(topology), "lb_policy": policy, config: { field: size }, "load_assignment": assignment });
    Some(format!(
        "{:#}\n",
        json!({ "static_resources": { "clusters": [cluster] } })
    ))
}

fn twemproxy(topology: &Topology) -> String {
    let mut text = format!("{}:\n", pool(topology));
    for (name, value) in ["distribution", "hash", "hash_tag"]
        .iter()
        .zip(settings(topology))
    {
        text += &format!("  {name}: {:?}\n", value.trim_start_matches("hash tag "));
    }
    text += &format!(
        "  auto_eject_hosts: {}\n  servers:\n",
        topology.failover() == Failover::Rehash
    );
    text + &lines(topology, |node| match &node.address {
        Some(address) => format!("    - {address}:{} {}", node.weight, node.name),
        None => format!("    - {}:{}", node.name, node.weight),
    })
}

fn redis(topology: &Topology) -> String {
    let (nodes, mut slots, mut first) = (topology.nodes(), BTreeMap::<_, String>::new(), 0);
    for run in topology.slots().unwrap_or_default().chunk_by(|a, b| a == b) {
        if let Some(master) = run[0] {
            let ranges = slots.entry(&nodes[usize::from(master)].name).or_default();
            *ranges += &format!(" {first}-{}", first + run.len() - 1);
        }
        first += run.len();
    }
    let id = |name: &str| {
        nodes
            .iter()
            .find(|node| node.name == name)
            .and_then(|node| node.id.as_deref())
    };
    lines(topology, |node| {
        let (role, master) = match &node.role {
            Role::Replica { of } if node.no_failover => ("slave,nofailover", id(of)),
            Role::Replica { of } => ("slave", id(of)),
            _ => ("master", None),
        };
        let (id, master) = (
            node.id.as_deref().unwrap_or_default(),
            master.unwrap_or("-"),
        );
        let (failed, slots) = (
            flag(node.has_failed, ",fail"),
            slots.get(&node.name).map_or("", String::as_str),
        );
        format!(
            "{id} {}@0 {role}{failed} {master} 0 0 0 connected{slots}",
            node.name
        )
    })
}

fn cassandra(topology: &Topology) -> String {
    let mut text = String::new();
    for nodes in topology
        .nodes()
        .chunk_by(|a, b| a.datacenter == b.datacenter)
    {
        let datacenter = nodes[0].datacenter.as_deref().unwrap_or_default();
        text += &format!(
            "Datacenter: {datacenter}\n==========\nAddress Rack Status State Load Owns Token\n"
        );
        for node in nodes {
            let (rack, status) = (
                node.zone.as_deref().unwrap_or_default(),
                if node.has_failed { "Down" } else { "Up" },
            );
            for token in &node.tokens {
                text += &format!("{} {rack} {status} Normal ? ? {token}\n", node.name);
            }
        }
    }
    text
}

fn kafka(topology: &Topology) -> String {
    let (topic, count) = (pool(topology), topology.nodes().len());
    let (mut partitions, mut min_in_sync) = (String::new(), 1);
    for node in topology.nodes() {
        if let Some(brokers) = &node.brokers {
            let leader = brokers.in_sync.first().map_or("none", String::as_str);
            let (replicas, in_sync) = (brokers.replicas.join(","), brokers.in_sync.join(","));
            partitions += &format!(
                "Topic: {topic} Partition: {} Leader: {leader} Replicas: {replicas} Isr: {in_sync}\n",
                node.name
            );
            min_in_sync = min_in_sync.max(brokers.min_in_sync);
        }
    }
    format!(
        "Topic: {topic} PartitionCount: {count} Configs: min.insync.replicas={min_in_sync}\n{partitions}"
    )
}

fn graphite(topology: &Topology) -> Vec<String> {
    let names: Vec<_> = topology
        .nodes()
        .iter()
        .map(|node| node.name.as_str())
        .collect();
    let (name, replicas) = (pool(topology), topology.replicas());
    let configs = |hash| {
        let carbon = |is_diverse| {
            format!(
                "[relay]\nRELAY_METHOD = consistent-hashing\nROUTER_HASH_TYPE = {hash}\nREPLICATION_FACTOR = {replicas}\n\
                 DIVERSE_REPLICAS = {is_diverse}\nDESTINATIONS = {}\n",
                names.join(", ")
            )
        };
        [
            carbon(true),
            carbon(false),
            format!(
                "cluster {name} {hash} replication {replicas}\n  {}\n  ;\n",
                names.join("\n  ")
            ),
        ]
    };
    ["carbon_ch", "fnv1a_ch"]
        .into_iter()
        .flat_map(configs)
        .collect()
}

fn node_list(topology: &Topology) -> String {
    let describe = |node: &Node| {
        let state = [
            (node.is_down, "down"),
            (node.role == Role::Backup, "backup"),
        ]
        .into_iter()
        .find(|state| state.0);
        let mut fields = json!({ "name": node.name, "weight": node.weight });
        let optional = [
            ("address", node.address.as_deref()),
            ("zone", node.zone.as_deref()),
            ("datacenter", node.datacenter.as_deref()),
            ("id", node.id.as_deref()),
            ("state", state.map(|state| state.1)),
        ];
        for (name, value) in optional {
            if let Some(value) = value {
                fields[name] = json!(value);
            }
        }
        fields
    };
    let mut list = json!({ "algorithm": topology.name(), "replicas": topology.replicas(), "nodes": topology.nodes().iter().map(describe).collect::<Value>() });
    if let Some(ring) = topology.ring() {
        list["virtual_nodes"] = json!(ring.virtual_nodes());
    }
    format!("{list:#}\n")
}
