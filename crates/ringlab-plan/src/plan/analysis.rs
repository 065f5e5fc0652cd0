//! Feeds keys to an analysis, then runs it in steps.

mod batch;
mod caveats;
mod context;
mod distinct;
mod heavy;
mod sample;
mod table;

use std::fmt;
use std::sync::Arc;

use ringlab_core::keyspace::{KEY_BYTES_MAX, KeyError, Keyspace, LOAD_MAX, Load};
use ringlab_core::ring::hash::token;

use self::batch::Batch;
pub(super) use self::caveats::{Caveats, GUESSES_MAX};
pub(super) use self::context::Context;
pub(super) use self::distinct::{Distinct, Seen};
use self::heavy::HeavyKeys;
use self::sample::Sampler;
pub(super) use self::table::Row;
use super::options::{invalid, require_topic};
use super::{Dump, Measure, Options, PartitionCheck, PlanError, Terms};
use crate::placement::redis_slot;
use crate::placement::topology::{Node, Topology};

/// The keys handled in one step, where the work can be divided.
pub(super) const STEP_KEYS: usize = 8_192;

/// The number of random keys that stand for the hash space.
const HASH_SPACE_KEYS: u64 = 200_000;
/// In Redis Cluster every slot gets this many of them, so that no proposal is fitted to chance.
const KEYS_PER_SLOT: u8 = 12;

/// An analysis that produces an `R`. [`push`](Self::push) the keys, then call
/// [`finish`](Self::finish), or [`step`](Self::step) to show progress and allow cancelling.
pub struct Analysis<R> {
    task: Box<dyn Task<R>>,
    context: Context,
    /// `None` once the input has ended.
    collectors: Option<Collectors>,
    /// A keyspace and its next row.
    source: Option<(Arc<Keyspace>, u32)>,
}

/// The result of one step.
#[derive(Clone, Debug, PartialEq)]
pub enum Step<R> {
    /// The share of the work that is done, from 0 to 1.
    Working(f64),
    /// The result.
    Done(R),
}

/// The keys that an analysis read.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct KeySummary {
    /// The number of rows, including repeats.
    pub rows: u64,
    /// The distinct keys, with their requests and bytes.
    pub total: Load,
    /// Rows counted as new keys unchecked, because [`Options::tracked_keys`] was reached.
    pub unchecked_rows: u64,
    /// The size of the sample, if some figures are estimated from one.
    pub sampled_keys: Option<u64>,
    /// What the system hashes.
    #[cfg_attr(feature = "serde", serde(default))]
    pub hashed: String,
    /// The keys that are not hashed, and so count for no node.
    #[cfg_attr(feature = "serde", serde(default))]
    pub unhashed: Load,
    /// Whether the keys are random ones that stand for the hash space, so that only shares matter.
    #[cfg_attr(feature = "serde", serde(default))]
    pub is_hash_space: bool,
    /// The system's nouns.
    #[cfg_attr(feature = "serde", serde(default))]
    pub terms: Terms,
    /// The Kafka records that have no key. They are requests in `total` and, unless `is_recorded`,
    /// in `unhashed`.
    #[cfg_attr(feature = "serde", serde(default))]
    pub keyless_records: u64,
    /// The Kafka records whose key is binary. They are counted like those without one.
    #[cfg_attr(feature = "serde", serde(default))]
    pub unread_records: u64,
    /// Whether today's loads are those of the partitions in a dump, instead of computed ones.
    #[cfg_attr(feature = "serde", serde(default))]
    pub is_recorded: bool,
    /// How the partitions in a dump of Kafka records compare with the computed ones.
    #[cfg_attr(feature = "serde", serde(default))]
    pub partition_check: Option<PartitionCheck>,
}

impl KeySummary {
    /// Returns whether losses are counted in Kafka records, because some have no key to count.
    pub(super) const fn counts_records(&self) -> bool {
        self.is_recorded && (self.keyless_records > 0 || self.unread_records > 0)
    }
}

/// A key with an above-average load.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct HotKey {
    /// The key, in printable form.
    pub key: String,
    /// The node that serves it today.
    pub owner: Option<String>,
    /// Its load.
    pub load: Load,
    /// If false, `load` is a lower bound: the key's first rows came before it stood out.
    pub is_exact: bool,
}

/// The part of an analysis that is specific to its kind.
pub(super) trait Task<R>: Send {
    /// Whether [`Context::sample`] must be filled.
    fn needs_sample(&self) -> bool;

    /// Returns the topology after the change, if the task places keys there too.
    fn target(&self) -> Option<&Topology> {
        None
    }

    /// Whether the answer relies on computed owners, as opposed to those that a dump records.
    fn computes_owners(&self, context: &Context) -> bool {
        !context.input.is_recorded
    }

    /// Counts a row. `load.keys` is 0 if the key came before.
    fn count(&mut self, topology: &Topology, key: &[u8], load: Load);

    fn step(&mut self, context: &Context) -> Result<Step<R>, PlanError>;
}

struct Collectors {
    batch: Batch,
    distinct: Distinct,
    heavy: HeavyKeys,
    sampler: Option<Sampler>,
}

