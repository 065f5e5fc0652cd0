//! What every analysis knows about its input, and the caveats that follow from it.

use super::{Caveats, Collectors, HASH_SPACE_KEYS, HotKey, Input, Row};
use crate::placement::Topology;
use crate::plan::{Location, Options, PlanError, format};

/// Everything that a task knows once the input has ended.
pub(crate) struct Context {
    pub(crate) topology: Topology,
    pub(crate) options: Options,
    pub(crate) input: Input,
    /// Heaviest first: by bytes if that is the measure, and otherwise by requests.
    pub(crate) hot_keys: Vec<HotKey>,
    /// All keys, or a sample whose loads are scaled up to stand for them, in random order.
    pub(crate) sample: Vec<Row>,
    pub(crate) caveats: Caveats,
}

impl Context {
    pub(super) fn complete(&mut self, Collectors { heavy, sampler, .. }: Collectors) {
        let heavy = heavy.finish(self.input.total);
        let describe = |row: &Row| {
            let Location { key, owners, .. } = Location::new(&self.topology, &row.key);
            HotKey {
                key,
                owner: owners.into_iter().next(),
                load: row.load,
                is_exact: row.missed == 0,
            }
        };
        self.hot_keys = heavy
            .iter()
            .take(if self.input.is_hash_space {
                0
            } else {
                self.options.hot_keys
            })
            .map(describe)
            .collect();
        if let Some(sampler) = sampler {
            let is_complete = sampler.is_complete();
            self.sample = sampler.finish(heavy);
            self.input.sampled_keys = (!is_complete).then_some(self.sample.len() as u64);
        }
    }

    pub(crate) fn require_keys(&self) -> Result<(), PlanError> {
        if self.input.rows == 0 && self.input.keyless_records == 0 {
            Err(PlanError::NoKeys)
        } else if self.input.unhashed == self.input.total {
            Err(PlanError::NotHashed(
                self.headline(String::new())
                    .trim_end_matches('.')
                    .to_owned(),
            ))
        } else {
            Ok(())
        }
    }

    /// Puts whatever could invalidate `summary` in front of it.
    pub(crate) fn headline(&self, summary: String) -> String {
        self.caveats.around(summary)
    }

    /// Returns the caveats of the input and of `topologies`.
    pub(crate) fn notes(&self, topologies: &[&Topology]) -> Vec<String> {
        let Input {
            rows,
            total,
            unchecked_rows,
            sampled_keys,
            is_hash_space,
            ..
        } = self.input;
        let mut notes = Vec::new();
        if is_hash_space {
            notes.push(format!(
                "No keys were given, so these are shares of the hash space, estimated from {} \
                 random keys.",
                format::count(HASH_SPACE_KEYS)
            ));
        }
        for warning in topologies.iter().flat_map(|topology| topology.notes()) {
            if !notes.contains(&warning) {
                notes.push(warning);
            }
        }
        if !is_hash_space {
            notes.extend(self.caveats.notes());
        }
        if rows > total.keys && !is_hash_space {
            notes.push(format!(
                "{} repeated a key. Each key counts once, with its requests and bytes summed.",
                format::plural(rows - total.keys, "row")
            ));
        }
        if unchecked_rows > 0 {
            notes.push(format!(
                "Repeats are recognized for the first {} keys. After those, {} counted as new keys \
                 unchecked; if they contain repeats, key counts are too high.",
                format::count(self.options.tracked_keys as u64),
                format::plural(unchecked_rows, "row")
            ));
        }
        notes.extend(sampled_keys.map(|keys| {
            format!(
                "Loads are estimated from {} keys, including the hottest.",
                format::count(keys)
            )
        }));
        notes
    }
}
