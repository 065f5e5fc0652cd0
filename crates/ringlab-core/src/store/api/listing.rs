//! Collects one response of a listing from the pages that a store scans.

use std::fmt;
use std::ops::RangeInclusive;

use super::cursor::CURSOR_MARK;
use super::error::in_range;
use super::{ApiError, ApiResult, Object, Quorum, check_key};
use crate::sorted;
use crate::store::protocol::layout::Placement;

const DEFAULT_KEYS: u32 = 1000;
/// Roughly the size of an entry's field names and punctuation in JSON.
const ENTRY_SYNTAX_BYTES: usize = 64;
/// The factor by which a scan's surplus grows with each short page, and the most that it reaches.
const SURPLUS_GROWTH: usize = 16;
const SURPLUS_MAX: usize = 10_000;

/// A request for a bounded part of a store's keys.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Scan {
    /// What the keys must start with.
    pub prefix: Vec<u8>,
    /// Whether the keys must come in byte order.
    pub order: Order,
    /// Set only with [`Order::Required`].
    pub bounds: Bounds,
    /// The cursor of the previous page.
    pub cursor: Option<String>,
    /// Maximum number of entries. Only an unordered scan exceeds it, to keep equal hashes together.
    pub limit: usize,
    /// What to return for each key.
    pub content: Content,
    /// The number of replicas that must answer for each key.
    pub quorum: Quorum,
    /// What to advise if a key cannot be read.
    pub exclusion: Exclusion,
    /// How many keys to examine beyond `limit`, because earlier pages came short.
    surplus: usize,
}

/// How the caller of a scan or an export can get past a key that makes it fail. It displays as advice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exclusion {
    /// The caller chooses the prefix.
    ByPrefix,
    /// The caller must read the whole store, so the key has to go.
    ByRemoval,
}

impl fmt::Display for Exclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ByPrefix => "choose a prefix that excludes it",
            Self::ByRemoval => "move or delete it",
        })
    }
}

/// How much a scan depends on the byte order of its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// The store uses the order in which it keeps its records, which is fastest for reading them all.
    Stored,
    /// Byte order if the store keeps its keys so.
    Preferred,
    /// Byte order, or else an error.
    Required,
}

/// The range and the direction of an ordered listing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Bounds {
    /// The lowest key, inclusive.
    pub start: Option<Vec<u8>>,
    /// The key to stop before, which is the upper bound in either direction.
    pub end: Option<Vec<u8>>,
    /// Whether the highest key comes first.
    pub reverse: bool,
}

/// What a scan returns for each key. The store may return more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// Only the key.
    Keys,
    /// The key's values.
    Values,
    /// The key's values, context and entity tag.
    Entries,
}

/// A listing as a client asked for it, decoded but not yet checked.
#[derive(Clone, Debug, Default)]
pub struct ListingArguments {
    /// What the keys must start with.
    pub prefix: Vec<u8>,
    /// Anything but the default requires byte order.
    pub bounds: Bounds,
    /// Requires byte order even without bounds.
    pub ordered: bool,
    /// Whether to return the values too.
    pub values: bool,
    /// The cursor of the previous response. An empty one is the same as none.
    pub cursor: Option<String>,
    /// Maximum number of keys in the response.
    pub limit: Option<u32>,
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
#[derive(Clone, Debug, Default)]
pub struct Entry {
    /// The key.
    pub key: Vec<u8>,
    /// The key's distinct values.
    pub objects: Vec<Object>,
    /// The context of a write that replaces them.
    pub context: Option<String>,
    /// Their entity tag, with its quotes.
    pub etag: Option<String>,
}

/// One response of a listing, in progress.
#[derive(Debug)]
pub struct Listing {
    scan: Scan,
    entries: Vec<Entry>,
    bytes: usize,
}

impl Scan {
    /// Starts a scan of all the keys with `prefix`, and their values.
    #[must_use]
    pub fn new(prefix: Vec<u8>, quorum: Quorum) -> Self {
        Self {
            prefix,
            order: Order::Stored,
            bounds: Bounds::default(),
            cursor: None,
            limit: usize::MAX,
            content: Content::Values,
            quorum,
            exclusion: Exclusion::ByPrefix,
            surplus: 0,
        }
    }

    /// Returns how many keys an ordered page may examine. It exceeds the limit where keys turn out to
    /// have expired, so that a small limit does not pass them one round at a time.
    #[must_use]
    pub const fn window(&self) -> usize {
        self.limit.saturating_add(self.surplus)
    }

