//! Today's load on each partition, as a dump records it.

use ringlab_core::internal::ring::spread;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::token;

use super::Dump;
use crate::plan::NodeLoad;
use crate::plan::format::{count, plural};

/// The loads of a topic's partitions, which replace the computed ones.
#[derive(Debug)]
pub(crate) struct Recorded {
    /// Requests are exact. Keys are too, unless the dump has more than its sample holds.
    pub(crate) loads: Vec<Load>,
    without_key: Vec<u64>,
    /// The dump, unless its keys are where the planner puts them.
    disagreement: Option<Dump>,
}

impl Recorded {
    /// `total` is the load of the whole input. Returns `Ok(None)` if the dump has no partitions, and
    /// a warning if they cannot stand for the topic's.
    pub(crate) fn new(
        dump: &Dump,
        partitions: usize,
        total: Load,
        agrees: bool,
    ) -> Result<Option<Self>, String> {
        let Some((&highest, _)) = dump.partitions.last_key_value() else {
            return Ok(None);
        };
        let all = dump.partitions.values();
        let records = all.clone().fold(0_u64, |sum, totals| {
            sum.saturating_add(totals.with_key)
                .saturating_add(totals.without_key)
        });
        if highest as usize >= partitions {
            return Err(format!(
                "The dump has partitions beyond the topic's {partitions}, so the loads are computed \
                 from its keys."
            ));
        } else if records != total.requests {
            return Err(format!(
                "Only {} of {} have a partition, so the loads are computed from their keys.",
                count(records),
                plural(total.requests, "record")
            ));
        }
        let has_sizes =
            all.fold(0_u64, |sum, totals| sum.saturating_add(totals.bytes)) == total.bytes;
        let keys = dump.keys_by_partition(partitions, total.keys);
        let all_keys: u64 = keys.iter().sum();
        let totals = |number: usize| {
            dump.partitions
                .get(&(number as u32))
                .copied()
                .unwrap_or_default()
        };
        let load = |(number, keys): (usize, u64)| Load {
            keys,
            requests: totals(number).with_key + totals(number).without_key,
            bytes: if has_sizes {
                totals(number).bytes
            } else {
                scale(total.bytes, keys, all_keys)
            },
        };
        Ok(Some(Self {
            loads: keys.into_iter().enumerate().map(load).collect(),
            without_key: (0..partitions)
                .map(|number| totals(number).without_key)
                .collect(),
            disagreement: (!agrees).then(|| dump.clone()),
        }))
    }

    /// Returns whether the keys are where the planner puts them.
    pub(crate) const fn agrees(&self) -> bool {
        self.disagreement.is_none()
    }

    /// Returns a partition's load. Where the dump agrees, the `computed` keys are the better count.
    pub(crate) fn load(&self, partition: usize, computed: Load) -> Load {
        let recorded = self.loads[partition];
        Load {
            requests: recorded.requests,
            ..if self.agrees() { computed } else { recorded }
        }
    }

    /// Returns the partition of `key`, which is unknown if the dump disagrees and did not sample it.
    pub(crate) fn owner(&self, key: &[u8], computed: Option<String>) -> Option<String> {
        let Some(dump) = self.disagreement.as_ref().filter(|_| !key.is_empty()) else {
            return computed;
        };
        let hash = spread(token(key).0);
        let found = dump.sample.range((hash, 0, Vec::new())..);
        let found = found.take_while(|(other, ..)| *other == hash);
        let partitions: Vec<_> = found
            .map(|(_, partition, _)| partition.to_string())
            .collect();
        (!partitions.is_empty()).then(|| partitions.join(", "))
    }

    /// Corrects the loads of `nodes`, which start with the topic's partitions. If the change
    /// `moves_keys`, their loads after it stay as computed, and records without one stay in place.
    pub(crate) fn correct(&self, nodes: &mut [NodeLoad], moves_keys: bool) {
        for node in nodes {
            let number = node.name.parse::<usize>().ok();
            let Some(number) = number.filter(|&number| number < self.loads.len()) else {
                continue;
            };
            node.before = self.load(number, node.before);
            match (node.weight_after > 0.0, moves_keys) {
                (true, true) => node.after.requests += self.without_key[number],
                (true, false) => node.after = node.before,
                (false, _) => {}
            }
        }
    }
}

impl Dump {
    /// Counts each partition's keys in the sample, scaled up if that lacks some of the `keys`.
    fn keys_by_partition(&self, partitions: usize, keys: u64) -> Vec<u64> {
        let (mut counts, mut distinct, mut previous) = (vec![0; partitions], 0, None);
        for &(hash, partition, _) in &self.sample {
            if let Some(count) = counts.get_mut(partition as usize) {
                *count += 1;
            }
            distinct += u64::from(previous.replace(hash) != Some(hash));
        }
        if self.cutoff.is_some() {
            counts
                .iter_mut()
                .for_each(|count| *count = scale(keys, *count, distinct));
        }
        counts
    }
}

/// Returns the share `part / whole` of `amount`.
fn scale(amount: u64, part: u64, whole: u64) -> u64 {
    (u128::from(amount) * u128::from(part) / u128::from(whole.max(1))) as u64
}
