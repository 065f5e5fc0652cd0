//! Tests of the redb engine: in memory on all targets, and in a file on native targets.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use redb::StorageBackend;
use redb::backends::InMemoryBackend;
use ringlab_core::store::model::pair::Value;
use ringlab_core::store::storage::conformance::{EngineFixture, conforms};

use super::*;

/// Keeps an in-memory database between restarts of the engine.
struct MemoryFixture(Option<Database>);

impl MemoryFixture {
    fn new() -> Self {
        let database = Database::builder().create_with_backend(InMemoryBackend::new());
        Self(Some(database.unwrap()))
    }
}

impl EngineFixture for MemoryFixture {
    type Cells = RedbEngine;

    fn open(&mut self) -> Result<RedbEngine, String> {
        let database = self
            .0
            .take()
            .ok_or("the engine is already open, or failed to open")?;
        RedbEngine::new(database).map_err(|error| error.to_string())
    }

    fn close(&mut self, engine: RedbEngine) {
        self.0 = Some(engine.into_database());
    }
}

#[test]
fn redb_in_memory_conforms() {
    let test = "redb_cells::tests::redb_in_memory_conforms";
    conforms(test, 30, |_| MemoryFixture::new());
}

#[test]
fn running_stats_match_a_walk() {
    let mut engine = MemoryFixture::new().open().unwrap();
    for number in 0..200_u8 {
        let record = match number % 3 {
            0 => Siblings::default(),
            _ => Siblings::preloaded(Value::new(&vec![0; number.into()]).unwrap()),
        };
        engine
            .put(&Key::new(&[number % 50]).unwrap(), &record)
            .unwrap();
        assert_eq!(engine.stats(), engine.read(|rows| rows.stats()).unwrap());
    }
}

/// A backend whose writes fail while the flag is set.
#[derive(Debug)]
struct FailingBackend(InMemoryBackend, Arc<AtomicBool>);

impl FailingBackend {
    fn check_healthy(&self) -> io::Result<()> {
        let fails = self.1.load(Ordering::Relaxed);
        if fails {
            Err(io::Error::other("injected disk failure"))
        } else {
            Ok(())
        }
    }
}

impl StorageBackend for FailingBackend {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read(offset, out)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.check_healthy()?;
        self.0.set_len(len)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.check_healthy()?;
        self.0.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.check_healthy()?;
        self.0.write(offset, data)
    }
}

/// redb aborts a transaction that fails to commit, so its writes must never be reported durable.
#[test]
fn failed_sync_stops_engine() {
    let fails = Arc::new(AtomicBool::new(false));
    let backend = FailingBackend(InMemoryBackend::new(), fails.clone());
    let database = Database::builder().create_with_backend(backend).unwrap();
    let mut engine = RedbEngine::new(database).unwrap();
    let record = Siblings::preloaded(Value::new(b"1.3.0").unwrap());
    let put = |engine: &mut RedbEngine, key: &[u8]| engine.put(&Key::new(key).unwrap(), &record);
    put(&mut engine, b"left-pad").unwrap();
    let durable = engine.sync().unwrap();
    put(&mut engine, b"is-odd").unwrap();
    fails.store(true, Ordering::Relaxed);
    assert!(engine.sync().is_err());
    fails.store(false, Ordering::Relaxed);
    assert!(matches!(engine.sync(), Err(RedbError::Stopped)));
    assert!(matches!(
        put(&mut engine, b"is-even"),
        Err(RedbError::Stopped)
    ));
    assert_eq!(engine.durable(), durable);
}

#[cfg(not(target_arch = "wasm32"))]
mod in_a_file {
    use tempfile::TempDir;

    use super::*;

    struct FileFixture(TempDir);

    impl EngineFixture for FileFixture {
        type Cells = RedbEngine;

        fn open(&mut self) -> Result<RedbEngine, String> {
            let database = Database::create(self.0.path().join("cells.redb"));
            let engine = database.map_err(redb_error).and_then(RedbEngine::new);
            engine.map_err(|error| error.to_string())
        }

        fn close(&mut self, engine: RedbEngine) {
            drop(engine);
        }
    }

    /// A copy of the open file is what a killed process leaves.
    #[cfg(unix)]
    #[test]
    fn crash_needs_no_full_repair() {
        for quick_repair in [true, false] {
            let mut fixture = FileFixture(TempDir::new().unwrap());
            let mut engine = fixture.open().unwrap().with_quick_repair(quick_repair);
            let record = Siblings::preloaded(Value::new(b"tea").unwrap());
            engine.put(&Key::new(b"cart").unwrap(), &record).unwrap();
            engine.sync().unwrap();
            let copy = fixture.0.path().join("copy.redb");
            std::fs::copy(fixture.0.path().join("cells.redb"), &copy).unwrap();
            let opened = Database::builder()
                .set_repair_callback(|repair| repair.abort())
                .open(copy);
            assert_eq!(opened.is_ok(), quick_repair);
        }
    }

    #[test]
    fn redb_in_a_file_conforms() {
        let test = "redb_cells::tests::in_a_file::redb_in_a_file_conforms";
        conforms(test, 10, |_| FileFixture(TempDir::new().unwrap()));
    }
}