    /// Returns whether to read the next page in byte order. A scan keeps the order in which it began.
    #[must_use]
    pub fn is_ordered(&self) -> bool {
        let began_ordered = self.cursor.as_ref().map(|at| at.starts_with(CURSOR_MARK));
        !matches!(
            (self.order, began_ordered),
            (Order::Stored, _) | (Order::Preferred, Some(false))
        )
    }

    /// Returns whether a store that has to sort its keys must do so. Without bounds, it does only if
    /// the client asked, because it must read all keys of the range before it can return the first.
    #[must_use]
    pub fn requires_order(&self) -> bool {
        let began_ordered = self
            .cursor
            .as_ref()
            .is_some_and(|at| at.starts_with(CURSOR_MARK));
        self.order == Order::Required || (self.order == Order::Preferred && began_ordered)
    }

    /// Returns the number of nodes that must answer for each token.
    pub(crate) fn replicas_needed(&self, placement: &Placement) -> ApiResult<u32> {
        let quorum = self.quorum.options().quorum_config(placement.sizes);
        let quorum = quorum.map_err(ApiError::bad_request)?;
        Ok(quorum.limited_to(placement.ring.storage_nodes()).r)
    }

    /// Advances the cursor past `page`. Returns whether to fetch another page.
    pub fn advance(&mut self, page: &Page) -> bool {
        self.cursor.clone_from(&page.cursor);
        self.limit = self.limit.saturating_sub(page.entries.len());
        self.surplus = (self.surplus.max(1) * SURPLUS_GROWTH).min(SURPLUS_MAX);
        self.cursor.is_some() && self.limit > 0
    }
}

impl Listing {
    /// The numbers of keys that a client may ask for.
    pub const LIMITS: RangeInclusive<u32> = 1..=10_000;
    /// A response ends early once its keys and values reach this size.
    pub(crate) const BYTES_MAX: usize = 1 << 20;

    /// Starts a response from a client's input.
    ///
    /// # Errors
    ///
    /// Fails if the limit is outside [`Self::LIMITS`].
    pub fn new(arguments: ListingArguments) -> ApiResult<Self> {
        let limit = in_range("limit", arguments.limit, Self::LIMITS)?;
        let needs_order = arguments.ordered || arguments.bounds != Bounds::default();
        let scan = Scan {
            prefix: arguments.prefix,
            order: if needs_order {
                Order::Required
            } else {
                Order::Preferred
            },
            bounds: arguments.bounds,
            cursor: arguments.cursor.filter(|text| !text.is_empty()),
            limit: limit.unwrap_or(DEFAULT_KEYS) as usize,
            content: if arguments.values {
                Content::Entries
            } else {
                Content::Keys
            },
            quorum: arguments.quorum,
            exclusion: Exclusion::ByPrefix,
            surplus: 0,
        };
        Ok(Self {
            scan,
            entries: Vec::new(),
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
        let mut entries = page.entries;
        entries.retain(|entry| check_key(&entry.key).is_ok());
        for entry in &entries {
            self.bytes += escaped_length(&entry.key);
            if let (Some(context), Some(etag)) = (&entry.context, &entry.etag) {
                self.bytes += ENTRY_SYNTAX_BYTES + context.len() + etag.len();
            }
            self.bytes += Object::json_bytes(&entry.objects);
        }
        if self.entries.is_empty() {
            self.entries = entries;
        } else {
            self.entries.append(&mut entries);
        }
        has_more && self.bytes < Self::BYTES_MAX
    }

    /// Returns roughly the size of the response so far.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the entries, and a cursor if the listing continues on another page.
    #[must_use]
    pub fn finish(mut self) -> (Vec<Entry>, Option<String>) {
        // A listing that fits in one response is then in order on every store.
        if self.scan.order == Order::Preferred {
            sorted::sort_by(&mut self.entries, |one, other| one.key.cmp(&other.key));
        }
        (self.entries, self.scan.cursor)
    }
}

/// Returns the most characters that `key` has in a response, where any byte but a letter or a digit may take three.
fn escaped_length(key: &[u8]) -> usize {
    // Testing each byte instead takes a tenth of the time of a listing.
    const WIDTHS: [u8; 256] = {
        let (mut widths, mut byte) = ([3; 256], 0u8);
        while byte.is_ascii() {
            if byte.is_ascii_alphanumeric() {
                widths[byte as usize] = 1;
            }
            byte += 1;
        }
        widths
    };
    let width = |&byte: &u8| usize::from(WIDTHS[usize::from(byte)]);
    key.iter().map(width).sum()
}
