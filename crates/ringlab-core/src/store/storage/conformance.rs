//! A conformance suite for storage engines, available with the `testing` feature.
//!
//! The suite applies random operations, crashes and restarts to an engine and compares it with a
//! sorted map.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use proptest::collection::vec;
use proptest::prelude::*;

use super::{Lsm, LsmSettings, RangeSet, Safeguards, SequenceNumber, StorageEngine, Work};
use crate::property::{holds, is_broken};
use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Actor, Dot, Siblings, VersionVector};
use crate::store::storage::disk::Disk;

/// Opens and closes the engine under test, and keeps its persistent state in between.
pub trait EngineFixture {
    /// The engine under test.
    type Engine: StorageEngine;

    /// Opens the engine on the stored state.
    ///
    /// # Errors
    ///
    /// Returns a message if the engine cannot be opened.
    fn open(&mut self) -> Result<Self::Engine, String>;

    /// Closes the engine, which may have unsynced writes.
    fn close(&mut self, engine: Self::Engine);

    /// Stops the engine as a power failure would.
    fn crash(&mut self, engine: Self::Engine) {
        self.close(engine);
    }
}

/// Runs `cases` random cases and panics if one fails. `fixture` builds a fresh fixture from a seed,
/// and `test` is the name to print in the replay command.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::internal::conformance::{LsmFixture, conforms};
/// use ringlab::store::storage::disk::MemoryDisk;
///
/// conforms("lsm_conforms", 20, |_seed| LsmFixture::new(MemoryDisk::default(), |_| {}));
/// ```
pub fn conforms<G: EngineFixture>(test: &str, cases: u32, fixture: impl Fn(u64) -> G) {
    holds(test, cases, inputs(), |(seed, ops)| {
        Run::new(fixture(seed))?.run(&ops)
    });
}

/// Returns whether the suite finds a bug in the engine within `cases` random cases.
pub fn finds_bug<G: EngineFixture>(cases: u32, fixture: impl Fn(u64) -> G) -> bool {
    is_broken(cases, inputs(), |(seed, ops)| {
        Run::new(fixture(seed))?.run(&ops)
    })
}

/// A fixture that opens the LSM engine on any disk as a node does, with [`TINY`] settings.
#[derive(Debug)]
pub struct LsmFixture<D> {
    /// The disk, or `None` while the engine is open.
    disk: Option<D>,
    crash: fn(&mut D),
    safeguards: Safeguards,
}

impl<D> LsmFixture<D> {
    /// Creates a fixture on an empty disk. `crash` simulates a power failure on it.
    pub const fn new(disk: D, crash: fn(&mut D)) -> Self {
        Self {
            disk: Some(disk),
            crash,
            safeguards: Safeguards {
                watermark: None,
                may_upgrade: true,
                entropy: 0,
            },
        }
    }
}

impl<D: Disk> EngineFixture for LsmFixture<D> {
    type Engine = Lsm<D>;

    fn open(&mut self) -> Result<Lsm<D>, String> {
        let disk = self
            .disk
            .take()
            .ok_or("the engine is already open, or failed to open")?;
        self.safeguards.entropy += 1;
        let engine = Lsm::recover(disk, TINY, self.safeguards, |_, _| Ok(()));
        let mut engine = engine.map_err(|error| error.to_string())?;
        if let Some(corruption) = engine.recovery().damaged.first() {
            return Err(corruption.to_string());
        }
        engine.write_missing_key_files();
        Ok(engine)
    }

    fn close(&mut self, engine: Lsm<D>) {
        // A node saves its watermark only now and then, so a start may get that of an earlier run.
        if !self.safeguards.entropy.is_multiple_of(3) {
            self.safeguards.watermark = Some(engine.watermark());
        }
        self.disk = Some(engine.into_disk());
    }

    fn crash(&mut self, engine: Lsm<D>) {
        self.close(engine);
        self.disk.iter_mut().for_each(self.crash);
    }
}

