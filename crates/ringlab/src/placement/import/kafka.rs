//! Parser for the output of `kafka-topics --describe`. Each topic is a pool.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;

use super::config::{Balancing, Config, NamedConfig, Settings};
use super::text::check_not_elided;
use super::words::{Word, whole_lines};
use super::{ImportError, Position};
use crate::placement::topology::{Brokers, Node};

/// The most brokers in one list.
const REPLICAS_MAX: usize = 1_000;

struct Topic<'a> {
    name: Word<'a>,
    /// The declared number of partitions, unless the heading is missing.
    count: Option<usize>,
    /// The value of `Configs:`, which lists the settings that are not at their defaults.
    settings: Option<Word<'a>>,
    partitions: BTreeMap<usize, Brokers>,
}

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    let mut topics = BTreeMap::new();
    for line in whole_lines(text) {
        check_not_elided(line)?;
        let Some(name) = field(line, "Topic:") else {
            continue;
        };
        let topic = topics.entry(name.text).or_insert(Topic {
            name,
            count: None,
            settings: None,
            partitions: BTreeMap::new(),
        });
        if let Some(count) = field(line, "PartitionCount:") {
            topic.count = Some(count.number("a number of partitions")?);
            topic.settings = field(line, "Configs:");
        } else {
            let (number, brokers) = partition(line)?;
            topic.partitions.insert(number, brokers);
        }
    }
    if topics.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has no topic: run `kafka-topics --describe`",
        ));
    }
    let named =
        |topic: Topic<'_>| NamedConfig::new(topic.name, Balancing::Consistent, topic.config());
    Ok(topics.into_values().map(named).collect())
}

/// Returns the possibly empty word after `label`, which old releases print without a space.
fn field<'a>(line: Word<'a>, label: &str) -> Option<Word<'a>> {
    let (before, rest) = line.text.split_once(label)?;
    // After an empty list comes the next label, which a tab precedes unless the text was pasted.
    let is_label = |word: &&str| word.ends_with(':') || *word == "Adding";
    let value = rest
        .split_whitespace()
        .next()
        .filter(|word| !is_label(word));
    Some(
        line.slice_from(before.len())
            .with_text(value.unwrap_or_default()),
    )
}

fn partition(line: Word<'_>) -> Result<(usize, Brokers), ImportError> {
    let required = |label| {
        let missing = || {
            line.error(format!(
                "expected {label:?} on this line: provide all of it"
            ))
        };
        field(line, label).ok_or_else(missing)
    };
    let ids = |list: Word<'_>| {
        let ids = list.text.split(',').filter(|_| !list.text.is_empty());
        let ids = ids
            .map(|id| list.with_text(id).number("a broker id"))
            .collect::<Result<Vec<u32>, _>>()?;
        if ids.len() > REPLICAS_MAX || BTreeSet::from_iter(&ids).len() < ids.len() {
            return Err(list.error(format!("expected up to {REPLICAS_MAX} different brokers")));
        }
        Ok(ids.iter().map(u32::to_string).collect::<Vec<_>>())
    };
    let number = required("Partition:")?.number("a partition number")?;
    let (leader, replicas) = (required("Leader:")?, ids(required("Replicas:")?)?);
    let mut followers = ids(required("Isr:")?)?;
    // A partition without a leader still lists its last in-sync replica, which is down.
    let mut in_sync = Vec::new();
    if !matches!(leader.text, "none" | "-1") {
        in_sync.push(leader.number::<u32>("a broker id")?.to_string());
        followers.retain(|id| *id != in_sync[0]);
        // Kafka elects the first in-sync replica in the order of assignment.
        followers.sort_by_cached_key(|id| replicas.iter().position(|replica| replica == id));
        in_sync.extend(followers);
    }
    let brokers = Brokers {
        replicas,
        in_sync,
        min_in_sync: 1,
    };
    Ok((number, brokers))
}

impl Topic<'_> {
    fn setting(&self, name: &str) -> Option<Word<'_>> {
        let settings = self.settings?;
        let mut pairs = settings.text.split(',');
        let value = pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))?;
        Some(settings.with_text(value))
    }

    fn config(self) -> Result<Config, ImportError> {
        let Some(count) = self.count else {
            return Err(self.name.error(
                "the line with this topic's PartitionCount is missing: provide all of the output",
            ));
        };
        if !self.partitions.keys().copied().eq(0..count) {
            return Err(self.name.error(format!(
                "this topic has {count} partitions, but the text lists {}: provide all of it",
                self.partitions.len()
            )));
        }
        let min_in_sync = self.setting("min.insync.replicas").map_or(Ok(1), |count| {
            count.number("a number of replicas").map(NonZeroUsize::get)
        })?;
        let unclean = self
            .setting("unclean.leader.election.enable")
            .filter(|flag| flag.text == "true")
            .map(|flag| {
                flag.warning(
                    "with unclean.leader.election.enable, a partition that has no in-sync replica \
                     comes back on a stale one and loses records",
                )
            });
        let node = |(number, brokers): (usize, Brokers)| Node {
            brokers: Some(Box::new(Brokers {
                // Kafka lowers the minimum to the replication factor.
                min_in_sync: min_in_sync.min(brokers.replicas.len()).max(1),
                ..brokers
            })),
            ..Node::new(number.to_string())
        };
        Ok(Config {
            settings: Settings::Kafka,
            hashed: None,
            nodes: self.partitions.into_iter().map(node).collect(),
            warnings: Vec::from_iter(unclean),
        })
    }
}
