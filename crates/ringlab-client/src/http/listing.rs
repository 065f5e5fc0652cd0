//! Lists keys, page by page.

use std::vec;

use ringlab_core::kv::{Bytes, Code, Entry, Error, ListOptions, Result};

use super::Client;
use crate::exchange::{self, Shape};

const PAGE_KEYS: u32 = 1000;

struct Entries<'a> {
    client: &'a Client,
    /// Its limit counts down.
    options: ListOptions,
    /// It loses its order once the server has refused one that the listing can do without.
    shape: Shape,
    page: vec::IntoIter<Entry>,
    cursor: Option<String>,
    is_last_page: bool,
    /// The last key that came in order.
    last_ordered: Bytes,
}

impl Client {
    /// Lists the keys of a prefix or a range, in byte order, and fetches pages as it needs them. A
    /// [limit](ListOptions::limit) applies to the whole listing. It ends after a request has failed.
    ///
    /// If a gateway has too many keys of a prefix to sort, they come in another order, and may repeat.
    pub fn list<R: Into<ListOptions>>(
        &self,
        range: R,
    ) -> impl Iterator<Item = Result<Bytes>> + use<'_, R> {
        Entries::new(self, range.into(), false).map(|entry| Ok(entry?.key))
    }

    /// Like [`Self::list`], but also returns each key's values.
    pub fn entries<R: Into<ListOptions>>(
        &self,
        range: R,
    ) -> impl Iterator<Item = Result<Entry>> + use<'_, R> {
        Entries::new(self, range.into(), true)
    }
}

impl<'a> Entries<'a> {
    fn new(client: &'a Client, options: ListOptions, has_values: bool) -> Self {
        Self {
            client,
            shape: Shape {
                is_ordered: true,
                has_values,
            },
            page: vec::IntoIter::default(),
            cursor: None,
            is_last_page: options.get_limit() == Some(0),
            last_ordered: Bytes::new(),
            options,
        }
    }

    /// Returns whether to start again in any order, because a gateway has too many keys to sort.
    fn can_do_without_order(&self, error: &Error) -> bool {
        let options = &self.options;
        let needs_order = options.get_start().or(options.get_end()).is_some()
            || options.is_reverse()
            || options.get_limit().is_some()
            || options.get_cursor().is_some();
        self.shape.is_ordered && !needs_order && error.code() == Code::Unsupported
    }

    fn fetch(&mut self) -> Result<()> {
        self.is_last_page = true;
        let limit = self.options.get_limit();
        let mut options = self
            .options
            .clone()
            .limit(limit.unwrap_or(PAGE_KEYS).min(PAGE_KEYS));
        if let Some(cursor) = self.cursor.take() {
            options = options.cursor(cursor);
        }
        let mut page = self
            .client
            .exchange(&exchange::page(&options, self.shape))?;
        if let Some(limit) = limit {
            let left = limit.saturating_sub(page.entries.len() as u32);
            self.options = self.options.clone().limit(left);
        }
        if !self.shape.is_ordered {
            page.entries.retain(|entry| entry.key > self.last_ordered);
        } else if let Some(last) = page.entries.last() {
            self.last_ordered = last.key.clone();
        }
        self.is_last_page = page.cursor.is_none() || self.options.get_limit() == Some(0);
        (self.page, self.cursor) = (page.entries.into_iter(), page.cursor);
        Ok(())
    }
}

impl Iterator for Entries<'_> {
    type Item = Result<Entry>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.page.len() == 0 && !self.is_last_page {
            match self.fetch() {
                Err(error) if self.can_do_without_order(&error) => {
                    (self.shape.is_ordered, self.is_last_page) = (false, false);
                }
                Err(error) => return Some(Err(error)),
                Ok(()) => {}
            }
        }
        self.page.next().map(Ok)
    }
}
