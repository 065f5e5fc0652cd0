//! The output of `kafka-topics --describe`.

use std::num::NonZeroUsize;

use super::super::words::{Word, whole_lines};
use super::{Description, ImportError, Topic, brokers, ids};
use crate::placement::topology::Brokers;

pub(super) fn read(text: &str, cluster: &mut Description) -> Result<(), ImportError> {
    for line in whole_lines(text) {
        let Some(name) = field(line, "Topic:") else {
            continue;
        };
        let topic = cluster.topic(name);
        if let Some(count) = field(line, "PartitionCount:") {
            topic.count = Some(count.number("a number of partitions")?);
            if let Some(mark) = field(line, "MarkedForDeletion:").filter(|mark| mark.text == "true")
            {
                let warning = format!("topic {} is being deleted, but still counts", name.text);
                topic.warnings.push(mark.warning(&warning));
            }
            configure(topic, field(line, "Configs:").unwrap_or(line.with_text("")))?;
        } else {
            let (number, brokers) = partition(line)?;
            topic.partitions.insert(number, brokers);
        }
    }
    Ok(())
}

/// Reads the value of `Configs:`, which lists the settings that are not at their defaults.
fn configure(topic: &mut Topic, settings: Word<'_>) -> Result<(), ImportError> {
    for (name, value) in settings
        .text
        .split(',')
        .filter_map(|pair| pair.split_once('='))
    {
        if name == "min.insync.replicas" {
            let count: NonZeroUsize = settings.with_text(value).number("a number of replicas")?;
            topic.min_in_sync = count.get();
        } else if (name, value) == ("unclean.leader.election.enable", "true") {
            topic.warnings.push(settings.warning(
                "with unclean.leader.election.enable, a partition that has no in-sync replica \
                 comes back on a stale one and loses records",
            ));
        }
    }
    Ok(())
}

/// Returns the possibly empty word after `label`, which old releases print without a space.
fn field<'a>(line: Word<'a>, label: &str) -> Option<Word<'a>> {
    let (before, rest) = line.text.split_once(label)?;
    // After an empty list comes the next label, which a tab precedes unless the text was pasted.
    let is_label = |word: &&str| word.ends_with(':') || matches!(*word, "Adding" | "Removing");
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
    let number = required("Partition:")?.number("a partition number")?;
    let (leader, replicas) = (required("Leader:")?, ids(required("Replicas:")?)?);
    let mut brokers = brokers(leader, replicas, ids(required("Isr:")?)?)?;
    if let Some(eligible) = field(line, "Elr:").filter(|list| list.text != "N/A")
        && brokers.leader().is_none()
    {
        brokers
            .eligible
            .extend(ids(eligible)?.iter().map(u32::to_string));
    }
    // The reassignment is fetched apart from the replicas, and may have ended in between.
    let changing = |label| -> Result<Vec<_>, ImportError> {
        let listed = field(line, label).map(ids).transpose()?.unwrap_or_default();
        let replicas = brokers.replicas.iter();
        let is_listed = |id: &&String| id.parse().is_ok_and(|id| listed.contains(&id));
        Ok(replicas.filter(is_listed).cloned().collect())
    };
    (brokers.adding, brokers.removing) = (
        changing("Adding Replicas:")?,
        changing("Removing Replicas:")?,
    );
    Ok((number, brokers))
}