impl<R> Analysis<R> {
    pub(super) fn new(
        topology: &Topology,
        options: &Options,
        task: impl Task<R> + 'static,
    ) -> Result<Self, PlanError> {
        options.check()?;
        require_topic(topology)?;
        check_serving(topology)?;
        Ok(Self {
            collectors: Some(Collectors {
                batch: Batch::default(),
                distinct: Distinct::new(options.tracked_keys),
                heavy: HeavyKeys::new(heat(options.measure())),
                sampler: task
                    .needs_sample()
                    .then(|| Sampler::new(options.sample_keys)),
            }),
            task: Box::new(task),
            context: Context {
                topology: topology.clone(),
                options: options.clone(),
                input: KeySummary {
                    hashed: topology.hashed().description,
                    terms: topology.profile().into(),
                    ..KeySummary::default()
                },
                chosen_measure: options.by,
                has_unsized_rows: false,
                caveats: Caveats::new(topology),
                hot_keys: Vec::new(),
                sample: Vec::new(),
            },
            source: None,
        })
    }

    /// Checks the keys against `topic`, for an analysis that runs on its brokers.
    pub(super) fn of_topic(mut self, topic: &Topology) -> Self {
        self.context.caveats = Caveats::new(topic);
        self
    }

    /// Measures load `by` this, unless the options choose a measure.
    pub(super) fn by_default(mut self, by: Measure) -> Self {
        self.context.options.by.get_or_insert(by);
        self
    }

    /// Reads `keyspace` during the first steps. Its loads count as given, except that if it has no
    /// size for a key, the key and its placeholder value stand in.
    #[must_use]
    pub fn with_keyspace(self, keyspace: Arc<Keyspace>) -> Self {
        Self {
            source: Some((keyspace, 0)),
            ..self
        }
    }

    /// Answers in shares of the hash space, by placing random keys instead of given ones.
    #[must_use]
    pub fn with_hash_space(mut self) -> Self {
        let Context { input, options, .. } = &mut self.context;
        input.is_hash_space = true;
        options.by = Some(Measure::Keys);
        let topology = self.key_source().clone();
        let mut room = topology
            .slots()
            .map(|slots| vec![KEYS_PER_SLOT; slots.len()]);
        let count = room.as_ref().map_or(HASH_SPACE_KEYS as usize, |room| {
            room.len() * usize::from(KEYS_PER_SLOT)
        });
        let fits = |key: &String| {
            room.as_mut().is_none_or(|room| {
                let room = &mut room[usize::from(redis_slot(key.as_bytes()))];
                std::mem::replace(room, room.saturating_sub(1)) > 0
            })
        };
        let keys = (0..u64::MAX).map(|number| topology.random_key(token(&number.to_le_bytes()).0));
        for key in keys.filter(fits).take(count) {
            self.push(key.as_bytes(), 1, Some(0))
                .expect("the keys are within every limit");
        }
        self
    }

    /// Returns the topology whose kind of key suits both sides of a change, or else today's.
    fn key_source(&self) -> &Topology {
        let today = &self.context.topology;
        let suits = |keys: &Topology, other: &Topology| {
            let key = keys.random_key(token(b"").0);
            other.unhashed(key.as_bytes()).is_none()
        };
        match self.task.target() {
            // Redis needs enough different keys to fill every slot.
            Some(target)
                if today.slots().is_none() && !suits(today, target) && suits(target, today) =>
            {
                target
            }
            _ => today,
        }
    }

    /// Adds a row. A repeated key counts once, and its requests and bytes are summed.
    ///
    /// # Errors
    ///
    /// Fails, without counting the row, if the key is empty or too long or a total would overflow.
    ///
    /// # Panics
    ///
    /// Panics if called after [`step`](Self::step).
    pub fn push(&mut self, key: &[u8], requests: u64, bytes: Option<u64>) -> Result<(), KeyError> {
        if key.is_empty() {
            return Err(KeyError::Empty);
        }
        self.add_row(key, requests, bytes)
    }

    /// Adds what a dump of Kafka records tells besides its keys. Call it at most once, after them.
    ///
    /// # Errors
    ///
    /// Fails if the total of requests would overflow.
    ///
    /// # Panics
    ///
    /// May panic if called after [`step`](Self::step).
    #[doc(hidden)]
    pub fn add_dump(&mut self, dump: &Dump) -> Result<(), KeyError> {
        self.count_batch();
        let Context { input, caveats, .. } = &mut self.context;
        let empty = caveats.add_dump(dump);
        let keyless = Load {
            requests: caveats.keyless.saturating_add(caveats.unread),
            ..Load::default()
        };
        if keyless.requests > LOAD_MAX - input.total.requests {
            return Err(KeyError::TooMuchLoad { limit: LOAD_MAX });
        }
        input.total += keyless;
        input.unhashed += keyless;
        (input.keyless_records, input.unread_records) = (caveats.keyless, caveats.unread);
        input.partition_check.clone_from(&caveats.partition_check);
        if empty > 0 {
            self.add_row(b"", empty, None)?;
            self.count_batch();
        }
        self.context.use_partitions(dump);
        Ok(())
    }

