//! Lists keys, page by page.

use std::vec;

use super::{Client, Method, Quorum, decode_key, encode, encode_key};
use crate::{ApiError, KeyPage};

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
pub struct Keys<'a> {
    client: &'a Client,
    prefix: Option<String>,
    r: Option<u32>,
    page: vec::IntoIter<String>,
    cursor: Option<String>,
    is_last_page: bool,
}

impl Client {
    /// Lists the keys that start with `prefix`, in hash order, and fetches pages as it needs them.
    ///
    /// A listing scans the whole store, whatever the prefix. On Valkey, it may repeat a key.
    pub fn list(&self, prefix: impl AsRef<[u8]>, quorum: Quorum) -> Keys<'_> {
        Keys {
            client: self,
            prefix: Some(encode_key(prefix.as_ref())).filter(|prefix| !prefix.is_empty()),
            r: quorum.r,
            page: Vec::new().into_iter(),
            cursor: None,
            is_last_page: false,
        }
    }
}

impl Keys<'_> {
    fn fetch_page(&mut self) -> Result<(), ApiError> {
        self.is_last_page = true;
        let page: KeyPage = self
            .client
            .request(Method::GET, "/v1/keys")
            .query("prefix", self.prefix.as_ref())
            .query("r", self.r)
            .query("cursor", self.cursor.as_ref().map(encode))
            .fetch()?;
        self.is_last_page = page.cursor.is_none();
        (self.page, self.cursor) = (page.keys.into_iter(), page.cursor);
        Ok(())
    }
}

impl Iterator for Keys<'_> {
    type Item = Result<ListedKey, ApiError>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.page.len() == 0 && !self.is_last_page {
            if let Err(error) = self.fetch_page() {
                return Some(Err(error));
            }
        }
        let encoded = self.page.next()?;
        Some(decode_key(encoded.as_bytes()).map(|bytes| ListedKey { bytes, encoded }))
    }
}
