//! Decides what an import does with a record, before any of its values is decoded.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::record::Sibling;
use super::{Limits, Record};
use crate::store::api::{ApiError, ApiResult, Code, Object};
use crate::store::model::envelope;

/// What an import does with a record.
#[derive(Debug)]
pub enum Admission<'a> {
    /// It replaces the key's values with these.
    Store(Values<'a>),
    /// It stores nothing, because all of the record's values have expired. The record still cancels the
    /// earlier ones of its key.
    Expired,
    /// The record has several values, and the store keeps only one. It skips the record, or fails with
    /// this error.
    HasSiblings(ApiError),
}

/// The distinct values of a record that have not expired. There is at least one, and they fit the limits.
#[derive(Debug)]
pub struct Values<'a> {
    siblings: Vec<Sibling<'a>>,
    has_checksum: bool,
}

impl<'a> Record<'a> {
    /// Returns whether an import may leave this record out, whatever the store's clock and limits.
    #[must_use]
    pub fn may_be_left_out(&self, skips_siblings: bool) -> bool {
        let expires = |sibling: &Sibling<'_>| sibling.expires_at_ms.is_some();
        self.siblings.iter().all(expires) || (skips_siblings && self.siblings.len() > 1)
    }

    /// Decides on the record, for a store with `limits` whose clock shows `unix_millis`.
    pub fn admit(self, limits: &Limits, unix_millis: u64) -> ApiResult<Admission<'a>> {
        let has_checksum = self.has_checksum();
        let mut siblings = self.siblings;
        siblings.retain(|sibling| sibling.expires_at_ms.is_none_or(|at| at > unix_millis));
        remove_duplicates(&mut siblings);
        match siblings.len() {
            0 => Ok(Admission::Expired),
            count @ 2.. if !limits.keeps_siblings => {
                Ok(Admission::HasSiblings(Code::TooManySiblings.error(format!(
                    "key \"{:.200}\" has {count} concurrent values, but this store keeps only one; merge \
                     them at the source",
                    self.key
                ))))
            }
            _ => {
                limits.check(&siblings)?;
                Ok(Admission::Store(Values { siblings, has_checksum }))
            }
        }
    }
}

impl Values<'_> {
    /// Fails like [`Self::decode`], but is faster: base64 that matches a checksum is as it was exported.
    pub fn validate(&self) -> ApiResult<()> {
        for sibling in &self.siblings {
            match self.has_checksum {
                true => Object::new(
                    sibling.content_type.to_string(),
                    Bytes::new(),
                    sibling.expires_at_ms,
                )?,
                false => sibling.decode()?,
            };
        }
        Ok(())
    }

    /// Validates and decodes the values.
    pub fn decode(&self) -> ApiResult<Vec<Object>> {
        self.siblings.iter().map(Sibling::decode).collect()
    }
}

/// Like [`Object::distinct`], keeps the first of equal values, and gives it their latest deadline.
fn remove_duplicates(siblings: &mut Vec<Sibling<'_>>) {
    if siblings.len() < 2 {
        return;
    }
    let mut first_of = BTreeMap::new();
    let firsts = siblings.iter().enumerate().map(|(index, sibling)| {
        let content = (envelope::or_default(&sibling.content_type), &sibling.value);
        *first_of.entry(content).or_insert(index)
    });
    let firsts = Vec::from_iter(firsts);
    for (index, &first) in firsts.iter().enumerate() {
        let deadlines = siblings[first]
            .expires_at_ms
            .zip(siblings[index].expires_at_ms);
        siblings[first].expires_at_ms = deadlines.map(|(one, other)| one.max(other));
    }
    let mut is_first = firsts
        .iter()
        .enumerate()
        .map(|(index, &first)| index == first);
    siblings.retain(|_| is_first.next() == Some(true));
}
