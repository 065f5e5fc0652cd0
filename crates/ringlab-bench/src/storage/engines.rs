//! Adapters for the storage engines, each used as its documentation recommends.

use std::path::Path;

use fjall::{Keyspace, KeyspaceCreateOptions, PersistMode};
use redb::{Database, ReadOnlyTable, ReadableDatabase, TableDefinition};
use ringlab::store::model::pair::Key;
use ringlab::store::model::version::Siblings;
use ringlab::store::storage::{Lsm, LsmSettings, StorageEngine, Work};
use ringlab_disk::directory::Directory;

use super::to_message;

/// Read cache size for every engine.
const CACHE_BYTES: u64 = 256 << 20;
/// Memtable size, matching fjall's default.
const MEMTABLE_BYTES: u64 = 64 << 20;
/// Ringlab's compaction budget per write batch, enough to keep up with the writes.
const WORK_BYTES: u64 = 512 << 10;
const CELLS: TableDefinition<'_, &[u8], &[u8]> = TableDefinition::new("cells");

/// A storage engine under test.
pub(crate) trait Engine {
    /// Writes a batch and makes it durable before returning.
    fn write(&mut self, records: &[(Key, Siblings)]) -> Result<(), String>;
    /// Finishes deferred work, as far as the engine allows.
    fn settle(&mut self) -> Result<(), String>;
    fn read(&mut self, key: &Key) -> Result<Option<Siblings>, String>;
}

/// Times in seconds, with one sample per round.
#[derive(Clone, Default)]
pub(crate) struct Samples {
    pub(crate) write: Vec<f64>,
    pub(crate) settle: Vec<f64>,
    pub(crate) first_read: Vec<f64>,
    pub(crate) read: Vec<f64>,
}

impl Samples {
    pub(crate) fn all(&self) -> [&[f64]; 4] {
        [&self.write, &self.settle, &self.first_read, &self.read]
    }
}

type Open = fn(&Path) -> Result<Box<dyn Engine>, String>;

/// Returns all engines, with Ringlab first.
pub(crate) fn engines() -> [(&'static str, Open); 3] {
    [
        ("ringlab", |folder| Ok(Box::new(Ringlab::open(folder)?))),
        ("redb", |folder| Ok(Box::new(Redb::open(folder)?))),
        ("fjall", |folder| Ok(Box::new(Fjall::open(folder)?))),
    ]
}

struct Ringlab(Lsm<Directory>);

impl Ringlab {
    fn open(folder: &Path) -> Result<Self, String> {
        let settings = LsmSettings {
            memtable_bytes: MEMTABLE_BYTES,
            log_segment_bytes: MEMTABLE_BYTES,
            cache_bytes: CACHE_BYTES,
            ..LsmSettings::DEFAULT
        };
        let disk = Directory::open(folder.join("ringlab")).map_err(to_message)?;
        Lsm::open(disk, settings).map(Self).map_err(to_message)
    }
}

impl Engine for Ringlab {
    fn write(&mut self, records: &[(Key, Siblings)]) -> Result<(), String> {
        for (key, record) in records {
            self.0.put(key, record).map_err(to_message)?;
        }
        self.0.sync().map_err(to_message)?;
        self.0.work(WORK_BYTES).map(|_| ()).map_err(to_message)
    }

    fn settle(&mut self) -> Result<(), String> {
        while self.0.work(u64::MAX).map_err(to_message)? == Work::More {}
        Ok(())
    }

    fn read(&mut self, key: &Key) -> Result<Option<Siblings>, String> {
        let record = self.0.get(key).map_err(to_message)?;
        Ok(record.map(std::borrow::Cow::into_owned))
    }
}

struct Redb {
    database: Database,
    table: Option<ReadOnlyTable<&'static [u8], &'static [u8]>>,
    encoded: Vec<u8>,
}

impl Redb {
    fn open(folder: &Path) -> Result<Self, String> {
        let mut builder = Database::builder();
        builder.set_cache_size(CACHE_BYTES as usize);
        let database = builder.create(folder.join("redb")).map_err(to_message)?;
        Ok(Self {
            database,
            table: None,
            encoded: Vec::new(),
        })
    }
}

impl Engine for Redb {
    fn write(&mut self, records: &[(Key, Siblings)]) -> Result<(), String> {
        let transaction = self.database.begin_write().map_err(to_message)?;
        let mut table = transaction.open_table(CELLS).map_err(to_message)?;
        for (key, record) in records {
            self.encoded.clear();
            record.encode(&mut self.encoded);
            table
                .insert(key.bytes(), self.encoded.as_slice())
                .map_err(to_message)?;
        }
        drop(table);
        transaction.commit().map_err(to_message)
    }

    fn settle(&mut self) -> Result<(), String> {
        let transaction = self.database.begin_read().map_err(to_message)?;
        self.table = Some(transaction.open_table(CELLS).map_err(to_message)?);
        Ok(())
    }

    fn read(&mut self, key: &Key) -> Result<Option<Siblings>, String> {
        let table = self.table.as_ref().ok_or("read called before settle")?;
        let row = table.get(key.bytes()).map_err(to_message)?;
        row.map(|row| Siblings::decode(row.value()))
            .transpose()
            .map_err(to_message)
    }
}

struct Fjall {
    database: fjall::Database,
    cells: Keyspace,
    encoded: Vec<u8>,
}

impl Fjall {
    fn open(folder: &Path) -> Result<Self, String> {
        let builder = fjall::Database::builder(folder.join("fjall")).cache_size(CACHE_BYTES);
        let database = builder.open().map_err(to_message)?;
        let cells = database
            .keyspace("cells", KeyspaceCreateOptions::default)
            .map_err(to_message)?;
        Ok(Self {
            database,
            cells,
            encoded: Vec::new(),
        })
    }
}

impl Engine for Fjall {
    fn write(&mut self, records: &[(Key, Siblings)]) -> Result<(), String> {
        let mut batch = self
            .database
            .batch()
            .durability(Some(PersistMode::SyncData));
        for (key, record) in records {
            self.encoded.clear();
            record.encode(&mut self.encoded);
            batch.insert(&self.cells, key.bytes(), &self.encoded[..]);
        }
        batch.commit().map_err(to_message)
    }

    /// Waits for fjall's background threads.
    fn settle(&mut self) -> Result<(), String> {
        while self.database.outstanding_flushes() > 0 || self.database.active_compactions() > 0 {
            std::thread::yield_now();
        }
        Ok(())
    }

    fn read(&mut self, key: &Key) -> Result<Option<Siblings>, String> {
        let bytes = self.cells.get(key.bytes()).map_err(to_message)?;
        bytes
            .map(|bytes| Siblings::decode(&bytes))
            .transpose()
            .map_err(to_message)
    }
}
