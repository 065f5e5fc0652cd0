//! Parsers for descriptions of a Kafka cluster, and what they share. Each topic is a pool.

mod describe;
mod kcat;

use std::collections::{BTreeMap, BTreeSet};

use super::config::{Balancing, Config, NamedConfig, Settings};
use super::text::check_not_elided;
use super::words::{Word, whole_lines};
use super::yaml::Yaml;
use super::{ImportError, Imported, Position};
use crate::placement::system::kafka::Partitioner;
use crate::placement::topology::{Brokers, Kafka, KafkaCluster, Node};

/// The most brokers in one list.
const REPLICAS_MAX: usize = 1_000;
/// The topics that brokers write themselves.
const INTERNAL_TOPICS: [&str; 3] = [
    "__consumer_offsets",
    "__transaction_state",
    "__share_group_state",
];

#[derive(Default)]
struct Description {
    /// The brokers that are listed apart from the partitions.
    brokers: BTreeSet<u32>,
    addresses: BTreeMap<u32, String>,
    topics: BTreeMap<String, Topic>,
}

struct Topic {
    position: Position,
    /// The declared number of partitions, unless the heading is missing.
    count: Option<usize>,
    min_in_sync: usize,
    partitions: BTreeMap<usize, Brokers>,
    warnings: Vec<String>,
}

pub(super) fn read(text: &str) -> Result<Imported, ImportError> {
    whole_lines(text).try_for_each(check_not_elided)?;
    let mut cluster = Description::default();
    if kcat::matches(text) {
        if text.trim_start().starts_with('{') {
            kcat::read_json(
                &Yaml::parse(text, "the output of kcat -L -J")?,
                &mut cluster,
            )?;
        } else {
            kcat::read(text, &mut cluster)?;
        }
        let warning = "kcat does not show min.insync.replicas, so 1 is assumed; \
                       `kafka-topics --describe` shows it";
        for topic in cluster.topics.values_mut() {
            topic.warnings.push(warning.to_owned());
        }
    } else {
        describe::read(text, &mut cluster)?;
    }
    let Description {
        mut brokers,
        addresses,
        topics,
    } = cluster;
    if topics.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has no topic: run `kafka-topics --describe` or `kcat -L`",
        ));
    }
    for partition in topics.values().flat_map(|topic| topic.partitions.values()) {
        let ids = partition.replicas.iter().chain(&partition.in_sync);
        brokers.extend(ids.flat_map(|id| id.parse::<u32>()));
    }
    let pools = topics.into_iter().map(|(name, topic)| topic.pool(&name));
    let cluster = KafkaCluster {
        brokers,
        addresses,
        ..KafkaCluster::default()
    };
    Ok(Imported::Kafka(pools.collect(), cluster))
}

impl Description {
    fn add_broker(&mut self, id: Word<'_>, address: Option<&str>) -> Result<(), ImportError> {
        let id = id.number("a broker id")?;
        self.brokers.insert(id);
        self.addresses
            .extend(address.map(|address| (id, address.to_owned())));
        Ok(())
    }

    /// Returns the topic with this name, which is added if it is new.
    fn topic(&mut self, Word { text, line, column }: Word<'_>) -> &mut Topic {
        self.topics.entry(text.to_owned()).or_insert(Topic {
            position: Position { line, column },
            count: None,
            min_in_sync: 1,
            partitions: BTreeMap::new(),
            warnings: Vec::new(),
        })
    }
}

/// Parses a possibly empty list of broker ids.
fn ids(list: Word<'_>) -> Result<Vec<u32>, ImportError> {
    let ids = list.text.split(',').filter(|_| !list.text.is_empty());
    ids.map(|id| list.with_text(id).number("a broker id"))
        .collect()
}

fn brokers(
    leader: Word<'_>,
    replicas: Vec<u32>,
    in_sync: Vec<u32>,
) -> Result<Brokers, ImportError> {
    let names = |ids: Vec<u32>| {
        if ids.len() > REPLICAS_MAX || BTreeSet::from_iter(&ids).len() < ids.len() {
            let message = format!("expected up to {REPLICAS_MAX} different brokers in each list");
            return Err(leader.error(message));
        }
        Ok(ids.iter().map(u32::to_string).collect::<Vec<_>>())
    };
    let mut brokers = Brokers {
        replicas: names(replicas)?,
        in_sync: names(in_sync)?,
        eligible: Vec::new(),
        min_in_sync: 1,
        configured_min_in_sync: 1,
        adding: Vec::new(),
        removing: Vec::new(),
    };
    if matches!(leader.text, "none" | "-1") {
        // A partition without a leader still lists its last in-sync replica, which is down.
        brokers.eligible = std::mem::take(&mut brokers.in_sync);
    } else {
        let leader = leader.number::<u32>("a broker id")?.to_string();
        brokers.in_sync.retain(|id| *id != leader);
        brokers.in_sync.insert(0, leader);
        brokers.sort_followers();
    }
    Ok(brokers)
}

impl Topic {
    fn pool(self, text: &str) -> NamedConfig {
        let Position { line, column } = self.position;
        let name = Word { text, line, column };
        // Any other topic is preferred to an internal one.
        let (balancing, partitioner) = if INTERNAL_TOPICS.contains(&text) {
            (Balancing::Internal, Partitioner::COORDINATOR)
        } else {
            (Balancing::Hashed, Partitioner::JAVA)
        };
        NamedConfig::new(name, balancing, self.config(name, partitioner))
    }

    fn config(self, name: Word<'_>, partitioner: Partitioner) -> Result<Config, ImportError> {
        let Some(count) = self.count else {
            return Err(name.error(
                "the line with this topic's PartitionCount is missing: provide all of the output",
            ));
        };
        if !self.partitions.keys().copied().eq(0..count) {
            return Err(name.error(format!(
                "this topic has {count} partitions, but the text lists {}: provide all of it",
                self.partitions.len()
            )));
        }
        let node = |(number, brokers): (usize, Brokers)| Node {
            brokers: Some(Box::new(Brokers {
                // Since 3.7, Kafka lowers the minimum to the replication factor.
                min_in_sync: self.min_in_sync.min(brokers.replicas.len()).max(1),
                configured_min_in_sync: self.min_in_sync,
                ..brokers
            })),
            ..Node::new(number.to_string())
        };
        Ok(Config {
            settings: Settings::Kafka(Kafka {
                partitioner,
                key_type: None,
                is_assumed: false,
            }),
            hashed: None,
            nodes: self.partitions.into_iter().map(node).collect(),
            warnings: self.warnings,
        })
    }
}
