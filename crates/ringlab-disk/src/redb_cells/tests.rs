//! redb behind the trait: in memory everywhere, in a file where there are any.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use redb::StorageBackend;
use redb::backends::InMemoryBackend;
use ringlab::store::model::pair::Value;
use ringlab::store::storage::conformance::{Ground, conforms};

use super::*;

/// A database in memory, which outlives who writes to it.
struct MemoryGround(Option<Database>);

impl MemoryGround {
    fn new() -> Self {
        let database = Database::builder().create_with_backend(InMemoryBackend::new());
        Self(Some(database.unwrap()))
    }
}

impl Ground for MemoryGround {
    type Cells = RedbCells;

    fn open(&mut self) -> Result<RedbCells, String> {
        let database = self.0.take().ok_or("it is open, or was refused")?;
        RedbCells::new(database).map_err(|error| error.to_string())
    }

    fn close(&mut self, cells: RedbCells) {
        self.0 = Some(cells.into_database());
    }
}

#[test]
fn redb_in_memory_conforms() {
    let test = "redb_cells::tests::redb_in_memory_conforms";
    conforms(test, 30, |_| MemoryGround::new());
}

/// A disk that fails at some time.
#[derive(Debug)]
struct Fails(InMemoryBackend, Arc<AtomicBool>);

impl Fails {
    fn unless_failed(&self) -> io::Result<()> {
        let fails = self.1.load(Ordering::Relaxed);
        if fails {
            Err(io::Error::other("the disk is gone"))
        } else {
            Ok(())
        }
    }
}

impl StorageBackend for Fails {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read(offset, out)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.unless_failed()?;
        self.0.set_len(len)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.unless_failed()?;
        self.0.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.unless_failed()?;
        self.0.write(offset, data)
    }
}

/// redb gives a transaction up that it cannot commit: what was in it is never called durable.
#[test]
fn after_a_failed_sync_nothing_is_durable_that_was_not() {
    let fails = Arc::new(AtomicBool::new(false));
    let backend = Fails(InMemoryBackend::new(), fails.clone());
    let database = Database::builder().create_with_backend(backend).unwrap();
    let mut cells = RedbCells::new(database).unwrap();
    let cell = Siblings::loaded(Value::new(b"1.3.0").unwrap());
    let put = |cells: &mut RedbCells, key: &[u8]| cells.put(&Key::new(key).unwrap(), &cell);
    put(&mut cells, b"left-pad").unwrap();
    let durable = cells.sync().unwrap();
    put(&mut cells, b"is-odd").unwrap();
    fails.store(true, Ordering::Relaxed);
    assert!(cells.sync().is_err());
    fails.store(false, Ordering::Relaxed);
    assert!(matches!(cells.sync(), Err(RedbError::Stopped)));
    assert!(matches!(
        put(&mut cells, b"is-even"),
        Err(RedbError::Stopped)
    ));
    assert_eq!(cells.durable(), durable);
}

#[cfg(not(target_arch = "wasm32"))]
mod in_a_file {
    use tempfile::TempDir;

    use super::*;

    struct FileGround(TempDir);

    impl Ground for FileGround {
        type Cells = RedbCells;

        fn open(&mut self) -> Result<RedbCells, String> {
            let database = Database::create(self.0.path().join("cells.redb"));
            let cells = database.map_err(told).and_then(RedbCells::new);
            cells.map_err(|error| error.to_string())
        }

        fn close(&mut self, cells: RedbCells) {
            drop(cells);
        }
    }

    #[test]
    fn redb_in_a_file_conforms() {
        let test = "redb_cells::tests::in_a_file::redb_in_a_file_conforms";
        conforms(test, 10, |_| FileGround(TempDir::new().unwrap()));
    }
}
