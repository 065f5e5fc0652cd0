//! Loads the records of a saved store, with the versions that they were saved with.

use super::{Cluster, saved_versions};
use crate::kv::Result;
use crate::store::api::{ApiError, ApiResult, Object};
use crate::store::backup::decode_saved;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Fencing, Siblings};
use crate::store::text::{decode_key, decode_value};
use crate::store::{Attempt, Request};

impl Cluster {
    /// Adds a key to a new cluster, from a record of [`Self::take_changes`]. The settings' limits do not
    /// apply, because the record was written within those of its time. An expired value counts as a change.
    ///
    /// If the record has no versions, its ETag depends on its contents and on `seed`.
    #[doc(hidden)]
    pub fn load_record(&mut self, encoded_key: &str, saved: &[u8], seed: u32) -> Result<()> {
        let (line, digits) = saved_versions::split(saved);
        let (key, values) = match read_simple_line(encoded_key, line) {
            Some((key, value)) => (key, vec![value]),
            None => read_line(encoded_key, line)?,
        };
        let fencing = values
            .first()
            .and_then(|value| self.fencing_of(&key, value));
        let mut record = saved_versions::decode(digits, &values, fencing)
            .unwrap_or_else(|| saved_versions::derive(line, seed, &values, fencing));
        if record.expire(self.unix_millis()) {
            self.changes.note(&key);
        }
        if record.values().next().is_some() {
            self.store_on_replicas(&key, &record);
        }
        if let Some(deadline) = record.next_expiry() {
            self.collector.expect_garbage_at(deadline);
            self.changes.add_first_deadline(&key, deadline);
        }
        Ok(())
    }

    /// All replicas of a new cluster hold the same, so only the first has to look the key up.
    fn store_on_replicas(&mut self, key: &Key, record: &Siblings) {
        let is_on_all = self.placement.is_fully_replicated()
            && self.placement.ring.storage_nodes() == self.driver.nodes().len();
        let replicas = (!is_on_all).then(|| self.placement.replicas(key.token()));
        let mut before = None;
        for node in self.driver.nodes_mut() {
            if replicas.as_ref().is_none_or(|ids| ids.contains(&node.id())) {
                let before = before.get_or_insert_with(|| node.cell(key).unwrap_or_default());
                node.store_over(key, before, record);
            }
        }
    }

    /// Returns the fencing token that a put would get now.
    fn fencing_of(&mut self, key: &Key, value: &Value) -> Option<Fencing> {
        let put = Request::put(key.clone(), value.clone());
        let mut attempt = Attempt::new(put, self.placement.sizes.r);
        self.sequencer.start(&mut attempt).fencing
    }
}

/// Returns the key and the values of any line of a backup.
pub(super) fn read_line(encoded_key: &str, line: &[u8]) -> ApiResult<(Key, Vec<Value>)> {
    let (key, objects) = decode_saved(encoded_key, line)?;
    let key = Key::new(&key).map_err(ApiError::bad_request)?;
    let mut values = Vec::with_capacity(objects.len());
    for object in &objects {
        values.push(object.encode()?);
    }
    Ok((key, values))
}

/// Like [`read_line`], but several times as fast, for a valid line as this crate writes it for one value.
/// Returns `None` for any other, or if it has an escape sequence.
pub(super) fn read_simple_line(encoded_key: &str, line: &[u8]) -> Option<(Key, Value)> {
    let (key, rest) = split_string(line.strip_prefix(br#"{"key":""#)?)?;
    let (content_type, rest) =
        split_string(rest.strip_prefix(br#"","siblings":[{"content_type":""#)?)?;
    let rest = rest.strip_prefix(br#"","value":""#)?.strip_suffix(b"}]}")?;
    let digits = rest.iter().rev().take_while(|byte| byte.is_ascii_digit());
    let (rest, deadline) = rest.split_at(rest.len() - digits.count());
    let (value, expires_at) = match deadline {
        [] => (rest.strip_suffix(b"\"")?, None),
        [b'0', ..] => return None,
        _ => (
            rest.strip_suffix(br#"","expires_at_ms":"#)?,
            Some(str::from_utf8(deadline).ok()?.parse().ok()?),
        ),
    };
    if key != encoded_key {
        return None;
    }
    let bytes = decode_value(str::from_utf8(value).ok()?).ok()?;
    let object = Object::new(content_type.to_owned(), bytes, expires_at).ok()?;
    Some((
        Key::new(&decode_key(key).ok()?).ok()?,
        object.encode().ok()?,
    ))
}

/// Splits `json` at the first byte that a string cannot hold without an escape, such as its closing quote.
fn split_string(json: &[u8]) -> Option<(&str, &[u8])> {
    let is_special = |byte: &u8| matches!(byte, b'"' | b'\\' | ..b' ');
    let (text, rest) = json.split_at(json.iter().position(is_special)?);
    Some((str::from_utf8(text).ok()?, rest))
}