    fn add_row(&mut self, key: &[u8], requests: u64, bytes: Option<u64>) -> Result<(), KeyError> {
        let Collectors { batch, .. } = self
            .collectors
            .as_mut()
            .expect("keys come before the first step");
        let size = bytes.or(self.context.options.default_bytes).unwrap_or(0);
        let total = self.context.input.total + batch.load;
        if key.len() > KEY_BYTES_MAX {
            return Err(KeyError::TooLong {
                bytes: key.len() as u64,
            });
        } else if requests > LOAD_MAX - total.requests || size > LOAD_MAX - total.bytes {
            return Err(KeyError::TooMuchLoad { limit: LOAD_MAX });
        }
        let load = Load {
            keys: 1,
            requests,
            bytes: size,
        };
        batch.push(key, load, bytes.is_some());
        self.context.has_unsized_rows |= bytes.is_none();
        if batch.is_full() {
            self.count_batch();
        }
        Ok(())
    }

    /// Does a part of the work.
    ///
    /// # Errors
    ///
    /// Fails if the keys do not suit the options, if their owners depend on a partitioner or a key type that
    /// the topology lacks, or if the system refuses a proposed change.
    pub fn step(&mut self) -> Result<Step<R>, PlanError> {
        if let Some(done) = self.read_source()? {
            return Ok(Step::Working(done / 2.0));
        }
        self.count_batch();
        if let Some(collectors) = self.collectors.take() {
            self.context.complete(collectors);
        }
        let (by, total) = (self.context.options.measure(), self.context.input.total);
        if self.context.input.is_hash_space && self.context.input.unhashed == total {
            return Err(PlanError::NoKeys);
        }
        if !self.context.input.is_hash_space && self.task.computes_owners(&self.context) {
            self.context.caveats.require_settings()?;
            if let Some(target) = self.task.target().filter(|_| total.keys > 0) {
                self.context.caveats.for_target(target).require_settings()?;
            }
        }
        if (total.keys > 0 || self.context.input.is_recorded) && by.of(total) == 0 {
            return Err(invalid(
                "by",
                format!("the input gives no {by}; measure keys instead"),
            ));
        }
        Ok(match self.task.step(&self.context)? {
            Step::Working(done) if self.source.is_some() => Step::Working(done.midpoint(1.0)),
            step => step,
        })
    }

    /// Does all the remaining work.
    ///
    /// # Errors
    ///
    /// See [`step`](Self::step).
    pub fn finish(mut self) -> Result<R, PlanError> {
        loop {
            if let Step::Done(result) = self.step()? {
                return Ok(result);
            }
        }
    }

    fn count_batch(&mut self) {
        let Some(Collectors {
            batch,
            distinct,
            heavy,
            sampler,
        }) = &mut self.collectors
        else {
            return;
        };
        let Context {
            topology,
            input,
            caveats,
            ..
        } = &mut self.context;
        let hashes: Vec<_> = batch.rows().map(|(key, _)| token(key).0).collect();
        let seen: Vec<_> = hashes.iter().map(|&hash| distinct.insert(hash)).collect();
        for (((key, row), hash), seen) in batch.rows().zip(hashes).zip(seen) {
            let load = match seen {
                Seen::Before => Load {
                    keys: 0,
                    requests: row.load.requests,
                    bytes: if row.has_size { row.load.bytes } else { 0 },
                },
                Seen::Never | Seen::Unknown => row.load,
            };
            input.rows += 1;
            input.unchecked_rows += u64::from(seen == Seen::Unknown);
            input.total += load;
            if !caveats.check(key, load) {
                input.unhashed += load;
                continue;
            }
            heavy.add(key, hash, load, seen);
            if let Some(sampler) = sampler {
                sampler.add(key, hash, load);
            }
            self.task.count(topology, key, load);
        }
        batch.clear();
    }

    /// Pushes some rows of the keyspace, if any are left, and returns the share read so far.
    fn read_source(&mut self) -> Result<Option<f64>, KeyError> {
        let Some((keys, start)) = self.source.take_if(|(keys, next)| *next < keys.len()) else {
            return Ok(None);
        };
        let end = keys.len().min(start.saturating_add(STEP_KEYS as u32));
        for row in start..end {
            let load = keys.load_of(row);
            self.push(keys.key(row), load.requests, Some(load.bytes))?;
        }
        let done = f64::from(end) / f64::from(keys.len());
        self.source = Some((keys, end));
        Ok(Some(done))
    }
}

impl<R> fmt::Debug for Analysis<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Analysis")
            .field(&self.context.input)
            .finish()
    }
}

/// Returns the measure by which a single key can be hot.
pub(super) fn heat(by: Measure) -> Measure {
    if by == Measure::Keys {
        Measure::Requests
    } else {
        by
    }
}

pub(super) fn check_serving(topology: &Topology) -> Result<(), PlanError> {
    if topology.nodes().iter().any(Node::is_serving) {
        Ok(())
    } else {
        Err(PlanError::NoNodes)
    }
}
