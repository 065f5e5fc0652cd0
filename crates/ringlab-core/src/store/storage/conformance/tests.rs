//! Runs the conformance suite on this crate's engines and on engines with injected bugs.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::super::MemoryEngine;
use super::super::engine::Stats;
use super::*;
use crate::store::storage::disk::MemoryDisk;

/// Keeps the in-memory engine's records across restarts.
struct MemoryFixture(MemoryEngine);

impl EngineFixture for MemoryFixture {
    type Engine = MemoryEngine;

    fn open(&mut self) -> Result<MemoryEngine, String> {
        Ok(std::mem::take(&mut self.0).reopened())
    }

    fn close(&mut self, engine: MemoryEngine) {
        self.0 = engine;
    }
}

fn lsm(_seed: u64) -> LsmFixture<MemoryDisk> {
    LsmFixture::new(MemoryDisk::default(), |_| {})
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn memory_engine_conforms() {
    let test = "storage::conformance::tests::memory_engine_conforms";
    conforms(test, 500, |_| MemoryFixture(MemoryEngine::default()));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn lsm_conforms() {
    let test = "storage::conformance::tests::lsm_conforms";
    conforms(test, 1_000, lsm);
}

/// Bugs to inject, to show that the suite detects them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bug {
    None,
    /// The Bloom filter has false negatives.
    FilterFalseNegative,
    /// Compaction drops tombstones.
    MergeDropsTombstones,
    /// Compaction keeps the older of two records.
    MergeTakesOlder,
    /// Recovery skips the last log record.
    RecoverySkips,
    /// The engine reports an unsynced write as durable.
    SyncLies,
    /// A scan of a wrapping range stops at the end of the token space.
    VisitStopsAtZero,
    /// A purge does not compare the record first.
    UnconditionalPurge,
}

struct BuggyEngine<C> {
    inner: C,
    bug: Bug,
    last: Option<(Key, Siblings)>,
}

struct BuggyFixture {
    fixture: LsmFixture<MemoryDisk>,
    bug: Bug,
    last: Option<Key>,
}

impl EngineFixture for BuggyFixture {
    type Engine = BuggyEngine<Lsm<MemoryDisk>>;

    fn open(&mut self) -> Result<Self::Engine, String> {
        let mut engine = self.fixture.open()?;
        if let (Bug::RecoverySkips, Some(last)) = (self.bug, self.last.take()) {
            let removed = engine.put(&last, &Siblings::default());
            removed
                .and_then(|_| engine.sync())
                .map_err(|error| error.to_string())?;
            self.fixture.close(engine);
            engine = self.fixture.open()?;
        }
        Ok(BuggyEngine {
            inner: engine,
            bug: self.bug,
            last: None,
        })
    }

    fn close(&mut self, engine: Self::Engine) {
        self.last = engine.last.map(|(key, _)| key);
        self.fixture.close(engine.inner);
    }
}

impl<C: StorageEngine> StorageEngine for BuggyEngine<C> {
    type Error = C::Error;

    fn get(&self, key: &Key) -> Result<Option<Cow<'_, Siblings>>, C::Error> {
        let filtered_out = self.bug == Bug::FilterFalseNegative && key.token().0.is_multiple_of(8);
        Ok(self.inner.get(key)?.filter(|_| !filtered_out))
    }

    fn put(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, C::Error> {
        let before = self.inner.get(key)?.map(Cow::into_owned);
        if let Some(before) = before {
            self.last = Some((key.clone(), before));
        }
        self.inner.put(key, siblings)
    }

    fn visit(
        &self,
        range: TokenRange,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), C::Error> {
        let cut = self.bug == Bug::VisitStopsAtZero && range.after > range.to;
        let to = if cut { Token(u64::MAX) } else { range.to };
        self.inner.visit(TokenRange { to, ..range }, visitor)
    }

    fn sync(&mut self) -> Result<SequenceNumber, C::Error> {
        self.inner.sync()
    }

    fn durable(&self) -> SequenceNumber {
        let more = u64::from(self.bug == Bug::SyncLies);
        SequenceNumber(self.inner.durable().0 + more)
    }

    fn stats(&self) -> Stats {
        self.inner.stats()
    }

    fn work(&mut self, budget: u64) -> Result<Work, C::Error> {
        if let Some((key, older)) = self.last.take() {
            let record = self
                .inner
                .get(&key)?
                .map(Cow::into_owned)
                .unwrap_or_default();
            let replacement = match self.bug {
                Bug::MergeDropsTombstones if record.values().next().is_none() => {
                    Some(Siblings::default())
                }
                Bug::MergeTakesOlder => Some(older),
                _ => None,
            };
            if let Some(replacement) = replacement {
                self.inner.put(&key, &replacement)?;
            }
        }
        self.inner.work(budget)
    }

    fn forget(&mut self, key: &Key, siblings: &Siblings) -> Result<bool, C::Error> {
        if self.bug == Bug::UnconditionalPurge {
            self.inner.put(key, &Siblings::default())?;
            return Ok(true);
        }
        self.inner.forget(key, siblings)
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn detects_injected_bugs() {
    let caught = |bug| {
        finds_bug(300, |seed| BuggyFixture {
            fixture: lsm(seed),
            bug,
            last: None,
        })
    };
    assert!(!caught(Bug::None), "a correct engine must pass");
    for bug in [
        Bug::FilterFalseNegative,
        Bug::MergeDropsTombstones,
        Bug::MergeTakesOlder,
        Bug::RecoverySkips,
        Bug::SyncLies,
        Bug::VisitStopsAtZero,
        Bug::UnconditionalPurge,
    ] {
        assert!(caught(bug), "{bug:?}");
    }
}