/// Settings so small that a few writes cause log rotation, flushes and compactions.
pub const TINY: LsmSettings = LsmSettings {
    memtable_bytes: 1 << 10,
    log_segment_bytes: 1 << 10,
    block_bytes: 1 << 7,
    filter_one_in: 8,
    merge_width: 2,
    cache_bytes: 1 << 10,
};

const KEYS: u8 = 24;

/// Returns the test key with the given number. The suite writes only the first 24.
#[must_use]
pub fn key(number: u8) -> Key {
    Key::new(format!("key {number}").as_bytes()).expect("test keys have a valid length")
}

/// One operation in a test case. Keys are given by their number.
#[derive(Clone, Debug)]
pub(crate) enum EngineOp {
    /// Adds a version to a record.
    Write {
        /// The key to write.
        key: u8,
        /// Whether to write with an empty context, creating a sibling.
        blind: bool,
        /// A byte and its repeat count, or `None` for a tombstone.
        value: Option<(u8, u16)>,
    },
    /// Merges another replica's version, given as a key and a one-byte value.
    Join(u8, u8),
    /// Tries to purge a key, passing its current record if `true` and a different one otherwise.
    Forget(u8, bool),
    /// Removes the range between the tokens of two keys.
    Remove(u8, u8),
    /// Scans the range between two keys, stopping once the given record count is exceeded.
    Visit(u8, u8, u8),
    /// Makes all writes durable.
    Sync,
    /// Runs background work with the given budget.
    Work(u64),
    /// Runs background work until the engine is idle.
    Settle,
    /// Syncs, closes and reopens the engine.
    Reopen,
    /// Simulates a power failure and reopens the engine.
    Crash,
}

fn inputs() -> impl Strategy<Value = (u64, Vec<EngineOp>)> {
    (any::<u64>(), vec(any_op(), 1..80))
}

/// Returns a strategy that generates random operations.
pub(crate) fn any_op() -> impl Strategy<Value = EngineOp> {
    let key = || 0..KEYS;
    let length = prop_oneof![3 => Just(0_u16), 3 => 1_u16..30, 1 => Just(150), 1 => Just(700)];
    let value = proptest::option::weighted(0.8, (any::<u8>(), length));
    prop_oneof![
        16 => (key(), any::<bool>(), value)
            .prop_map(|(key, blind, value)| EngineOp::Write { key, blind, value }),
        4 => (key(), any::<u8>()).prop_map(|(key, byte)| EngineOp::Join(key, byte)),
        2 => (key(), any::<bool>()).prop_map(|(key, same)| EngineOp::Forget(key, same)),
        1 => (key(), key()).prop_map(|(from, to)| EngineOp::Remove(from, to)),
        2 => (key(), key(), 0..KEYS).prop_map(|(from, to, keys)| EngineOp::Visit(from, to, keys)),
        4 => Just(EngineOp::Sync),
        4 => (0_u64..2_000).prop_map(EngineOp::Work),
        1 => Just(EngineOp::Settle),
        1 => Just(EngineOp::Reopen),
        2 => Just(EngineOp::Crash),
    ]
}

type State = BTreeMap<Key, Siblings>;

/// An engine under test and the model of its expected contents.
struct Run<G: EngineFixture> {
    fixture: G,
    /// `None` only while the engine is being reopened.
    engine: Option<G::Engine>,
    /// The expected contents at each sequence number since the engine was opened.
    states: Vec<State>,
    synced: usize,
    writes: u64,
}

impl<G: EngineFixture> Run<G> {
    fn new(mut fixture: G) -> Result<Self, TestCaseError> {
        let engine = fixture.open().map_err(TestCaseError::fail)?;
        Ok(Self {
            fixture,
            engine: Some(engine),
            states: vec![State::new()],
            synced: 0,
            writes: 0,
        })
    }

    fn run(mut self, ops: &[EngineOp]) -> Result<(), TestCaseError> {
        for op in ops {
            self.apply(op)?;
            let key = key(self.writes as u8 % KEYS);
            let got = or_fail(self.engine().get(&key))?.map(Cow::into_owned);
            prop_assert_eq!(got.as_ref(), self.state().get(&key));
        }
        self.check_contents()?;
        self.reopen(false)?;
        self.check_contents()
    }

