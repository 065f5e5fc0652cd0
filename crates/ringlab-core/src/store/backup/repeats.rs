//! Finds keys that have two different records, as in joined backups.

use std::collections::BTreeMap;

use super::Record;
use super::record::Sibling;
use crate::store::api::{ApiError, ApiResult};
use crate::store::model::envelope;
use crate::store::text::encode_key;

/// Guards an import of missing keys. That would keep a key's first record, whereas any other import
/// keeps its last.
#[derive(Debug, Default)]
pub struct RepeatedKeys {
    /// The first record of each key, by a hash of the key.
    first: BTreeMap<[u64; 2], Seen>,
}

#[derive(Debug)]
struct Seen {
    line: u64,
    digest: u64,
}

impl RepeatedKeys {
    /// Remembers the record on `line`. Fails if an earlier one gave its key other values.
    pub fn check(&mut self, line: u64, record: &Record<'_>) -> ApiResult<()> {
        let key = record.decode_key()?;
        let hash = [seahash::hash(&key), seahash::hash_seeded(&key, 1, 2, 3, 4)];
        let digest = record
            .siblings
            .iter()
            .map(digest)
            .fold(0, u64::wrapping_add);
        let first = self.first.entry(hash).or_insert(Seen { line, digest });
        if first.digest == digest {
            return Ok(());
        }
        Err(ApiError::bad_request(format!(
            "key \"{:.200}\" has other values on line {}, and an import of missing keys would keep \
             those; import the backups one at a time, newest first",
            encode_key(&key),
            first.line
        )))
    }

    /// Returns roughly how much memory this holds. The nodes of a B-tree are at least half full.
    #[must_use]
    pub fn bytes(&self) -> usize {
        2 * self.first.len() * size_of::<([u64; 2], Seen)>()
    }
}

fn digest(sibling: &Sibling<'_>) -> u64 {
    let content_type = seahash::hash(envelope::or_default(&sibling.content_type).as_bytes());
    let deadline = sibling.expires_at_ms.unwrap_or(u64::MAX);
    let fields = [
        seahash::hash(sibling.value.as_bytes()),
        content_type,
        deadline,
    ];
    seahash::hash(fields.map(u64::to_le_bytes).as_flattened())
}
