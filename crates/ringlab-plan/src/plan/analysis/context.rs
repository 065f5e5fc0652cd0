//! What every analysis knows about its input, and the caveats that follow from it.

use ringlab_core::keyspace::Load;

use super::{Caveats, Collectors, HotKey, KeySummary, Row};
use crate::placement::Topology;
use crate::plan::headline::Headline;
use crate::plan::options::no_effect;
use crate::plan::{Dump, Location, Measure, Options, PlanError, format};

/// Everything that a task knows once the input has ended.
pub(crate) struct Context {
    pub(crate) topology: Topology,
    pub(crate) options: Options,
    /// The measure that the caller asked for, which `options` may have replaced.
    pub(super) chosen_measure: Option<Measure>,
    pub(super) has_unsized_rows: bool,
    pub(crate) input: KeySummary,
    /// Heaviest first: by bytes if that is the measure, and otherwise by requests.
    pub(crate) hot_keys: Vec<HotKey>,
    /// All keys, or a sample whose loads are scaled up to stand for them, in random order.
    pub(crate) sample: Vec<Row>,
    pub(crate) caveats: Caveats,
}

impl Context {
    /// Takes today's loads from the partitions in `dump`, if it has them.
    pub(super) fn use_partitions(&mut self, dump: &Dump) {
        self.caveats.use_partitions(dump, self.input.total);
        if self.caveats.recorded().is_some() {
            (self.input.is_recorded, self.input.unhashed) = (true, Load::default());
            if self.input.total.keys == 0 && self.options.measure() == Measure::Keys {
                self.options.by = Some(Measure::Requests);
            }
        }
    }

    pub(super) fn complete(&mut self, Collectors { heavy, sampler, .. }: Collectors) {
        let heavy = heavy.finish(self.input.total);
        let describe = |row: &Row| {
            let Location { key, owners, .. } = Location::new(&self.topology, &row.key);
            let computed = owners.into_iter().next();
            HotKey {
                key,
                owner: match self.caveats.recorded() {
                    Some(recorded) => recorded.owner(&row.key, computed),
                    None => computed,
                },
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
        if self.input.rows == 0 && self.input.total.requests == 0 {
            Err(PlanError::NoKeys)
        } else if self.input.unhashed == self.input.total {
            Err(not_hashed(&self.caveats.warnings().join(" ")))
        } else {
            Ok(())
        }
    }

    /// Returns the error for a question about keys, when a dump has only records without one.
    pub(crate) fn no_hashed_keys(&self) -> PlanError {
        let keyless = "No record of the dump has a key to hash, so no partitioner applies.";
        not_hashed(
            self.caveats
                .about_binary_keys()
                .as_deref()
                .unwrap_or(keyless),
        )
    }

    /// Returns the summary: whatever could invalidate `answer`, and then that. What does not fit
    /// goes to `notes`.
    pub(crate) fn summarize(&self, answer: Headline, notes: &mut Vec<String>) -> String {
        self.caveats.around(answer).finish(notes)
    }

    /// Returns the caveats of the input and of `topologies`.
    pub(crate) fn notes(&self, topologies: &[&Topology]) -> Vec<String> {
        let KeySummary {
            rows,
            total,
            unchecked_rows,
            sampled_keys,
            is_hash_space,
            ..
        } = self.input;
        let mut notes = Vec::new();
        if is_hash_space {
            let basis = match self.topology.slots() {
                Some(_) => "in which every slot counts the same".to_owned(),
                None => format!("estimated from {} random keys", format::count(rows)),
            };
            notes.push(format!(
                "No keys were given, so these are shares of the hash space, {basis}."
            ));
        }
        notes.extend(self.unused_options());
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

    /// Names the options that were set, but do not apply to this input.
    fn unused_options(&self) -> Vec<String> {
        let Self { input, options, .. } = self;
        let has_no_keys = input.is_hash_space || input.rows == 0 && input.total.requests == 0;
        let is_set = [
            (
                "by",
                self.chosen_measure.is_some_and(|by| by != Measure::Keys),
            ),
            ("hot-keys", options.hot_keys != Options::default().hot_keys),
            ("default-bytes", options.default_bytes.is_some()),
        ];
        let unused = is_set
            .into_iter()
            .filter(|&(_, is_set)| is_set && has_no_keys);
        let mut notes: Vec<_> = unused
            .map(|(name, _)| no_effect(name, "no keys were given"))
            .collect();
        if options.default_bytes.is_some()
            && !has_no_keys
            && input.rows > 0
            && !self.has_unsized_rows
        {
            notes.push(no_effect("default-bytes", "every key has a size"));
        }
        notes
    }
}

fn not_hashed(sentences: &str) -> PlanError {
    PlanError::NotHashed(sentences.trim_end_matches('.').to_owned())
}