    fn apply(&mut self, op: &EngineOp) -> Result<(), TestCaseError> {
        match *op {
            EngineOp::Write {
                key: number,
                blind,
                value,
            } => self.write(&key(number), blind, value),
            EngineOp::Join(number, byte) => self.join(&key(number), byte),
            EngineOp::Forget(number, same) => self.forget(&key(number), same),
            EngineOp::Remove(from, to) => self.remove(between(from, to)),
            EngineOp::Visit(from, to, keys) => self.visit(between(from, to), keys.into()),
            EngineOp::Sync => self.sync(),
            EngineOp::Work(budget) => or_fail(self.engine().work(budget)).map(|_| ()),
            EngineOp::Settle => {
                while or_fail(self.engine().work(u64::MAX))? == Work::More {}
                Ok(())
            }
            EngineOp::Reopen => self.reopen(false),
            EngineOp::Crash => self.reopen(true),
        }
    }

    fn write(
        &mut self,
        key: &Key,
        blind: bool,
        value: Option<(u8, u16)>,
    ) -> Result<(), TestCaseError> {
        let mut record = self.state().get(key).cloned().unwrap_or_default();
        // The limit keeps records from growing throughout a case.
        let context = if blind && record.versions().len() < 3 {
            VersionVector::default()
        } else {
            record.context()
        };
        let value = value.map(|(byte, length)| vec![byte; length.into()]);
        let value = value.map(|bytes| Value::new(&bytes).expect("test values have a valid length"));
        let dot = self.dot(1);
        record.write(dot, context, value);
        let sequence = or_fail(self.engine().put(key, &record))?;
        self.record_write(sequence, |state| {
            state.insert(key.clone(), record);
        })
    }

    fn join(&mut self, key: &Key, byte: u8) -> Result<(), TestCaseError> {
        let mut incoming = Siblings::default();
        let dot = self.dot(2);
        // Half of the incoming versions supersede the stored ones, and the others become siblings.
        let context = match self.state().get(key) {
            Some(record) if byte.is_multiple_of(2) => record.context(),
            _ => VersionVector::default(),
        };
        incoming.write(dot, context, Value::new(&[byte]).ok());
        let sequence = or_fail(self.engine().join(key, &incoming))?;
        self.record_write(sequence, |state| {
            state.entry(key.clone()).or_default().join(&incoming);
        })
    }

    fn forget(&mut self, key: &Key, same: bool) -> Result<(), TestCaseError> {
        let mut record = self.state().get(key).cloned().unwrap_or_default();
        if !same {
            let dot = self.dot(3);
            record.write(dot, VersionVector::default(), None);
        }
        let exists = self.state().contains_key(key);
        prop_assert_eq!(or_fail(self.engine().forget(key, &record))?, same && exists);
        if same && exists {
            let sequence = SequenceNumber(self.states.len() as u64);
            self.record_write(sequence, |state| {
                state.remove(key);
            })?;
        }
        Ok(())
    }

    fn remove(&mut self, range: TokenRange) -> Result<(), TestCaseError> {
        let sequence = or_fail(self.engine().remove(range))?;
        let keys = self.keys_in(range);
        // Each removed key counts as one write, because a crash may keep any prefix of them.
        let Some(last) = keys.len().checked_sub(1) else {
            return Ok(());
        };
        prop_assert_eq!(sequence, SequenceNumber((self.states.len() + last) as u64));
        for key in keys {
            let sequence = SequenceNumber(self.states.len() as u64);
            self.record_write(sequence, |state| {
                state.remove(&key);
            })?;
        }
        Ok(())
    }

