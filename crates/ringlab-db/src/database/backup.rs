//! A database's exports and imports.
//!
//! Each page or chunk is a call of its own, so a slow reader or writer holds up nothing else.

use std::io::{self, ErrorKind, Read, Write};
use std::sync::Arc;

use futures_util::future::join;
use ringlab_core::internal::api::{Exclusion, Quorum, Scan, Surface};
use ringlab_core::internal::backup::Stored;

use super::lifecycle::Open;
use super::{BackupError, Database};
use crate::backup::{Destination, Export, ExportPage, Import, ImportOptions};

/// How much of a backup is read at a time. The store's thread parses it without a pause.
const CHUNK_BYTES: usize = 64 << 10;

/// # Backups
///
/// A backup has the format of `ringlab export` and `ringlab import`: each key's values, with their
/// content types and deadlines, but no settings. Both methods stream, and an import keeps only an
/// 8-byte hash of each key in memory.
///
/// They call the writer or reader on the task that awaits them. If it may block for long, as a pipe or
/// a socket does, await them on a thread of their own.
///
/// ```
/// use std::fs::File;
/// use ringlab_db::Database;
///
/// # #[tokio::main] async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let scratch = tempfile::tempdir()?;
/// # let path = scratch.path().join("backup.ndjson");
/// # let db = Database::open(scratch.path().join("a")).await?;
/// # let other = Database::open(scratch.path().join("b")).await?;
/// db.put("user:42", "ada").await?;
/// let file = File::create_new(&path)?;
/// db.export(&file).await?;
/// file.sync_all()?;
///
/// assert_eq!(other.import(File::open(&path)?).await?, 1);
/// assert_eq!(other.get("user:42").await?, Some("ada".into()));
/// # db.close().await;
/// # other.close().await;
/// # Ok(())
/// # }
/// ```
impl Database {
    /// Writes a backup of all keys to `out`, flushes that, and returns the number of records.
    ///
    /// Other calls continue meanwhile, so the backup is no snapshot. It has every key that exists
    /// throughout the call, as a get at some moment during the call would have returned it. A write or
    /// delete during the call may be in it while an earlier one to another key is not. On Valkey, a key
    /// may have several records, of which an import keeps the last.
    ///
    /// # Errors
    ///
    /// Fails if a part of the store is unavailable, it is closed, or `out` fails. What was written is
    /// then incomplete, and an import reports that.
    pub async fn export(&self, mut out: impl Write) -> Result<u64, BackupError> {
        let mut write = |page: ExportPage| {
            let lines = page.into_lines().map_err(BackupError::export)?;
            out.write_all(&lines).map_err(BackupError::export)
        };
        let mut scan = Scan::new(Vec::new(), Quorum::default());
        scan.exclusion = Exclusion::ByRemoval;
        let export = Export::new(scan);
        let (mut export, mut page) = self.read_page(export).await?;
        while !export.is_finished() {
            // The store reads the next page while this task writes the current one.
            let (next, written) = join(self.read_page(export), async { write(page) }).await;
            written?;
            (export, page) = next?;
        }
        write(page)?;
        out.flush().map_err(BackupError::export)?;
        Ok(export.keys())
    }

    async fn read_page(&self, mut export: Export) -> Result<(Export, ExportPage), BackupError> {
        let read = |open: Arc<Open>| async move {
            let (page, ()) = export.next_page(&*open.backend, |_| Ok(())).await?;
            Ok((export, page))
        };
        let page = self.state.call(false, read).await;
        page.map_err(BackupError::export)
    }

    /// Replaces the keys that are in a backup, leaves the others alone, and returns the number of
    /// records. Values keep their deadlines, and a record whose values have all expired is not stored.
    /// The last record of a key wins: an expired one deletes what an earlier one has stored.
    ///
    /// An import is not atomic: it stores the records in batches as it reads them, and other calls see
    /// them. One that has failed, or whose future was dropped, can be repeated.
    ///
    /// # Errors
    ///
    /// Fails if the backup is damaged or cut off, if a record cannot be [put](Self::put), or if
    /// `backup` fails. The error says which records were stored.
    pub async fn import(&self, mut backup: impl Read) -> Result<u64, BackupError> {
        let start = |open: Arc<Open>| async move {
            Ok(Import::new(
                &open.store,
                ImportOptions::default(),
                Surface::Rust,
            ))
        };
        let started = self.state.call(false, start).await;
        let mut import = started.map_err(|error| BackupError::import(error, Stored::default()))?;
        let mut buffer = vec![0; CHUNK_BYTES];
        loop {
            let length = read(&mut backup, &mut buffer);
            let length = length.map_err(|error| BackupError::import(error, import.stored()))?;
            import.push(&buffer[..length]);
            import = self.advance(import, length == 0).await?;
            if length == 0 {
                return Ok(import.stored().records);
            }
        }
    }

    /// Has the store's thread process what was pushed to `import`.
    async fn advance(&self, mut import: Import, is_at_end: bool) -> Result<Import, BackupError> {
        let mut stored = import.stored();
        let step = |open: Arc<Open>| async move {
            let to = Destination {
                store: &open.store,
                backend: &*open.shared,
                scheduler: &open.scheduler,
            };
            let result = match is_at_end {
                true => import.finish(to).await,
                false => import.store_full_batches(to).await,
            };
            Ok((import, result))
        };
        match self.state.call(true, step).await {
            Ok((import, Ok(()))) => Ok(import),
            Ok((import, Err(error))) => Err(BackupError::import(error, import.stored())),
            // The database has closed, before the step or during it.
            Err(error) => {
                stored.may_have_more = error.may_be_stored;
                Err(BackupError::import(error, stored))
            }
        }
    }
}

fn read(from: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    loop {
        match from.read(buffer) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            result => return result,
        }
    }
}
