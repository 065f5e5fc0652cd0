//! A page of a listing.

use ringlab_core::kv::{Entry, ListOptions, Page};
use serde::Deserialize;

use super::text::{decode_key, encode_key, versions};
use super::{Exchange, Request};
use crate::ListedValues;

/// What a page must offer. A listing costs less without these.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shape {
    /// Whether even a gateway gives the keys in byte order, and each only once.
    pub is_ordered: bool,
    /// If not, the `versions` of the entries are empty.
    pub has_values: bool,
}

#[derive(Deserialize)]
struct Body {
    keys: Vec<String>,
    #[serde(default)]
    values: Vec<ListedValues>,
    cursor: Option<String>,
}

/// Reads one page.
#[must_use]
pub fn page(options: &ListOptions, shape: Shape) -> Exchange<Page> {
    let prefix = Some(options.get_prefix()).filter(|prefix| !prefix.is_empty());
    let request = Request::get("/v1/keys")
        .query("prefix", prefix.map(encode_key))
        .query("start", options.get_start().map(encode_key))
        .query("end", options.get_end().map(encode_key))
        .query("reverse", options.is_reverse().then_some(true))
        .query("ordered", shape.is_ordered.then_some(true))
        .query("limit", options.get_limit())
        .query("values", shape.has_values.then_some(true))
        .query("r", options.get_r())
        .query(
            "cursor",
            options
                .get_cursor()
                .map(|cursor| encode_key(cursor.as_bytes())),
        );
    Exchange::new(request, move |response| {
        let Body {
            keys,
            values,
            cursor,
        } = response.json(200)?;
        let mut values = values.into_iter();
        let entry = |key: String| {
            let found = if shape.has_values {
                values.next()?
            } else {
                ListedValues::default()
            };
            let versions = versions(found.siblings, found.context, found.etag)?;
            Some(Entry::new(decode_key(key.as_bytes()).ok()?, versions))
        };
        let entries = keys.into_iter().map(entry).collect::<Option<_>>()?;
        Some(Ok(Page::new(entries, cursor)))
    })
}
