//! The store that is saved in IndexedDB.

mod engine;
mod import;
mod options;

use ringlab_core::kv;

pub use self::import::{ImportOptions, Imported};
pub use self::options::{Durability, SavedOptions};
use crate::connection::settle;
use crate::handle::{Handle, impl_store};
use crate::js;

/// A store that is saved in IndexedDB, and shared by all tabs and workers of a site, in Rust or JavaScript.
///
/// One of them owns the store, and another takes over when that goes. A write returns once it is on disk. A
/// page's calls take effect in the order in which their futures are first polled.
///
/// Clones are equal, and share a connection. That ends when the last of them and of their watches is dropped.
///
/// # Errors
///
/// Besides the codes of every store, a call can fail with these. Each message has the remedy.
///
/// | [Code](kv::Code) | Cause |
/// |---|---|
/// | `Locked` | A JavaScript page has opened the store for itself, or a tab runs an incompatible release. |
/// | `Unavailable` | The owner went without answering, or the site's data was cleared. |
/// | `Aborted` | The store was [cleared](Self::clear) after the write began. |
/// | `DiskFull` | The site's quota is used up, and the write is in memory only. |
/// | `StorageFailed`, `StorageDenied` | IndexedDB has failed, or the browser denies the page storage. |
/// | `Damaged` | A record cannot be read. See [`SavedOptions::on_damage`]. |
/// | `NewerFormat` | A later release wrote the store. |
/// | `Unsupported` | There is no IndexedDB, or there are no Web Locks, which need HTTPS or the local machine. |
#[derive(Clone, PartialEq)]
pub struct SavedStore(Handle);

impl_store!(SavedStore);

#[expect(clippy::missing_errors_doc, reason = "the type documents them")]
impl SavedStore {
    /// Opens or creates the store with this name, and waits until its owner has loaded it.
    pub async fn connect(name: &str) -> kv::Result<Self> {
        Self::connect_with(name, SavedOptions::new()).await
    }

    /// Like [`Self::connect`], with options.
    pub async fn connect_with(name: &str, options: SavedOptions) -> kv::Result<Self> {
        engine::inject();
        let store = Self(Handle::new(js::connect_to_saved(name, &options.into_js())));
        settle(store.connection().opened()).await?;
        Ok(store)
    }

    /// Deletes every key, for all tabs, as for a logout. No write or update that began earlier, in any tab,
    /// takes effect afterwards. Handles and watches carry on.
    pub async fn clear(&self) -> kv::Result<()> {
        settle(self.connection().clear()).await.map(drop)
    }

    /// Returns one snapshot of the store as a backup, in the format of `ringlab export`.
    pub async fn export(&self) -> kv::Result<String> {
        self.export_prefix("").await
    }

    /// Like [`Self::export`], for the keys that start with `prefix`.
    pub async fn export_prefix(&self, prefix: impl AsRef<[u8]>) -> kv::Result<String> {
        let backup = settle(self.connection().export(prefix.as_ref())).await?;
        Ok(backup.as_string().unwrap_or_default())
    }

    /// Writes the keys of a backup, for all tabs, whole or not at all. Other keys stay.
    pub async fn import(&self, backup: impl AsRef<[u8]>) -> kv::Result<Imported> {
        self.import_with(backup, ImportOptions::new()).await
    }

    /// Like [`Self::import`], with options.
    pub async fn import_with(
        &self,
        backup: impl AsRef<[u8]>,
        options: ImportOptions,
    ) -> kv::Result<Imported> {
        options.run(self.connection(), backup.as_ref()).await
    }

    /// Ends the watches of this handle and its clones, waits for their calls, and lets another tab own the
    /// store. Later calls fail with `Closed`.
    pub async fn close(&self) -> kv::Result<()> {
        settle(self.connection().close()).await.map(drop)
    }

    fn connection(&self) -> &js::Connection {
        &self.0.0
    }
}
