//! A bucket index that narrows the binary search for a token.
//!
//! The ring is split into equal-width buckets. Tokens are uniformly distributed, so each bucket
//! holds about [`KEYS_PER_BUCKET`] keys whatever the size of the dataset.

use std::ops::Range;

use crate::ring::hash::Token;

/// Target mean number of keys per bucket.
const KEYS_PER_BUCKET: usize = 8;

/// Maps each bucket to its rows.
pub(super) struct TokenIndex {
    /// Shifting a token right by this amount gives its bucket.
    shift: u32,
    /// The first row of each bucket, followed by the total row count.
    first: Vec<u32>,
}

impl TokenIndex {
    /// Creates an index sized for `rows` rows. Call `record` for each row, then `finish`.
    pub(super) fn new(rows: usize) -> Self {
        let buckets = (rows / KEYS_PER_BUCKET).next_power_of_two().max(2);
        let mut first = Vec::with_capacity(buckets + 1);
        first.push(0);
        Self {
            shift: u64::BITS - buckets.trailing_zeros(),
            first,
        }
    }

    /// Records a row's token. Rows must be recorded in order.
    pub(super) fn record(&mut self, token: Token, row: u32) {
        self.fill_to(self.bucket(token), row);
    }

    /// Completes the index after the last row.
    pub(super) fn finish(&mut self, rows: u32) {
        self.fill_to(1 << (u64::BITS - self.shift), rows);
    }

    /// Returns the rows in the bucket that contains `token`.
    pub(super) fn candidates(&self, token: Token) -> Range<u32> {
        let bucket = self.bucket(token);
        self.first[bucket]..self.first[bucket + 1]
    }

    fn bucket(&self, token: Token) -> usize {
        usize::try_from(token.0 >> self.shift).expect("bucket indices fit in usize")
    }

    fn fill_to(&mut self, bucket: usize, row: u32) {
        while self.first.len() <= bucket {
            self.first.push(row);
        }
    }
}
