//! An immutable set of keys with their request counts and sizes, indexed by token.
//!
//! Rows are sorted by (token, key). Requests and bytes are stored as prefix sums, so the load of a
//! token range takes one subtraction however many keys it contains. [`Census`] uses this to compute
//! the load on each node of a ring.
//!
//! [`Census`]: crate::keyspace::Census

pub(crate) mod appender;
mod arena;
mod builder;
pub(crate) mod census;
mod column;
mod hottest;
mod load;
pub(crate) mod sorting;
mod token_index;
#[cfg(test)]
mod tests;

use std::fmt;
use std::ops::Range;

pub use self::builder::KeyspaceBuilder;
pub use self::census::Census;
pub use self::load::{Imbalance, KEY_BYTES_MAX, KeyError, LOAD_MAX, Load};
pub(crate) use self::sorting::Sorting;
pub(crate) use crate::ring::hash::spread;

use self::arena::Arena;
use self::hottest::{BlockMaxima, Hottest};
use self::token_index::TokenIndex;
use crate::ring::TokenRange;
use crate::ring::hash::{Token, token};

/// Keys and their load, sorted by token. Uses 28 bytes per key in addition to the key itself.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::ring::hash::Token;
/// use ringlab::keyspace::{KeyError, KeyspaceBuilder};
/// use ringlab::ring::TokenRange;
///
/// let mut builder = KeyspaceBuilder::new(1_000);
/// builder.push(b"left-pad", 40, None)?;
/// builder.push(b"is-odd", 2, Some(512))?;
/// builder.push(b"left-pad", 2, None)?;
/// let keyspace = builder.finish();
///
/// assert_eq!(keyspace.len(), 2);
/// assert_eq!(keyspace.load(TokenRange::whole(Token(7))).requests, 44);
/// let row = keyspace.find(b"left-pad").expect("it was pushed");
/// assert_eq!((keyspace.key(row), keyspace.load_of(row).requests), (&b"left-pad"[..], 42));
/// assert_eq!(keyspace.value(row), b"42");
/// # Ok::<(), KeyError>(())
/// ```
pub struct Keyspace {
    tokens: Vec<Token>,
    /// Each key's offset in `keys`.
    offsets: Vec<u32>,
    /// Prefix sums of requests, with one more entry than there are rows.
    requests_before: Vec<u64>,
    /// Prefix sums of bytes, with one more entry than there are rows.
    bytes_before: Vec<u64>,
    keys: Arena,
    token_index: TokenIndex,
    maxima: BlockMaxima,
}

/// An iterator over the rows in a token range, clockwise, returned by [`Keyspace::rows`]. It covers
/// up to two contiguous runs, because a range may wrap past token 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rows {
    runs: [Range<u32>; 2],
}

impl Keyspace {
    /// Returns the number of distinct keys. Rows are numbered `0..len`. O(1).
    #[must_use]
    pub fn len(&self) -> u32 {
        u32::try_from(self.tokens.len()).expect("a builder takes fewer than 2^32 keys")
    }

