//! Turns the pages of a scan into the lines of a backup.

use ringlab_core::internal::api::{Entry, Object, Scan};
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

    /// Returns the lines of the next page. The first page has the header, and the last the trailer.
    ///
    /// `reserve` is asked for the memory that the lines will need, and its result is returned with them.
    pub async fn next_page<R>(
        &mut self,
        backend: &dyn Backend,
        reserve: impl Fn(usize) -> ApiResult<R>,
    ) -> ApiResult<(Vec<u8>, R)> {
        let (page, reservation) = with_retries(|| async {
            let page = backend.scan(&self.scan).await?;
            let bytes = |entry: &Entry| entry.key.len() + Object::json_bytes(&entry.objects);
            let reservation = reserve(page.entries.iter().map(bytes).sum())?;
            Ok((page, reservation))
        })
        .await?;
        let mut lines = match self.has_started {
            true => Vec::new(),
            false => header(backend.estimated_keys()),
        };
        for entry in page.entries {
            write_record(&entry, &mut lines)?;
            self.keys += 1;
        }
        self.has_started = true;
        self.scan.cursor = page.cursor;
        if self.is_finished() {
            lines.extend(trailer(self.keys));
        }
        Ok((lines, reservation))
    }
}
