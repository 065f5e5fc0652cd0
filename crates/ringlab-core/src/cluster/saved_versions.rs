//! Saves a key's versions with its values, so that its ETag and context outlast a reload.
//!
//! A saved record is the key's line of a backup without a checksum, followed by its versions. A site can still have pages
//! of releases 0.6.0 and 0.7.0, which report a record with an unknown field as damaged. So the versions
//! are written in base 4, with JSON's four whitespace characters as digits. Those releases skip them
//! when they read a record, and drop them when they write it, which gives the key a new ETag.
//!
//! The digits encode a [`Siblings`] in which each value is replaced by its position in the line.

use super::Cluster;
use super::changes::UNVERSIONED;
use crate::codec::{Reader, write_varint};
use crate::ring::hash::token;
use crate::store::api::{ApiError, ApiResult, Object};
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Actor, Dot, Fencing, Siblings, Version, VersionVector};

const DIGITS: [u8; 4] = *b" \t\r\n";
/// The inverse of [`DIGITS`]. Searching that instead would mispredict a branch for most digits.
const DIGIT_VALUES: [Option<u8>; 33] = {
    let mut values = [None; 33];
    let mut value = 0;
    while value < DIGITS.len() {
        values[DIGITS[value] as usize] = Some(value as u8);
        value += 1;
    }
    values
};
/// The bit offset of each digit of a byte.
const SHIFTS: [u8; 4] = [6, 4, 2, 0];

/// Appends the versions of `record` to the line that holds its distinct values, `objects`.
pub(super) fn append(line: &mut Vec<u8>, record: &Siblings, objects: &[Object]) -> ApiResult<()> {
    let mut saved = Siblings::default();
    for version in record.versions() {
        // A single version has superseded all others, and a reload leaves no copy of those. Only siblings need
        // their whole contexts, which show that none of them supersedes another.
        let mut context = match record.versions() {
            [only] => origins(only),
            _ => version.context.clone(),
        };
        // Fencing tokens start anew with each cluster.
        context.fencing = None;
        let position = version.value.as_ref().map(|value| position(value, objects));
        saved.write(version.dot, context, position.transpose()?);
    }
    let mut bytes = Vec::new();
    saved.encode(&mut bytes);
    for byte in bytes {
        line.extend_from_slice(&SHIFTS.map(|shift| DIGITS[usize::from((byte >> shift) & 3)]));
    }
    Ok(())
}

/// Splits a saved record into its line and the digits that follow it.
pub(super) fn split(saved: &[u8]) -> (&[u8], &[u8]) {
    let (line, rest) = saved.split_at(saved.trim_ascii_end().len());
    (line, rest.strip_prefix(b"\n").unwrap_or_default())
}

/// Returns the record that [`append`] was given, or `None` unless the digits describe all of `values`.
pub(super) fn decode(
    digits: &[u8],
    values: &[Value],
    fencing: Option<Fencing>,
) -> Option<Siblings> {
    let bytes = parse_digits(digits)?;
    let mut record = Siblings::default();
    let mut values_seen = 0;
    for version in Siblings::decode(&bytes).ok()?.versions() {
        let mut value = None;
        if let Some(position) = &version.value {
            let position = Reader::new(position.bytes()).length().ok()?;
            // The line has the values in the order of their first versions, so a version has either a value
            // that was seen before, or the next one.
            if position == values_seen {
                values_seen += 1;
            }
            value = Some(values.get(position)?.clone());
        }
        let mut context = version.context.clone();
        context.fencing = fencing_for(value.as_ref(), fencing);
        record.write(version.dot, context, value);
    }
    (values_seen == values.len()).then_some(record)
}

