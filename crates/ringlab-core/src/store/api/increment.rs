//! Counters. An increment is a read and a conditional write, which an [`Update`](super::Update) repeats
//! until the condition holds.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::operation::lifetime;
use super::{ApiError, ApiResult, Code, Object, Precondition, Quorum, Versions, Write, check_key};

const INTEGER_MAX: i64 = (1 << 53) - 1;
const CONTENT_TYPE: &str = "text/plain; charset=utf-8";

/// A valid request to add to a counter.
#[derive(Clone, Debug)]
pub struct Increment {
    key: Vec<u8>,
    by: i64,
    /// The lifetime of a new counter.
    pub ttl: Option<Duration>,
    /// The quorums of its reads and writes.
    pub quorum: Quorum,
}

/// The result of an increment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counted {
    /// The counter's new value.
    pub value: i64,
    /// The counter's deadline in Unix milliseconds.
    pub expires_at: Option<u64>,
}

impl Counted {
    /// Pairs the sums that a counter has reached with its deadline.
    #[must_use]
    pub fn from_sums(sums: Vec<ApiResult<i64>>, expires_at: Option<u64>) -> Vec<ApiResult<Self>> {
        let counted = |value| Self { value, expires_at };
        sums.into_iter().map(|sum| sum.map(counted)).collect()
    }
}

impl Increment {
    /// The values of a counter: the integers that every JSON parser reads exactly.
    pub const RANGE: RangeInclusive<i64> = -INTEGER_MAX..=INTEGER_MAX;

    /// Validates a client's input. `by` is 1 by default.
    ///
    /// # Errors
    ///
    /// Fails if the key, `by` or `ttl` is out of range.
    pub fn new(key: Vec<u8>, by: Option<i64>, ttl: Option<u64>, quorum: Quorum) -> ApiResult<Self> {
        check_key(&key)?;
        let by = by.unwrap_or(1);
        if !Self::RANGE.contains(&by) {
            return Err(ApiError::bad_request(format!(
                "`by` must be an integer from -{INTEGER_MAX} to {INTEGER_MAX}"
            )));
        }
        Ok(Self {
            key,
            by,
            ttl: lifetime(ttl)?,
            quorum,
        })
    }

    /// Returns the counter's key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// Returns the amount to add.
    #[must_use]
    pub const fn by(&self) -> i64 {
        self.by
    }

    /// Returns the lifetime of a new counter.
    #[must_use]
    pub const fn ttl(&self) -> Option<Duration> {
        self.ttl
    }

    /// Returns the quorums of the write.
    #[must_use]
    pub const fn quorum(&self) -> Quorum {
        self.quorum
    }

    /// Applies increments of one key and quorum, in this order, to what a read has found.
    /// Returns the one write that stores them all, and the sum that each has reached. One that
    /// overflows fails alone.
    ///
    /// # Errors
    ///
    /// Fails if the key holds something other than one integer.
    pub fn apply_all(
        increments: &[Self],
        found: &Versions,
    ) -> ApiResult<(Option<Write>, Vec<ApiResult<i64>>)> {
        let old = current_value(found)?;
        let mut count = old.map(parse).transpose()?.unwrap_or(0);
        let mut first = None;
        let sums = increments.iter().map(|increment| {
            count = increment.add_to(count)?;
            first.get_or_insert(increment);
            Ok(count)
        });
        let sums = sums.collect();
        Ok((first.map(|first| first.write(count, old, found)), sums))
    }

    fn add_to(&self, count: i64) -> ApiResult<i64> {
        let sum = count + self.by;
        if !Self::RANGE.contains(&sum) {
            return Err(Code::Overflow.error(format!(
                "{count} + {} is outside a counter's range of -{INTEGER_MAX} to {INTEGER_MAX}; put \
                 a smaller value, or delete the key",
                self.by
            )));
        }
        Ok(sum)
    }

    fn write(&self, sum: i64, old: Option<&Object>, found: &Versions) -> Write {
        let object = Object {
            content_type: old.map_or(CONTENT_TYPE, |old| &old.content_type).to_owned(),
            bytes: sum.to_string().into(),
            expires_at: old.and_then(|old| old.expires_at),
        };
        Write {
            ttl: if old.is_none() { self.ttl } else { None },
            keeps_deadline: old.is_some(),
            condition: Some(match &found.etag {
                Some(etag) => Precondition::Matches(vec![etag.clone()]),
                None => Precondition::Absent,
            }),
            ..Write::replacing(self.key.clone(), Some(object), self.quorum)
        }
    }
}

/// Returns the value to add to. A failed increment without a fencing token can surface as a sibling after
/// later ones have succeeded. It was never acknowledged, so the newest value is the count.
fn current_value(found: &Versions) -> ApiResult<Option<&Object>> {
    if found.objects.len() < 2 {
        return Ok(found.objects.first());
    }
    for object in &found.objects {
        parse(object)?;
    }
    let conflict = || {
        Code::Conflict.error(
            "the counter has concurrent values (siblings), none newer than the others; read \
             them and put the right number, or delete the key",
        )
    };
    found.newest.as_ref().map(Some).ok_or_else(conflict)
}

/// Parses an integer in the form that an increment writes: no plus sign, spaces or leading zeros.
fn parse(object: &Object) -> ApiResult<i64> {
    let digits = object.bytes.strip_prefix(b"-").unwrap_or(&object.bytes);
    let is_integer = match digits {
        [b'1'..=b'9', rest @ ..] => rest.iter().all(u8::is_ascii_digit),
        _ => object.bytes == "0",
    };
    if !is_integer {
        return Err(Code::NotAnInteger.error(
            "the value is not a decimal integer such as 0, 42 or -7; put one, or delete the key",
        ));
    }
    let number = str::from_utf8(&object.bytes).ok();
    let number = number.and_then(|text| text.parse().ok());
    let too_large = || {
        Code::Overflow.error(format!(
            "the value is outside a counter's range of -{INTEGER_MAX} to {INTEGER_MAX}; put a \
             smaller one, or delete the key"
        ))
    };
    let number = number.filter(|number| Increment::RANGE.contains(number));
    number.ok_or_else(too_large)
}
