//! Exports and imports in short steps, between which the package can let other tasks run.

use js_sys::Map;
use ringlab_core::cluster::ImportOptions;
use ringlab_core::internal::cluster;
use ringlab_core::kv::ReadOptions;
use wasm_bindgen::prelude::*;

use super::reply::{failure, object};
use super::{Builder, Store, count, headroom};

/// An export in progress.
#[wasm_bindgen(js_name = RinglabExport)]
#[derive(Debug)]
pub struct Export(cluster::Export);

#[wasm_bindgen(js_class = RinglabExport)]
#[allow(
    clippy::missing_errors_doc,
    reason = "each method fails like `Cluster::export_with`"
)]
impl Export {
    /// Starts an export of the keys with a prefix.
    #[wasm_bindgen(constructor)]
    pub fn new(prefix: &[u8], r: Option<f64>) -> Result<Self, JsValue> {
        let options = ReadOptions::new().set(r.map(count), ReadOptions::r);
        let export = cluster::Export::new(prefix, options);
        export.map(Self).map_err(failure)
    }

    /// Returns the lines of the next page, or `undefined` after the last.
    #[wasm_bindgen(js_name = nextRecords)]
    pub fn next_records(&mut self, store: &Store) -> Result<Option<String>, JsValue> {
        self.0.next_records(&store.0).map_err(failure)
    }

    /// Returns the first line, once all pages have been read.
    #[must_use]
    pub fn header(&self) -> String {
        self.0.header()
    }

    /// Returns the last line, once all pages have been read.
    #[must_use]
    pub fn trailer(&self) -> String {
        self.0.trailer()
    }
}

/// An import in progress. The store stays as it is until [`Self::finish`].
#[wasm_bindgen(js_name = RinglabImport)]
#[derive(Debug)]
pub struct Import(cluster::Import);

#[wasm_bindgen(js_class = RinglabImport)]
#[allow(
    clippy::missing_errors_doc,
    reason = "each method fails like `Cluster::import_with`"
)]
impl Import {
    /// Starts to import a backup of about `bytes` into `store`. The new ETags depend on `seed`.
    #[wasm_bindgen(constructor)]
    pub fn new(
        store: &Store,
        seed: &[u8],
        bytes: usize,
        missing_only: bool,
        replace: bool,
    ) -> Result<Self, JsValue> {
        let options = ImportOptions::new()
            .missing_only(missing_only)
            .replace(replace);
        headroom::reserve_for_import(bytes);
        let import = cluster::Import::new(&store.0, seed, options);
        import.map(Self).map_err(failure)
    }

    /// Applies the next bytes of the backup.
    pub fn push(&mut self, chunk: &[u8]) -> Result<(), JsValue> {
        self.0.push(chunk).map_err(failure)
    }

    /// Applies the last records, and fails unless the backup is complete.
    #[wasm_bindgen(js_name = checkComplete)]
    pub fn check_complete(&mut self) -> Result<(), JsValue> {
        self.0.end().map_err(failure)
    }

    /// Abandons the import, and returns what it has written to.
    #[must_use]
    #[wasm_bindgen(js_name = intoDraft)]
    pub fn into_draft(self) -> Store {
        Store(self.0.into_draft())
    }

    /// Like [`Store::take_changes`], for the keys that have been imported.
    #[wasm_bindgen(js_name = takeChanges)]
    pub fn take_changes(&mut self, changes: &Map) -> Result<(), JsValue> {
        set_records(changes, self.0.take_changes().map_err(failure)?);
        Ok(())
    }

    /// Makes the import take effect, and returns `{ keys, expired, kept }`.
    pub fn finish(self, store: &mut Store) -> Result<JsValue, JsValue> {
        let imported = self.0.finish(&mut store.0).map_err(failure)?;
        Ok(object([
            ("keys", (imported.keys as f64).into()),
            ("expired", (imported.expired as f64).into()),
            ("kept", (imported.kept as f64).into()),
        ]))
    }
}

/// Sets each key in `map` to its record, or to `undefined` if it is missing.
pub(crate) fn set_records(map: &Map, records: Vec<(String, Option<Vec<u8>>)>) {
    for (key, line) in records {
        let record = line.as_deref().map(String::from_utf8_lossy);
        map.set(&key.into(), &record.as_deref().into());
    }
}