/// Converts digits in base 4 to bytes. Returns `None` if any character is not such a digit.
fn parse_digits(digits: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(digits.len() / SHIFTS.len());
    for digits_of_byte in digits.chunks(SHIFTS.len()) {
        let mut byte = 0;
        for &digit in digits_of_byte {
            byte = (byte << 2) | DIGIT_VALUES.get(usize::from(digit)).copied()??;
        }
        bytes.push(byte);
    }
    Some(bytes)
}

/// Returns a record for a line that was saved without versions. The same line and seed give the same dots.
pub(super) fn derive(
    line: &[u8],
    seed: u32,
    values: &[Value],
    fencing: Option<Fencing>,
) -> Siblings {
    let actor = Actor {
        node: UNVERSIONED,
        // The two highest bits mark hints and origins.
        since: (token(line).0 >> 2) ^ u64::from(seed),
    };
    let mut record = Siblings::default();
    let mut context = VersionVector::default();
    for (counter, value) in (1..).zip(values) {
        context.fencing = fencing_for(Some(value), fencing);
        record.write(Dot { actor, counter }, context.clone(), Some(value.clone()));
    }
    record
}

/// Adapts the `fencing` of a key to one of its versions.
fn fencing_for(value: Option<&Value>, fencing: Option<Fencing>) -> Option<Fencing> {
    let expires = value.and_then(Value::expires_at).is_some();
    fencing.map(|fencing| Fencing { expires, ..fencing })
}

impl Cluster {
    /// Shortens the context of the record that a write has left, and returns the record as it is then.
    ///
    /// Each load has new actors, so the context would otherwise gain an entry with each. Its entries
    /// only serve to supersede older versions, and so are useless once no node has one.
    pub(super) fn forget_superseded(&mut self, key: &Key, record: Siblings) -> Siblings {
        let [version] = record.versions() else {
            return record;
        };
        let is_own = |dot: Dot| dot.actor == version.dot.actor;
        let is_saved_value = self.changes.is_tracking() && version.value.is_some();
        if !is_saved_value || version.context.dots().all(is_own) {
            return record;
        }
        // A crashed node or a hint may hold an older version, which would come back as a sibling.
        if !self.crashed.is_empty() || self.all_nodes().any(|node| node.hints() > 0) {
            return record;
        }
        let mut shortened = Siblings::default();
        shortened.write(version.dot, origins(version), version.value.clone());
        let replicas = self.placement.replicas(key.token());
        let now = self.unix_millis();
        let has_record = |id| {
            let stored = self.driver.nodes()[id].storage().try_get(key);
            stored.is_ok_and(|stored| stored == record)
        };
        if shortened.context() == record.context() || !replicas.iter().all(has_record) {
            return record;
        }
        for &id in replicas.iter() {
            let node = self.driver.node_mut(id);
            // The purge comes first, because a merge ignores a version whose dot it already has.
            node.collect_garbage(now, Vec::new(), vec![(key.clone(), record.clone())]);
            node.store_record(key, &shortened);
        }
        shortened
    }
}

/// Returns the context of `version` with only the entries that name the value which a touch has renewed.
fn origins(version: &Version) -> VersionVector {
    let superseded = version.superseded();
    let mut origins = VersionVector::default();
    origins.fencing = version.context.fencing;
    for dot in version
        .context
        .dots()
        .filter(|&dot| !superseded.includes(dot))
    {
        origins.include(dot);
    }
    origins
}

/// Encodes the position of `value` among `objects`.
fn position(value: &Value, objects: &[Object]) -> ApiResult<Value> {
    let mut position = 0;
    if objects.len() > 1 {
        let own = Object::decode(value.bytes().to_vec().into(), None)?;
        let differs = |other: &&Object| {
            other.bytes != own.bytes
                || other.content_type_or_default() != own.content_type_or_default()
        };
        position = objects.iter().take_while(differs).count();
    }
    debug_assert!(position < objects.len(), "the line has every value");
    let mut bytes = Vec::new();
    write_varint(&mut bytes, position as u64);
    Value::new(&bytes).map_err(ApiError::bad_request)
}
