//! The storage engine trait implemented on redb, for native targets and wasm32.
//!
//! This engine is a point of comparison for the built-in LSM engine in tests and benchmarks. No
//! node can run on it, because a node's engine is fixed to the LSM.
//!
//! Reads may return corrupt values: redb verifies its checksums only during a full repair.

use std::borrow::Cow;
use std::fmt;
use std::ops::{Bound, ControlFlow};
use std::sync::OnceLock;

use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction};
use ringlab_core::codec::Malformed;
use ringlab_core::ring::TokenRange;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::storage::{RangeSet, SequenceNumber, Stats, StorageEngine, Work};

/// The table of records. Each key is prefixed with its big-endian token, which gives ring order.
const RECORDS: TableDefinition<'_, &[u8], &[u8]> = TableDefinition::new("cells");
/// Length of the token prefix.
const TOKEN_BYTES: usize = 8;

/// A storage engine backed by a redb database. Writes share one transaction, which `sync` commits.
pub struct RedbEngine {
    database: Database,
    transaction: Option<WriteTransaction>,
    written: u64,
    durable: u64,
    /// Whether a write or sync has failed, discarding all writes since the last sync.
    stopped: bool,
    quick_repair: bool,
    /// Counted on first use, and kept current by every write after that.
    stats: OnceLock<Stats>,
}

