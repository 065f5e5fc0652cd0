//! Writes a backup one page at a time.

use crate::cluster::Cluster;
use crate::kv::{ReadOptions, Result};
use crate::store::api::Exclusion;
use crate::store::api::Scan;
use crate::store::backup;

/// An export in progress, for a caller that must not block for long. It is not part of the stable API.
#[derive(Debug)]
pub struct Export {
    scan: Scan,
    has_more: bool,
    keys: u64,
}

#[doc(hidden)]
impl Export {
    /// Starts an export of the keys with `prefix`.
    pub fn new(prefix: &[u8], options: ReadOptions) -> Result<Self> {
        Ok(Self {
            scan: Scan::new(prefix.to_vec(), options.quorum()?),
            has_more: true,
            keys: 0,
        })
    }

    /// Returns the lines of the next page, which may be empty, or `None` after the last page. The backup is
    /// a snapshot only if `cluster` does not change between the calls.
    pub fn next_records(&mut self, cluster: &Cluster) -> Result<Option<String>> {
        if !self.has_more {
            return Ok(None);
        }
        let explain =
            |error| cluster.explain(error, &Vec::from_iter(cluster.crashed.keys().copied()));
        let page = cluster.scan_stored(&self.scan).map_err(explain)?;
        self.has_more = self.scan.advance(&page);
        let mut records = Vec::new();
        for entry in &page.entries {
            backup::write_record(entry, Exclusion::ByPrefix, &mut records)?;
            self.keys += 1;
        }
        Ok(Some(text(records)))
    }

    /// Returns the first line of the backup, once all pages have been read.
    #[must_use]
    pub fn header(&self) -> String {
        text(backup::header(self.keys))
    }

    /// Returns the last line of the backup, once all pages have been read.
    #[must_use]
    pub fn trailer(&self) -> String {
        text(backup::trailer(self.keys))
    }
}

fn text(json: Vec<u8>) -> String {
    String::from_utf8(json).expect("JSON is UTF-8")
}