    /// Returns whether the keyspace has no keys. O(1).
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.tokens.is_empty()
    }

    /// Returns the combined load of all keys. O(1).
    #[must_use]
    pub fn total(&self) -> Load {
        self.load_before(self.len())
    }

    /// Returns a row's token. O(1).
    ///
    /// # Panics
    ///
    /// Panics if `row` is out of bounds.
    #[must_use]
    pub fn token(&self, row: u32) -> Token {
        self.tokens[row as usize]
    }

    /// Returns the sorted tokens of `rows` in O(1). Panics if the range is out of bounds.
    pub(crate) fn tokens(&self, rows: Range<u32>) -> &[Token] {
        &self.tokens[rows.start as usize..rows.end as usize]
    }

    /// Returns a row's key. O(1).
    ///
    /// # Panics
    ///
    /// Panics if `row` is out of bounds.
    #[must_use]
    pub fn key(&self, row: u32) -> &[u8] {
        self.keys.get(self.offsets[row as usize])
    }

    /// Returns the load of a single row. O(1).
    ///
    /// # Panics
    ///
    /// Panics if `row` is out of bounds.
    #[must_use]
    pub fn load_of(&self, row: u32) -> Load {
        self.load_before(row + 1) - self.load_before(row)
    }

    /// Returns the value the store serves for a preloaded row: its request count in decimal. O(1).
    ///
    /// # Panics
    ///
    /// Panics if `row` is out of bounds.
    #[must_use]
    pub fn value(&self, row: u32) -> Vec<u8> {
        self.load_of(row).requests.to_string().into_bytes()
    }

    /// Finds the row that holds `key`. O(1) for uniformly distributed tokens, O(log keys)
    /// otherwise.
    #[must_use]
    pub fn find(&self, key: &[u8]) -> Option<u32> {
        self.row_at(token(key), key)
    }

    /// Finds the row that holds `key`, given its precomputed token.
    pub(crate) fn row_at(&self, token: Token, key: &[u8]) -> Option<u32> {
        let end = self.rows_up_to(token);
        (0..end)
            .rev()
            .take_while(|&row| self.token(row) == token)
            .find(|&row| self.key(row) == key)
    }

    /// Iterates clockwise over the rows in `range`. O(log keys).
    #[must_use]
    pub fn rows(&self, range: TokenRange) -> Rows {
        let (from, to) = (self.rows_up_to(range.after), self.rows_up_to(range.to));
        let runs = if range.after < range.to {
            [from..to, to..to]
        } else {
            [from..self.len(), 0..to]
        };
        Rows { runs }
    }

    /// Returns the combined load of the keys in `range`. O(log keys).
    #[must_use]
    pub fn load(&self, range: TokenRange) -> Load {
        self.load_of_rows(&self.rows(range))
    }

    /// Returns the combined load of `rows`, which must come from this keyspace. O(1).
    ///
    /// # Panics
    ///
    /// Panics if a row is out of bounds.
    #[must_use]
    pub fn load_of_rows(&self, rows: &Rows) -> Load {
        rows.runs
            .iter()
            .map(|run| self.load_before(run.end) - self.load_before(run.start))
            .sum()
    }

    /// Returns up to `limit` of the most requested rows in `ranges`, which must not overlap. The
    /// result is sorted by descending request count, then by row.
    ///
    /// Blocks of 128 keys are skipped if their maximum is too low to qualify. The cost is O(log
    /// keys) per range and O(1) per block, plus the keys in the blocks that are scanned.
    #[must_use]
    pub fn hottest(&self, ranges: impl IntoIterator<Item = TokenRange>, limit: usize) -> Vec<u32> {
        let mut hottest = Hottest::new(limit);
        for range in ranges {
            for run in self.rows(range).runs {
                hottest.scan(run, &self.maxima, |row| self.requests_of(row));
            }
        }
        hottest.into_rows()
    }

    /// Counts the rows whose token is at most `token`.
    fn rows_up_to(&self, token: Token) -> u32 {
        let candidates = self.token_index.candidates(token);
        let count = self.tokens[candidates.start as usize..candidates.end as usize]
            .partition_point(|&other| other <= token);
        candidates.start + u32::try_from(count).expect("the row count fits in u32")
    }

    fn load_before(&self, row: u32) -> Load {
        Load {
            keys: u64::from(row),
            requests: self.requests_before[row as usize],
            bytes: self.bytes_before[row as usize],
        }
    }

    fn requests_of(&self, row: u32) -> u64 {
        self.requests_before[row as usize + 1] - self.requests_before[row as usize]
    }
}

impl Default for Keyspace {
    /// Returns an empty keyspace.
    fn default() -> Self {
        KeyspaceBuilder::new(0).finish()
    }
}

impl fmt::Debug for Keyspace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keyspace")
            .field("total", &self.total())
            .finish_non_exhaustive()
    }
}

impl Rows {
    /// Returns the remaining rows as two contiguous runs, clockwise. Either may be empty. O(1).
    #[must_use]
    pub fn runs(&self) -> [Range<u32>; 2] {
        self.runs.clone()
    }
}

impl Iterator for Rows {
    type Item = u32;

    fn next(&mut self) -> Option<u32> {
        let [first, second] = &mut self.runs;
        first.next().or_else(|| second.next())
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let remaining = self.runs.iter().map(ExactSizeIterator::len).sum();
        (remaining, Some(remaining))
    }
}

impl ExactSizeIterator for Rows {}