/// An error from [`RedbEngine`].
#[derive(Debug, thiserror::Error)]
pub enum RedbError {
    /// An error reported by redb.
    #[error("{0}")]
    Redb(#[source] Box<redb::Error>),
    /// A stored record cannot be decoded. It was not written by this version of Ringlab.
    #[error("{0}")]
    Malformed(#[source] Malformed),
    /// An earlier write or sync failed and discarded all unsynced writes. Reopen the database.
    #[error("an earlier write failed and all unsynced writes were lost; reopen the database")]
    Stopped,
}

impl RedbEngine {
    /// Opens the engine on `database`, creating its table if necessary.
    ///
    /// # Errors
    ///
    /// Returns [`RedbError::Redb`] if the database is not writable or has an incompatible table of
    /// the same name.
    pub fn new(database: Database) -> Result<Self, RedbError> {
        let mut transaction = database.begin_write().map_err(redb_error)?;
        transaction.set_quick_repair(true);
        transaction.open_table(RECORDS).map_err(redb_error)?;
        transaction.commit().map_err(redb_error)?;
        Ok(Self {
            database,
            transaction: None,
            written: 0,
            durable: 0,
            stopped: false,
            quick_repair: true,
            stats: OnceLock::new(),
        })
    }

    /// Sets whether each sync saves redb's allocator state. This is on by default. Without it syncs
    /// are faster, but opening after a crash scans the whole file.
    #[must_use]
    pub const fn with_quick_repair(mut self, enabled: bool) -> Self {
        self.quick_repair = enabled;
        self
    }

    /// Returns the amount of data stored. The first call walks the tree, and later ones are O(1).
    ///
    /// # Errors
    ///
    /// Returns [`RedbError::Redb`] if the walk fails. [`StorageEngine::stats`] reports zero then.
    pub fn try_stats(&self) -> Result<Stats, RedbError> {
        if let Some(&stats) = self.stats.get() {
            return Ok(stats);
        }
        let stats = self.read(|rows| rows.stats())?;
        Ok(*self.stats.get_or_init(|| stats))
    }

    /// Returns the database, discarding unsynced writes.
    #[must_use]
    pub fn into_database(self) -> Database {
        self.database
    }

    /// Runs `write` unless the engine has stopped. A failure stops the engine, because redb aborts
    /// the whole transaction.
    fn guarded_write(
        &mut self,
        write: impl FnOnce(&mut Self) -> Result<(), RedbError>,
    ) -> Result<(), RedbError> {
        if self.stopped {
            return Err(RedbError::Stopped);
        }
        let written = write(self);
        self.stopped = written.is_err();
        written
    }

    fn write(&mut self, key: &Key, siblings: &Siblings) -> Result<(), RedbError> {
        let transaction = match self.transaction.take() {
            Some(transaction) => transaction,
            None => self.database.begin_write().map_err(redb_error)?,
        };
        {
            let mut table = transaction.open_table(RECORDS).map_err(redb_error)?;
            let key = row_key(key);
            let mut record = Vec::new();
            let old = if siblings.is_empty() {
                table.remove(key.as_slice())
            } else {
                siblings.encode(&mut record);
                table.insert(key.as_slice(), record.as_slice())
            };
            let old = old.map_err(redb_error)?;
            if let Some(stats) = self.stats.get_mut() {
                if !record.is_empty() {
                    stats.cells += 1;
                    stats.bytes += (key.len() + record.len()) as u64;
                }
                if let Some(old) = &old {
                    stats.cells -= 1;
                    stats.bytes -= (key.len() + old.value().len()) as u64;
                }
            }
        }
        self.transaction = Some(transaction);
        Ok(())
    }

    /// Runs `query` on the current contents, including unsynced writes.
    fn read<T>(
        &self,
        query: impl FnOnce(&dyn Rows) -> Result<T, RedbError>,
    ) -> Result<T, RedbError> {
        if let Some(transaction) = &self.transaction {
            return query(&transaction.open_table(RECORDS).map_err(redb_error)?);
        }
        let transaction = self.database.begin_read().map_err(redb_error)?;
        query(&transaction.open_table(RECORDS).map_err(redb_error)?)
    }
}

/// Read access to the table of either a read or a write transaction.
trait Rows {
    fn get(&self, key: &[u8]) -> Result<Option<Siblings>, RedbError>;

    fn visit(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<ControlFlow<()>, RedbError>;

    fn stats(&self) -> Result<Stats, RedbError>;
}

impl<T: ReadableTable<&'static [u8], &'static [u8]>> Rows for T {
    fn get(&self, key: &[u8]) -> Result<Option<Siblings>, RedbError> {
        let row = ReadableTable::get(self, key).map_err(redb_error)?;
        let record = row.map(|row| Siblings::decode(row.value()));
        record.transpose().map_err(RedbError::Malformed)
    }

    fn visit(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<ControlFlow<()>, RedbError> {
        let to = to.map_or(Bound::Unbounded, Bound::Excluded);
        let range = (Bound::Included(from), to);
        for row in self.range::<&[u8]>(range).map_err(redb_error)? {
            let (key, record) = row.map_err(redb_error)?;
            let key = key.value().get(TOKEN_BYTES..).map(Key::new);
            let key = key
                .and_then(Result::ok)
                .ok_or(RedbError::Malformed(Malformed))?;
            let record = Siblings::decode(record.value()).map_err(RedbError::Malformed)?;
            if visitor(&key, &record).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    fn stats(&self) -> Result<Stats, RedbError> {
        Ok(Stats {
            cells: self.len().map_err(redb_error)?,
            bytes: self.stats().map_err(redb_error)?.stored_bytes(),
        })
    }
}

impl StorageEngine for RedbEngine {
    type Error = RedbError;

    fn get(&self, key: &Key) -> Result<Option<Cow<'_, Siblings>>, RedbError> {
        let record = self.read(|rows| rows.get(&row_key(key)))?;
        Ok(record.map(Cow::Owned))
    }

    fn put(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, RedbError> {
        self.guarded_write(|engine| engine.write(key, siblings))?;
        self.written += 1;
        Ok(SequenceNumber(self.written))
    }

    fn visit(
        &self,
        range: TokenRange,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), RedbError> {
        self.read(|rows| {
            for range in RangeSet::from(range).ranges() {
                let from = range.after.0.wrapping_add(1).to_be_bytes();
                let to = range.to.0.checked_add(1).map(u64::to_be_bytes);
                if rows
                    .visit(&from, to.as_ref().map(|to| to.as_slice()), visitor)?
                    .is_break()
                {
                    break;
                }
            }
            Ok(())
        })
    }

    fn sync(&mut self) -> Result<SequenceNumber, RedbError> {
        self.guarded_write(|engine| match engine.transaction.take() {
            Some(mut transaction) => {
                transaction.set_quick_repair(engine.quick_repair);
                transaction.commit().map_err(redb_error)
            }
            None => Ok(()),
        })?;
        self.durable = self.written;
        Ok(self.durable())
    }

    fn durable(&self) -> SequenceNumber {
        SequenceNumber(self.durable)
    }

    fn stats(&self) -> Stats {
        self.try_stats().unwrap_or_default()
    }

    fn work(&mut self, _budget: u64) -> Result<Work, RedbError> {
        Ok(Work::Idle)
    }
}

impl fmt::Debug for RedbEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "RedbCells({} written, {} durable)",
            self.written, self.durable
        )
    }
}

fn redb_error(error: impl Into<redb::Error>) -> RedbError {
    RedbError::Redb(Box::new(error.into()))
}

fn row_key(key: &Key) -> Vec<u8> {
    [key.token().0.to_be_bytes().as_slice(), key.bytes()].concat()
}

// Released names, kept for compatibility.
#[cfg_attr(not(semver_checks), doc(hidden))]
pub use self::RedbEngine as RedbCells;

#[cfg(test)]
mod tests;
