//! Collects one response of a listing from the pages that a store scans.

use std::ops::RangeInclusive;

use super::error::in_range;
use super::{ApiResult, Object, Quorum, check_key};

const DEFAULT_KEYS: u32 = 1000;
/// A response ends early once its keys reach this size.
const RESPONSE_BYTES_MAX: usize = 1 << 20;

/// A request for a bounded part of a store's keys.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Scan {
    /// What the keys must start with.
    pub prefix: Vec<u8>,
    /// The cursor of the previous page.
    pub cursor: Option<String>,
    /// Maximum number of entries. It is exceeded only to keep keys with the same hash together.
    pub limit: usize,
    /// Allows the store to leave out the values.
    pub keys_only: bool,
    /// The number of replicas that must answer for each key.
    pub quorum: Quorum,
}

/// The result of a [`Scan`]. It may be empty without being the last.
#[derive(Debug)]
pub struct Page {
    /// The keys that were found.
    pub entries: Vec<Entry>,
    /// Where to continue, or `None` at the end.
    pub cursor: Option<String>,
}

/// A key with at least one value.
#[derive(Debug)]
pub struct Entry {
    /// The key.
    pub key: Vec<u8>,
    /// Its distinct values.
    pub objects: Vec<Object>,
}

/// One response of a listing, in progress.
#[derive(Debug)]
pub struct Listing {
    scan: Scan,
    keys: Vec<Vec<u8>>,
    bytes: usize,
}

impl Scan {
    /// Starts a scan of all the keys with `prefix`, and their values.
    #[must_use]
    pub const fn new(prefix: Vec<u8>, quorum: Quorum) -> Self {
        Self {
            prefix,
            cursor: None,
            limit: usize::MAX,
            keys_only: false,
            quorum,
        }
    }

    /// Advances the cursor past `page`. Returns whether to fetch another page.
    pub fn advance(&mut self, page: &Page) -> bool {
        self.cursor.clone_from(&page.cursor);
        self.limit = self.limit.saturating_sub(page.entries.len());
        self.cursor.is_some() && self.limit > 0
    }
}

impl Listing {
    /// The numbers of keys that a client may ask for.
    pub const LIMITS: RangeInclusive<u32> = 1..=10_000;

    /// Starts a response from a client's input. An empty cursor is the same as none.
    ///
    /// # Errors
    ///
    /// Fails if `limit` is outside [`Self::LIMITS`].
    pub fn new(
        prefix: Vec<u8>,
        cursor: Option<&str>,
        limit: Option<u32>,
        quorum: Quorum,
    ) -> ApiResult<Self> {
        let scan = Scan {
            cursor: cursor.filter(|text| !text.is_empty()).map(str::to_owned),
            limit: in_range("limit", limit, Self::LIMITS)?.unwrap_or(DEFAULT_KEYS) as usize,
            keys_only: true,
            ..Scan::new(prefix, quorum)
        };
        Ok(Self {
            scan,
            keys: Vec::new(),
            bytes: 0,
        })
    }

    /// Returns the scan to run next.
    #[must_use]
    pub const fn scan(&self) -> &Scan {
        &self.scan
    }

    /// Adds the result of that scan. Returns whether to run another, which the driver may decline.
    pub fn add(&mut self, page: Page) -> bool {
        let has_more = self.scan.advance(&page);
        for Entry { key, .. } in page.entries {
            if check_key(&key).is_ok() {
                let escapes = key.iter().filter(|byte| !byte.is_ascii_alphanumeric());
                self.bytes += key.len() + 2 * escapes.count();
                self.keys.push(key);
            }
        }
        has_more && self.bytes < RESPONSE_BYTES_MAX
    }

    /// Returns an upper bound on the size of the keys so far, when percent-encoded.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the keys, and a cursor if the listing continues on another page.
    #[must_use]
    pub fn finish(self) -> (Vec<Vec<u8>>, Option<String>) {
        (self.keys, self.scan.cursor)
    }
}
