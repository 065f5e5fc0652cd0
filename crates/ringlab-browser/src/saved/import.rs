//! The options and the result of an import.

use std::fmt;

use js_sys::Reflect;
use ringlab_core::kv;
use wasm_bindgen::prelude::*;

use crate::connection::settle;
use crate::js;

/// The options of [`SavedStore::import_with`](super::SavedStore::import_with).
#[derive(Default)]
#[must_use]
pub struct ImportOptions {
    missing_only: bool,
    replace: bool,
    on_progress: Option<Box<dyn FnMut(f64)>>,
}

/// What an import has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Imported {
    /// The number of records applied.
    pub keys: u64,
    /// How many of `keys` had already expired.
    pub expired: u64,
    /// The number of records that [`ImportOptions::missing_only`] left out.
    pub kept: u64,
}

impl ImportOptions {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Leaves the keys that have a value as they are.
    pub const fn missing_only(mut self, missing_only: bool) -> Self {
        self.missing_only = missing_only;
        self
    }

    /// Deletes all other keys, and ends earlier writes as [`clear`](super::SavedStore::clear) does.
    pub const fn replace(mut self, replace: bool) -> Self {
        self.replace = replace;
        self
    }

    /// Reports now and then the fraction that is done. That only rises, and is 1 once the import has taken
    /// effect.
    pub fn on_progress(mut self, report: impl FnMut(f64) + 'static) -> Self {
        self.on_progress = Some(Box::new(report));
        self
    }

    pub(super) async fn run(self, store: &js::Connection, backup: &[u8]) -> kv::Result<Imported> {
        let on_progress = self.on_progress.map_or_default(|report| {
            Closure::<dyn FnMut(f64)>::own_aborting(report).into_js_value()
        });
        let importing = store.import(backup, self.missing_only, self.replace, &on_progress);
        let counts = settle(importing).await?;
        let count = |name: &str| {
            let count = Reflect::get(&counts, &name.into()).unwrap_or_default();
            count.as_f64().unwrap_or_default() as u64
        };
        Ok(Imported {
            keys: count("keys"),
            expired: count("expired"),
            kept: count("kept"),
        })
    }
}

impl fmt::Debug for ImportOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ImportOptions")
            .field("missing_only", &self.missing_only)
            .field("replace", &self.replace)
            .finish_non_exhaustive()
    }
}
