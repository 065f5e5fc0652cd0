//! Parser for the output of `kafka-topics --describe`. Each topic is a pool.

use std::collections::BTreeMap;

use super::config::{Balancing, Config, NamedConfig, Settings};
use super::text::check_not_elided;
use super::words::{Word, whole_lines};
use super::{ImportError, Position};
use crate::placement::topology::Node;

struct Topic<'a> {
    name: Word<'a>,
    /// The declared number of partitions, unless the heading is missing.
    count: Option<usize>,
    partitions: BTreeMap<usize, Node>,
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
            partitions: BTreeMap::new(),
        });
        if let Some(count) = field(line, "PartitionCount:") {
            topic.count = Some(count.number("a number of partitions")?);
        } else {
            let (number, node) = partition(line)?;
            topic.partitions.insert(number, node);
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

/// Returns the word after `label`, which old releases print without a space.
fn field<'a>(line: Word<'a>, label: &str) -> Option<Word<'a>> {
    let (before, rest) = line.text.split_once(label)?;
    let value = rest.split_whitespace().next()?;
    Some(line.slice_from(before.len()).with_text(value))
}

fn partition(line: Word<'_>) -> Result<(usize, Node), ImportError> {
    let required = |label| {
        field(line, label).ok_or_else(|| line.error(format!("expected {label:?} on this line")))
    };
    let (number, leader, replicas) = (
        required("Partition:")?.number::<usize>("a partition number")?,
        required("Leader:")?.text,
        required("Replicas:")?.text,
    );
    let mut node = Node::new(number.to_string());
    if !matches!(leader, "none" | "-1") {
        let followers = replicas.split(',').filter(|&broker| broker != leader);
        node.brokers = [leader]
            .into_iter()
            .chain(followers)
            .map(str::to_owned)
            .collect();
    }
    Ok((number, node))
}

impl Topic<'_> {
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
        Ok(Config {
            settings: Settings::Kafka,
            hashed: None,
            nodes: self.partitions.into_values().collect(),
            warnings: Vec::new(),
        })
    }
}
