//! Turns the pages of a scan into the lines of a backup.

use ringlab_core::internal::api::{Entry, Exclusion, Object, Scan};
use ringlab_core::internal::backup::{header, trailer, write_record};

use super::with_retries;
use crate::api_error::ApiResult;
use crate::backend::Backend;

/// An export in progress.
pub struct Export {
    scan: Scan,
    keys: u64,
    has_started: bool,
}

/// A page that has been read. Formatting it needs no store, and so can overlap the reading of the next.
pub struct ExportPage {
    /// Set in the first page.
    estimated_keys: Option<u64>,
    entries: Vec<Entry>,
    /// Set in the last page.
    total_keys: Option<u64>,
    exclusion: Exclusion,
}

impl Export {
    pub const fn new(scan: Scan) -> Self {
        Self {
            scan,
            keys: 0,
            has_started: false,
        }
    }

    /// Returns the number of keys so far.
    pub(crate) const fn keys(&self) -> u64 {
        self.keys
    }

    pub const fn is_finished(&self) -> bool {
        self.has_started && self.scan.cursor.is_none()
    }

    /// Reads the next page.
    ///
    /// `reserve` is asked for the memory that its lines will need, and the result is returned with the page.
    pub async fn next_page<R>(
        &mut self,
        backend: &dyn Backend,
        reserve: impl Fn(usize) -> ApiResult<R>,
    ) -> ApiResult<(ExportPage, R)> {
        let (page, reservation) = with_retries(|| async {
            let page = backend.scan(&self.scan).await?;
            let bytes = |entry: &Entry| entry.key.len() + Object::json_bytes(&entry.objects);
            let reservation = reserve(page.entries.iter().map(bytes).sum())?;
            Ok((page, reservation))
        })
        .await?;
        let is_first = !std::mem::replace(&mut self.has_started, true);
        self.keys += page.entries.len() as u64;
        self.scan.cursor = page.cursor;
        let page = ExportPage {
            estimated_keys: is_first.then(|| backend.estimated_keys()),
            entries: page.entries,
            total_keys: self.is_finished().then_some(self.keys),
            exclusion: self.scan.exclusion,
        };
        Ok((page, reservation))
    }
}

impl ExportPage {
    /// Formats the page. The first page has the backup's header, and the last its trailer.
    pub fn into_lines(self) -> ApiResult<Vec<u8>> {
        let mut lines = self.estimated_keys.map(header).unwrap_or_default();
        for entry in self.entries {
            write_record(&entry, self.exclusion, &mut lines)?;
        }
        lines.extend(self.total_keys.into_iter().flat_map(trailer));
        Ok(lines)
    }
}
