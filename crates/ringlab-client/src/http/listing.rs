//! Lists keys, page by page.

use std::vec;

use serde::Deserialize;

use super::{Client, Method, Quorum, Versions, decode_key, encode, encode_key, failure};
use crate::{ApiError, ListedValues};

const PAGE_KEYS: u64 = 1000;

/// Which keys to list.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ListOptions {
    /// What the keys must start with.
    pub prefix: Vec<u8>,
    /// The lowest key, inclusive.
    pub start: Option<Vec<u8>>,
    /// The upper bound, exclusive.
    pub end: Option<Vec<u8>>,
    /// Whether the highest key comes first.
    pub reverse: bool,
    /// Maximum number of keys.
    pub limit: Option<u64>,
    /// The replicas to wait for.
    pub quorum: Quorum,
}

/// A key from a listing. It can be passed as it is to any method that takes a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedKey {
    bytes: Vec<u8>,
    encoded: String,
}

impl ListedKey {
    /// Returns the key as the server listed it, percent-encoded.
    pub fn encoded(&self) -> &str {
        &self.encoded
    }
}

impl AsRef<[u8]> for ListedKey {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// The iterator of [`Client::list`]. It ends after a request has failed.
#[must_use]
pub struct Keys<'a>(Pages<'a>);

/// The iterator of [`Client::entries`]. It ends after a request has failed.
#[must_use]
pub struct Entries<'a>(Pages<'a>);

struct Pages<'a> {
    client: &'a Client,
    /// Its `limit` counts down.
    options: ListOptions,
    has_values: bool,
    keys: vec::IntoIter<String>,
    values: vec::IntoIter<ListedValues>,
    cursor: Option<String>,
    is_last_page: bool,
    /// Set once the server has refused an order that the listing can do without.
    is_unordered: bool,
    /// The last key that came in order.
    last_ordered: Vec<u8>,
}

#[derive(Deserialize)]
struct Page {
    keys: Vec<String>,
    #[serde(default)]
    values: Vec<ListedValues>,
    cursor: Option<String>,
}

impl Client {
    /// Lists the keys that start with `prefix`, in byte order, and fetches pages as it needs them.
    ///
    /// If the server cannot give that order, the keys come in another, and may repeat.
    pub fn list(&self, prefix: impl AsRef<[u8]>, quorum: Quorum) -> Keys<'_> {
        self.list_with(ListOptions {
            prefix: prefix.as_ref().to_vec(),
            quorum,
            ..ListOptions::default()
        })
    }

    /// Like [`Self::list`], with a range, a direction or a limit.
    pub fn list_with(&self, options: ListOptions) -> Keys<'_> {
        Keys(self.pages(options, false))
    }

    /// Like [`Self::list_with`], but also returns each key's values.
    pub fn entries(&self, options: ListOptions) -> Entries<'_> {
        Entries(self.pages(options, true))
    }

    fn pages(&self, options: ListOptions, has_values: bool) -> Pages<'_> {
        Pages {
            client: self,
            has_values,
            keys: Vec::new().into_iter(),
            values: Vec::new().into_iter(),
            cursor: None,
            is_unordered: false,
            last_ordered: Vec::new(),
            is_last_page: options.limit == Some(0),
            options,
        }
    }
}

impl Pages<'_> {
    fn next_key(&mut self) -> Option<Result<ListedKey, ApiError>> {
        loop {
            while self.keys.len() == 0 && !self.is_last_page {
                match self.fetch() {
                    Err(error) if self.can_do_without_order(&error) => {
                        (self.is_unordered, self.is_last_page, self.cursor) = (true, false, None);
                    }
                    Err(error) => return Some(Err(error)),
                    Ok(()) => {}
                }
            }
            let encoded = self.keys.next()?;
            match decode_key(encoded.as_bytes()) {
                Ok(bytes) if self.is_unordered && bytes <= self.last_ordered => {
                    drop(self.values.next())
                }
                Ok(bytes) => {
                    if !self.is_unordered {
                        self.last_ordered.clone_from(&bytes);
                    }
                    return Some(Ok(ListedKey { bytes, encoded }));
                }
                Err(error) => return Some(Err(error)),
            }
        }
    }

    /// Returns whether to start again in any order, because a gateway has too many keys to sort.
    fn can_do_without_order(&self, error: &ApiError) -> bool {
        let ListOptions {
            start,
            end,
            reverse,
            limit,
            ..
        } = &self.options;
        let needs_order = start.is_some() || end.is_some() || *reverse || limit.is_some();
        !self.is_unordered && !needs_order && error.code == "unsupported"
    }

    fn fetch(&mut self) -> Result<(), ApiError> {
        self.is_last_page = true;
        let options = &mut self.options;
        let prefix = Some(encode_key(&options.prefix)).filter(|prefix| !prefix.is_empty());
        let page: Page = self
            .client
            .request(Method::GET, "/v1/keys")
            .query("prefix", prefix)
            .query("start", options.start.as_deref().map(encode_key))
            .query("end", options.end.as_deref().map(encode_key))
            .query("reverse", options.reverse.then_some(true))
            .query("ordered", (!self.is_unordered).then_some(true))
            .query("limit", options.limit.map(|limit| limit.min(PAGE_KEYS)))
            .query("values", self.has_values.then_some(true))
            .query("r", options.quorum.r)
            .query("cursor", self.cursor.as_ref().map(encode))
            .fetch()?;
        if let Some(limit) = &mut options.limit {
            *limit = limit.saturating_sub(page.keys.len() as u64);
        }
        self.is_last_page = page.cursor.is_none() || options.limit == Some(0);
        (self.keys, self.values) = (page.keys.into_iter(), page.values.into_iter());
        self.cursor = page.cursor;
        Ok(())
    }
}

impl Iterator for Keys<'_> {
    type Item = Result<ListedKey, ApiError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.0.next_key()
    }
}

impl Iterator for Entries<'_> {
    type Item = Result<(ListedKey, Versions), ApiError>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(self.0.next_key()?.and_then(|key| {
            let missing = || {
                failure(
                    "the page has no values",
                    "check that the URL is that of a Ringlab server",
                )
            };
            let values = self.0.values.next().ok_or_else(missing)?;
            Ok((
                key,
                Versions::decode(&values.siblings, values.context, values.etag)?,
            ))
        }))
    }
}
