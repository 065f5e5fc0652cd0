//! Lists the keys of an unordered store in byte order.
//!
//! The driver scans the whole store once, and offers each key to [`SortedKeys`]. That keeps the first
//! ones of the listing, as many as fit, and serves pages from them. The rest take another scan.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Included, Unbounded};

use super::scan::SLICE_BYTES;
use super::{ApiResult, Code, Page, Remedy, Scan, check_key};
use crate::store::storage::{KeyRange, boundary};

/// Roughly what a key takes in memory besides its bytes.
const KEY_OVERHEAD_BYTES: usize = 48;

/// The first keys of a listing, from the position at which a scan of the store began.
#[derive(Debug)]
pub struct SortedKeys {
    prefix: Vec<u8>,
    /// What was left of the listing when the scan began.
    range: KeyRange,
    /// The boundary beyond which keys have been dropped, if any have.
    stop: Option<Vec<u8>>,
    keys: BTreeSet<Box<[u8]>>,
    bytes: usize,
    /// The size of all the offered keys in `range`, including those that were dropped.
    matched_bytes: usize,
}

impl SortedKeys {
    /// The most memory that one listing's keys take.
    pub const BYTES_MAX: usize = 16 << 20;
    /// The largest listing. It bounds the number of scans that reading all of it takes.
    pub(crate) const MATCHED_BYTES_MAX: usize = 8 * Self::BYTES_MAX;

    /// Starts to collect the keys from the cursor of `scan` on.
    ///
    /// # Errors
    ///
    /// Fails if the cursor is invalid.
    pub fn new(scan: &Scan) -> ApiResult<Self> {
        Ok(Self {
            prefix: scan.prefix.clone(),
            range: scan.range()?,
            stop: None,
            keys: BTreeSet::new(),
            bytes: 0,
            matched_bytes: 0,
        })
    }

    /// Returns roughly the memory in use.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Adds a key of the store, if it is among the first of the listing. Keys may repeat.
    ///
    /// # Errors
    ///
    /// Fails once the listing exceeds [`Self::MATCHED_BYTES_MAX`].
    pub fn offer(&mut self, key: Vec<u8>) -> ApiResult<()> {
        if !self.range.contains(&key) || check_key(&key).is_err() {
            return Ok(());
        }
        let bytes = key.len() + KEY_OVERHEAD_BYTES;
        self.matched_bytes += bytes;
        if self.matched_bytes > Self::MATCHED_BYTES_MAX {
            return Err(Code::Unsupported.error(format!(
                "the listing's keys exceed the {} MiB that can be sorted, at {KEY_OVERHEAD_BYTES} \
                 bytes more than its length for each",
                Self::MATCHED_BYTES_MAX >> 20
            )).advise(Remedy::NarrowListing));
        }
        let is_before = |stop: &Vec<u8>| (key < *stop) != self.range.reverse;
        if self.stop.as_ref().is_none_or(is_before) && self.keys.insert(key.into()) {
            self.bytes += bytes;
            self.shrink_to(Self::BYTES_MAX);
        }
        Ok(())
    }

    /// Drops the last keys until the rest fit in `bytes`. One always stays, so the listing advances.
    pub fn shrink_to(&mut self, bytes: usize) {
        while self.bytes > bytes && self.keys.len() > 1 {
            let (dropped, last) = match self.range.reverse {
                true => (self.keys.pop_first(), self.keys.first()),
                false => (self.keys.pop_last(), self.keys.last()),
            };
            if let (Some(dropped), Some(last)) = (dropped, last) {
                self.bytes -= dropped.len() + KEY_OVERHEAD_BYTES;
                self.stop = Some(boundary(last, &dropped));
            }
        }
    }

    /// Returns whether the next page of `scan` begins among these keys.
    ///
    /// # Errors
    ///
    /// Fails if the cursor is invalid.
    pub fn serves(&self, scan: &Scan) -> ApiResult<bool> {
        let mut rest = self.range.clone();
        if let Some(position) = scan.position()? {
            rest.skip_to(position);
        }
        let has_keys = self.stop.is_none() || !is_empty(&self.held_part(rest.clone()));
        Ok(self.prefix == scan.prefix && rest == scan.range()? && has_keys)
    }

    /// Returns the cursor of an empty page, for use while the scan of the store goes on.
    ///
    /// # Errors
    ///
    /// Fails if the cursor of `scan` is invalid.
    pub fn cursor_in_place(scan: &Scan) -> ApiResult<String> {
        Ok(scan.cursor_at(scan.position()?.as_deref()))
    }

    /// Returns up to `limit` keys from the cursor of a `scan` that this [serves](Self::serves), and
    /// the cursor after them. The whole store must have been offered.
    ///
    /// # Errors
    ///
    /// Fails if the cursor is invalid.
    pub fn page(&self, scan: &Scan, limit: usize) -> ApiResult<(Vec<Vec<u8>>, Option<String>)> {
        let range = self.held_part(scan.range()?);
        if is_empty(&range) {
            return Ok((Vec::new(), None));
        }
        let end = range.end.as_deref().map_or(Unbounded, Excluded);
        let mut keys = self.keys.range::<[u8], _>((Included(&*range.start), end));
        let mut next = || match range.reverse {
            true => keys.next_back(),
            false => keys.next(),
        };
        let mut page = Vec::<Vec<u8>>::new();
        let mut bytes = 0;
        let mut stop = self.stop.clone();
        while let Some(key) = next() {
            let is_full = page.len() >= limit || bytes >= SLICE_BYTES;
            if is_full && let Some(last) = page.last() {
                stop = Some(boundary(last, key));
                break;
            }
            bytes += key.len() as u64;
            page.push(key.to_vec());
        }
        Ok((page, stop.map(|stop| scan.cursor_at(Some(&stop)))))
    }

    /// Ends a page at the limit of `scan`, if it was made from a larger [window](Scan::window).
    pub fn cut_to_limit(scan: &Scan, page: &mut Page) {
        if let Some([last, next, ..]) = page.entries.get(scan.limit.saturating_sub(1)..) {
            page.cursor = Some(scan.cursor_at(Some(&boundary(&last.key, &next.key))));
            page.entries.truncate(scan.limit);
        }
    }

    /// Cuts off the part of `range` whose keys have been dropped.
    fn held_part(&self, mut range: KeyRange) -> KeyRange {
        if let Some(stop) = &self.stop {
            range.stop_at(stop.clone());
        }
        range
    }
}

fn is_empty(range: &KeyRange) -> bool {
    range.end.as_ref().is_some_and(|end| *end <= range.start)
}
