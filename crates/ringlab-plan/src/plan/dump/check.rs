//! Checks a topic's settings against the partitions in a dump, and finds the client that wrote it.

use super::Dump;
use crate::placement::Topology;
use crate::placement::system::kafka::Partitioner;
use crate::placement::topology::Kafka;
use crate::plan::format::{count, plural, verb};

/// The key types to try besides the given one. Others do not print like text or whole numbers.
const KEY_TYPES: [&str; 4] = ["text", "int", "bigint", "blob"];
/// The number of partition counts to try, from the lowest that the dump allows.
const COUNTS: usize = 256;
/// A writer is named as certain if chance would explain the keys less often than this.
const CHANCE_MAX: f64 = 0.001;

/// How the partitions in a dump compare with those that the planner computes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct PartitionCheck {
    /// The result in words.
    pub summary: String,
    /// The number of keys that were checked. A key in two partitions counts twice.
    pub checked: u64,
    /// The number of those that are where the planner puts them.
    pub matching: u64,
    /// The partitioner that explains the keys which are elsewhere, if one surely does.
    pub writer: Option<String>,
}

type Found<'a> = (&'a [u8], usize);

/// Settings with which a producer could have written records.
#[derive(Clone)]
struct Writer {
    kafka: Kafka,
    partitions: usize,
}

impl Dump {
    /// Returns `None` unless the dump has partitions and the topology is a topic that producers write.
    pub(crate) fn check(&self, topology: &Topology) -> Option<PartitionCheck> {
        let given = Writer {
            kafka: topology
                .kafka_settings()
                .filter(|kafka| !kafka.is_internal())?,
            partitions: topology.nodes().len(),
        };
        let all = self.sample.iter();
        let all: Vec<Found<'_>> = all
            .map(|(_, found, key)| (&key[..], *found as usize))
            .collect();
        let strays: Vec<_> = all
            .iter()
            .copied()
            .filter(|found| !given.explains(found))
            .collect();
        let (checked, wrong) = (all.len() as u64, strays.len() as u64);
        let name = given.kafka.partitioner.short_name();
        let keys = plural(checked, self.cutoff.map_or("key", |_| "sampled key"));
        let (summary, writer) = if wrong == 0 {
            let summary = format!(
                "The dump agrees: its {keys} {} where the {name} partitioner puts {}.",
                verb(checked, "is", "are"),
                verb(checked, "it", "them")
            );
            (summary, None)
        } else {
            let (explanation, writer) = given.explain(&all, &strays);
            let summary = format!(
                "Warning: {} of the dump's {keys} {} in another partition than the {name} \
                 partitioner gives. {explanation}",
                count(wrong),
                verb(wrong, "is", "are"),
            );
            (summary, writer)
        };
        (checked > 0).then(|| PartitionCheck {
            summary,
            checked,
            matching: checked - wrong,
            writer: writer.map(|writer| writer.kafka.partitioner.name.to_owned()),
        })
    }
}

impl Writer {
    fn explains(&self, &(key, partition): &Found<'_>) -> bool {
        self.kafka.partition(key, self.partitions) == Some(partition)
    }

    /// Says what else wrote the `strays`, and returns it if that is certain.
    fn explain(&self, all: &[Found<'_>], strays: &[Found<'_>]) -> (String, Option<Self>) {
        if let Some((writer, is_certain)) = self.search(all) {
            if !is_certain {
                return (
                    "There are too few keys to tell what wrote them.".to_owned(),
                    None,
                );
            }
            let (what, changes) = writer.contrast(self);
            let explanation = format!("All were written by {what}; {changes}.");
            return (explanation, Some(writer));
        }
        if let Some((writer, true)) = self.search(strays) {
            let (what, _) = writer.contrast(self);
            let explanation =
                format!("Those were written by {what}, so producers disagree or have changed.");
            return (explanation, Some(writer));
        }
        let advice = "No other setting explains them: either a producer chooses its own partitions, \
                      or these are values, dumped without print.key=true.";
        (advice.to_owned(), None)
    }

    /// Returns the most similar writer that explains all of `found`, and whether that is certain.
    fn search(&self, found: &[Found<'_>]) -> Option<(Self, bool)> {
        let highest = found.iter().map(|&(_, partition)| partition).max()?;
        let key_types = KEY_TYPES.map(|name| name.parse().ok());
        let key_types = || [&self.kafka.key_type].into_iter().chain(&key_types);
        let counts = (highest.saturating_add(1).max(2)..=usize::MAX).take(COUNTS);
        let writers = [self.partitions]
            .into_iter()
            .chain(counts)
            .flat_map(|partitions| {
                key_types().flat_map(move |key_type| {
                    Partitioner::PRODUCERS.map(|partitioner| Self {
                        kafka: Kafka {
                            partitioner,
                            key_type: key_type.clone(),
                            is_assumed: false,
                        },
                        partitions,
                    })
                })
            });
        let (tried, writer) = (1_u32..)
            .zip(writers)
            .find(|(_, writer)| found.iter().all(|found| writer.explains(found)))?;
        let chance = f64::from(tried) / libm::pow(writer.partitions as f64, found.len() as f64);
        Some((writer, chance < CHANCE_MAX))
    }

    /// Describes this writer by its differences from `given`, and says how to plan with it.
    fn contrast(&self, given: &Self) -> (String, String) {
        let name = self.kafka.partitioner.short_name();
        let (mut what, mut changes) = (format!("the {name} partitioner"), Vec::new());
        if self.kafka.partitioner != given.kafka.partitioner {
            changes.push(format!("the partitioner to {name}"));
        }
        if let Some(key_type) = &self.kafka.key_type
            && self.kafka.serializer() != given.kafka.serializer()
        {
            what += &format!(" with {}", self.kafka.serializer());
            changes.push(format!("the key type to {key_type}"));
        }
        if self.partitions != given.partitions {
            what += &format!(" on {} partitions", self.partitions);
            changes.push(format!("the partition count to {}", self.partitions));
        }
        (
            what,
            format!("to plan for them, set {}", changes.join(" and ")),
        )
    }
}