    fn visit(&mut self, range: TokenRange, limit: usize) -> Result<(), TestCaseError> {
        let mut seen = Vec::new();
        let visited = self.engine().visit(range, &mut |key, record| {
            seen.push((key.clone(), record.clone()));
            if seen.len() <= limit {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        or_fail(visited)?;
        let keys = self.keys_in(range).into_iter().take(limit + 1);
        let expected = keys.map(|key| (key.clone(), self.state()[&key].clone()));
        prop_assert_eq!(seen, expected.collect::<Vec<_>>());
        Ok(())
    }

    fn sync(&mut self) -> Result<(), TestCaseError> {
        let sequence = or_fail(self.engine().sync())?;
        self.synced = self.states.len() - 1;
        prop_assert_eq!(sequence, SequenceNumber(self.synced as u64));
        prop_assert_eq!(self.engine().durable(), sequence);
        Ok(())
    }

    /// Restarts the engine. A crash may recover any state from the last durable one onwards; a
    /// clean shutdown must recover the latest.
    fn reopen(&mut self, crash: bool) -> Result<(), TestCaseError> {
        if !crash {
            self.sync()?;
        }
        let durable = self.engine().durable();
        prop_assert!(
            durable.0 >= self.synced as u64,
            "the durable sequence number decreased"
        );
        prop_assert!(
            durable.0 < self.states.len() as u64,
            "the durable sequence number is ahead of the writes"
        );
        if let Some(engine) = self.engine.take() {
            if crash {
                self.fixture.crash(engine);
            } else {
                self.fixture.close(engine);
            }
        }
        self.engine = Some(self.fixture.open().map_err(TestCaseError::fail)?);
        let content = content(self.engine())?;
        let mut possible = self.states.drain(durable.0 as usize..);
        let found = possible.any(|state| state == content);
        drop(possible);
        prop_assert!(
            found,
            "unexpected contents after durable write {}: {content:?}",
            durable.0
        );
        self.states = vec![content];
        self.synced = 0;
        Ok(())
    }

    /// Compares a full scan and a lookup of every key with the model.
    fn check_contents(&mut self) -> Result<(), TestCaseError> {
        prop_assert_eq!(&content(self.engine())?, self.state());
        for number in 0..=KEYS {
            let key = key(number);
            let got = or_fail(self.engine().get(&key))?.map(Cow::into_owned);
            prop_assert_eq!(got.as_ref(), self.state().get(&key));
        }
        prop_assert!(self.engine().stats().records >= self.state().len() as u64);
        Ok(())
    }

    fn record_write(
        &mut self,
        sequence: SequenceNumber,
        change: impl FnOnce(&mut State),
    ) -> Result<(), TestCaseError> {
        prop_assert_eq!(sequence, SequenceNumber(self.states.len() as u64));
        let mut state = self.state().clone();
        change(&mut state);
        self.states.push(state);
        Ok(())
    }

    fn engine(&mut self) -> &mut G::Engine {
        self.engine
            .as_mut()
            .expect("the engine is open between operations")
    }

    fn state(&self) -> &State {
        self.states.last().expect("there is always a state")
    }

    fn keys_in(&self, range: TokenRange) -> Vec<Key> {
        let range = RangeSet::from(range);
        let keys = self.state().keys();
        keys.filter(|key| range.contains(key.token()))
            .cloned()
            .collect()
    }

    fn dot(&mut self, node: u32) -> Dot {
        self.writes += 1;
        let actor = Actor {
            node: NodeId(node),
            since: 0,
        };
        Dot {
            actor,
            counter: self.writes,
        }
    }
}

/// Reads all records and checks that the engine returns them in order.
fn content<C: StorageEngine>(engine: &C) -> Result<State, TestCaseError> {
    let mut records = Vec::new();
    let visited = engine.visit(TokenRange::whole(Token(u64::MAX)), &mut |key, record| {
        records.push((key.clone(), record.clone()));
        ControlFlow::Continue(())
    });
    or_fail(visited)?;
    prop_assert!(
        records.is_sorted_by(|a, b| a.0 < b.0),
        "out of order: {records:?}"
    );
    Ok(records.into_iter().collect())
}

fn between(from: u8, to: u8) -> TokenRange {
    TokenRange {
        after: key(from).token(),
        to: key(to).token(),
    }
}

fn or_fail<T, E: std::fmt::Debug>(result: Result<T, E>) -> Result<T, TestCaseError> {
    result.map_err(|error| TestCaseError::fail(format!("{error:?}")))
}

#[cfg(test)]
mod tests;
